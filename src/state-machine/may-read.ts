import { globMatches, isSystemPath, parsedGlobs } from '../approval/forms/path.js'
import { isMember } from '../approval/governed.js'
import type { Id, Path } from '../approval/types.js'
import type { State } from './state/state.js'

/** Applies `/sys/readers/` to the signer of a message (docs/read-access.md). */
export function mayRead({ governance }: State, person: Id, path: Path): boolean {
  if (isSystemPath(path)) return true
  return [...governance.readers.values()].every(
    ({ paths, people, groups }) =>
      people.includes(person) ||
      groups.some((group) => isMember(governance, group, person)) ||
      !parsedGlobs(paths).some((glob) => globMatches(glob, path)),
  )
}
