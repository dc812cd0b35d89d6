/**
 * Has the certified checkpoints of the cluster cosigned by its external witnesses. Every node asks for
 * itself, since a witness signs the same checkpoint for any sender; the leader goes first and the
 * others follow, so that mostly one of them has to prove anything, and takes over when it is gone.
 */
import type { Clock, WitnessFacts } from '../ports/index.js'
import {
  textOf,
  WitnessClient,
  WitnessedCheckpoints,
  type SubmittedCheckpoint,
  type WitnessClientOptions,
  type WitnessedNode,
} from './witness-client.js'
import type { WitnessLink } from './witness-link.js'

const lookEveryMs = 200
/** From one checkpoint to the next: those in between are never submitted. */
const paceMs = 1000
/** How long a checkpoint has been there before a node that does not lead submits it. */
const patienceMs = 3000

interface WitnessesOptions {
  readonly links: readonly WitnessLink[]
  readonly node: WitnessedNode
  readonly clock: Clock
  readonly log: WitnessClientOptions['log']
}

export class Witnesses {
  readonly #options: WitnessesOptions
  readonly #checkpoints: WitnessedCheckpoints
  readonly #clients: readonly WitnessClient[]
  #submitted: SubmittedCheckpoint | null = null
  #submittedAtMs = Number.NEGATIVE_INFINITY
  /** Since when there is a checkpoint beyond the submitted one; null: there is none. */
  #waitingSinceMs: number | null = null
  #cancel: () => void = () => undefined

  constructor(options: WitnessesOptions) {
    const { links, node, clock, log } = options
    this.#options = options
    this.#checkpoints = new WitnessedCheckpoints(links.length)
    const cosigned: WitnessClientOptions['cosigned'] = (text, cosignature) => {
      this.#checkpoints.cosigned(text, cosignature)
    }
    this.#clients = links.map((link) => new WitnessClient({ link, node, clock, log, cosigned }))
  }

  start(): void {
    if (this.#clients.length === 0) return
    this.#look()
    this.#cancel = this.#options.clock.after(lookEveryMs, () => {
      this.start()
    })
  }

  async stop(): Promise<void> {
    this.#cancel()
    await Promise.all(this.#clients.map((client) => client.stop()))
  }

  /** A note of the cluster, with what witnesses have cosigned of it. */
  joined(note: string): string {
    return this.#checkpoints.joined(note)
  }

  /** The latest checkpoint that a majority of the witnesses has cosigned; null before the first. */
  latest(): string | null {
    return this.#checkpoints.latest()
  }

  facts(): readonly WitnessFacts[] {
    return this.#clients.map((client) => client.facts())
  }

  #look(): void {
    this.#takeNext()
    if (this.#submitted === null) return
    for (const client of this.#clients) client.want(this.#submitted)
  }

  /** All witnesses are sent the same ones, so that one checkpoint has the cosignatures of all. */
  #takeNext(): void {
    const { node, clock } = this.#options
    const certified = node.certified()
    if (certified === null || certified.note === this.#submitted?.note) return
    const now = clock.monotonicMs()
    this.#waitingSinceMs ??= now
    if (now - this.#submittedAtMs < paceMs) return
    if (!node.leads() && now - this.#waitingSinceMs < patienceMs) return
    this.#submitted = { ...certified, text: textOf(certified.note) }
    this.#submittedAtMs = now
    this.#waitingSinceMs = null
    this.#checkpoints.submitted(this.#submitted)
  }
}
