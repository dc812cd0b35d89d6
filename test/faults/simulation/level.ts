/**
 * A common interface to the two levels of the simulation. `core` runs only the Raft core, at hundreds of virtual
 * seconds per second, so it reaches rare interleavings that would take the other level days. `cluster` runs whole nodes
 * (loop, state machine, store contracts, clients), covering more code with fewer seeds.
 */
import type { Operation } from '../../../cluster/testing/chaos/linearizability/index.js'
import { clusterOptionsFromSeed } from './cluster/options.js'
import { simulateCluster } from './cluster/simulate-cluster.js'
import { optionsFromSeed } from './options.js'
import { simulate, type Report } from './simulate.js'

export type LevelName = 'core' | 'cluster'

export type OptionValue = number | string | boolean | null
/** Options by name, as JSON values. */
export type Options = Readonly<Record<string, OptionValue>>

/** What every run reports, whatever the level. */
export interface RunReport {
  readonly seed: number
  /** The hash of all events. Two runs of one seed must give the same value. */
  readonly digest: string
  readonly events: number
  readonly virtualMs: number
  readonly commits: number
  readonly faults: Readonly<Record<string, number>>
  /** How often each named rare path was taken. */
  readonly sites: Readonly<Record<string, number>>
  /** Further counts that are specific to the level. */
  readonly more: Readonly<Record<string, number>>
}

export type HistoryListener = (history: readonly Operation[]) => void

export interface Level {
  readonly name: LevelName
  /** Returns all options of the seed, overridden by `change`. */
  options(seed: number, change: Options): Options
  /** Rejects with an oracle's violation. At the end, `onHistory` is called with the clients' history. */
  run(seed: number, change: Options, onHistory?: HistoryListener): Promise<RunReport>
}

const core: Level = {
  name: 'core',
  options: (seed, change) => ({ ...optionsFromSeed(seed, change) }),
  // The executor turns a synchronous throw into a rejection.
  run: (seed, change) =>
    new Promise((resolve) => {
      resolve(coreReport(simulate(seed, change)))
    }),
}

function coreReport(report: Report): RunReport {
  const { seed, digest, events, virtualMs, committed, faultsByClass } = report
  const { writesAcknowledged, readsAnswered, termMax, configurations, restores } = report
  return {
    seed,
    digest,
    events,
    virtualMs,
    commits: committed,
    faults: faultsByClass,
    sites: {},
    more: { writesAcknowledged, readsAnswered, termMax, configurations, restores },
  }
}

const cluster: Level = {
  name: 'cluster',
  options: (seed, change) => ({
    ...clusterOptionsFromSeed(seed, change),
  }),
  run: async (seed, change, onHistory) => {
    const report = await simulateCluster(seed, change, onHistory)
    const { digest, events, virtualMs, committed, faults, sites, terms, starts } = report
    const { activated, expired, writesAcknowledged, readsAnswered, batchesWatched, memberships } =
      report
    const { levelsRaised, machines, dishonestRemoved } = report
    return {
      seed,
      digest,
      events,
      virtualMs,
      commits: committed,
      faults,
      sites,
      more: {
        activated,
        expired,
        writesAcknowledged,
        readsAnswered,
        batchesWatched,
        memberships,
        levelsRaised,
        dishonestRemoved,
        terms,
        starts,
        ...machines,
      },
    }
  },
}

export const levels: Readonly<Record<LevelName, Level>> = { core, cluster }

/** Returns the kind of a failure: its message without the details. */
export function failureKind(thrown: unknown): string {
  const inner = thrown instanceof Error && thrown.cause instanceof Error ? thrown.cause : thrown
  const message = inner instanceof Error ? inner.message : String(inner)
  return message.split(/[{\n]/, 1)[0]?.trim() ?? message
}
