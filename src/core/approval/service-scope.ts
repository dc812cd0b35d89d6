/** A service with a scope reads the folders in it, reports on them and tries their changes. Its keys can do nothing else (docs/guides/reading-configuration.md). */
import type { Person, PersonKey } from './documents/types.js'
import { globMatches, isPath, isSystemPath, parsedGlobs } from './forms/path.js'
import type { Glob, Path } from './types.js'

/** For `bake.reports.from`, every service with a scope counts as a member of this group. */
export const reportersGroup = 'reporters'

/** The name of the check with which such a service signs its trials. */
export const trialName = 'trial'

export function isFolderGlob(glob: Glob): boolean {
  return glob.endsWith('/**') && isPath(glob.slice(0, -3)) && !isSystemPath(glob)
}

/** Returns the scope as prefixes that end with a slash. Undefined for everybody but a service with a scope. */
export function serviceScopeOf(
  person: Pick<Person, 'kind' | 'scope'> | undefined,
): readonly string[] | undefined {
  return person?.kind === 'service' ? person.scope?.map((glob) => glob.slice(0, -2)) : undefined
}

/** Reports whether one of the paths is in the scope of a service, or among those that its description says it reads. */
export function isReadByService(
  people: Iterable<Person>,
  described: Iterable<{ readonly reads: readonly Glob[] }>,
  paths: readonly Path[],
): boolean {
  // A large company has thousands of folders, so they are looked up and not matched.
  const folders = new Set<string>()
  for (const { kind, status, scope = [] } of people) {
    if (kind === 'service' && status !== 'removed')
      for (const glob of scope) folders.add(glob.slice(0, -3))
  }
  const globs = [...described].flatMap(({ reads }) =>
    reads.every((glob) => glob.endsWith('/**') && folders.has(glob.slice(0, -3)))
      ? []
      : parsedGlobs(reads),
  )
  return paths.some((path) => {
    for (let end = path.length; end > 0; end = path.lastIndexOf('/', end - 1))
      if (folders.has(path.slice(0, end))) return true
    return globs.some((glob) => globMatches(glob, path))
  })
}

/** A trial key reads and signs results. It does not speak for the running service. */
export function isTrialKey(
  key: Pick<PersonKey, 'uses'> | undefined,
  owner: Pick<Person, 'kind' | 'scope'> | undefined,
): boolean {
  return key?.uses.includes('check') === true && serviceScopeOf(owner) !== undefined
}

/** `place` is a path, a prefix or a glob. As with `/**`, the folder itself is included. */
export function isWithin(prefixes: readonly string[] | undefined, place: string): boolean {
  return prefixes?.some((prefix) => `${place}/`.startsWith(prefix)) === true
}

/** This is true of a service's prefix before and after a rename. */
export function differInOneName(one: string, other: string): boolean {
  const names = one.split('/')
  const others = other.split('/')
  return (
    names.length === others.length && names.filter((name, at) => name !== others[at]).length === 1
  )
}
