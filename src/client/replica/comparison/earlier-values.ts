/** Works out from receipts what a failing replica would run if a change were rolled back. A node's word is not enough. */
import { hasEnded } from '../decision/questions.js'
import { isReadBy, isSame, isUnset, type Values, type VersionedValue } from '../decision/values.js'
import type { PathRange } from '../../../base/prefixes.js'
import type { Ledger } from '../ledger.js'
import { PastWrites } from '../past-writes.js'

export interface EarlierValues {
  /** They keep the revision of the running values, for which they only stand in. */
  readonly values: Values
  /** When the change can no longer be rolled back, or one of these values ends. */
  readonly untilMs: number
}

/** Returns undefined unless reports may still roll the change back. It rejects while no node answers. */
export async function findEarlierValues(
  changeId: string,
  running: Values,
  {
    ledger,
    range,
    nowMs,
  }: { readonly ledger: Ledger; readonly range: PathRange; readonly nowMs: number },
): Promise<EarlierValues | undefined> {
  let untilMs = await ledger.automaticRollbackUntil(changeId)
  if (untilMs <= nowMs) return undefined
  const past = new PastWrites(ledger)
  const edits = new Map<string, VersionedValue | null>()
  for (const { path, value } of await ledger.writesOf(changeId)) {
    if (!isReadBy(range, path) || !isSame(value, running.get(path))) continue
    // A later switch or emergency keeps its value, even if that is the same.
    const origin = await past.originOf(path, running.get(path))
    if (origin === 'unknown') return undefined
    if (origin === 'unset' || origin.changeId !== changeId) continue
    let earlier = await past.before(origin)
    while (typeof earlier === 'object' && hasEnded(earlier, nowMs))
      earlier = await past.before(earlier)
    if (earlier === 'unknown') return undefined
    edits.set(path, earlier === 'unset' ? null : earlier.value)
    if (earlier !== 'unset') untilMs = Math.min(untilMs, earlier.endsAt ?? Infinity)
  }
  const values = running.with(edits)
  return isUnset(values) ? undefined : { values, untilMs }
}
