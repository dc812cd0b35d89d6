/** A nemesis makes one kind of fault, again and again, while clients work. */
import { setTimeout as delay } from 'node:timers/promises'
import type { ChaosCluster, Plan } from './chaos-cluster.js'
import type { SeededRandom } from './seeded-random.js'

export { pause } from '../../src/base/backoff.js'

export interface Strike {
  readonly arena: ChaosCluster
  readonly random: SeededRandom
  /** How many strikes of this run came before. */
  readonly number: number
  /** Aborted when the time is over: leave the rest to the heal. */
  readonly signal: AbortSignal
  /** Options of the run, e.g. the folder of another build. */
  readonly settings: Settings
}

export interface Settings {
  /** Folder of another version's build (its `dist/`). */
  readonly otherBuild?: string
  /** Nodes of `power-cut` sync nothing: it must fail. */
  readonly withoutSync?: boolean
}

export interface Nemesis {
  readonly name: string
  readonly nodesMin: number
  /** One line for the list of nemeses. */
  readonly what: string
  /** What it needs beyond what was asked for, e.g. a build of an older commit. */
  readonly settle?: (settings: Settings) => Promise<Settings>
  /**
   * Before the nodes start. A sentence when this machine or this build cannot make the fault; then
   * the nemesis counts as not exercised.
   */
  readonly prepare?: (plan: Plan, settings: Settings) => Promise<string | undefined>
  /** Command line that founds the cluster; absent: that of this build. */
  readonly foundedBy?: (settings: Settings) => string | undefined
  /** When the nodes serve, before the load begins. */
  readonly fill?: (arena: ChaosCluster) => Promise<void>
  /** Its point is made only by so many strikes: the run lasts until then. Absent: one. */
  readonly strikesMin?: number
  /** One fault and, if it ends before the run does, its end. */
  readonly strike: (strike: Strike) => Promise<void>
}

const pollMs = 50

/** Waits for what must come about. Throws the sentence when it does not in time. */
export async function mustCome(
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

/** A minority of the nodes, at least one. */
export function minority({ arena, random }: Strike): readonly string[] {
  const { ids } = arena
  const most = Math.max(1, Math.floor((ids.length - 1) / 2))
  return random.shuffled(ids).slice(0, 1 + Math.floor(random.next() * most))
}
