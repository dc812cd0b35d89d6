/**
 * Runs a whole cluster in virtual time, with real cores, state machines and node loops. During the fault phase only
 * safety is checked. Then a healed majority must commit and converge. A run rejects with the oracle's finding, the seed
 * and all options.
 */
import { featureLevelMax } from '../../../../src/core/approval/index.js'
import {
  checkHistory,
  type Operation,
} from '../../../../cluster/testing/chaos/linearizability/index.js'
import type { NodeStatus, PeerHello } from '../../../../src/server/node/ports/index.js'
import { oldestPeer } from '../../../../src/server/node/transport/options.js'
import { membersOf } from '../../../../src/core/raft/index.js'
import { chooseFrozen } from '../surviving-majority.js'
import { EventDigest } from '../digest.js'
import { Oracles, OracleViolation } from '../oracles.js'
import { SeededRandom } from '../../../support/random.js'
import { Schedule } from '../schedule.js'
import { alarmedLog } from './alarm-oracle.js'
import { AuditOracle } from './audit-oracle.js'
import { ClusterFaults } from './cluster-faults.js'
import { ClusterHistory } from './cluster-history.js'
import type { ClusterContext } from './cluster-context.js'
import { DamageAtlas } from './damage-atlas.js'
import { Defenders, removable } from './dishonest/defenders.js'
import { member } from './dishonest/genesis.js'
import { Attackers } from './dishonest/attackers.js'
import { Ledger } from './ledger.js'
import { Links } from './links.js'
import { LogTimeOracle } from './log-time-oracle.js'
import { clusterOptionsFromSeed, type ClusterOptions } from './options.js'
import { Operator } from './operator.js'
import { initialCluster, incarnationOf, makePeople } from './people.js'
import { SimClient, type ClientContext } from './sim-client.js'
import { RarePaths } from './rare-paths.js'
import { Release } from './release.js'
import { Requests } from './requests.js'
import { Server } from './server.js'
import { runTurns } from './turns.js'
import { Watcher } from './watchers.js'

export interface ClusterReport {
  readonly seed: number
  readonly digest: string
  readonly events: number
  readonly virtualMs: number
  readonly faults: Readonly<Record<string, number>>
  readonly terms: number
  readonly committed: number
  readonly activated: number
  /** Messages that reached the log after their `notAfter`, by log time. */
  readonly expired: number
  readonly writesAcknowledged: number
  readonly readsAnswered: number
  readonly batchesWatched: number
  readonly starts: number
  /** Membership changes that were activated. */
  readonly memberships: number
  /** Counts of repairs, halts of old builds and refused streams, by name. */
  readonly machines: Readonly<Record<string, number>>
  readonly levelsRaised: number
  readonly dishonestRemoved: number
  /** Responses to the dishonest users: counts by refusal code and by kind of accepted message. */
  readonly dishonestAnswers: Readonly<Record<string, number>>
  /** How often each named rare path was taken. */
  readonly sites: Readonly<Record<string, number>>
  /** Failed requests, counted by error code. */
  readonly codes: Readonly<Record<string, number>>
}

/** The time allowed for removing the dishonest users. Their hundreds of messages take nearly all of it. */
const removalMsMax = 600_000

export async function simulateCluster(
  seed: number,
  change: Partial<ClusterOptions> = {},
  onHistory: (history: readonly Operation[]) => void = () => undefined,
): Promise<ClusterReport> {
  const options = clusterOptionsFromSeed(seed, change)
  const simulation = new ClusterSimulation(options)
  try {
    return await simulation.run()
  } catch (thrown) {
    const message = thrown instanceof Error ? thrown.message : String(thrown)
    throw new Error(`seed ${seed}: ${message}\n  options: ${JSON.stringify(options)}`, {
      cause: thrown,
    })
  } finally {
    onHistory(simulation.operations())
  }
}

class ClusterSimulation {
  private readonly options: ClusterOptions
  private readonly schedule = new Schedule()
  private readonly digest = new EventDigest()
  private readonly history = new ClusterHistory()
  /** Counts of server events, by name. */
  private readonly counts = new Map<string, number>()
  private readonly random: SeededRandom
  private readonly links: Links
  private readonly rare: RarePaths
  private readonly oracles: Oracles
  private readonly ledger: Ledger
  private readonly audit = new AuditOracle()
  /** Grows as nodes are admitted. All parts of the simulation share this array. */
  private readonly servers: Server[]
  private readonly operator: Operator | null
  private readonly release: Release | null
  private readonly atlas: DamageAtlas
  private readonly faults: ClusterFaults
  private readonly requests: Requests
  private readonly persons: readonly SimClient[]
  private readonly watchers: readonly Watcher[]
  private readonly dishonest: {
    readonly attackers: Attackers
    readonly defenders: Defenders
  } | null
  private violation: { readonly thrown: unknown } | null = null
  private events = 0

  constructor(options: ClusterOptions) {
    this.options = options
    const random = new SeededRandom(options.seed ^ 0xc105)
    this.random = random
    const linkOptions = {
      ...options,
      checksIdentity: options.mutant !== 'anybody may say who it is',
    }
    this.links = new Links(linkOptions, this.schedule, random.fork(), this.digest, {
      sent: (message) => {
        this.oracles.sent(message)
      },
      cosigned: (by, signed) => {
        this.audit.signed(by, signed)
      },
      established: (one, other) => {
        if (this.isStranger(one, other) || this.isStranger(other, one)) {
          throw new OracleViolation('a replaced disk is let in nowhere', { ends: [one, other] })
        }
      },
    })
    this.rare = new RarePaths(random.fork(), options.rarePaths)
    const people = makePeople(options.realSignatures)
    this.ledger = new Ledger(people.verify)
    const disks = new Map<string, Server['disk']>()
    this.oracles = new Oracles(disks, this.ledger)
    const isUpgraded = options.upgradeEveryMs > 0
    const build = isUpgraded ? oldestPeer.featureLevelMax : featureLevelMax
    // The dishonest users have a separate stream, so that they do not shift the seed's other draws.
    const plot = new SeededRandom(options.seed ^ 0xbad)
    const sponsor = options.dishonest ? plot.pick([member, 'alice']) : null
    const founded = initialCluster(options.nodes, isUpgraded ? 1 : options.featureLevel, sponsor)
    const context: ClusterContext = {
      options,
      schedule: this.schedule,
      links: this.links,
      digest: this.digest,
      oracles: this.oracles,
      ledger: this.ledger,
      logTime: new LogTimeOracle(() => this.servers.filter(({ isImpostor }) => !isImpostor)),
      audit: this.audit,
      founded,
      verify: options.mutant === 'a verifier that accepts everything' ? () => true : people.verify,
      log: alarmedLog(
        () => this.servers.some(({ damage }) => damage.wasStruck),
        (thrown) => context.violated(thrown),
      ),
      rare: this.rare,
      count: (what) => this.counts.set(what, (this.counts.get(what) ?? 0) + 1),
      violated: (thrown) => {
        this.violation ??= { thrown }
      },
    }
    const { genesis } = founded
    this.servers = genesis.nodes.map(
      ({ id }) =>
        new Server({ id, known: genesis.nodes, diskNumber: 1, build }, context, random.fork()),
    )
    for (const server of this.servers) disks.set(server.id, server.disk)
    this.atlas = new DamageAtlas(this.servers, this.oracles, random.fork(), {
      replace: ({ id }) => {
        const serverOptions = {
          id,
          known: genesis.nodes,
          diskNumber: 2,
          build: featureLevelMax,
        } as const
        const impostor = new Server(serverOptions, context, random.fork())
        this.servers.push(impostor)
        impostor.startLater(random.between(1, 1_000))
      },
      wanted: () => this.operator?.wanted ?? [],
    })
    this.faults = new ClusterFaults(
      options,
      this.schedule,
      random.fork(),
      this.links,
      this.servers,
      this.atlas,
    )
    this.requests = new Requests(this.schedule, random.fork(), this.servers, this.ledger)
    const clientContext: ClientContext = {
      options,
      schedule: this.schedule,
      requests: this.requests,
      history: this.history,
      people,
      clusterId: founded.clusterId,
    }
    this.persons = Array.from(
      { length: options.clients },
      (_, at) =>
        new SimClient(String(at + 1), clientContext, random.fork(), options.shortLifeChance),
    )
    this.operator =
      options.membershipEveryMs === 0
        ? null
        : new Operator(
            new SimClient('0', clientContext, random.fork()),
            this.requests,
            random.fork(),
            {
              everyMs: options.membershipEveryMs,
              pairChance: options.pairChance,
              founders: options.nodes,
              lost: () => this.atlas.lost(),
              admit: (id, known) => {
                const serverOptions = { id, known, diskNumber: 1, build: featureLevelMax } as const
                const server = new Server(serverOptions, context, random.fork())
                disks.set(id, server.disk)
                this.servers.push(server)
                server.start()
              },
            },
          )
    this.release = isUpgraded
      ? new Release(new SimClient('0', clientContext, random.fork()), this.requests, random.fork())
      : null
    this.dishonest = options.dishonest ? this.dishonestSides(clientContext, plot) : null
    const { ledger, schedule, servers } = this
    this.watchers = Array.from(
      { length: options.watchers },
      (_, at) =>
        new Watcher(
          `w${at + 1}`,
          { schedule, servers, ledger, mutant: options.mutant, violated: context.violated },
          random.fork(),
        ),
    )
  }

  async run(): Promise<ClusterReport> {
    for (const server of this.servers) server.start()
    this.faults.start()
    for (const person of this.persons) this.attend(person.work())
    if (this.operator !== null) this.attend(this.operator.work())
    if (this.release !== null) this.attend(this.release.work())
    const sides =
      this.dishonest === null ? [] : [this.dishonest.attackers, this.dishonest.defenders]
    for (const side of sides) this.attend(side.work())
    for (const watcher of this.watchers) watcher.follow()
    const { faultyMs, electionTicksMax, tickMs } = this.options
    // At startup two leaders may be elected in a row, so let the cluster settle before counting.
    await this.runUntil(Math.min(3 * electionTicksMax * tickMs, faultyMs))
    const { leadersSeen } = this.oracles
    await this.runUntil(faultyMs)
    this.checkCalm(leadersSeen)
    for (const person of [...this.persons, ...sides]) person.isOver = true
    this.operator?.end()
    if (this.release !== null) this.release.isOver = true
    await this.live()
    this.checkLinearizable()
    if (this.dishonest !== null) await this.removeDishonest(this.dishonest.defenders)
    return this.report()
  }

  private dishonestSides(
    shared: ClientContext,
    random: SeededRandom,
  ): { attackers: Attackers; defenders: Defenders } {
    const requests = new Requests(this.schedule, random.fork(), this.servers, this.ledger)
    const clientContext = { ...shared, requests }
    const attackers = new Attackers(clientContext, random.fork())
    return { attackers, defenders: new Defenders(clientContext, random.fork(), attackers) }
  }

  private async removeDishonest(defenders: Defenders): Promise<void> {
    this.attend(defenders.removeBoth())
    await this.runUntil(this.schedule.nowMs + removalMsMax, () => defenders.removed === 2)
    if (defenders.removed === 2) return
    throw new OracleViolation(removable, { removed: defenders.removed, states: this.states() })
  }

  /** The liveness phase: heals a random majority and leaves the rest down. The cluster must serve and then converge. */
  private async live(): Promise<void> {
    const { schedule, random, servers, options } = this
    const electionMs = options.electionTicksMax * options.tickMs
    const lost = this.atlas.lost()
    const wanted = this.operator?.wanted ?? []
    const frozen = chooseFrozen(servers, this.oracles, random, {
      lost,
      wanted,
      leastAlive: options.leastAlive,
    })
    this.faults.heal(frozen)
    this.rare.isOver = true
    // A function, because a node may still be admitted after the healing.
    const core = (): readonly Server[] =>
      servers.filter(({ id }) => !frozen.has(id) && !lost.has(id))

    const healedAtMs = schedule.nowMs
    const before = this.oracles.committed.length
    const visitor = this.persons[0]
    let isLive = false
    const serve = async (): Promise<void> => {
      while (!isLive && schedule.nowMs < healedAtMs + 30 * electionMs) {
        const leader = servers.find((server) => server.isLeader)?.node
        if (leader && (await visitor?.correctLogTime(leader.status().machine.logTime))) {
          this.counts.set('log time set back', 1)
        }
        isLive = (await visitor?.change('/prod/healed')) === true
        // A request to a dead node fails immediately, so without a pause virtual time would not advance.
        if (!isLive) await this.requests.sleep(random.between(10, 300))
      }
    }
    this.attend(serve())
    await this.runUntil(healedAtMs + 10 * electionMs, () => this.oracles.committed.length > before)
    if (this.oracles.committed.length === before) {
      throw new OracleViolation('liveness: a healed majority commits in 10 election timeouts', {
        states: this.states(),
      })
    }
    const converged = (): boolean => isLive && this.hasConverged(core())
    const lacksCheckpoint = (): boolean =>
      isLive && !converged() && this.hasConverged(core(), false)
    await this.runUntil(healedAtMs + 30 * electionMs, converged)
    // The last leaves may be steps of an open change, whose checkpoint takes a minute.
    if (lacksCheckpoint()) {
      await this.runUntil(this.schedule.nowMs + 61_000, converged)
    }
    if (!converged()) {
      throw new OracleViolation('liveness: a healed majority converges in 30 election timeouts', {
        isLive,
        watchers: this.watchers.map((watcher) => watcher.isUpToDate),
        states: this.states(),
      })
    }
  }

  /**
   * Returns true if `one` has a replaced disk and `at` knows its id. A node that does not know the id, because it is
   * behind and has no leader, admits it (src/server/node/membership/members.ts).
   */
  private isStranger(one: PeerHello, at: PeerHello): boolean {
    if (one.incarnation === incarnationOf(one.nodeId, 1)) return false
    const host = this.servers.find(({ id, isImpostor }) => id === at.nodeId && !isImpostor)
    const members = host?.node?.status().members ?? []
    return members.some(({ id }) => id === one.nodeId)
  }

  private hasConverged(core: readonly Server[], withCheckpoint = true): boolean {
    // Searches all servers, because the leader may have been under repair when the others were healed.
    const leader = this.servers.find((server) => server.isLeader)
    if (leader === undefined) return false
    // Removed nodes need not catch up.
    const members = leader.configurations.flatMap(membersOf)
    const living = core.filter(({ id }) => members.includes(id))
    const certifies = withCheckpoint && canCertify(living)
    return (
      living.every(
        ({ node, appliedIndex }) =>
          appliedIndex === this.oracles.committed.length &&
          node?.isReady() === true &&
          (!certifies || isCertified(node.audit.facts())),
      ) && this.watchers.every((watcher) => watcher.isUpToDate)
    )
  }

  /** Checks that, in a run without faults, no leader is elected after the cluster has settled. */
  private checkCalm(leadersWhenSettled: number): void {
    const { options, faults, links, oracles } = this
    if (faults.counts.size > 0 || links.faults > 0 || options.membershipEveryMs > 0) return
    if (options.delayMeanMs > 10 || options.clockDrift > 0) return
    if (oracles.leadersSeen > Math.max(1, leadersWhenSettled)) {
      throw new OracleViolation('without faults nobody else is elected', {
        leaders: oracles.leadersSeen,
        leadersWhenSettled,
      })
    }
  }

  /** Returns the clients' history so far. */
  operations(): readonly Operation[] {
    const values = new Set<number>()
    for (const { written } of this.ledger.activations) {
      for (const { content } of written) {
        if (content.kind === 'value' && typeof content.value === 'number') values.add(content.value)
      }
    }
    const moves = this.ledger.moves()
    return this.history.operations(values, (digest) => moves.get(digest))
  }

  private checkLinearizable(): void {
    const verdict = checkHistory(this.operations())
    if (verdict.verdict !== 'linearizable') {
      throw new OracleViolation('the history of every path is linearizable', { verdict })
    }
  }

  private async runUntil(endMs: number, isOver: () => boolean = () => false): Promise<void> {
    this.events += await runTurns(this.schedule, endMs, () => this.violation !== null || isOver())
    if (this.violation !== null) throw this.violation.thrown
  }

  private attend(work: Promise<void>): void {
    work.catch((thrown: unknown) => {
      this.violation ??= { thrown }
    })
  }

  private states(): unknown {
    return this.servers.map(({ id, node }) => {
      if (node === null) return { id, state: 'dead' }
      const { raft, machine, audit, ready } = node.status()
      const { role, term, leader, lastIndex, commitIndex, configuration, peers } = raft
      return {
        id,
        ready,
        role,
        term,
        leader,
        lastIndex,
        commitIndex,
        configuration,
        applied: machine.appliedIndex,
        audit,
        peers,
      }
    })
  }

  private report(): ClusterReport {
    const { oracles, ledger, history, faults, links, requests } = this
    return {
      seed: this.options.seed,
      digest: this.digest.text(),
      events: this.events,
      virtualMs: this.schedule.nowMs,
      faults: { ...Object.fromEntries(faults.counts), message: links.faults },
      machines: { ...Object.fromEntries(this.counts), ...refusedFor(links.refusals) },
      levelsRaised: this.release?.isLive === true ? 1 : 0,
      dishonestRemoved: this.dishonest?.defenders.removed ?? 0,
      dishonestAnswers: Object.fromEntries([...(this.dishonest?.attackers.answers ?? [])].sort()),
      terms: oracles.leadersSeen,
      committed: oracles.committed.length,
      activated: ledger.activations.length,
      expired: ledger.expired,
      writesAcknowledged: history.writesAcknowledged,
      readsAnswered: history.readsAnswered,
      batchesWatched: this.watchers.reduce((sum, watcher) => sum + watcher.batches, 0),
      starts: this.servers.reduce((sum, server) => sum + server.starts, 0),
      memberships: this.operator?.changes ?? 0,
      sites: this.rare.taken,
      codes: Object.fromEntries([...requests.codes].sort()),
    }
  }
}

/**
 * A node that took its state from one peer alone signs nothing until another member confirms it
 * (docs/decisions/030-a-snapshot-is-not-taken-on-trust.md). Without such a member, the rest is no majority.
 */
function canCertify(living: readonly Server[]): boolean {
  return living.every(
    ({ id, disk: { reliesOn } }) =>
      reliesOn === null || living.some((other) => other.id !== id && other.id !== reliesOn),
  )
}

/** Returns true if every leaf is certified, except that of the checkpoint itself. */
function isCertified(audit: NodeStatus['audit']): boolean {
  return audit === null || audit.certified?.size === audit.size - 1
}

function refusedFor(refusals: ReadonlyMap<string, number>): Readonly<Record<string, number>> {
  return Object.fromEntries(
    [...refusals].map(([field, count]) => [`stream refused for its ${field}`, count]),
  )
}
