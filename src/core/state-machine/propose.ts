/**
 * Applies a proposal. Revision 1 opens a change, and a later revision supersedes the previous one. The checks are
 * numbered as in docs/reference/approval-model.md.
 */
import { predates } from '../approval/bodies/features.js'
import { isOpen } from '../approval/change-state.js'
import { later } from '../approval/forms/duration.js'
import { isActiveHuman, findAccountOwners } from '../approval/governed.js'
import { isLayoutPath } from '../approval/layout-path.js'
import { epochPath } from '../approval/recovery.js'
import { layoutRefusal, ruleAroundLayout } from '../approval/rules/layouts.js'
import { ticketRefusal } from '../approval/rules/tickets.js'
import type { ProposeBody } from '../approval/types.js'
import { definedFields } from '../../base/defined-fields.js'
import { type Refusal, refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import type { Admitted } from './admit.js'
import { checkAfterState, checkDeletions, isRemoval } from './after-state.js'
import {
  extendAuthorSet,
  isBlindWrite,
  type ApplyContext,
  type BindingRules,
} from './apply-context.js'
import { saltOfMessage } from './audit/salts.js'
import { newChallenge } from './challenge.js'
import { checkInnerLayouts } from './check-inner-layouts.js'
import { checkMarks } from './check-marks.js'
import { checkSealedValues, checkValues } from './check-values.js'
import { checkFiles, checkPlannedFiles } from './files/check-files.js'
import { checkAuthor, checkReachable } from './counted-approvals.js'
import { checkEmergencyReach } from './emergency-reach.js'
import { checkForeignProof, type OriginCheck } from './federation/check-proven.js'
import { suppliesSecrets } from './federation/local-secrets.js'
import { checkBase } from './guard.js'
import { closingDetails } from './lifecycle.js'
import { checkOpenBytes, largeBytesOf } from './open-bytes.js'
import { checkReviser } from './ownership.js'
import { checkPromotion } from './promotion/obstacle.js'
import { checkSchemaAuthor } from './readers/right-to-read.js'
import { checkReaders } from './readers/same-readers.js'
import { refuse, type Refused } from './refused.js'
import { checkPlan, checkStaged, checkTarget } from './rollback/plan.js'
import { checkRequiredStages } from './stages/required.js'
import { inOwnSlice } from './state/large-change.js'
import { dayMs, dayOf, revisionRowId, type Accepted, type ChangeRow } from './state/records.js'
import { activateNow } from './activation.js'
import { checkStandingApproval } from './standing/reach.js'
import { stepBaseOf } from './standing/steps.js'
import { checkUse, isChoice, checkNotIdle } from './standing/use.js'
import type { Parts } from './state/config-tree.js'
import { checkTemporary, checkKeepsChoiceWhole } from './temporary/begin.js'
import { findExtended } from './temporary/extension.js'
import { findJoining, findRecipientsOf } from './services/pending.js'

/** Runs checks 9 to 15, then the effect. A refused proposal writes nothing here. */
export function propose(
  context: ApplyContext,
  admitted: Admitted,
  body: ProposeBody,
): Accepted | Refused {
  const { state } = context
  const before = state.changes.get(body.changeId)
  const binding = context.reader.bindRules(body, admitted.parts)
  const isChosen = isChoice(state, body)
  const refused =
    checkRevision(context, before, body) ??
    inOwnSlice(context.state, 'author', body.ops, () => checkAuthor(context, body, binding)) ??
    (predates(context.state.governance, 'effects') ? checkLayoutsByPath(context, body) : null) ??
    checkSponsor(context, before, body) ??
    checkAgentQuota(context, admitted, before, body) ??
    (isChosen ? null : checkLimits(context, before, body)) ??
    checkDependencies(context, body) ??
    checkEpoch(context, body) ??
    checkBase(context, body) ??
    checkUse(context, body, binding, () => admitted.parts) ??
    (findExtended(state, body) ? null : checkDeletions(context, body)) ??
    inOwnSlice(context.state, 'target', body.ops, () =>
      checkTarget(context, body, admitted.parts),
    ) ??
    checkAfterState(context, body, context.verify, findJoining(context, body)) ??
    // Log time can lag here, so the exact limit on `until` is checked before the activation.
    checkStandingApproval(context, body, binding, Math.min(body.notAfter, state.logTime + dayMs)) ??
    checkTemporary(context, body) ??
    checkSealedValues(context, body, admitted.parts, findRecipientsOf(context, body)) ??
    checkSchemaAuthor(context, body) ??
    inOwnSlice(context.state, 'schemas', body.ops, () =>
      checkValues(context, body.ops, () => admitted.parts),
    ) ??
    checkEmergencyReach(state, body, binding, () => admitted.parts) ??
    checkPlan(context, body, admitted.parts) ??
    checkReaders(context, body, admitted.messageDigest, () => admitted.parts) ??
    checkMarks(context, body, admitted.parts) ??
    checkInnerLayouts(state, body, binding) ??
    checkFiles(state, body, admitted.messageDigest, () => admitted.parts) ??
    checkPlannedFiles(state, body, admitted.messageDigest, admitted.parts) ??
    (isChosen
      ? (checkNotIdle(state, body) ?? checkStaged(context, body, binding))
      : (checkKeepsChoiceWhole(state, body) ??
        checkDemands(context, body, binding, admitted.parts)))
  if (refused !== null) return refuse(refused)
  const origin = checkForeignProof(context, body, admitted.parts)
  if (origin?.kind === 'refused') return origin
  const row = buildChangeRow(context, admitted, before, body, origin)
  if (isChosen) return choose(context, admitted, row, body)
  const unfit = checkReachable(context, row, binding, body) ?? checkOpenBytes(state, row)
  if (unfit !== null) return refuse(unfit)
  return open(context, admitted, { row, before, body })
}

/** The standing approval of a choice takes the place of these demands of the rules. */
function checkDemands(
  context: ApplyContext,
  body: ProposeBody,
  binding: BindingRules,
  parts: Parts,
): Refusal | null {
  return (
    ticketRefusal(binding.rules, body) ??
    checkRequiredStages(context, body, binding, { tier: 'low', partsOf: () => parts }) ??
    inOwnSlice(context.state, 'stages', body.ops, () => checkStaged(context, body, binding)) ??
    checkPromotion(context, body, binding, parts)
  )
}

function choose(
  context: ApplyContext,
  admitted: Admitted,
  proposed: ChangeRow,
  body: ProposeBody,
): Accepted {
  const row: ChangeRow = {
    ...proposed,
    isChoice: true,
    ...stepBaseOf(context.state, body),
    approvedIndex: context.index,
    approvedAt: context.state.logTime,
  }
  const result = open(context, admitted, { row, before: undefined, body })
  activateNow(context, row, 'auto')
  return result
}

/** Check 9. A later revision must also name the digest of the previous one. */
function checkRevision(
  context: ApplyContext,
  before: ChangeRow | undefined,
  body: ProposeBody,
): Refusal | null {
  if (before === undefined) {
    if (body.revision === 1) return null
    return refusal('UNKNOWN_CHANGE', `There is no change ${body.changeId} to revise.`)
  }
  const { changeId, state, revision } = before
  if (!isOpen(before)) {
    return refusal('NOT_OPEN', machineText.inState({ id: changeId, state }), closingDetails(before))
  }
  const notOwner = suppliesSecrets(context, before, body)
    ? null
    : checkReviser(context, before, body.person)
  if (notOwner !== null) return notOwner
  if (body.revision !== revision + 1) {
    return refusal(
      'WRONG_REVISION',
      machineText.wrongNextRevision({ id: changeId, revision, next: revision + 1 }),
      { revision, contentDigest: before.contentDigest },
    )
  }
  if (body.previousDigest !== before.contentDigest) {
    return refusal('CONTENT_MISMATCH', 'The field `previousDigest` is not the current revision.', {
      contentDigest: before.contentDigest,
    })
  }
  if (body.kind !== before.kind) {
    return refusal('KIND_MISMATCH', machineText.kindChanged({ kind: before.kind }))
  }
  const most = context.constants.genesis.limits.revisionsPerChange
  if (body.revision > most) {
    return refusal('QUOTA_EXCEEDED', `A change has at most ${most} revisions.`)
  }
  return null
}

/**
 * A named sponsor is shown to approvers, and cannot approve. Older clients keep the name when a human takes an agent's
 * change over, so one who is an author anyway may be named.
 */
function checkSponsor(
  { state }: ApplyContext,
  before: ChangeRow | undefined,
  { person, sponsor }: ProposeBody,
): Refusal | null {
  const { governance } = state
  if (predates(governance, 'safeguards')) return null
  if (sponsor === undefined) return null
  const authors = extendAuthorSet(state, before?.authorSet ?? [], person, undefined)
  if (!authors.includes(sponsor) && !predates(governance, 'registeredSponsors')) {
    const message = machineText.sponsorOfOther
    return refusal('BODY_INVALID', message, { field: 'sponsor' })
  }
  if (isActiveHuman(governance.person(sponsor))) return null
  return refusal('BODY_INVALID', `The sponsor ${sponsor} is not an active human.`, {
    field: 'sponsor',
  })
}

/** Checks an agent's own quota of open changes, and of proposals in one day of log time. */
function checkAgentQuota(
  { state }: ApplyContext,
  { person }: Admitted,
  before: ChangeRow | undefined,
  body: ProposeBody,
): Refusal | null {
  if (person.quota === undefined) return null
  const opens = before?.author === body.person ? 0 : 1
  if (state.changeIndex.openedBy(person.id) + opens > person.quota.open) {
    return refusal(
      'QUOTA_EXCEEDED',
      machineText.openQuota({ person: person.id, most: person.quota.open }),
      { quota: 'open', most: person.quota.open },
    )
  }
  const day = dayOf(state.logTime)
  const row = state.quotas.get(person.id)
  const used = row?.day === day ? row.used : 0
  if (used >= person.quota.perDay) {
    return refusal(
      'QUOTA_EXCEEDED',
      machineText.dailyQuota({ person: person.id, most: person.quota.perDay }),
      { quota: 'perDay', most: person.quota.perDay, next: later(day * dayMs, dayMs) },
    )
  }
  return null
}

function checkLimits(
  { state, constants }: ApplyContext,
  before: ChangeRow | undefined,
  body: ProposeBody,
): Refusal | null {
  const { openChanges, openChangesPerPerson } = constants.genesis.limits
  const isFull = before === undefined && state.changeIndex.open.size >= openChanges
  // People who fill the cluster with open changes must not block their own removal.
  if (isFull && !isRemoval(state, body)) {
    return refusal('QUOTA_EXCEEDED', machineText.clusterOpenLimit({ most: openChanges }))
  }
  if (before?.author === body.person) return null
  if (state.changeIndex.openedBy(body.person) < openChangesPerPerson) return null
  return refusal(
    'QUOTA_EXCEEDED',
    machineText.personOpenLimit({ person: body.person, most: openChangesPerPerson }),
  )
}

function checkDependencies({ state }: ApplyContext, body: ProposeBody): Refusal | null {
  for (const id of body.dependsOn ?? []) {
    if (!state.changes.has(id)) {
      return refusal('UNKNOWN_CHANGE', `The change ${id} in \`dependsOn\` does not exist.`)
    }
  }
  return null
}

/**
 * In a restored cluster every proposal must assert the epoch. Otherwise a proposal that the restore lost could be sent
 * again, without the decisions that followed it.
 */
function checkEpoch({ state }: ApplyContext, body: ProposeBody): Refusal | null {
  if (state.epoch === 0 || body.asserts?.some(({ path }) => path === epochPath)) return null
  return refusal(
    'EPOCH_ENDED',
    `The proposal does not assert ${epochPath}: it was signed before the cluster was restored.`,
    { epoch: state.epoch, modRevision: state.modRevision(epochPath) },
  )
}

function buildChangeRow(
  context: ApplyContext,
  { messageDigest, envelope }: Admitted,
  before: ChangeRow | undefined,
  body: ProposeBody,
  proven: Extract<OriginCheck, { kind: 'proven' }> | undefined,
): ChangeRow {
  const { state, index } = context
  const challenge = newChallenge(context)
  const earlier = [
    ...(before?.authorSet ?? []),
    ...(proven?.authors ?? []),
    ...findAccountOwners(state.governance, body.requestedBy ?? []),
  ]
  return {
    changeId: body.changeId,
    kind: body.kind,
    state: 'OPEN',
    revision: body.revision,
    contentDigest: messageDigest,
    ...saltOfMessage(state, envelope),
    title: body.title,
    author: body.person,
    ...definedFields({ sponsor: body.sponsor, standing: body.standing }),
    authorSet: extendAuthorSet(state, earlier, body.person, body.sponsor),
    ...(challenge && { challenge }),
    paths: body.ops.map((op) => op.path),
    ...(isBlindWrite(state, body) && { isBlind: true }),
    ...largeBytesOf(envelope.body),
    ...(proven && { origin: proven.origin }),
    ...(body.asserts !== undefined && { asserted: body.asserts.map(({ path }) => path) }),
    openedAt: before?.openedAt ?? state.logTime,
    openedIndex: before?.openedIndex ?? index,
    updatedIndex: index,
    ...definedFields({ commentedIndex: before?.commentedIndex }),
    ...(before?.lifeDeadline !== undefined && { lifeDeadline: before.lifeDeadline }),
  }
}

function open(
  context: ApplyContext,
  admitted: Admitted,
  proposal: {
    readonly row: ChangeRow
    readonly before: ChangeRow | undefined
    readonly body: ProposeBody
  },
): Accepted {
  const { state, index, events } = context
  const { row, before, body } = proposal
  const { changeId, revision } = body
  const result: Accepted = {
    kind: 'accepted',
    changeId,
    revision,
    state: row.isChoice ? 'ACTIVE' : 'OPEN',
    index,
    ...(row.isChoice && { activatedAt: index }),
  }
  state.revisions.put(revisionRowId(changeId, revision), {
    changeId,
    revision,
    contentDigest: row.contentDigest,
    author: body.person,
    index,
    at: state.logTime,
    envelope: admitted.envelope,
    detached: admitted.detached,
    result,
  })
  state.changes.put(changeId, row)
  context.reader.remember(row, body)
  if (admitted.person.quota !== undefined) countProposal(context, body.person)
  if (before !== undefined) {
    events.push({ kind: 'revisionSuperseded', changeId, revision: before.revision })
  }
  events.push({
    kind: 'proposed',
    changeId,
    revision,
    contentDigest: row.contentDigest,
    person: body.person,
    title: body.title,
  })
  if (before?.state === 'APPROVED') {
    events.push({ kind: 'stateChanged', changeId, from: 'APPROVED', to: 'OPEN' })
  }
  return result
}

function countProposal({ state }: ApplyContext, person: string): void {
  const day = dayOf(state.logTime)
  const row = state.quotas.get(person)
  state.quotas.put(person, { day, used: row?.day === day ? row.used + 1 : 1 })
}

/**
 * Check 10 for layouts at feature levels 13 and 14, where a rule did not yet reach a layout through its effect. A
 * rollback only restores what an approved change replaced.
 */
export function checkLayoutsByPath(
  { state }: ApplyContext,
  { kind, ops }: ProposeBody,
): Refusal | null {
  const { governance } = state
  if (predates(governance, 'layouts') || kind === 'rollback') return null
  for (const { path } of ops.filter((op) => isLayoutPath(op.path))) {
    const rule = ruleAroundLayout(governance, path, kind === 'emergency' ? kind : 'ordinary')
    if (rule !== undefined) return layoutRefusal(path, rule)
  }
  return null
}
