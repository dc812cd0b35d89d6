/**
 * A new epoch, out of the records of a state and nothing else: no entry of a log brings it about, so no node
 * and no message can. Who calls this founds the nodes of a restored cluster.
 */
import {
  beginningFor,
  checkRecovery,
  clockPath,
  epochPath,
  featureLevelPath,
  features,
  hasFeature,
  restoreId,
  type Genesis,
  type GenesisNode,
  type Hex32,
  type Ms,
  type Op,
  type RecoverBody,
} from '../../approval/index.js'
import type { LeafDraft } from '../../audit/index.js'
import { CountersignError, refusal } from '../../base/errors.js'
import {
  compareCodeUnits,
  detachedDigest,
  jointToJson,
  messageDigest,
  toBase64,
  toHex,
  type JointEnvelope,
  type Json,
  type Verify,
} from '../../signing/index.js'
import { applyGovernanceOps } from '../activation.js'
import {
  ChangeReader,
  constantsOf,
  type ApplyContext,
  type ClusterConstants,
} from '../apply-context.js'
import { countStart, rootIn, seal, startOf, stoodLeaves, type Leaf } from '../audit/leaves.js'
import { logOriginOf } from '../audit/log-keys.js'
import { statePartsOf } from '../audit/state-parts.js'
import { transition } from '../lifecycle.js'
import { approverKey } from '../counted-approvals.js'
import { findRollback, rollBack } from '../rollback/roll-back.js'
import { setBack } from '../set-log-time.js'
import { contentAfter, writeOp } from '../state/config-tree.js'
import { epochRowId } from '../state/records.js'
import { stateFrom } from '../state/restore.js'
import type { State } from '../state/state.js'
import type { Table } from '../state/table.js'

/** What is gone on from. */
export interface EndedState {
  readonly genesis: Genesis
  readonly clusterId: Hex32
  /** Of the whole state, in any order. */
  readonly records: Iterable<readonly [key: string, value: Uint8Array]>
}

export interface EpochWish {
  /** By id. */
  readonly nodes: readonly GenesisNode[]
  readonly reason: string
  /** Above any that the old nodes can have come to. */
  readonly term: number
  readonly at: Ms
  /** What time it is, where log time was ahead; else the new cluster goes on from log time. */
  readonly logTime?: Ms
}

export interface BegunEpoch {
  readonly body: RecoverBody
  /** People who stand behind it. */
  readonly signers: readonly string[]
  /** Of the whole state. */
  readonly records: readonly (readonly [key: string, value: Uint8Array])[]
  readonly stateDigest: Hex32
  /** With which its audit log begins. */
  readonly leaves: readonly Leaf[]
}

/** What people have to sign. Throws FEATURE_LEVEL, NODE_ID_USED, STORE_DAMAGED. */
export function planEpoch(ended: EndedState, wish: EpochWish): RecoverBody {
  const constants = constantsOf(ended.genesis, ended.clusterId)
  const state = auditedState(ended)
  const used = wish.nodes.find(({ id }) => state.nodes.has(id))
  if (used !== undefined) {
    const message = `The node id ${used.id} was used before; ids are used once.`
    throw new CountersignError('NODE_ID_USED', message, { details: { node: used.id } })
  }
  const { tree, epoch, stored } = state
  const { appliedIndex: revision } = stored
  const logTime = Math.min(stored.logTime, wish.logTime ?? stored.logTime)
  const levelNeeded = logTime < stored.logTime ? features.clockReset : features.epochs
  const beginning = {
    epoch: epoch + 1,
    index: beginningFor({ revision, reason: wish.reason }),
    term: wish.term,
    featureLevel: Math.max(state.governance.featureLevel, levelNeeded),
    nodes: wish.nodes,
    logTime,
  }
  const before = {
    origin: logOriginOf(constants, state),
    size: tree.size,
    root: toHex(rootIn(tree)),
  }
  const post = begunAnew(constants, state, beginning)
  const { reason, at } = wish
  const { clusterId } = constants
  return { v: 1, clusterId, ...before, revision, ...beginning, post, reason, at }
}

/** Throws what {@link checkRecovery} refuses, and CONTENT_MISMATCH when it was signed for another state. */
export function beginEpoch(ended: EndedState, signed: JointEnvelope, verify: Verify): BegunEpoch {
  const constants = constantsOf(ended.genesis, ended.clusterId)
  const state = auditedState(ended)
  const recovery = checkRecovery({
    signed,
    verify,
    clusterId: constants.clusterId,
    coolOffMs: constants.coolOffMs,
    governed: state.governance,
    floor: constants.genesis.floor,
    keyOf: (keyId) => approverKey(state, keyId),
  })
  if (recovery.kind === 'refused') throw CountersignError.fromRefusal(recovery.refusal)
  const { body, signers } = recovery
  const isThis =
    body.origin === logOriginOf(constants, state) &&
    body.size === state.tree.size &&
    body.root === toHex(rootIn(state.tree)) &&
    body.revision === state.stored.appliedIndex
  if (!isThis || begunAnew(constants, state, body) !== body.post) {
    const message = 'The restore was signed for a different state than the one here.'
    throw new CountersignError('CONTENT_MISMATCH', message)
  }
  const parts = statePartsOf(state)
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

/** The root of the state after it. */
function begunAnew(
  constants: ClusterConstants,
  state: State,
  beginning: Parameters<typeof beginAnew>[2],
): Hex32 {
  state.journal.begin()
  beginAnew(constants, state, beginning)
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
  /** Where the old cluster was ahead, people sign an earlier one (feature level 9). */
  readonly logTime: Ms
}

/** Names of nodes that are none any more, and sizes of a log that has ended. */
const outdated = ['autopilot', 'auditFrom', 'cosignQuorum', 'isolated'].map(
  (field) => `/sys/cluster/${field}`,
)

/**
 * The state that a restored cluster begins with, made of the one that it goes on from. What people have
 * decided stays. What spoke about the old nodes or the old audit log goes, and what was open is closed:
 * nobody knows what was said about it since. Within a draft of the state.
 */
function beginAnew(constants: ClusterConstants, state: State, beginning: Beginning): void {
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
  if (hasFeature(beginning, 'safeguards')) endRollouts(context)
  empty(state.subjects)
  empty(state.logKeys)
  empty(state.checkpoints)
  state.setTree({ size: 0, frontier: [], news: 0 })
  const clock = { action: 'put', path: clockPath, value: beginning.logTime } as const
  const ops = [...opsOf(state, beginning), ...(isSetBack ? [clock] : [])]
  for (const op of ops) {
    const written = { content: contentAfter(op, new Map()), index, at: state.logTime }
    writeOp(state, op, { ...written, changeId: restoreId })
  }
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
 * Rolls back what has not reached everybody. The restored state proves one value for each path, so it could prove
 * neither a later stage nor the value of the readers who still wait for it.
 */
function endRollouts(context: ApplyContext): void {
  const { state } = context
  const reason = refusal('EPOCH_ENDED', 'The cluster was restored before its last stage began.')
  for (const changeId of [...state.stageIndex.goingOut].sort(compareCodeUnits)) {
    const change = state.changes.get(changeId)
    if (change === undefined) continue
    const found = findRollback(context, change)
    if (found.kind === 'open') rollBack(context, change, found.rollback, [], reason)
  }
}

function opsOf(state: State, { epoch, featureLevel, nodes }: Beginning): readonly Op[] {
  const before = [...state.governance.nodes()].map(({ id }) => `/sys/nodes/${id}`)
  const gone = [...before.sort(compareCodeUnits), ...outdated].filter((path) =>
    state.entries.has(path),
  )
  return [
    ...gone.map((path): Op => ({ action: 'delete', path })),
    ...nodes.map((node): Op => {
      const value = node as unknown as Json
      return { action: 'put', path: `/sys/nodes/${node.id}`, value }
    }),
    { action: 'put', path: featureLevelPath, value: featureLevel },
    { action: 'put', path: epochPath, value: epoch },
  ]
}

function empty<Row extends object>(table: Table<Row>): void {
  for (const [id] of [...table.entries()]) table.delete(id)
}

/**
 * The leaves with which the log of an epoch begins: the signed document, and the whole state beside them, so
 * that whoever has this log alone can check everything in it.
 */
export function epochLeaves(
  signed: JointEnvelope,
  { epoch, origin, size, root, index, term, logTime, reason }: RecoverBody,
  parts: readonly Uint8Array[],
): readonly LeafDraft[] {
  const start = startOf({ ri: index, rt: term, ts: logTime }, {})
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
    ...stoodLeaves(start, parts.map(detachedDigest)),
  ]
}
