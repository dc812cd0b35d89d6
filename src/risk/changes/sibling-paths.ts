/** An import turns the members of a file into paths, so the paths below one prefix are read as one record. */
import type { Json, JsonObject } from '../../signing/index.js'
import type { ConfigurationView, Edit } from '../subject.js'

export interface Siblings {
  readonly before: JsonObject
  readonly after: JsonObject
  /** False if some unchanged paths are left out. */
  readonly isComplete: boolean
}

/** The unchanged values that are read for one prefix, so that the cost does not grow with the configuration. */
const unchangedMax = 64

/** `edits` are all edits below the prefix, which ends with `/`. Deeper paths become nested records. */
export function siblingsOf(
  prefix: string,
  edits: readonly Edit[],
  configuration: ConfigurationView | undefined,
): Siblings {
  const written = new Set(edits.map(({ path }) => path))
  const unchanged: Edit[] = []
  let isComplete = configuration !== undefined
  for (const [path, value] of configuration?.under(prefix) ?? []) {
    if (written.has(path)) continue
    isComplete = unchanged.length < unchangedMax
    if (!isComplete) break
    unchanged.push({ path, before: value, after: value })
  }
  const all = [...unchanged, ...edits]
  return { before: treeOf(prefix, all, 'before'), after: treeOf(prefix, all, 'after'), isComplete }
}

function treeOf(prefix: string, edits: readonly Edit[], side: 'before' | 'after'): JsonObject {
  type Folder = Record<string, Json>
  const folders = new Map<string, Folder>([[prefix, Object.create(null) as Folder]])
  const put = (path: string, value: Json): void => {
    const at = path.lastIndexOf('/') + 1
    folderAt(path.slice(0, at))[path.slice(at)] = value
  }
  const folderAt = (name: string): Folder => {
    const known = folders.get(name)
    if (known !== undefined) return known
    const folder = Object.create(null) as Folder
    folders.set(name, folder)
    put(name.slice(0, -1), folder)
    return folder
  }
  for (const edit of edits) {
    const value = edit[side]
    if (value !== undefined) put(edit.path, value)
  }
  return folderAt(prefix)
}
