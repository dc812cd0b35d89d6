/** A new service cannot open a shared secret until the change that seals it again has reached its unit. */
import { isAtOrBelow } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { openSealed } from '../api/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { Fault } from '../replica/index.js'

/** Adds the rollout that will end the fault, if there is one. Its secret is opened, so a wrong identity waits for nothing. */
export async function withStagedSecret(
  fault: Fault,
  identity: string | undefined,
  latestEntries: () => Promise<readonly EntryView[]>,
): Promise<Fault> {
  const { error } = fault
  const closedSecret = fault.kind === 'vague' ? fault.closedSecret : undefined
  const paths = closedSecret === undefined ? fault.paths : [closedSecret]
  if (identity === undefined || error.details['cause'] !== 'CANNOT_OPEN') return fault
  for (const { path, content, rollout } of await latestEntries()) {
    if (rollout === undefined || content.kind !== 'sealed') continue
    if (!paths.some((blamed) => isAtOrBelow(path, blamed))) continue
    if ((await openSealed(path, content, identity).catch(() => null)) === null) continue
    const why = `Change ${shortId(rollout.changeId)} seals ${path} for this service, but its stages have not reached this replica.`
    const details = { ...error.details, why, rollout: rollout.changeId }
    return {
      ...fault,
      kind: 'staged',
      error: new CountersignError(error.code, why, { details, cause: error }),
    }
  }
  return fault
}
