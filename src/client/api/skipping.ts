/** Decides when a verified watch skips a change that has no receipt for its reader, and when it takes that back. */
import { CountersignError } from '../../base/errors.js'
import type { WatchResponse } from '../../wire/index.js'
import { isBelow, unproven, type Proofs } from './proofs.js'
import { ProvenCursor } from './proven-cursor.js'
import { isSkippable, skipKey, skippedError, type Skip, type Skips } from './skips.js'
import type { Snapshot, WatchEvent, WatchOptions } from './types.js'

type Batch = Extract<WatchResponse, { kind: 'batch' }>

/** The options of a reader that says what it lacks. Any other watch delivers every change, or fails. */
export interface SkippingOptions extends WatchOptions {
  readonly skips?: Skips | undefined
  /** Gets the digest of the members with each progress message, or undefined if the message has none. */
  readonly onMembers?: (digest: string | undefined) => void
}

/** A skipped change that has got its receipt after later changes were delivered. */
export type LateBatch = Extract<WatchEvent, { kind: 'batch' }> & {
  /** The revision that the reader has reached, and the paths that it still lacks. */
  readonly late: { readonly revision: number; readonly paths: ReadonlySet<string> }
}

interface SkippingParts {
  readonly prefixes: readonly string[]
  readonly skips: Skips
  readonly proofs: Proofs
  readonly cursor: ProvenCursor
  readonly addresses: () => readonly string[]
  /** Asks an upstream for the batches of one revision. */
  readonly ask: (
    address: string,
    revision: number,
  ) => AsyncIterable<WatchResponse | CountersignError>
  /** Undefined for a cache, which removes no value without a receipt. */
  readonly snapshot: (() => Promise<Snapshot>) | undefined
}

export class Skipping {
  readonly #parts: SkippingParts
  /** What each upstream has called restricted since the last step forward. Null if it has failed instead. */
  readonly #claims = new Map<string, string | null>()
  /** The revision of the latest skip that two upstreams have confirmed, while the next one is being asked about. */
  #confirmedUpTo = 0

  constructor(parts: SkippingParts) {
    this.#parts = parts
  }

  /**
   * Skips a change once two upstreams describe it alike, or no other one answers. So one node cannot keep a change from
   * a reader by calling it restricted. Returns false if another upstream must be asked first.
   */
  async skip(batch: Batch, address: string): Promise<boolean | CountersignError> {
    const { skips, cursor, addresses } = this.#parts
    const skip = this.#skipIn(batch)
    if (skip instanceof CountersignError) return skip
    const isNew = !skips.has(skip)
    if (isNew) {
      if (!skips.hasRoomFor(skip)) return unproven('too many changes came without a receipt')
      const claim = JSON.stringify(skip)
      this.#claims.set(address, claim)
      const others = addresses().flatMap((one) => (one === address ? [] : [this.#claims.get(one)]))
      if (!others.includes(claim) && others.some((one) => one !== null)) {
        return others.includes(undefined)
          ? false
          : unproven('the nodes disagree on a restricted change')
      }
      this.advanced()
      if (others.includes(claim) && !batch.more) this.#confirmedUpTo = skip.revision
    }
    const writes = skip.writes.filter((write) => cursor.skips(write, skip.revision))
    if (isNew && writes.length > 0) await skips.add({ ...skip, writes })
    return true
  }

  /** A failure counts only after a claim, because an upstream that failed earlier may be back. */
  failed(address: string): void {
    this.#confirmedUpTo = 0
    if (this.#claims.size > 0 && !this.#claims.has(address)) this.#claims.set(address, null)
  }

  advanced(): void {
    this.#claims.clear()
    this.#confirmedUpTo = 0
  }

  /** Returns where the next stream begins. A long row of skips would otherwise be sent again for each of them. */
  resumeAfter(): number {
    return Math.max(
      this.#parts.cursor.complete ?? 0,
      this.#claims.size > 0 ? this.#confirmedUpTo : 0,
    )
  }

  /**
   * Asks again for a skipped change, since a restriction may be lifted. The question also tells the nodes that this reader
   * still lacks it. Returns false if the watch must go on with a new stream.
   */
  async *recheck(address: string): AsyncGenerator<LateBatch | WatchEvent, boolean> {
    const { skips, cursor, proofs, prefixes, addresses } = this.#parts
    for (let skip = skips.nextToRecheck(); skip; skip = skips.nextToRecheck()) {
      const listing = await this.#listPastDeletions()
      if (listing !== undefined) {
        cursor.completeAt(listing.revision)
        yield listing
        return false
      }
      // A new stream brings such a change again, if it exists.
      const isAhead = skip.revision > (cursor.complete ?? 0)
      const answer = await this.#answerTo(skip, address)
      if (answer === undefined) break
      if (answer.kind === 'batch' && answer.restricted === undefined) {
        const own = new ProvenCursor(skip.revision - 1, prefixes, proofs)
        if (own.takes(answer) !== true) return false
        const late = {
          revision: cursor.complete ?? 0,
          paths: new Set(skip.writes.map(({ path }) => path)),
        }
        if (!isAhead) yield { ...answer, ...own.marks, more: false, late }
        await skips.drop(skip)
        if (isAhead) return false
        continue
      }
      const named = new Set(
        answer.kind === 'batch' ? answer.restricted?.map(({ path }) => path) : [],
      )
      const isBehind = answer.revision < skip.revision && !isAhead
      if (isBehind || skip.writes.some(({ path }) => named.has(path))) break
      if (skips.deny(skip, address) || addresses().length === 1) await skips.drop(skip)
      return false
    }
    return true
  }

  /** A deleted path cannot be written again. A later listing without it is what a new replica starts with. */
  async #listPastDeletions(): Promise<Extract<WatchEvent, { kind: 'snapshot' }> | undefined> {
    const { skips, cursor, snapshot } = this.#parts
    const { complete = 0 } = cursor
    const isDue = skips.open.every(
      ({ revision, writes }) =>
        revision <= complete && writes.every(({ isDeletion }) => isDeletion),
    )
    const reason = isDue ? skippedError(skips.open) : null
    const listed = reason && (await snapshot?.().catch(() => undefined))
    if (!listed || listed.revision < complete) return undefined
    const { value: entries, revision } = listed
    return entries.some(({ path }) => skips.at(path))
      ? undefined
      : { kind: 'snapshot', revision, entries, reason }
  }

  /** Returns the change's batch, or else the progress that shows its absence. */
  async #answerTo(skip: Skip, address: string): Promise<WatchResponse | undefined> {
    for await (const message of this.#parts.ask(address, skip.revision)) {
      if (message instanceof CountersignError) break
      if (message.kind === 'progress') return message.stale === undefined ? message : undefined
      if (message.kind === 'batch' && skipKey(message) === skipKey(skip)) return message
    }
    return undefined
  }

  #skipIn({ revision, changeId, restricted: writes = [] }: Batch): Skip | CountersignError {
    const isValid =
      /^[0-9a-f]{32}$/.test(changeId) &&
      writes.every((one) => isSkippable(one) && isBelow(one.path, this.#parts.prefixes))
    return isValid
      ? { revision, changeId, writes }
      : unproven('a change that cannot be skipped came without its receipt')
  }
}
