import { durationMs } from '../../core/approval/index.js'
import { caches } from '../../base/caches.js'
import { timeSlices } from '../../base/time-slices.js'
import type { MetricProblem } from '../../domain/rollouts/index.js'
import {
  Healer,
  inRounds,
  Notifier,
  readServiceKey,
  ReplacedNodes,
  Responder,
  Scrub,
  showRestore,
  WatchedMetrics,
  systemClock,
  RecordKeeper,
  ReplicaResponder,
} from '../node/index.js'
import type { OpenedStores } from '../storage/index.js'
import { NodeReports, reportTickMs, type Fleet } from '../api/replicas/index.js'
import { Simulations, TrialDispatcher } from '../api/trials/index.js'
import type { Engine } from './engine.js'
import { keepDelivered, readDelivered } from '../storage/index.js'
import { contactOf, notificationSources, publicAdoption } from './notification-sources.js'
import { partLog, type NodeParts } from './parts.js'
import type { StopOrder } from './stop-order.js'

export interface Watching {
  readonly signals: WatchedMetrics
  readonly notifier: Notifier
  readonly units: NodeReports
  /** Null if this node has no detector key and therefore does not respond to incidents. */
  readonly responder: Responder | null
  /** Empty if it has no such key. */
  readonly detectorKeyId: string
}

export async function startWatching(
  parts: NodeParts,
  engine: Engine,
  stopOrder: StopOrder,
): Promise<Watching> {
  const { config, log, sources, webhooks, certificates } = parts
  const { node, machine } = engine
  const ports = { node, log, clock: node.clock, random: { next: Math.random } }

  const signals = new WatchedMetrics({ ...ports, sources })
  stopOrder.set('signals', signals)
  await signals.start()

  let detector: Detector | null = null
  const units = await startReplicas(
    parts,
    engine,
    {
      signalProblems: (names) => findMetricProblems(names, signals, detector?.responder ?? null),
      findings: () => detector?.unitResponder,
    },
    stopOrder,
  )

  const notifier = new Notifier({
    ...ports,
    timeSlices,
    webhooks,
    peers: node.peerNotices,
    disk: {
      saved: await readDelivered(config.dataDirectory),
      save: (marks) => keepDelivered(config.dataDirectory, marks),
    },
    sources: notificationSources,
    adoption: (changeId) => publicAdoption(machine.reads, units, changeId),
    incidents: units.incidents,
    contact: () => contactOf(node.status()),
    isBeingTried: (changeId) => units.trials?.isUnderWay(changeId) === true,
  })
  stopOrder.set('notifier', notifier)
  notifier.start()

  const replacedNodes = new ReplacedNodes({
    machine,
    clock: systemClock,
    log,
    leads: () => node.leadership().role === 'leader',
    show: (to, shown) => showRestore({ tls: certificates.identity }, to, shown, 3000),
  })
  stopOrder.set('replacedNodes', replacedNodes)
  replacedNodes.start()

  detector = await startDetector(parts, engine, { signals, units }, stopOrder)
  return { signals, notifier, units, responder: detector.responder, detectorKeyId: detector.keyId }
}

function findMetricProblems(
  names: readonly string[],
  metrics: WatchedMetrics,
  responder: Responder | null,
): readonly MetricProblem[] {
  const known = names.length === 0 ? [] : metrics.list()
  return names.flatMap((name): MetricProblem[] => {
    const { state, alert } = known.find((one) => one.name === name) ?? {}
    if (state !== 'fresh' && state !== 'partial') return [{ name, problem: 'has no data' }]
    // Only a detector compares the replicas of a stage with the others.
    const isBad =
      alert !== undefined || responder?.facts().bad.some(({ signal }) => signal === name)
    return isBad === true ? [{ name, problem: 'is bad' }] : []
  })
}

async function startReplicas(
  { config, certificates }: NodeParts,
  { node, machine }: Engine,
  detected: Pick<Fleet, 'signalProblems' | 'findings'>,
  stopOrder: StopOrder,
): Promise<NodeReports> {
  // Replicas that wait for their turn ask for them many times at one index.
  const known = caches.recent<number, ReturnType<Fleet['deliveries']>>(1)
  const dispatching = {
    node,
    reads: machine.reads,
    clock: node.clock,
    leads: () => node.leadership().role === 'leader',
  }
  const replicas = new NodeReports({
    present: node.present,
    reads: machine.reads,
    clock: node.clock,
    peers: node.peerReports,
    trustedCas: () => certificates.identity.ca,
    review: node.serviceReview,
    trials: new TrialDispatcher(dispatching),
    simulations: new Simulations({ ...dispatching, random: Math.random }),
    deliveries: () => known.of(machine.status().appliedIndex, () => machine.reads.deliveries()),
    ...detected,
    key: await readServiceKey(config, 'detector'),
  })
  const endRounds = inRounds(node.clock, reportTickMs, () => void replicas.tick())
  stopOrder.set('units', endRounds, replicas)
  return replicas
}

interface Detector {
  readonly responder: Responder | null
  readonly unitResponder: ReplicaResponder
  readonly keyId: string
}

async function startDetector(
  { config, log, genesis, clusterId, self }: NodeParts,
  { node, machine }: Engine,
  { signals, units }: Pick<Watching, 'signals' | 'units'>,
  stopOrder: StopOrder,
): Promise<Detector> {
  const key = await readServiceKey(config, 'detector')
  const options = {
    node,
    machine,
    signals,
    clock: node.clock,
    nodeId: self.id,
    clusterId,
    mode: config.response.mode,
    agreementMs: durationMs(genesis.agreementWindow),
    log: partLog(log, 'incidents'),
  }
  const isInTouch = (): boolean => node.leadership().leader !== null
  const watching = { ...options, units, timeSlices, isInTouch }
  const responder = key && new Responder({ ...options, key })
  const isSignalGood = (name: string): boolean => responder?.isSignalGood(name) === true
  const unitResponder = new ReplicaResponder({ ...watching, key, isSignalGood })
  const jobs = [
    responder,
    key && new Healer({ ...options, key }),
    unitResponder,
    key && new RecordKeeper({ ...watching, key }),
  ].filter((job) => job !== null)
  stopOrder.set(
    'detector',
    jobs.map((job) => () => job.stop()),
  )
  for (const job of jobs) job.start()
  return { responder, unitResponder, keyId: key?.keyId ?? '' }
}

/** Starts the scrub, which rereads everything on the disk. It is the last step of startup, and nothing waits for it. */
export function startScrub(
  { config, log, failed }: NodeParts,
  { logStore, stateStore, auditLog, snapshots: snapshotStore }: OpenedStores,
  { node, machine }: Engine,
  stopOrder: StopOrder,
): void {
  const scrub = new Scrub({
    snapshotStore,
    stateStore,
    machine,
    logStore,
    auditLog,
    clock: systemClock,
    log,
    failed,
    isUnchecked: stateStore.isUnchecked || snapshotStore.isUnchecked,
    leavesLost: () => {
      node.leavesLost()
    },
    everyHours: config.scrub.everyHours,
  })
  stopOrder.set('scrub', scrub)
  scrub.start()
  // Stop the node even if only a read found the damage and no entry is being applied.
  stateStore.onDistrusted(failed)
  auditLog.onDamaged(() => {
    scrub.now()
  })
}
