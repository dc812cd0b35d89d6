/** Reads the entries at thousands of paths with a few lists, where a read for each would take seconds. */
import { isSystemPath, type Path } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { EntryView } from '../../domain/queries/index.js'
import { entriesAt } from './current-entries.js'
import type { CountersignClient, ReadOptions } from './types.js'

/** Up to this many paths are read one by one, and so are folders with fewer of them than `perFolderMin`. */
const singleReadsMax = 100
const perFolderMin = 4
/** A list is given up if its folder holds more than this many values for each wanted one. */
const listedPerPathMax = 4

/**
 * Like `entriesAt`. A list leaves out what its caller may not read, where a single read refuses. So a path is read by
 * itself if it is `expected` to have a value and is not listed.
 */
export async function manyEntriesAt(
  client: Pick<CountersignClient, 'get' | 'list'>,
  paths: readonly Path[],
  expected: ReadonlySet<Path>,
  options: ReadOptions = {},
): Promise<ReadonlyMap<Path, EntryView>> {
  if (paths.length <= singleReadsMax) return entriesAt(client, paths, options)
  const folders = groupedBy(paths, (path) => path.slice(0, path.lastIndexOf('/') + 1))
  const listed = new Map<Path, EntryView>()
  const unanswered = await mapInGroups([...folders], async ([folder, wanted]) => {
    if (wanted.length < perFolderMin || wanted.some(isSystemPath)) return wanted
    const limit = listedPerPathMax * wanted.length
    // An approver may be allowed to read these paths, and not the folder.
    const answer = await client
      .list(folder, { ...options, reader: 'tree', limit })
      .catch(() => null)
    for (const entry of answer?.value ?? []) listed.set(entry.path, entry)
    const isWhole = answer !== null && answer.value.length < limit
    return wanted.filter((path) => !listed.has(path) && (!isWhole || expected.has(path)))
  })
  for (const [path, entry] of await entriesAt(client, unanswered.flat(), options))
    listed.set(path, entry)
  const asked = new Set(paths)
  return new Map([...listed].filter(([path]) => asked.has(path)))
}
