/** Plays the history of a seed, or replays a given one. */
import type { Coverage } from './coverage.js'
import { genesisFor } from './driver/cluster.js'
import { Run } from './driver/run.js'
import { Dice, type Variant } from './generator/dice.js'
import { Player } from './generator/generate.js'
import { randomFounding } from './generator/rules.js'
import type { History } from './history.js'
import type { Fault } from './model/model.js'

/** The generator uses fields that lower levels refuse. */
export const levelMin = 14
export const entriesByDefault = 40

export interface Options {
  readonly level: number
  readonly entries?: number
  readonly coverage?: Coverage
  readonly variant?: Variant | undefined
}

export async function explore(
  seed: number,
  { level, entries = entriesByDefault, coverage, variant }: Options,
): Promise<Run> {
  const dice = new Dice(seed, variant)
  const mayBeRaised = variant === undefined || variant === 'standing'
  const first = mayBeRaised && dice.chance(0.15) ? levelMin : level
  for (;;) {
    const founding = randomFounding(dice, first)
    const genesis = genesisFor(founding)
    if (genesis === null) continue
    const run = new Run(founding, genesis, coverage)
    return complete(run, () => new Player(dice, run).play(entries, level))
  }
}

/** Returns null if the cluster cannot be founded. */
export async function replay({ founding, steps }: History): Promise<Run | null> {
  const genesis = genesisFor(founding)
  if (genesis === null) return null
  const run = new Run(founding, genesis)
  return complete(run, async () => {
    for (const step of steps) await run.take(step)
  })
}

/** An exception would halt every node, so it is a fault at any level, with a history like the others. */
async function complete(run: Run, play: () => Promise<void>): Promise<Run> {
  try {
    await play()
    await run.finish()
  } catch (error) {
    if (!(error instanceof Error)) throw error
    run.model.faults.push({
      kind: `exception: ${error.message}`,
      why: error.stack ?? '',
      level: Infinity,
    })
  }
  return run
}

/** Leaves out what went wrong before the cluster had reached the level. No level excuses a reader. */
export const faultsAt = (run: Run, level: number): readonly Fault[] =>
  run.model.faults.filter(
    (fault) => fault.level >= level || fault.kind === 'plain value opened as sealed',
  )
