import type { Path } from '../approval/types.js'
import { caches } from '../../base/caches.js'
import { decodeStoredRevision, type ReadContext } from './apply-context.js'
import type { ChangeRow } from './state/records.js'

/** A cache. Rows are immutable, and lists need each change's paths repeatedly. */
const knownPaths = caches.byObject<ChangeRow, readonly Path[]>()

/** Returns the paths of all revisions, including superseded ones. */
export function pathsOfAll({ reader }: ReadContext, change: ChangeRow): readonly Path[] {
  if (change.revision === 1) return change.paths
  const known = knownPaths.get(change)
  if (known !== undefined) return known
  const paths = new Set(change.paths)
  for (let revision = 1; revision < change.revision; revision++) {
    for (const { path } of decodeStoredRevision(reader.revision(change.changeId, revision)).ops)
      paths.add(path)
  }
  knownPaths.set(change, [...paths])
  return [...paths]
}
