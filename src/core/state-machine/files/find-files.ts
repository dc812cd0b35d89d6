/** Finds the files that schemas check. A file is named by its prefix, or by its path if it is one value. */
import { predates } from '../../approval/bodies/features.js'
import type { SchemaDocument, ValueSchema } from '../../approval/documents/types.js'
import {
  globMatchesSegments,
  isSystemPath,
  parsedGlobs,
  splitPath,
} from '../../approval/forms/path.js'
import { isLayoutPath } from '../../approval/layout-path.js'
import { folderOfPath } from '../../approval/layouts/place.js'
import { defaultsOf } from '../../approval/schemas/chart-defaults.js'
import { fileGlobsOf, literalPrefix } from '../../approval/schemas/file-schema.js'
import type { Glob, Id, Path } from '../../approval/types.js'
import type { Steps } from '../../../base/steps.js'
import { compareCodeUnits } from '../../signing/json.js'
import { levelAt } from '../readers/splits.js'
import type { State } from '../state/state.js'
import { pathsFrom, type ChangedFilesReading } from './read-file.js'

export const schemasFolder = '/sys/schemas/'

export interface FileSchema {
  readonly name: Id
  readonly schema: ValueSchema
  readonly globs: readonly Glob[]
}

/** Returns the active schemas that can have a file among these paths, or beneath a layout among them. */
export function findFileSchemas(state: State, paths: readonly Path[]): readonly FileSchema[] {
  const layouts = paths.filter(isLayoutPath).map((path) => `${folderOfPath(path)}/`)
  const isNear = (start: string): boolean =>
    paths.some((path) => path.startsWith(start)) || layouts.some((one) => start.startsWith(one))
  return [...state.governance.schemas]
    .filter(([, document]) => fileGlobsOf(document).map(literalPrefix).some(isNear))
    .sort(([a], [b]) => compareCodeUnits(a, b))
    .map(([name, document]) => ({
      name,
      schema: document.schema,
      globs: activeGlobsOf(state, name, document),
    }))
    .filter(({ globs }) => globs.length > 0)
}

/** A wildcard that was approved when only single values were checked may match folders that its author never meant. */
export function activeGlobsOf(state: State, name: Id, document: SchemaDocument): readonly Glob[] {
  const globs = fileGlobsOf(document)
  if (defaultsOf(document.schema) !== undefined) return globs
  const approvedAt = levelAt(state, state.modRevision(schemasFolder + name))
  if (predates(approvedAt, 'fileSchemas')) return globs.filter((glob) => !glob.includes('*'))
  return globs
}

/** Returns the files that hold one of `paths`, and the existing ones under the prefixes `below`. */
export function* findFiles(
  reading: ChangedFilesReading,
  { schema, globs }: FileSchema,
  paths: readonly Path[],
  below: readonly string[],
): Steps<readonly string[]> {
  const { work } = reading
  const found = new Set<string>()
  const seen = new Set<string>()
  const starts = [...new Set(globs.map(literalPrefix))]
  const matches = (path: Path): boolean => {
    work.left -= globs.length
    const names = splitPath(path)
    return parsedGlobs(globs).some((glob) => globMatchesSegments(glob, names))
  }
  const visit = (path: Path): void => {
    work.left -= 1
    if (isSystemPath(path)) return
    // Other schemas check a single value as it is stored (check-values.ts).
    if (defaultsOf(schema) !== undefined && !isLayoutPath(path) && matches(path)) found.add(path)
    for (let at = folderOfPath(path); at !== '' && !seen.has(at); at = folderOfPath(at)) {
      seen.add(at)
      if (matches(at)) found.add(`${at}/`)
    }
  }
  for (const path of paths) {
    if (work.left < 0) return []
    if (!starts.some((start) => path.startsWith(start))) continue
    visit(path)
    // A layout can lie directly beneath the value that it is for.
    if (isLayoutPath(path)) visit(folderOfPath(path))
    yield 0
  }
  for (const prefix of below) {
    // Most layouts lie at or inside a file, and have no other beneath them.
    if (!globs.some((glob) => glob.includes('**') || depthOf(glob) >= depthOf(prefix))) continue
    for (const start of starts) {
      if (!start.startsWith(prefix) && !prefix.startsWith(start)) continue
      const longer = start.length > prefix.length ? start : prefix
      reading.willRead(folderOfPath(longer))
      for (const path of pathsFrom(reading.state, longer)) {
        if (work.left < 0) return []
        visit(path)
        yield 0
      }
    }
  }
  return [...found].sort(compareCodeUnits)
}

const depthOf = (text: string): number => text.split('/').length
