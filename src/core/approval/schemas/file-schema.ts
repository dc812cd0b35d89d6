/** Decides which folders a schema checks as whole files (docs/guides/schemas.md#check-an-imported-file). */
import { caches } from '../../../base/caches.js'
import type { SchemaDocument, ValueSchema } from '../documents/types.js'
import { globMatches, parsedGlobs } from '../forms/path.js'
import { folderOfPath } from '../layouts/place.js'
import type { Glob, Path } from '../types.js'
import { outlineSchema } from './outline.js'

/** A glob that ends in `**` matches a folder and all that is in it, so it can only mean the single values. */
export const fileGlobsOf = caches.memoize(({ paths, schema }: SchemaDocument): readonly Glob[] =>
  describesMapping(schema) ? paths.filter((glob) => !glob.endsWith('/**')) : [],
)

/** Returns the folders above a path that these globs match. */
export function foldersAround(globs: readonly Glob[], path: Path): readonly Path[] {
  const found: Path[] = []
  for (let folder = folderOfPath(path); folder !== ''; folder = folderOfPath(folder)) {
    if (parsedGlobs(globs).some((glob) => globMatches(glob, folder))) found.push(folder)
  }
  return found
}

// prettier-ignore
const mappingKeywords = [
  'properties', 'required', 'additionalProperties', 'patternProperties', 'propertyNames', 'minProperties',
  'maxProperties', 'dependencies', 'dependentRequired', 'dependentSchemas', 'unevaluatedProperties',
]

/** The schema must be valid. */
export function describesMapping(root: ValueSchema): boolean {
  const { parts } = outlineSchema(root)
  // The loop also reaches what it adds.
  const applying = new Set<ValueSchema | undefined>([root])
  for (const schema of applying) {
    if (typeof schema !== 'object') continue
    if (schema.type !== undefined) {
      if ([schema.type].flat().includes('object')) return true
      continue
    }
    if (mappingKeywords.some((keyword) => keyword in schema)) return true
    const { allOf = [], anyOf = [], oneOf = [] } = schema
    for (const one of [...allOf, ...anyOf, ...oneOf, schema.then, schema.else]) applying.add(one)
    for (const { target } of parts.get(schema)?.links ?? []) applying.add(target)
  }
  return false
}

/** Returns the prefix that all paths matching the glob share. */
export function literalPrefix(glob: Glob): string {
  const star = glob.indexOf('*')
  if (star < 0) return glob
  // `/prod/**` also matches `/prod`.
  return glob.slice(0, glob.startsWith('**', star) ? star - 1 : star)
}
