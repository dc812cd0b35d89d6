/**
 * The feature level at which a cluster begins. Verifiers of version 0.4 refuse a genesis with a level above 16 or with a new
 * field, although they can follow later levels. So such a genesis says 16, and names the level in a label that they ignore.
 */
import type { Genesis, GenesisNode } from './documents/types.js'

type Founding = Pick<Genesis, 'featureLevel' | 'nodes'>

const writtenLevel = 16

/** Builds before level 17 always wrote `founder`, so no older genesis has such a label. */
const labels: ReadonlyMap<number, string> = new Map([
  [17, 'founder at level 17'],
  [18, 'founder at level 18'],
])

/** Returns the fields of a genesis that begins at this level. */
export function foundedAt(level: number, nodes: readonly GenesisNode[]): Founding {
  const owner = labels.get(level)
  if (owner === undefined) return { featureLevel: level, nodes }
  return { featureLevel: writtenLevel, nodes: nodes.map((node) => ({ ...node, owner })) }
}

export function foundingLevelOf({ featureLevel, nodes }: Founding): number {
  if (featureLevel !== writtenLevel) return featureLevel
  const found = [...labels].find(([, label]) => nodes.every(({ owner }) => owner === label))
  return found?.[0] ?? featureLevel
}

/** Returns a node's owner without the level, which is not part of the name that scripts compare. */
export function ownerOfNode({ owner }: Pick<GenesisNode, 'owner'>): string {
  return [...labels.values()].includes(owner) ? 'founder' : owner
}
