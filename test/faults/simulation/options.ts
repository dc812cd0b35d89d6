/**
 * Derives every parameter of a run from one seed. Swarm testing (Groce et al., ISSTA 2012): each seed turns off whole
 * classes of faults, because faults of one class can hide bugs that another would expose.
 */
import { attritionOf } from './attrition.js'
import { SeededRandom } from '../../support/random.js'

/** Deliberate bugs in the simulation, which show that the oracles catch them. */
export type Mutant =
  | 'disk forgets synced votes'
  | 'disk loses synced entries'
  | 'replies leave before the disk'
  | 'reads are answered at once'
  | 'network grants refused votes'
  | 'network alters entries'
  | 'acknowledged before committed'

export interface SimulationOptions {
  readonly seed: number
  readonly nodes: number
  readonly faultyMs: number
  readonly mutant: Mutant | null

  readonly delayMinMs: number
  readonly delayMeanMs: number
  readonly dropChance: number
  readonly duplicateChance: number
  /** The chance that a message gets an extra delay, so that later ones overtake it. */
  readonly reorderChance: number

  /** The mean time between faults of each class. 0 turns the class off. */
  readonly partitionEveryMs: number
  readonly asymmetric: boolean
  readonly crashEveryMs: number
  readonly powerCutEveryMs: number
  readonly refusedRedials: boolean
  readonly falseAlarmEveryMs: number
  readonly reconnectEveryMs: number
  readonly stallEveryMs: number
  readonly slowDiskEveryMs: number
  readonly transferEveryMs: number
  /** Crashes or cuts off the leader, so that logs diverge and old terms leave uncommitted tails. */
  readonly strikeLeaderEveryMs: number
  readonly distrustEveryMs: number
  /** A node switches to a random timing, and may consider itself unhealthy. */
  readonly retimeEveryMs: number
  /** A machine that the cluster can spare goes down, for good or until it is far behind. */
  readonly lossEveryMs: number
  /** Combines replaced members, permanently lost machines and short logs (attrition.ts). */
  readonly attrition: boolean
  /** Only a bare majority is alive in the healed phase. */
  readonly leastAlive: boolean
  /** Requests a random membership change. `spares` extra nodes wait to be admitted. */
  readonly membershipEveryMs: number
  readonly spares: number
  /** Applied entries between two snapshots. With 0 the log is never compacted. */
  readonly snapshotEveryEntries: number
  readonly keptEntries: number

  readonly diskMeanMs: number
  /** The chance that a write in progress during a crash still reaches the disk. */
  readonly unsyncedSurvivesChance: number
  readonly clockDrift: number

  readonly clients: number
  readonly thinkMs: number
  readonly keys: number
  /** Uses small windows and limits, to exercise flow control. */
  readonly tightLimits: boolean
}

export function optionsFromSeed(
  seed: number,
  change: Partial<SimulationOptions> = {},
): SimulationOptions {
  const random = new SeededRandom(seed)
  const calm = random.chance(0.1)
  const on = (chance: number, min: number, max: number): number => {
    const drawn = random.between(min, max)
    return random.chance(chance) && !calm ? drawn : 0
  }
  // Tight limits come with less load. A small window acts like a slow link, and a single voter under full load would
  // leave its learners too far behind to catch up in the liveness phase.
  const tightLimits = random.chance(0.4)
  return {
    seed,
    nodes: random.pick([1, 2, 3, 3, 3, 4, 5, 5, 5, 5, 7]),
    faultyMs: 25_000,
    mutant: null,
    delayMinMs: random.between(0, 10),
    delayMeanMs: random.between(0.5, 60),
    dropChance: on(0.5, 0, 0.3),
    duplicateChance: on(0.5, 0, 0.3),
    reorderChance: on(0.5, 0, 0.3),
    partitionEveryMs: on(0.6, 1_000, 6_000),
    asymmetric: random.chance(0.5),
    crashEveryMs: on(0.6, 1_000, 6_000),
    powerCutEveryMs: on(0.3, 4_000, 12_000),
    refusedRedials: random.chance(0.7),
    falseAlarmEveryMs: on(0.3, 200, 3_000),
    reconnectEveryMs: on(0.4, 200, 3_000),
    stallEveryMs: on(0.4, 1_000, 6_000),
    slowDiskEveryMs: on(0.4, 2_000, 8_000),
    transferEveryMs: on(0.4, 500, 4_000),
    distrustEveryMs: on(0.3, 1_000, 6_000),
    diskMeanMs: random.between(0.1, 8),
    unsyncedSurvivesChance: random.pick([0, 0.5, 1]),
    clockDrift: random.pick([0, 0.05, 0.2]),
    clients: random.int(1, 6),
    thinkMs: random.pick(tightLimits ? [100, 300] : [0, 5, 50]),
    keys: random.int(1, 4),
    tightLimits,
    strikeLeaderEveryMs: on(0.4, 300, 3_000),
    lossEveryMs: 0,
    attrition: false,
    leastAlive: false,
    membershipEveryMs: on(0.4, 500, 5_000),
    spares: random.int(0, 3),
    snapshotEveryEntries: random.chance(0.6) ? random.int(5, 60) : 0,
    keptEntries: random.pick([0, 0, 5, 50]),
    retimeEveryMs: on(0.4, 500, 5_000),
    ...attrition(seed, change.attrition),
    ...change,
  }
}

function attrition(seed: number, asked: boolean | undefined): Partial<SimulationOptions> {
  const random = attritionOf(seed, asked)
  if (random === null) return {}
  return {
    attrition: true,
    nodes: random.pick([2, 3, 3, 3, 4, 5]),
    spares: random.int(2, 5),
    membershipEveryMs: random.between(300, 3_000),
    lossEveryMs: random.between(2_000, 10_000),
    leastAlive: random.chance(0.8),
    snapshotEveryEntries: random.int(3, 25),
    keptEntries: random.pick([0, 0, 5]),
  }
}
