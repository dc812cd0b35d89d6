/**
 * A value that is added before a service has any replica is not among its first values, and waits for a stage. That is about
 * to select the first replica. What the nodes answer here can only delay the start, and not for long.
 */
import { isLayoutPath } from '../../core/approval/index.js'
import type { ReplicaSource } from '../../client/library/open-config.js'

/** Time for staged new values to reach a first start. Exceeded: it starts without them. See docs/reference/limits.md#exec. */
export const selectionWaitMsMax = 15_000

/** True if the replica lacks a value for which a stage may be about to select it. */
export async function expectsMoreValues(
  replica: Pick<ReplicaSource, 'latestEntries' | 'adoptions'>,
  present: ReadonlyMap<string, unknown>,
  signal: AbortSignal,
): Promise<boolean> {
  const entries = (await replica.latestEntries(signal)).filter(({ path }) => !isLayoutPath(path))
  const lacked = new Set(
    entries.flatMap(({ path, rollout }) => (present.has(path) ? [] : (rollout?.changeId ?? []))),
  )
  if (lacked.size === 0) return false
  // A further replica of a running service does not wait for a stage that has its replicas.
  return (await replica.adoptions(signal, [...lacked])).some(
    ({ changeId, waitsFor, applied, failed }) =>
      lacked.has(changeId) && waitsFor !== undefined && applied + failed === 0,
  )
}
