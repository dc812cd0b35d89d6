/**
 * Predicts what would happen to a change under different people or policies. It runs the state machine's checks in the
 * same order (`reevaluate` in src/state-machine/lifecycle.ts).
 */
import {
  authorAndSponsors,
  effectiveRules,
  minimumApprovals,
  isActiveHuman,
  isKeyAdmitted,
  isVetoed,
  checkAuthorByRules,
  evaluateQuorum,
  membersOf,
  rulesDigest,
  requiredGroups,
  Effect,
  decodeBody,
  featureLevelMax,
  findMembers,
  type EffectiveRule,
  type Genesis,
  type Governed,
  type Id,
  type Tier,
  type Members,
} from '../../approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { refusal, type Refusal } from '../../base/errors.js'
import type { ChangeView, KeyStanding } from '../../queries/index.js'

/** The people, keys and policies at one point in time. */
export interface GovernanceSnapshot {
  readonly genesis: Genesis
  readonly governed: Governed
  readonly featureLevel: number
  readonly standings: ReadonlyMap<string, KeyStanding>
}

type Consequence = 'voided' | 'rejected' | 'reopened' | 'approvals-lost' | 'none'

export interface Outlook {
  readonly effect: Consequence
  readonly why?: Refusal
  /** The people whose approvals would stop counting. */
  readonly lost: readonly Id[]
}

export function evaluateOpenChange(change: ChangeView, after: GovernanceSnapshot): Outlook {
  const hardest = bindingOf(change, after, 'high')
  const voided =
    whyNotAdmitted(change, after, hardest) ??
    whyNotReached(change, after, hardest, eligible(change, after, hardest))
  if (voided !== null) return { effect: 'voided', why: voided, lost: [] }
  // If no risk report arrives, the highest tier applies eventually.
  const binding = bindingOf(change, after, change.tier === 'none' ? 'high' : change.tier)

  const standing = change.decisions.filter(
    ({ counts, person }) => counts && isActiveHuman(after.governed.person(person)),
  )
  const rejecters = standing.filter(({ decision }) => decision === 'reject')
  if (
    isVetoed(
      binding.rules,
      after.governed,
      rejecters.map(({ person }) => person),
    )
  ) {
    const why = refusal('NOT_APPROVED', 'Its rejections would be enough for a veto.')
    return { effect: 'rejected', why, lost: [] }
  }
  const approvals = change.decisions.filter(
    ({ counts, decision }) => counts && decision === 'approve',
  )
  const approvers = approvals.map(({ person }) => person)
  const withKey = new Set(
    approvals
      .filter(({ envelope }) => after.governed.key(envelope.keyId)?.status === 'active')
      .map(({ person }) => person),
  )
  // An approval is bound to the rules that the approver saw.
  const sameRules = rulesDigest(binding.rules) === change.rulesDigest
  const kept = approvers.filter(
    (person) => sameRules && withKey.has(person) && mayApprove(person, after, binding),
  )
  const lost = approvers.filter((person) => !kept.includes(person))
  const missing = whyNotReached(change, after, binding, kept)
  const why = sameRules
    ? missing
    : refusal('RULES_CHANGED', 'Different rules would apply. Everybody must approve again.')
  if (change.state === 'APPROVED' && missing !== null) {
    return { effect: 'reopened', why: why ?? missing, lost }
  }
  if (lost.length === 0) return { effect: 'none', lost }
  return { effect: 'approvals-lost', ...(why !== null && { why }), lost }
}

/** Returns why the approvers of an activated change would not have been enough, or null if they would. */
export function whyNotPassed(change: ChangeView, snapshot: GovernanceSnapshot): Refusal | null {
  const tier = change.activation?.tier ?? 'none'
  const binding = bindingOf(change, snapshot, tier === 'none' ? 'high' : tier)
  const approvers = (change.activation?.counted ?? [])
    .filter(({ keyId }) => isKeyAdmitted(snapshot.governed.key(keyId) ?? {}, binding.rules))
    .map(({ person }) => person)
    .filter((person) => mayApprove(person, snapshot, binding))
  return (
    whyNotAdmitted(change, snapshot, binding) ?? whyNotReached(change, snapshot, binding, approvers)
  )
}

interface Binding {
  readonly effect: Effect
  readonly rules: readonly EffectiveRule[]
  readonly tier: Tier
  readonly groups: readonly Id[]
}

/** Returns the rules for a change. The tier is `atRisk` if any rule depends on risk, and otherwise low. */
function bindingOf(
  change: ChangeView,
  { governed, featureLevel }: GovernanceSnapshot,
  atRisk: Tier,
): Binding {
  const policies = { featureLevel, policies: () => governed.policies() }
  const effect = new Effect(change.paths, policies, (path) => writtenMembers(change, path))
  const rules = effectiveRules(governed, { ...change, effect })
  const tier = rules.some(({ rule }) => rule.risk !== undefined) ? atRisk : 'low'
  return { effect, rules, tier, groups: requiredGroups(rules, tier) }
}

/** A view has no old values, so members that the change removes are missed. */
function writtenMembers({ revisions }: ChangeView, path: string): readonly Members[] {
  const envelope = revisions.at(-1)?.envelope
  const decoded = envelope && decodeBody(envelope, featureLevelMax)
  if (decoded?.kind !== 'ok' || decoded.signed.word !== 'propose') return []
  return decoded.signed.body.ops.filter((op) => op.path === path).map((op) => findMembers(op))
}

function whyNotAdmitted(
  { author: id, sponsor, paths }: ChangeView,
  { governed }: GovernanceSnapshot,
  { rules, effect }: Binding,
): Refusal | null {
  const author = governed.person(id)
  if (author?.status !== 'active') {
    return refusal('PERSON_INACTIVE', `The author ${id} would not be active.`, { person: id })
  }
  return checkAuthorByRules({
    rules,
    paths,
    effect,
    author,
    ...definedFields({ sponsor }),
    governed,
  })
}

function whyNotReached(
  change: ChangeView,
  { genesis, governed }: GovernanceSnapshot,
  { rules, tier }: Binding,
  approvers: readonly Id[],
): Refusal | null {
  const kind = governed.person(change.author)?.kind ?? 'agent'
  const floorNeed = minimumApprovals(genesis.floor, change, kind)
  const { reached, seats, floor } = evaluateQuorum({ rules, tier, governed, approvers, floorNeed })
  if (reached) return null
  const empty = seats.filter(({ filledBy }) => filledBy === undefined)
  const named = [...new Set(empty.map(({ group, policy, rule }) => `${group} (${policy}/${rule})`))]
  const missing =
    named.length > 0
      ? `Too few approvers from ${named.join(', ')}.`
      : `Too few approvers: ${floor.have}, and the minimum is ${floor.need}.`
  return refusal('NOT_APPROVED', missing, { groups: named })
}

function mayApprove(person: Id, { governed }: GovernanceSnapshot, { groups }: Binding): boolean {
  const holdsGroup = groups.some((group) => membersOf(governed, group).has(person))
  return holdsGroup && isActiveHuman(governed.person(person))
}

/** Returns the people who can approve: not an author or sponsor, and with a key that is older than the change. */
function eligible(
  change: ChangeView,
  snapshot: GovernanceSnapshot,
  binding: Binding,
): readonly Id[] {
  const { governed, standings } = snapshot
  const authors = new Set<Id>()
  for (const { author } of change.revisions) {
    const person = governed.person(author)
    if (person === undefined) authors.add(author)
    else for (const id of authorAndSponsors(person, change.sponsor)) authors.add(id)
  }
  const withKey = new Set<Id>()
  for (const { keyId, person, status, uses, ...key } of governed.keys()) {
    if (status !== 'active' || !uses.includes('approve')) continue
    if (!isKeyAdmitted(key, binding.rules)) continue
    const standing = standings.get(keyId)
    // A key from genesis has no `countsFrom`, because it counts from the start.
    const isOld =
      standing?.countsFrom === undefined
        ? standing === undefined || standing.state === 'active'
        : standing.countsFrom <= change.openedAt
    if (isOld) withKey.add(person)
  }
  return [...withKey].filter(
    (person) => !authors.has(person) && mayApprove(person, snapshot, binding),
  )
}
