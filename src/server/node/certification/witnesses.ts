/**
 * Collects cosignatures from external witnesses. Every node submits certified checkpoints itself, since a witness signs
 * the same checkpoint for any sender. The leader goes first, so usually only it has to send a consistency proof. If it
 * is down, a follower does.
 */
import type { Clock, WitnessFacts } from '../ports/index.js'
import {
  noteText,
  WitnessClient,
  WitnessedCheckpoints,
  type SubmittedCheckpoint,
  type WitnessClientOptions,
  type WitnessedNode,
} from './witness-client.js'
import type { WitnessLink } from './witness-link.js'

const checkEveryMs = 200
/** The shortest interval between submissions. Checkpoints in between are skipped. */
const paceMs = 1000
/** How long a follower waits before it submits a checkpoint. */
const followerDelayMs = 3000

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
  /** When a checkpoint newer than the submitted one was first seen; null if there is none. */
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
    this.#check()
    this.#cancel = this.#options.clock.after(checkEveryMs, () => {
      this.start()
    })
  }

  async stop(): Promise<void> {
    this.#cancel()
    await Promise.all(this.#clients.map((client) => client.stop()))
  }

  joined(note: string): string {
    return this.#checkpoints.joined(note)
  }

  latest(): string | null {
    return this.#checkpoints.latest()
  }

  facts(): readonly WitnessFacts[] {
    return this.#clients.map((client) => client.facts())
  }

  #check(): void {
    this.#takeNext()
    if (this.#submitted === null) return
    for (const client of this.#clients) client.want(this.#submitted)
  }

  /** All witnesses get the same checkpoint, so that it collects all their cosignatures. */
  #takeNext(): void {
    const { node, clock } = this.#options
    const certified = node.certified()
    if (certified === null || certified.note === this.#submitted?.note) return
    const now = clock.monotonicMs()
    this.#waitingSinceMs ??= now
    if (now - this.#submittedAtMs < paceMs) return
    if (!node.leads() && now - this.#waitingSinceMs < followerDelayMs) return
    this.#submitted = { ...certified, text: noteText(certified.note) }
    this.#submittedAtMs = now
    this.#waitingSinceMs = null
    this.#checkpoints.submitted(this.#submitted)
  }
}
