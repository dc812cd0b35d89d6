/** Says where a schema would check nothing, so that nobody relies on it there. */
import type { SchemaDocument } from '../../../core/approval/documents/types.js'
import { globMatches, isSystemPath } from '../../../core/approval/forms/path.js'
import { isLayoutPath } from '../../../core/approval/layout-path.js'
import {
  describesMapping,
  fileGlobsOf,
  foldersAround,
  literalPrefix,
} from '../../../core/approval/schemas/file-schema.js'
import type { Glob, Path } from '../../../core/approval/types.js'
import { isObject } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'

interface Tree {
  pathsFrom(start: string): Iterable<Path>
  /** Undefined for a sealed value. */
  valueAt(path: Path): Json | undefined
  /** Reports whether the reason would tell about restricted values. */
  isRestricted?(glob: Glob): boolean
  /** A glob with more paths under its start gets no warning. */
  readonly pathsMax?: number
}

/** Returns sentences that lack their subject, the name of the schema. */
export function warnOfIdleParts(document: SchemaDocument, tree: Tree): readonly string[] {
  return document.paths.flatMap((glob) => {
    const why = whyIdle(document, glob, tree)
    if (why === undefined) return []
    const isRestricted = tree.isRestricted?.(glob) === true
    const said = isRestricted
      ? 'A reader of those paths can see why with `countersign schema check`.'
      : why
    return `checks nothing at ${glob}. ${said}`
  })
}

/** Reading a value takes as long as listing this many paths. */
const pathsPerRead = 8

function whyIdle(document: SchemaDocument, glob: Glob, tree: Tree): string | undefined {
  const isForMapping = describesMapping(document.schema)
  const isForFiles = fileGlobsOf(document).includes(glob)
  const globs = [glob]
  const found = new Set<'folder' | 'sealed' | 'text' | 'scalar'>()
  let left = tree.pathsMax ?? Infinity
  for (const path of tree.pathsFrom(literalPrefix(glob))) {
    if (--left < 0) return undefined
    if (isLayoutPath(path) || isSystemPath(path)) continue
    const isMatched = globMatches(glob, path)
    if (!isMatched && foldersAround(globs, path).length === 0) continue
    if (!isMatched && !isForFiles) {
      found.add('folder')
      continue
    }
    const value = tree.valueAt(path)
    left -= pathsPerRead + (JSON.stringify(value ?? null).length >>> 10)
    const isText = typeof value === 'string' && value.includes('\n')
    if (value === undefined) found.add('sealed')
    else if (isMatched && (!isForMapping || isObject(value) || allowsScalars(document)))
      return undefined
    else if (isText && (isMatched || /\.\w+$/.test(path))) found.add('text')
    else if (isMatched) found.add('scalar')
    else return undefined
  }
  if (found.has('folder')) {
    return `It names a folder, and describes no mapping. To check each value in the folder, write ${glob}/**.`
  }
  if (found.has('scalar'))
    return 'It describes a mapping, and no value there is one. To check an imported file, name its folder, without /* or /** after it.'
  if (found.has('text'))
    return 'The file there is stored as one text, and nodes do not parse texts. Import it in a format such as YAML.'
  if (found.has('sealed')) return 'All values there are sealed, and nodes cannot read them.'
  return 'No such value or folder exists yet. Check the spelling of the path.'
}

/** A schema with alternatives may have rules for other values than mappings too. */
const allowsScalars = ({ schema }: SchemaDocument): boolean =>
  typeof schema === 'object' &&
  (Array.isArray(schema.type) || (schema.anyOf ?? schema.oneOf) !== undefined)
