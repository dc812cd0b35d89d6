/** The document with which an epoch begins, type `recover`: what is gone on from, and with which nodes. */
import { refusal, type Refusal } from '../base/errors.js'
import {
  decodeCanonical,
  decodePersonKey,
  messageDigest,
  pae,
  payloadType,
  type JointEnvelope,
  type Verify,
} from '../signing/index.js'
import { node } from './documents/node.js'
import { durationMs } from './forms/duration.js'
import { by, hex32, integer, invalid, object, required, setOf, text } from './forms/shape.js'
import { governedBy, type Governed } from './governed.js'
import { limits } from './limits.js'
import { whyNotEntitled, type ApproverKey } from './rules/approvals.js'
import { effectiveRules } from './rules/effective.js'
import { evaluateQuorum, type Floor } from './rules/quorum.js'
import type { Genesis, GenesisNode } from './documents/types.js'
import type { Hex16, Hex32, Id, Ms, Path, ProposeBody, Revision } from './types.js'

export interface RecoverBody {
  readonly v: 1
  readonly clusterId: Hex32
  /** 1 for the first restore. */
  readonly epoch: number
  /** The audit log that ends, and the tree of it that is gone on from. */
  readonly origin: string
  readonly size: number
  readonly root: Hex32
  /** Where that stands: what came later is lost. */
  readonly revision: Revision
  readonly logTime: Ms
  /** Place of the beginning in the log. */
  readonly index: Revision
  readonly term: number
  readonly featureLevel: number
  /** Of all that the new epoch begins with: the root of its state. */
  readonly post: Hex32
  /** By id. Nobody else is a node from then on. */
  readonly nodes: readonly GenesisNode[]
  readonly reason: string
  /** When it was written, by the clock of whoever did. */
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
    // Drills of earlier builds begin where a real restore does.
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

/** Says nothing about who has signed it. */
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
  /** As it stood at the end of the last epoch; undefined for one that nobody has. */
  readonly keyOf: (keyId: Hex32) => ApproverKey | undefined
  readonly floor: Floor
  readonly coolOffMs: number
  readonly verify: Verify
}

export type RecoveryCheck =
  | { readonly kind: 'ok'; readonly body: RecoverBody; readonly signers: readonly Id[] }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

/**
 * Whether enough people stand behind a new epoch: as many as the floor for `/sys/` asks for, each of whom could
 * approve a change of the nodes. Rules of policies ask for nothing more here: on the day of a disaster those whom
 * they name may not be there, and the floor is what nobody can take away.
 */
export function checkRecovery(input: RecoveryInput): RecoveryCheck {
  const { signed, clusterId, governed, floor, keyOf, coolOffMs, verify } = input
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
    // One whom nobody knows proves nothing, and spoils nothing.
    if (key === undefined || person === undefined) continue
    const publicKey = decodePersonKey(key.key)
    if (publicKey.kind === 'refused' || !verify(publicKey.publicKey, message, signature)) {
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
    floorNeed: floor.sys,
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
 * The same with the people and keys of genesis. It tells who signed, and is no reason to believe the restore:
 * these keys may have been revoked since, and others may have come.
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
    floor: genesis.floor,
    coolOffMs: durationMs(genesis.coolOff),
    keyOf: (keyId) => {
      const key = governed.key(keyId)
      return key && { key, registeredAt: 0, acknowledged: true }
    },
  })
}

/**
 * Where the number of the epoch stands in the config tree, from the first restore on. A restored cluster goes on
 * with the people, keys and rules that it had, and with another log. Epoch 0 begins with genesis, each later one
 * with a document that people have signed.
 */
export const epochPath: Path = '/sys/cluster/epoch'

/**
 * The change id of the values that a restore wrote itself. Below feature level 11 an ordinary change can have
 * it too, so this id alone never says that something is a restore.
 */
export const restoreId: Hex16 = '0'.repeat(32)

/** Asks for the proof of what a restore wrote itself, where an ordinary change has {@link restoreId}. */
export const restoreProofId = 'restore'

/** The name of the cluster's audit log, and of the keys that sign for it. */
export function originOf({ name }: Pick<Genesis, 'name'>, clusterId: Hex32, epoch = 0): string {
  const founded = `${name}/${clusterId}`
  return epoch === 0 ? founded : `${founded}/epoch/${epoch}`
}

/** More than any cluster writes between a backup and a disaster. */
const revisionsApart = 1_000_000_000

/**
 * The log index at which an epoch begins that goes on from this revision. What was written since and is lost
 * had revisions in between, and somebody may know them: none of them ever names something else.
 */
export function beginningAfter(revision: Revision): Revision {
  return beginningOf(revision) + revisionsApart
}

/** More than the restores of any cluster add up to. */
const drillsApart = 1000 * revisionsApart

/**
 * A drill begins at an index that no real restore reaches. Each proposal asserts the index of its epoch, so one
 * that was signed in a drill is stale in production, and also after a later restore from the same backup.
 */
export function beginningFor(body: Pick<RecoverBody, 'revision' | 'reason'>): Revision {
  return beginningAfter(body.revision) + (isDrill(body) ? drillsApart : 0)
}

/** False in drills of builds that began them where a real restore begins. */
export function isInDrill(revision: Revision): boolean {
  return revision >= drillsApart
}

/** Whether a proposal asserts the epoch of a drill. Then neither it nor a decision on it counts in production. */
export function isOfDrill({ asserts }: Pick<ProposeBody, 'asserts'>): boolean {
  return (
    asserts?.some(({ path, modRevision }) => path === epochPath && isInDrill(modRevision)) === true
  )
}

/** The log index at which the epoch of this revision began; 0 in the first one. */
export function beginningOf(revision: Revision): Revision {
  return Math.floor(revision / revisionsApart) * revisionsApart
}

/**
 * What the people who sign a restore say about the cluster that it goes on from. `gone`: somebody has made sure.
 * `silent`: none of its nodes answered whoever prepared the restore. `lives`: this is a drill beside it.
 */
export type OldCluster = 'gone' | 'silent' | 'lives'

const statements: Readonly<Record<OldCluster, string>> = {
  gone: ' [The old cluster is gone.]',
  silent: ' [No node of the old cluster answered.]',
  lives: ' [A drill: the old cluster lives on.]',
}

/** It stands at the end of the reason, where everybody reads it, also builds that know no more than that. */
export function stateOldCluster(reason: string, old: OldCluster): string {
  return `${reason}${statements[old]}`
}

/** `old` is null in a document that says nothing about it, as those of earlier builds. */
export function readOldCluster(text: string): {
  readonly reason: string
  readonly old: OldCluster | null
} {
  // A signer who reads these words anywhere in the reason believes that it is a drill, so it is one.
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

/**
 * What the operator of a verifier writes down to believe this restore: the digest of the whole document. The name
 * of a drill says that it is one, so that nobody adds it to production by mistake.
 */
export function restoreName(signed: JointEnvelope, body: RecoverBody): string {
  return `${isDrill(body) ? drillPrefix : ''}${messageDigest(signed.type, signed.body)}`
}

export function isDrillName(name: string): boolean {
  return name.startsWith(drillPrefix)
}

export function isRestoreName(text: unknown): text is string {
  return typeof text === 'string' && /^(drill:)?[0-9a-f]{64}$/.test(text)
}

/** For messages about a text that is no such name. */
export const restoreNameForm = '64 hex digits, as `countersign restore finish` prints them'
