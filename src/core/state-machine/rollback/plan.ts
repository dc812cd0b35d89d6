/**
 * The grant of a change: a rollback that its approvers signed together with it. The values to restore are not stored
 * twice. The history has the previous values, and the signed revision has those of the change's own plan.
 */
import { predates } from '../../approval/bodies/features.js'
import { decodeDocuments, kindWritten } from '../../approval/documents/registry.js'
import { atPath, namePaths } from '../../approval/forms/path-list.js'
import { isSystemPath } from '../../approval/forms/path.js'
import { isLayoutPath } from '../../approval/layout-path.js'
import {
  abortOnlyPlan,
  decideGrantTerms,
  decideGrantByPath,
  isAbortOnly,
  type WhyNoGrant,
  type GrantVerdict,
} from '../../approval/rules/terms.js'
import type { Path, ProposeBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { oneWayAmong, weakens } from '../after-state.js'
import type { BindingRules, ReadContext } from '../apply-context.js'
import { checkSealedOps, checkValues } from '../check-values.js'
import type { Activation, Grant } from '../events.js'
import { refuse, type Refused } from '../refused.js'
import { isUnfinished, isUnderReview, isTemporary } from '../state/change-index.js'
import {
  contentAfter,
  lastWriter,
  type Parts,
  type Write,
  contentAt,
  restoringOp,
  isSame,
} from '../state/config-tree.js'
import { inOwnSlice, loadHistory } from '../state/large-change.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { retiresSecret } from './replaced-secrets.js'
import {
  checkPreviousRolledOut,
  checkNotLapsed,
  stillRestsOn,
  withWhatTheyRestOn,
  findTemporaryBefore,
  isOnlyChosenSince,
  findUndoneUnderChoice,
  sparedPaths,
  holdsStepOf,
} from './rests-on.js'
import { findRevocations, sealsForNewKey, withTwoForPolicies } from './revocations.js'

/**
 * `one-way`: none of its paths can be rolled back. `delay`: its own plan weakens the rules, which needs a delay.
 * `revocation`: undoing it would restore an approval or a person's rights. `level`: the feature level has no grants.
 * `secret`: it replaces a secret for good.
 */
type WhyNoRollback = WhyNoGrant | 'one-way' | 'revocation' | 'secret' | 'delay' | 'level'

type GrantOf =
  | { readonly kind: 'granted'; readonly grant: Grant }
  | { readonly kind: 'none'; readonly why: WhyNoRollback }

/** Returns the grant under the current rules, which approvers see before they sign. */
export function decideGrant(context: ReadContext, change: ChangeRow): GrantOf {
  const body = context.reader.body(change)
  const binding = context.reader.binding(change)
  return inOwnSlice(context.state, `grant of ${change.changeId}`, body.ops, () =>
    grantFor(context, body, binding),
  )
}

function grantFor(context: ReadContext, body: ProposeBody, binding: BindingRules): GrantOf {
  const { rules, terms } = binding
  const { state } = context
  const { kind } = body
  const paths = body.ops.map(({ path }) => path)
  if (predates(state.governance, 'rollback')) return { kind: 'none', why: 'level' }
  if (kindWritten({ kind, paths }) === 'node') return { kind: 'none', why: 'node' }
  const isRetired = retiresSecret(state, body)
  if (isRetired && body.stages === undefined) return { kind: 'none', why: 'secret' }
  const verdict = decideGrantTerms(rules, body, terms)
  if (verdict.kind === 'none') return verdict
  const ops = body.rollback?.ops
  // Only a plan with its own values can need the delay. Restoring the previous values does not.
  if (ops !== undefined && terms.weakeningDelayMs > 0 && weakens(context, { kind, ops })) {
    return { kind: 'none', why: 'delay' }
  }
  const named = ops?.map(({ path }) => path) ?? paths
  const revoked = findRevocations(context, body)
  const kept = new Set([...oneWayAmong(state, named), ...revoked])
  const stays = paths.filter((path) => kept.has(path) || (ops && !atPath(ops, path)))
  if (stays.length === paths.length) {
    return { kind: 'none', why: revoked.length > 0 ? 'revocation' : 'one-way' }
  }
  const granted = predates(state.governance, 'authorities')
    ? verdict
    : grantByPath(binding, body, stays)
  if (granted.kind === 'none') return granted
  // Rolling back only the other paths could leave a user with another's password.
  const isResealed = sealsForNewKey(state, body)
  if (isResealed && body.stages === undefined) return { kind: 'none', why: 'revocation' }
  const endsWithStages =
    isResealed || isRetired || (isAbortOnly(body) && !predates(state.governance, 'rotations'))
  return {
    kind: 'granted',
    grant: {
      ...granted.terms,
      by: withTwoForPolicies(state, paths, granted.terms.by),
      ...(endsWithStages && { forMs: 0 }),
      stays,
    },
  }
}

/** An emergency or a temporary change goes back whole, or not at all. */
function grantByPath(
  binding: BindingRules,
  body: ProposeBody,
  stays: readonly Path[],
): GrantVerdict {
  const mayEnd = body.kind === 'emergency' || body.lasts !== undefined
  if (mayEnd && stays.length > 0) return { kind: 'none', why: 'paths' }
  return decideGrantByPath(binding, body, stays)
}

/**
 * Checks the values of a change's rollback plan like its other values. Otherwise approvers would count on a rollback
 * that is refused when it is needed, and a staged change could have no working rollback.
 */
export function checkPlan(
  context: Pick<ReadContext, 'state'>,
  { kind, rollback }: Pick<ProposeBody, 'kind' | 'rollback'>,
  parts: Parts,
): Refusal | null {
  const { featureLevel } = context.state.governance
  if (predates(featureLevel, 'safeguards')) return null
  const ops = rollback?.ops
  if (ops === undefined) return null
  // A rollback may need fewer approvals than other changes, so it must not introduce new values through a plan.
  if (kind === 'rollback') {
    const message = 'A rollback cannot have a plan with values of its own.'
    return refusal('BODY_INVALID', message, { field: 'rollback.plan' })
  }
  const documents = ops.filter(({ path }) => isSystemPath(path))
  const decoded = decodeDocuments(documents, featureLevel)
  const fault =
    decoded.kind === 'refused'
      ? decoded.refusal
      : (checkSealedOps(context, ops) ?? checkValues(context, ops, () => parts))
  return fault && { ...fault, message: `In the rollback plan: ${fault.message}` }
}

/** Returns the writes of the grant, in path order. */
export function restoredBy(
  { state, reader }: ReadContext,
  change: ChangeRow,
  { plan, stays }: Pick<Grant, 'plan' | 'stays'>,
  written: Activation['written'],
): readonly Write[] {
  if (plan === 'ops') {
    const parts = reader.parts(change)
    const { ops = [] } = reader.body(change).rollback ?? {}
    return ops
      .filter(({ path }) => !atPath(stays, path))
      .map((op) => ({ op, content: contentAfter(op, parts) }))
  }
  return written
    .filter(({ path }) => !atPath(stays, path))
    .map(({ path, previousModRevision }) => {
      const content = contentAt(state, path, previousModRevision)
      return { op: restoringOp(path, content), content }
    })
}

/**
 * The purpose of stages is to stop a change before all readers have it. So a staged change needs a rollback of all its
 * paths: a path that is left out would stay changed for some readers for good.
 */
export function checkStaged(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
): Refusal | null {
  if (body.stages === undefined) return null
  const fault = checkStagedPlanRestores(context.state, body) ?? checkAbortable(context.state, body)
  if (fault !== null) return fault
  const found = grantFor(context, body, binding)
  if (found.kind === 'none') return cannotStage(whyNot[found.why])
  const stays = [...found.grant.stays, ...deletedTwice(body)]
  return stays.length === 0
    ? null
    : cannotStage(machineText.stagePathsStay({ list: stays.join(', ') }))
}

/** A rollout can last for any time, and its rollback with it. That is safe only for the previous values. */
function checkStagedPlanRestores(
  { governance }: State,
  { stages = [], rollback }: ProposeBody,
): Refusal | null {
  if (predates(governance, 'authorities')) return null
  if (stages.length <= 1 || rollback?.ops === undefined) return null
  const message =
    'The rollback of a change with stages must restore the previous values. Leave out the rollback plan.'
  return refusal('BODY_INVALID', message, { field: 'rollback.plan' })
}

function checkAbortable({ governance }: State, { rollback }: ProposeBody): Refusal | null {
  if (predates(governance, 'rotations')) return null
  if (rollback?.plan !== 'none') return null
  const message = `A change with stages can always be aborted. To end its rollback when the last stage begins, sign ${canonicalText(abortOnlyPlan)}.`
  return refusal('BODY_INVALID', message, { field: 'rollback.plan' })
}

/** If both the change and its rollback delete a path, some readers lose it and the others are never notified. */
function deletedTwice({ ops, rollback }: ProposeBody): readonly Path[] {
  const gone = ops.filter(({ action }) => action === 'delete').map(({ path }) => path)
  const back = rollback?.ops?.filter(({ action }) => action === 'delete') ?? []
  return back.map(({ path }) => path).filter((path) => gone.includes(path))
}

const whyNot: Readonly<Record<WhyNoRollback, string>> = {
  rules: machineText.stageRules,
  paths: machineText.stageRules,
  bake: machineText.stageBake,
  author: machineText.stageAuthor,
  'one-way': machineText.stageOneWay,
  revocation: 'a rollback never undoes a revocation',
  delay: machineText.stageDelay,
  // These cannot occur: only config changes have stages, stages need a later level than grants, and they can be aborted.
  secret: 'it replaces a secret',
  node: 'nodes come and go at once',
  level: 'the cluster grants no way back yet',
}

function cannotStage(why: string): Refusal {
  return refusal('BODY_INVALID', machineText.cannotStage({ why }), { field: 'stages' })
}

type FoundActivation = { readonly kind: 'active'; readonly activation: Activation } | Refused

/**
 * Returns the activation of a change that is active and not rolled back. `used` gives the details for the GRANT_USED
 * refusal.
 */
export function activationToUndo(
  state: State,
  change: ChangeRow,
  used?: Refusal['details'],
): FoundActivation {
  const { changeId } = change
  if (change.state === 'ROLLED_BACK') {
    const message = machineText.rolledBackAlready({ id: changeId })
    return refuse(refusal('GRANT_USED', message, used))
  }
  const activation = state.activationOf(change)
  if (activation !== undefined) return { kind: 'active', activation }
  const message = machineText.nothingToRollBack({ id: changeId, state: change.state })
  return refuse(refusal('NOT_ACTIVE', message, { state: change.state }))
}

/**
 * Checks a change of kind `rollback`, an ordinary change whose ops undo another one. It needs no grant, only the
 * approvals that its rules require. Its ops must restore all values from before the target, and must not undo a later
 * write.
 */
export function checkTarget(
  { state }: { readonly state: State },
  { target, ops }: Pick<ProposeBody, 'target' | 'ops'>,
  parts: Parts,
): Refusal | null {
  if (target === undefined) return null
  const { changeId, contentDigest } = target
  const change = state.changes.get(changeId)
  if (change === undefined) {
    return refusal('UNKNOWN_CHANGE', machineText.unknownTarget({ change: changeId }))
  }
  const found = activationToUndo(state, change)
  if (found.kind === 'refused') return found.refusal
  const { activation } = found
  if (change.contentDigest !== contentDigest) {
    return refusal('CONTENT_MISMATCH', machineText.wrongTargetContent, {
      contentDigest: change.contentDigest,
    })
  }
  loadHistory(state, change)
  const writes = ops
    .filter(({ path }) => atPath(change.paths, path))
    .map((op) => ({ op, content: contentAfter(op, parts) }))
  const resting = withWhatTheyRestOn(state, activation, writes)
  const unfounded =
    checkNotUndone(state, activation, writes) ??
    checkNotEnded(resting) ??
    checkPreviousRolledOut(state, activation, writes) ??
    checkNotLapsed(state, change, resting)
  if (unfounded !== null) return unfounded
  const left = new Map(activation.written.map((write) => [write.path, write]))
  const overwritten: Path[] = []
  for (const op of ops) {
    const write = left.get(op.path)
    left.delete(op.path)
    const before = write && contentAt(state, op.path, write.previousModRevision)
    if (write === undefined || !isSame(contentAfter(op, parts), before)) {
      return notInverse(machineText.notRestored, op.path)
    }
    const wrote = contentAt(state, op.path, write.modRevision)
    if (
      !isSame(state.entries.get(op.path)?.content, wrote) &&
      !isOnlyChosenSince(state, activation, op.path)
    )
      overwritten.push(op.path)
  }
  if (overwritten.length > 0) return conflict(state, overwritten)
  const oneWay = oneWayAmong(state, [...left.keys()])
  const stays = pathsThatMayStay(state, change, activation)
  for (const { path, modRevision, previousModRevision } of left.values()) {
    const now = state.entries.get(path)?.content
    const mustGo = mustBeWhole(state, change) && stillRestsOn(state, activation, path)
    if (!mustGo && (oneWay.includes(path) || stays.includes(path))) continue
    // The end of a later temporary change would bring the target's value back.
    const isLasting =
      (findTemporaryBefore(state, path, Infinity)?.changeId ?? changeId) === changeId
    if (isLasting && isSame(now, contentAt(state, path, previousModRevision))) continue
    // All settings of a file share its layout, so a later import of other settings must not block the rollback.
    const mayStay = isLayoutPath(path) && !predates(state.governance, 'lateRollbacks')
    if (mayStay && !isSame(now, contentAt(state, path, modRevision))) continue
    return notInverse(machineText.pathLeftOut, path)
  }
  return null
}

function pathsThatMayStay(state: State, change: ChangeRow, { grant }: Activation): readonly Path[] {
  if (predates(state.governance, 'safeguards')) return []
  return [
    ...(grant?.stays ?? []),
    ...overwrittenPaths(state, change),
    ...sparedPaths(state, change),
  ]
}

function checkNotUndone(
  state: State,
  { index }: Activation,
  writes: readonly Write[],
): Refusal | null {
  const { path } = writes.find(({ op }) => findUndoneUnderChoice(state, op.path, index))?.op ?? {}
  if (path === undefined) return null
  const message = `That would bring back a value of ${path} whose change has been undone since. Propose the value that you want as an ordinary change.`
  return refusal('ROLLBACK_CONFLICT', message, { paths: [{ path }] })
}

/** The values of a proposed rollback are signed, so it cannot skip an ended change as a grant does. */
function checkNotEnded(writes: readonly Write[]): Refusal | null {
  const { path } = writes.find(({ skips }) => skips !== undefined)?.op ?? {}
  if (path === undefined) return null
  const message = `That would bring back a temporary value of ${path} that has ended. Propose the value that you want as an ordinary change.`
  return refusal('ROLLBACK_CONFLICT', message, { paths: [{ path }] })
}

/** A rollback closes an emergency or a temporary change. What it left behind would then stay, which nobody has approved. */
export function mustBeWhole({ governance }: State, change: ChangeRow): boolean {
  if (predates(governance, 'authorities')) return false
  return isUnderReview(change) || isTemporary(change)
}

function conflict(state: State, paths: readonly Path[]): Refusal {
  const by = paths.map((path) => ({ path, by: lastWriter(state, path) ?? '' }))
  return refusal('ROLLBACK_CONFLICT', machineText.overwritten({ list: namePaths(paths) }), {
    paths: by,
  })
}

function notInverse(text: (values: { path: Path }) => string, path: Path): Refusal {
  return refusal('BODY_INVALID', text({ path }), { field: 'ops', path })
}

/**
 * Returns the paths of an unfinished rollout that have been overwritten. Only an emergency or a choice can do that, and all
 * readers have its value, so a rollback leaves these paths alone. A step does not count, because it has the rollout's own
 * rules. One beneath a temporary switch goes at the end of that.
 */
export function overwrittenPaths(state: State, change: ChangeRow): readonly Path[] {
  if (!isUnfinished(change)) return []
  const index = change.rollout.moves[0]?.index ?? 0
  return change.paths.filter(
    (path) => state.writeIndex.lastRevision(path) !== index && !holdsStepOf(state, index, path),
  )
}
