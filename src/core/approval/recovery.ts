/** A signed `recover` document restores a cluster. It starts a new epoch (log) from a given state, with new nodes. */
import { refusal, type Refusal } from '../../base/errors.js'
import { decodeCanonical } from '../signing/canonical-json.js'
import { messageDigest, pae, payloadType, type JointEnvelope } from '../signing/envelope.js'
import { decodePersonKey } from '../signing/person-key.js'
import type { Verify } from '../signing/verify.js'
import { laterSignature } from './bodies/features.js'
import { node } from './documents/node.js'
import { durationMs } from './forms/duration.js'
import { by, hex32, integer, invalid, object, required, setOf, text } from './forms/shape.js'
import { governedBy, type Governed } from './governed.js'
import { limits } from './limits.js'
import { whyNotEntitled, type ApproverKey } from './rules/approvals.js'
import { effectiveRules } from './rules/effective.js'
import { evaluateQuorum, type ApprovalMinimum } from './rules/quorum.js'
import type { Genesis, GenesisNode } from './documents/types.js'
import type { Hex16, Hex32, Id, Ms, Path, ProposeBody, Revision } from './types.js'

export interface RecoverBody {
  readonly v: 1
  readonly clusterId: Hex32
  /** 1 for the first restore. */
  readonly epoch: number
  /** The name of the audit log that ends, and the size and root of the Merkle tree that the restore continues from. */
  readonly origin: string
  readonly size: number
  readonly root: Hex32
  /** The revision and log time of that tree. Anything later is lost. */
  readonly revision: Revision
  readonly logTime: Ms
  /** The log index and term at which the new epoch starts. */
  readonly index: Revision
  readonly term: number
  readonly featureLevel: number
  /** The root of the new epoch's initial state. */
  readonly post: Hex32
  /** The complete new membership, sorted by id. */
  readonly nodes: readonly GenesisNode[]
  readonly reason: string
  /** When the document was written, by its author's clock. */
  readonly at: Ms
}

const recoverBody = object<RecoverBody>(
  {
    v: required(integer({ min: 1, max: 1 })),
    clusterId: required(hex32),
    epoch: required(integer({ min: 1 })),
    origin: required(text(500, { min: 1 })),
    size: required(integer({ min: 1 })),
    root: required(hex32),
    revision: required(integer()),
    logTime: required(integer()),
    index: required(integer({ min: 1 })),
    term: required(integer({ min: 1 })),
    featureLevel: required(integer({ min: 1, max: limits.featureLevelNumberMax })),
    post: required(hex32),
    nodes: required(setOf(node, by('id'), { min: 1, max: limits.nodesMax })),
    reason: required(text(limits.recoveryReasonBytesMax, { min: 1 })),
    at: required(integer()),
  },
  ({ index, revision, nodes, reason }) => {
    // Drills made by older builds start at the same index as a real restore.
    if (index !== beginningAfter(revision) && index !== beginningFor({ revision, reason })) {
      return invalid('index', 'is not where an epoch begins')
    }
    const voters = nodes.filter(({ role }) => role === 'voter').length
    return voters >= 1 && voters <= limits.votersMax
      ? null
      : invalid('nodes', `must have 1 to ${limits.votersMax} voters`)
  },
)

type DecodedRecovery =
  | { readonly kind: 'ok'; readonly body: RecoverBody }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

/** Checks only the format, not the signatures. */
export function decodeRecovery({ type, body }: JointEnvelope): DecodedRecovery {
  if (type !== payloadType('recover')) {
    const message = `${type} is not the type of a document that begins an epoch`
    return { kind: 'refused', refusal: refusal('BAD_TYPE', message) }
  }
  const decoded = decodeCanonical(body)
  if (decoded.kind === 'refused') return decoded
  const fault = recoverBody(decoded.value, '')
  if (fault !== null) return { kind: 'refused', refusal: fault }
  return { kind: 'ok', body: decoded.value as unknown as RecoverBody }
}

interface RecoveryInput {
  readonly signed: JointEnvelope
  readonly clusterId: Hex32
  readonly governed: Governed
  /** Returns a key as it was at the end of the previous epoch, or undefined if it is unknown. */
  readonly keyOf: (keyId: Hex32) => ApproverKey | undefined
  readonly minimum: ApprovalMinimum
  readonly coolOffMs: number
  readonly verify: Verify
}

export type RecoveryCheck =
  | { readonly kind: 'ok'; readonly body: RecoverBody; readonly signers: readonly Id[] }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

/**
 * Checks that enough people signed a restore: the minimum approvals for `/sys/`, from people who could approve a node
 * change. The policies' further requirements do not apply, because the people that they name may be unavailable in a
 * disaster. The minimum still does, since no change can lower it.
 */
export function checkRecovery(input: RecoveryInput): RecoveryCheck {
  const { signed, clusterId, governed, minimum, keyOf, coolOffMs, verify } = input
  const decoded = decodeRecovery(signed)
  if (decoded.kind === 'refused') return decoded
  const { body } = decoded
  if (body.clusterId !== clusterId) {
    return refused('WRONG_CLUSTER', `It was signed for the cluster ${body.clusterId}.`)
  }
  const message = pae(signed.type, signed.body)
  const signers = new Set<Id>()
  for (const { keyId, signature } of signed.signatures) {
    const key = keyOf(keyId)
    const person = key && governed.person(key.key.person)
    // A signature by an unknown key is ignored.
    if (key === undefined || person === undefined) continue
    const publicKey = decodePersonKey(key.key)
    if (
      publicKey.kind === 'refused' ||
      laterSignature(publicKey.publicKey, signature, body.featureLevel) !== null ||
      !verify(publicKey.publicKey, message, signature)
    ) {
      return refused('BAD_SIGNATURE', `The signature of ${person.id} does not verify.`)
    }
    const isOld = key.registeredAt !== undefined && key.registeredAt + coolOffMs <= body.logTime
    if (isOld && whyNotEntitled({ person, key }) === null) signers.add(person.id)
  }
  const paths = body.nodes.map(({ id }) => `/sys/nodes/${id}`)
  const quorum = evaluateQuorum({
    rules: effectiveRules(governed, { kind: 'node', paths }),
    tier: 'low',
    governed,
    approvers: signers,
    approversMin: minimum.sys,
  })
  const { have, need, by } = quorum.floor
  if (have >= need) return { kind: 'ok', body, signers: by }
  const who = by.length === 0 ? 'none of them' : by.join(', ')
  return refused(
    'NOT_APPROVED',
    `The restore needs signatures from ${need} of the people who can approve node changes. Signed so far: ${who}.`,
  )
}

function refused(code: Refusal['code'], message: string): RecoveryCheck {
  return { kind: 'refused', refusal: refusal(code, message) }
}

/**
 * Like {@link checkRecovery}, with the people and keys of genesis. It identifies the signers, but is no reason to trust
 * the restore, because keys may have been revoked or added since.
 */
export function checkRecoveryByGenesis(
  signed: JointEnvelope,
  { genesis, clusterId }: { readonly genesis: Genesis; readonly clusterId: Hex32 },
  verify: Verify,
): RecoveryCheck {
  const governed = governedBy(genesis)
  return checkRecovery({
    signed,
    clusterId,
    governed,
    verify,
    minimum: genesis.floor,
    coolOffMs: durationMs(genesis.coolOff),
    keyOf: (keyId) => {
      const key = governed.key(keyId)
      return key && { key, registeredAt: 0, acknowledged: true }
    },
  })
}

/**
 * The path of the epoch number, set from the first restore on. A restored cluster keeps its people, keys and rules, and
 * starts a new log. Epoch 0 starts with genesis, and each later one with a signed restore document.
 */
export const epochPath: Path = '/sys/cluster/epoch'

/** The change id of a restore's own writes. Below feature level 11 an ordinary change can have it too. */
export const restoreId: Hex16 = '0'.repeat(32)

/** The id that requests the proof of a restore's own writes, even if an ordinary change has {@link restoreId}. */
export const restoreProofId = 'restore'

/** Returns the name of the cluster's audit log, which is also the name of its signing keys. */
export function logOriginName(
  { name }: Pick<Genesis, 'name'>,
  clusterId: Hex32,
  epoch = 0,
): string {
  const founded = `${name}/${clusterId}`
  return epoch === 0 ? founded : `${founded}/epoch/${epoch}`
}

/** More revisions than any cluster writes between a backup and a disaster. */
const revisionsApart = 1_000_000_000

/**
 * Returns the log index at which an epoch restored from this revision starts. The gap ensures that the revisions of
 * lost writes, which clients may have seen, are never reused.
 */
export function beginningAfter(revision: Revision): Revision {
  return epochStartIndex(revision) + revisionsApart
}

/** More revisions than all restores of a cluster will skip. */
const drillsApart = 1000 * revisionsApart

/**
 * A drill (a rehearsed restore) starts at an index that no real restore reaches. Each proposal asserts its epoch's
 * index, so one signed in a drill is stale in production, even after a later restore from the same backup.
 */
export function beginningFor(body: Pick<RecoverBody, 'revision' | 'reason'>): Revision {
  return beginningAfter(body.revision) + (isDrill(body) ? drillsApart : 0)
}

/** False for drills made by older builds, which start at the same index as a real restore. */
export function isInDrill(revision: Revision): boolean {
  return revision >= drillsApart
}

/** Reports whether a proposal asserts a drill's epoch. It and its decisions then do not count in production. */
export function isOfDrill({ asserts }: Pick<ProposeBody, 'asserts'>): boolean {
  return (
    asserts?.some(({ path, modRevision }) => path === epochPath && isInDrill(modRevision)) === true
  )
}

/** Returns the log index at which this revision's epoch started, which is 0 for the first epoch. */
export function epochStartIndex(revision: Revision): Revision {
  return Math.floor(revision / revisionsApart) * revisionsApart
}

/**
 * What the signers of a restore state about the old cluster. `gone`: an operator has confirmed that it is gone.
 * `silent`: none of its nodes answered when the restore was prepared. `lives`: it still runs, and this is a drill.
 */
export type OldCluster = 'gone' | 'silent' | 'lives'

const statements: Readonly<Record<OldCluster, string>> = {
  gone: ' [The old cluster is gone.]',
  silent: ' [No node of the old cluster answered.]',
  lives: ' [A drill: the old cluster lives on.]',
}

/** Appends the statement to the reason, so that signers see it even with older builds. */
export function stateOldCluster(reason: string, old: OldCluster): string {
  return `${reason}${statements[old]}`
}

/** `old` is null if the document has no statement, as with older builds. */
export function readOldCluster(text: string): {
  readonly reason: string
  readonly old: OldCluster | null
} {
  // This text anywhere in the reason would make a signer think that the restore is a drill, so it counts as one.
  if (text.includes(statements.lives.trim())) {
    return { reason: text.replace(statements.lives, ''), old: 'lives' }
  }
  for (const old of ['gone', 'silent'] as const) {
    const statement = statements[old]
    if (text.endsWith(statement)) return { reason: text.slice(0, -statement.length), old }
  }
  return { reason: text, old: null }
}

export function isDrill({ reason }: Pick<RecoverBody, 'reason'>): boolean {
  return readOldCluster(reason).old === 'lives'
}

const drillPrefix = 'drill:'

/** The name that an operator configures to trust a restore. A prefix keeps a drill's name out of production. */
export function restoreName(signed: JointEnvelope, body: RecoverBody): string {
  return `${isDrill(body) ? drillPrefix : ''}${messageDigest(signed.type, signed.body)}`
}

export function isDrillName(name: string): boolean {
  return name.startsWith(drillPrefix)
}

export function isRestoreName(text: unknown): text is string {
  return typeof text === 'string' && /^(drill:)?[0-9a-f]{64}$/.test(text)
}

export const restoreNameForm = '64 hex digits, as `countersign restore finish` prints them'
