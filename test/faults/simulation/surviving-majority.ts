/**
 * Chooses the nodes that stay down in the liveness phase. The rest must be a majority of every configuration that may
 * still matter, including those in uncommitted log tails and in messages in flight.
 */
import {
  configurationOf,
  decodeConfiguration,
  type Configuration,
} from '../../../src/core/raft/index.js'
import { isQuorum } from './log-view.js'
import type { Oracles } from './oracles.js'
import type { SeededRandom } from '../../support/random.js'

type Seen = Pick<Oracles, 'committed' | 'uncommittedConfigurations'>

/** Returns the last committed configuration, or an empty one if the initial configuration was never changed. */
export function lastCommitted({ committed }: Pick<Seen, 'committed'>): Configuration {
  const last = committed.findLast(({ entry }) => entry.kind === 'configuration')
  const decoded = last === undefined ? null : decodeConfiguration(last.entry.payload)
  return decoded ?? configurationOf([])
}

/** `configurations` are those that the node uses, in memory and on disk. */
export interface CountingNode {
  readonly id: string
  readonly configurations: readonly Configuration[]
}

/** Returns true if the healthy nodes are a majority of every configuration that may still matter. */
export function isServable(
  nodes: readonly CountingNode[],
  seen: Seen,
  isHealthy: (id: string) => boolean,
  wanted: readonly Configuration[] = [],
): boolean {
  const counting = [
    ...nodes.flatMap((node) => node.configurations),
    ...seen.uncommittedConfigurations(),
    ...wanted,
    lastCommitted(seen),
  ]
  return counting
    .flatMap((configuration) =>
      configuration.target === null
        ? [configuration]
        : [configuration, configurationOf(configuration.target)],
    )
    .every((configuration) => isQuorum(configuration, isHealthy))
}

/**
 * `lost` are nodes that already count as down. `wanted` are requested configurations that are in no log yet. With
 * `leastAlive`, as many nodes as possible stay down.
 */
export function chooseFrozen(
  nodes: readonly CountingNode[],
  seen: Seen,
  random: SeededRandom,
  {
    lost = new Set(),
    wanted = [],
    leastAlive = false,
  }: {
    readonly lost?: ReadonlySet<string>
    readonly wanted?: readonly Configuration[]
    readonly leastAlive?: boolean
  } = {},
): ReadonlySet<string> {
  const frozen = new Set<string>()
  const chosen = leastAlive
    ? random.shuffled(nodes)
    : random.sample(nodes, random.int(0, nodes.length))
  for (const { id } of chosen) {
    if (lost.has(id)) continue
    frozen.add(id)
    const isHealthy = (other: string): boolean => !frozen.has(other) && !lost.has(other)
    if (!isServable(nodes, seen, isHealthy, wanted)) frozen.delete(id)
  }
  return frozen
}
