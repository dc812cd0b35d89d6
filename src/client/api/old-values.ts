/**
 * Verifies the old values of a diff at the revisions that the author signed as its base. A diff omits what equals the
 * old value, so a node that could choose the old value could hide any part of the new one.
 */
import type { Path } from '../../core/approval/index.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { ClaimedDiff, ShownDiff } from '../../domain/differences/index.js'
import type { CountersignClient } from './types.js'
import { groupedBy } from '../../base/grouped-by.js'

/** A write as a node reports it, not yet verified. */
export type ClaimedWrite = Pick<EntryView, 'path' | 'modRevision' | 'changeId' | 'content'>

export interface OldValueSource {
  readonly history: CountersignClient['history']
  /** The paths among one change's writes that its receipt does not confirm. Rejects without a valid receipt. */
  readonly unconfirmed: (
    changeId: string,
    writes: readonly ClaimedWrite[],
  ) => Promise<readonly Path[]>
}

/** Concurrent calls are limited, because a node limits them per caller. */
const callsAtOnce = 8

/** A slow node must not keep the reviewer waiting. Values left unverified are shown in full. */
const verifyingMsMax = 15_000

/**
 * Returns the diff with each old value verified at its base revision, or with the reason in `unverified`. A base of 0
 * needs no proof, because the change takes effect only if the path does not exist.
 */
export async function verifyOldValues(
  { diff, base, writers }: ClaimedDiff,
  source: OldValueSource,
): Promise<readonly ShownDiff[]> {
  const signed = new Map(base.map(({ path, modRevision }) => [path, modRevision]))
  const runner = new CheckRunner()
  const found = new Map<Path, ClaimedWrite>()
  await runner.each(
    diff.filter(({ path }) => signed.get(path) !== 0),
    ({ path }) => [path],
    async (item) => {
      const write = await writeAt(item, signed.get(item.path), writers?.get(item.path), source)
      if (write === undefined) return [item.path]
      found.set(item.path, write)
      return []
    },
    'the node does not send the value that this change is based on',
  )
  await runner.each(
    [...groupedBy([...found.values()], ({ changeId }) => changeId)],
    ([, writes]) => writes.map(({ path }) => path),
    ([changeId, writes]) => source.unconfirmed(changeId, writes),
    'the node sent a value that does not match its proof. Tell the operator of that node',
  )
  return diff.map((item) => {
    const { before: _claimed, unverified: _earlier, ...rest } = item
    const unverified = runner.faults.get(item.path)
    if (unverified !== undefined) return { ...item, unverified }
    const write = found.get(item.path)
    return write === undefined
      ? { ...rest, modRevision: 0 }
      : { ...rest, modRevision: write.modRevision, before: write.content }
  })
}

async function writeAt(
  { path, modRevision: claimed, before }: ShownDiff,
  modRevision: number | undefined,
  changeId: string | undefined,
  source: OldValueSource,
): Promise<ClaimedWrite | undefined> {
  if (modRevision === undefined) return undefined
  if (claimed === modRevision && before !== undefined && changeId !== undefined) {
    return { path, modRevision, changeId, content: before }
  }
  const [row] = (await source.history(path, { limit: 1, before: modRevision + 1 })).value
  if (row?.modRevision !== modRevision || row.content.kind === 'deleted') return undefined
  return { path, modRevision, changeId: row.changeId, content: row.content }
}

/** Runs checks with limited concurrency, and records why each failed path is unverified. */
class CheckRunner {
  readonly faults = new Map<Path, string>()
  readonly #endAtMs = performance.now() + verifyingMsMax
  /** Set once every worker has met an outage. Further calls would only time out again. */
  #outage: string | undefined

  /** Runs `ask` on each item. The paths that it returns are recorded with the reason `why`. */
  async each<Item>(
    items: readonly Item[],
    pathsOf: (item: Item) => readonly Path[],
    ask: (item: Item) => Promise<readonly Path[]>,
    why: string,
  ): Promise<void> {
    const left = items.values()
    /**
     * A worker that meets an outage stops and returns the reason. The others go on, as it may affect one change only.
     */
    const work = async (): Promise<string | undefined> => {
      for (const item of left) {
        if (performance.now() > this.#endAtMs) this.#outage ??= 'the proofs took too long'
        if (this.#outage !== undefined) {
          this.#note(pathsOf(item), this.#outage)
          continue
        }
        try {
          this.#note(await ask(item), why)
        } catch (thrown) {
          const error = CountersignError.from(thrown)
          this.#note(pathsOf(item), reasonOf(error))
          if (errorTable[error.code].retryable) return reasonOf(error)
        }
      }
      return undefined
    }
    const outages = await Promise.all(Array.from({ length: callsAtOnce }, work))
    if (outages.includes(undefined)) return
    this.#outage = outages[0]
    await work()
  }

  #note(paths: readonly Path[], why: string): void {
    for (const path of paths) this.faults.set(path, why)
  }
}

/** Explains an error by its code alone, because the node could put anything into the message. */
function reasonOf({ code, details }: CountersignError): string {
  if (details['isRedacted'] === true) return 'the change that wrote it is redacted'
  const reasons: Partial<Record<typeof code, string>> = {
    FEATURE_LEVEL: 'the node says that it was written before the audit log began',
    NOT_CERTIFIED: 'the nodes have not certified it yet. Try again in a moment',
    NOT_A_READER: 'you may not read all of the change that wrote it',
    TOKEN_NEEDED: 'not everybody may read all of the change that wrote it',
    UNPROVEN:
      'the receipt of the change that wrote it is not accepted. `countersign receipt` says why',
  }
  return `${reasons[code] ?? 'the node sent no proof of it'} (${code})`
}
