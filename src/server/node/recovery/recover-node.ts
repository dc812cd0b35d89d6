/** Recovers log, snapshot and state, and completes what a crash left unfinished before Raft sees any of it. */
import { featureLevelMax, requireKnownLevel, type Genesis } from '../../../core/approval/index.js'
import {
  decodeConfiguration,
  initialSnapshot,
  logIndex,
  term,
  type ConfigurationInForce,
  type Entry,
  type RaftOptions,
  type SnapshotMeta,
} from '../../../core/raft/index.js'
import { partsInLeaf } from '../../../core/audit/index.js'
import { verifyStrict } from '../../../core/signing/index.js'
import { restoreMachine, type Machine } from '../../../domain/queries/index.js'
import type { BegunEpoch } from '../../../core/state-machine/index.js'
import type {
  AuditLeaf,
  AuditLogStore,
  StoredEpochStart,
  LogStore,
  OpenedStores,
  RecoveredLog,
  SnapshotStore,
  StateStore,
} from '../../storage/index.js'
import { decodeCommand } from '../../../wire/index.js'
import { metaOf, type AppliedSince } from '../snapshots/snapshot-maker.js'
import { recoverState } from './recover-state.js'

export interface RecoveredNode {
  readonly machine: Machine
  /** Why the stored state was discarded; null if it was used, or there was none. */
  readonly rebuilt: string | null
  /** Why the stored audit log was set aside; null if it was kept. */
  readonly setAside: string | null
  /** The committed Raft configuration at the applied index. */
  readonly configuration: ConfigurationInForce
  /** Entries and bytes applied since the newest snapshot, as far as the log still holds them. */
  readonly appliedBefore: AppliedSince
  readonly raft: Pick<
    RaftOptions,
    'snapshot' | 'anchor' | 'hardState' | 'entries' | 'readEntry' | 'applied'
  >
}

interface GenesisNodes {
  readonly nodes: readonly { readonly id: string; readonly role: 'voter' | 'learner' }[]
}

/** Throws STORE_DAMAGED if the snapshot before the log is unusable, and VERSION_UNKNOWN. */
export async function recoverNode(options: {
  readonly genesis: Genesis
  readonly clusterId: string
  readonly logStore: LogStore
  readonly recovered: RecoveredLog
  readonly stateStore: StateStore
  readonly auditLog: AuditLogStore
  readonly snapshotStore: SnapshotStore
}): Promise<RecoveredNode> {
  const { genesis, clusterId, logStore, stateStore, auditLog, snapshotStore } = options
  const latest = snapshotStore.latest()
  const snapshot = latest === null ? genesisSnapshotOf(genesis) : metaOf(latest)
  const log = await finishInstall(options.recovered, snapshot, logStore)
  const { machine, appliedIndex, rebuilt, setAside } = await recoverState({
    genesis,
    clusterId,
    stateStore,
    auditLog,
    snapshotStore,
    firstIndex: log.anchor.index + 1,
    lastIndex: log.entries.at(-1)?.index ?? log.anchor.index,
  })
  requireKnownLevel(machine.status().featureLevel)
  const { anchor, hardState, entries } = log
  return {
    machine,
    rebuilt,
    setAside,
    configuration: configurationAt(appliedIndex, snapshot, entries),
    appliedBefore: appliedSince(snapshot, appliedIndex, entries),
    raft: {
      snapshot,
      anchor,
      hardState,
      entries,
      applied: logIndex(appliedIndex),
      readEntry: logStore.entryAt.bind(logStore),
    },
  }
}

/** Returns genesis as the snapshot at index 0. */
export function genesisSnapshotOf({ nodes }: GenesisNodes): SnapshotMeta {
  const ids = (role: 'voter' | 'learner'): readonly string[] =>
    nodes.filter((node) => node.role === role).map(({ id }) => id)
  return initialSnapshot(ids('voter'), ids('learner'))
}

/**
 * Completes the install of a peer's snapshot, if the process stopped after storing it and before cutting the log. This
 * is safe under any leader, because a snapshot holds only committed state.
 */
async function finishInstall(
  recovered: RecoveredLog,
  snapshot: SnapshotMeta,
  logStore: LogStore,
): Promise<RecoveredLog> {
  if (holds(recovered, snapshot)) return recovered
  const before = recovered.hardState
  const raised = snapshot.term > before.term
  const hardState = {
    term: raised ? snapshot.term : before.term,
    votedFor: raised ? null : before.votedFor,
    commit: logIndex(Math.max(before.commit, snapshot.index)),
  }
  await logStore.write({
    install: snapshot,
    purgeTo: null,
    hardState,
    truncateAfter: null,
    entries: [],
  })
  const anchor = { index: snapshot.index, term: snapshot.term }
  return { ...recovered, hardState, anchor, entries: [] }
}

function holds({ anchor, entries }: RecoveredLog, { index, term: at }: SnapshotMeta): boolean {
  if (index <= anchor.index) return true
  return entries[index - anchor.index - 1]?.term === at
}

function appliedSince(
  snapshot: SnapshotMeta,
  appliedIndex: number,
  entries: readonly Entry[],
): AppliedSince {
  let bytes = 0
  for (const { index, payload } of entries) {
    if (index > snapshot.index && index <= appliedIndex) bytes += payload.byteLength
  }
  return { entries: Math.max(0, appliedIndex - snapshot.index), bytes }
}

/** Returns the latest configuration entry at or below the applied index, else the snapshot's configuration. */
function configurationAt(
  appliedIndex: number,
  snapshot: SnapshotMeta,
  entries: readonly Entry[],
): ConfigurationInForce {
  const entry = entries.findLast(
    ({ kind, index }) =>
      kind === 'configuration' && index <= appliedIndex && index > snapshot.configurationIndex,
  )
  const configuration = entry === undefined ? null : decodeConfiguration(entry.payload)
  if (entry !== undefined && configuration !== null) return { configuration, index: entry.index }
  return { configuration: snapshot.configuration, index: snapshot.configurationIndex }
}

/** Returns the snapshot from which each node of a restored cluster starts, in place of genesis. */
export function restoredStart({
  body,
  records,
  stateDigest,
  leaves,
}: BegunEpoch): StoredEpochStart {
  const { configuration } = genesisSnapshotOf(body)
  const index = logIndex(body.index)
  const snapshot = { index, term: term(body.term), configuration, configurationIndex: index }
  return { snapshot, stateDigest, records, leaves }
}

/**
 * The data of a stopped node whose cluster is lost, with its whole log applied. Any entry in the log may have been
 * acknowledged to a client, even if this node did not know it was committed.
 */
export interface Survivor {
  readonly nodeId: string
  readonly dataDirectory: string
  readonly machine: Machine
  /** The end of its log. The survivor with the highest term, then the highest index, is the most up to date. */
  readonly last: { readonly index: number; readonly term: number }
  /** The highest term that it has seen. */
  readonly term: number
  /** Its audit log, if requested and complete. */
  readonly leaves: readonly AuditLeaf[] | null
}

interface SurvivorParts {
  readonly genesis: Genesis
  readonly clusterId: string
  readonly nodeId: string
  readonly dataDirectory: string
  readonly stores: OpenedStores
  readonly withLeaves?: boolean
}

/** Returns null if a leaf is missing. A leaf's missing attachment is detected by the replay. */
async function leavesIn(log: AuditLogStore, size: number): Promise<AuditLeaf[] | null> {
  const leaves: AuditLeaf[] = []
  for (let index = 0; index < size; index += 1) {
    const bytes = await log.entry(index)
    if (bytes === null) return null
    const parts = await Promise.all(partsInLeaf(bytes).map((part) => log.resource(`parts/${part}`)))
    leaves.push({ bytes, parts: parts.filter((part) => part !== null) })
  }
  return leaves
}

/** Closes the stores after reading. */
export async function readSurvivor(parts: SurvivorParts): Promise<Survivor> {
  const { genesis, clusterId, nodeId, dataDirectory, stores } = parts
  const { logStore, recovered, stateStore, auditLog, signedTrees, snapshots } = stores
  try {
    const { machine, raft } = await recoverNode({
      genesis,
      clusterId,
      logStore,
      recovered,
      stateStore,
      auditLog,
      snapshotStore: snapshots,
    })
    const leaves = parts.withLeaves ? await leavesIn(auditLog, machine.audit()?.size ?? 0) : null
    for (const { index, term, kind, payload } of raft.entries) {
      if (index <= raft.applied) continue
      const applied =
        kind === 'command'
          ? machine.apply(
              { index, term, command: decodeCommand(payload, featureLevelMax) },
              verifyStrict,
            )
          : machine.skip(index, term)
      for (const leaf of applied.leaves) leaves?.push(leaf)
    }
    const last = raft.entries.at(-1) ?? raft.anchor
    const { index, term } = last
    return {
      nodeId,
      dataDirectory,
      last: { index, term },
      term: raft.hardState.term,
      leaves,
      // A copy in memory, which outlives the stores.
      machine: restoreMachine(genesis, clusterId, machine.records()),
    }
  } finally {
    await logStore.close()
    await stateStore.close()
    await auditLog.close()
    await signedTrees.close()
    await snapshots.close()
  }
}
