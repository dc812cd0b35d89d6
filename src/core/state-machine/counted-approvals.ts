/**
 * Determines which decisions count and whether they reach the quorum. People, keys, groups and rules are looked up at
 * the current index. The matching itself is in approval/rules/quorum.ts.
 */
import { hasFeature, predates } from '../approval/bodies/features.js'
import { later } from '../approval/forms/duration.js'
import { isActiveHuman, isMember, membersOf } from '../approval/governed.js'
import { limits } from '../approval/limits.js'
import { isPartlyRestricted } from '../approval/read-rights.js'
import {
  isKeyAdmitted,
  whyNotCounted,
  whyRejectNotCounted,
  type ApproverKey,
} from '../approval/rules/approvals.js'
import { checkAuthorByRules, checkAuthorOfUse } from '../approval/rules/author.js'
import { removedBy } from '../approval/rules/lost-rights.js'
import { effectiveRules } from '../approval/rules/effective.js'
import {
  minimumApprovals,
  requiredGroups,
  selfContained,
  type Quorum,
} from '../approval/rules/quorum.js'
import type { DecisionBody, Hex32, Id, ProposeBody, Tier } from '../approval/types.js'
import { definedFields } from '../../base/defined-fields.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { compareCodeUnits } from '../signing/json.js'
import { oneWayAmong } from './after-state.js'
import { retiresSecret } from './rollback/replaced-secrets.js'
import { atTopTier, type BindingRules, type ReadContext } from './apply-context.js'
import type { CountedApproval } from './events.js'
import { knownQuorum } from './quorum-cache.js'
import type { ChangeRow, DecisionRow } from './state/records.js'
import type { State } from './state/state.js'
import { minimumForStanding, quorumOfForm } from '../approval/rules/standing.js'
import { isStandingPath } from '../approval/standing-path.js'

export type DecisionDigests = Pick<
  DecisionRow,
  'person' | 'keyId' | 'contentDigest' | 'rulesDigest' | 'riskDigest'
>

export interface Approvals extends Quorum {
  /** The approvals that count toward a rule or the minimum, one for each person. */
  readonly counted: readonly CountedApproval[]
}

export function evaluateApprovals(context: ReadContext, change: ChangeRow): Approvals {
  if (change.isChoice)
    return { reached: true, seats: [], floor: { need: 0, have: 0, by: [] }, counted: [] }
  const binding = approvingRules(context, change)
  const counting = countingApprovals(context, change, binding)
  const quorum = matchQuorum(context, change, binding, counting.keys())
  const { reached, seats: requiredApprovals, floor: minimum } = quorum
  return {
    reached,
    seats: requiredApprovals,
    floor: minimum,
    counted: reached ? provable(context, change, listCounted(counting, quorum)) : [],
  }
}

/** Verifiers refuse an approver whom the signed rules do not ask for. The audit log still has every decision. */
function provable(
  { state, reader }: ReadContext,
  change: ChangeRow,
  counted: readonly CountedApproval[],
): readonly CountedApproval[] {
  if (change.kind !== 'emergency') return counted
  const { groups } = reader.binding(change)
  return counted.filter(({ person }) =>
    groups.some((group) => isMember(state.governance, group, person)),
  )
}

/** Returns the rules whose approvals the change needs. An emergency that cannot lapse needs those of any other change too. */
export function approvingRules(
  context: ReadContext,
  change: ChangeRow,
  binding: BindingRules = context.reader.binding(change),
  proposed?: ProposeBody,
): BindingRules {
  return isForGood(context, change, proposed)
    ? withOrdinaryRules(context, change, binding)
    : binding
}

/** `proposed` is the body of a revision that is not stored yet. */
function isForGood(
  { state, reader }: ReadContext,
  change: ChangeRow,
  proposed?: ProposeBody,
): boolean {
  if (predates(state.governance, 'lapseByPath')) return false
  if (change.kind !== 'emergency') return false
  return (
    oneWayAmong(state, change.paths).length > 0 ||
    retiresSecret(state, proposed ?? reader.body(change))
  )
}

export function whyDecisionFails(
  context: ReadContext,
  change: ChangeRow,
  row: DecisionRow,
): Refusal | null {
  const latest = context.state.decisionIndex.latest(change.changeId).get(row.person)
  if (row.contentDigest === change.contentDigest && latest?.index !== row.index) {
    return refusal('REPLAYED', machineText.laterDecision({ person: row.person }))
  }
  return row.word === 'approve'
    ? whyApprovalFails(context, change, row, approvingRules(context, change))
    : whyRejectFails(context, change, row)
}

/** Checks 10 to 12 of an approval (docs/reference/approval-model.md). */
export function evaluateApprover(
  context: ReadContext,
  change: ChangeRow,
  body: DecisionBody,
): Refusal | null {
  return whyApprovalFails(context, change, body, approvingRules(context, change))
}

/** Checks that every rule with `propose` on these paths admits the author. The default is to deny. */
export function checkAuthor(
  context: ReadContext,
  body: ProposeBody,
  { rules, effect }: BindingRules,
): Refusal | null {
  const { governance } = context.state
  const most = limits.rulesPerChangeMax
  if (rules.length > most) {
    return refusal('TOO_LARGE', machineText.tooManyRules({ count: rules.length, most }), {
      rules: rules.length,
      most,
    })
  }
  const author = governance.person(body.person)
  invariant(author !== undefined, 'The author of a change is no person.', { person: body.person })
  if (author.status !== 'active') {
    return refusal('PERSON_INACTIVE', `The author ${author.id} is ${author.status}.`, {
      person: author.id,
    })
  }
  if (author.kind === 'agent') {
    const field = body.sponsor === undefined ? 'sponsor' : 'provenance'
    if (body[field] === undefined) {
      return refusal('BODY_INVALID', `The field \`${field}\` is mandatory for an agent.`, { field })
    }
    // Another name cannot just be ignored, because verifiers of every version take the signed one for an author.
    if (body.sponsor !== author.sponsor && !predates(governance, 'registeredSponsors')) {
      const message = `The change does not name ${author.sponsor ?? ''}, who is the sponsor of ${author.id}. Propose it again with that sponsor.`
      return refusal('AUTHOR_NOT_ALLOWED', message, { person: author.id, field: 'sponsor' })
    }
  }
  const check = body.standing === undefined ? checkAuthorByRules : checkAuthorOfUse
  const refused = check({
    rules,
    paths: body.ops.map((op) => op.path),
    effect,
    author,
    ...definedFields({ sponsor: body.sponsor }),
    isProven: body.origin !== undefined,
    governed: governance,
  })
  return refused ?? checkEmergencyReadable(context, body)
}

/**
 * A verifying reader stops at a change that it may read only in part. Two people could so keep a lapse from it, and
 * their emergency would stay in force there.
 */
function checkEmergencyReadable(
  { state }: ReadContext,
  { kind, ops }: ProposeBody,
): Refusal | null {
  if (predates(state.governance, 'authorities')) return null
  if (kind !== 'emergency') return null
  const paths = ops.map(({ path }) => path)
  if (!isPartlyRestricted(state.governance, paths)) return null
  const message =
    'An emergency cannot mix paths with different readers, or write a layout above restricted ones. Split it.'
  return refusal('BODY_INVALID', message, { field: 'ops' })
}

/** Checks that the eligible approvers could reach the quorum. A change that fails is VOIDED. */
export function checkReachable(
  context: ReadContext,
  change: ChangeRow,
  binding: BindingRules,
  body: ProposeBody,
): Refusal | null {
  // Assume the highest tier, because a later risk report may raise it.
  const most = approvingRules(context, change, atTopTier(binding), body)
  const quorum = matchQuorum(context, change, most, eligible(context, change, most), body)
  if (quorum.reached) return null
  return refusal(
    'POLICY_UNSATISFIABLE',
    machineText.tooFewApprovers({ why: missingApprovalsText(quorum) }),
    {
      floor: quorum.floor,
    },
  )
}

/** The members of a required group who are human, are not authors, and have an old enough key of the right kind. */
export function eligible(
  context: ReadContext,
  change: Pick<ChangeRow, 'authorSet' | 'openedAt'>,
  { groups, rules }: Pick<BindingRules, 'groups' | 'rules'>,
): readonly Id[] {
  const { governance } = context.state
  const authors = authorSetNow(context, change)
  const able = new Set<Id>()
  for (const group of groups) {
    for (const person of membersOf(governance, group)) {
      if (able.has(person) || authors.has(person)) continue
      if (!isActiveHuman(governance.person(person))) continue
      if (hasOldKey(context, change, person, rules)) able.add(person)
    }
  }
  return [...able].sort(compareCodeUnits)
}

function countingApprovals(
  context: ReadContext,
  change: ChangeRow,
  binding: BindingRules,
): ReadonlyMap<Id, DecisionRow> {
  const counting = new Map<Id, DecisionRow>()
  const authors = authorSetNow(context, change)
  for (const [person, row] of context.state.decisionIndex.latest(change.changeId)) {
    if (row.word !== 'approve') continue
    if (whyApprovalFails(context, change, row, binding, authors) === null) counting.set(person, row)
  }
  return counting
}

/** Returns why an approval does not count, without checking that it is the person's latest decision. */
export function whyApprovalFails(
  context: ReadContext,
  change: ChangeRow,
  named: DecisionDigests,
  { digest, groups, rules }: Pick<BindingRules, 'digest' | 'groups' | 'rules'>,
  authorSet: ReadonlySet<Id> = authorSetNow(context, change),
): Refusal | null {
  const { governance } = context.state
  const riskDigest = expectedRiskReport(context, change, named.riskDigest)
  const fails = whyNotCounted({
    named,
    current: { contentDigest: change.contentDigest, rulesDigest: digest, riskDigest },
    person: governance.person(named.person),
    key: approverKey(context.state, named.keyId),
    openedAt: change.openedAt,
    coolOffMs: context.constants.coolOffMs,
    authorSet,
    rules,
  })
  if (fails !== null) return fails
  if (groups.some((group) => isMember(governance, group, named.person))) return null
  return refusal(
    'NOT_IN_GROUP',
    machineText.notInGroups({ person: named.person, list: groups.join(', ') }),
    { groups },
  )
}

export function whyRejectFails(
  context: ReadContext,
  change: ChangeRow,
  row: DecisionRow,
): Refusal | null {
  const fails = whyRejectNotCounted({
    named: row,
    current: change,
    person: context.state.governance.person(row.person),
    key: approverKey(context.state, row.keyId),
  })
  if (fails !== null || personWithoutVeto(context, change) !== row.person) return fails
  return refusal('SELF_APPROVAL', `${row.person} has no veto on the loss of their own rights.`, {
    person: row.person,
  })
}

/**
 * Returns the person who may not veto this change: a stolen key must not veto its own revocation. This holds only for a
 * change that does nothing but take rights from one human. Otherwise an author could silence a veto by adding its
 * holder's removal to any change.
 */
export function personWithoutVeto(
  { state, reader }: ReadContext,
  change: ChangeRow,
): Id | undefined {
  const { governance } = state
  if (predates(governance, 'safeguards')) return undefined
  if (change.kind === 'config') return undefined
  const humans = removedBy(governance, reader.body(change).ops).filter(
    (id) => governance.person(id)?.kind === 'human',
  )
  return humans.length === 1 ? humans[0] : undefined
}

/** Returns the change's authors and sponsors, including a sponsor who was registered for one of its agents later. */
export function authorSetNow(
  { state }: ReadContext,
  change: Pick<ChangeRow, 'authorSet'>,
): ReadonlySet<Id> {
  const authors = new Set(change.authorSet)
  for (const author of change.authorSet) {
    const sponsor = state.governance.person(author)?.sponsor
    if (sponsor !== undefined) authors.add(sponsor)
  }
  return authors
}

function hasOldKey(
  context: ReadContext,
  change: Pick<ChangeRow, 'openedAt'>,
  person: Id,
  rules: BindingRules['rules'],
): boolean {
  for (const keyId of context.state.governance.keysOf(person)) {
    const key = context.state.governance.key(keyId)
    if (key?.status !== 'active' || !key.uses.includes('approve')) continue
    if (!isKeyAdmitted(key, rules)) continue
    const registeredAt = context.state.keys.get(keyId)?.registeredAt
    if (registeredAt === undefined) continue
    if (registeredAt + context.constants.coolOffMs <= change.openedAt) return true
  }
  return false
}

export function matchQuorum(
  context: ReadContext,
  change: ChangeRow,
  binding: BindingRules,
  approvers: Iterable<Id>,
  proposed?: ProposeBody,
): Quorum {
  const { governance } = context.state
  const { floor: minimum } = context.constants.genesis
  const author = governance.person(change.author)
  const approversMin =
    change.kind === 'policy' && change.paths.some(isStandingPath)
      ? minimumForStanding(minimum)
      : minimumApprovals(
          minimum,
          isForGood(context, change, proposed) ? { ...change, kind: 'config' } : change,
          author?.kind ?? 'agent',
        )
  const quorum = knownQuorum(governance, binding, [...approvers], approversMin)
  const isOfForm = change.standing !== undefined && !change.isChoice
  return isOfForm ? quorumOfForm(quorum, binding.rules, binding.tier) : quorum
}

/** Adds to an emergency's rules the approvals that the same change would need as an ordinary one. */
export function withOrdinaryRules(
  context: ReadContext,
  change: ChangeRow,
  binding: BindingRules,
): BindingRules {
  const { governance } = context.state
  if (!hasFeature(governance, 'ordinaryRatifiers')) return binding
  const { effect } = binding
  const ordinary = effectiveRules(governance, { kind: 'config', paths: change.paths, effect })
  const reported = isReportTrusted(context, change) ? change.risk?.tier : undefined
  const rules = [
    ...selfContained(binding.rules, binding.tier),
    ...selfContained(ordinary, reported ?? 'high'),
  ]
  return { ...binding, rules, groups: requiredGroups(rules, binding.tier) }
}

/** Lists each counted approval with the required approvals that it fills: none if it counts only for the minimum. */
export function listCounted(
  counting: ReadonlyMap<Id, DecisionRow>,
  quorum: Quorum,
): readonly CountedApproval[] {
  const counted: CountedApproval[] = []
  for (const person of quorum.floor.by) {
    const row = counting.get(person)
    if (row === undefined) continue
    const requiredApprovals = quorum.seats
      .filter((required) => required.filledBy === person)
      .map(({ policy, rule, line }) => ({ policy, rule, line }))
    counted.push({
      person,
      keyId: row.keyId,
      messageDigest: row.messageDigest,
      seats: requiredApprovals,
    })
  }
  return counted
}

export function missingApprovalsText({ seats: requiredApprovals, floor: minimum }: Quorum): string {
  const empty = new Map<string, number>()
  for (const { policy, rule, group, filledBy } of requiredApprovals) {
    if (filledBy !== undefined) continue
    const name = `${group} (${policy}/${rule})`
    empty.set(name, (empty.get(name) ?? 0) + 1)
  }
  const missing = [...empty].map(([name, count]) => `${count} of ${name}`)
  if (minimum.have < minimum.need) {
    missing.push(`${minimum.need - minimum.have} more for the floor of ${minimum.need}`)
  }
  return `Missing: ${missing.join('; ')}.`
}

const order: readonly Tier[] = ['low', 'medium', 'high']

/**
 * Reports whether a new risk report becomes the one that counts, which is the first of the highest tier. If none
 * arrives within `riskTimeout`, the top tier applies for good and later reports are only recorded. So a silent analyser
 * neither lowers the requirements nor blocks the change.
 */
export function becomesCurrent(context: ReadContext, change: ChangeRow, tier: Tier): boolean {
  if (change.risk !== undefined) return order.indexOf(tier) > order.indexOf(change.risk.tier)
  const timeout = riskDeadline(context, change)
  return timeout === undefined || context.state.logTime < timeout
}

/** Returns when the wait for a risk report ends. Undefined until log time first advances after the revision. */
export function riskDeadline(
  { constants }: ReadContext,
  { openFrom }: ChangeRow,
): number | undefined {
  return openFrom === undefined ? undefined : later(openFrom, constants.riskTimeoutMs)
}

/**
 * Returns the report that an approval must name. If no rule depends on risk, any report of this revision will do, or
 * none: it then only records what the person was shown.
 */
function expectedRiskReport(
  { state, reader }: ReadContext,
  change: ChangeRow,
  named: Hex32 | 'none',
): Hex32 | 'none' {
  const current = change.risk?.digest ?? 'none'
  if (named === current || reader.binding(change).terms.asksRisk) return current
  const isKnown =
    named === 'none' ||
    state.riskIndex
      .of(change.changeId)
      .some((row) => row.messageDigest === named && row.contentDigest === change.contentDigest)
  return isKnown ? named : current
}

/** A tier below `high` holds only while the analyser that reported it is active. */
export function isReportTrusted({ state }: ReadContext, { changeId, risk }: ChangeRow): boolean {
  if (risk === undefined || risk.tier === 'high') return true
  const report = state.riskIndex.of(changeId).find((row) => row.messageDigest === risk.digest)
  const key = report && state.governance.key(report.keyId)
  const person = report && state.governance.person(report.person)
  return key?.status === 'active' && key.uses.includes('analyse') && person?.status === 'active'
}

/** Returns undefined if the key is not registered. */
export function approverKey(state: State, keyId: Hex32): ApproverKey | undefined {
  const key = state.governance.key(keyId)
  const row = state.keys.get(keyId)
  if (key === undefined || row === undefined) return undefined
  const acknowledged = row.acknowledgedAt !== undefined
  return row.registeredAt === undefined
    ? { key, acknowledged }
    : { key, acknowledged, registeredAt: row.registeredAt }
}
