/**
 * Checks a change's author and quorum against the documents that a lineage has proven. It uses the same functions as
 * the state machine, but skips the checks that depend on time, because time comes from the nodes.
 */
import { decodeBody } from '../../approval/bodies/decode-body.js'
import { featureLevelMax } from '../../approval/bodies/features.js'
import type { EffectiveRule, Genesis } from '../../approval/documents/types.js'
import { isSystemPath } from '../../approval/forms/path.js'
import { isMember, type Governed } from '../../approval/governed.js'
import { whyNotCounted } from '../../approval/rules/approvals.js'
import { checkAuthorByRules, checkAuthorOfUse } from '../../approval/rules/author.js'
import {
  boundBy,
  effectiveRules,
  ruleKindOf,
  rulesDigest,
  rulesThatBind,
} from '../../approval/rules/effective.js'
import {
  evaluateQuorum,
  minimumApprovals,
  minimumRatifiers,
  ratifyingRules,
  requiredGroups,
} from '../../approval/rules/quorum.js'
import { quorumOfForm } from '../../approval/rules/standing.js'
import type { DecisionBody, Hex32, Id, ProposeBody, Tier } from '../../approval/types.js'
import { messageDigest, type Envelope } from '../../signing/envelope.js'
import { decodeDecision, isSignedWith } from './check-people.js'
import { proveCovered } from './lineage-standing.js'
import { Unproven, type Approved, type SignedStanding } from './lineage-state.js'
import { isGoverning, ruleNameOf, type ChangeStep, type Lineage } from './lineage.js'

export interface LineageProposal {
  readonly body: ProposeBody
  readonly contentDigest: Hex32
}

export interface LineageAuthority {
  readonly governed: Governed
  readonly minimum: Genesis['floor']
  /** True if the signatures are already verified. A key id is the key's digest, so only its owner is checked. */
  readonly isVerified: boolean
  /** The standing approval that the change uses. */
  readonly standing?: SignedStanding | undefined
  /** True if it is proven to write a step of that standing approval. */
  readonly isStep?: boolean
}

/** Checks the author and the approvals, and returns them with the rules that apply. Throws {@link Unproven}. */
export function proveApproved(
  proposal: LineageProposal,
  { revision, approvals, risk, reached }: ChangeStep,
  authority: LineageAuthority,
): Approved & { readonly rules: readonly EffectiveRule[] } {
  const { body } = proposal
  const { governed, minimum, standing, isStep = false } = authority
  const paths = body.ops.map(({ path }) => path)
  checkKindFitsPaths(body)
  checkSigner(revision, body.person, authority)
  const author = governed.person(body.person)
  if (author?.status !== 'active') throw new Unproven(`${body.person} is not an active person`)
  const rules = findBindingRules(body, governed, reached)
  if (standing !== undefined) proveCovered(standing, body, { rules, governed, minimum, isStep })
  const checkAuthor = standing === undefined ? checkAuthorByRules : checkAuthorOfUse
  // Nodes hold the anomaly detectors' keys. If a detector could be the author, nodes could forge that role.
  const refused = checkAuthor({
    rules,
    paths,
    author,
    governed,
    isProven: body.origin !== undefined,
    ...(body.sponsor !== undefined && { sponsor: body.sponsor }),
  })
  if (refused !== null) throw new Unproven(refused.message)
  const asked: ExpectedDecision = { word: 'approve', rules, rulesDigest: rulesDigest(rules) }
  const decisions = approvals.map((each) => verifyDecision(each, proposal, asked, authority))
  const approversMin = minimumApprovals(minimum, { kind: body.kind, paths }, author.kind)
  const tier = signedTier(risk, decisions)
  if (standing?.document.choices === undefined) {
    const isForm = standing !== undefined
    checkQuorum(decisions, { rules, tier, governed, approversMin }, { isForm })
  } else if (decisions.length > 0) throw new Unproven('a choice has no approvals of its own')
  return { rules, approvals: decisions, tier }
}

/** Returns the people who ratified the emergency. Throws {@link Unproven}. */
export function proveRatified(
  proposal: LineageProposal,
  { ratifications, reached }: Lineage,
  authority: LineageAuthority,
  foundingLevel: number,
): readonly Id[] {
  const { governed, minimum } = authority
  const binding = findBindingRules(proposal.body, governed, reached)
  const rules = ratifyingRules(binding, foundingLevel)
  const asked: ExpectedDecision = { word: 'ratify', rules, rulesDigest: rulesDigest(binding) }
  const decisions = ratifications.map((each) => verifyDecision(each, proposal, asked, authority))
  const paths = proposal.body.ops.map(({ path }) => path)
  checkQuorum(decisions, {
    rules,
    tier: 'low',
    governed,
    approversMin: minimumRatifiers(minimum, paths),
  })
  return decisions.map(({ person }) => person)
}

/** Emergencies and changes from another cluster need fewer approvals, so they may not alter who approves. */
function checkKindFitsPaths({ kind, ops, origin }: ProposeBody): void {
  const mayGovern = ['identity', 'policy', 'rollback'].includes(kind) && origin === undefined
  const isOutside = kind === 'config' || kind === 'emergency'
  const wrong = ops.find(({ path }) =>
    isOutside ? isSystemPath(path) : !mayGovern && isGoverning(path),
  )
  if (wrong !== undefined) throw new Unproven(`a change of this kind cannot write ${wrong.path}`)
}

/**
 * Returns the rules that match a path, and those of the same kind that `reached` names. What a change reaches depends on
 * old values, which a verifier does not have. The names need no proof: approvers sign the digest of the result.
 */
function findBindingRules(
  { kind, ops, origin }: ProposeBody,
  governed: Governed,
  reached: readonly string[] = [],
): readonly EffectiveRule[] {
  const matched = effectiveRules(governed, { kind, paths: ops.map(({ path }) => path) })
  const kinds = new Set(matched.map(({ rule }) => ruleKindOf(rule)))
  const names = new Set([...matched.map(ruleNameOf), ...reached])
  const named = new Map<Id, readonly EffectiveRule[]>()
  for (const { name: policy, document } of governed.policies()) {
    const rules = document.rules.map((rule) => ({ policy, rule }))
    named.set(
      policy,
      rules.filter((one) => kinds.has(ruleKindOf(one.rule)) && names.has(ruleNameOf(one))),
    )
  }
  return rulesThatBind(kind, named).map((rule) => boundBy(rule, origin))
}

function checkSigner(
  envelope: Envelope,
  person: Id,
  { governed, isVerified }: LineageAuthority,
): void {
  const key = governed.key(envelope.keyId)
  if (key?.person !== person) {
    throw new Unproven(`neither genesis nor an approved change gives ${person} this key`)
  }
  if (!isVerified && !isSignedWith(key, envelope)) {
    throw new Unproven(`the signature of ${person} is not valid`)
  }
}

interface ExpectedDecision {
  readonly word: 'approve' | 'ratify'
  readonly rules: readonly EffectiveRule[]
  readonly rulesDigest: Hex32
}

function verifyDecision(
  envelope: Envelope,
  { body, contentDigest }: LineageProposal,
  { word, rules, rulesDigest }: ExpectedDecision,
  authority: LineageAuthority,
): DecisionBody {
  const { governed } = authority
  const decoded = decodeDecision(envelope)
  if (decoded.kind === 'refused') throw new Unproven(decoded.refusal.message)
  if (decoded.signed.word !== word) throw new Unproven(`a message does not say "${word}"`)
  const named = decoded.signed.body
  const { person } = named
  const isThis =
    named.clusterId === body.clusterId &&
    named.changeId === body.changeId &&
    named.revision === body.revision &&
    named.contentDigest === contentDigest
  if (!isThis) throw new Unproven(`${person} signed for another change`)
  checkSigner(envelope, person, authority)
  if (named.rulesDigest !== rulesDigest) {
    throw new Unproven(`${person} signed under rules that no approved policy has`)
  }
  const key = governed.key(envelope.keyId)
  const why = whyNotCounted({
    named,
    current: named,
    rules,
    authorSet: authorsWithSponsors(body, governed),
    person: governed.person(person),
    key: key && { key, acknowledged: true, registeredAt: 0 },
    openedAt: 0,
    coolOffMs: 0,
  })
  if (why !== null) throw new Unproven(why.message)
  if (requiredGroups(rules, 'high').some((group) => isMember(governed, group, person))) return named
  throw new Unproven(`no approved change puts ${person} into a group that the rules ask for`)
}

function authorsWithSponsors(
  { person, sponsor }: ProposeBody,
  governed: Governed,
): ReadonlySet<Id> {
  const named = sponsor === undefined ? [person] : [person, sponsor]
  return new Set([...named, ...named.flatMap((id) => governed.person(id)?.sponsor ?? [])])
}

/**
 * Returns the tier of the risk report that every approver signed for, regardless of its author. Without such a report
 * the top tier applies, which makes no difference if no rule depends on the risk.
 */
function signedTier(risk: Envelope | null, decisions: readonly DecisionBody[]): Tier {
  if (risk === null) return 'high'
  const digest = messageDigest(risk.type, risk.body)
  if (decisions.some(({ riskDigest }) => riskDigest !== digest)) return 'high'
  const decoded = decodeBody(risk, featureLevelMax)
  return decoded.kind === 'ok' && decoded.signed.word === 'risk' ? decoded.signed.body.tier : 'high'
}

function checkQuorum(
  decisions: readonly DecisionBody[],
  input: Omit<Parameters<typeof evaluateQuorum>[0], 'approvers'>,
  { isForm = false } = {},
): void {
  const approvers = new Set(decisions.map(({ person }) => person))
  if (approvers.size < decisions.length) throw new Unproven('a person is counted twice')
  const ordinary = evaluateQuorum({ ...input, approvers })
  if ((isForm ? quorumOfForm(ordinary, input.rules, input.tier) : ordinary).reached) return
  throw new Unproven(`the quorum is not reached by ${[...approvers].join(', ') || 'nobody'}`)
}
