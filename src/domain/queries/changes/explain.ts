/** Explains what blocks a change and who can unblock it, as `countersign show` prints it. */
import {
  asksForDeviceBound,
  checkAuthorByRules,
  decodeBody,
  isActiveHuman,
  isKeyAdmitted,
  isMember,
  isOpen,
  findAccountOwners,
  later,
  linesAt,
  matchRules,
  membersOf,
  listRequiredApprovals,
  type Id,
  type Ms,
  type ProposeBody,
  type Quorum,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import type { Refusal } from '../../../base/errors.js'
import { maxOf, minOf } from '../../../base/lists.js'
import { approvalText } from '../../../base/refusals/approval-texts.js'
import { isText } from '../../../base/refusals/read-texts.js'
import { utcText } from '../../risk/index.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import {
  atTopTier,
  extendAuthorSet,
  decodeParts,
  type BindingRules,
  type ReadContext,
} from '../../../core/state-machine/apply-context.js'
import { standing } from '../../../core/state-machine/checks/standing.js'
import type { Command } from '../../../core/state-machine/commands.js'
import { dependencyObstacle } from '../../../core/state-machine/dependencies.js'
import type { Activation } from '../../../core/state-machine/events.js'
import { freezesOver, freezesForChoices } from '../../../core/state-machine/freezes.js'
import { allObstacles, deadlineOf } from '../../../core/state-machine/guard.js'
import { filterFor } from '../access/state-filters.js'
import { followsRollback, mayActivateAt } from '../deadlines.js'
import {
  approvingRules,
  eligible,
  evaluateApprovals,
  personWithoutVeto,
} from '../../../core/state-machine/counted-approvals.js'
import { checkWithdrawer } from '../../../core/state-machine/ownership.js'
import { holdsOn, nextStageAt } from '../../../core/state-machine/stages/next-stage.js'
import { stagesObstacle } from '../../../core/state-machine/stages/required.js'
import { isRollingOut } from '../../../core/state-machine/state/change-index.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import { unfrozenFrom } from '../timing/forecast.js'
import { withNeededLevel } from './needed-level.js'
import type { Explanation, RequiredApprovalView } from '../views.js'
import { whyFrozen } from '../standing/freezes.js'
import { withBakeAdvice } from './bake-advice.js'

export function explain(context: ReadContext, change: ChangeRow): Explanation {
  return isOpen(change) ? explainOpen(context, change) : explainClosed(context, change)
}

const startsSoon: Refusal = {
  code: 'OVERLAPS_BAKE',
  message: 'The change that it replaces has been rolled back. It starts in a moment.',
}

function explainOpen(context: ReadContext, change: ChangeRow): Explanation {
  const approvals = evaluateApprovals(context, change)
  const { candidates, cannotRead } = approversLeft(context, change, approvals)
  const left = { candidates, ...(cannotRead.length > 0 && { cannotRead }) }
  const next = nextOf(context, change)
  const hasNoVeto = personWithoutVeto(context, change)
  const blocked = shownObstacles(context, change).map((obstacle) =>
    obstacle.code === 'NOT_APPROVED' && !approvals.reached
      ? { ...obstacle, details: { ...obstacle.details, ...left } }
      : withBlockers(context, change, obstacle),
  )
  return {
    blocked: blocked.length === 0 && followsRollback(context, change) ? [startsSoon] : blocked,
    seats: requiredApprovalViews(context, approvingRules(context, change), approvals, candidates),
    floor: approvals.floor,
    mayWithdraw: withdrawers(context, change),
    ...(hasNoVeto !== undefined && { hasNoVeto }),
    ...definedFields({ next }),
  }
}

/** Readers need the old values until the changes that this one waits for have reached them all. That is no fault of it. */
function shownObstacles(context: ReadContext, change: ChangeRow): readonly Refusal[] {
  const all = allObstacles(context, change)
  const { dependsOn = [] } = context.reader.body(change)
  const waits = dependsOn.some((id) => isRollingOut(context.state.changes.get(id)))
  return waits ? all.filter(({ code }) => code !== 'SPLITS_CHANGE') : all
}

/**
 * Adds which freeze or bake blocks the change, and how to end it. guard.ts cannot say this, because the texts of its
 * refusals are recorded and must never change.
 */
function withBlockers(context: ReadContext, change: ChangeRow, obstacle: Refusal): Refusal {
  if (obstacle.code === 'FROZEN') {
    const freezes = freezesOver(context, change)
    const which = freezes.map(({ freeze, path }) => `${path} is frozen by /sys/freezes/${freeze}`)
    const reasons = freezes.map(({ freeze }) =>
      JSON.stringify(context.state.governance.freezes.get(freeze)?.reason),
    )
    const lift = freezes.map(({ freeze }) => `countersign freeze lift ${freeze}`).join('; ')
    return {
      ...obstacle,
      message: `${which.join(', ')}. Reason: ${reasons.join(', ')}. Wait until the freeze ends, or propose to lift it: ${lift}`,
      details: { ...obstacle.details, freezes },
    }
  }
  return obstacle.code === 'OVERLAPS_BAKE' ? withBakeAdvice(context, change, obstacle) : obstacle
}

/**
 * A closed change is blocked by the reason that closed it. An active one shows its approvers, and what holds up its
 * next stage.
 */
function explainClosed(context: ReadContext, change: ChangeRow): Explanation {
  const activation = context.state.activationOf(change)
  const by = activation?.counted.map(({ person }) => person) ?? []
  const nextStage = isRollingOut(change) ? nextStageAt(context, change) : undefined
  return {
    blocked: isRollingOut(change)
      ? holdsOn(context, change).map((hold) => withBlockers(context, change, hold))
      : change.closed?.reason === undefined
        ? []
        : [change.closed.reason],
    seats: activation === undefined ? [] : approvalsAtActivation(context, change, activation),
    floor: { need: by.length, have: by.length, by },
    mayWithdraw: [],
    ...(nextStage !== undefined && {
      next: { at: unfrozenFrom(context, change, nextStage), what: 'advances' },
    }),
  }
}

/** Returns the people who could approve now and have not. Their keys are ready, and they may read the change. */
export function candidatesOf(
  context: ReadContext,
  change: ChangeRow,
  quorum: Quorum,
): readonly Id[] {
  return approversLeft(context, change, quorum).candidates
}

function approversLeft(
  context: ReadContext,
  change: ChangeRow,
  quorum: Quorum,
): { readonly candidates: readonly Id[]; readonly cannotRead: readonly Id[] } {
  const { governance, keys } = context.state
  const binding = approvingRules(context, change)
  const hasReadyKey = (person: Id): boolean =>
    [...governance.keysOf(person)].some((keyId) => {
      const key = governance.key(keyId)
      if (key?.uses.includes('approve') !== true) return false
      return isKeyAdmitted(key, binding.rules) && keys.get(keyId)?.acknowledgedAt !== undefined
    })
  const ready = eligible(context, change, binding).filter(
    (person) => !quorum.floor.by.includes(person) && hasReadyKey(person),
  )
  const mayRead = (person: Id): boolean =>
    filterFor(() => context, person).seesChange(change.changeId)
  return { candidates: ready.filter(mayRead), cannotRead: ready.filter((one) => !mayRead(one)) }
}

export function requiredApprovalViews(
  context: ReadContext,
  binding: BindingRules,
  quorum: Quorum,
  candidates: readonly Id[],
): readonly RequiredApprovalView[] {
  const { governance } = context.state
  const canGiveMissingApproval = (person: Id, policy: Id, rule: Id): boolean =>
    quorum.seats.some(
      (required) =>
        required.policy === policy &&
        required.rule === rule &&
        required.filledBy === undefined &&
        isMember(governance, required.group, person),
    )
  return quorum.seats.map(({ policy, rule, line, group, filledBy }) => {
    const required = { policy, rule, line, group }
    if (filledBy !== undefined) return { ...required, filledBy, candidates: [] }
    const able = candidates.filter(
      (person) =>
        isMember(governance, group, person) ||
        (!canGiveMissingApproval(person, policy, rule) &&
          helpsIndirectly(context, binding, quorum, { person, policy, rule })),
    )
    return { ...required, candidates: able }
  })
}

/**
 * Reports whether this person's approval would help indirectly. A member of another group of the rule may free an
 * earlier approver, who is in both groups, to count for this one.
 */
function helpsIndirectly(
  { state }: ReadContext,
  { rules, tier }: BindingRules,
  quorum: Quorum,
  one: { readonly person: Id; readonly policy: Id; readonly rule: Id },
): boolean {
  const filled = (requiredApprovals: Quorum['seats']): number =>
    requiredApprovals.filter(
      (required) =>
        required.policy === one.policy &&
        required.rule === one.rule &&
        required.filledBy !== undefined,
    ).length
  const persons = [...quorum.floor.by, one.person].sort(compareCodeUnits)
  const withPerson = matchRules(rules, tier, persons, (person, group) =>
    isMember(state.governance, group, person),
  )
  return filled(withPerson) > filled(quorum.seats)
}

function approvalsAtActivation(
  context: ReadContext,
  change: ChangeRow,
  activation: Activation,
): readonly RequiredApprovalView[] {
  const binding = context.reader.binding(change)
  // If the rules have changed since the activation, only the approvers' names can be shown.
  if (binding.digest !== activation.rulesDigest) return []
  // A standing approval has taken the place of the required approvals.
  if (change.standing !== undefined && activation.counted.every((one) => one.seats.length === 0))
    return []
  const filled = activation.counted.flatMap(({ person, seats: requiredApprovals }) =>
    requiredApprovals.map((required) => ({ ...required, person })),
  )
  return requiredApprovalsAtTier(binding).map((required) => {
    const at = filled.findIndex(
      (one) =>
        one.policy === required.policy && one.rule === required.rule && one.line === required.line,
    )
    const [one] = at < 0 ? [] : filled.splice(at, 1)
    return one === undefined
      ? { ...required, candidates: [] }
      : { ...required, filledBy: one.person, candidates: [] }
  })
}

function requiredApprovalsAtTier({
  rules,
  tier,
}: BindingRules): readonly Omit<RequiredApprovalView, 'candidates'>[] {
  return rules.flatMap((rule) => listRequiredApprovals(rule, tier))
}

function withdrawers(context: ReadContext, change: ChangeRow): readonly Id[] {
  const may: Id[] = []
  for (const person of context.state.governance.people()) {
    if (person.status !== 'active') continue
    if (checkWithdrawer(context, change, person.id) === null) may.push(person.id)
  }
  return may.sort(compareCodeUnits)
}

/** Returns what will happen next through log time alone. */
function nextOf(context: ReadContext, change: ChangeRow): Explanation['next'] {
  const deadline = deadlineOf(change)
  const due = change.state === 'APPROVED' ? mayActivateAt(context, change) : undefined
  const at = due === undefined ? undefined : unfrozenFrom(context, change, due)
  if (at !== undefined && at > context.state.logTime && at < (deadline ?? Infinity)) {
    const isManual = context.reader.body(change).activate === 'manual'
    const isChecked = standing(context, change).every(({ state }) => state === 'passed')
    const isReady =
      isChecked && (stagesObstacle(context, change) ?? dependencyObstacle(context, change)) === null
    return { at, what: isManual || !isReady ? 'opens' : 'activates' }
  }
  // Until the first Tick after a revision, only the much later `lifeMax` deadline is known.
  const own = change.state === 'APPROVED' ? change.useDeadline : change.openDeadline
  return own === undefined || deadline === undefined ? undefined : { at: deadline, what: 'expires' }
}

/**
 * Adds help to a refusal for the caller, such as who could approve and from when. It is looked up when answering; the
 * text in the log stays as apply wrote it.
 */
export function explainRefusal(context: ReadContext, command: Command, refusal: Refusal): Refusal {
  const tooEarly = withNeededLevel(context.state.governance.featureLevel, command, refusal)
  if (tooEarly !== null) return tooEarly
  const isUncovered = isText(approvalText.templates.noRule, refusal.message)
  // Only check 12 gives `floor` in its details. The same code also refuses unsatisfiable policies.
  const isUnreachable =
    refusal.code === 'POLICY_UNSATISFIABLE' && refusal.details?.['floor'] !== undefined
  const isFrozen = refusal.code === 'FROZEN'
  if (!(isUncovered || isUnreachable || isFrozen) || command.kind !== 'submit') return refusal
  const decoded = decodeBody(command.envelope, context.state.governance.featureLevel)
  if (decoded.kind === 'refused' || decoded.signed.word !== 'propose') return refusal
  const { body } = decoded.signed
  if (isFrozen) {
    const until = refusal.details?.['next']
    if (body.standing === undefined || typeof until !== 'number') return refusal
    const { effect } = context.reader.bindRules(body, decodeParts(command.detached))
    return {
      ...refusal,
      message: whyFrozen(freezesForChoices(context.state), effect, until - 1) ?? refusal.message,
    }
  }
  if (isUncovered) return body.kind === 'emergency' ? withoutEmergencyRule(refusal) : refusal
  const binding = atTopTier(context.reader.bindRules(body, decodeParts(command.detached)))
  const { able, waiting } = approversOf(context, body, binding)
  const need = maxOf([minimumIn(refusal), ...binding.rules.map(approvalsAtTopTier)])
  // Enough keys have passed their cool-off since the refusal, but a retry still gets the first answer.
  if (able.length >= need) return refusal
  const who = able.length === 0 ? 'Nobody' : `Only ${listed(able)}`
  const { coolOff } = context.constants.genesis
  const soon = context.constants.coolOffMs === 0 ? 'in a moment' : `in ${coolOff}`
  const ages = waiting.map(({ person, from }) => {
    const when = from === undefined ? soon : `from ${utcText(from)}`
    return ` The new key of ${person} counts ${when}.`
  })
  const bound = binding.rules.some(asksForDeviceBound) ? ' Only device-bound keys count here.' : ''
  const [other] = waiting
    .map(({ person }) => person)
    .filter((person) => couldPass(context, body, { person, binding, need }))
  const next =
    other !== undefined
      ? `Propose it after that, or let ${other} propose it now.`
      : waiting.length === 0
        ? 'Add another person to the group first: `countersign person groups <person> --join <group>`.'
        : 'Propose it after that. A new key can approve only changes that are proposed after its cool-off.'
  return {
    ...refusal,
    message: `${who} can approve this now, and ${need} ${need === 1 ? 'is' : 'are'} needed.${bound}${ages.join('')}`,
    details: { ...refusal.details, canApprove: able, keysCountFrom: waiting, next },
  }
}

/** Only emergency rules apply to an emergency change, so an ordinary rule may still cover the path. */
function withoutEmergencyRule(refusal: Refusal): Refusal {
  const next =
    'Propose it without --emergency, or get an emergency rule approved first: see docs/guides/policies.md#break-glass-in-an-emergency. `countersign policy show` lists the rules.'
  return {
    ...refusal,
    message: `No emergency rule covers ${String(refusal.details?.['path'])}.`,
    details: { ...refusal.details, next },
  }
}

/**
 * Reports whether the change could pass if this person proposed it. A new key can propose, and the others then approve.
 */
function couldPass(
  context: ReadContext,
  body: ProposeBody,
  { person: id, binding, need }: { person: Id; binding: BindingRules; need: number },
): boolean {
  const { governance, logTime } = context.state
  const author = governance.person(id)
  if (author === undefined || body.revision > 1) return false
  const refused = checkAuthorByRules({
    rules: binding.rules,
    effect: binding.effect,
    paths: body.ops.map(({ path }) => path),
    author,
    governed: governance,
  })
  if (refused !== null) return false
  return eligible(context, { openedAt: logTime, authorSet: [id] }, binding).length >= need
}

interface WaitingApprover {
  readonly person: Id
  readonly from?: Ms
}

function approversOf(
  context: ReadContext,
  body: ProposeBody,
  binding: BindingRules,
): { readonly able: readonly Id[]; readonly waiting: readonly WaitingApprover[] } {
  const { constants, state } = context
  const before = state.changes.get(body.changeId)
  const openedAt = before?.openedAt ?? state.logTime
  const requesters = findAccountOwners(state.governance, body.requestedBy ?? [])
  const earlier = [...(before?.authorSet ?? []), ...requesters]
  const authorSet = extendAuthorSet(state, earlier, body.person, body.sponsor)
  const able = eligible(context, { openedAt, authorSet }, binding)
  const { governance } = state
  const members = new Set(binding.groups.flatMap((group) => [...membersOf(governance, group)]))
  const waiting = [...members].sort(compareCodeUnits).flatMap((person): WaitingApprover[] => {
    if (able.includes(person) || authorSet.includes(person)) return []
    if (!isActiveHuman(governance.person(person))) return []
    const keys = [...governance.keysOf(person)].filter((keyId) => {
      const key = governance.key(keyId)
      return (
        key?.status === 'active' &&
        key.uses.includes('approve') &&
        isKeyAdmitted(key, binding.rules)
      )
    })
    if (keys.length === 0) return []
    const since = keys.flatMap((keyId) => state.keys.get(keyId)?.registeredAt ?? [])
    return [
      since.length === 0 ? { person } : { person, from: later(minOf(since), constants.coolOffMs) },
    ]
  })
  return { able, waiting }
}

function approvalsAtTopTier({ rule }: BindingRules['rules'][number]): number {
  return linesAt(rule, 'high').reduce((sum, { count }) => sum + count, 0)
}

function minimumIn({ details }: Refusal): number {
  const minimum = details?.['floor']
  const need =
    typeof minimum === 'object' && minimum !== null && 'need' in minimum ? minimum.need : 0
  return typeof need === 'number' ? need : 0
}

function listed(people: readonly Id[]): string {
  const last = people.at(-1) ?? ''
  return people.length < 2 ? last : `${people.slice(0, -1).join(', ')} and ${last}`
}
