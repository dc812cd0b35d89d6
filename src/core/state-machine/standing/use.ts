/**
 * Checks a use of a standing approval. A *choice* needs nobody else, so it takes effect in the entry that proposes it, or
 * is refused. A use of a *form* waits for its one human like any other change.
 */
import type { Freeze } from '../../approval/documents/freeze.js'
import type { Effect } from '../../approval/rules/effect.js'
import { stopsKind } from '../../approval/rules/effective.js'
import { isAsCareful, requiredPlan, stagingRules } from '../../approval/rules/required-plan.js'
import {
  checkCovered,
  checkFormsAllowed,
  notCovered,
  stepsFor,
} from '../../approval/rules/standing.js'
import { nextOpening } from '../../approval/rules/windows.js'
import type { State } from '../state/state.js'
import type { ChangeKind, Ms, ProposeBody, Op } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { maxOf } from '../../../base/lists.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import type { BindingRules, ReadContext } from '../apply-context.js'
import { signerBefore, contentText, settledAt, signedText } from '../readers/rewrites.js'
import { findUnfinishedBefore, writeBefore, findTemporaryBefore } from '../rollback/rests-on.js'
import { checkRequiredStages } from '../stages/required.js'
import { isSame, contentAfter, contentAt, type Parts } from '../state/config-tree.js'
import {
  approvedTier,
  checkInForce,
  checkStillApproved,
  endedPaths,
  findStanding,
  flagDeleted,
  type StandingInForce,
} from './in-force.js'
import { checkReach } from './reach.js'
import { checkStep } from './steps.js'
import { sortedIds } from '../../approval/governed.js'
import { shortId } from '../../../base/short-id.js'
import { atPath } from '../../approval/forms/path-list.js'
import { wasWritten } from '../stages/first-values.js'
import { folderOfPath } from '../../approval/layouts/place.js'
import { freezesForChoices } from '../freezes.js'

export function isChoice({ governance }: State, { standing }: ProposeBody): boolean {
  return standing !== undefined && governance.standing.get(standing)?.choices !== undefined
}

/** Runs at proposal and when the values are written. Returns null for a change that is no use. */
export function checkUse(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
  partsOf: () => Parts,
): Refusal | null {
  const { state, constants } = context
  const { standing: name, person, ops } = body
  if (name === undefined) return null
  const standing = findStanding(state, name)
  if (standing === undefined) return notCovered(name, 'does not exist')
  const { document, change } = standing
  const steps = stepsFor(document, ops)
  return (
    checkCovered(document, body, state.governance, { isStep: steps.length > 0 }) ??
    checkReach(state, { name, person, paths: ops.map(({ path }) => path), rules: binding.rules }) ??
    (endedPaths(state, change).some((path) => atPath(ops, path)) ? flagDeleted(name) : null) ??
    checkInForce(context, standing, { goesBack: goesBack(state, standing, body, partsOf) }) ??
    // It comes after the right to read, or its answer would confirm a guess at a restricted flag.
    checkStep(context, steps, body, partsOf) ??
    checkStillApproved(context, standing, binding) ??
    (document.forms === undefined
      ? (checkTime(state, binding) ??
        checkFirstValues(state, body) ??
        checkStagesOfChoice(context, standing, body, binding))
      : checkFormsAllowed(name, constants.genesis.floor, binding.effect))
  )
}

/** A choice that alters nothing would only make the open changes on its paths stale. */
export function checkNotIdle(state: State, { ops }: ProposeBody): Refusal | null {
  const [changeId] = sortedIds(state.changeIndex.openOn(ops.map(({ path }) => path)))
  const isThere = (op: Op): boolean =>
    findTemporaryBefore(state, op.path, Infinity) === undefined &&
    signedText(op) === contentText(settledAt(state, op.path))
  if (changeId === undefined || !ops.every(isThere)) return null
  const message = `These values are set already. Setting them again would only make change ${shortId(changeId)} stale.`
  return refusal('TRANSITION_NOT_ALLOWED', message, { changeId })
}

/** Reports whether a choice only undoes the last write of its paths. No choice undoes that in turn. */
function goesBack(
  state: State,
  { document, change: { suspended } }: StandingInForce,
  { ops, lasts }: ProposeBody,
  partsOf: () => Parts,
): boolean {
  if (suspended === undefined || document.choices === undefined || lasts !== undefined) return false
  return ops.every((op) => {
    const last = writeBefore(state, op.path, Infinity)
    const writer = last && state.changes.get(last.changeId)
    if (last === undefined || writer?.state !== 'ACTIVE' || writer.kind === 'rollback') return false
    if (writer.isChoice && last.modRevision > suspended.index) return false
    const signer = state.activations.get(signerBefore(state, op.path, last.modRevision))
    if (signer !== undefined && state.detectionIndex.countOf(signer.changeId) > 0) return false
    return isSame(contentAfter(op, partsOf()), contentAt(state, op.path, last.previousModRevision))
  })
}

function checkTime(state: State, { rules, effect }: BindingRules): Refusal | null {
  const { logTime } = state
  const next = nextOpening(rules, logTime)
  if (next === logTime)
    return frozenFor(freezesForChoices(state).values(), 'config', effect, logTime)
  return refusal('OUTSIDE_WINDOW', machineText.outsideWindow, next === null ? undefined : { next })
}

/** Replicas that wait for their first values would start with nothing but the chosen ones. */
function checkFirstValues(state: State, { ops }: ProposeBody): Refusal | null {
  for (const { path } of ops) {
    const staged = findUnfinishedBefore(state, { index: Infinity }, path)
    const folder = `${folderOfPath(path)}/`
    if (staged === undefined || wasWritten(state, folder, staged.modRevision)) continue
    if (state.changes.get(staged.changeId)?.paths.every((each) => atPath(ops, each))) continue
    const message = `The first values of ${folder} are rolling out. Wait for the last stage of change ${shortId(staged.changeId)}, or roll it back.`
    return refusal('OVERLAPS_BAKE', message)
  }
  return null
}

function frozenFor(
  freezes: Iterable<Freeze>,
  kind: ChangeKind,
  effect: Effect,
  at: Ms,
): Refusal | null {
  const ends = [...freezes]
    .filter((freeze) => stopsKind(freeze, kind, at) && effect.reaches(freeze.paths))
    .map(({ until }) => until)
  return ends.length === 0 ? null : refusal('FROZEN', machineText.frozen, { next: maxOf(ends) })
}

/** The stages must be exactly those of the rules. With longer ones, one person could hold the paths for any time. */
function checkStagesOfChoice(
  context: ReadContext,
  { name, document, activation }: StandingInForce,
  body: ProposeBody,
  binding: BindingRules,
): Refusal | null {
  const { state } = context
  if (document.stages === 'none') return null
  const tier = approvedTier(activation)
  const tooFew = checkRequiredStages(context, body, binding, { tier, partsOf: () => new Map() })
  if (tooFew !== null || body.stages === undefined) return tooFew
  const rules = stagingRules(binding.rules, binding.effect)
  const plans = [tier, 'high' as const].map((each) => requiredPlan(rules, each))
  if (
    !plans.some((plan) => plan?.length === body.stages?.length && isAsCareful(plan, body.stages))
  ) {
    return notCovered(name, 'covers only the stages that the rules require')
  }
  if (body.ops.some(({ path }) => findUnfinishedBefore(state, { index: Infinity }, path))) {
    return refusal(
      'OVERLAPS_BAKE',
      'Another change of these paths is rolling out. Wait for its last stage.',
    )
  }
  return frozenFor(state.governance.freezes.values(), 'rollback', binding.effect, state.logTime)
}
