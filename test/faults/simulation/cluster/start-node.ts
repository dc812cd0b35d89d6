/** Starts a simulated node: opens the stores, repairs them if needed, recovers, and runs a real ClusterNode. */
import { TimeSlices } from '../../../../src/base/time-slices.js'
import {
  JumpGuardedClock,
  sampleEveryMs,
} from '../../../../src/server/node/engine/jump-guarded-clock.js'
import { analysesWith } from '../../../../src/server/node/analysis/analyses.js'
import { assess } from '../../../../src/domain/risk/index.js'
import { createMachine, type Machine } from '../../../../src/domain/queries/machine.js'
import { ServingNode } from '../../../../src/server/node/cluster-node.js'
import { storedEntries } from '../../../../src/server/node/recovery/peer-answers.js'
import type {
  Clock,
  PeerHello,
  PeerMember,
  Peers,
} from '../../../../src/server/node/ports/index.js'
import {
  genesisSnapshotOf,
  recoverNode,
} from '../../../../src/server/node/recovery/recover-node.js'
import { RepairMode } from '../../../../src/server/node/recovery/repair-mode.js'
import { membersOf } from '../../../../src/core/raft/index.js'
import type { Verify } from '../../../../src/core/signing/index.js'
import {
  holdingWithDamage,
  soundEntry,
  type SnapshotStore,
} from '../../../../src/server/storage/index.js'
import { LogView } from '../log-view.js'
import { OracleViolation } from '../oracles.js'
import type { SeededRandom } from '../../../support/random.js'
import type { ClusterContext } from './cluster-context.js'
import type { DiskDamage } from './disk-damage.js'
import type { MachineClock } from './machine-clock.js'
import { observeMachine } from './observed-machine.js'
import { ObservedRaft } from './observed-raft.js'
import { realSigner } from './people.js'
import type { SimProcess } from './process.js'
import { raftLimits } from './raft-limits.js'
import type { Chance } from './rare-paths.js'
import { withRarePaths } from './rare-peers.js'
import { rareLogStore, rareSnapshotStore, rareStateStore, type PauseAt } from './rare-stores.js'
import type { SimDisk } from './sim-disk.js'

const refusalTicksMax = 4

export interface NodeParts {
  readonly context: ClusterContext
  /** The name used by the oracles. It differs from the node id for an impostor. */
  readonly name: string
  readonly hello: PeerHello
  readonly known: readonly PeerMember[]
  readonly process: SimProcess
  readonly clock: MachineClock
  readonly disk: SimDisk
  readonly damage: DiskDamage
  readonly verify: Verify
  readonly random: SeededRandom
  readonly failed: (thrown: unknown) => void
}

export interface Running {
  readonly node: ServingNode
  readonly raft: ObservedRaft
  readonly machine: Machine
}

/** Resolves when the node is serving. Rejects if it cannot start. */
export async function startNode(parts: NodeParts): Promise<Running> {
  const { context, process, disk, hello, random } = parts
  const { options, founded } = context
  const { genesis, clusterId } = founded
  const { chance } = context.rare
  const pauseAt: PauseAt = (path) => (chance(path) ? pause(parts, 300) : Promise.resolve())
  await repair(parts)
  const snapshotStore = rareSnapshotStore(await disk.openSnapshots(process), chance, pauseAt)
  const { logStore: plainLog, recovered } = disk.openLog(process)
  const logStore = rareLogStore(plainLog, pauseAt)
  const stateStore = rareStateStore(disk.openState(process), pauseAt)
  const auditLog = disk.openAuditLog(process)
  const signedTrees = await disk.openSignedTrees(process)
  const stores = { logStore, stateStore, auditLog, signedTrees, snapshotStore }
  const recoveredNode = await recoverNode({ genesis, clusterId, recovered, ...stores })
  const { machine, configuration, appliedBefore, raft: atRest } = recoveredNode
  const peers = linksOf(parts)
  observeMachine(machine, {
    name: parts.name,
    ledger: context.ledger,
    logTime: context.logTime,
    audit: context.audit,
    build: hello.featureLevelMax,
    nodeId: hello.nodeId,
    members: () => membersOf(raft.status().configuration),
    links: () => peers.links(),
    ignoresMemberLevels: options.mutant === 'a level is raised whoever knows it',
    rejectsValidSignatures: options.mutant === 'one node judges signatures differently',
  })
  const clock = guardedClock(parts)
  const rng = random.fork()
  const raft = new ObservedRaft(
    {
      id: hello.nodeId,
      ...atRest,
      heartbeatTicks: options.heartbeatTicks,
      electionTicksMin: options.electionTicksMin,
      electionTicksMax: options.electionTicksMax,
      refusalTicksMax,
      limits: raftLimits(options.tightLimits, options.keptEntries),
      random: () => rng.next(),
      trace: false,
    },
    parts.name,
    context.oracles,
    new LogView(atRest.anchor, atRest.entries),
  )
  const node = new ServingNode({
    identity: hello,
    version: 'simulated',
    assess: (subject) => Promise.resolve(assess(subject, analysesWith([]), 'simulated')),
    clientAddress: hello.clientAddress,
    raft,
    machine,
    verify: parts.verify,
    ...stores,
    snapshots: {
      snapshotEntries: options.snapshotEveryEntries,
      snapshotBytes: Number.MAX_SAFE_INTEGER,
    },
    committed: configuration,
    appliedBefore,
    known: parts.known,
    addresses: {},
    peers: withRarePaths(peers, chance, () => pause(parts, 500)),
    clock,
    clockTrust: clock,
    defer: (callback) => {
      if (chance('loop: a turn takes long')) process.later(random.between(1, 60), callback)
      else process.defer(callback)
    },
    timeSlices: new TimeSlices(process.defer, () => process.monotonicMs()),
    log: context.log,
    nodeKey: realSigner(`${hello.nodeId} node`),
    auditKeys: {
      log: realSigner(`${hello.nodeId} log`),
      cosigner: realSigner(`${hello.nodeId} cosigner`),
    },
    ticks: options,
    pace: {
      ...options,
      restTicks: 3 * options.heartbeatTicks,
      refusalTicksMax,
      electionTicksFloor: 2,
      electionTicksCeiling: options.electionTicksMax,
    },
    limits: { commandsInFlightMax: options.tightLimits ? 4 : 1000, watchersMax: 100 },
    admitForged: false,
    configuration: {},
    rare: chance,
    failed: parts.failed,
  })
  await node.start()
  return { node, raft, machine }
}

/** Like a real node, it only serves its intact data to peers until the disk is repaired. */
async function repair(parts: NodeParts): Promise<void> {
  const { context, process, disk, damage, hello, known, name } = parts
  const snapshots: SnapshotStore = await disk.openSnapshots(process)
  const report = damage.examine(snapshots)
  if (report === null) return
  context.count('repair begun')
  if (context.options.mutant === 'a damaged log is cut where the damage begins') {
    damage.cutOff(report)
    return
  }
  const held = context.oracles.committed
    .map(({ entry }) => entry)
    .filter((each) => disk.holds(each))
  const mode = new RepairMode({
    report,
    storage: {
      repair: (found, sources) => damage.repair(found, sources),
      storedLog: (found) => ({
        entries: (first, bytesMax) =>
          Promise.resolve(storedEntries((index) => soundEntry(found, index), first, bytesMax)),
        holding: (index, term) => holdingWithDamage(found, index, term),
      }),
    },
    nodeId: hello.nodeId,
    members: known,
    founding: genesisSnapshotOf(context.founded.genesis),
    machine: createMachine(context.founded.genesis, context.founded.clusterId),
    peers: silent(linksOf(parts), parts),
    clock: process,
    log: context.log,
    relied: async (on) => {
      const signedTrees = await disk.openSignedTrees(process)
      await signedTrees.rely(on).finally(() => signedTrees.close())
    },
  })
  if (!(await mode.run())) throw new Error('nobody stops a simulated repair')
  const lost = held.filter((entry) => !disk.holds(entry))
  if (lost.length > 0) {
    throw new OracleViolation('a repair gives back every committed entry that the node held', {
      name,
      lost: lost.map(({ index, term }) => ({ index, term })),
    })
  }
  context.count('repair ended')
}

/** Wraps `peers` so that any Raft message, stamp or cosignature from a node under repair is a violation. */
function silent(peers: Peers, { context, name }: NodeParts): Peers {
  const says = (what: string): void => {
    context.violated(new OracleViolation('a damaged node is silent', { name, what }))
  }
  return {
    ...peers,
    send: (_to, messages) => {
      says(messages.map(({ kind }) => kind).join())
    },
    sendFrame: (to, frame) => {
      if (frame.kind !== 'stamp' && frame.kind !== 'cosignature') return peers.sendFrame(to, frame)
      says(frame.kind)
      return false
    },
  }
}

function linksOf({ context, process, hello, known }: NodeParts): Peers {
  return context.links.peers(process, hello, known)
}

function pause({ process, random }: NodeParts, msMax: number): Promise<void> {
  return new Promise((resolve) => {
    process.later(random.between(0, msMax), resolve)
  })
}

/** Sets up the clock as node/engine/jump-guarded-clock.ts does. */
function guardedClock({ context, process, clock: machine }: NodeParts): JumpGuardedClock {
  const { mutant, clockPatienceMs } = context.options
  const patienceMs = mutant === 'every wall clock is believed' ? 0 : clockPatienceMs
  const clock = new JumpGuardedClock(
    { ...lateClock(process, context.rare.chance), uptimeMs: () => machine.uptimeMs() },
    { known: machine.recall(), patienceMs },
  )
  const sample = (): void => {
    clock.sample()
    machine.remember(clock.anchor())
    process.later(sampleEveryMs, sample)
  }
  sample()
  return clock
}

function lateClock(process: SimProcess, chance: Chance): Clock {
  return {
    monotonicMs: () => process.monotonicMs(),
    wallMs: () => process.wallMs(),
    after: (ms, callback) =>
      process.after(chance('clock: a timer is late') ? 2 * ms + 20 : ms, callback),
  }
}
