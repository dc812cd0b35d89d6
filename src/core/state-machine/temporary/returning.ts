/** What the end of a temporary change writes, and who may ask for it early. */
import type { Line } from '../../approval/documents/types.js'
import { atPath } from '../../approval/forms/path-list.js'
import { isSystemPath } from '../../approval/forms/path.js'
import { isActiveHuman, isMember } from '../../approval/governed.js'
import { listOfPart } from '../../approval/part-path.js'
import { globsOfAll } from '../../approval/rules/effective.js'
import { coversOps, mayUse, stepsFor } from '../../approval/rules/standing.js'
import type { Terms } from '../../approval/rules/terms.js'
import type { Id, Op } from '../../approval/types.js'
import { refusal } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import { checkAfterState, oneWayAmong } from '../after-state.js'
import type { ReadContext } from '../apply-context.js'
import { findMisfits } from '../check-values.js'
import { checkMayWrite } from '../epoch/earlier-changes.js'
import { withoutIdleDeletions, type Covered } from '../rollback/covered.js'
import { restoredBy } from '../rollback/plan.js'
import { isOver, stillRestsOn, withWhatTheyRestOn } from '../rollback/rests-on.js'
import { isForRetiredKey } from '../rollback/revocations.js'
import { isRollingOut, isTemporary } from '../state/change-index.js'
import type { Write } from '../state/config-tree.js'
import { inOwnSlice, loadHistory } from '../state/large-change.js'
import type { ChangeRow, End, Temporary } from '../state/records.js'
import { refuse } from '../refused.js'

export interface Returning extends Pick<End, 'kept'> {
  readonly writes: readonly Write[]
}

/** No freeze and no dependent change stops an end that is due, or the values would outlast their approval. */
export function findEnd(context: ReadContext, change: Temporary, by: readonly Id[]): Covered {
  const { state } = context
  const isAllowed =
    isTemporary(change) && (isOver(state, change) || mayEndEarly(context, change, by))
  if (!isAllowed) return refuse(refusal('NOT_APPROVED', 'The change is not due to end.'))
  return { kind: 'covered', writes: findReturning(context, change).writes }
}

/** Each path that still holds the change's value gets the earlier one, so a later write is never undone. */
export function findReturning(context: ReadContext, change: Temporary): Returning {
  const { state } = context
  const activation = state.activationOf(change)
  invariant(activation !== undefined, 'A change ends that was never activated.')
  loadHistory(state, change)
  return inOwnSlice(state, `end of ${change.changeId}`, activation.written, () => {
    const resting = activation.written.filter(({ path }) => stillRestsOn(state, activation, path))
    const restored = restoredBy(context, change, { plan: 'inverse', stays: [] }, resting)
    const all = withoutIdleDeletions(
      state,
      withWhatTheyRestOn(state, activation, restored, { mustEnd: true }),
    )
    const kept = findKept(context, change, all)
    if (kept.paths.length === 0) return { writes: all }
    return { writes: all.filter(({ op }) => !atPath(kept.paths, op.path)), kept }
  })
}

/** Only a quorum can have caused any of these reasons. */
function findKept(
  context: ReadContext,
  change: ChangeRow,
  writes: readonly Write[],
): NonNullable<End['kept']> {
  const { state } = context
  const ops = writes.map(({ op }) => op)
  const paths = ops.map(({ path }) => path)
  if (checkMayWrite(state, change) !== null)
    return { paths, why: 'The cluster has been restored since.' }
  if (paths.some(isSystemPath)) {
    // A schema returns even if a value fails it now, or one person's choice could keep it away.
    const fault = checkAfterState(context, { kind: change.kind, ops })
    return {
      paths: fault === null ? [] : paths,
      why: `The earlier documents are refused now: ${fault?.message ?? ''}`,
    }
  }
  const ruledOut = new Set([
    ...oneWayAmong(state, paths),
    ...findMisfits(state, writes, 0),
    ...ops.filter((op) => isForRetiredKey(state, op)).map(({ path }) => path),
  ])
  // A list that stays still needs the secrets that came with it.
  const isNeeded = ({ action, path }: Op): boolean => {
    const list = action === 'delete' ? listOfPart(path) : undefined
    return list !== undefined && (ruledOut.has(list) || !atPath(paths, list))
  }
  // During a rollout, some readers have the earlier values anyway.
  const left = isRollingOut(change) ? [] : ops.filter((op) => ruledOut.has(op.path) || isNeeded(op))
  const why = 'A schema, a one-way path or a change of secrets now rules the earlier values out.'
  return { paths: left.map(({ path }) => path), why }
}

/** Reports whether these people together can end the change before its time. */
export function mayEndEarly(
  context: ReadContext,
  change: ChangeRow,
  people: readonly Id[],
): boolean {
  const { governance } = context.state
  if (people.some((person) => couldChoose(context, change, person))) return true
  const humans = people.filter((person) => isActiveHuman(governance.person(person)))
  const isFilled = ({ group, count }: Line): boolean =>
    humans.filter((person) => isMember(governance, group, person)).length >= count
  return rollbackLinesOf(context, change)?.every((lines) => lines.some(isFilled)) === true
}

/** Reports whether this person's request to end the change counts, alone or with others. */
export function mayAskToEnd(context: ReadContext, change: ChangeRow, person: Id): boolean {
  const { governance } = context.state
  if (couldChoose(context, change, person)) return true
  const lines = rollbackLinesOf(context, change)?.flat() ?? []
  return (
    isActiveHuman(governance.person(person)) &&
    lines.some(({ group }) => isMember(governance, group, person))
  )
}

export function couldChoose(
  { state: { governance }, reader }: ReadContext,
  change: ChangeRow,
  person: Id,
): boolean {
  const approval = change.isChoice && governance.standing.get(change.standing ?? '')
  if (approval === undefined || !mayUse(approval, person, governance)) return false
  const { ops } = reader.body(change)
  return (
    coversOps(approval, ops) ||
    (change.stepBase !== undefined && stepsFor(approval, ops).length > 0)
  )
}

/** Returns the `rollback.by` of each rule, or null unless they cover all paths. Documents end early only by a rollback. */
export function rollbackLinesOf({ reader }: ReadContext, change: ChangeRow): Terms['grantBy'] {
  if (change.paths.some(isSystemPath) || reader.body(change).rollback?.plan === 'none') return null
  const { rules, terms, effect } = reader.binding(change)
  const granting = rules.filter(({ rule }) => rule.rollback !== undefined)
  return effect.pathsOutside(globsOfAll(granting)).length === 0 ? terms.grantBy : null
}
