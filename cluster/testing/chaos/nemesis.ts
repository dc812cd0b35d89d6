/** A nemesis injects one kind of fault repeatedly while clients work. Each injection is a strike. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ChaosCluster, ClusterPlan } from './chaos-cluster.js'
import type { SeededRandom } from './seeded-random.js'

export { pause } from '../../../src/base/backoff.js'

export interface Strike {
  readonly chaos: ChaosCluster
  readonly random: SeededRandom
  /** The number of earlier strikes in this run. */
  readonly number: number
  /** Aborted when the run's time is over. The phase then heals any remaining fault. */
  readonly signal: AbortSignal
  readonly settings: Settings
}

export interface Settings {
  /** The `dist/` folder of another version. */
  readonly otherBuild?: string
  /** Runs `power-cut` with nodes that never sync. The run must then fail. */
  readonly withoutSync?: boolean
}

export interface Nemesis {
  readonly name: string
  readonly nodesMin: number
  /** A one-line description for `--list`. */
  readonly what: string
  /** Completes the settings, for example with a build of an older commit. */
  readonly completeSettings?: (settings: Settings) => Promise<Settings>
  /**
   * Called before the nodes start. Returns a reason if this machine or build cannot inject the fault. The nemesis then
   * counts as not exercised.
   */
  readonly prepare?: (plan: ClusterPlan, settings: Settings) => Promise<string | undefined>
  /** Returns the program that runs `init`. Default: that of this build. */
  readonly initProgram?: (settings: Settings) => string | undefined
  /** Called when the nodes are ready, before the load begins. */
  readonly fill?: (chaos: ChaosCluster) => Promise<void>
  /** The run lasts until this many strikes are done, even past its time. Default: 1. */
  readonly strikesMin?: number
  /** Injects one fault, and heals it unless the run ends first. */
  readonly strike: (strike: Strike) => Promise<void>
}

const pollMs = 50

/** Polls until the condition holds. Throws `sentence` after `withinMs`. */
export async function waitFor(
  sentence: string,
  withinMs: number,
  holds: () => boolean | Promise<boolean>,
): Promise<void> {
  const deadline = performance.now() + withinMs
  while (!(await holds())) {
    if (performance.now() > deadline) throw new Error(sentence)
    await delay(pollMs)
  }
}

/** Picks a random minority of the nodes, at least one. */
export function minority({ chaos, random }: Strike): readonly string[] {
  const { ids } = chaos
  const most = Math.max(1, Math.floor((ids.length - 1) / 2))
  return random.shuffled(ids).slice(0, 1 + Math.floor(random.next() * most))
}
