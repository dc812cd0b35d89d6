/**
 * Starts a new epoch (the period from one restore to the next) from a state's records, to create the nodes of a
 * restored cluster. No log entry does this, so no node or message can trigger it.
 */
import { clockPath, featureLevelPath, features, predates } from '../../approval/bodies/features.js'
import type { Genesis, GenesisNode } from '../../approval/documents/types.js'
import {
  beginningFor,
  checkRecovery,
  epochPath,
  type RecoverBody,
} from '../../approval/recovery.js'
import type { Hex32, Ms, Op } from '../../approval/types.js'
import type { LeafDraft } from '../../audit/leaf.js'
import { CountersignError, refusal } from '../../../base/errors.js'
import { approvalText } from '../../../base/refusals/approval-texts.js'
import { toBase64, toHex } from '../../signing/base64.js'
import {
  detachedDigest,
  jointToJson,
  messageDigest,
  type JointEnvelope,
} from '../../signing/envelope.js'
import { asJson, compareCodeUnits } from '../../signing/json.js'
import type { Verify } from '../../signing/verify.js'
import { applyGovernanceOps } from '../activation.js'
import {
  ChangeReader,
  deriveConstants,
  type ApplyContext,
  type ClusterConstants,
} from '../apply-context.js'
import {
  countStart,
  computeTreeRoot,
  seal,
  draftStartLeaf,
  initialStateLeaves,
  type Leaf,
} from '../audit/leaves.js'
import { logOriginOf } from '../audit/log-keys.js'
import { encodeStateParts } from '../audit/state-parts.js'
import { write, checkAuthority } from '../authority.js'
import { transition } from '../lifecycle.js'
import { approverKey } from '../counted-approvals.js'
import { rollBack } from '../rollback/roll-back.js'
import { setBack } from '../set-log-time.js'
import { epochRowId } from '../state/records.js'
import { stateFrom } from '../state/restore.js'
import type { State } from '../state/state.js'
import type { Table } from '../state/table.js'

export interface EndedState {
  readonly genesis: Genesis
  readonly clusterId: Hex32
  /** All records of the state, in any order. */
  readonly records: Iterable<readonly [key: string, value: Uint8Array]>
}

export interface EpochRequest {
  /** Sorted by id. */
  readonly nodes: readonly GenesisNode[]
  readonly reason: string
  /** Higher than any term that the old nodes can have reached. */
  readonly term: number
  readonly at: Ms
  /** The current time, if log time was ahead of it. Otherwise the new cluster continues from log time. */
  readonly logTime?: Ms
}

export interface BegunEpoch {
  readonly body: RecoverBody
  readonly signers: readonly string[]
  /** All records of the new state. */
  readonly records: readonly (readonly [key: string, value: Uint8Array])[]
  readonly stateDigest: Hex32
  /** The first leaves of the new audit log. */
  readonly leaves: readonly Leaf[]
}

/** Returns the body that people must sign. Throws FEATURE_LEVEL, NODE_ID_USED or STORE_DAMAGED. */
export function planEpoch(ended: EndedState, request: EpochRequest): RecoverBody {
  const constants = deriveConstants(ended.genesis, ended.clusterId)
  const state = auditedState(ended)
  const used = request.nodes.find(({ id }) => state.nodes.has(id))
  if (used !== undefined) {
    const message = approvalText.nodeIdUsed({ node: used.id })
    throw new CountersignError('NODE_ID_USED', message, { details: { node: used.id } })
  }
  const { tree, epoch, stored } = state
  const { appliedIndex: revision } = stored
  const logTime = Math.min(stored.logTime, request.logTime ?? stored.logTime)
  const levelNeeded = logTime < stored.logTime ? features.clockReset : features.epochs
  const beginning = {
    epoch: epoch + 1,
    index: beginningFor({ revision, reason: request.reason }),
    term: request.term,
    featureLevel: Math.max(state.governance.featureLevel, levelNeeded),
    nodes: request.nodes,
    logTime,
  }
  const before = {
    origin: logOriginOf(constants, state),
    size: tree.size,
    root: toHex(computeTreeRoot(tree)),
  }
  const post = commitRestore(constants, state, beginning)
  const { reason, at } = request
  const { clusterId } = constants
  return { v: 1, clusterId, ...before, revision, ...beginning, post, reason, at }
}

/**
 * Starts the epoch. Throws what {@link checkRecovery} refuses, and CONTENT_MISMATCH if the restore was signed for
 * another state.
 */
export function beginEpoch(ended: EndedState, signed: JointEnvelope, verify: Verify): BegunEpoch {
  const constants = deriveConstants(ended.genesis, ended.clusterId)
  const state = auditedState(ended)
  const recovery = checkRecovery({
    signed,
    verify,
    clusterId: constants.clusterId,
    coolOffMs: constants.coolOffMs,
    governed: state.governance,
    minimum: constants.genesis.floor,
    keyOf: (keyId) => approverKey(state, keyId),
  })
  if (recovery.kind === 'refused') throw CountersignError.fromRefusal(recovery.refusal)
  const { body, signers } = recovery
  const isThis =
    body.origin === logOriginOf(constants, state) &&
    body.size === state.tree.size &&
    body.root === toHex(computeTreeRoot(state.tree)) &&
    body.revision === state.stored.appliedIndex &&
    // The signers' keys have aged up to this time, so a later one would end their cool-off.
    body.logTime <= state.stored.logTime
  if (!isThis || commitRestore(constants, state, body) !== body.post) {
    const message = 'The restore was signed for a different state than the one here.'
    throw new CountersignError('CONTENT_MISMATCH', message)
  }
  const parts = encodeStateParts(state)
  state.journal.begin()
  state.epochs.put(epochRowId, { signed: jointToJson(signed) })
  const leaves = seal(state, epochLeaves(signed, body, parts), {
    origin: logOriginOf(constants, state),
    parts: [[], ...parts.map((part) => [part])],
  })
  state.journal.commit()
  const records = state.tables().flatMap((table) => [...table.records()])
  return { body, signers, records, stateDigest: state.journal.digest.hex(), leaves }
}

function auditedState({ records }: EndedState): State {
  const state = stateFrom(records)
  if (state.isAudited) return state
  const message = 'A restore needs the audit log (feature level 3), and this cluster has none.'
  throw new CountersignError('FEATURE_LEVEL', message)
}

/** Applies the restore in a transaction, and returns the root of the resulting state. */
function commitRestore(
  constants: ClusterConstants,
  state: State,
  beginning: Parameters<typeof applyRestore>[2],
): Hex32 {
  state.journal.begin()
  applyRestore(constants, state, beginning)
  countStart(state)
  state.journal.commit()
  return toHex(state.map.root())
}

interface Beginning {
  readonly epoch: number
  readonly index: number
  readonly term: number
  readonly featureLevel: number
  readonly nodes: readonly GenesisNode[]
  /** Earlier than the old log time if that was ahead, which needs the feature `clockReset`. */
  readonly logTime: Ms
}

/** Settings that name the old nodes or sizes of the old audit log. */
const outdated = ['autopilot', 'auditFrom', 'cosignQuorum', 'isolated'].map(
  (field) => `/sys/cluster/${field}`,
)

/**
 * Turns the old state into that of the restored cluster. Decisions stay. Whatever refers to the old nodes or the old
 * audit log is removed. Open changes are closed, because later decisions about them may be lost. Call it inside a
 * journal transaction.
 */
function applyRestore(constants: ClusterConstants, state: State, beginning: Beginning): void {
  const { index, term } = beginning
  const context: ApplyContext = {
    constants,
    state,
    index,
    term,
    reader: new ChangeReader(state, constants),
    verify: () => false,
    events: [],
    activated: 0,
    isTick: false,
  }
  closeChanges(context)
  const isSetBack = beginning.logTime < state.logTime
  if (isSetBack) setBack(context, beginning.logTime)
  if (!predates(beginning, 'safeguards')) endRollouts(context)
  empty(state.subjects)
  empty(state.logKeys)
  empty(state.checkpoints)
  state.setTree({ size: 0, frontier: [], news: 0 })
  const clock = { action: 'put', path: clockPath, value: beginning.logTime } as const
  const ops = [...restoreOps(state, beginning), ...(isSetBack ? [clock] : [])]
  write(context, { kind: 'restore', ops })
  applyGovernanceOps(context, ops)
  state.setMeta({ appliedIndex: index, lastTickIndex: 0 })
}

function closeChanges(context: ApplyContext): void {
  const { state } = context
  const reason = refusal('EPOCH_ENDED', 'The cluster was restored while the change was open.')
  for (const changeId of [...state.changeIndex.open].sort(compareCodeUnits)) {
    const change = state.changes.get(changeId)
    if (change !== undefined) transition(context, change, 'VOIDED', { reason })
  }
}

/**
 * Rolls back unfinished rollouts. The restored state proves one value for each path, so it could prove neither a later
 * stage nor the value of the readers who still wait for it.
 */
function endRollouts(context: ApplyContext): void {
  const { state } = context
  const reason = refusal('EPOCH_ENDED', 'The cluster was restored before its last stage began.')
  for (const changeId of [...state.stageIndex.rollingOut].sort(compareCodeUnits)) {
    const change = state.changes.get(changeId)
    if (change === undefined) continue
    const abort = { kind: 'abort', change } as const
    if (checkAuthority(context, abort) === null) rollBack(context, abort, reason)
  }
}

function restoreOps(state: State, { epoch, featureLevel, nodes }: Beginning): readonly Op[] {
  const before = [...state.governance.nodes()].map(({ id }) => `/sys/nodes/${id}`)
  const gone = [...before.sort(compareCodeUnits), ...outdated].filter((path) =>
    state.entries.has(path),
  )
  return [
    ...gone.map((path): Op => ({ action: 'delete', path })),
    ...nodes.map((node): Op => {
      const value = asJson(node)
      return { action: 'put', path: `/sys/nodes/${node.id}`, value }
    }),
    { action: 'put', path: featureLevelPath, value: featureLevel },
    { action: 'put', path: epochPath, value: epoch },
  ]
}

function empty<Row extends object>(table: Table<Row>): void {
  for (const [id] of [...table.entries()]) table.delete(id)
}

/** An epoch's log begins with the signed restore and the whole state, so that it can be verified on its own. */
export function epochLeaves(
  signed: JointEnvelope,
  { epoch, origin, size, root, index, term, logTime, reason }: RecoverBody,
  parts: readonly Uint8Array[],
): readonly LeafDraft[] {
  const start = draftStartLeaf({ ri: index, rt: term, ts: logTime }, {})
  return [
    {
      ...start,
      type: 'epoch_start',
      cmdHash: messageDigest(signed.type, signed.body),
      sigs: signed.signatures.map(({ keyId, signature }) => ({ keyId, sig: toBase64(signature) })),
      body: {
        epoch,
        reason,
        before: { origin, size, root },
        cmd: toBase64(signed.body),
        cmdType: signed.type,
      },
    },
    ...initialStateLeaves(start, parts.map(detachedDigest)),
  ]
}
