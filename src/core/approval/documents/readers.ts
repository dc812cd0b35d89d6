/** Read restrictions on paths, at `/sys/readers/<name>` (docs/operating/read-access.md). */
import { features, predates } from '../bodies/features.js'
import { glob, globCovers, parsedGlobs } from '../forms/path.js'
import {
  id,
  invalid,
  itself,
  object,
  optional,
  required,
  uniqueListOf,
  within,
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import { isChangePath, isRedaction } from '../redaction.js'
import { admitsNewLogins, loginReaders } from './login-readers.js'
import type { Readers } from './types.js'
import { followsAny, type DocumentKind } from './document-kind.js'

const names = uniqueListOf(id, itself, { max: limits.namesMax })

const fields = {
  paths: required(uniqueListOf(glob, itself, { min: 1, max: limits.freezeGlobsMax })),
  people: required(names),
  groups: required(names),
}

/** The shape before the feature level that adds private clusters and redactions. */
const plainReaders = object<Omit<Readers, 'members' | 'login'>>(fields)

const onlyTrue: FormCheck = (value, at) => (value === true ? null : invalid(at, 'must be true'))

const readers = object<Readers>(
  { ...fields, members: optional(onlyTrue), login: optional(loginReaders) },
  (one, at) => {
    if (!one.paths.some(isChangePath)) return null
    if (!isRedaction(one)) return invalid(within(at, 'paths'), 'must name either values or changes')
    return one.login === undefined ? null : invalid(within(at, 'login'), 'is not for redactions')
  },
)

/** The document with which `init --private` and `propose --private` make a cluster private. */
export const privacy = {
  path: '/sys/readers/private',
  document: { paths: ['/**'], people: [], groups: [], members: true },
} as const

export const readersRow: DocumentKind<Readers | 'deleted'> = {
  path: '/sys/readers/',
  change: 'policy',
  level: features.readers,
  check: (level) => (predates(level, 'privateClusters') ? plainReaders : readers),
  mayDelete: true,
  mayFollow: followsAny,
  weakens: (after, name, context) => {
    const old = context.readers.get(name)
    return old !== undefined && (after === 'deleted' || !isAsClosed(old, after))
  },
}

/** Checks that the change gives no new reader access. */
function isAsClosed(old: Readers, after: Readers): boolean {
  const outer = parsedGlobs(after.paths)
  return (
    parsedGlobs(old.paths).every((inner) => outer.some((each) => globCovers(each, inner))) &&
    after.people.every((person) => old.people.includes(person)) &&
    after.groups.every((group) => old.groups.includes(group)) &&
    (old.members === true || after.members === undefined) &&
    !admitsNewLogins(old.login, after.login)
  )
}
