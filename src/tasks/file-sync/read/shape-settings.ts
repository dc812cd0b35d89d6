/** Gives the settings of files the shape that they have in the cluster, before the two are compared. */
import {
  isLayoutPath,
  isSealedJson,
  isSystemPath,
  pathOfName,
} from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { byFolders, foldersOver } from '../../../base/folders-over.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { isObject } from '../../../base/unknown-json.js'
import {
  closedJson,
  closedText,
  fieldPathOf,
  isRawMap,
  joinParts,
  layoutPathsOver,
  listOfPart,
  readBack,
  setMember,
  treeAt,
  treeOf,
  type RawMap,
  type RawValue,
} from '../../../domain/formats/index.js'
import type { EntryView } from '../../../domain/queries/index.js'
import type { Json } from '../../../core/signing/index.js'
import { plainOf, settingsIn } from './read-settings.js'
import type { Setting } from './setting.js'
import { splitSecrets, type Splitting } from '../secrets/split-secrets.js'

export type StoredSetting = Pick<EntryView, 'path' | 'content'>

export interface Shaping extends Splitting {
  /** The sealed values that the author can open. Without them, the names in a sealed mapping are the file's. */
  readonly opened?: ReadonlyMap<string, Json>
}

export function shapeSettings(
  settings: readonly Setting[],
  entries: readonly StoredSetting[],
  options: Shaping = {},
): readonly Setting[] {
  // What only stands for the shape of a deleted list is no value to compare with.
  const active = new Map(
    entries.flatMap(({ path, content }) =>
      plainOf(content) === closedJson ? [] : [[path, content]],
    ),
  )
  const splitting = {
    ...options,
    waiting: new Set(Array.from(options.waiting ?? [], fieldPathOf)),
    remembered: new Set(Array.from(options.remembered ?? [], fieldPathOf)),
  }
  return shapeFiles(settings, entries, options).flatMap((setting) =>
    splitSecrets(setting, active.get(setting.path), splitting),
  )
}

/** Like {@link shapeSettings}, but the secrets stay in their lists. */
export function shapeFiles(
  settings: readonly Setting[],
  entries: readonly StoredSetting[],
  options: Shaping = {},
): readonly Setting[] {
  const values = shapesOf(entries, options)
  const fileAt = new Map(settings.map(({ path, file }) => [path, file]))
  const under = byFolders(values.keys())
  return [...groupedBy(settings, ({ file }) => file)].flatMap(([file, own]) => {
    const top = own[0]?.prefix.slice(0, -1) ?? ''
    const paths = [...layoutPathsOver(top), ...(under.get(top) ?? [])]
    const free = paths.filter((path) => values.has(path) && (fileAt.get(path) ?? file) === file)
    return shapeFile(own, new Map(free.map((path) => [path, values.get(path) ?? null])))
  })
}

/** Returns the active values with their parts in them. A value that is also a folder is left out, as no file has both. */
function shapesOf(
  entries: readonly StoredSetting[],
  { opened }: Shaping,
): ReadonlyMap<string, Json> {
  const all = new Map(
    entries.map(({ path, content }): [string, Json] => {
      if (content.kind !== 'sealed') return [path, content.value]
      const known = isLayoutPath(path) ? undefined : opened?.get(path)
      return [path, known ?? (isSealedJson(content.ciphertext) ? closedJson : closedText)]
    }),
  )
  const own = [...all].filter(([path]) => !isSystemPath(path) && listOfPart(path) === undefined)
  const folders = new Set(
    own.flatMap(([path]) => (isLayoutPath(path) ? [] : foldersOver(path).slice(1))),
  )
  return new Map(
    own
      .filter(([path]) => !folders.has(path))
      .map(([path, value]) => [
        path,
        joinParts(path, value, (part) => all.get(part) ?? closedText),
      ]),
  )
}

function shapeFile(own: readonly Setting[], values: ReadonlyMap<string, Json>): readonly Setting[] {
  const [first] = own
  if (first === undefined || first.hasLevels || first.names.length === 0 || values.size === 0)
    return own
  const { file, prefix, format } = first
  const top = prefix.slice(0, -1)
  // An empty mapping is one value only because it has no names yet.
  const isWhole = (path: string): boolean => {
    const value = values.get(path)
    return value === closedJson || (isObject(value) && Object.keys(value).length > 0)
  }
  const document = readBack(
    documentOf(own),
    activeTree(top, values),
    format ?? 'env',
    (names) => isWhole(top) || isWhole(names.map(String).reduce(pathOfName, top)),
  )
  return settingsIn(document, file, { below: prefix, levels: Infinity, format }, isWhole)
}

function activeTree(top: string, values: ReadonlyMap<string, Json>): RawMap {
  try {
    const tree = treeAt(top, values) ?? treeOf(`${top}/`, values)
    return isRawMap(tree) ? tree : new Map()
  } catch (error) {
    // Values that give no tree have printed no file, and an import must be able to repair them.
    if (error instanceof CountersignError) return new Map()
    throw error
  }
}

function documentOf(settings: readonly Setting[]): RawMap {
  const top = new Map<string, RawValue>()
  for (const { names, spellings, written } of settings) {
    let mapping = top
    for (const [at, name] of names.entries()) {
      const value = at === names.length - 1 ? written : (mapping.get(name) ?? new Map())
      setMember(mapping, name, value, spellings[at])
      mapping = value as Map<string, RawValue>
    }
  }
  return top
}
