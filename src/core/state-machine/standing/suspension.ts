/** Suspends standing approvals. Only a renewal by their quorum lifts that. */
import { predates } from '../../approval/bodies/features.js'
import { sortedIds } from '../../approval/governed.js'
import { sharesPath } from '../../approval/rules/standing.js'
import type { State } from '../state/state.js'
import { isStandingPath, standingPrefix } from '../../approval/standing-path.js'
import type { Hex16, Id, Path } from '../../approval/types.js'
import { compareCodeUnits } from '../../signing/json.js'
import type { ApplyContext, ReadContext } from '../apply-context.js'
import type { ChangeRow, Suspension } from '../state/records.js'
import { findStanding, type StandingInForce } from './in-force.js'
import type { CountedApproval } from '../events.js'

/** Returns the names of the standing approvals that a rollback of the change suspends: the one that it has used. */
export function approvalsAtStake(
  { governance }: State,
  { paths, standing }: ChangeRow,
): readonly Id[] {
  if (predates(governance, 'ownSuspensions')) return approvalsSharingPath(governance, paths)
  if (standing === undefined) return []
  const document = governance.standing.get(standing)
  return document !== undefined && sharesPath(document, paths) ? [standing] : []
}

export function suspendOver(
  context: ApplyContext,
  change: ChangeRow,
  why: 'rollback' | 'incident',
): void {
  const { state } = context
  const { changeId } = change
  for (const name of approvalsAtStake(state, change)) {
    const standing = findStanding(state, name)
    if (standing !== undefined && standing.change.suspended === undefined)
      suspend(context, standing, { why, changeId })
  }
}

export function suspend(
  { state, index, events }: ApplyContext,
  { name, change }: StandingInForce,
  cause: Omit<Suspension, 'at' | 'index'>,
): void {
  const { changeId } = change
  state.changes.put(changeId, {
    ...change,
    updatedIndex: index,
    suspended: { at: state.logTime, index, ...cause },
  })
  events.push({ kind: 'suspended', changeId, name, why: cause.why })
}

/** A renewal lifts a suspension only if all its approvers have signed after it. Call this before the renewal is written. */
export function findUnseenSuspension(
  state: State,
  { changeId, paths: [path = ''] }: ChangeRow,
  counted: readonly CountedApproval[],
): Suspension | undefined {
  if (!isStandingPath(path)) return undefined
  const { suspended } = findStanding(state, path.slice(standingPrefix.length))?.change ?? {}
  const latest = state.decisionIndex.latest(changeId)
  return suspended &&
    counted.some(({ person }) => (latest.get(person)?.index ?? 0) < suspended.index)
    ? suspended
    : undefined
}

/** Returns the standing approval that this change wrote, unless it has been renewed or removed since. */
export function standingOfChange(state: State, changeId: Hex16): StandingInForce | undefined {
  if (state.governance.standing.size === 0) return undefined
  const [path = ''] = state.changes.get(changeId)?.paths ?? []
  const standing = isStandingPath(path)
    ? findStanding(state, path.slice(standingPrefix.length))
    : undefined
  return standing?.change.changeId === changeId ? standing : undefined
}

/** Each member of these groups can suspend it alone. Under rules without a veto, its possible approvers can. */
export function suspendingGroups(
  { reader }: ReadContext,
  { change }: StandingInForce,
): readonly Id[] {
  const { rules, groups } = reader.binding(change)
  const withVeto = rules.flatMap(({ rule }) => rule.veto ?? []).map(({ group }) => group)
  return withVeto.length === 0 ? groups : sortedIds(new Set(withVeto))
}

/** Below feature level 17, a rollback or an incident suspended every standing approval that shares a path with it. */
function approvalsSharingPath(
  { standing }: State['governance'],
  paths: readonly Path[],
): readonly Id[] {
  return [...standing]
    .filter(([, document]) => sharesPath(document, paths))
    .map(([name]) => name)
    .sort(compareCodeUnits)
}
