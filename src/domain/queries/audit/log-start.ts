/**
 * Builds the initial state machine of an audit log that does not begin with genesis. The state's records are attached
 * to the first leaves, which contain the Merkle root of those records.
 */
import {
  decodeRecovery,
  checkRecoveryByGenesis,
  restoreName,
  type Genesis,
  type Hex32,
  type Id,
} from '../../../core/approval/index.js'
import {
  appendLeaf,
  emptyFrontier,
  encodeLeaf,
  leafHash,
  listPartDigests,
  type LeafDraft,
} from '../../../core/audit/index.js'
import { CountersignError } from '../../../base/errors.js'
import {
  detachedDigest,
  encodeCanonical,
  fromBase64,
  jointToJson,
  toHex,
  type JointEnvelope,
  type Verify,
} from '../../../core/signing/index.js'
import { epochLeaves } from '../../../core/state-machine/epoch/begin-epoch.js'
import { restoreMachine, type Machine } from '../machine.js'
import {
  epochRowId,
  treeRowId,
  type EpochRow,
  type MetaRow,
  type TreeRow,
} from '../../../core/state-machine/state/records.js'
import { draftStartLeaf, initialStateLeaves } from '../../../core/state-machine/audit/leaves.js'
import {
  differenceIn,
  type ReplayDifference,
  type ReadLeaf,
  type UncheckedEntry,
} from './entry-replay.js'
import { recordsInParts } from '../../../core/state-machine/audit/read-state-parts.js'

export type InitialMachine =
  | { readonly kind: 'ok'; readonly machine: Machine; readonly records: number }
  | ({ readonly kind: 'differs' } & ReplayDifference)
  /** The state is not available. */
  | UncheckedEntry

interface Options {
  readonly genesis: Genesis
  readonly clusterId: Hex32
  readonly verify: Verify
  /** Looks up a detached part by digest. Returns undefined if it is not available. */
  readonly part: (digest: string) => Uint8Array | undefined
}

/**
 * Builds the machine of a cluster that was upgraded to have an audit log. For the initial state, the nodes of that time
 * must be trusted; everything after it can be verified. `leaves` are those of the log's first entry.
 */
export function upgradedMachine(options: Options, leaves: readonly ReadLeaf[]): InitialMachine {
  const { ri = 0, rt = 0, ts = 0, type } = leaves[0]?.fields ?? {}
  if (type !== 'log_start' || ri === 0)
    return differs(0, 'the log does not begin with the state from before it')
  const start = draftStartLeaf({ ri, rt, ts }, { clusterId: options.clusterId, index: ri })
  return machineFromParts(options, leaves, {
    appliedIndex: ri,
    logTime: ts,
    missing: 'the state from before the log',
    draft: (parts) => [start, ...initialStateLeaves(start, parts.map(detachedDigest))],
  })
}

/** The restore that began an epoch, as its log records it. */
export interface EpochStart {
  readonly epoch: number
  /** The name that an operator passes to a verifier to trust this restore. */
  readonly name: string
  /** The signers, verified against genesis. Null if genesis does not know enough of them. */
  readonly signers: readonly Id[] | null
}

/** Builds the machine of a restored cluster from its signed state. `leaves` are those of the log's first entry. */
export function epochMachine(
  options: Options,
  leaves: readonly ReadLeaf[],
): InitialMachine & { readonly start?: EpochStart } {
  const signed = signedIn(leaves[0])
  const decoded = signed && decodeRecovery(signed)
  if (signed === null || decoded?.kind !== 'ok') {
    return differs(0, 'the epoch does not begin with a signed restore')
  }
  const { body } = decoded
  const initial = machineFromParts(options, leaves, {
    appliedIndex: body.index,
    logTime: body.logTime,
    post: body.post,
    missing: 'the state with which the epoch begins',
    epoch: { signed: jointToJson(signed) },
    draft: (parts) => epochLeaves(signed, body, parts),
  })
  if (initial.kind !== 'ok') return initial
  const recovery = checkRecoveryByGenesis(signed, options, options.verify)
  const signers = recovery.kind === 'ok' ? recovery.signers : null
  return { ...initial, start: { epoch: body.epoch, name: restoreName(signed, body), signers } }
}

interface Beginning extends Pick<MetaRow, 'appliedIndex' | 'logTime'> {
  /** A description of the parts, for the message that one is not available. */
  readonly missing: string
  /** The state root that people have signed. */
  readonly post?: Hex32
  readonly epoch?: EpochRow
  /** Drafts the leaves that the log must begin with. */
  readonly draft: (parts: readonly Uint8Array[]) => readonly LeafDraft[]
}

/** Builds the machine from the records attached to these leaves, and checks that it would begin with them. */
function machineFromParts(
  { genesis, clusterId, part }: Options,
  leaves: readonly ReadLeaf[],
  { appliedIndex, logTime, missing, post, epoch, draft }: Beginning,
): InitialMachine {
  const entry = leaves.map(({ bytes }) => bytes)
  const parts = leaves.flatMap(({ fields }) => listPartDigests(fields.body)).map(part)
  if (!parts.every((each) => each !== undefined)) {
    return { kind: 'unchecked', index: 0, why: `${missing} is not available`, entry }
  }
  const records = recordsInParts(parts)
  if (records === null) return differs(0, 'the state stored with it cannot be read')
  const meta: MetaRow = { appliedIndex, logTime, lastTickIndex: 0, refusals: 0, noise: 0 }
  const machine = restored(genesis, clusterId, [
    ...records,
    ['meta/state', encodeCanonical({ ...meta })],
    [`tree/${treeRowId}`, encodeCanonical({ ...treeOf(entry) })],
    ...(epoch ? [[`epoch/${epochRowId}`, encodeCanonical({ ...epoch })] as const] : []),
  ])
  const facts = machine?.audit() ?? null
  if (machine === null || facts === null) return differs(0, 'the state stored with it is damaged')
  const root = toHex(facts.post)
  if (post !== undefined && post !== root)
    return differs(0, 'the restore was signed for a different state')
  const drafts = draft(parts)
  const place = { origin: facts.origin, post: root, n: drafts.length }
  const made = drafts.map((each, k) => ({ bytes: encodeLeaf(each, { ...place, k }), parts: [] }))
  const difference = differenceIn(leaves, made)
  if (difference !== null) return { kind: 'differs', ...difference }
  return { kind: 'ok', machine, records: records.length }
}

function treeOf(leaves: readonly Uint8Array[]): TreeRow {
  const { hashes } = leaves.map(leafHash).reduce(appendLeaf, emptyFrontier)
  return { size: leaves.length, frontier: hashes.map(toHex), news: leaves.length }
}

/** Returns null if the records are not a valid state. */
function restored(...given: Parameters<typeof restoreMachine>): Machine | null {
  try {
    return restoreMachine(...given)
  } catch (thrown) {
    if (thrown instanceof CountersignError && thrown.code === 'STORE_DAMAGED') return null
    throw thrown
  }
}

export function differs(index: number, why: string): Extract<InitialMachine, { kind: 'differs' }> {
  return { kind: 'differs', index, why }
}

function signedIn(first: ReadLeaf | undefined): JointEnvelope | null {
  const { cmd, cmdType } = first?.fields.body ?? {}
  const body = typeof cmd === 'string' ? fromBase64(cmd) : null
  if (first === undefined || body === null || typeof cmdType !== 'string') return null
  const signatures = first.fields.sigs.flatMap(({ keyId, sig }) => {
    const signature = fromBase64(sig)
    return signature === null ? [] : [{ keyId, signature }]
  })
  return { type: cmdType, body, signatures }
}
