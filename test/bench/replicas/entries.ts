/** Says what the log entries of a rollout were, from the leaves of the audit log. */
import { exportedLeaves, openLogSource } from '../../../src/tasks/verify-log/index.js'

/** How many entries there were of each kind, in order of their first. */
export type EntryCounts = Record<string, number>

/** Returns the entries after each of these log indexes, up to and with the next. */
export async function entriesBetween(
  logUrl: string,
  indexes: readonly number[],
): Promise<readonly EntryCounts[]> {
  const kinds = new Map<number, string>()
  for await (const leaves of exportedLeaves(await openLogSource(logUrl, String), 0n)) {
    for (const { fields: leaf } of leaves) {
      if (leaf.k > 0) continue
      const { verdict } = leaf.body
      const kind = leaf.type === 'refused' ? `refused of ${leaf.actor}` : leaf.type
      kinds.set(leaf.ri, typeof verdict === 'string' ? verdict : kind)
    }
  }
  return indexes.slice(1).map((last, at) => {
    const counts: EntryCounts = {}
    for (let index = (indexes[at] ?? last) + 1; index <= last; index++) {
      // A Tick that only advances time has no leaf. Nor has the first entry of a new leader.
      const kind = kinds.get(index) ?? 'tick'
      counts[kind] = (counts[kind] ?? 0) + 1
    }
    return counts
  })
}
