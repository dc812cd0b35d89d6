/** Lists whose signature an active change waits for: to go on with its stages, to pause, or to be rolled back. */
import { isMember, possibleApprovers, replacesPath } from '../../../core/approval/index.js'
import type { Hex16, Id, Revision } from '../../../core/approval/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { checkMayGoOn } from '../../../core/state-machine/authority.js'
import { firstOwnObstacle } from '../../../core/state-machine/guard.js'
import { findRollback } from '../../../core/state-machine/rollback/covered.js'
import {
  filledBy,
  groupsOf,
  usableGrant,
  validRequests,
} from '../../../core/state-machine/rollback/grant.js'
import { holdsOnDelivery } from '../../../core/state-machine/stages/next-stage.js'
import {
  evaluateWaiver,
  isWaivable,
  waivingRules,
} from '../../../core/state-machine/stages/waiver.js'
import { isRollingOut } from '../../../core/state-machine/state/change-index.js'
import type { ChangeRow, Staged } from '../../../core/state-machine/state/records.js'
import { cachedExcerpts } from '../excerpts.js'
import type { RolloutNeed } from '../views.js'
import { candidatesOf, requiredApprovalViews } from './explain.js'
import { helping } from './waiting.js'

export interface RolloutWait {
  readonly changeId: Hex16
  readonly openedIndex: Revision
  readonly needs: RolloutNeed
  /** The people whose signature would help. */
  readonly from: readonly Id[]
}

/** Finished rollouts have no index by their requests, so only this many of the latest decided changes are searched. */
const decidedMax = 200

/** Returns the running rollouts, and the recent changes that may still be in their bake time. */
export function steerableChanges({ state }: ReadContext): readonly Hex16[] {
  const ids = new Set(state.stageIndex.rollingOut)
  let looked = 0
  for (const [, listed] of state.changeList.inOrder('decided')) {
    if (++looked > decidedMax) break
    if (listed.state === 'ACTIVE' && listed.isTimed) ids.add(listed.changeId)
  }
  return [...ids]
}

/** Every visit of the overview asks about all recent changes, and the row of a large one is costly to read. */
const findActivity = cachedExcerpts({
  table: ({ changes }) => changes,
  make: (context, change: ChangeRow) => ({
    mayWait:
      isRollingOut(change) ||
      (isBaking(context, change) && validRequests(context, change.changeId).size > 0),
  }),
})

function isBaking({ state }: ReadContext, { bake }: ChangeRow): boolean {
  return bake !== undefined && state.logTime < (bake.until ?? Infinity)
}

/** Returns the waits of one change, the most cautious first. */
export function rolloutWaits(context: ReadContext, changeId: Hex16): readonly RolloutWait[] {
  const isReplaced = context.state.changeIndex.openOn([replacesPath(changeId)]).size > 0
  if (!isReplaced && findActivity(context, changeId)?.mayWait !== true) return []
  const change = context.state.changes.get(changeId)
  if (change?.state !== 'ACTIVE') return []
  const waits: (readonly [RolloutNeed, readonly Id[]])[] = []
  const isStuck = isRollingOut(change) && checkMayGoOn(context, change) !== null
  if (
    (isStuck || isRollbackWanted(context, change)) &&
    findRollback(context, change).kind === 'covered'
  ) {
    waits.push(['rollback', missingRequesters(context, change, 'rollback')])
  }
  if (isRollingOut(change) && !isStuck) {
    const { paused, wordsFrom } = change.rollout
    const word = paused === undefined ? 'pause' : 'resume'
    if (word === 'resume' || validRequests(context, changeId, word, wordsFrom).size > 0) {
      waits.push([word, missingRequesters(context, change, word, wordsFrom)])
    }
    // Reports may still come while something else holds the stage.
    if (isWaivable(context, change) && holdsOnDelivery(context, change).length === 0) {
      waits.push(['waiver', missingWaivers(context, change)])
    }
  }
  return waits.map(([needs, from]) => ({ changeId, openedIndex: change.openedIndex, needs, from }))
}

/** Reports whether somebody has asked for the rollback, or an approved replacement waits for nothing else. */
function isRollbackWanted(context: ReadContext, { changeId }: ChangeRow): boolean {
  const { changes, changeIndex } = context.state
  if (validRequests(context, changeId).size > 0) return true
  return [...changeIndex.openOn([replacesPath(changeId)])]
    .flatMap((id) => changes.get(id) ?? [])
    .some((fix) => fix.state === 'APPROVED' && firstOwnObstacle(context, fix) === null)
}

function missingRequesters(
  context: ReadContext,
  change: ChangeRow,
  word: Exclude<RolloutNeed, 'waiver'>,
  from?: Revision,
): readonly Id[] {
  const found = usableGrant(context, change)
  if (found.kind === 'refused') return []
  const { governance } = context.state
  const asked = validRequests(context, change.changeId, word, from)
  const unmet = found.grant.by.filter((rule) => filledBy(context, { by: [rule] }, asked) === null)
  const groups = groupsOf({ by: unmet })
  return [...possibleApprovers(governance)].filter(
    (person) => !asked.has(person) && groups.some((group) => isMember(governance, group, person)),
  )
}

function missingWaivers(context: ReadContext, change: Staged): readonly Id[] {
  const quorum = evaluateWaiver(context, change)
  const candidates = candidatesOf(context, change, quorum)
  const required = requiredApprovalViews(context, waivingRules(context, change), quorum, candidates)
  return helping(candidates, required, quorum)
}
