/** The parts of a soak. Each is a separate program, scaled to the length of the soak. */
import { nemesisNames } from '../../../cluster/testing/chaos/nemeses/index.js'
import {
  readChaos,
  readDisks,
  readMutant,
  readSearch,
  readSimulation,
  type Reader,
} from './figures.js'

export interface Part {
  readonly name: string
  readonly program: string
  readonly parameters: readonly string[]
  readonly limitSeconds: number
  readonly read: Reader
}

/** The goals for a soak of one hour. */
export const hourGoals = {
  seeds: 7200,
  faults: 216_000,
  nemeses: 12,
  operations: 100_000,
} as const

/** The simulator levels' shares of the time. The other parts are bounded by their amount of work. */
const coreShare = 0.6
const clusterShare = 0.2
/** The cluster level runs fewer seeds, because they are slower and cover more code. */
const clusterSeedsAnHour = 600
const worldsAMinute = 10_000
const slackSeconds = 120
/** A soak of at least this length tests all mutants. A shorter one tests the ten that run on every merge. */
const allMutantsMinutes = 10

export interface SoakOptions {
  readonly minutes: number
  /** The seed of all parts. */
  readonly seed: number
  /** Another version's `dist/` for the mixed-version test. Without it, the chaos program builds an older commit. */
  readonly otherBuild: string | undefined
  /** Prefixes of the names of the parts to run. Empty means all. */
  readonly only: readonly string[]
}

export function partsOf(options: SoakOptions): readonly Part[] {
  const { only } = options
  const all = [
    simulation('core', options),
    simulation('cluster', options),
    ...chaos(options),
    mutants(options),
    ...searches(options),
    ...disks(options),
  ]
  return all.filter(({ name }) => only.length === 0 || only.some((word) => name.startsWith(word)))
}

const scaled = (anHour: number, minutes: number) => Math.max(1, Math.round((anHour * minutes) / 60))

function simulation(level: 'core' | 'cluster', { minutes, seed }: SoakOptions): Part {
  const anHour = level === 'core' ? hourGoals.seeds : clusterSeedsAnHour
  const share = minutes * (level === 'core' ? coreShare : clusterShare)
  return {
    name: `simulate ${level}`,
    program: 'test/faults/simulation/main.js',
    parameters: [
      '--level',
      level,
      '--seed',
      String(seed),
      '--json',
      '--seeds',
      String(scaled(anHour, minutes)),
      '--minutes',
      String(share),
    ],
    // Allows time for the last seed to finish, and for a failed one to be shrunk.
    limitSeconds: Math.ceil(share * 60) + 3 * slackSeconds,
    read: readSimulation,
  }
}

function chaos({ minutes, seed, otherBuild }: SoakOptions): Part[] {
  const seconds = Math.max(3, Math.round(minutes))
  return nemesisNames.map((name) => ({
    name: `chaos ${name}`,
    program: 'cluster/testing/chaos/main.js',
    parameters: [
      '--nemesis',
      name,
      '--seconds',
      String(seconds),
      '--seed',
      String(seed),
      '--json',
      ...(otherBuild === undefined ? [] : ['--other-build', otherBuild]),
    ],
    limitSeconds: 2 * seconds + 2 * slackSeconds,
    read: readChaos,
  }))
}

function mutants({ minutes }: SoakOptions): Part {
  const isAll = minutes >= allMutantsMinutes
  return {
    name: 'mutants',
    program: 'test/faults/mutants/main.js',
    parameters: ['--json', ...(isAll ? [] : ['--ten', '--seeds', '0'])],
    limitSeconds: Math.ceil(minutes * 60) + 5 * slackSeconds,
    read: readMutant,
  }
}

function searches({ minutes }: SoakOptions): Part[] {
  const worlds = String(Math.round(worldsAMinute * minutes))
  // These bounds differ from those used on every merge: more messages in flight, and no crashes.
  const bounds = ['--terms', '1', '--entries', '1', '--crashes', '0', '--messages', '2']
  const part = (name: string, parameters: readonly string[]): Part => ({
    name,
    program: 'test/faults/formal/main.js',
    parameters: ['--json', ...parameters],
    limitSeconds: Math.ceil(minutes * 60) + slackSeconds,
    read: readSearch,
  })
  return [
    part('search', ['--worlds', worlds]),
    part('search to the end', ['--exhaust', '--beginning', 'rest', ...bounds]),
  ]
}

/** The exhaustive disk tests: every crash point, and the corruption sweep. */
function disks({ minutes }: SoakOptions): Part[] {
  return ['crash-points', 'corruption-sweep'].map((name) => ({
    name,
    program: `test/server/storage/${name}-main.js`,
    parameters: ['--json'],
    limitSeconds: Math.ceil(minutes * 60) + 5 * slackSeconds,
    read: readDisks,
  }))
}
