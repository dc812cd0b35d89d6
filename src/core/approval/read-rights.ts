/**
 * Who may read a path (docs/operating/read-access.md). A path is restricted once a document under `/sys/readers/` covers it, and
 * every such document must then name the reader.
 */
import type { Readers } from './documents/types.js'
import {
  globMatchesSegments,
  globsOverlap,
  isSystemPath,
  parsedGlobs,
  parseGlob,
  splitPath,
} from './forms/path.js'
import { isMember, type Governed } from './governed.js'
import { isLayoutPath } from './layout-path.js'
import { isChangePath, isRedaction } from './redaction.js'
import type { Id, Path } from './types.js'
import { isWithin, serviceScopeOf } from './service-scope.js'

export interface ReadRules extends Pick<Governed, 'group'>, Partial<Pick<Governed, 'person'>> {
  readonly readers: { values(): Iterable<Readers> }
}

export interface Restriction extends Readers {
  /** The prefixes that the reader may read all the same, because they are its scope. */
  readonly except?: readonly string[]
}

/** Stands for a member whom no document names, to ask what all members may read. It is no valid id. */
export const everyMember = '*'

/** Stands for the people whom `login` of a document names, where access is worded. It is no valid id. */
export const everyLogin = '@'

/** Reports whether the document makes the cluster private. */
export const isPrivacy = ({ members, paths }: Readers): boolean =>
  members === true && paths.includes('/**')

/** Returns the restrictions of values that do not name this person. Null is an anonymous reader. */
export function restrictionsAgainst(rules: ReadRules, person: Id | null): readonly Restriction[] {
  return documentsAgainst(rules, person).filter((one) => !isRedaction(one))
}

/** Like {@link restrictionsAgainst}, with the redactions. */
export function documentsAgainst(rules: ReadRules, person: Id | null): readonly Restriction[] {
  const record = person === null ? undefined : rules.person?.(person)
  const except = serviceScopeOf(record)
  if (except !== undefined) {
    // Groups do not count, so that one that it joins for its reports opens no other prefix.
    return [...rules.readers.values()]
      .filter(({ people }) => people.every((id) => id !== person))
      .map((readers) => ({ ...readers, except }))
  }
  const isRegistered = record !== undefined || person === everyMember
  return [...rules.readers.values()].filter(
    ({ people, groups, members }) =>
      person === null ||
      !(
        (members === true && isRegistered) ||
        people.includes(person) ||
        groups.some((group) => isMember(rules, group, person))
      ),
  )
}

/** The documents under `/sys/` are never restricted, because they are needed to verify changes and tokens. */
export function isRestrictedBy(restrictions: readonly Restriction[], path: Path): boolean {
  if (restrictions.length === 0) return false
  if (isSystemPath(path))
    return isChangePath(path) && restrictions.some(({ paths }) => paths.includes(path))
  const names = splitPath(path)
  return restrictions.some(
    ({ paths, except }) =>
      !isWithin(except, path) &&
      parsedGlobs(paths).some((glob) => globMatchesSegments(glob, names)),
  )
}

/** Reports whether the glob can match a restricted path. A text that is no glob counts as one that can. */
export function overlapsSome(restrictions: readonly Restriction[], text: string): boolean {
  if (restrictions.length === 0 || isSystemPath(text)) return false
  const glob = parseGlob(text)
  return restrictions.some(
    ({ paths, except }) =>
      !isWithin(except, text) &&
      parsedGlobs(paths).some((one) => glob === null || globsOverlap(one, glob)),
  )
}

export function mayRead(rules: ReadRules, person: Id, path: Path): boolean {
  return !isRestrictedBy(restrictionsAgainst(rules, person), path)
}

/** Reports whether somebody could read some of what a change of these paths shows, but not all. */
export function isPartlyRestricted(rules: ReadRules, paths: readonly Path[]): boolean {
  const folders = paths
    .filter(isLayoutPath)
    .map((path) => `${path.slice(0, path.lastIndexOf('/'))}/**`)
  return [...rules.readers.values()].some((readers) => {
    const hidden = paths.filter((path) => isRestrictedBy([readers], path)).length
    return (
      hidden < paths.length && (hidden > 0 || folders.some((glob) => overlapsSome([readers], glob)))
    )
  })
}
