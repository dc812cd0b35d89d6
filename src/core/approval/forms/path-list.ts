/** The lists of a change, which are sorted by path and can be thousands long. */
import { limits } from '../limits.js'
import type { Path } from '../types.js'
import { partitionPoint } from '../../../base/binary-search.js'

/** Finds an item by binary search. */
export function atPath<Item extends Path | { readonly path: Path }>(
  sorted: readonly Item[],
  path: Path,
): Item | undefined {
  const item = sorted[partitionPoint(sorted, (each) => pathOf(each) < path)]
  return item !== undefined && pathOf(item) === path ? item : undefined
}

const pathOf = (item: Path | { readonly path: Path }): Path =>
  typeof item === 'string' ? item : item.path

const namedPathsMax = 10

/** Names paths in a refusal. Only those of a large change are cut short, so older logs keep their texts. */
export function namePaths(paths: readonly Path[]): string {
  if (paths.length <= limits.opsMax) return paths.join(', ')
  return `${paths.slice(0, namedPathsMax).join(', ')} and ${paths.length - namedPathsMax} more`
}
