/** A service with a scope reads the folders in it, reports on them and tries their changes. Its keys can do nothing else (docs/guides/reading-configuration.md). */
import type { Person, PersonKey } from './documents/types.js'
import { isPath, isSystemPath } from './forms/path.js'
import type { Glob } from './types.js'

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
  const [names, others] = [one.split('/'), other.split('/')]
  return (
    names.length === others.length && names.filter((name, at) => name !== others[at]).length === 1
  )
}
