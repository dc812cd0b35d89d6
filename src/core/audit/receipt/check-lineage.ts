/**
 * Verifies a receipt again without trusting any node. It replays, from genesis, the approved changes that introduced
 * the receipt's people, keys, groups and rules (docs/reference/receipts.md#lineage). Nodes can omit steps, so this cannot prove that
 * a key was not revoked.
 */
import { decodeBody } from '../../approval/bodies/decode-body.js'
import { featureLevelMax, predates } from '../../approval/bodies/features.js'
import type { EffectiveRule, Genesis } from '../../approval/documents/types.js'
import { epochPath, isInDrill } from '../../approval/recovery.js'
import type { Hex16, Id, Ms, Op, Path } from '../../approval/types.js'
import { caches, type Cache } from '../../../base/caches.js'
import { encodeCanonical } from '../../signing/canonical-json.js'
import { detachedDigest, messageDigest } from '../../signing/envelope.js'
import { sha256OfText } from '../../signing/hash.js'
import type { ReceiptCluster, Trust } from './check-cluster.js'
import {
  decodeDetachedValues,
  grantedPaths,
  type ProvenContent,
  type ProvenRollback,
} from './check-content.js'
import { decodeRules } from './check-people.js'
import { bad, good, missing, type ReceiptFinding } from './finding.js'
import { proveApproved, proveRatified, type LineageProposal } from './lineage-quorum.js'
import { isProvenStep, proveLoggedUse } from './lineage-standing.js'
import {
  LineageState,
  Unproven,
  type DetachedValues,
  type SignedStanding,
} from './lineage-state.js'
import { emptyLineage, ruleNameOf, stepJson, type ChangeStep, type LineageStep } from './lineage.js'
import type { Receipt } from './receipt.js'

/** What the verifier relied on for the people, keys, groups and rules in a valid file. */
export type KeysFrom = 'genesis' | 'nodes' | 'restore'

/** The results of the earlier steps, which were all valid. */
interface Claims {
  readonly content: ProvenContent
  readonly rollback: ProvenRollback | null
  readonly ratifiedBy: readonly Id[]
}

/** The standing approval that a change has used. */
export interface ProvenStanding {
  readonly name: Id
  /** The change that approved it, and the people who approved that change. */
  readonly changeId: Hex16
  readonly approvers: readonly Id[]
  readonly until: Ms
}

interface LineageCheck {
  readonly finding: ReceiptFinding
  readonly keysFrom: KeysFrom
  readonly standing?: ProvenStanding
}

/** Every receipt includes the lineage, unless its cluster began before there was one. */
export function requiresLineage({ featureLevel }: Pick<Genesis, 'featureLevel'>): boolean {
  return !predates(featureLevel, 'safeguards')
}

/** Only a lineage shows whether a restored value comes from a standing approval. */
export function asksForLineage(trust: Trust): boolean {
  return (
    refusesStanding(trust) || (trust.kind === 'policy' && trust.policy.requiresLineage === true)
  )
}

function refusesStanding(trust: Trust): boolean {
  return trust.kind === 'policy' && trust.policy.refusesStanding === true
}

export function checkLineage(
  receipt: Receipt,
  claims: Claims,
  cluster: ReceiptCluster,
  trust: Trust,
): LineageCheck {
  const { standing: name } = claims.content.body
  try {
    const { state, standing } = replayLineage(receipt, claims, cluster)
    const [used] = state.usedStanding
    if (used !== undefined && refusesStanding(trust)) {
      throw new RefusedUse(
        `the trust policy refuses values from the standing approval ${name ?? used}`,
      )
    }
    const { before, after } = receipt.lineage ?? emptyLineage
    const count = before.length + after.length
    const by = count === 0 ? '' : `, by ${count} approved change${count === 1 ? '' : 's'}`
    const also = name === undefined ? '' : 'the standing approval, '
    return {
      finding: good('lineage', `${also}keys, groups and rules are proven from genesis${by}`),
      keysFrom: 'genesis',
      ...(standing && { standing: summarizeStanding(standing) }),
    }
  } catch (thrown) {
    if (!(thrown instanceof Unproven)) throw thrown
    // A step that fails is `invalid`. If all steps pass but are not enough, one may be missing, which is `undecided`.
    const finding: ReceiptFinding = {
      ...(thrown instanceof BrokenStep ? bad : missing)('lineage', thrown.message),
      ...(thrown instanceof RefusedUse && { code: 'standing-refused' }),
    }
    // Nothing but the lineage checks the quorum of a use.
    const isRequired = name !== undefined || requiresLineage(cluster.genesis)
    if (isRequired || receipt.lineage !== undefined) return { finding, keysFrom: 'nodes' }
  }
  const remedy = 'get a receipt that proves them: countersign receipt --lineage'
  const finding = asksForLineage(trust)
    ? missing('lineage', `the trust policy requires proof of the keys from genesis; ${remedy}`)
    : good('lineage', `keys, groups and rules rest on the word of the nodes; ${remedy}`)
  return { finding, keysFrom: 'nodes' }
}

function summarizeStanding({
  name,
  changeId,
  approvals,
  document,
}: SignedStanding): ProvenStanding {
  return { name, changeId, approvers: approvals.map(({ person }) => person), until: document.until }
}

/** Returns the state after all steps, and the standing approval that the change used. Throws {@link Unproven}. */
function replayLineage(
  receipt: Receipt,
  claims: Claims,
  cluster: ReceiptCluster,
): { readonly state: LineageState; readonly standing: SignedStanding | undefined } {
  const { lineage = emptyLineage } = receipt
  const { before, after, salts } = lineage
  const reached = (decodeRules(receipt.rules) ?? []).map(ruleNameOf)
  const { facts, body } = claims.content
  const proposal = { body, contentDigest: facts.contentDigest }
  const { genesis } = cluster
  checkSignedEpoch(body, cluster)
  const state = stateAfter(before, cluster)
  const step = { ...receipt, reached }
  const { rules, standing } = applyChange(state, proposal, step, { genesis, isVerified: true })
  if (standing !== undefined) proveLoggedUse(standing, facts, rules)
  if (claims.rollback !== null) proveRollbackValues(claims.rollback, proposal, salts, state)
  applySteps(state, after, cluster, before.length)
  if (claims.ratifiedBy.length > 0) {
    const authority = { governed: state.governed, minimum: genesis.floor, isVerified: false }
    const proven = proveRatified(proposal, lineage, authority, genesis.featureLevel)
    const isSame =
      proven.length === claims.ratifiedBy.length &&
      proven.every((person) => claims.ratifiedBy.includes(person))
    if (!isSame) throw new Unproven('other people ratified it than the nodes say')
  }
  return { state, standing }
}

class BrokenStep extends Unproven {}

class RefusedUse extends Unproven {}

/** Caches the state after each lineage. Successive receipts repeat a few, one per set of approvers. */
const knownStates = caches.byObject<Genesis, Cache<string, LineageState>>()
const knownStatesMax = 64
const digestOfSteps = caches.memoize((steps: readonly LineageStep[]) =>
  sha256OfText(JSON.stringify(steps.map(stepJson))),
)

function stateAfter(steps: readonly LineageStep[], cluster: ReceiptCluster): LineageState {
  const known = knownStates.of(cluster.genesis, () => caches.bounded(knownStatesMax))
  const state = known.of(digestOfSteps(steps), () => {
    const reached = LineageState.of(cluster.genesis)
    applySteps(reached, steps, cluster, 0)
    return reached
  })
  return state.copy()
}

/** `earlier` is the number of steps before these, for error messages. */
function applySteps(
  state: LineageState,
  steps: readonly LineageStep[],
  cluster: ReceiptCluster,
  earlier: number,
): void {
  const { genesis } = cluster
  for (const [at, step] of steps.entries()) {
    try {
      if ('rollback' in step) state.applyRollback(step)
      else applyChange(state, expectProposal(step, cluster), step, { genesis, isVerified: false })
    } catch (thrown) {
      if (!(thrown instanceof Unproven)) throw thrown
      throw new BrokenStep(`step ${earlier + at + 1}: ${thrown.message}`)
    }
  }
}

function applyChange(
  state: LineageState,
  proposal: LineageProposal,
  step: ChangeStep,
  { genesis, isVerified }: { readonly genesis: Genesis; readonly isVerified: boolean },
): { readonly rules: readonly EffectiveRule[]; readonly standing: SignedStanding | undefined } {
  const { body } = proposal
  const standing = body.standing === undefined ? undefined : state.requireStanding(body.standing)
  const values = openValues(body, step)
  const isStep = standing !== undefined && isProvenStep(state, standing, body, values)
  const authority = {
    governed: state.governed,
    minimum: genesis.floor,
    isVerified,
    standing,
    isStep,
  }
  const { rules, ...approved } = proveApproved(proposal, step, authority)
  // A rollback must not introduce new values, not even through its own rollback plan.
  const mayPlan = body.kind !== 'rollback' || body.rollback?.ops === undefined
  const granted = mayPlan ? grantedPaths(rules, body, genesis) : new Set<Path>()
  state.applyChange(body, approved, { granted, values })
  return { rules, standing }
}

function openValues(
  { ops, rollback }: LineageProposal['body'],
  { parts = [] }: ChangeStep,
): DetachedValues {
  const values = decodeDetachedValues([...ops, ...(rollback?.ops ?? [])], parts)
  if (values === null) throw new Unproven('a detached part does not belong to the change')
  return values
}

function expectProposal({ revision }: ChangeStep, cluster: ReceiptCluster): LineageProposal {
  const decoded = decodeBody(revision, featureLevelMax)
  if (decoded.kind === 'refused') throw new Unproven(decoded.refusal.message)
  const { signed } = decoded
  if (signed.word !== 'propose' || signed.body.clusterId !== cluster.clusterId) {
    throw new Unproven('it is not a proposal of this cluster')
  }
  checkSignedEpoch(signed.body, cluster)
  return { body: signed.body, contentDigest: messageDigest(revision.type, revision.body) }
}

/**
 * Rejects changes approved in a restore drill (a rehearsal on a copy). Their signatures are real, but their proposal
 * names a restore that this log has not been through.
 */
function checkSignedEpoch(
  { asserts }: LineageProposal['body'],
  { restore, unnamed }: ReceiptCluster,
): void {
  const signedIn = asserts?.find(({ path }) => path === epochPath)?.modRevision ?? 0
  if (unnamed === undefined ? signedIn > (restore?.index ?? 0) : isInDrill(signedIn)) {
    throw new Unproven('the change was signed in a restore drill, or after a later restore')
  }
}

/** Anomaly detectors write change freezes themselves, so a rollback may restore one that no person signed. */
const freezesPrefix = '/sys/freezes/'

/** Checks that every restored value was signed, so that nodes cannot invent values by claiming a rollback. */
function proveRollbackValues(
  { written }: ProvenRollback,
  { body }: LineageProposal,
  salts: Readonly<Record<string, string>>,
  state: LineageState,
): void {
  const created = new Set(body.base.filter((one) => one.modRevision === 0).map(({ path }) => path))
  for (const { path, content } of written) {
    if (path.startsWith(freezesPrefix) || (content.kind === 'deleted' && created.has(path)))
      continue
    const op = restoringOp(path, content, salts)
    if (op === null || !state.wasSigned(op)) {
      throw new Unproven(`no approved change has the value that the rollback wrote at ${path}`)
    }
  }
}

/** Returns null for incomplete content. Dishonest nodes can certify a record of any shape. */
function restoringOp(
  path: string,
  content: ProvenRollback['written'][number]['content'],
  salts: Readonly<Record<string, string>>,
): Op | null {
  const has = (...names: string[]): boolean => names.every((name) => Object.hasOwn(content, name))
  if (content.kind === 'deleted') return { action: 'delete', path }
  if (content.kind === 'value' && has('value')) return { action: 'put', path, value: content.value }
  if (content.kind === 'sealed' && has('ciphertext', 'keyReference')) {
    const { ciphertext, keyReference } = content
    return { action: 'put', path, sealed: { ciphertext, keyReference } }
  }
  if (content.kind !== 'detached' || !has('digest', 'value')) return null
  const { digest, size, value } = content
  const salt =
    typeof digest === 'string' && Object.hasOwn(salts, digest) ? salts[digest] : undefined
  if (salt === undefined || detachedDigest(encodeCanonical({ salt, value })) !== digest) return null
  return { action: 'put', path, detached: { digest, size } }
}
