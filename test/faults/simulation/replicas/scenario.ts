/** The history that a seed describes. Each seed uses only some kinds of steps and values, so that those meet often. */
import { featureLevelMax } from '../../../../src/core/approval/index.js'
import { SeededRandom } from '../../../support/random.js'
import { natures, type Nature } from './natures.js'
import { folderOf, readers, services, type Reader } from './real/readers.js'
import { kinds, type Behaviour } from './sim-program.js'
import { edits, faults, sharingEdits, type Edit, type Fault, type Level } from './vocabulary.js'

/** Lower feature levels have no services with a scope. */
const featureLevelMin = 15

export interface Step {
  readonly word: Edit | Fault
  /** Each step has its own dice, so that a history can be cut down. */
  readonly seed: number
}

/** What only the virtual level reads. */
interface Hosts extends Pick<Behaviour, 'kind' | 'symptom'> {
  readonly size: number
  readonly takesTurns: boolean
  readonly goesBack: boolean
  /** How often a watch gets a listing instead of what it has missed. */
  readonly listings: number
  /** The fault of the first replica that is never healed. */
  readonly frozen: 'none' | 'stall' | 'partition'
}

/** What only the real level reads. */
interface Founding {
  readonly foundedAt: number
  /** Readers are checked once the cluster has this feature level. */
  readonly featureLevel: number
  readonly readers: readonly Reader[]
  /** Those whose values people write. */
  readonly services: readonly string[]
  readonly hasAwkwardNames: boolean
  readonly hasLayouts: boolean
}

export interface Scenario extends Hosts, Founding {
  readonly level: Level
  readonly seed: number
  /** True if each reader also reads a shared prefix. */
  readonly isSharing?: boolean
  readonly natures: readonly Nature[]
  readonly steps: readonly Step[]
}

export function scenarioOf(seed: number, level: Level = 'virtual'): Scenario {
  const random = new SeededRandom(seed)
  const kind = random.pick(kinds)
  const goesBack = random.chance(0.25)
  const possible = natures[level].filter(
    (one) => (one !== 'rejected' || kind === 'agent') && (one !== 'cutting' || goesBack),
  )
  const writing: readonly Edit[] = ['change', ...edits[level].filter(() => random.chance(0.6))]
  const words = [...writing, ...writing, ...random.sample(faults[level], random.int(0, 5))]
  if (level === 'real') words.push(...writing.flatMap(companionsOf))
  const scenario: Scenario = {
    level,
    seed,
    kind,
    goesBack,
    symptom:
      kind === 'agent'
        ? 'is unwell'
        : random.pick(['is unwell', 'is unwell', 'crashes', 'is killed']),
    size: random.pick([1, 2, 3, 3, 4]),
    takesTurns: random.chance(0.7),
    natures: random.sample(possible, random.int(1, 3)),
    listings: random.pick([0, 0.3, 1]),
    frozen: random.pick(['none', 'none', 'none', 'stall', 'partition']),
    steps: Array.from({ length: level === 'real' ? 16 : random.int(4, 14) }, () => ({
      word: random.pick(words),
      seed: random.int(0, 2 ** 30),
    })),
    ...foundingOf(random),
  }
  if (level === 'real') return { ...scenario, steps: framed(scenario, random) }
  // A process that crashes on its values does not live long enough to find that they also cut it off.
  return scenario.natures.includes('cutting') ? { ...scenario, symptom: 'is unwell' } : scenario
}

/** The same history with a shared prefix, and with further steps among its own. */
export function withSharing(scenario: Scenario): Scenario {
  const random = new SeededRandom(scenario.seed).fork()
  const steps = scenario.steps.flatMap((step) =>
    random.chance(0.4)
      ? [step, { word: random.pick(sharingEdits), seed: random.int(0, 2 ** 30) }]
      : step,
  )
  const sharing = scenario.readers.map((one) => ({ ...one, isSharing: true }))
  return { ...scenario, isSharing: true, steps, readers: sharing }
}

/** Most words of the real level write nothing, and its time passes only in a step. */
const companionsOf = (word: Edit): readonly Edit[] =>
  word === 'temporary change'
    ? [word, word, word, word, 'early end', 'early end', 'wait', 'wait']
    : ['change']

function foundingOf(random: SeededRandom): Founding {
  const chosen = random.sample(Object.values(readers), 2)
  const read = chosen.map(({ prefix }) => prefix)
  return {
    foundedAt: random.chance(0.2) ? featureLevelMin : featureLevelMax,
    featureLevel: featureLevelMax,
    readers: chosen.map((one) => ({ ...one, isCanary: random.chance(0.5) })),
    services: services.filter((name) => read.includes(folderOf(name)) || random.chance(0.15)),
    hasAwkwardNames: random.chance(0.5),
    hasLayouts: random.chance(0.25),
  }
}

/** The first crash leaves a cache, which is old when the last one starts from it. */
function framed(
  { steps, foundedAt, featureLevel }: Scenario,
  random: SeededRandom,
): readonly Step[] {
  const step = (word: Step['word']): Step => ({ word, seed: random.int(0, 2 ** 30) })
  const middle =
    foundedAt < featureLevel ? steps.toSpliced(random.int(1, 6), 0, step('upgrade')) : steps
  return [step('first values'), step('crash'), ...middle, step('crash')]
}
