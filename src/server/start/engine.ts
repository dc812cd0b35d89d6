import { featureLevelPath } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { afterEachIteration, timeSlices } from '../../base/time-slices.js'
import { commit, version as versionOfBuild } from '../../base/version.js'
import {
  AnalysisThread,
  ServingNode,
  Diverged,
  HistoryOverwritten,
  inRounds,
  readServiceKey,
  recoverNode,
  Replaced,
  requireKnownKeys,
  setBackStory,
  shownConfiguration,
  startOwnClock,
  type ClockAnchorStore,
  type RecoveredNode,
} from '../node/index.js'
import type { NodeConfig } from '../node/config/index.js'
import type { Tracing } from '../node/ports/index.js'
import { Raft } from '../../core/raft/index.js'
import { verifyStrict, whyVerifierIsSlow } from '../../core/signing/index.js'
import type { Machine } from '../../domain/queries/index.js'
import {
  bootId,
  endDataDirectory,
  keepEvidence,
  keepPeerDisks,
  keepRemoved,
  keepSetBack,
  keepUsualTrips,
  noteFeatureLevel,
  readClockAnchor,
  readPeerDisks,
  readRemoved,
  readSetBack,
  readUsualTrips,
  writeClockAnchor,
  type OpenedStores,
  type PeerDiskRecord,
  type SetBackRecord,
  type UsualTrip,
  type StateStore,
} from '../storage/index.js'
import { offerSettings } from './inherited-settings.js'
import { identityOf, peersOf, type NodeParts } from './parts.js'
import type { StopOrder } from './stop-order.js'

/** A node that does not lead ends its analysis threads after one or two such periods without work. */
const idleThreadsMs = 10_000

export interface Engine {
  readonly node: ServingNode
  readonly machine: Machine
  /** Empty if the node has no analyser key. */
  readonly analyserKeyId: string
  /** Null if tracing is off. */
  readonly tracing: Tracing | null
}

export async function startEngine(
  parts: NodeParts,
  opened: OpenedStores,
  stopOrder: StopOrder,
): Promise<Engine> {
  const { config, log, auditKeys, certificates, powerCut } = parts
  const stores = powerCut
    ? { ...opened, stateStore: powerCut.stateStore(opened.stateStore) }
    : opened
  const { logStore, stateStore, auditLog, signedTrees, snapshots: snapshotStore } = stores
  const all = [snapshotStore, signedTrees, auditLog, stateStore, logStore]
  stopOrder.set(
    'stores',
    all.map((store) => () => store.close()),
  )

  const recovered = await recover(parts, stores)
  const { machine, configuration, appliedBefore } = recovered
  const version = versionOfBuild()
  log.info({ version, commit: commit() }, 'build')
  const cause = whyVerifierIsSlow()
  if (cause !== null) {
    log.info({ cause }, 'libsodium does not load here, so signatures are verified more slowly')
  }
  const tracing = await startTracingOf(parts, version, stopOrder)
  const analysis = new AnalysisThread(version)
  const ownClock = await startOwnClock(await clockMemoryIn(config.dataDirectory), log)
  stopOrder.set('ownClock', ownClock)
  const { clock } = ownClock
  const peerRecords = await openPeerRecords(parts)
  stopOrder.set('peerRecords', () => peerRecords.written())
  const analyserKey = await readServiceKey(config, 'analyser')
  const node: ServingNode = new ServingNode({
    identity: identityOf(parts),
    version,
    ...(tracing && { tracing }),
    machine,
    committed: configuration,
    appliedBefore,
    raft: raftOf(parts, recovered),
    logStore,
    stateStore,
    auditLog,
    signedTrees,
    snapshotStore,
    clock,
    clockTrust: clock,
    processorMs,
    defer: setImmediate,
    timeSlices,
    afterEachIteration,
    log,
    verify: verifyStrict,
    assess: (subject) => analysis.assess(subject),
    performDryRun: (dryRun) => analysis.performDryRun(dryRun),
    clientAddress: config.advertise.client,
    snapshots: config.raft,
    ticks: config.raft,
    pace: config.raft,
    peers: peersOf(parts),
    known: parts.known,
    addresses: config.peers,
    witnesses: parts.witnesses,
    certificates: (links) => certificates.facts(links),
    nodeKey: parts.nodeKey,
    auditKeys: auditKeys.keys,
    analyserKey,
    limits: config.limits,
    admitForged: config.test.admitForged,
    configuration: shownConfiguration(config),
    settings: () => offerSettings(config, process.env),
    ...peerRecords.options,
    failed: (thrown) => {
      if (thrown instanceof Diverged || thrown instanceof HistoryOverwritten) {
        const setBack = node.identities.setBack.map((member) => member.node)
        void withEvidence(thrown, setBack, parts).then(parts.failed)
      } else if (thrown instanceof Replaced) void markReplaced(thrown, config).then(parts.failed)
      else parts.failed(thrown)
    },
  })
  stopOrder.set('node', node)
  // The leader keeps its threads, because an author waits for the preview that they make.
  const endRounds = inRounds(clock, idleThreadsMs, () => {
    if (node.leadership().role !== 'leader') analysis.endIfIdle()
  })
  stopOrder.set('analysis', endRounds, () => analysis.close())
  // From here on, the node closes the stores.
  stopOrder.release('stores')
  await keepFeatureLevel(parts, node, machine)
  await node.start()
  certificates.withPeers(() => node.status().links)
  return { node, machine, tracing, analyserKeyId: analyserKey?.keyId ?? '' }
}

/** Records the cluster's feature level in the data directory, so that an older build refuses the stores. */
function keepFeatureLevel(
  { config, log }: NodeParts,
  node: ServingNode,
  machine: Machine,
): Promise<void> {
  let kept = Promise.resolve()
  const keep = (): Promise<void> =>
    (kept = kept
      .then(() => noteFeatureLevel(config.dataDirectory, machine.status().featureLevel))
      .catch((thrown: unknown) => {
        log.warn({ reason: CountersignError.from(thrown).message }, 'cannot note the feature level')
      }))
  node.onApplied(({ events }) => {
    const isRaised = events.some(
      (event) =>
        event.kind === 'activated' &&
        event.activation.written.some(({ path }) => path === featureLevelPath),
    )
    if (isRaised) void keep()
  })
  return keep()
}

function processorMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}

type UsedStores = Omit<OpenedStores, 'stateStore'> & { readonly stateStore: StateStore }

async function recover(parts: NodeParts, stores: UsedStores): Promise<RecoveredNode> {
  const { log, genesis, clusterId, self, auditKeys } = parts
  const { logStore, recovered: recoveredLog, stateStore, auditLog, snapshots } = stores
  const recovered = await recoverNode({
    genesis,
    clusterId,
    logStore,
    stateStore,
    auditLog,
    recovered: recoveredLog,
    snapshotStore: snapshots,
  })
  const { machine, rebuilt, setAside } = recovered
  if (rebuilt !== null) log.warn({ why: rebuilt }, 'state store discarded, rebuilding')
  if (setAside !== null) log.warn({ why: setAside }, 'audit log set aside, fetching it again')
  requireKnownKeys(auditKeys, self.id, machine.audit())
  if (auditKeys.keys === null) {
    const files = [auditKeys.log, auditKeys.cosigner]
    log.warn({ files }, 'audit log keys are missing: this node will not cosign')
  }
  return recovered
}

function raftOf({ config, log, self }: NodeParts, recovered: RecoveredNode): Raft {
  const { heartbeatTicks, electionTicksMin, electionTicksMax, refusalTicksMax } = config.raft
  return new Raft({
    id: self.id,
    ...recovered.raft,
    heartbeatTicks,
    electionTicksMin,
    electionTicksMax,
    refusalTicksMax,
    limits: config.raft,
    random: Math.random,
    trace: log.isLevelEnabled('trace'),
  })
}

/** Returns null if tracing is off. Its libraries are then not loaded. */
async function startTracingOf(
  { config, log, self }: NodeParts,
  version: string,
  stopOrder: StopOrder,
): Promise<Tracing | null> {
  const { url, share } = config.tracing
  if (url === undefined) return null
  const { startTracing } = await import('../node/tracing/index.js')
  const tracing = startTracing({
    url,
    share,
    version,
    service: 'countersign',
    instance: self.id,
    onProblem: (problem) => {
      if (problem === null) log.info({ url }, 'the trace collector accepts spans again')
      else log.warn({ url, problem }, 'dropping spans: the trace collector does not accept them')
    },
  })
  stopOrder.set('tracing', tracing)
  return tracing
}

/** Stores a wall time with the uptime at which it was read. Nothing is stored on a system without a boot id. */
async function clockMemoryIn(directory: string): Promise<ClockAnchorStore> {
  const boot = await bootId()
  return {
    read: async () => (boot === null ? null : readClockAnchor(directory, boot)),
    write: async (moment) => {
      if (boot !== null) await writeClockAnchor(directory, boot, moment)
    },
  }
}

/** Persists what each member's disk held, which came back with an older copy, how far away each is, and a removal. */
async function openPeerRecords({ config, log, self }: NodeParts) {
  const { dataDirectory } = config
  let writing = Promise.resolve()
  const enqueue = (write: () => Promise<void>): void => {
    writing = writing.then(write).catch((thrown: unknown) => {
      const { code, message } = CountersignError.from(thrown)
      log.warn({ code, reason: message }, 'cannot save what is known of the members')
    })
  }
  return {
    options: {
      setBackBefore: await readSetBack(dataDirectory),
      peerDisksBefore: await readPeerDisks(dataDirectory),
      usualTripsBefore: await readUsualTrips(dataDirectory),
      keepUsualTrips: (trips: readonly UsualTrip[]): void => {
        enqueue(() => keepUsualTrips(dataDirectory, trips))
      },
      wasRemoved: await readRemoved(dataDirectory, self.id),
      keepRemoved: (): void => enqueue(() => keepRemoved(dataDirectory, self.id)),
      keepSetBack: (members: readonly SetBackRecord[]): void => {
        enqueue(() => keepSetBack(dataDirectory, members))
      },
      keepPeerDisks: (disks: readonly PeerDiskRecord[]): void => {
        enqueue(() => keepPeerDisks(dataDirectory, disks))
      },
    },
    written: (): Promise<void> => writing,
  }
}

/** Stores evidence of the divergence, which makes the next start rebuild the state or wait for an operator. */
async function withEvidence(
  thrown: Diverged | HistoryOverwritten,
  setBack: readonly string[],
  { config, self }: NodeParts,
): Promise<CountersignError> {
  const { code, message, finding, details } = thrown
  const story = setBackStory(self.id, setBack)
  const [found, mayBeOnlyCopy] =
    thrown instanceof Diverged
      ? [thrown.divergence, thrown.mayBeOnlyCopy || story !== null]
      : [thrown.evidence, true]
  try {
    const kept = { ...found, mayBeOnlyCopy, ...(story !== null && { setBack }) }
    const evidence = await keepEvidence(config.dataDirectory, kept)
    const text = `${story === null ? message : `${finding} ${story}`} The evidence is in ${evidence}.`
    return new CountersignError(code, text, {
      details: { ...(story !== null && { setBack }), ...details, evidence },
    })
  } catch (thrown) {
    return CountersignError.from(thrown)
  }
}

/** Marks the data directory as replaced by a restore, so that the next start is refused too. */
async function markReplaced(
  why: Replaced,
  { dataDirectory }: NodeConfig,
): Promise<CountersignError> {
  try {
    await endDataDirectory(dataDirectory, why.epoch, why.nodes)
    return why
  } catch (thrown) {
    return CountersignError.from(thrown)
  }
}
