/** What a restore does to standing approvals and temporary values follows from the state, and is not in its document. */
import type { Id, Ms, Path } from '../../core/approval/index.js'
import { atOnce } from '../../base/steps.js'
import type { MachineReads } from '../../domain/queries/index.js'

export interface StandingAtRestore {
  readonly suspended: readonly Id[]
  /** The paths whose temporary values will never end. */
  readonly kept: readonly Path[]
}

export function standingAtRestore(
  reads: Pick<MachineReads, 'standingApprovals' | 'temporaryIds' | 'temporary'>,
  logTime: Ms,
): StandingAtRestore {
  return {
    suspended: atOnce(reads.standingApprovals(logTime))
      .filter(({ state }) => ['in-force', 'used-up', 'frozen'].includes(state))
      .map(({ name }) => name),
    kept: atOnce(reads.temporaryIds(logTime))
      .flatMap((changeId) => reads.temporary(changeId) ?? [])
      .flatMap(({ end, holds = [] }) => (end?.state === 'running' ? holds : [])),
  }
}
