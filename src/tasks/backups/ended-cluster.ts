/** Loads the state from which a cluster is restored: from a backup, or from the most up-to-date surviving node. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { decodeLeaf } from '../../core/audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { maxOf } from '../../base/lists.js'
import { decodeLeniently } from '../../base/text.js'
import type { Survivor, SurvivorOptions } from '../../server/start/index.js'
import { restoreMachine, type LogReplay, type Machine } from '../../domain/queries/index.js'
import type { BegunEpoch, EndedState } from '../../core/state-machine/index.js'
import {
  checkTiles,
  initialiseDataDirectory,
  type MirroredCheckpoint,
} from '../../server/storage/index.js'
import { mirroredLog, openMirror, replayLog, type Resume } from '../verify-log/index.js'
import {
  readClusterDirectory,
  type ClusterDirectory,
  type ClusterFile,
  type ClusterNode,
} from '../../client/api/index.js'
import { badInput } from '../../base/failures.js'
import { enrolledClusterNode, jsonText, certificateAt, type NodeAt } from '../provisioning/index.js'
import { exists } from '../../base/durable-files.js'
import { replaceFile } from '../../base/replace-file.js'
import { latestLog, rethrowAboutBackup } from './backup-folder.js'
import { entriesFromIn, verifyStart } from './backup-start.js'
import { refuseUnnamed, replaySurvivor } from './verify-source.js'

export interface SourceOptions {
  readonly backup?: string
  readonly survivor?: readonly string[]
}

export interface EndedCluster extends EndedState {
  /** The name of the source, for people. */
  readonly from: string
  /** The highest known term of the old nodes. */
  readonly term: number
  /** Set if the cluster existed before its audit log began. The log cannot show who approved the older records. */
  readonly older: LogReplay['older']
  /** The log time after replaying the audit log, or null if a survivor's log was not replayed. */
  readonly replayedMs: number | null
  /** The surviving nodes. They must never run on their old data again. */
  readonly survivors: readonly Survivor[]
}

interface SourceContext {
  readonly cluster: ClusterDirectory
  readonly resolve: (file: string) => string
  readonly onVerified: (leaves: number, size: bigint) => void
}

export async function endedCluster(
  { cluster, resolve, onVerified }: SourceContext,
  { backup, survivor: files = [] }: SourceOptions,
  wish: SurvivorOptions = {},
): Promise<EndedCluster> {
  const { genesis, clusterId, restores } = cluster
  if (backup !== undefined) {
    const checked = await checkBackup(resolve(backup), onVerified)
    if (checked.cluster.clusterId !== clusterId) throw otherCluster(backup)
    refuseUnnamed(backup, checked.epoch, restores)
    const { machine, term, older, replayedMs } = checked
    const records = [...machine.records()]
    return { genesis, clusterId, records, from: backup, term, survivors: [], older, replayedMs }
  }
  // Loaded on demand, because only this path needs the server's code.
  const { inspectSurvivor } = await import('../../server/start/index.js')
  const survivors: Survivor[] = []
  for (const file of files) survivors.push(await inspectSurvivor(resolve(file), wish))
  const [newest] = survivors.toSorted(
    (a, b) => b.last.term - a.last.term || b.last.index - a.last.index,
  )
  if (newest?.machine.status().clusterId !== clusterId) throw otherCluster(files.join(', '))
  const replay = wish.withLeaves ? replaySurvivor(newest, cluster) : null
  return {
    genesis,
    clusterId,
    survivors,
    records: [...newest.machine.records()],
    older: replay?.older ?? null,
    replayedMs: replay?.machine?.status().logTime ?? null,
    from: newest.nodeId,
    term: maxOf(survivors.map(({ term }) => term)),
  }
}

function otherCluster(what: string): Error {
  return badInput(
    `${what} belongs to a different cluster than the cluster folder.`,
    'Point --dir to the right cluster folder. A backup contains a copy of its files.',
  )
}

interface BackupCheck {
  readonly cluster: ClusterDirectory
  readonly checkpoint: MirroredCheckpoint['checkpoint']
  /** The state after the last leaf, rebuilt from the leaves. */
  readonly machine: Machine
  /** The term of the entry that produced the last leaf. */
  readonly term: number
  /** The log time that the leaves prove. */
  readonly replayedMs: number
  /** The restore that began this log, or null if the cluster was never restored. */
  readonly epoch: LogReplay['epoch']
  readonly older: LogReplay['older']
}

/**
 * Verifies a backup offline from genesis on: every hash, signature and decision. Throws TILES_DAMAGED, REPLAY_DIFFERS,
 * or INPUT_INVALID, which includes a backup that cannot be verified to its end.
 */
export async function checkBackup(
  backup: string,
  onVerified: (leaves: number, size: bigint) => void,
): Promise<BackupCheck> {
  const folder = await latestLog(backup)
  const cluster = await readClusterDirectory(backup)
  if (!(await exists(path.join(folder, 'checkpoint')))) {
    throw badInput(
      `${backup} holds no complete backup: ${path.basename(folder)}/checkpoint is missing.`,
      'Run `countersign backup` with this folder until it succeeds. To restore, use another backup.',
    )
  }
  return checkLog(folder, cluster, onVerified).catch(rethrowAboutBackup)
}

/** Verifies the folder of one epoch's log, like {@link checkBackup}. */
export async function checkLog(
  folder: string,
  cluster: ClusterDirectory,
  onVerified: (leaves: number, size: bigint) => void,
): Promise<BackupCheck> {
  const entriesFrom = await entriesFromIn(folder)
  const mirror = await openMirror(folder, entriesFrom)
  const { checkpoint, tiles } = mirror
  await checkTiles(tiles, checkpoint.root, () => undefined)
  const replayed = async (resume?: Resume): Promise<LogReplay> => {
    const onTaken = (leaves: number): void => {
      onVerified(leaves, checkpoint.size)
    }
    const { replay, undecided } = await replayLog(
      mirroredLog(mirror),
      cluster.genesisBytes,
      onTaken,
      resume,
    )
    if (undecided === null) return replay
    throw badInput(
      `${path.dirname(folder)} cannot be verified completely: ${undecided}.`,
      'Run `countersign backup` again with this folder. If that does not help, use another backup.',
    )
  }
  const start = entriesFrom > 0n ? await verifyStart(mirror, cluster) : null
  if (start?.tree) await replayed({ machine: start.machine, tree: start.tree })
  const { machine, epoch, older } = start ?? (await replayed())
  invariant(machine !== null, 'A verified log has no state.')
  const last = decodeLeaf(await tiles.entry(checkpoint.size - 1n))
  invariant(last.kind === 'ok', 'A verified leaf cannot be decoded.')
  // The time in a snapshot is only one node's claim, so the last leaf's time caps it.
  const replayedMs = Math.min(machine.status().logTime, last.value.ts)
  return { cluster, checkpoint, machine, term: last.value.rt, replayedMs, epoch, older }
}

/** The timeout for probing the old nodes, which are all probed at once. */
const waitMs = 3000

/**
 * Returns the old nodes that still answer, at their addresses in the restored state or in cluster.json. Certificates
 * identify them: another cluster has a different CA, and a restored one has different node ids.
 */
export async function livingNodes(
  ended: EndedState,
  { ca, nodes }: Pick<ClusterDirectory, 'ca' | 'nodes'>,
  via?: string,
): Promise<readonly NodeAt[]> {
  const machine = restoreMachine(ended.genesis, ended.clusterId, ended.records)
  const members = machine.membership().nodes
  const places = [
    ...members.map(({ id, address }) => ({ id, address })),
    // Skip nodes that an earlier, finished restore has added to cluster.json.
    ...nodes
      .filter(({ id }) => members.some((member) => member.id === id))
      .map(({ id, client }) => ({ id, address: client })),
  ]
  const answers = await Promise.all(
    places.map(async (place) => {
      // The tunnel may be what has failed, so a node is also dialled directly.
      const routes = [...new Set([via, undefined])]
      const shown = await Promise.all(
        routes.map((route) => certificateAt(place, ca, waitMs, route)),
      )
      return shown.every((one) => one === null) ? [] : [place]
    }),
  )
  return [...new Map(answers.flat().map((place) => [place.id, place])).values()]
}

/** Returns the error for a restore while old nodes still answer. `next` says what the operator can do. */
export function oldClusterAnswers(living: readonly NodeAt[], next: string): CountersignError {
  const nodes = living.map(({ id, address }) => `${id} at ${address}`).join(', ')
  return new CountersignError(
    'OLD_CLUSTER_ANSWERS',
    `The old cluster still answers: ${nodes}. A restore would create two clusters with the same id.`,
    { details: { nodes: living.map(({ id }) => id), next } },
  )
}

/**
 * Creates the new nodes' data directories from the same initial state, and updates cluster.json. Directories from an
 * interrupted run are complete, so they are kept.
 */
export async function createRestoredNodes(
  directory: string,
  clusterId: string,
  begun: BegunEpoch & { readonly name: string },
  onNode: (id: string) => void,
): Promise<void> {
  // Loaded on demand, because only this path needs the server's code.
  const { restoredStart } = await import('../../server/start/index.js')
  const epoch = restoredStart(begun)
  const nodes: ClusterNode[] = []
  for (const { id: nodeId, incarnation } of begun.body.nodes) {
    const folder = path.join(directory, 'nodes', nodeId)
    const data = path.join(folder, 'data')
    onNode(nodeId)
    if (!(await exists(data))) {
      await initialiseDataDirectory({ directory: data, clusterId, nodeId, incarnation, epoch })
    }
    nodes.push((await enrolledClusterNode(directory, nodeId)) ?? (await placeOf(folder, nodeId)))
  }
  const file = path.join(directory, 'cluster.json')
  const cluster = JSON.parse(decodeLeniently(await readFile(file))) as ClusterFile
  const restores = [...new Set([...(cluster.restores ?? []), begun.name])]
  await replaceFile(file, jsonText({ ...cluster, nodes, restores }))
}

async function placeOf(folder: string, id: string): Promise<ClusterNode> {
  const configuration = JSON.parse(
    decodeLeniently(await readFile(path.join(folder, 'node.json'))),
  ) as {
    readonly advertise: { readonly client: string }
    readonly listen: { readonly status: string }
  }
  const { client } = configuration.advertise
  const host = client.slice(0, client.lastIndexOf(':'))
  const port = configuration.listen.status.slice(configuration.listen.status.lastIndexOf(':'))
  return { id, client, status: `${host}${port}` }
}
