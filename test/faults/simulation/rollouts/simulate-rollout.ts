/** Runs one staged change under faults that its seed chooses, and returns the invariants that it broke. */
import { durationMs, type Stage } from '../../../../src/core/approval/index.js'
import { Reach } from '../../../../src/domain/rollouts/index.js'
import { silenceMsOf, type HeardReport } from '../../../../src/domain/rollouts/registry.js'
import type { DeliveredChange } from '../../../../src/domain/queries/changes/deliveries.js'
import { SeededRandom } from '../../../support/random.js'
import { SimCluster, stepMs } from './sim-cluster.js'
import { SimEdge } from './sim-edge.js'
import {
  canary,
  crowdingReplicas,
  everyMs,
  inventedReplicas,
  reads,
  SimReplica,
  type Harm,
  type Lie,
} from './sim-replicas.js'

export interface Scenario {
  readonly seed: number
  readonly harm: Harm
  readonly lie: Lie
  /** If set, no honest report arrives during much of the first stage. */
  readonly hasOutage?: boolean
  /** If set, the honest replicas report through an edge. */
  readonly hasEdge?: boolean
  /** If set, no honest reporter has enough replicas to be owed one in the first stage. */
  readonly isSmall?: boolean
}

const bake = '10s'
const byShare: readonly Stage[] = [10, 50, 100].map((share) => ({ share, bake }))
const activationMs = 8000
/** Nodes restart and leaders change until then. Progress is due in the time after it. */
const faultsEndMs = 50_000
const endMs = 150_000
/** Three passes, and up to two selections of each node if their views differ. */
const talliesPerStageMax = 9

export async function simulateRollout(scenario: Scenario): Promise<readonly string[]> {
  const run = new Run(scenario)
  await run.toEnd()
  return [...run.broken]
}

class Run {
  readonly broken = new Set<string>()
  readonly #scenario: Scenario
  readonly #random: SeededRandom
  readonly #cluster: SimCluster
  readonly #edge = new SimEdge()
  readonly #changeId: string
  readonly #stages: readonly Stage[]
  readonly #honest: readonly SimReplica[]
  readonly #replicas: SimReplica[]
  #change: DeliveredChange | undefined
  #reach: Reach | undefined
  #stage = { begunMs: activationMs, tallies: 0 }
  #isRecovered = false

  constructor(scenario: Scenario) {
    const { seed, harm, lie } = scenario
    const random = new SeededRandom(seed)
    const service = (person: string, length: number): SimReplica[] =>
      Array.from({ length }, (_, n) => {
        const labels = person === 'shop' && n === 0 && { labels: canary }
        return new SimReplica(person, { unit: `${person}-${n}`, ...labels }, harm, random)
      })
    this.#scenario = scenario
    this.#random = random
    this.#cluster = new SimCluster(random.fork())
    this.#changeId = seed.toString(16).padStart(32, 'c')
    this.#stages = random.chance(0.3) ? [{ labels: canary, bake }, ...byShare] : byShare
    this.#honest = scenario.isSmall
      ? service('shop', random.int(2, 9))
      : [...service('shop', random.int(10, 20)), ...service('cart', random.int(0, 12))]
    this.#replicas = [...this.#honest, ...inventedReplicas(lie, this.#honest, random)]
    this.#cluster.harness.listeners.add(({ events }) => {
      this.#read()
      for (const { kind } of events) {
        if (kind === 'activated' && lie === 'crowds') this.#crowd()
        if (kind === 'staged') this.#checkPass()
        if (kind === 'staged' || kind === 'selected') this.#checkReach()
        if (kind === 'tallied' && this.#change?.rollback === undefined) this.#countTally()
        if (kind === 'recovered') this.#checkRecovery()
      }
    })
  }

  async toEnd(): Promise<void> {
    const cluster = this.#cluster
    const random = this.#random
    for (let nowMs = 0; nowMs < endMs && !this.#isOver(); nowMs += stepMs) {
      if (nowMs === activationMs)
        cluster.activate(this.#changeId, { set: { '/prod/a': 1 }, stages: this.#stages })
      if (nowMs > activationMs && nowMs < faultsEndMs) {
        if (random.chance(0.01)) cluster.restartNode(random.int(500, 5000))
        if (random.chance(0.015)) cluster.changeLeader(stepMs * random.int(2, 16))
      }
      for (const replica of this.#replicas) this.#report(replica, nowMs)
      const batch = this.#scenario.hasEdge ? this.#edge.step(cluster.clock.wallMs()) : null
      if (batch !== null) cluster.send(batch)
      if (this.#scenario.lie === 'poses' && nowMs % 1000 === 0) cluster.send(this.#posed())
      await cluster.step()
    }
    this.#checkEnd()
  }

  #crowd(): void {
    if (this.#reach === undefined || this.#change?.rollback !== undefined) return
    for (const replica of crowdingReplicas(this.#reach, this.#random)) this.#replicas.push(replica)
  }

  #report(replica: SimReplica, nowMs: number): void {
    const { person, reader } = replica
    const at = this.#reach?.deliveredAt(reader)
    const report = replica.step(nowMs, { at, rolledBackAt: this.#change?.rollback?.index })
    if (report === null || (person !== 'liar' && this.#isInOutage(nowMs))) return
    const source = `${person} ${reader.unit} ${report.run ?? ''}`
    const heard = { person, source, at: this.#cluster.clock.wallMs(), everyMs, units: [report] }
    if (this.#scenario.hasEdge && person !== 'liar') this.#edge.registry.take(heard, heard.at)
    else this.#cluster.send(heard)
  }

  #posed(): HeardReport {
    const revision = this.#cluster.harness.index
    const units = this.#honest.map(({ person, reader }) => ({ ...reader, person, reads, revision }))
    const at = this.#cluster.clock.wallMs()
    return { person: 'liar', source: 'posed', at, everyMs, relays: units.length, units }
  }

  #isInOutage(nowMs: number): boolean {
    return (
      this.#scenario.hasOutage === true &&
      nowMs > activationMs + 5000 &&
      nowMs < activationMs + 30_000
    )
  }

  #read(): void {
    this.#change = this.#cluster.harness.machine.reads.delivered(this.#changeId)
    this.#reach = this.#change && new Reach(this.#change)
  }

  #isEverywhere(): boolean {
    return this.#change?.delivery.moves.length === this.#stages.length
  }

  #isOver(): boolean {
    if (this.#change?.rollback !== undefined) return this.#isRecovered
    return this.#isEverywhere() && this.#cluster.clock.nowMs > this.#stage.begunMs + 10_000
  }

  #expect(isTrue: boolean, broken: string): void {
    if (!isTrue) this.broken.add(`${broken} (stage ${this.#change?.delivery.moves.length ?? 0})`)
  }

  #checkPass(): void {
    const { nowMs } = this.#cluster.clock
    const latestMs = nowMs - durationMs(bake)
    const hasEvidence = this.#honest.some(({ runsSinceMs }) => (runsSinceMs ?? nowMs) <= latestMs)
    this.#expect(this.#stage.begunMs <= latestMs, 'a stage ended before its time')
    this.#expect(hasEvidence, 'no honest unit had run the change for the time of a stage')
    this.#expect(this.#scenario.harm === 'none', 'a harmful change passed a stage')
    // An edge speaks for a replica until it finds it silent.
    const noticeMs = this.#scenario.hasEdge ? silenceMsOf(everyMs) + everyMs : 0
    const isUnheard = this.#isInOutage(nowMs) && this.#isInOutage(nowMs - noticeMs)
    this.#expect(!isUnheard, 'a stage passed without honest reports')
    this.#stage = { begunMs: nowMs, tallies: 0 }
  }

  #checkReach(): void {
    const begun = this.#stages.slice(0, this.#change?.delivery.moves.length)
    const shares = begun.flatMap((stage) => ('share' in stage ? [stage.share] : []))
    const share = shares.at(-1) ?? 0
    const reached = this.#honest
      .map(({ reader }) => reader)
      .filter((reader) => this.#reach?.deliveredAt(reader) !== undefined)
      .filter(({ labels }) => labels === undefined || this.#stages === byShare)
    const named = reached.filter(
      ({ unit }) => (this.#reach?.positionOf(unit) ?? 0) >= share * 10_000,
    )
    const { size } = new Set(this.#replicas.map(({ person }) => person))
    this.#expect(
      named.length <= size * shares.length,
      'more than one stand-in per reporter and stage',
    )
    const isInShare = reached.length <= Math.max(size, (this.#honest.length * share) / 100)
    this.#expect(isInShare || this.#scenario.lie !== 'none', 'it reached more than its share')
  }

  #countTally(): void {
    this.#stage.tallies += 1
    this.#expect(this.#stage.tallies <= talliesPerStageMax, 'too many entries')
  }

  #checkRecovery(): void {
    this.#isRecovered = true
    const isRestored = this.#honest.every(({ runsSinceMs }) => runsSinceMs === null)
    this.#expect(isRestored, 'it recovered while a unit ran the change')
  }

  #checkEnd(): void {
    const { harm, lie } = this.#scenario
    const isRolledBack = this.#change?.rollback !== undefined
    if (harm === 'none' && lie !== 'accuses') {
      this.#expect(!isRolledBack, 'a harmless change was rolled back')
      this.#expect(isRolledBack || this.#isEverywhere(), 'a harmless change did not go through')
    } else {
      this.#expect(isRolledBack, 'failures did not roll it back')
      this.#expect(!isRolledBack || this.#isRecovered, 'the rollback did not recover')
    }
  }
}
