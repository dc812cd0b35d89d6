/**
 * Shrinks a failing run, with fewer nodes, fault classes and clients and less time, for as long as it fails in the same
 * way. It is deterministic and greedy (a simplified delta debugging), which is enough for independent options.
 */
import { failureKind, type Level, type Options, type OptionValue } from './level.js'

export interface Shrunk {
  /** The overrides that, with the seed, reproduce the failure. */
  readonly change: Options
  readonly kind: string
  readonly runs: number
}

/** The values to try for one option, in order. The first that still fails is kept. */
interface Reduction {
  readonly name: string
  readonly smaller: (value: OptionValue) => readonly OptionValue[]
}

const numberBelow =
  (steps: readonly number[]) =>
  (value: OptionValue): readonly OptionValue[] =>
    typeof value === 'number' ? steps.filter((step) => step < value) : []

const off = (value: OptionValue): readonly OptionValue[] => {
  if (typeof value === 'number') return value === 0 ? [] : [0]
  return value === true ? [false] : []
}

/** Options that are not faults, for which 0 does not mean "off". */
const reductions: readonly Reduction[] = [
  { name: 'faultyMs', smaller: numberBelow([1_000, 2_500, 5_000, 10_000, 20_000]) },
  { name: 'nodes', smaller: numberBelow([1, 2, 3, 4, 5]) },
  { name: 'clients', smaller: numberBelow([1, 2]) },
  { name: 'watchers', smaller: numberBelow([0, 1]) },
  { name: 'keys', smaller: numberBelow([1, 2]) },
]

/** Options that shrinking must not turn off. */
const untouched: ReadonlySet<string> = new Set([
  'seed',
  'mutant',
  'attrition',
  'featureLevel',
  'tickMs',
  'heartbeatTicks',
  'electionTicksMin',
  'electionTicksMax',
  'delayMinMs',
  'delayMeanMs',
  'diskMeanMs',
  'thinkMs',
  ...reductions.map(({ name }) => name),
])

/** Makes at most `runsMax` runs. `seed` with `change` must already fail with `kind`. */
export async function shrink(
  level: Level,
  seed: number,
  failing: { readonly change: Options; readonly kind: string },
  runsMax = 80,
): Promise<Shrunk> {
  let { change } = failing
  let runs = 0
  const stillFails = async (next: Options): Promise<boolean> => {
    runs += 1
    try {
      await level.run(seed, next)
      return false
    } catch (thrown) {
      return failureKind(thrown) === failing.kind
    }
  }
  let isSmaller = true
  while (isSmaller && runs < runsMax) {
    isSmaller = false
    const options = level.options(seed, change)
    const classes = Object.keys(options)
      .filter((name) => !untouched.has(name))
      .map((name): Reduction => ({ name, smaller: off }))
    for (const { name, smaller } of [...reductions, ...classes]) {
      for (const value of smaller(options[name] ?? null)) {
        if (runs >= runsMax) break
        const next = { ...change, [name]: value }
        if (!(await stillFails(next))) continue
        change = next
        isSmaller = true
        break
      }
    }
  }
  return { change, kind: failing.kind, runs }
}
