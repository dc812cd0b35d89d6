import { hasFeature } from '../../approval/bodies/features.js'
import { later } from '../../approval/forms/duration.js'
import { isActiveHuman, isMember } from '../../approval/governed.js'
import { whoLosesRights } from '../../approval/rules/lost-rights.js'
import type { ActionBody, Hex16, Id, Ms, Path, Revision } from '../../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { compareCodeUnits } from '../../signing/json.js'
import { activateReady, emitLaterWrites, waitingFor, writeFor } from '../activation.js'
import { checkAfterState } from '../after-state.js'
import type { ApplyContext, ReadContext } from '../apply-context.js'
import { checkWritten } from '../check-values.js'
import {
  checkContentDigest,
  findChange,
  storeResult,
  recordDecision,
  markUpdated,
} from '../decide.js'
import { checkMayWrite } from '../epoch/earlier-changes.js'
import type { Activation, CountedApproval, Grant } from '../events.js'
import { markRolledBack } from '../lifecycle.js'
import type { Admitted } from '../admit.js'
import { refuse, type Refused } from '../refused.js'
import { lastWriter, type Write } from '../state/config-tree.js'
import type { Accepted, ChangeRow, DecisionRow } from '../state/records.js'
import { activationToUndo, checkPreviousRolledOut, restoredBy, overwrittenPaths } from './plan.js'

/** The writes that would roll the change back now. */
export interface Inverse {
  readonly activation: Activation
  readonly restored: readonly Write[]
}

/** A grant (a pre-approved rollback) that can be used now. */
interface OpenRollback extends Inverse {
  readonly grant: Grant
}

type FoundRollback = { readonly kind: 'open'; readonly rollback: OpenRollback } | Refused

export function findRollback(context: ReadContext, change: ChangeRow): FoundRollback {
  const found = grantInForce(context, change)
  if (found.kind === 'refused') return found
  const { activation, grant } = found
  const over = overwrittenPaths(context.state, change)
  const restored = restoredBy(context, change, grant, activation.written).filter(
    ({ op }) => !over.includes(op.path),
  )
  const conflict = checkRollbackWrites(context, change, { activation, restored })
  if (conflict !== null) return refuse(conflict)
  return { kind: 'open', rollback: { activation, grant, restored } }
}

/** Returns what blocks these writes, regardless of the requester. */
export function checkRollbackWrites(
  context: ReadContext,
  { kind }: ChangeRow,
  { activation, restored }: Inverse,
): Refusal | null {
  const ops = restored.map(({ op }) => op)
  const paths = ops.map(({ path }) => path)
  return (
    checkUntouched(context, activation, paths) ??
    checkPreviousRolledOut(context.state, activation.written, paths) ??
    checkAfterState(context, { kind, ops }) ??
    checkWritten(
      context,
      restored.map(({ op, content }) => ({ path: op.path, content })),
    )
  )
}

export type FoundGrant =
  { readonly kind: 'granted'; readonly activation: Activation; readonly grant: Grant } | Refused

/** Returns the grant if it has not expired, even if something blocks it. */
export function grantInForce({ state }: ReadContext, change: ChangeRow): FoundGrant {
  const { closed } = change
  const found = activationToUndo(state, change, closed && { index: closed.index })
  if (found.kind === 'refused') return found
  const { activation } = found
  const { grant } = activation
  if (grant === undefined) {
    return refuse(refusal('NO_GRANT', machineText.noGrant, { changeId: change.changeId }))
  }
  const ended = checkMayWrite(state, change)
  if (ended !== null) return refuse(ended)
  const until = grantUntil(change, grant)
  if (until !== undefined && state.logTime >= until) {
    return refuse(refusal('NO_GRANT', machineText.grantExpired, { until, logTime: state.logTime }))
  }
  return { kind: 'granted', activation, grant }
}

/** Returns when the grant (the pre-approved rollback) expires. Undefined until the bake time has started. */
export function grantUntil({ bake }: ChangeRow, { forMs }: Pick<Grant, 'forMs'>): Ms | undefined {
  return bake?.until === undefined ? undefined : later(bake.until - bake.forMs, forMs)
}

/** `by` lists the requests that triggered the rollback. `reason` explains one that no request triggered. */
export function rollBack(
  context: ApplyContext,
  change: ChangeRow,
  { activation, restored }: Inverse,
  by: readonly CountedApproval[],
  reason?: Refusal,
): void {
  // Skips deletions of paths that do not exist, which would be writes without a new revision.
  const moving = restored.filter(({ op, content }) => content ?? context.state.entries.has(op.path))
  const done = writeFor(context, activation, { mode: 'rollback', counted: by }, moving)
  markRolledBack(context, change, done.id, reason)
  emitLaterWrites(context, change.kind, done)
  activateReady(context, waitingFor(context, change), 'auto')
}

/** Refuses if a path was written since, because the rollback would undo that write too. */
function checkUntouched(
  { state }: ReadContext,
  { index }: Activation,
  paths: readonly Path[],
): Refusal | null {
  const since = paths.filter((path) => state.writeIndex.lastRevision(path) !== index)
  if (since.length === 0) return null
  return refusal('ROLLBACK_CONFLICT', machineText.writtenSince({ list: since.join(', ') }), {
    paths: since.map((path) => ({ path, by: lastWriter(state, path) ?? '' })),
  })
}

/**
 * Records a person's request for the pre-approved rollback. Once one line of each rule of the grant is satisfied, the
 * change is rolled back at the same index.
 */
export function requestRollback(
  context: ApplyContext,
  admitted: Admitted,
  body: ActionBody,
): Accepted | Refused {
  const known = findChange(context, body.changeId)
  if (known.kind === 'refused') return known
  const { change } = known
  const mismatch = checkContentDigest(change, body)
  if (mismatch !== null) return refuse(mismatch)
  const found = findRollback(context, change)
  if (found.kind === 'refused') return found
  const { grant, activation } = found.rollback
  const outsider =
    checkRequester(context, grant, body.person) ?? checkOwnRemoval(context, change, body.person)
  if (outsider !== null) return refuse(outsider)
  const row = recordDecision(context, admitted, {
    word: 'rollback',
    body,
    rulesDigest: '',
    riskDigest: 'none',
  })
  const { changeId, revision } = change
  const { rulesDigest } = activation
  context.events.push({
    kind: 'decided',
    changeId,
    revision,
    decision: 'rollback',
    person: body.person,
    rulesDigest,
  })
  const touched = markUpdated(context, change)
  const by = filledBy(context, grant, validRequests(context, changeId))
  if (by !== null) rollBack(context, touched, found.rollback, by)
  return storeResult(context, row)
}

/** A rollback makes the open changes on its paths stale, so it must not be a way to stop one's own removal. */
function checkOwnRemoval(
  { state, reader }: ReadContext,
  change: ChangeRow,
  person: Id,
): Refusal | null {
  const { governance, changeIndex, changes } = state
  if (!hasFeature(governance, 'safeguards')) return null
  const removal = [...changeIndex.openOn(change.paths)].sort(compareCodeUnits).find((id) => {
    const open = changes.get(id)
    return (
      open && reader.body(open).ops.some((op) => whoLosesRights(governance, op).includes(person))
    )
  })
  if (removal === undefined) return null
  const message = `The rollback would void change ${removal}, which takes rights away from ${person}. Ask somebody else.`
  return refusal('ROLLBACK_CONFLICT', message, { changeId: removal })
}

export function checkRequester({ state }: ReadContext, grant: Grant, person: Id): Refusal | null {
  const groups = groupsOf(grant)
  if (groups.some((group) => isMember(state.governance, group, person))) return null
  return refusal('NOT_IN_GROUP', machineText.notInGroups({ person, list: groups.join(', ') }), {
    groups,
  })
}

/** Returns the valid requests from index `from` on, one for each person. */
export function validRequests(
  { state }: ReadContext,
  changeId: Hex16,
  word: 'rollback' | 'pause' | 'resume' = 'rollback',
  from: Revision = 0,
): ReadonlyMap<Id, DecisionRow> {
  const { governance } = state
  const requesters = new Map<Id, DecisionRow>()
  for (const row of state.decisionIndex.of(changeId)) {
    if (row.word !== word || row.index < from) continue
    if (!isActiveHuman(governance.person(row.person))) continue
    if (governance.key(row.keyId)?.status === 'active') requesters.set(row.person, row)
  }
  return requesters
}

/** Returns the requests that satisfy one line of each rule, with those lines. Null if some rule is not satisfied. */
export function filledBy(
  { state }: ReadContext,
  { by }: Pick<Grant, 'by'>,
  requesters: ReadonlyMap<Id, Pick<DecisionRow, 'keyId' | 'messageDigest'>>,
): readonly CountedApproval[] | null {
  const seats = new Map<Id, CountedApproval['seats'][number][]>()
  for (const { policy, rule, lines } of by) {
    const holders = lines.map(({ group }) =>
      [...requesters.keys()].filter((person) => isMember(state.governance, group, person)),
    )
    const line = lines.findIndex(({ count }, at) => (holders[at]?.length ?? 0) >= count)
    if (line < 0) return null
    for (const person of holders[line] ?? []) {
      seats.set(person, [...(seats.get(person) ?? []), { policy, rule, line }])
    }
  }
  return [...seats]
    .sort(([a], [b]) => compareCodeUnits(a, b))
    .flatMap(([person, filled]) => {
      const row = requesters.get(person)
      if (row === undefined) return []
      return [{ person, keyId: row.keyId, messageDigest: row.messageDigest, seats: filled }]
    })
}

export function groupsOf({ by }: Pick<Grant, 'by'>): readonly Id[] {
  const groups = new Set(by.flatMap(({ lines }) => lines.map(({ group }) => group)))
  return [...groups].sort(compareCodeUnits)
}
