/**
 * Checks that the author and the approvers signed exactly this revision with their own keys, and that the approvals
 * satisfy the rules. It uses the same functions as the state machine.
 */
import { decodeBody } from '../../approval/bodies/decode-body.js'
import { featureLevelMax } from '../../approval/bodies/features.js'
import { decodePolicy } from '../../approval/documents/policy.js'
import type { EffectiveRule, Genesis, PersonKey } from '../../approval/documents/types.js'
import { durationMs } from '../../approval/forms/duration.js'
import { whyNotCounted } from '../../approval/rules/approvals.js'
import { minimumApprovals, evaluateQuorum, requiredGroups } from '../../approval/rules/quorum.js'
import { combineTerms } from '../../approval/rules/terms.js'
import type { DecisionBody, Id, ProposeBody, Tier } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import { canonicalText } from '../../signing/canonical-json.js'
import {
  messageDigest,
  payloadType,
  verifyEnvelope,
  type Envelope,
} from '../../signing/envelope.js'
import type { Json, JsonObject } from '../../signing/json.js'
import { malformed, parsed, type Parsed } from '../../signing/parsed.js'
import { decodePersonKey } from '../../signing/person-key.js'
import type { ActivationFacts, LeafApproval } from '../frozen/activation-leaf.js'
import { bad, good, missing, type ReceiptFinding } from './finding.js'
import type { PastState } from './past-state.js'
import type { Receipt } from './receipt.js'

interface PeopleInput {
  readonly receipt: Pick<Receipt, 'revision' | 'approvals' | 'rules' | 'risk'>
  readonly facts: ActivationFacts
  readonly body: ProposeBody
  readonly genesis: Genesis
  /** The state just before the activation. */
  readonly past: PastState
}

/** Returns the finding for the signatures, then the one for the rules. */
export function checkPeople(input: PeopleInput): readonly ReceiptFinding[] {
  const { receipt, facts, body, past } = input
  const rules = decodeRules(receipt.rules)
  const opened = past.opened(facts.changeId)
  if (opened === undefined)
    return [missing('signatures', 'the record of the change is not in the receipt')]
  const authors = checkAuthors(opened.authors, body, past)
  if (authors.kind === 'refused') return [missing('signatures', authors.why)]
  const finding =
    checkAuthorSignature(receipt.revision, body, opened.at, past) ??
    checkApprovalSignatures(input, opened.at, authors.value, rules ?? [])
  return [finding, checkRules(input, rules)]
}

/** Returns the authors and their sponsors (people responsible for agents). None of them may approve. */
function checkAuthors(
  recorded: readonly Id[],
  { person, sponsor }: ProposeBody,
  past: PastState,
): Parsed<ReadonlySet<Id>> {
  const authors = new Set([...recorded, person, ...(sponsor === undefined ? [] : [sponsor])])
  for (const author of [...authors]) {
    const document = past.person(author)
    if (document === undefined) return malformed(`the record of ${author} is not in the receipt`)
    if (document.sponsor !== undefined) authors.add(document.sponsor)
  }
  return parsed(authors)
}

/** A key that was revoked after the proposal does not invalidate it. */
function checkAuthorSignature(
  revision: Envelope,
  { person }: ProposeBody,
  openedAt: number,
  past: PastState,
): ReceiptFinding | null {
  const wrong = checkSignature(revision, person, past)
  if (wrong !== null) return wrong
  const { revokedAt } = past.keyTimes(revision.keyId) ?? {}
  if (revokedAt === undefined || revokedAt >= openedAt) return null
  return bad('signatures', `the key of ${person} was revoked before the change was proposed`)
}

function checkSignature(envelope: Envelope, person: Id, past: PastState): ReceiptFinding | null {
  const key = past.key(envelope.keyId)
  if (key === undefined || past.keyTimes(envelope.keyId) === undefined)
    return missing('signatures', `the key of ${person} is not in the receipt`)
  if (key.person !== person) {
    return bad('signatures', `${person} signed with a key of ${key.person}`)
  }
  return isSignedWith(key, envelope)
    ? null
    : bad('signatures', `the signature of ${person} is not valid`)
}

/** Caches decoded keys by document, because decoding a key costs as much as verifying a signature. */
const decodeKey = caches.memoize((key: PersonKey) => decodePersonKey(key))

export function isSignedWith(key: PersonKey, envelope: Envelope): boolean {
  const decoded = decodeKey(key)
  return decoded.kind === 'ok' && verifyEnvelope(envelope, decoded.publicKey)
}

function checkApprovalSignatures(
  { receipt, facts, body, genesis, past }: PeopleInput,
  openedAt: number,
  authorSet: ReadonlySet<Id>,
  rules: readonly EffectiveRule[],
): ReceiptFinding {
  const { approvals } = receipt
  const digests = new Map(approvals.map((each) => [messageDigest(each.type, each.body), each]))
  if (approvals.length > facts.counted.length || digests.size < approvals.length) {
    return bad('signatures', 'the receipt holds an approval that was not counted')
  }
  const { contentDigest, rulesDigest } = facts
  for (const counted of facts.counted) {
    const { person, messageDigest: digest } = counted
    const envelope = digests.get(digest)
    if (envelope === undefined) {
      return missing('signatures', `the approval of ${person} is not in the receipt`)
    }
    const approval = decodeApproval(envelope, counted, body)
    if (approval.kind === 'refused') return bad('signatures', approval.why)
    const wrong = checkSignature(envelope, person, past)
    if (wrong !== null) return wrong
    const key = past.key(counted.keyId)
    const { registeredAt, acknowledgedAt } = past.keyTimes(counted.keyId) ?? {}
    // If no rule depends on the risk, it does not matter which report the approver saw.
    const riskDigest = facts.tier === 'none' ? approval.value.riskDigest : facts.riskDigest
    const why = whyNotCounted({
      named: approval.value,
      current: { contentDigest, rulesDigest, riskDigest },
      person: past.person(person),
      key: key && {
        key,
        acknowledged: acknowledgedAt !== undefined && acknowledgedAt <= facts.at,
        ...(registeredAt !== undefined && { registeredAt }),
      },
      openedAt,
      coolOffMs: durationMs(genesis.coolOff),
      authorSet,
      rules,
    })
    if (why !== null)
      return bad('signatures', `the approval of ${person} does not count: ${why.message}`)
  }
  if (isChoice(body, facts)) return good('signatures', `chosen by ${body.person}`)
  const names = facts.counted.map(({ person }) => person).join(', ')
  return good('signatures', `proposed by ${body.person}, approved by ${names}`)
}

/** This is the nodes' claim. The lineage checks that the standing approval has choices, and not forms. */
function isChoice({ standing }: ProposeBody, { counted }: ActivationFacts): boolean {
  return standing !== undefined && counted.length === 0
}

/** An approval is checked twice: by the records of the nodes, and by the lineage. */
export const decodeDecision = caches.memoize((envelope: Envelope) =>
  decodeBody(envelope, featureLevelMax),
)

function decodeApproval(
  envelope: Envelope,
  { person, keyId }: LeafApproval,
  body: ProposeBody,
): Parsed<DecisionBody> {
  const decoded = decodeDecision(envelope)
  if (decoded.kind === 'refused') return malformed(decoded.refusal.message)
  const { signed } = decoded
  if (signed.word !== 'approve') return malformed(`what ${person} signed is not an approval`)
  const isThis =
    signed.body.person === person &&
    signed.body.keyId === keyId &&
    signed.body.clusterId === body.clusterId &&
    signed.body.changeId === body.changeId &&
    signed.body.revision === body.revision
  return isThis ? parsed(signed.body) : malformed(`${person} approved something else`)
}

function checkRules(
  { receipt, facts, body, genesis, past }: PeopleInput,
  rules: readonly EffectiveRule[] | null,
): ReceiptFinding {
  const text = new TextEncoder().encode(canonicalText(receipt.rules))
  if (rules === null || messageDigest(payloadType('rules'), text) !== facts.rulesDigest) {
    return bad('rules', 'the rules in the receipt do not match the leaf')
  }
  const use = `it uses the standing approval ${body.standing ?? ''}`
  if (isChoice(body, facts)) {
    const isUnrated = facts.tier === 'none' && facts.riskDigest === 'none'
    return isUnrated ? good('rules', use) : bad('rules', 'the leaf gives a choice a risk tier')
  }
  const asked = checkTier({ risk: receipt.risk, facts, rules, genesis, past })
  if (asked.kind === 'wrong') return asked.finding
  // Its quorum depends on the standing approval, which is in the lineage.
  if (body.standing !== undefined) return good('rules', use + asked.found)
  const { tier } = asked
  const unknown = requiredGroups(rules, tier).find((group) => past.group(group) === undefined)
  if (unknown !== undefined) {
    return missing('rules', `the members of the group ${unknown} are not in the receipt`)
  }
  const { kind, ops } = body
  const author = past.person(body.person)?.kind ?? 'agent'
  const {
    reached,
    seats: requiredApprovals,
    floor: minimum,
  } = evaluateQuorum({
    rules,
    tier,
    governed: past,
    approvers: facts.counted.map(({ person }) => person),
    approversMin: minimumApprovals(
      genesis.floor,
      { kind, paths: ops.map(({ path }) => path) },
      author,
    ),
  })
  const filled = requiredApprovals.filter(({ filledBy }) => filledBy !== undefined).length
  const found = `${filled} of ${requiredApprovals.length} required approvals; approvers: ${minimum.have}, minimum: ${minimum.need}${asked.found}`
  return reached ? good('rules', found) : bad('rules', found)
}

/** Returns null if the JSON is not a list of rules. */
export function decodeRules(json: Json): readonly EffectiveRule[] | null {
  const text = JSON.stringify(json)
  if (text.length > knownRulesLengthMax) return decodeEachRule(json)
  return knownRules.of(text, () => decodeEachRule(JSON.parse(text) as Json))
}

/** Most receipts of a prefix have the same rules. These are copies, so they share nothing with a receipt. */
const knownRules = caches.recent<string, readonly EffectiveRule[] | null>(4)
/** A node chooses the text, so it must not choose how much a reader keeps. */
const knownRulesLengthMax = 16 * 1024

function decodeEachRule(json: Json): readonly EffectiveRule[] | null {
  if (!Array.isArray(json)) return null
  const rules: EffectiveRule[] = []
  for (const each of json as readonly Json[]) {
    const { policy, rule } = (each ?? {}) as JsonObject
    const decoded = decodePolicy({ format: 1, rules: [rule ?? null] })
    if (typeof policy !== 'string' || decoded.kind === 'refused') return null
    for (const one of decoded.policy.rules) rules.push({ policy, rule: one })
  }
  return rules
}

interface RiskInput {
  /** The risk report that counted, if any. */
  readonly risk: Envelope | null
  readonly facts: ActivationFacts
  readonly rules: readonly EffectiveRule[]
  readonly genesis: Pick<Genesis, 'defaults'>
  readonly past: PastState
}

type TierCheck =
  | { readonly kind: 'ok'; readonly tier: Tier; readonly found: string }
  | { readonly kind: 'wrong'; readonly finding: ReceiptFinding }

/** Determines the risk tier that applied to the rules, and checks that an analyser signed the report for it. */
function checkTier({ risk, facts, rules, genesis, past }: RiskInput): TierCheck {
  const { tier, riskDigest } = facts
  const mismatch = `the risk tier ${tier} in the leaf does not match the rules`
  if (!combineTerms(rules, genesis.defaults).asksRisk) {
    const isUnasked = tier === 'none' && riskDigest === 'none'
    return isUnasked ? { kind: 'ok', tier: 'low', found: '' } : wrong(bad('rules', mismatch))
  }
  // No analyser reported in time, so the top tier applies.
  if (riskDigest === 'none') {
    const found = '; no risk report, so risk tier high applied'
    return tier === 'high' ? { kind: 'ok', tier, found } : wrong(bad('rules', mismatch))
  }
  if (risk === null) return wrong(missing('rules', 'the risk report is not in the receipt'))
  if (messageDigest(risk.type, risk.body) !== riskDigest) {
    return wrong(bad('rules', 'the risk report in the receipt does not match the leaf'))
  }
  const decoded = decodeBody(risk, featureLevelMax)
  if (decoded.kind === 'refused' || decoded.signed.word !== 'risk') {
    return wrong(bad('rules', 'the risk report is malformed'))
  }
  const { body } = decoded.signed
  const isThis = body.changeId === facts.changeId && body.contentDigest === facts.contentDigest
  // `high` passes whatever the report says: it is the strictest tier, and applies if the analyser's key is invalid.
  if (!isThis || (body.tier !== tier && tier !== 'high')) {
    return wrong(bad('rules', 'the risk report is for another change or another tier'))
  }
  if (tier === 'high') return { kind: 'ok', tier, found: '; risk tier high' }
  const unsigned = checkAnalyser(risk, body.person, past)
  if (unsigned !== null) return wrong(unsigned)
  // A receipt has only the tier, and `low` does not say whether the analysis could evaluate the change.
  const found =
    tier === 'low' ? '; the risk report required no further approvals' : `; risk tier ${tier}`
  return { kind: 'ok', tier, found }
}

function checkAnalyser(risk: Envelope, person: string, past: PastState): ReceiptFinding | null {
  const key = past.key(risk.keyId)
  if (key === undefined) return missing('rules', `the key of ${person} is not in the receipt`)
  if (key.person !== person || !key.uses.includes('analyse')) {
    return bad('rules', `the risk report is not signed by the key of an analyser`)
  }
  return isSignedWith(key, risk) ? null : bad('rules', `the signature of ${person} is not valid`)
}

function wrong(finding: ReceiptFinding): TierCheck {
  return { kind: 'wrong', finding }
}
