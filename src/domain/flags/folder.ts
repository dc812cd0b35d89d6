/** Joins the values under a path into the mapping that readers get. */
import { groupedBy } from '../../base/grouped-by.js'
import { isLayoutPath, listOfPart, nameOfSegment } from '../../core/approval/index.js'
import type { Json, JsonObject } from '../../core/signing/index.js'

/** Values by path. That of a sealed one is undefined. */
export type KnownFlagValues = ReadonlyMap<string, Json | undefined>

/** All `values` are under `folder`, which has no final slash. A sealed value becomes null. */
export function joinFolder(folder: string, values: KnownFlagValues): JsonObject {
  const settings = [...values].filter(
    ([path]) => !isLayoutPath(path) && listOfPart(path) === undefined,
  )
  const bySegment = groupedBy(settings, ([path]) => segmentUnder(folder, path))
  return Object.fromEntries(
    [...bySegment].map(([segment, inner]) => {
      const path = `${folder}/${segment}`
      const value = values.has(path) ? (values.get(path) ?? null) : joinFolder(path, new Map(inner))
      return [nameOfSegment(segment), value]
    }),
  )
}

export function segmentUnder(folder: string, path: string): string {
  return path.slice(folder.length + 1).split('/', 1)[0] ?? ''
}
