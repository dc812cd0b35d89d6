/**
 * Verifies a proposal's proof from another cluster. A majority of that cluster's nodes certifies the change's
 * activation and current state, and its approvers have signed with keys that are known here. So neither those nodes nor
 * the proposer can forge it (docs/operating/federation.md).
 *
 * This runs at apply, so its result for given bytes is part of feature level 8 and never changes. It therefore uses
 * audit/frozen/, and not the receipt verifier, which evolves.
 */
import { decodeBody } from '../../approval/bodies/decode-body.js'
import { laterSignature, signatureFormsAt } from '../../approval/bodies/features.js'
import {
  followedSince,
  pathHere,
  type FederatedCluster,
} from '../../approval/documents/federation.js'
import { durationMs } from '../../approval/forms/duration.js'
import { isId } from '../../approval/forms/shape.js'
import { limits } from '../../approval/limits.js'
import { logOriginName } from '../../approval/recovery.js'
import type { Hex32, Id, Ms, Op, Origin, ProposeBody, Revision } from '../../approval/types.js'
import { checkProof, type SeenCosignature } from '../../audit/checkpoint/check-proof.js'
import { isIncluded } from '../../audit/merkle/verify.js'
import { MapExtract, recordHashHex } from '../../audit/state-map-proof.js'
import {
  decodeActivationLeaf,
  hashOfLeaf,
  type ActivationFacts,
} from '../../audit/frozen/activation-leaf.js'
import type { ReceiptExcerpt } from '../../audit/frozen/fields.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { isObject, listOf, membersOf } from '../../../base/unknown-json.js'
import { machineText, originText } from '../../../base/refusals/machine-texts.js'
import { fromHex } from '../../signing/base64.js'
import { encodeCanonical } from '../../signing/canonical-json.js'
import { messageDigest, verifyEnvelope, type Envelope } from '../../signing/envelope.js'
import { compareCodeUnits, type Json, type JsonObject } from '../../signing/json.js'
import { decodePersonKey } from '../../signing/person-key.js'
import type { PublicKey } from '../../signing/verify.js'
import { refuse, type Refused } from '../refused.js'
import { followNodes } from './follow-nodes.js'

export interface OriginClaim {
  readonly cluster: FederatedCluster
  readonly versions?: readonly (FederatedCluster | undefined)[]
  readonly origin: Origin
  readonly proof: ReceiptExcerpt
  /**
   * The claim is for the rollback of a change that has arrived. Its approvers and `since` were checked then, by the
   * document of that time. The caller must check that the target came from this content.
   */
  readonly hasArrived?: boolean
  /** The log time and committed feature level of this cluster. */
  readonly now: Ms
  readonly level: number
}

export interface ProvenOrigin {
  /** The proposal in the other cluster. */
  readonly body: ProposeBody
  /** The log index of its activation there. */
  readonly index: Revision
  /** The known keys of its author and sponsor there. */
  readonly authorKeys: readonly Hex32[]
  /** The ids of its authors there, and in the clusters through which it came there. */
  readonly authors: readonly Id[]
  /** True if it was rolled back there since. */
  readonly isRolledBack: boolean
  /** How long it has been fully rolled out there. 0 if it was rolled back. */
  readonly stoodMs: Ms
}

type OriginVerdict = { readonly kind: 'proven'; readonly proven: ProvenOrigin } | Refused

/** Refuses with ORIGIN_INVALID, ORIGIN_STALE or ORIGIN_TOO_EARLY. */
export function checkOrigin(claim: OriginClaim): OriginVerdict {
  const { cluster, origin, proof, now, level, hasArrived = false } = claim
  const { clusterId, need } = cluster
  const log = logOriginName(cluster, clusterId, cluster.epoch)
  const activation = decodeActivationLeaf(proof.leaf, signatureFormsAt(level))
  if (activation.kind === 'refused') return invalid(`the leaf: ${activation.why}`)
  const facts = activation.value
  if (facts.origin !== log || proof.proof.checkpoint.origin !== log) {
    return invalid(originText.otherLog({ log: facts.origin, expected: log }))
  }
  const voters = followNodes(cluster, log, proof.handovers ?? [])
  if (typeof voters === 'string') return invalid(voters)
  const certified = checkProof(proof.proof, voters, hashOfLeaf(proof.leaf))
  if (certified.verdict !== 'valid') {
    const fault = certified.findings.find(({ verdict }) => verdict === certified.verdict)
    return invalid(fault?.found ?? 'its nodes have not certified it')
  }
  const keys = decodeKnownKeys(cluster)
  const body = verifyProposal(claim, facts, keys)
  if (typeof body === 'string') return invalid(body)
  const approved = { facts, clusterId, level, author: body.person }
  const have = countApprovers(proof.approvals, keys, approved)
  if (have < need && !hasArrived) {
    return invalid(originText.tooFewApprovers({ have, need }))
  }
  const record = verifyCurrentRecord(proof, facts)
  if (record === null) return invalid(originText.stateNotShown)

  const certifiedAt = majorityTime(certified.cosignatures, voters.witnesses.size)
  if (now - certifiedAt > proofAgeMaxMs) {
    return refused('ORIGIN_STALE', 'the proof is too old', { certifiedAt })
  }
  const { index } = facts
  const paths = body.ops.map(({ path }) => path)
  const since = followedSince(cluster, claim.versions ?? [], paths)
  if (index <= since && !hasArrived) {
    return refused('ORIGIN_STALE', originText.beforeFollowed, { index, since })
  }
  const isRolledBack = record['state'] === 'ROLLED_BACK'
  const writers = { authorKeys: authorKeys(keys, body), authors: authorIds(record, body) }
  const proven = { body, index, isRolledBack, ...writers, stoodMs: 0 }
  if (isRolledBack) return { kind: 'proven', proven }
  const from = rolledOutAt(record, facts)
  const neededMs = Math.max(durationMs(cluster.after), durationMs(origin.stood))
  // Cosignatures have whole seconds, so a recent activation may seem to be in the future.
  const stoodMs = from === null ? -1 : Math.max(0, certifiedAt - from)
  if (stoodMs >= neededMs) return { kind: 'proven', proven: { ...proven, stoodMs } }
  const details = { neededMs, ...(from !== null && { next: from + neededMs }) }
  return refused('ORIGIN_TOO_EARLY', originText.tooEarly, details)
}

/** Returns the proposal that was activated there, or the reason why it is not the one named. */
function verifyProposal(
  { cluster, origin, proof, level }: OriginClaim,
  facts: ActivationFacts,
  keys: readonly KnownKey[],
): ProposeBody | string {
  const { revision } = proof
  const digest = messageDigest(revision.type, revision.body)
  if (digest !== facts.contentDigest || digest !== origin.contentDigest) {
    return originText.otherContent
  }
  // The author may be unknown here. Only the approvers must be known.
  const author = keys.find(({ keyId }) => keyId === revision.keyId)
  if (author !== undefined && !isSignedBy(author, revision, level)) {
    return 'its author has not signed it'
  }
  const decoded = decodeBody(revision, level)
  if (decoded.kind === 'refused') return decoded.refusal.message
  if (decoded.signed.word !== 'propose') return 'what was signed is no proposal'
  const { body } = decoded.signed
  const isThis =
    body.clusterId === cluster.clusterId &&
    body.changeId === facts.changeId &&
    body.changeId === origin.changeId &&
    body.revision === facts.revision
  if (!isThis) return originText.otherChange
  // Only ops are carried, so a copy would be permanent. These fields do not decode below feature level 16.
  if (body.lasts !== undefined)
    return 'it is a temporary change, which holds only in its own cluster'
  if (body.standing !== undefined)
    return 'it uses a standing approval, which holds only in its own cluster'
  return body.kind === 'config' ? body : originText.notConfig({ kind: body.kind })
}

function authorKeys(keys: readonly KnownKey[], author: ProposeBody): readonly Hex32[] {
  const own = keys.filter(({ person }) => person === author.person || person === author.sponsor)
  return [author.keyId, ...own.map(({ keyId }) => keyId)]
}

/** The signed names come first, so that the nodes there cannot crowd them out. */
function authorIds(
  { authorSet, origin }: JsonObject,
  { person, sponsor }: ProposeBody,
): readonly Id[] {
  const named = [person, sponsor, ...listOf(authorSet), ...listOf(membersOf(origin)['authors'])]
  const ids = named.flatMap((one) => (typeof one === 'string' && isId(one) ? [one] : []))
  return [...new Set(ids)].slice(0, limits.originAuthorsMax).sort(compareCodeUnits)
}

export function invalid(why: string): Refused {
  return refused('ORIGIN_INVALID', why)
}

function refused(
  code: 'ORIGIN_INVALID' | 'ORIGIN_STALE' | 'ORIGIN_TOO_EARLY',
  why: string,
  details?: Refusal['details'],
): Refused {
  return refuse(refusal(code, machineText.originInvalid({ text: why }), details))
}

/** A key of a person in the other cluster, as configured here. That cluster's own records of people are not trusted. */
interface KnownKey {
  readonly person: Id
  readonly keyId: Hex32
  readonly publicKey: PublicKey
}

function decodeKnownKeys({ people }: FederatedCluster): readonly KnownKey[] {
  return people.flatMap(({ person, ...key }) => {
    const decoded = decodePersonKey(key)
    return decoded.kind === 'ok' ? [{ ...decoded, person }] : []
  })
}

function isSignedBy({ publicKey }: KnownKey, envelope: Envelope, level: number): boolean {
  return (
    laterSignature(publicKey, envelope.signature, level) === null &&
    verifyEnvelope(envelope, publicKey)
  )
}

interface Approved {
  readonly facts: ActivationFacts
  readonly clusterId: Hex32
  /** The author of the proposal there, whose approval does not count. */
  readonly author: Id
  /** The committed feature level of this cluster. */
  readonly level: number
}

/** Counts the distinct known people who approved exactly this content, among the approvals counted there. */
function countApprovers(
  approvals: readonly Envelope[],
  keys: readonly KnownKey[],
  approved: Approved,
): number {
  const counted = new Set(approved.facts.counted.map((each) => each.messageDigest))
  const people = new Set<Id>()
  for (const approval of approvals) {
    const signer = keys.find(({ keyId }) => keyId === approval.keyId)
    if (signer === undefined || signer.person === approved.author) continue
    if (!counted.has(messageDigest(approval.type, approval.body))) continue
    if (!isAbout(approval, approved)) continue
    if (isSignedBy(signer, approval, approved.level)) people.add(signer.person)
  }
  return people.size
}

function isAbout(approval: Envelope, { facts, clusterId, level }: Approved): boolean {
  const decoded = decodeBody(approval, level)
  if (decoded.kind === 'refused' || decoded.signed.word !== 'approve') return false
  const { body } = decoded.signed
  return (
    body.clusterId === clusterId &&
    body.changeId === facts.changeId &&
    body.revision === facts.revision &&
    body.contentDigest === facts.contentDigest
  )
}

/**
 * Returns the change's record in the state after the last leaf of the certified tree, or null if the proof does not
 * show it. An older state could hide a rollback.
 */
function verifyCurrentRecord(
  { proof, state }: ReceiptExcerpt,
  { changeId }: ActivationFacts,
): JsonObject | null {
  const { size, root, origin } = proof.checkpoint
  const { leaf, path, records, nodes } = state
  const index = BigInt(state.index)
  const post = typeof leaf['post'] === 'string' ? fromHex(leaf['post']) : null
  if (post === null || leaf['origin'] !== origin || index + 1n !== size) return null
  if (!isIncluded({ index, size, root, path, leafHash: hashOfLeaf(leaf) })) return null
  const key = `change/${changeId}`
  const record = Object.hasOwn(records, key) ? records[key] : undefined
  if (record === undefined || !isObject(record)) return null
  const hash = recordHashHex(key, encodeCanonical(record))
  return new MapExtract(post, nodes).holds(key, hash) ? record : null
}

/** Returns the latest time at which a majority of the voters had this tree as their newest. */
function majorityTime(cosignatures: readonly SeenCosignature[], voters: number): Ms {
  // A node that has signed twice counts once.
  const byNode = new Map(cosignatures.map(({ witness, seconds }) => [witness, Number(seconds)]))
  const seconds = [...byNode.values()].sort((a, b) => b - a)
  return 1000 * (seconds[Math.floor(voters / 2)] ?? 0)
}

/**
 * Returns when the change was fully rolled out there, or null during its stages. Dishonest nodes can certify a record
 * of any shape, so every field is checked.
 */
function rolledOutAt({ rollout }: JsonObject, { at }: ActivationFacts): Ms | null {
  if (rollout === undefined) return at
  const { stages, moves } = isObject(rollout) ? rollout : {}
  if (!Array.isArray(moves) || moves.length !== stages) return null
  const last = (moves as readonly Json[]).at(-1)
  const begun = last !== undefined && isObject(last) ? last['at'] : undefined
  return typeof begun === 'number' ? begun : null
}

/** Maps ops to local paths by the `carry` prefixes, sorted. Ops that are not carried are dropped, as are schema ids. */
export function carriedOps(
  ops: readonly Op[],
  { carry }: Pick<FederatedCluster, 'carry'>,
): readonly Op[] {
  const carried = ops.flatMap((op): readonly Op[] => {
    const path = pathHere(op.path, carry)
    if (path === null) return []
    if (!('schemaId' in op)) return [{ ...op, path }]
    const { schemaId: _schemaId, ...rest } = op
    return [{ ...rest, path }]
  })
  return carried.sort((a, b) => compareCodeUnits(a.path, b.path))
}

/** Age of a proof of origin. Exceeded: `ORIGIN_STALE`. See docs/reference/limits.md#proofs-notes-and-trust-policies. */
// The nodes of an idle cluster cosign their last tree again every two minutes.
export const proofAgeMaxMs = 10 * 60 * 1000
