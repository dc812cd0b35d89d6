/**
 * The one gate for values. {@link write} is the only function that writes one, and {@link deliverStage} the only one that
 * gives it to more readers. Both take an authority, and check it under the rules, freezes and people of that moment.
 * The values of a change follow from its authority, so no caller can pass others.
 */
import { isolatedPath } from '../approval/documents/autopilot.js'
import { kindOfPath } from '../approval/documents/registry.js'
import { isAtOrBelow } from '../approval/forms/path.js'
import { genesisDocuments } from '../approval/genesis.js'
import { restoreId, epochPath } from '../approval/recovery.js'
import { nextOpening } from '../approval/rules/windows.js'
import type { Op, Revision, Hex16, Id } from '../approval/types.js'
import { definedFields } from '../../base/defined-fields.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { machineText, blockedText } from '../../base/refusals/machine-texts.js'
import type { ReadContext, ApplyContext } from './apply-context.js'
import { saltOfChange, saltOfWrite } from './audit/salts.js'
import type { CountedApproval, WrittenPath, Grant } from './events.js'
import { freezeObstacle } from './freezes.js'
import { firstObstacle, choiceObstacle } from './guard.js'
import { autopilotInForce, grantOf } from './healing/autopilot.js'
import { refuse } from './refused.js'
import {
  findRollback,
  findFreeze,
  findAbort,
  type Covered,
  type CoveredByGrant,
} from './rollback/covered.js'
import { usableGrant, filledBy } from './rollback/grant.js'
import { findLapse } from './rollback/lapse.js'
import { withWhatTheyRestOn, retryLapse, checkNotSkipped } from './rollback/rests-on.js'
import { writtenByStage, requireStagedActivation } from './stages/rollout.js'
import { contentAfter, type Write } from './state/config-tree.js'
import { encodeAhead } from './state/content-rows.js'
import {
  writeRowId,
  type ChangeRow,
  type Salted,
  type Staged,
  type Temporary,
} from './state/records.js'
import type { State } from './state/state.js'
import { findEnd } from './temporary/returning.js'

export type Authority =
  | { readonly kind: 'genesis' }
  /** The approvals of a change. An `emergency` has fewer, and holds only until its review ends. */
  | { readonly kind: 'quorum' | 'emergency'; readonly change: ChangeRow }
  /** A standing approval, whose quorum has signed these values in advance, or their form if one human approves. */
  | { readonly kind: 'standing'; readonly change: ChangeRow }
  | { readonly kind: 'stage'; readonly change: Staged }
  | LaterAuthority
  /** The people who signed a restore. They replace the nodes. */
  | { readonly kind: 'restore'; readonly ops: readonly Op[] }

/** What the approvers of an active change have allowed in advance. `by` lists the messages that ask for it. */
export type LaterAuthority =
  | UndoAuthority
  /** Detectors freeze the paths of the rules of a change that they blame. */
  | { readonly kind: 'freeze'; readonly change: ChangeRow; readonly by: Requests }
  /** `change` has set the autopilot. */
  | {
      readonly kind: 'autopilot'
      readonly change: ChangeRow
      readonly by: Requests
      readonly ops: readonly Op[]
    }

export type UndoAuthority =
  | { readonly kind: 'rollback'; readonly change: ChangeRow; readonly by: Requests }
  /** An emergency was not ratified in time. */
  | { readonly kind: 'lapse'; readonly change: ChangeRow }
  /** The time of a temporary change is over, or the people in `by` end it early. */
  | { readonly kind: 'end'; readonly change: Temporary; readonly by: readonly Id[] }
  /** A restore ends an unfinished rollout, and so can a lapse or an end under it. */
  | { readonly kind: 'abort'; readonly change: ChangeRow }

type Requests = readonly CountedApproval[]

/** Returns why the authority does not hold now, or null. */
export function checkAuthority(context: ReadContext, authority: Authority): Refusal | null {
  const covered = findCovered(context, authority)
  return covered.kind === 'refused' ? covered.refusal : null
}

/** Writes what the authority covers. The caller has checked it, so a refusal here stops the node. */
export function write(
  context: ReadContext & { readonly index: Revision },
  authority: Exclude<Authority, { kind: 'stage' }>,
): { readonly ops: readonly Op[]; readonly written: readonly WrittenPath[] } {
  const writes = requireCovered(context, authority)
  const unsigned = authority.kind === 'genesis' ? '' : restoreId
  const changeId = 'change' in authority ? authority.change.changeId : unsigned
  const writer = { changeId, ...('change' in authority && saltOfChange(context.state, changeId)) }
  return {
    ops: writes.map(({ op }) => op),
    written: writes.map((one) => writeOp(context.state, one, context.index, writer)),
  }
}

/** Returns the values that the next stage, or a selection of more replicas, delivers. They are written already. */
export function deliverStage(context: ApplyContext, change: Staged): readonly WrittenPath[] {
  requireCovered(context, { kind: 'stage', change })
  return writtenByStage(
    context.state,
    requireStagedActivation(context.state, change),
    context.index,
  )
}

function requireCovered(context: ReadContext, authority: Authority): readonly Write[] {
  const covered = findCovered(context, authority)
  invariant(covered.kind === 'covered', 'A value is written without authority.', {
    authority: authority.kind,
    ...(covered.kind === 'refused' && { why: covered.refusal.code }),
  })
  return covered.writes
}

function findCovered(context: ReadContext, authority: Authority): Covered {
  const { state, constants } = context
  switch (authority.kind) {
    case 'genesis': {
      const documents = [...genesisDocuments(constants.genesis)]
      const ops = documents.map(([path, value]): Op => ({ action: 'put', path, value }))
      return coveredIf(state.governance.featureLevel === 0, ops)
    }
    case 'quorum':
    case 'emergency':
      return findApproved(context, authority.change, firstObstacle)
    case 'standing':
      return findApproved(
        context,
        authority.change,
        authority.change.isChoice ? choiceObstacle : firstObstacle,
      )
    case 'stage': {
      const [obstacle] = stageObstacles(context, authority.change)
      return obstacle === undefined ? { kind: 'covered', writes: [] } : refuse(obstacle)
    }
    case 'rollback':
      return ifRequested(context, findRollback(context, authority.change), authority.by)
    case 'freeze':
      return ifRequested(context, findFreeze(context, authority.change), authority.by)
    case 'lapse':
      return findLapse(context, authority.change)
    case 'end':
      return findEnd(context, authority.change, authority.by)
    case 'abort':
      return findAbort(context, authority.change)
    case 'autopilot': {
      const { change, by, ops } = authority
      const autopilot = autopilotInForce(state)
      const isAgreed =
        autopilot?.changeId === change.changeId && areEnough(context, grantOf(autopilot), by)
      const isAboutNodes = ops.every(
        ({ path }) => path === isolatedPath || isAtOrBelow(path, '/sys/nodes'),
      )
      return coveredIf(isAgreed && isAboutNodes, ops)
    }
    case 'restore': {
      const isAboutCluster = ({ path }: Op): boolean =>
        path === epochPath || kindOfPath(path) === 'node'
      return coveredIf(authority.ops.every(isAboutCluster), authority.ops)
    }
  }
}

function findApproved(
  context: ReadContext,
  change: ChangeRow,
  obstacleOf: typeof firstObstacle,
): Covered {
  const { state, reader } = context
  const obstacle = obstacleOf(context, change)
  if (obstacle !== null) return refuse(obstacle)
  const { ops, base, target } = reader.body(change)
  const parts = reader.parts(change)
  const writes = ops.map((op, at) => ({
    op,
    content: contentAfter(op, parts),
    base: base[at]?.modRevision,
  }))
  const undone = target && state.activationOf(state.changes.get(target.changeId))
  return { kind: 'covered', writes: undone ? withWhatTheyRestOn(state, undone, writes) : writes }
}

/** Returns what the rules and freezes have against more readers getting the change. A stage needs its rollback. */
export function stageObstacles(context: ReadContext, change: Staged): readonly Refusal[] {
  const { logTime } = context.state
  const ended = checkMayGoOn(context, change)
  const opening = nextOpening(context.reader.binding(change).rules, logTime)
  const when = opening === null ? undefined : { next: opening }
  return [
    ended && refusal('HELD', blockedText.noFurtherStage({ why: ended.message })),
    freezeObstacle(context, change),
    opening === logTime ? null : refusal('OUTSIDE_WINDOW', machineText.outsideWindow, when),
  ].filter((obstacle) => obstacle !== null)
}

/** Refuses the further stages of a change whose grant has ended, or that is no longer whole. */
export function checkMayGoOn(context: ReadContext, change: Staged): Refusal | null {
  const found = usableGrant(context, change)
  return found.kind === 'refused' ? found.refusal : checkNotSkipped(context.state, change)
}

function ifRequested(context: ReadContext, found: CoveredByGrant, by: Requests): Covered {
  return found.kind === 'refused' || areEnough(context, found.grant, by)
    ? found
    : refuse(notCovered)
}

function areEnough(context: ReadContext, grant: Pick<Grant, 'by'>, by: Requests): boolean {
  return filledBy(context, grant, new Map(by.map((one) => [one.person, one]))) !== null
}

function coveredIf(isCovered: boolean, ops: readonly Op[]): Covered {
  if (!isCovered) return refuse(notCovered)
  return {
    kind: 'covered',
    writes: ops.map((op) => ({ op, content: contentAfter(op, new Map()) })),
  }
}

const notCovered = refusal('NOT_APPROVED', 'The authority does not cover these writes.')

/** The log index becomes the path's `modRevision`. A path that is created again gets a new `createRevision`. */
function writeOp(
  state: State,
  { op, content, base, restsOn, skips }: Write,
  index: Revision,
  writer: Salted & { readonly changeId: Hex16 | '' },
): WrittenPath {
  const { path } = op
  const { changeId } = writer
  const salted = saltOfWrite(state, path, writer)
  const before = state.entries.get(path)
  encodeAhead(content)
  const createRevision = before?.createRevision ?? index
  if (content === undefined) state.entries.delete(path)
  else {
    const row = { path, content, createRevision, modRevision: index, changeId, ...salted }
    state.entries.put(path, row)
  }
  const written = {
    path,
    modRevision: index,
    previousModRevision: base ?? before?.modRevision ?? 0,
    createRevision,
    content: content ?? ({ kind: 'deleted' } as const),
  }
  state.writes.put(writeRowId(path, index), {
    at: state.logTime,
    changeId,
    ...written,
    ...salted,
    ...definedFields({ restsOn, skips }),
  })
  if (restsOn !== undefined) retryLapse(state, restsOn, index)
  return written
}
