/**
 * Runs three nodes in virtual time with the real core and the real health watch, on healthy machines with jitter. Once
 * the cluster has settled, the leader may be permanently degraded.
 */
import type { NodeId } from '../../../../src/core/raft/index.js'
import { Clients } from '../clients.js'
import { EventDigest } from '../digest.js'
import type { Disk } from '../disk.js'
import { History } from '../history.js'
import { Network } from '../network.js'
import { optionsFromSeed } from '../options.js'
import { Oracles } from '../oracles.js'
import { SeededRandom } from '../../../support/random.js'
import { decodeWrite, registerReader } from '../register.js'
import { Schedule } from '../schedule.js'
import { SimNode, type SimContext } from '../sim-node.js'
import type { Degradation } from './degradations.js'
import { Isolations } from './isolations.js'
import { startJitter } from './jitter.js'
import { WatchedNode } from './watched-node.js'

const voters = ['n1', 'n2', 'n3']
/** By this time the leader is long established, and every node has a baseline. */
const settledMs = 60_000
const thinkMs = 250

export interface HealthRun {
  readonly seed: number
  /** Null keeps all machines healthy. */
  readonly ailment: Degradation | null
  /** How long the run continues after the cluster has settled. */
  readonly lastsMs: number
  /** If false, the nodes assess each other's health but do not act on it. */
  readonly acts: boolean
}

export interface HealthFigures {
  /** The time from the degradation until another node became leader, or null if none did. */
  readonly leftAfterMs: number | null
  /** The number of leader changes after the cluster had settled. */
  readonly moves: number
  /** The leader changes that the health watch initiated. */
  readonly handovers: number
  /** The time from the degradation until enough nodes wanted to isolate the node, or null if they never did. */
  readonly isolatedAfterMs: number | null
  /** The number of healthy nodes that would have been isolated. */
  readonly wronglyIsolated: number
  /** The latency, including retries, of each write begun in the second half of the run. */
  readonly writesMs: readonly number[]
  readonly acknowledged: number
  /** Acknowledged writes that are missing from the final leader's log. */
  readonly lost: number
}

export function simulateHealth(run: HealthRun): HealthFigures {
  return new HealthSimulation(run).run()
}

class HealthSimulation {
  private readonly options: HealthRun
  private readonly schedule = new Schedule()
  private readonly random: SeededRandom
  private readonly network: Network
  private readonly nodes = new Map<NodeId, SimNode>()
  private readonly watched = new Map<NodeId, WatchedNode>()
  private readonly clients: Clients
  private readonly leaders: { readonly id: NodeId; readonly atMs: number }[] = []
  private readonly acknowledged: number[] = []
  private readonly writes: { readonly atMs: number; readonly ms: number }[] = []

  constructor(options: HealthRun) {
    this.options = options
    const { schedule } = this
    const random = new SeededRandom(options.seed ^ 0x11ea)
    this.random = random
    const simulated = optionsFromSeed(options.seed, {
      nodes: voters.length,
      clients: 0,
      keys: 4,
      tightLimits: false,
      clockDrift: 0,
      delayMinMs: 0.2,
      delayMeanMs: 0.3,
      diskMeanMs: 3,
      membershipEveryMs: 0,
      dropChance: 0,
      duplicateChance: 0,
      reorderChance: 0,
      snapshotEveryEntries: 0,
      attrition: false,
    })
    const digest = new EventDigest()
    const history = new History()
    this.network = new Network(simulated, schedule, random.fork(), digest)
    this.clients = new Clients(simulated, schedule, random.fork(), history, this.nodes)
    const disks = new Map<NodeId, Disk>()
    const context: SimContext = {
      options: simulated,
      schedule,
      digest,
      voters,
      network: this.network,
      oracles: new Oracles(disks, registerReader(history)),
      node: (id) => this.nodes.get(id),
      restored: () => undefined,
    }
    for (const id of voters) {
      const node = new SimNode(id, context, random.fork(), {
        output: (from, output) => {
          if (output.leadership?.leader === id) this.leaders.push({ id, atMs: schedule.nowMs })
          this.clients.output(from, output)
        },
        applied: (from, entry) => {
          this.clients.applied(from, entry)
        },
        died: () => undefined,
      })
      this.nodes.set(id, node)
      disks.set(id, node.disk)
    }
    this.network.deliver = (message) => {
      this.nodes.get(message.to)?.post({ kind: 'receive', message })
      this.watched.get(message.to)?.heard(message)
    }
  }

  run(): HealthFigures {
    const { schedule, network, random, options, watched } = this
    for (const node of this.nodes.values()) node.start()
    for (const node of this.nodes.values()) {
      const { acts } = options
      watched.set(node.id, new WatchedNode(node, { schedule, network, all: watched, acts }))
    }
    for (const machine of watched.values())
      startJitter(machine, random.fork(), { schedule, network })
    const isolations = new Isolations(schedule, watched)
    this.write()
    schedule.runUntil(settledMs)
    while (this.leader() === undefined) schedule.runUntil(schedule.nowMs + 100)
    const fromMs = schedule.nowMs
    const target = this.leader()
    if (target !== undefined && options.ailment !== null) {
      const others = [...watched.values()].filter((each) => each !== target)
      options.ailment.inject(target, { schedule, network, random: random.fork(), others })
    }
    const degradedId = options.ailment === null ? undefined : target?.node.id
    const before = this.handovers()
    schedule.runUntil(fromMs + options.lastsMs)
    const moves = this.leaders.filter(({ atMs }) => atMs > fromMs)
    const left = moves.find(({ id }) => id !== target?.node.id)
    const isolatedAtMs = isolations.wantedAtMs.get(degradedId ?? '')
    const halfMs = fromMs + options.lastsMs / 2
    return {
      leftAfterMs: left === undefined ? null : left.atMs - fromMs,
      moves: moves.length,
      handovers: this.handovers() - before,
      isolatedAfterMs: isolatedAtMs === undefined ? null : isolatedAtMs - fromMs,
      wronglyIsolated: [...isolations.wantedAtMs.keys()].filter((id) => id !== degradedId).length,
      writesMs: this.writes.filter(({ atMs }) => atMs >= halfMs).map(({ ms }) => ms),
      acknowledged: this.acknowledged.length,
      lost: this.lost(),
    }
  }

  private leader(): WatchedNode | undefined {
    return [...this.watched.values()].find(({ node }) => node.facts?.role === 'leader')
  }

  private handovers(): number {
    return [...this.watched.values()].reduce((sum, { watch }) => sum + watch.handovers, 0)
  }

  /** Makes one write after another, retrying each until it is acknowledged. */
  private write(atMs = this.schedule.nowMs): void {
    const { schedule } = this
    const leader = this.leader()
    if (leader === undefined) {
      schedule.after(10, () => {
        this.write(atMs)
      })
      return
    }
    const value = this.clients.write(leader.node.id, (outcome) => {
      if (outcome === 'done') {
        this.acknowledged.push(value)
        this.writes.push({ atMs, ms: schedule.nowMs - atMs })
      }
      schedule.after(outcome === 'done' ? this.random.between(0, 2 * thinkMs) : 10, () => {
        this.write(outcome === 'done' ? undefined : atMs)
      })
    })
  }

  private lost(): number {
    while (this.leader() === undefined) this.schedule.runUntil(this.schedule.nowMs + 100)
    const held = new Set(
      this.leader()?.node.disk.entries.flatMap(({ kind, payload }) =>
        kind === 'command' ? [decodeWrite(payload).value] : [],
      ),
    )
    return this.acknowledged.filter((value) => !held.has(value)).length
  }
}
