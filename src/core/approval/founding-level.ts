/**
 * The feature level at which a cluster begins. Verifiers of version 0.4 refuse a genesis with a level above 16 or with a new
 * field, although they can follow level 17. So such a genesis says 16, and names the level in a label that they ignore.
 */
import type { Genesis, GenesisNode } from './documents/types.js'

type Founding = Pick<Genesis, 'featureLevel' | 'nodes'>

/** Earlier builds always wrote `founder`, so no existing genesis has this label. */
const labelled = { level: 17, written: 16, owner: 'founder at level 17' } as const

/** Returns the fields of a genesis that begins at this level. */
export function foundedAt(level: number, nodes: readonly GenesisNode[]): Founding {
  if (level !== labelled.level) return { featureLevel: level, nodes }
  const { written, owner } = labelled
  return { featureLevel: written, nodes: nodes.map((node) => ({ ...node, owner })) }
}

export function foundingLevelOf({ featureLevel, nodes }: Founding): number {
  const isLabelled =
    featureLevel === labelled.written && nodes.every(({ owner }) => owner === labelled.owner)
  return isLabelled ? labelled.level : featureLevel
}

/** Returns a node's owner without the level, which is not part of the name that scripts compare. */
export function ownerOfNode({ owner }: Pick<GenesisNode, 'owner'>): string {
  return owner === labelled.owner ? 'founder' : owner
}
