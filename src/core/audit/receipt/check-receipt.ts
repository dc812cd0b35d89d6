/**
 * Verifies a receipt offline. Each step gives a finding, and the worst finding is the verdict. `invalid` means that the
 * receipt contradicts itself or a trusted key. `undecided` means that something is missing, and must never be treated
 * as valid.
 */
import { nodesDigest } from '../../approval/documents/node.js'
import { decodeDocument } from '../../approval/documents/registry.js'
import type { GenesisNode } from '../../approval/documents/types.js'
import type { Duration, Hex16, Id, Op, ProposeBody } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import { pushAll } from '../../../base/lists.js'
import { shortId } from '../../../base/short-id.js'
import { fromHex } from '../../signing/base64.js'
import {
  checkProof,
  worstVerdict,
  type SeenCosignature,
  type ProofVerdict,
} from '../checkpoint/check-proof.js'
import type { TrustPolicy } from '../checkpoint/trust-policy.js'
import { isIncluded } from '../merkle/verify.js'
import { MapExtract } from '../state-map-proof.js'
import { hashOfLeaf } from '../frozen/activation-leaf.js'
import {
  checkContent,
  checkRollback,
  type ProvenContent,
  type ProvenRollback,
  type RollbackCheck,
  type WrittenValue,
} from './check-content.js'
import { policyOfNodes } from '../frozen/nodes-policy.js'
import {
  asksForWitnesses,
  checkCluster,
  lacksOnlyWitnesses,
  type ReceiptCluster,
  type Trust,
} from './check-cluster.js'
import { checkLineage, type KeysFrom, type ProvenStanding } from './check-lineage.js'
import { checkPeople, decodeRules } from './check-people.js'
import type { ReceiptFile } from './decode-receipt.js'
import { detectorActionsIn, replacementOpsIn, type DetectorAction } from './detector-writes.js'
import { bad, good, missing, type ReceiptFinding } from './finding.js'
import { checkHandover, followPolicy, type PolicyHandover } from './follow-policy.js'
import { LastCheck } from './last-check.js'
import { PastState, type EndTimes, type StageBegun, type UndoingChange } from './past-state.js'
import { checkPromise, type PromisedPosition } from './promise.js'
import {
  activationJson,
  type ProvenActivation,
  type Receipt,
  type StateExtract,
} from './receipt.js'
import {
  verifyRestoredState,
  type RestoredEntry,
  type RestoredStateProof,
} from './restored-state.js'

/** `certified`: cosigned by a majority of the nodes. `witnessed`: also by the policy's external witnesses. */
export type ProvenLevel = 'certified' | 'witnessed'

const noWitnessAsked = missing(
  'cosignatures',
  'the level witnessed needs a trust policy that requires an external witness',
)

export interface ProvenChange {
  readonly changeId: Hex16
  readonly revision: number
  readonly title: string
  readonly author: Id
  /** Empty for a choice under a standing approval. */
  readonly approvers: readonly Id[]
  readonly standing?: ProvenStanding
  /** Set for a temporary change. People have signed `lasts`, and the times are the word of the nodes. */
  readonly temporary?: EndTimes & { readonly lasts: Duration }
  /** Log index and log time (the cluster's clock, in ms) of the activation. */
  readonly index: number
  readonly at: number
  readonly written: readonly WrittenValue[]
  /** For a staged rollout, the start of each stage after the first. */
  readonly laterStages?: readonly StageBegun[]
  /** Set for an emergency change. `ratifiedBy` is empty until enough people have approved it afterwards. */
  readonly emergency?: { readonly ratifiedBy: readonly Id[] }
  /** Set if the change has ended, or was rolled back as approved in advance, or as an unratified emergency. */
  readonly takenBack?: ProvenRollback
  /** Set if another change rolled it back. That change's receipt has the restored values. */
  readonly undoneBy?: UndoingChange
  /** Set if detectors have written on its behalf: a freeze, or the actions of the autopilot that it set. */
  readonly byDetectors?: readonly DetectorAction[]
}

export interface ReceiptReport {
  readonly verdict: ProofVerdict
  /** The findings in order. Steps that could not be checked are omitted. */
  readonly findings: readonly ReceiptFinding[]
  readonly cosignatures: readonly SeenCosignature[]
  /** `level` and `change` are null unless the verdict is `valid`. */
  readonly level: ProvenLevel | null
  readonly change: ProvenChange | null
  /** Null unless the verdict is `valid`. Also null if the file is only one node's promise of a receipt. */
  readonly keysFrom: KeysFrom | null
  /** True if the verdict is `undecided` only because external cosignatures are missing. */
  readonly isUnwitnessed: boolean
}

/**
 * `level` is the minimum that the caller accepts. Set `asHistory` when replaying the log: a rollback then arrives as a
 * separate write, so the receipt need not include it. Older nodes omit a rollback that was made by another change.
 */
export function checkReceipt(
  receipt: Receipt,
  trust: Trust,
  level: ProvenLevel = 'certified',
  { asHistory = false }: { readonly asHistory?: boolean } = {},
): ReceiptReport {
  const { cluster, finding: clusterFinding } = checkCluster(receipt, trust)
  if (cluster === null) return makeReport([clusterFinding])
  if (receipt.proof.checkpoint.origin !== cluster.origin) {
    return makeReport([bad('cluster', 'its checkpoint belongs to another cluster')])
  }
  const { policy, findings: memberFindings } = trustedNow(receipt, trust, cluster)
  const proven = checkProof(receipt.proof, policy, hashOfLeaf(receipt.leaf))
  const findings = [clusterFinding, ...memberFindings]
  for (const { step, verdict, found } of proven.findings) {
    if (step !== 'leaf') findings.push({ step, verdict, found })
  }
  const { finding, content } = checkContent(receipt, cluster)
  pushAll(findings, [finding, ...checkRest(receipt, content, cluster)])
  const ratification =
    content && checkRatification(content.body, stateAtActivation(receipt, content))
  if (ratification !== null) findings.push(ratification.finding)
  const rollback = checkRollbackIfAny(receipt, content, cluster, makeReport(findings).verdict)
  if (rollback !== null) findings.push(rollback.finding)
  const undoing = content && checkUndoing(receipt, content)
  if (undoing !== null && !asHistory) findings.push(undoing.finding)
  const isSound = worstVerdict(findings.filter(({ step }) => step !== 'cosignatures')) === 'valid'
  const claims = {
    rollback: rollback?.kind === 'proven' ? rollback.rollback : null,
    ratifiedBy: ratification?.ratifiedBy ?? [],
  }
  const lineage =
    content && isSound ? checkLineage(receipt, { ...claims, content }, cluster, trust) : null
  if (lineage !== null) findings.push(lineage.finding)
  const isWitnessed = asksForWitnesses(policy, cluster.origin)
  const { verdict } = makeReport(findings)
  if (verdict !== 'valid' || content === null) {
    const others = findings.filter(({ step }) => step !== 'cosignatures')
    const isUnwitnessed =
      worstVerdict(others) === 'valid' &&
      verdict === 'undecided' &&
      lacksOnlyWitnesses(policy, cluster.origin, proven.cosignatures)
    return { ...makeReport(findings), cosignatures: proven.cosignatures, isUnwitnessed }
  }
  if (level === 'witnessed' && !isWitnessed) {
    const report = makeReport([...findings, noWitnessAsked])
    return { ...report, cosignatures: proven.cosignatures, isUnwitnessed: true }
  }
  const rules = decodeRules(receipt.rules) ?? []
  const byDetectors = detectorActionsIn(receipt.state.records, content, rules)
  return {
    ...makeReport(findings),
    cosignatures: proven.cosignatures,
    level: isWitnessed ? 'witnessed' : 'certified',
    keysFrom: lineage?.keysFrom ?? null,
    change: {
      ...summarizeChange(content, stateAtActivation(receipt, content)),
      ...(lineage?.standing && { standing: lineage.standing }),
      ...(ratification && { emergency: { ratifiedBy: ratification.ratifiedBy } }),
      ...(rollback?.kind === 'proven' && { takenBack: rollback.rollback }),
      ...(undoing?.by && { undoneBy: undoing.by }),
      ...(byDetectors.length > 0 && { byDetectors }),
    },
  }
}

/**
 * Returns the log's signers at the time of this valid receipt, for checking later checkpoints. For a proof of restored
 * values, these are the nodes that the restore started with.
 */
export function provenSigners(
  file: Receipt | RestoredStateProof,
  trust: Trust,
): TrustPolicy | null {
  const { cluster } = checkCluster(file, trust)
  const members = 'members' in file ? file.members : []
  return cluster === null ? null : trustedNow({ members }, trust, cluster).policy
}

/** Returns what the rollback or end in a checked receipt has restored, whether or not witnesses have cosigned it. */
export function provenRollback(receipt: Receipt, trust: Trust): ProvenRollback | null {
  const { cluster } = checkCluster(receipt, trust)
  if (cluster === null) return null
  const checked = checkRollbackIfAny(
    receipt,
    checkContent(receipt, cluster).content,
    cluster,
    'valid',
  )
  return checked?.kind === 'proven' ? checked.rollback : null
}

/** Returns null if the change was not rolled back, or if an earlier step failed. */
function checkRollbackIfAny(
  receipt: Receipt,
  content: ProvenContent | null,
  { genesis }: ReceiptCluster,
  verdict: ProofVerdict,
): RollbackCheck | null {
  const { takenBack: rollbackLeaf, rules } = receipt
  if (rollbackLeaf === null || content === null || verdict === 'invalid') return null
  return checkRollback(receipt, rollbackLeaf, content, decodeRules(rules) ?? [], genesis)
}

/** Checks a rollback made by another change (ROLLED_BACK, but no rollback leaf). Null if there was none. */
function checkUndoing(
  receipt: Receipt,
  content: ProvenContent,
): { readonly finding: ReceiptFinding; readonly by?: UndoingChange } | null {
  const past = stateAtActivation(receipt, content)
  const { changeId } = content.facts
  if (receipt.takenBack !== null || !past.isRolledBack(changeId)) return null
  const by = past.undoneBy(changeId)
  if (by === undefined) {
    const found = 'the change was rolled back, and its rollback is not in the receipt'
    return { finding: missing('way-back', found) }
  }
  const found = `rolled back at index ${by.index}, by change ${shortId(by.changeId)}`
  return { finding: good('way-back', found), by }
}

const lastMembers = new LastCheck<ReceiptCluster, TrustedSigners>()

/** Every verifier gets the nodes that it trusts from here, whether it began with genesis or with a trust policy. */
export function trustedNow(
  { members }: Pick<Receipt, 'members'>,
  trust: Trust,
  cluster: ReceiptCluster,
): TrustedSigners {
  const text = JSON.stringify(members.map(activationJson))
  const followed = lastMembers.of(cluster, text, () => followMembers(members, cluster))
  if (trust.kind === 'genesis') return followed
  // A step that fails is no finding: the policy may list later nodes, which need no proof.
  const policy = followPolicy(trust.policy, cluster.origin, followed.handovers)
  return { ...followed, policy, findings: [] }
}

/** Checks the state, then signatures and rules if the earlier steps passed. */
function checkRest(
  receipt: Receipt,
  content: ProvenContent | null,
  { genesis, origin }: ReceiptCluster,
): readonly ReceiptFinding[] {
  const state = checkState(receipt, origin)
  if (content === null || state.verdict !== 'valid') return [state]
  const { facts, body } = content
  const past = stateAtActivation(receipt, content)
  return [state, ...checkPeople({ receipt, facts, body, genesis, past })]
}

function stateAtActivation({ state }: Receipt, { facts }: ProvenContent): PastState {
  return new PastState(state.records, facts.index)
}

/** Checks the records against the state root in the activation's leaf or a later one. */
function checkState({ state, proof }: Receipt, origin: string): ReceiptFinding {
  const { size, root } = proof.checkpoint
  const place = {
    index: BigInt(state.index),
    size,
    root,
    path: state.path,
    leafHash: hashOfLeaf(state.leaf),
  }
  if (stateRootIn(state) === null || state.leaf['origin'] !== origin || !isIncluded(place)) {
    return bad('state', `the leaf with the state root is not entry ${state.index} of the log`)
  }
  if (BigInt(state.index) < proof.index) {
    return bad('state', 'the records are older than the activation')
  }
  const other = firstUnprovenRecord(state)
  if (other !== null) return bad('state', `this record is not in the state: ${other}`)
  const count = Object.keys(state.records).length
  return good('state', `${count} records match the state after entry ${state.index}`)
}

function stateRootIn({ leaf: { post } }: StateExtract): Uint8Array | null {
  return typeof post === 'string' ? fromHex(post) : null
}

/** The receipts of a set share their extract of the state. */
const firstUnprovenRecord = caches.memoize((state: StateExtract) =>
  new MapExtract(stateRootIn(state) ?? new Uint8Array(), state.nodes).firstUnproven(state.records),
)

function summarizeChange({ facts, body, written }: ProvenContent, past: PastState): ProvenChange {
  const { changeId, revision, index, at, counted } = facts
  const approvers = counted.map(({ person }) => person)
  const { title, person: author, stages, lasts } = body
  return {
    changeId,
    revision,
    title,
    author,
    approvers,
    index,
    at,
    written,
    ...(stages && { laterStages: past.laterStages(changeId) }),
    ...(lasts !== undefined && { temporary: { lasts, ...past.endTimes(changeId) } }),
  }
}

function makeReport(findings: readonly ReceiptFinding[]): ReceiptReport {
  const verdict = worstVerdict(findings)
  return {
    verdict,
    findings,
    cosignatures: [],
    level: null,
    change: null,
    keysFrom: null,
    isUnwitnessed: false,
  }
}

/** `promised` means signed by a single node. See {@link ProvenLevel} for the others. */
export type ReceiptLevel = 'promised' | ProvenLevel

export interface ReceiptFileReport extends Omit<ReceiptReport, 'level'> {
  readonly level: ReceiptLevel | null
  /** Set for a valid promise. */
  readonly promised: PromisedPosition | null
  /** The values in a proof of restored state. Empty for other files. */
  readonly stood: readonly RestoredEntry[]
}

/**
 * Verifies a receipt, a promise of one, or a proof of restored state. `level` is the minimum that the caller accepts,
 * so a promise is valid only with `promised`.
 */
export function checkReceiptFile(
  file: ReceiptFile,
  trust: Trust,
  level: ReceiptLevel = 'certified',
): ReceiptFileReport {
  if (file.kind === 'receipt') {
    const least = level === 'promised' ? 'certified' : level
    return { ...checkReceipt(file.receipt, trust, least), promised: null, stood: [] }
  }
  if (file.kind === 'stood') {
    const { findings, entries: stood } = verifyRestoredState(file.stood, trust)
    const verdict = worstVerdict(findings)
    if (verdict === 'valid' && level === 'witnessed' && !requiresWitnesses(file.stood, trust)) {
      const report = makeReport([...findings, noWitnessAsked])
      return { ...report, isUnwitnessed: true, promised: null, stood: [] }
    }
    return {
      verdict,
      findings,
      cosignatures: [],
      change: null,
      promised: null,
      stood,
      isUnwitnessed: false,
      level: verdict === 'valid' ? 'certified' : null,
      keysFrom: verdict === 'valid' ? 'restore' : null,
    }
  }
  const { findings: ofPromise, place: promised } = checkPromise(file.promise, trust)
  const findings =
    level === 'promised'
      ? ofPromise
      : [...ofPromise, missing('cosignatures', 'one node has promised it, but it is not certified')]
  const verdict = worstVerdict(findings)
  return {
    verdict,
    findings,
    cosignatures: [],
    change: null,
    keysFrom: null,
    promised,
    stood: [],
    isUnwitnessed: false,
    level: verdict === 'valid' ? 'promised' : null,
  }
}

/** Restored values have no checkpoint to cosign, so a trusted restore counts in place of the witnesses. */
function requiresWitnesses(file: RestoredStateProof, trust: Trust): boolean {
  const { cluster } = checkCluster(file, trust)
  return (
    cluster !== null && trust.kind === 'policy' && asksForWitnesses(trust.policy, cluster.origin)
  )
}

interface TrustedSigners {
  /** The policy of the nodes after the last valid step. */
  readonly policy: TrustPolicy
  /** Empty if the nodes have not changed since genesis. */
  readonly findings: readonly ReceiptFinding[]
  /** The valid steps. Those of one Raft entry count as one. */
  readonly handovers: readonly PolicyHandover[]
}

/**
 * Follows the membership from genesis to the receipt. A majority of the previous nodes certifies each change, so
 * genesis is enough to verify them all.
 */
function followMembers(
  members: readonly ProvenActivation[],
  cluster: Pick<ReceiptCluster, 'nodes' | 'origin' | 'clusterId'>,
): TrustedSigners {
  const { nodes: initialNodes, origin } = cluster
  const nodes = new Map(initialNodes.map((node) => [node.id, node]))
  let before = initialNodes
  let last = -1n
  const handovers: PolicyHandover[] = []
  for (const [at, step] of members.entries()) {
    const policy = policyOfNodes(origin, before)
    const stopped = (verdict: 'invalid' | 'undecided', found: string): TrustedSigners => ({
      policy,
      handovers,
      findings: [{ step: 'members', verdict, found: `step ${at + 1}: ${found}` }],
    })
    // The leaf of a replacement has the fields of an activation, and names the change that set the autopilot.
    const isReplacement = step.leaf['type'] === 'replaced'
    const leaf = isReplacement ? { ...step.leaf, type: 'activated' } : step.leaf
    const { content, finding } = checkContent({ ...step, leaf }, cluster)
    if (content === null) return stopped('invalid', finding.found)
    const ops = isReplacement ? replacementOpsIn(content, nodes) : content.body.ops
    if (ops === null) return stopped('invalid', 'no approved autopilot could make this replacement')
    for (const op of ops) applyNodeOp(nodes, op)
    const handover = { before, after: [...nodes.values()], leaf: step.leaf, proof: step.proof }
    const proven = checkHandover(handover, origin)
    const fault = proven.findings.find(({ verdict }) => verdict === proven.verdict)
    if (proven.verdict !== 'valid') return stopped(proven.verdict, fault?.found ?? '')
    if (step.proof.index <= last) return stopped('invalid', 'it is older than the previous step')
    last = step.proof.index
    // A leaf has the membership after its whole Raft entry, which may have activated the next step too.
    if (content.facts.nodes === nodesDigest(nodes.values())) {
      handovers.push(handover)
      before = handover.after
    } else if (members[at + 1]?.leaf['ri'] !== step.leaf['ri']) {
      return stopped('undecided', 'an earlier change of the nodes is not in the receipt')
    }
  }
  const policy = policyOfNodes(origin, [...nodes.values()])
  if (members.length === 0) return { policy, handovers, findings: [] }
  const found = `followed from genesis to ${[...nodes.keys()].join(', ')}`
  return { policy, handovers, findings: [good('members', found)] }
}

function applyNodeOp(nodes: Map<string, GenesisNode>, op: Op): void {
  const decoded = decodeDocument(op)
  if (decoded.kind === 'refused' || decoded.document.kind !== 'node') return
  const { name, value } = decoded.document
  if (value === 'deleted') nodes.delete(name)
  else nodes.set(name, value)
}

/**
 * Reports that a change was an emergency, which needs fewer approvals, and whether it was ratified since. This relies
 * on the certified state; the ratifiers' signatures are in the log. Returns null for other changes.
 */
function checkRatification(
  { kind, changeId }: Pick<ProposeBody, 'kind' | 'changeId'>,
  past: PastState,
): { readonly finding: ReceiptFinding; readonly ratifiedBy: readonly Id[] } | null {
  if (kind !== 'emergency') return null
  const ratifiedBy = past.ratifiedBy(changeId)
  const found =
    ratifiedBy.length === 0
      ? 'emergency change, not ratified when this receipt was made'
      : `emergency change, ratified by ${ratifiedBy.join(', ')}`
  return { finding: good('ratification', found), ratifiedBy }
}
