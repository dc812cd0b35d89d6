/**
 * One external witness, asked by this node to cosign what the cluster has certified. It has seen the log
 * only grow, so what it refuses may mean that this cluster was set back to an older state, which nobody
 * inside can notice: that is an alarm, and never a reason to give the witness something that fits.
 */
import type { Logger } from 'pino'
import {
  cosignatureVerifier,
  isSameHash,
  parseCheckpoint,
  readReply,
  renderQuestion,
  verifyConsistency,
  type Checkpoint,
  type WitnessReply,
} from '../../audit/index.js'
import {
  parseNote,
  renderSignatureLine,
  verifyNote,
  type NoteSignature,
} from '../../signing/index.js'
import type { CertifiedCheckpoint } from '../../state-machine/index.js'
import type { AuditLogStore } from '../../storage/index.js'
import { reasonOf } from '../http-answers.js'
import type { Clock, WitnessAlarm, WitnessFacts } from '../ports/index.js'
import type { WitnessLink } from './witness-link.js'

/** A cosignature says what was the largest tree at its time; policies may ask for one of five minutes. */
const renewAfterMs = 4 * 60_000
const firstPauseMs = 1000
const longestPauseMs = 60_000
/** Sizes that others have submitted meanwhile, before this node lets them go first. */
const attemptsMax = 4

/** What a client of witnesses asks of its node. */
export interface WitnessedNode {
  /** The latest certified checkpoint, with the newest cosignatures of the nodes. */
  certified(): CertifiedCheckpoint | null
  /** Leaves of the tree up to what is applied. */
  treeSize(): number
  readonly leaves: Pick<AuditLogStore, 'consistency' | 'rootAt'>
  /** Resolves when everything is applied that was committed at the call; rejects without a majority. */
  catchUp(): Promise<void>
  leads(): boolean
}

export interface WitnessClientOptions {
  readonly link: WitnessLink
  readonly node: WitnessedNode
  readonly clock: Clock
  readonly log: Pick<Logger, 'debug' | 'info' | 'warn' | 'error'>
  /** Its key has been verified. */
  readonly cosigned: (text: string, cosignature: NoteSignature) => void
}

/** The latest that a witness has cosigned, as it shows it. */
interface SeenCheckpoint {
  readonly note: string
  readonly checkpoint: Checkpoint
}

export class WitnessClient {
  readonly #options: WitnessClientOptions
  readonly #stop = new AbortController()
  #asking: Promise<void> | null = null
  #last: { readonly size: number; readonly atMs: number; readonly seconds: number } | null = null
  /** It has cosigned a larger tree than the last one that it was asked for. */
  #seenSize = 0n
  #problem: string | null = null
  #alarm: WitnessAlarm | null = null
  #pauseMs = firstPauseMs
  #pausedUntilMs = Number.NEGATIVE_INFINITY

  constructor(options: WitnessClientOptions) {
    this.#options = options
  }

  /** Asks for a cosignature of this one, unless there is one, or an answer is awaited. */
  want(checkpoint: SubmittedCheckpoint): void {
    const now = this.#options.clock.monotonicMs()
    const isFresh = this.#last !== null && now - this.#last.atMs < renewAfterMs
    if (this.#asking !== null || now < this.#pausedUntilMs) return
    if (isFresh && this.#last?.size === checkpoint.size) return
    if (BigInt(checkpoint.size) < this.#seenSize) return
    this.#asking = this.#ask(checkpoint)
      .catch((thrown: unknown) => {
        this.#failed(`it does not answer: ${reasonOf(thrown)}`)
      })
      .finally(() => {
        this.#asking = null
      })
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#asking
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

  async #ask(checkpoint: SubmittedCheckpoint): Promise<void> {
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
      const answer = await link.submit(renderQuestion(question), this.#stop.signal)
      const reply = readReply(question, answer, link.key)
      if (reply.kind !== 'otherSize') {
        await this.#heard(checkpoint, reply)
        return
      }
      if (reply.size > BigInt(size)) {
        await this.#heardOfMore(checkpoint, reply.size)
        return
      }
      old = Number(reply.size)
    }
    this.#failed('other nodes are submitting to it at the same time')
  }

  /** Verified, so that a tile that has rotted here does not pass for a second history. */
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

  async #heard(
    checkpoint: SubmittedCheckpoint,
    reply: Exclude<WitnessReply, { kind: 'otherSize' }>,
  ): Promise<void> {
    const { clock, log, cosigned, link } = this.#options
    switch (reply.kind) {
      case 'refused':
        this.#failed(reply.why)
        return
      case 'contradicted':
        await this.#contradicted('split-view', checkpoint)
        return
      case 'cosigned':
        if (this.#problem !== null)
          log.info({ witness: link.key.name }, 'the witness cosigns again')
        this.#problem = null
        this.#pauseMs = firstPauseMs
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
   * Another node may have submitted a checkpoint that is not applied here yet. Only certified ones are
   * submitted, so after everything that is committed by now this tree is at least as large, and has the
   * same root at that size: a cluster that was set back may have grown again meanwhile.
   */
  async #heardOfMore(checkpoint: SubmittedCheckpoint, size: bigint): Promise<void> {
    const { node } = this.#options
    if (BigInt(node.treeSize()) < size) {
      try {
        await node.catchUp()
      } catch (thrown) {
        this.#failed(
          `it has seen a larger tree, and this node cannot catch up: ${reasonOf(thrown)}`,
        )
        return
      }
    }
    if (BigInt(node.treeSize()) < size) await this.#contradicted('roll-back', checkpoint, size)
    else if (await this.#hasSeenAnother(checkpoint))
      await this.#contradicted('split-view', checkpoint)
    else this.#seenSize = size
  }

  /** What the witness shows as its latest is no larger than the tree of this node, and not part of it. */
  async #hasSeenAnother(checkpoint: SubmittedCheckpoint): Promise<boolean> {
    const seen = await this.#latestOf(checkpoint)
    if (seen === null) return false
    const own = await this.#options.node.leaves.rootAt(Number(seen.checkpoint.size))
    return own !== null && !isSameHash(own, seen.checkpoint.root)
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
   * What the witness has cosigned: with the signature of the log on it, it is no longer the word of the
   * witness alone. That one is for others to verify: its key may be younger than this state.
   */
  async #latestOf({ text }: SubmittedCheckpoint): Promise<SeenCheckpoint | null> {
    const { link } = this.#options
    const [origin = ''] = text.split('\n')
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
    this.#pausedUntilMs = clock.monotonicMs() + this.#pauseMs
    this.#pauseMs = Math.min(longestPauseMs, this.#pauseMs * 2)
  }
}

export interface SubmittedCheckpoint extends CertifiedCheckpoint {
  /** What is signed of the note. */
  readonly text: string
}

/** The text of a note that is known to be one. */
export function textOf(note: string): string {
  return note.slice(0, note.lastIndexOf('\n\n') + 1)
}

interface Submitted extends SubmittedCheckpoint {
  /** By the name of the witness. */
  readonly cosignatures: Map<string, NoteSignature>
}

/** A slow witness answers for one of these; at one a second no answer comes later. */
const keptMax = 16

/**
 * What the external witnesses have cosigned of the checkpoints that were put before them lately, joined
 * to the notes that this node hands out.
 */
export class WitnessedCheckpoints {
  readonly #needed: number
  /** In the order of their sizes. */
  #kept: readonly Submitted[] = []
  /** The largest that enough witnesses have cosigned. */
  #witnessed: Submitted | null = null

  /** A majority of the witnesses makes a checkpoint a witnessed one: any one that is away may be. */
  constructor(witnesses: number) {
    this.#needed = Math.floor(witnesses / 2) + 1
  }

  /** Of the same text again: its nodes may have cosigned it again. */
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

  /** The note with the cosignatures that there are; itself without any. */
  joined(note: string): string {
    const cosignatures = this.#find(textOf(note))?.cosignatures.values() ?? []
    return note + [...cosignatures].map(renderSignatureLine).join('')
  }

  /** The latest that a majority of the witnesses has cosigned; null before the first. */
  latest(): string | null {
    return this.#witnessed && this.joined(this.#witnessed.note)
  }

  #find(text: string): Submitted | undefined {
    if (this.#witnessed?.text === text) return this.#witnessed
    return this.#kept.find((each) => each.text === text)
  }
}
