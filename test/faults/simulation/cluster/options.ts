/**
 * Derives every parameter of a cluster run from one seed. Swarm testing (Groce et al., ISSTA 2012): each seed turns off
 * whole classes of faults, because faults of one class can hide bugs that another would expose. Half the seeds have no
 * storage faults, and one in ten has no faults at all.
 */
import { featureLevelMax } from '../../../../src/core/approval/index.js'
import { patienceMsDefault } from '../../../../src/server/node/engine/jump-guarded-clock.js'
import { attritionOf } from '../attrition.js'
import { SeededRandom } from '../../../support/random.js'
import type { DiskOptions } from './sim-disk.js'
import type { LinkOptions } from './endpoint.js'

/** Deliberate bugs in the simulation, which show that the oracles catch them. */
export type ClusterMutant =
  | 'log writes are confirmed before they are durable'
  | 'reads are answered from the local state'
  | 'a verifier that accepts everything'
  | 'a watcher loses a batch'
  | 'one node judges signatures differently'
  | 'a damaged log is cut where the damage begins'
  | 'anybody may say who it is'
  | 'a level is raised whoever knows it'
  | 'every wall clock is believed'

export interface ClusterOptions extends DiskOptions, Omit<LinkOptions, 'checksIdentity'> {
  readonly seed: number
  readonly nodes: number
  readonly faultyMs: number
  readonly mutant: ClusterMutant | null
  /** Users sign with real Ed25519 instead of the stub. Nodes always do. */
  readonly realSignatures: boolean
  readonly tickMs: number
  readonly heartbeatTicks: number
  readonly electionTicksMin: number
  readonly electionTicksMax: number
  /** Uses small windows and limits, to exercise flow control. */
  readonly tightLimits: boolean

  /** The mean time between faults of each class. 0 turns the class off. */
  readonly crashEveryMs: number
  readonly powerCutEveryMs: number
  readonly strikeLeaderEveryMs: number
  readonly partitionEveryMs: number
  readonly asymmetric: boolean
  /** A link is cut and restored several times in quick succession. */
  readonly flapEveryMs: number
  readonly stallEveryMs: number
  readonly slowDiskEveryMs: number
  readonly syncErrorEveryMs: number
  readonly diskFullEveryMs: number
  readonly clockJumpEveryMs: number
  /** The clocks of one machine, a majority or all are temporarily off by minutes to a year. */
  readonly clockShiftEveryMs: number
  /** The longest that a clock must stay ahead after a jump before its node accepts the new time. */
  readonly clockPatienceMs: number
  /** How far ahead every clock is when its machine first boots. */
  readonly bootAheadMs: number
  /** Logs or snapshots are corrupted at rest, on a minority of the nodes. */
  readonly rotEveryMs: number
  /** A node returns under its id with an empty disk, and must never be admitted again. */
  readonly replaceDiskEveryMs: number
  /** A machine that the cluster can spare goes down, for good or until it is far behind. */
  readonly lossEveryMs: number
  /** The cluster starts at feature level 1 with the oldest build that is served, and its nodes are upgraded one by one. */
  readonly upgradeEveryMs: number
  /** The rates of monotonic clocks deviate by up to this fraction. */
  readonly clockDrift: number
  /** Wall clocks differ by up to this much. */
  readonly clockSkewMs: number

  /** The mean time between membership changes. 0 keeps the initial members. */
  readonly membershipEveryMs: number
  /** The share of membership changes that add or remove two nodes at once. */
  readonly pairChance: number
  /** Applied entries between two snapshots. */
  readonly snapshotEveryEntries: number
  /** Entries that the log keeps behind a snapshot. */
  readonly keptEntries: number

  /** Combines replaced members, permanently lost machines and short logs (attrition.ts). */
  readonly attrition: boolean
  /** Only a bare majority is alive in the healed phase. */
  readonly leastAlive: boolean

  /** Enables fault injection at the node's ports (rare-paths.ts). */
  readonly rarePaths: boolean

  /** A member and an agent misuse their real keys, and are removed at the end (dishonest/). */
  readonly dishonest: boolean
  /** The initial feature level, unless the run includes an upgrade. */
  readonly featureLevel: number

  readonly clients: number
  readonly watchers: number
  readonly thinkMs: number
  readonly keys: number
  /** The share of messages that are also sent with a corrupt signature, which must never be accepted. */
  readonly forgedChance: number
  /** The share of requests that are repeated after they were answered. */
  readonly repeatChance: number
  /** The share of messages that expire within seconds or minutes instead of days. */
  readonly shortLifeChance: number
}

export function clusterOptionsFromSeed(
  seed: number,
  change: Partial<ClusterOptions> = {},
): ClusterOptions {
  const random = new SeededRandom(seed)
  const calm = random.chance(0.1)
  const withStorageFaults = random.chance(0.5) && !calm
  const on = (chance: number, min: number, max: number): number => {
    const drawn = random.between(min, max)
    return random.chance(chance) && !calm ? drawn : 0
  }
  const onDisk = (chance: number, min: number, max: number): number => {
    const drawn = on(chance, min, max)
    return withStorageFaults ? drawn : 0
  }
  // Keep these draws first: changing the order of draws changes what every seed does.
  const rotEveryMs = onDisk(0.5, 2_000, 10_000)
  const replaceDiskEveryMs = onDisk(0.3, 5_000, 20_000)
  return {
    seed,
    nodes: random.pick([1, 3, 3, 3, 3, 5, 5, 5, 7]),
    faultyMs: 30_000,
    mutant: null,
    realSignatures: random.chance(0.1),
    ...random.pick([
      { tickMs: 50, heartbeatTicks: 2, electionTicksMin: 20, electionTicksMax: 40 },
      { tickMs: 25, heartbeatTicks: 4, electionTicksMin: 40, electionTicksMax: 80 },
      { tickMs: 50, heartbeatTicks: 3, electionTicksMin: 12, electionTicksMax: 24 },
    ]),
    tightLimits: random.chance(0.3),
    diskMeanMs: random.between(0.1, 8),
    unsyncedSurvivesChance: random.pick([0, 0.5, 1]),
    delayMinMs: random.between(0, 5),
    delayMeanMs: calm ? random.between(0.5, 10) : random.between(0.5, 40),
    dropChance: on(0.5, 0, 0.2),
    duplicateChance: on(0.5, 0, 0.3),
    reorderChance: on(0.5, 0, 0.2),
    refusedRedials: random.chance(0.7),
    crashEveryMs: on(0.5, 2_000, 10_000),
    powerCutEveryMs: onDisk(0.7, 3_000, 12_000),
    strikeLeaderEveryMs: on(0.4, 1_500, 8_000),
    partitionEveryMs: on(0.5, 2_000, 8_000),
    asymmetric: random.chance(0.5),
    flapEveryMs: on(0.3, 2_000, 10_000),
    stallEveryMs: on(0.4, 1_500, 8_000),
    slowDiskEveryMs: onDisk(0.5, 2_000, 10_000),
    syncErrorEveryMs: onDisk(0.5, 3_000, 12_000),
    diskFullEveryMs: onDisk(0.4, 4_000, 15_000),
    clockJumpEveryMs: on(0.4, 2_000, 10_000),
    clockDrift: calm ? 0 : random.pick([0, 0.01, 0.1]),
    clockSkewMs: calm ? 0 : random.pick([0, 50, 2_000]),
    rotEveryMs,
    replaceDiskEveryMs,
    lossEveryMs: 0,
    upgradeEveryMs: on(0.3, 1_000, 6_000),
    membershipEveryMs: on(0.6, 500, 5_000),
    pairChance: 0,
    snapshotEveryEntries: random.chance(0.7) ? random.int(10, 100) : Number.MAX_SAFE_INTEGER,
    keptEntries: random.pick([0, 0, 10, 50]),
    attrition: false,
    leastAlive: false,
    rarePaths: random.chance(0.7) && !calm,
    clients: random.int(1, 4),
    watchers: random.int(0, 4),
    thinkMs: random.pick([20, 300, 1_000]),
    keys: random.int(1, 8),
    forgedChance: random.pick([0, 0.05]),
    repeatChance: random.pick([0, 0.1, 0.5]),
    shortLifeChance: random.pick([0, 0, 0.05, 0.2]),
    clockShiftEveryMs: on(0.3, 2_000, 15_000),
    clockPatienceMs: patienceMsDefault,
    bootAheadMs: 0,
    featureLevel: featureLevelMax,
    ...attrition(seed, change.attrition),
    ...dishonest(seed, change.dishonest),
    ...change,
  }
}

/** Selects seeds 4, 9, 14 and so on. It draws nothing, so with `dishonest: false` they run like any other seed. */
function dishonest(
  seed: number,
  asked: boolean | undefined,
): Pick<ClusterOptions, 'dishonest'> & Partial<ClusterOptions> {
  // No upgrade, because that starts at level 1, where one member can block the others.
  return (asked ?? seed % 5 === 4) ? { dishonest: true, upgradeEveryMs: 0 } : { dishonest: false }
}

function attrition(seed: number, asked: boolean | undefined): Partial<ClusterOptions> {
  const random = attritionOf(seed, asked)
  if (random === null) return {}
  return {
    attrition: true,
    nodes: random.pick([2, 3, 3, 3, 4, 5]),
    membershipEveryMs: random.between(200, 1_000),
    pairChance: random.pick([0, 0.3]),
    lossEveryMs: random.between(2_000, 10_000),
    leastAlive: random.chance(0.8),
    snapshotEveryEntries: random.int(6, 40),
    keptEntries: random.pick([0, 0, 5]),
    thinkMs: random.pick([300, 1_000]),
  }
}
