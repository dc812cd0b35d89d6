/** Plays the twin histories of a seed, and tells those that a caller can tell apart. */
import { SeededRandom } from '../../../support/random.js'
import { inOneLine } from '../story.js'
import { Player, randomFounding } from './generate.js'
import type { History } from './history.js'
import { checkOtherId } from './other-id.js'
import { Run } from './run.js'

/** Lower levels have no services with a scope. */
export const levelMin = 15
export const entriesByDefault = 50

export async function explore(
  seed: number,
  level: number,
  entries = entriesByDefault,
): Promise<Run> {
  const random = new SeededRandom(seed)
  const run = new Run(randomFounding(random, level))
  await new Player(random, run).play(entries)
  await run.finish()
  for (const [kind, why] of checkOtherId(random, run.founding)) run.faults.set(kind, why)
  return run
}

async function replay({ founding, steps }: History): Promise<Run> {
  const run = new Run(founding)
  for (const step of steps) await run.take(step)
  await run.finish()
  return run
}

/** The steps of the invitation and the restriction. Without the latter, any history would fail. */
const openingSteps = 6

export async function shrink(run: Run, kind: string): Promise<Run> {
  let best = run
  for (let at = run.steps.length - 1; at >= openingSteps; at--) {
    const tried = await replay({ founding: run.founding, steps: best.steps.toSpliced(at, 1) })
    if (tried.faults.has(kind)) best = tried
  }
  return best
}

export function tell({ steps, outcomes, faults }: Run, kind: string): string {
  const lines = steps.map((step, at) => {
    if (step.word === 'stamp') return `${step.after} pass`
    const { by, word, change, ...rest } = step
    const fields = at === 0 ? '(invites the service)' : inOneLine(rest)
    return `${`${by}: ${word} #${change} ${fields}`.trim()} => ${outcomes[at] ?? ''}`
  })
  return [...lines, `FAULT ${kind}: ${faults.get(kind) ?? ''}`]
    .map((line) => `  ${line}`)
    .join('\n')
}
