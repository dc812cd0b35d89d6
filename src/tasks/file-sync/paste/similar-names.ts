/** Finds the names of a file that the cluster spells differently. An import would add them beside the cluster's. */
import {
  flattenPath,
  isLayoutPath,
  listOfPart,
  nameOfSegment,
  pathOfName,
} from '../../../core/approval/index.js'
import { flatVariableName } from '../../../domain/formats/index.js'
import type { EntryView } from '../../../domain/queries/index.js'
import { refuseCollisions } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'
import { shapeFiles } from '../read/shape-settings.js'

/** Returns the cluster's path for each such path of the file. Names are compared as policies compare them. */
export function findSimilarNames(
  settings: readonly Setting[],
  entries: readonly EntryView[],
): ReadonlyMap<string, string> {
  const active = new Set(entries.map(({ path }) => path))
  const written = new Set(shapeFiles(settings, entries).map(({ path }) => path))
  const lacking = new Map(
    [...active]
      .filter((path) => !written.has(path) && !isLayoutPath(path) && listOfPart(path) === undefined)
      .map((path) => [flattenPath(path), path]),
  )
  return new Map(
    settings.flatMap(({ path }) => {
      const other = lacking.get(flattenPath(path))
      return other !== undefined && written.has(path) && !active.has(path) ? [[path, other]] : []
    }),
  )
}

/** Returns the settings as if the file had the cluster's names. */
export function withClusterNames(
  settings: readonly Setting[],
  similar: ReadonlyMap<string, string>,
): readonly Setting[] {
  const renamed = settings.map((setting): Setting => {
    const { path, prefix, format } = setting
    const place = similar.get(path)?.slice(prefix.length).split('/').map(nameOfSegment)
    if (place === undefined) return setting
    const names =
      format === 'env'
        ? [flatVariableName(place)]
        : format === 'properties'
          ? [place.join('.')]
          : place
    return {
      ...setting,
      path: names.reduce(pathOfName, prefix.slice(0, -1)),
      names,
      spellings: names.map(() => undefined),
    }
  })
  refuseCollisions(renamed)
  return renamed
}
