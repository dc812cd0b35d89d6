/** Reads from the cluster what a schema would check there. */
import {
  defaultsOf,
  fileGlobsOf,
  foldersAround,
  globMatches,
  isLayoutPath,
  layoutPathsOver,
  type Glob,
  type SchemaDocument,
  type StoredFile,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { warnOfIdleParts } from '../../domain/governance/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { Json } from '../../core/signing/index.js'
import type { Session } from '../session.js'
import { warnOfUnreadable } from '../values/unreadable.js'

/** A value and its origin: a path in the cluster, or a file. */
export interface CheckedValue {
  readonly from: string
  readonly value: Json
}

export interface StoredSubjects {
  readonly values: readonly CheckedValue[]
  readonly files: readonly StoredFile[]
  readonly sealed: number
  readonly warnings: readonly string[]
}

/** A sealed value is undefined. */
type Values = Map<string, Json | undefined>

export async function findStored(
  session: Session,
  document: SchemaDocument,
): Promise<StoredSubjects> {
  const all = await readUnder(session, document.paths)
  const globs = fileGlobsOf(document)
  const isChart = defaultsOf(document.schema) !== undefined
  const values: CheckedValue[] = []
  const inFolders = new Map<string, Values>()
  const names = new Set<string>()
  let sealed = 0
  for (const [path, value] of all) {
    const folders = foldersAround(globs, path)
    for (const folder of folders)
      inFolders.set(folder, (inFolders.get(folder) ?? (new Map() as Values)).set(path, value))
    if (isLayoutPath(path)) continue
    for (const folder of folders) names.add(`${folder}/`)
    const isMatched = document.paths.some((glob) => globMatches(glob, path))
    if (value === undefined) sealed += Number(isMatched || folders.length > 0)
    else if (isChart && globs.some((glob) => globMatches(glob, path))) names.add(path)
    else if (isMatched) values.push({ from: path, value })
  }
  const files = [...names].map((at): StoredFile => {
    const around = [at, ...layoutPathsOver(at)]
      .filter((path) => all.has(path))
      .map((path) => [path, all.get(path)] as const)
    return { at, values: new Map([...around, ...(inFolders.get(at.replace(/\/$/, '')) ?? [])]) }
  })
  const warnings = warnOfIdleParts(document, {
    pathsFrom: (start) => [...all.keys()].filter((path) => path.startsWith(start)),
    valueAt: (path) => all.get(path),
  })
  return { values, files, sealed, warnings }
}

/** The result also has the layouts above the globs. */
async function readUnder(session: Session, globs: readonly Glob[]): Promise<Values> {
  const found: Values = new Map()
  const add = ({ path, content }: EntryView): void => {
    // A wide glob also matches system documents, to which schemas do not apply.
    if (!path.startsWith('/sys/'))
      found.set(path, content.kind === 'sealed' ? undefined : content.value)
  }
  const folders = new Set(globs.map(folderOf))
  for (const path of new Set([...folders, ...[...folders].flatMap(layoutPathsOver)])) {
    try {
      const { value } = await (await session.client()).list(path, { reader: 'tree' })
      value.forEach(add)
    } catch (error) {
      const isRestricted =
        error instanceof CountersignError && ['NOT_A_READER', 'TOKEN_NEEDED'].includes(error.code)
      if (folders.has(path) || !isRestricted) throw error
    }
  }
  for (const folder of folders) await warnOfUnreadable(session, folder)
  return found
}

/** Returns the longest path prefix without a wildcard. */
function folderOf(glob: Glob): string {
  const star = glob.indexOf('*')
  return star < 0 ? glob : glob.slice(0, glob.lastIndexOf('/', star)) || '/'
}
