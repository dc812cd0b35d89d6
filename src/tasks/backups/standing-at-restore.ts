/** What a restore does to rollouts, standing approvals and temporary values follows from the state, and is not in its document. */
import type { Hex16, Id, Ms, Path } from '../../core/approval/index.js'
import { atOnce } from '../../base/steps.js'
import type { MachineReads } from '../../domain/queries/index.js'
import { Reach } from '../../domain/rollouts/index.js'

export interface StandingAtRestore {
  /** The unfinished rollouts, which it rolls back. */
  readonly rollouts: readonly { readonly changeId: Hex16; readonly paths: readonly Path[] }[]
  readonly suspended: readonly Id[]
  /** The paths whose temporary values will never end. */
  readonly kept: readonly Path[]
}

export function standingAtRestore(
  reads: Pick<MachineReads, 'deliveries' | 'standingApprovals' | 'temporaryIds' | 'temporary'>,
  logTime: Ms,
): StandingAtRestore {
  return {
    rollouts: reads
      .deliveries()
      .filter((change) => change.rollback === undefined && new Reach(change).isRollingOut)
      .map(({ changeId, paths }) => ({ changeId, paths })),
    suspended: atOnce(reads.standingApprovals(logTime))
      .filter(({ state }) => ['in-force', 'used-up', 'frozen'].includes(state))
      .map(({ name }) => name),
    kept: atOnce(reads.temporaryIds(logTime))
      .flatMap((changeId) => reads.temporary(changeId) ?? [])
      .flatMap(({ end, holds = [] }) => (end?.state === 'running' ? holds : [])),
  }
}
