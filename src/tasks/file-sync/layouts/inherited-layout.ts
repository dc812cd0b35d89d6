/** A section of a file can be exported and imported by itself. Its order and spelling then lie in a layout above it. */
import {
  layoutPathOf,
  layoutPathsOver,
  placeOf,
  saysNothing,
  type Layouts,
} from '../../../core/approval/index.js'
import { ignoring } from '../../../base/failures.js'
import { knownValueOf, layoutsIn } from '../../../domain/layouts/index.js'
import type { ClusterReads } from '../../../client/api/internal.js'

/** Returns what the nearest layout above the prefix says about it, as a layout at the prefix. */
export async function readInheritedLayout(client: ClusterReads, prefix: string): Promise<Layouts> {
  const reads = await Promise.all(
    layoutPathsOver(prefix)
      .slice(1)
      .map((path) =>
        client
          .get(path, { reader: 'tree' })
          .catch(ignoring('UNKNOWN_PATH'))
          .catch(ignoring('NOT_A_READER'))
          .catch(ignoring('TOKEN_NEEDED')),
      ),
  )
  const entries = reads.flatMap((read) => read?.value ?? [])
  const above = layoutsIn(
    new Map(entries.map(({ path, content }) => [path, knownValueOf(content)])),
  )
  const { layout, exact } = placeOf(prefix.slice(0, -1), above)
  const inside = <Entry>(all: Iterable<readonly [string, Entry]>): Map<string, Entry> =>
    new Map(
      [...all]
        .filter(([place]) => `${place}/`.startsWith(`${exact}/`))
        .map(([place, entry]) => [place.slice(exact.length), entry]),
    )
  const inherited = {
    order: inside(layout.order),
    bare: new Set(inside(layout.bare.entries()).keys()),
    float: new Set(inside(layout.float.entries()).keys()),
    bareNames: new Set(inside(layout.bareNames.entries()).keys()),
    quotes: inside(layout.quotes),
  }
  return new Map(saysNothing(inherited) ? [] : [[layoutPathOf(prefix), inherited]])
}
