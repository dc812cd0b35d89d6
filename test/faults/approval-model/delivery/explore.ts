/** Plays the delivery history of a seed, cuts a failing one down, and tells it. */
import { SeededRandom } from '../../../support/random.js'
import { inOneLine } from '../story.js'
import { Player, randomFounding } from './generate.js'
import type { History } from './history.js'
import { Run } from './run.js'

export const stepsByDefault = 16

/** A reader whose watch has failed pauses for up to four seconds. */
export const patienceMs = 10_000
/** Too short a wait here can only spoil the story of a fault that is known. */
const patienceOfCutsMs = 300

export function explore(seed: number, level: number, steps = stepsByDefault): Promise<Run> {
  const dice = new SeededRandom(seed)
  const run = new Run({ ...randomFounding(dice, level), isRoutine: level >= 16 && seed % 3 === 0 })
  return run.during(patienceMs, () => new Player(dice, run).play(steps))
}

function replayUntil(kind: string, { founding, steps }: History): Promise<Run> {
  const run = new Run(founding)
  return run.during(patienceOfCutsMs, async () => {
    for (const step of steps) if (!run.faults.has(kind)) await run.take(step)
  })
}

/** The imports before the first restart stay, because a service needs good first values. */
function* smaller({ founding, steps }: History): Iterable<History> {
  for (const reader of founding.readers.length > 1 ? founding.readers : [])
    yield { founding: { ...founding, readers: [reader] }, steps }
  const later = [...steps.entries()].slice(steps.findIndex(({ word }) => word === 'restart') + 1)
  for (const [at] of later) yield { founding, steps: steps.toSpliced(at, 1) }
  for (const [at, step] of later) {
    if (step.word !== 'write') continue
    const writes = Object.entries(step.set)
    for (const cut of writes.length > 1 ? writes.keys() : []) {
      const set = Object.fromEntries(writes.toSpliced(cut, 1))
      yield { founding, steps: steps.with(at, { ...step, set }) }
    }
  }
}

export async function shrink(run: Run, kind: string): Promise<Run> {
  let best = run
  let cuts = [...smaller(best)]
  for (let at = 0; at < cuts.length;) {
    const tried = await replayUntil(kind, cuts[at] ?? best)
    if (tried.faults.has(kind)) [best, cuts] = [tried, [...smaller(tried)]]
    else at++
  }
  return best === run ? run : shrink(best, kind)
}

export function tell({ founding, steps, results, faults }: Run, kind: string): string {
  return [
    `founded at level ${founding.firstLevel}`,
    ...founding.readers.map((reader) => `reader ${inOneLine(reader)}`),
    ...steps.map(({ word, ...rest }, at) => `${word} ${inOneLine(rest)} => ${results[at] ?? ''}`),
    `FAULT ${kind}: ${faults.get(kind) ?? ''}`,
  ]
    .map((line) => `  ${line}`)
    .join('\n')
}
