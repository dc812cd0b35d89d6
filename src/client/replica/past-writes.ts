/** Answers the questions about earlier writes (decision/questions.ts). The signed base of a change names what it replaced. */
import { limits } from '../../core/approval/index.js'
import type { Delivered, FoundValue, PastWrite } from './decision/questions.js'
import type { ValuesSelection } from './decision/types.js'
import { isSame, type VersionedValue } from './decision/values.js'
import type { LedgerWrite, Ledger } from './ledger.js'
import { heldChangesMax, missedWritesMax } from './limits.js'

/** Finding the deletion before a write takes a call. In a larger change, only a path that is missed gets one. */
const searchedWritesMax = 32

/** Reports whether a path had the replica's own value after this write. The same content may have been written again later. */
export function isOwnWrite(
  { values }: ValuesSelection,
  path: string,
  { value, revision }: Omit<LedgerWrite, 'changeId'>,
): boolean {
  const own = values.get(path)
  return revision <= (own ?? values).revision && isSame(value, own)
}

/** It remembers every answer, so one object serves one snapshot. Its calls reject while no node answers. */
export class PastWrites {
  readonly #ledger: Ledger
  readonly #early: ReadonlySet<number>
  readonly #writes = new Map<string, PastWrite>()
  readonly #read = new Set<string>()
  readonly #missed = new Set<string>()
  readonly #histories = new Map<string, readonly LedgerWrite[]>()
  readonly #recentPaths = new Map<string, readonly string[]>()

  /** The changes of the `early` revisions count as delivered, whatever their stages. */
  constructor(ledger: Ledger, early: ReadonlySet<number> = new Set()) {
    this.#ledger = ledger
    this.#early = early
  }

  /** The revisions of the writes that it has read, and whose stages have not reached the replica. */
  get staged(): readonly number[] {
    const writes = [...this.#writes.values()].filter((write) => this.#isStaged(write))
    return [...new Set(writes.map(({ revision }) => revision))]
  }

  /** Gives only the last write if the replica's own is not among the latest. */
  async between(
    path: string,
    own: ValuesSelection,
    newest: VersionedValue | undefined,
  ): Promise<readonly Delivered[] | 'unknown'> {
    const last = await this.#writeOf(path, newest)
    const { revision = 0 } = own.values.get(path) ?? {}
    if (typeof last === 'string' || last.revision < revision) return 'unknown'
    const writes = [{ ...last, deliveredAt: last.deliveredAt ?? last.revision }]
    if (last.base === revision && (revision > 0 || last.undoes === undefined)) return writes
    const history = await this.#history(path, last.revision, missedWritesMax)
    const at = history.findIndex((one) => isOwnWrite(own, path, one))
    if (at < 0 && revision > 0) return writes
    for (const claimed of at < 0 ? history : history.slice(0, at)) {
      const write = await this.#writeIn(claimed.changeId, path, claimed.revision)
      if (typeof write === 'object' && write.deliveredAt !== undefined)
        writes.unshift({ ...write, deliveredAt: write.deliveredAt })
    }
    return writes
  }

  /** True if no change has written the path at this revision or later. */
  async isUnwrittenSince(path: string, revision: number): Promise<boolean> {
    const [latest] = await this.#history(path, 0, missedWritesMax)
    return (latest?.revision ?? 0) < revision
  }

  async originOf(path: string, value: VersionedValue | undefined): Promise<FoundValue> {
    if (value === undefined) this.#missed.add(path)
    const write = await this.#writeOf(path, value)
    return typeof write === 'string' ? write : this.#throughRollbacks(write)
  }

  async before(write: PastWrite): Promise<FoundValue> {
    const {
      path,
      revision,
      undoes,
      base = (await this.wasSet(path, revision)) ? undefined : 0,
    } = write
    const replaced = undoes ?? base
    const earlier = await (replaced === 0
      ? this.#deletionBefore(write)
      : this.#writeAt(path, replaced))
    if (typeof earlier === 'string') return earlier
    // An emergency can replace a write that is still in its stages.
    const isSkipped =
      undoes !== undefined ||
      this.#isStaged(earlier) ||
      (write.kind === 'urgent' && earlier.isRolledBack === true)
    return isSkipped ? this.before(earlier) : this.#throughRollbacks(earlier)
  }

  async beforeRepeats(write: PastWrite): Promise<FoundValue> {
    const { path, revision, value } = write
    const history = await this.#history(path, revision, missedWritesMax)
    const at = history.findIndex((one) => !isSame(one.value, value))
    const base = history[at]?.revision ?? revision
    return at > 0 && base < revision ? this.before({ ...write, base }) : 'unknown'
  }

  async wasSet(path: string, before: number): Promise<boolean> {
    return (await this.#history(path, before, 1)).length > 0
  }

  async setSince(write: PastWrite): Promise<number> {
    let oldest: LedgerWrite = write
    for (const one of await this.#history(write.path, write.revision, heldChangesMax)) {
      // A deletion that its own change has undone is no break.
      if (one.value === null && one.changeId !== oldest.changeId) break
      oldest = one
    }
    return oldest.revision
  }

  async recentPaths(prefix: string): Promise<readonly string[]> {
    const paths = this.#recentPaths.get(prefix) ?? (await this.#ledger.recentPaths(prefix))
    this.#recentPaths.set(prefix, paths)
    return paths
  }

  #isStaged({ deliveredAt, revision }: PastWrite): boolean {
    return deliveredAt === undefined && !this.#early.has(revision)
  }

  /** Returns the write that gave the path this value, which may be a rollback. */
  async #writeOf(path: string, value: VersionedValue | undefined): Promise<FoundValue> {
    const known = value && this.#writes.get(keyOf(path, value.revision))
    if (known !== undefined && isSame(known.value, value)) return known
    const history = await this.#history(path, value ? value.revision + 1 : 0, missedWritesMax)
    const claimed = history.find((one) => isSame(one.value, value))
    if (claimed === undefined) return 'unknown'
    const write = await this.#writeIn(claimed.changeId, path, claimed.revision)
    return typeof write === 'object' && isSame(write.value, value) ? write : 'unknown'
  }

  async #throughRollbacks(write: PastWrite): Promise<FoundValue> {
    if (write.undoes === undefined) return write
    let earlier: FoundValue = write
    let ended: PastWrite | undefined
    // It also passes over the changes beneath it that were extended, or whose time is over.
    for (
      let left: number = limits.temporaryDepthMax;
      left > 0 && typeof earlier === 'object';
      left--
    ) {
      earlier = await this.before(earlier)
      if (
        earlier !== 'unknown' &&
        isSame(earlier === 'unset' ? null : earlier.value, write.value)
      ) {
        if (earlier === 'unset' || earlier.endsAt !== 0) return earlier
        // It may have ended before, and only have had the same value as one beneath it.
        ended ??= earlier
      }
      const isLasting = typeof earlier === 'object' && earlier.endsAt === undefined
      if (isLasting && (write.kind !== 'end' || ended !== undefined)) break
    }
    return ended ?? write
  }

  /** A signed base does not name a deletion, which may be held back or have ended too. */
  async #deletionBefore({ path, revision, group }: PastWrite): Promise<FoundValue> {
    if (group.length > searchedWritesMax && !this.#missed.has(path)) return 'unset'
    const [claimed] = await this.#history(path, revision, 1)
    if (claimed === undefined || claimed.revision >= revision) return 'unset'
    const write = await this.#writeIn(claimed.changeId, path, claimed.revision)
    return typeof write === 'object' && write.value === null ? write : 'unset'
  }

  async #writeAt(path: string, revision: number | undefined): Promise<FoundValue> {
    if (revision === undefined) return 'unknown'
    const known = this.#writes.get(keyOf(path, revision))
    if (known !== undefined) return known
    const [claimed] = await this.#history(path, revision + 1, 1)
    return claimed === undefined ? 'unknown' : this.#writeIn(claimed.changeId, path, revision)
  }

  async #history(path: string, before: number, limit: number): Promise<readonly LedgerWrite[]> {
    const key = `${keyOf(path, before)} ${limit}`
    const history = this.#histories.get(key) ?? (await this.#ledger.history(path, before, limit))
    this.#histories.set(key, history)
    return history
  }

  async #writeIn(changeId: string, path: string, revision: number): Promise<FoundValue> {
    for (const write of this.#read.has(changeId) ? [] : await this.#ledger.writesOf(changeId)) {
      const key = keyOf(write.path, write.revision)
      if (!this.#writes.has(key)) this.#writes.set(key, write)
    }
    this.#read.add(changeId)
    return this.#writes.get(keyOf(path, revision)) ?? 'unknown'
  }
}

const keyOf = (path: string, revision: number): string => `${path}@${revision}`
