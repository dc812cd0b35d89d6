/** One person may end a temporary change early, and no trial comes before that. So they are told what may rest on it. */
import {
  isAtOrBelow,
  isRestrictedBy,
  isSystemPath,
  type Path,
} from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import { firstFew } from '../../../base/wording.js'
import type { Temporary } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { listServices } from '../services.js'

/** Bounds the rows that one view reads. */
const laterMax = 200
const namesMax = 5

export function warnOfEarlyEnd(state: State, change: Temporary): readonly string[] {
  const { activation = '', paths } = change
  const later = state.writeIndex.latestActivations(laterMax).filter((id) => id > activation)
  if (later.length === 0 || paths.some(isSystemPath)) return []
  const own = new Set(paths)
  const folders = [...new Set(paths.map((path) => path.slice(0, path.lastIndexOf('/') + 1)))]
  const read = listServices(state).flatMap(({ prefixes }) =>
    prefixes.some((prefix) => folders.some((one) => isAtOrBelow(one, prefix))) ? prefixes : [],
  )
  const further = [...state.governance.readers.values()].filter(
    (readers) => !paths.every((path) => isRestrictedBy([readers], path)),
  )
  const isBeside = (path: Path): boolean =>
    !own.has(path) &&
    (read.length > 0 ? read : folders).some((prefix) => isAtOrBelow(path, prefix)) &&
    !isRestrictedBy(further, path)
  const ids = later.flatMap((id) => {
    const other = state.changes.get(state.activations.get(id)?.changeId ?? '')
    return other?.state === 'ACTIVE' && other.paths.some(isBeside) ? shortId(other.changeId) : []
  })
  if (ids.length === 0) return []
  return [
    `Before it ends, check that these later changes work without its values: ${firstFew(ids, namesMax)}.`,
  ]
}
