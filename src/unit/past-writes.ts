/**
 * Finds the change that wrote a value, and the value before it. A node's history only says which receipt to ask for.
 * Each value comes from a verified receipt, and the signed base of a change names the write that it replaced.
 */
import { deliveredAt, type Reader, limits } from '../approval/index.js'
import { decodeReceiptFile, deliveryIn } from '../audit/receipt/index.js'
import { errorTable } from '../base/error-table.js'
import { CountersignError } from '../base/errors.js'
import type { Json } from '../signing/index.js'
import { valueOf, type CountersignClient, type TrustOptions } from '../client/index.js'
import { Proofs, type ProvenWrites } from '../client/proofs.js'
import { lookUpMsMax } from './limits.js'
import { isSame, type VersionedValue } from './values.js'

export interface PastSource {
  readonly client: Pick<CountersignClient, 'history' | 'receipt'>
  readonly trust: TrustOptions
  readonly reader: Reader | undefined
  readonly signal?: AbortSignal
}

export interface PastWrite {
  readonly path: string
  readonly changeId: string
  readonly revision: number
  /** Null for a deletion. */
  readonly value: VersionedValue | null
  /** The revision that delivered it to this unit. Undefined if its stages have not reached the unit. */
  readonly deliveredAt: number | undefined
  /** The writes that are taken or held back together with this one, which is among them. */
  readonly group: readonly PastWrite[]
  /** The revision that it replaced, or 0. Undefined after a restore of the cluster, which proves no earlier values. */
  readonly base: number | undefined
  /** For a rollback, the revision of the write that it undid. */
  readonly undoes?: number
  /** Set if that was the end of a temporary change. */
  readonly isEnd?: true
}

/** `unknown` means that no node can prove the write to this reader. */
export type Found = PastWrite | 'unset' | 'unknown'

/** The writes that a unit has not got yet, such as those in their first stage, are newer than the one that it has. */
const newerWritesMax = 16

/** It remembers every answer, so one object serves one decision. Its calls reject while no node answers. */
export class PastWrites {
  readonly #source: PastSource
  readonly #proofs: Proofs
  readonly #writes = new Map<string, PastWrite>()
  readonly #read = new Set<string>()
  /** The paths whose deletions matter. Finding one takes a call, since a signed base does not name it. */
  readonly #missed = new Set<string>()
  readonly #histories = new Map<
    string,
    Awaited<ReturnType<PastSource['client']['history']>> | undefined
  >()

  constructor(source: PastSource) {
    this.#source = source
    this.#proofs = new Proofs(source.trust)
  }

  /** Returns the write in which this value, or its deletion, was approved. A rollback only brings such a write back. */
  async originOf(path: string, value: VersionedValue | undefined): Promise<Found> {
    if (value === undefined) this.#missed.add(path)
    const known = value && this.#writes.get(keyOf(path, value.revision))
    if (known !== undefined) return this.#throughRollbacks(known)
    const history = await this.#history(
      path,
      value === undefined ? 0 : value.revision + 1,
      newerWritesMax,
    )
    const item = history?.find(({ content }) => isSame(versionOf(content, 0), value))
    if (item === undefined) return 'unknown'
    const write = await this.#writeIn(item.changeId, path, item.modRevision)
    return typeof write === 'object' && isSame(write.value, value)
      ? this.#throughRollbacks(write)
      : 'unknown'
  }

  /** Returns what this unit had at the path before a write. That is never a value which the write has rolled back. */
  async before(write: PastWrite): Promise<Found> {
    const {
      path,
      revision,
      undoes,
      base = (await this.wasSet(path, revision)) ? undefined : 0,
    } = write
    if (undoes === 0) this.#missed.add(path)
    const replaced = undoes ?? base
    const earlier = await (replaced === 0
      ? this.#deletionBefore(write)
      : this.#writeAt(path, replaced))
    if (typeof earlier === 'string') return earlier
    // An emergency can replace a write that is still in its stages.
    const isSkipped = undoes !== undefined || earlier.deliveredAt === undefined
    return isSkipped ? this.before(earlier) : this.#throughRollbacks(earlier)
  }

  /** Returns the rollback that last took this value from the path, or the last of several in a row. Undefined is no value. */
  async rollbackOf(path: string, value: Json | undefined): Promise<PastWrite | undefined> {
    const held = value === undefined ? null : { value, revision: 0 }
    const history = (await this.#history(path, 0, newerWritesMax)) ?? []
    const at = history.findIndex(({ content }) => isSame(versionOf(content, 0), held))
    let rollback: PastWrite | undefined
    for (const { changeId, modRevision } of history.slice(0, Math.max(0, at)).reverse()) {
      const write = await this.#writeIn(changeId, path, modRevision)
      if (typeof write === 'string' || write.undoes === undefined) break
      rollback = write
    }
    return rollback
  }

  /** Reports whether, by a node's word, the path was written before this revision. */
  async wasSet(path: string, before: number): Promise<boolean> {
    return ((await this.#history(path, before, 1)) ?? []).length > 0
  }

  async #throughRollbacks(write: PastWrite): Promise<Found> {
    if (write.undoes === undefined) return write
    let earlier: Found = write
    // An end also passes over the changes beneath it that were extended, or whose time is over.
    for (
      let left = write.isEnd ? limits.temporaryDepthMax : 1;
      left > 0 && typeof earlier === 'object';
      left--
    ) {
      earlier = await this.before(earlier)
      if (earlier !== 'unknown' && isSame(earlier === 'unset' ? null : earlier.value, write.value))
        return earlier
    }
    return write
  }

  async #deletionBefore({ path, revision }: PastWrite): Promise<Found> {
    const [item] =
      (this.#missed.has(path) ? await this.#history(path, revision, 1) : undefined) ?? []
    if (item === undefined || item.modRevision >= revision) return 'unset'
    const write = await this.#writeIn(item.changeId, path, item.modRevision)
    return typeof write === 'object' && write.value === null ? write : 'unset'
  }

  async #writeAt(path: string, revision: number | undefined): Promise<Found> {
    if (revision === undefined) return 'unknown'
    const known = this.#writes.get(keyOf(path, revision))
    if (known !== undefined) return known
    const [item] = (await this.#history(path, revision + 1, 1)) ?? []
    return item === undefined ? 'unknown' : this.#writeIn(item.changeId, path, revision)
  }

  async #history(path: string, before: number, limit: number) {
    const key = `${keyOf(path, before)} ${limit}`
    if (!this.#histories.has(key)) {
      const asked = this.#source.client.history(path, { ...this.#how(), before, limit })
      this.#histories.set(key, await asked.catch(unlessPassing))
    }
    return this.#histories.get(key)?.value
  }

  async #writeIn(changeId: string, path: string, revision: number): Promise<Found> {
    if (!this.#read.has(changeId)) await this.#readReceipt(changeId).catch(unlessPassing)
    this.#read.add(changeId)
    return this.#writes.get(keyOf(path, revision)) ?? 'unknown'
  }

  async #readReceipt(changeId: string): Promise<void> {
    const { client, reader } = this.#source
    const file = await client.receipt(changeId, { ...this.#how(), level: this.#proofs.level })
    const change = this.#proofs.open(file)
    const decoded = decodeReceiptFile(file)
    const receipt =
      decoded.kind === 'ok' && decoded.value.kind === 'receipt' ? decoded.value.receipt : undefined
    const stages = receipt && deliveryIn(receipt, change.changeId)
    this.#note(change, stages === undefined ? change.index : deliveredAt(stages, reader))
    if (change.takenBack) this.#note(change.takenBack, change.takenBack.index, change.index)
  }

  #note(change: ProvenWrites, delivered: number | undefined, undone?: number): void {
    const { changeId, index, isRollback } = change
    const isRestored = change.at === null
    const all: PastWrite[] = []
    for (const [path, { content, previousModRevision, modRevision = index }] of change.written) {
      // No part of a rollback waits for another, and a restore proves only what was left of a change.
      const group = isRollback || isRestored ? [] : all
      const write: PastWrite = {
        path,
        changeId,
        group,
        revision: modRevision,
        value: versionOf(content, modRevision),
        deliveredAt: delivered,
        base: isRestored ? undefined : previousModRevision,
        ...(isRollback && { undoes: undone ?? previousModRevision }),
        ...(change.isEnd && { isEnd: true }),
      }
      group.push(write)
      this.#writes.set(keyOf(path, modRevision), write)
    }
  }

  #how() {
    const { signal } = this.#source
    return { local: true, deadlineMs: lookUpMsMax, ...(signal && { signal }) }
  }
}

const keyOf = (path: string, revision: number): string => `${path}@${revision}`

function versionOf(
  content: Parameters<typeof valueOf>[0],
  revision: number,
): VersionedValue | null {
  const value = valueOf(content)
  return value === undefined ? null : { value, revision }
}

/** Throws again what may succeed later. */
function unlessPassing(thrown: unknown): undefined {
  const { code } = CountersignError.from(thrown)
  if (errorTable[code].retryable || code === 'CANCELLED' || code === 'INTERNAL') throw thrown
  return undefined
}
