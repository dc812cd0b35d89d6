/** One simulated machine: its disk, and the successive processes that run a real ClusterNode on it. */
import { featureLevelMax } from '../../../../src/core/approval/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import type { ServingNode } from '../../../../src/server/node/cluster-node.js'
import type { PeerHello, PeerMember } from '../../../../src/server/node/ports/index.js'
import { genesisSnapshotOf } from '../../../../src/server/node/recovery/recover-node.js'
import {
  decodeConfiguration,
  type Configuration,
  type NodeId,
} from '../../../../src/core/raft/index.js'
import type { Verify } from '../../../../src/core/signing/index.js'
import type { SeededRandom } from '../../../support/random.js'
import type { ClusterContext } from './cluster-context.js'
import { DiskDamage } from './disk-damage.js'
import { startNode, type Running } from './start-node.js'
import { MachineClock } from './machine-clock.js'
import { incarnationOf } from './people.js'
import { SimProcess } from './process.js'
import { DiskFailure, SimDisk } from './sim-disk.js'

export interface ServerOptions {
  readonly id: NodeId
  /** The members that the node is configured with. */
  readonly known: readonly PeerMember[]
  /** 2 means a new disk under an existing id, which no peer may admit. */
  readonly diskNumber: 1 | 2
  /** The highest feature level that the node's build supports. */
  readonly build: number
}

interface Instance {
  readonly process: SimProcess
  /** Null while the node is starting. */
  running: Running | null
}

/** How long the supervisor waits before restarting a node that exited. */
const supervisorMs = 1_500

export class Server {
  readonly id: NodeId
  readonly disk: SimDisk
  readonly damage: DiskDamage
  /** True for a new disk under an existing id. It never joins the cluster. */
  readonly isImpostor: boolean
  /** If true, the server is never started again, not even in the liveness phase. */
  isFrozen = false
  starts = 0
  readonly clock: MachineClock
  private readonly context: ClusterContext
  private readonly random: SeededRandom
  private readonly verify: Verify
  private readonly known: readonly PeerMember[]
  private readonly incarnation: string
  private build: number
  private instance: Instance | null = null

  constructor(serverOptions: ServerOptions, context: ClusterContext, random: SeededRandom) {
    const { id, diskNumber } = serverOptions
    this.id = id
    this.known = serverOptions.known
    this.build = serverOptions.build
    this.isImpostor = diskNumber === 2
    this.incarnation = incarnationOf(id, diskNumber)
    this.context = context
    this.random = random
    const { options } = context
    this.disk = new SimDisk(
      options,
      random.fork(),
      context.founded.clusterId,
      options.mutant === 'log writes are confirmed before they are durable'
        ? 'confirms early'
        : 'honest',
    )
    const { clusterId } = context.founded
    const identity = { clusterId, nodeId: id, incarnation: this.incarnation }
    this.damage = new DiskDamage(this.disk, identity, random.fork())
    this.verify =
      options.mutant === 'one node judges signatures differently' && id === 'n1'
        ? (publicKey, message, signature) =>
            (signature.at(0) ?? 0) % 16 !== 0 && context.verify(publicKey, message, signature)
        : context.verify
    const rate = random.between(1 - options.clockDrift, 1 + options.clockDrift)
    const skewMs = random.between(-options.clockSkewMs, options.clockSkewMs)
    this.clock = new MachineClock(context.schedule, rate, skewMs, options.clockPatienceMs)
    if (options.bootAheadMs > 0) this.clock.set(options.bootAheadMs)
  }

  get isAlive(): boolean {
    return this.instance !== null
  }

  /** The node, or null if it is down or still starting. */
  get node(): ServingNode | null {
    return this.instance?.running?.node ?? null
  }

  get process(): SimProcess | null {
    return this.instance?.process ?? null
  }

  get isLeader(): boolean {
    return this.instance?.running?.raft.status().role === 'leader'
  }

  get appliedIndex(): number | null {
    return this.instance?.running?.machine.status().appliedIndex ?? null
  }

  get leader(): NodeId | null {
    return this.instance?.running?.raft.status().leader ?? null
  }

  /** The configuration that the node would use after a restart, and the one in memory. */
  get configurations(): readonly Configuration[] {
    const { recovered } = this.disk.log.open()
    const entry = recovered.entries.findLast(({ kind }) => kind === 'configuration')
    const onDisk =
      (entry === undefined ? null : decodeConfiguration(entry.payload)) ??
      this.disk.snapshots.latest()?.configuration ??
      genesisSnapshotOf(this.context.founded.genesis).configuration
    const inMemory = this.instance?.running?.raft.status().configuration
    return inMemory === undefined ? [onDisk] : [onDisk, inMemory]
  }

  start(): void {
    if (this.instance !== null || this.isFrozen) return
    if (this.disk.isFull) {
      this.startLater(supervisorMs)
      return
    }
    const process = new SimProcess(this.context.schedule, this.clock)
    const instance: Instance = { process, running: null }
    this.instance = instance
    this.starts += 1
    this.context.digest.add(this.context.schedule.nowMs, 'start', this.id)
    const failed = (thrown: unknown): void => {
      this.ended(instance, thrown)
    }
    const { context, disk, damage, known, verify, random, clock } = this
    const name = this.isImpostor ? `${this.id} on a new disk` : this.id
    const hello = this.hello()
    startNode({
      context,
      name,
      hello,
      known,
      process,
      clock,
      disk,
      damage,
      verify,
      random,
      failed,
    }).then((running) => {
      instance.running = running
    }, failed)
  }

  startLater(ms: number): void {
    this.context.schedule.after(ms, () => {
      this.start()
    })
  }

  /** Kills the process, like SIGKILL. */
  crash(): void {
    if (this.end('crash')) this.disk.crash()
  }

  /** Stops the node and corrupts its disk. */
  rot(): void {
    this.crash()
    const how = this.damage.strike()
    if (how !== null) this.context.count(how)
  }

  /** Restarts the node with the current build on the same disk. */
  upgrade(): void {
    this.build = featureLevelMax
    this.crash()
    this.startLater(this.random.between(1, 1_000))
  }

  get isOld(): boolean {
    return this.build < featureLevelMax
  }

  cutPower(): void {
    this.end('power')
    this.disk.cutPower()
    this.clock.boot()
  }

  stall(ms: number): void {
    const { process } = this
    if (process !== null) process.stalledUntilMs = this.context.schedule.nowMs + ms
  }

  private end(how: string): boolean {
    if (this.instance === null) return false
    this.context.digest.add(this.context.schedule.nowMs, how, this.id)
    const { process } = this.instance
    this.instance = null
    process.die()
    return true
  }

  /**
   * Handles a fatal error of the node. It is expected after a disk failure or from an old build, and is a violation
   * otherwise.
   */
  private ended(instance: Instance, thrown: unknown): void {
    if (this.instance !== instance) return
    const code = thrown instanceof CountersignError ? thrown.code : null
    if (thrown instanceof DiskFailure) {
      this.crash()
      this.startLater(supervisorMs)
    } else if (code === 'VERSION_UNKNOWN' && this.isOld) {
      this.context.count('old build halted')
      this.upgrade()
    } else {
      this.context.violated(thrown)
    }
  }

  private hello(): PeerHello {
    return {
      clusterId: this.context.founded.clusterId,
      nodeId: this.id,
      incarnation: this.incarnation,
      protocolMin: 1,
      protocolMax: 2,
      featureLevelMax: this.build,
      clientAddress: `${this.id}:7200`,
      peerAddress: `${this.id}:7100`,
    }
  }
}
