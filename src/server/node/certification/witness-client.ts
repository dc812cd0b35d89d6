/**
 * Submits certified checkpoints to one external witness. A witness only accepts a log that grows, so its refusal may
 * mean that the whole cluster was reverted to an older state, which no node can detect by itself. That raises an alarm.
 * The client never works around it by submitting something that fits.
 */
import type { Logger } from 'pino'
import { doubledDelayMs } from '../../../base/doubled-delay.js'
import {
  cosignatureVerifier,
  parseCheckpoint,
  readReply,
  renderWitnessRequest,
  verifyConsistency,
  type Checkpoint,
  type WitnessReply,
} from '../../../core/audit/index.js'
import { isSameBytes } from '../../../base/bytes.js'
import { causeMessageOf } from '../../../base/errors.js'
import {
  parseNote,
  renderSignatureLine,
  verifyNote,
  type NoteSignature,
} from '../../../core/signing/index.js'
import type { CertifiedCheckpoint } from '../../../core/state-machine/index.js'
import type { AuditLogStore } from '../../storage/index.js'
import type { Clock, WitnessAlarm, WitnessFacts } from '../ports/index.js'
import type { WitnessLink } from './witness-link.js'

/** A cosignature states the largest tree at its time, and policies may require one under five minutes old. */
const renewAfterMs = 4 * 60_000
const pauseMs = { minMs: 1000, maxMs: 60_000 }
/** The most attempts in a row while other nodes keep submitting other sizes first. Then this node backs off. */
const attemptsMax = 4

export interface WitnessedNode {
  /** The latest certified checkpoint, with the newest cosignatures of the nodes. */
  certified(): CertifiedCheckpoint | null
  /** Size of the tree at the applied index. */
  treeSize(): number
  readonly leaves: Pick<AuditLogStore, 'consistency' | 'rootAt'>
  /** Resolves when everything committed before the call is applied. Rejects without a majority. */
  catchUp(): Promise<void>
  leads(): boolean
  /** Returns the proof of the changes of the nodes. */
  nodesProof(): Promise<Uint8Array>
}

export interface WitnessClientOptions {
  readonly link: WitnessLink
  readonly node: WitnessedNode
  readonly clock: Clock
  readonly log: Pick<Logger, 'debug' | 'info' | 'warn' | 'error'>
  readonly cosigned: (text: string, cosignature: NoteSignature) => void
}

/** The latest checkpoint that a witness says it has cosigned. */
interface SeenCheckpoint {
  readonly note: string
  readonly checkpoint: Checkpoint
}

export class WitnessClient {
  readonly #options: WitnessClientOptions
  readonly #stop = new AbortController()
  #inFlight: Promise<void> | null = null
  #last: { readonly size: number; readonly atMs: number; readonly seconds: number } | null = null
  /** The witness has cosigned a tree of this size, so smaller ones are not submitted. */
  #seenSize = 0n
  #problem: string | null = null
  #alarm: WitnessAlarm | null = null
  #pauses = 0
  #pausedUntilMs = Number.NEGATIVE_INFINITY

  constructor(options: WitnessClientOptions) {
    this.#options = options
  }

  /** Requests a cosignature, unless a fresh one exists or a request is in flight. */
  want(checkpoint: SubmittedCheckpoint): void {
    const now = this.#options.clock.monotonicMs()
    const isFresh = this.#last !== null && now - this.#last.atMs < renewAfterMs
    if (this.#inFlight !== null || now < this.#pausedUntilMs) return
    if (isFresh && this.#last?.size === checkpoint.size) return
    if (BigInt(checkpoint.size) < this.#seenSize) return
    this.#inFlight = this.#submit(checkpoint)
      .catch((thrown: unknown) => {
        this.#failed(`it does not answer: ${causeMessageOf(thrown)}`)
      })
      .finally(() => {
        this.#inFlight = null
      })
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#inFlight
  }

  facts(): WitnessFacts {
    const { link, clock } = this.#options
    return {
      name: link.key.name,
      url: link.url,
      cosigned: this.#last && {
        size: this.#last.size,
        ageMs: Math.max(0, clock.wallMs() - this.#last.seconds * 1000),
      },
      problem: this.#problem,
      alarm: this.#alarm,
    }
  }

  async #submit(checkpoint: SubmittedCheckpoint): Promise<void> {
    const { link, node } = this.#options
    const { size } = checkpoint
    // A follower expects that the leader has already submitted this size.
    let old = node.leads() && this.#last !== null ? this.#last.size : size
    for (let attempt = 1; attempt <= attemptsMax; attempt++) {
      const path = await this.#pathFrom(old, checkpoint)
      if (path === null) {
        this.#failed('this node does not have all leaves of the certified tree')
        return
      }
      const question = { old, path, checkpoint }
      const answer = await link.submit(renderWitnessRequest(question), this.#stop.signal)
      const reply = readReply(question, answer, link.key)
      if (reply.kind === 'unknownKeys' && (await this.#tellNodes(checkpoint))) continue
      if (reply.kind !== 'otherSize') {
        await this.#handleReply(checkpoint, reply)
        return
      }
      if (reply.size > BigInt(size)) {
        await this.#handleLargerTree(checkpoint, reply.size)
        return
      }
      old = Number(reply.size)
    }
    this.#failed('other nodes are submitting to it at the same time')
  }

  #tellNodes({ text }: SubmittedCheckpoint): Promise<boolean> {
    const { link, node } = this.#options
    return link.tellNodes(originIn(text), () => node.nodesProof(), this.#stop.signal)
  }

  /** Returns a verified consistency proof, so that a locally damaged tile is not mistaken for a second history. */
  async #pathFrom(
    old: number,
    { size, root }: SubmittedCheckpoint,
  ): Promise<readonly Uint8Array[] | null> {
    if (old === 0 || old === size) return []
    const { leaves } = this.#options.node
    const [path, oldRoot] = await Promise.all([leaves.consistency(old, size), leaves.rootAt(old)])
    if (path === null || oldRoot === null) return null
    const sizes = { first: BigInt(old), second: BigInt(size) }
    const isSound = verifyConsistency({ ...sizes, firstRoot: oldRoot, secondRoot: root, path })
    return isSound ? path : null
  }

  async #handleReply(
    checkpoint: SubmittedCheckpoint,
    reply: Exclude<WitnessReply, { kind: 'otherSize' }>,
  ): Promise<void> {
    const { clock, log, cosigned, link } = this.#options
    switch (reply.kind) {
      case 'refused':
        this.#failed(reply.why)
        return
      case 'unknownKeys':
        this.#failed('it knows none of the log keys that signed this checkpoint')
        return
      case 'contradicted':
        await this.#contradicted('split-view', checkpoint)
        return
      case 'cosigned':
        if (this.#problem !== null)
          log.info({ witness: link.key.name }, 'the witness cosigns again')
        this.#problem = null
        this.#pauses = 0
        this.#last = {
          size: checkpoint.size,
          atMs: clock.monotonicMs(),
          seconds: reply.seconds,
        }
        cosigned(checkpoint.text, reply.cosignature)
        log.debug({ witness: link.key.name, size: checkpoint.size }, 'cosigned by a witness')
    }
  }

  /**
   * Handles a witness that has seen a larger tree. Another node may have submitted a checkpoint that is not applied
   * here yet. Only certified checkpoints are submitted, so after catching up, this node's tree must be at least as
   * large. Its root must match too, because a cluster reverted to an older state may have grown again.
   */
  async #handleLargerTree(checkpoint: SubmittedCheckpoint, size: bigint): Promise<void> {
    const { node } = this.#options
    if (BigInt(node.treeSize()) < size) {
      try {
        await node.catchUp()
      } catch (thrown) {
        this.#failed(
          `it has seen a larger tree, and this node cannot catch up: ${causeMessageOf(thrown)}`,
        )
        return
      }
    }
    if (BigInt(node.treeSize()) < size) await this.#contradicted('roll-back', checkpoint, size)
    else if (await this.#hasSeenAnother(checkpoint))
      await this.#contradicted('split-view', checkpoint)
    else this.#seenSize = size
  }

  /** True if this node's tree has a different root at the size of the witness's latest checkpoint. */
  async #hasSeenAnother(checkpoint: SubmittedCheckpoint): Promise<boolean> {
    const seen = await this.#latestOf(checkpoint)
    if (seen === null) return false
    const own = await this.#options.node.leaves.rootAt(Number(seen.checkpoint.size))
    return own !== null && !isSameBytes(own, seen.checkpoint.root)
  }

  async #contradicted(
    kind: WitnessAlarm['kind'],
    checkpoint: SubmittedCheckpoint,
    size: bigint | null = null,
  ): Promise<void> {
    const { clock, log, link } = this.#options
    const found =
      kind === 'roll-back'
        ? `it has cosigned a tree of ${String(size)} leaves, which this cluster does not have`
        : 'it has cosigned a tree that is not consistent with this cluster'
    if (this.#alarm?.kind !== kind) {
      const seen = (await this.#latestOf(checkpoint))?.note ?? null
      this.#alarm = { kind, found, timeMs: clock.wallMs(), own: checkpoint.note, seen }
      const facts = { code: 'HISTORY_CONTRADICTED', witness: link.key.name, ...this.#alarm }
      log.error(facts, 'an external witness contradicts the history of this cluster')
    }
    this.#failed(found)
  }

  /**
   * Fetches the witness's latest checkpoint as evidence. Only its cosignature is verified here. The log's signature is
   * left to other verifiers, because its key may be newer than this node's state.
   */
  async #latestOf({ text }: SubmittedCheckpoint): Promise<SeenCheckpoint | null> {
    const { link } = this.#options
    const origin = originIn(text)
    try {
      const { status, body } = await link.latest(origin, this.#stop.signal)
      const note = parseNote(new TextEncoder().encode(body))
      if (status !== 200 || note.kind === 'refused') return null
      const checkpoint = parseCheckpoint(note.value.text)
      if (checkpoint.kind === 'refused' || checkpoint.value.origin !== origin) return null
      const { kind } = verifyNote(note.value, [cosignatureVerifier(link.key)])
      return kind === 'ok' ? { note: body, checkpoint: checkpoint.value } : null
    } catch {
      return null
    }
  }

  #failed(why: string): void {
    if (this.#stop.signal.aborted) return
    const { clock, log, link } = this.#options
    if (this.#problem !== why)
      log.warn({ witness: link.key.name, why }, 'a witness does not cosign')
    this.#problem = why
    this.#pausedUntilMs = clock.monotonicMs() + doubledDelayMs(pauseMs, this.#pauses++)
  }
}

export interface SubmittedCheckpoint extends CertifiedCheckpoint {
  /** The signed text of the note. */
  readonly text: string
}

function originIn(text: string): string {
  return text.slice(0, text.indexOf('\n'))
}

export function noteText(note: string): string {
  return note.slice(0, note.lastIndexOf('\n\n') + 1)
}

interface Submitted extends SubmittedCheckpoint {
  /** Keyed by witness name. */
  readonly cosignatures: Map<string, NoteSignature>
}

/** Checkpoints kept for late answers. At one per second, a request times out before its checkpoint is dropped. */
const keptMax = 16

/** Keeps the witnesses' cosignatures of recent checkpoints, and adds them to the notes that this node serves. */
export class WitnessedCheckpoints {
  readonly #needed: number
  /** In ascending order of size. */
  #kept: readonly Submitted[] = []
  /** The largest checkpoint that enough witnesses have cosigned. */
  #witnessed: Submitted | null = null

  /** A checkpoint is witnessed once a majority of the witnesses has cosigned it, so a minority may be down. */
  constructor(witnesses: number) {
    this.#needed = Math.floor(witnesses / 2) + 1
  }

  /** Records a submission. A repeat of the same text, with renewed node signatures, keeps its witness cosignatures. */
  submitted(checkpoint: SubmittedCheckpoint): void {
    const known = this.#find(checkpoint.text)
    const others = this.#kept.filter((each) => each !== known)
    const one = { ...checkpoint, cosignatures: known?.cosignatures ?? new Map() }
    if (known !== undefined && known === this.#witnessed) this.#witnessed = one
    this.#kept = [...others, one].slice(-keptMax)
  }

  cosigned(text: string, cosignature: NoteSignature): void {
    const submitted = this.#find(text)
    if (submitted === undefined) return
    submitted.cosignatures.set(cosignature.name, cosignature)
    if (submitted.cosignatures.size < this.#needed) return
    if (submitted.size >= (this.#witnessed?.size ?? 0)) this.#witnessed = submitted
  }

  /** Returns the note with the known witness cosignatures appended. */
  joined(note: string): string {
    const cosignatures = this.#find(noteText(note))?.cosignatures.values() ?? []
    return note + [...cosignatures].map(renderSignatureLine).join('')
  }

  /** Returns the latest checkpoint that a majority of the witnesses has cosigned; null before the first. */
  latest(): string | null {
    return this.#witnessed && this.joined(this.#witnessed.note)
  }

  #find(text: string): Submitted | undefined {
    if (this.#witnessed?.text === text) return this.#witnessed
    return this.#kept.find((each) => each.text === text)
  }
}
