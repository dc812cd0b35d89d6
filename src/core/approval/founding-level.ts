/**
 * The feature level at which a cluster begins. A stored genesis of a public cluster at level 17 or 18 says 16, and names
 * its level in the owner of every node.
 */
import type { Genesis, GenesisNode } from './documents/types.js'

type Founding = Pick<Genesis, 'featureLevel' | 'nodes'>

export const understatedLevel = 16

/** Builds before level 17 always wrote `founder`, so no older genesis has such a label. */
const labels: ReadonlyMap<number, string> = new Map([
  [17, 'founder at level 17'],
  [18, 'founder at level 18'],
])

export function foundingLevelOf({ featureLevel, nodes }: Founding): number {
  if (featureLevel !== understatedLevel) return featureLevel
  const found = [...labels].find(([, label]) => nodes.every(({ owner }) => owner === label))
  return found?.[0] ?? featureLevel
}

/** Returns a node's owner without the level, which is not part of the name that scripts compare. */
export function ownerOfNode({ owner }: Pick<GenesisNode, 'owner'>): string {
  return [...labels.values()].includes(owner) ? 'founder' : owner
}
