/** The history that a seed describes. Each seed uses only some kinds of steps and values, so that those meet often. */
import { SeededRandom } from '../../../support/random.js'
import { natures, type Nature } from './natures.js'
import { kinds, type Behaviour } from './sim-program.js'

const edits = [
  'emergency',
  'choice',
  'temporary change',
  'staged change',
  'last stage',
  'rollback',
  'early end',
] as const
const faults = [
  'crash',
  'crash between steps',
  'stall',
  'partition',
  'outage',
  'restart in an outage',
  'lost cache',
  'lost look-ups',
] as const
export type Edit = 'change' | (typeof edits)[number]
export type Fault = (typeof faults)[number]

export interface Step {
  readonly word: Edit | Fault
  /** Each step has its own dice, so that a history can be cut down. */
  readonly seed: number
}

export interface Scenario extends Pick<Behaviour, 'kind' | 'symptom'> {
  readonly seed: number
  readonly size: number
  readonly takesTurns: boolean
  readonly goesBack: boolean
  readonly natures: readonly Nature[]
  /** How often a watch gets a listing instead of what it has missed. */
  readonly listings: number
  readonly steps: readonly Step[]
  /** The fault of the first replica that is never healed. */
  readonly frozen: 'none' | 'stall' | 'partition'
}

export const isFault = (word: Step['word']): word is Fault => faults.some((one) => one === word)

export function scenarioOf(seed: number): Scenario {
  const random = new SeededRandom(seed)
  const kind = random.pick(kinds)
  const goesBack = random.chance(0.25)
  const possible = natures.filter(
    (one) => (one !== 'rejected' || kind === 'agent') && (one !== 'cutting' || goesBack),
  )
  const writing: readonly Edit[] = ['change', ...edits.filter(() => random.chance(0.6))]
  const words = [...writing, ...writing, ...random.sample(faults, random.int(0, 5))]
  const scenario: Scenario = {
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
    steps: Array.from({ length: random.int(4, 14) }, () => ({
      word: random.pick(words),
      seed: random.int(0, 2 ** 30),
    })),
  }
  // A process that crashes on its values does not live long enough to find that they also cut it off.
  return scenario.natures.includes('cutting') ? { ...scenario, symptom: 'is unwell' } : scenario
}
