/** Read restrictions on paths, at `/sys/readers/<name>` (docs/operating/read-access.md). */
import { features } from '../bodies/features.js'
import { glob, globCovers, parsedGlobs } from '../forms/path.js'
import { id, itself, object, required, uniqueListOf } from '../forms/shape.js'
import { limits } from '../limits.js'
import type { Readers } from './types.js'
import { followsAny, type DocumentKind } from './document-kind.js'

const names = uniqueListOf(id, itself, { max: limits.namesMax })

const readers = object<Readers>({
  paths: required(uniqueListOf(glob, itself, { min: 1, max: limits.freezeGlobsMax })),
  people: required(names),
  groups: required(names),
})

export const readersRow: DocumentKind<Readers | 'deleted'> = {
  path: '/sys/readers/',
  change: 'policy',
  level: features.readers,
  check: () => readers,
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
    after.groups.every((group) => old.groups.includes(group))
  )
}
