/**
 * Whether a change has its author and its quorum by the documents that a lineage has proven. It calls the same
 * functions as the state machine, and leaves out what depends on time, which is the word of the nodes.
 */
import {
  boundBy,
  checkAuthor,
  decodeBody,
  effectiveRules,
  evaluateQuorum,
  featureLevelMax,
  floorOf,
  isMember,
  isSystemPath,
  ratifyFloorOf,
  ratifyingRules,
  rulesDigest,
  seatGroups,
  whyNotCounted,
  type DecisionBody,
  type EffectiveRule,
  type Genesis,
  type Governed,
  type Hex32,
  type Id,
  type ProposeBody,
  type Tier,
} from '../../approval/index.js'
import { messageDigest, type Envelope } from '../../signing/index.js'
import { isSignedWith } from './check-people.js'
import { Unproven } from './lineage-state.js'
import { isGoverning, type ChangeStep } from './lineage.js'

export interface Proposal {
  readonly body: ProposeBody
  readonly contentDigest: Hex32
}

export interface Authority {
  readonly governed: Governed
  readonly floor: Genesis['floor']
  /** The signatures were verified already. A key id is the digest of its key, so only its owner is in question. */
  readonly isVerified: boolean
}

/** The rules that bind the change. Throws {@link Unproven}. */
export function proveApproved(
  proposal: Proposal,
  { revision, approvals, risk }: ChangeStep,
  authority: Authority,
): readonly EffectiveRule[] {
  const { body } = proposal
  const { governed } = authority
  const paths = body.ops.map(({ path }) => path)
  checkKind(body)
  checkSigner(revision, body.person, authority)
  const author = governed.person(body.person)
  if (author?.status !== 'active') throw new Unproven(`${body.person} is not an active person`)
  const rules = rulesOf(body, governed)
  // Nodes hold the keys of their detectors. As the author, one of those would spare them a person.
  const refused = checkAuthor({
    rules,
    paths,
    author,
    governed,
    isProven: body.origin !== undefined,
    ...(body.sponsor !== undefined && { sponsor: body.sponsor }),
  })
  if (refused !== null) throw new Unproven(refused.message)
  const asked: Asked = { word: 'approve', rules, rulesDigest: rulesDigest(rules) }
  const decisions = approvals.map((each) => decisionIn(each, proposal, asked, authority))
  const floorNeed = floorOf(authority.floor, { kind: body.kind, paths }, author.kind)
  checkQuorum(decisions, { rules, tier: tierOf(risk, decisions), governed, floorNeed })
  return rules
}

/** Who ratified the emergency. Throws {@link Unproven}. */
export function proveRatified(
  proposal: Proposal,
  ratifications: readonly Envelope[],
  authority: Authority,
): readonly Id[] {
  const { governed, floor } = authority
  const binding = rulesOf(proposal.body, governed)
  const rules = ratifyingRules(binding)
  const asked: Asked = { word: 'ratify', rules, rulesDigest: rulesDigest(binding) }
  const decisions = ratifications.map((each) => decisionIn(each, proposal, asked, authority))
  const paths = proposal.body.ops.map(({ path }) => path)
  checkQuorum(decisions, { rules, tier: 'low', governed, floorNeed: ratifyFloorOf(floor, paths) })
  return decisions.map(({ person }) => person)
}

/** An emergency and a change from another cluster need fewer people, so neither may write who governs. */
function checkKind({ kind, ops, origin }: ProposeBody): void {
  const mayGovern = ['identity', 'policy', 'rollback'].includes(kind) && origin === undefined
  const isOutside = kind === 'config' || kind === 'emergency'
  const wrong = ops.find(({ path }) =>
    isOutside ? isSystemPath(path) : !mayGovern && isGoverning(path),
  )
  if (wrong !== undefined) throw new Unproven(`a change of this kind cannot write ${wrong.path}`)
}

function rulesOf({ kind, ops, origin }: ProposeBody, governed: Governed): readonly EffectiveRule[] {
  const paths = ops.map(({ path }) => path)
  return effectiveRules(governed, { kind, paths }).map((rule) => boundBy(rule, origin))
}

function checkSigner(envelope: Envelope, person: Id, { governed, isVerified }: Authority): void {
  const key = governed.key(envelope.keyId)
  if (key?.person !== person) {
    throw new Unproven(`neither genesis nor an approved change gives ${person} this key`)
  }
  if (!isVerified && !isSignedWith(key, envelope)) {
    throw new Unproven(`the signature of ${person} is not valid`)
  }
}

interface Asked {
  readonly word: 'approve' | 'ratify'
  readonly rules: readonly EffectiveRule[]
  readonly rulesDigest: Hex32
}

function decisionIn(
  envelope: Envelope,
  { body, contentDigest }: Proposal,
  { word, rules, rulesDigest }: Asked,
  authority: Authority,
): DecisionBody {
  const { governed } = authority
  const decoded = decodeBody(envelope, featureLevelMax)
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
    authorSet: authorsOf(body, governed),
    person: governed.person(person),
    key: key && { key, acknowledged: true, registeredAt: 0 },
    openedAt: 0,
    coolOffMs: 0,
  })
  if (why !== null) throw new Unproven(why.message)
  if (seatGroups(rules, 'high').some((group) => isMember(governed, group, person))) return named
  throw new Unproven(`no approved change puts ${person} into a group that the rules ask for`)
}

function authorsOf({ person, sponsor }: ProposeBody, governed: Governed): ReadonlySet<Id> {
  const named = sponsor === undefined ? [person] : [person, sponsor]
  return new Set([...named, ...named.flatMap((id) => governed.person(id)?.sponsor ?? [])])
}

/**
 * The tier of the report that every approver signed for, whoever made it. Without one the top tier applies, which
 * is the same as any other where no rule asks for the risk.
 */
function tierOf(risk: Envelope | null, decisions: readonly DecisionBody[]): Tier {
  if (risk === null) return 'high'
  const digest = messageDigest(risk.type, risk.body)
  if (decisions.some(({ riskDigest }) => riskDigest !== digest)) return 'high'
  const decoded = decodeBody(risk, featureLevelMax)
  return decoded.kind === 'ok' && decoded.signed.word === 'risk' ? decoded.signed.body.tier : 'high'
}

function checkQuorum(
  decisions: readonly DecisionBody[],
  input: Omit<Parameters<typeof evaluateQuorum>[0], 'approvers'>,
): void {
  const approvers = new Set(decisions.map(({ person }) => person))
  if (approvers.size < decisions.length) throw new Unproven('a person is counted twice')
  if (evaluateQuorum({ ...input, approvers }).reached) return
  throw new Unproven(`the quorum is not reached by ${[...approvers].join(', ') || 'nobody'}`)
}
