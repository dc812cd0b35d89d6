/** Finds the flags in one state of the values. It asks the library, so that every language finds what Node.js does. */
import { CountersignError } from '../../base/errors.js'
import { isObject, membersOf } from '../../base/unknown-json.js'
import type { LiveConfig } from '../../client/library/config.js'
import { nameOfSegment, type LayoutPlace } from '../../core/approval/index.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import {
  evaluatorOf,
  flagsFolder,
  hasVariants,
  publicFlagsFolder,
  type Evaluated,
} from '../../domain/flags/index.js'
import { servedFlagOf, spelledAs, type ServedFlag, type OfrepWording } from './answers.js'

export interface Flags {
  /** `key` may be escaped as in a path. */
  find(key: string): ServedFlag | undefined
  all(): Iterable<ServedFlag>
}

/** For a program that may read the flags themselves. */
export function allFlagsIn(config: LiveConfig): Flags {
  let known: ReadonlyMap<string, ServedFlag> | undefined
  const all = (): ReadonlyMap<string, ServedFlag> =>
    (known ??= new Map(
      Array.from(flagsUnder(config, '', config.get(flagsFolder.slice(0, -1), {})), (found) => [
        found.key,
        serve(config, found.key, found.flag),
      ]),
    ))
  // Values that form no tree have no list, but each of them can still be read.
  const findUnlisted = (key: string): ServedFlag | undefined => {
    const flag = flagAt(config, key)
    return flag === undefined ? undefined : serve(config, key, flag)
  }
  return {
    all: () => all().values(),
    find: finderOf(config, (key) => all().get(key), findUnlisted),
  }
}

type Find = Flags['find']

function finderOf(config: LiveConfig, listed: Find, unlisted?: Find): Find {
  return (spelled) => {
    const key = listed(spelled) === undefined ? config.nameOf(flagsFolder, spelled) : spelled
    const flag = listed(key) ?? unlisted?.(key)
    return flag && spelledAs(spelled, key, flag)
  }
}

function serve(
  config: LiveConfig,
  key: string,
  flag: Json,
  shown: OfrepWording['shown'] = (found) => found,
): ServedFlag {
  return servedFlagOf(key, evaluatorOf(key, flag), { isFloat: isFloat(config, key, flag), shown })
}

/** Values are stored without the difference between 1 and 1.0. Another variant tells it, or the layout of an imported file. */
function isFloat(config: LiveConfig, key: string, flag: Json): boolean {
  const place = (): LayoutPlace => config.placeOf(flagsFolder + key)
  if (!hasVariants(flag))
    return typeof flag === 'number' && place().mark('float', flag) !== undefined
  return Object.entries(membersOf(flag['variants'])).some(
    ([name, value]) =>
      typeof value === 'number' &&
      (!Number.isInteger(value) ||
        place().member('variants').member(name).mark('float', value) !== undefined),
  )
}

/** A folder is a flag, and so is all that is in it, unless the folder has `variants`. */
function* flagsUnder(
  config: LiveConfig,
  start: string,
  folder: Json,
): Generator<{ readonly key: string; readonly flag: Json }> {
  for (const name of isObject(folder) ? Object.keys(folder) : []) {
    const key = start + name
    const flag = flagAt(config, key)
    if (flag === undefined) continue
    yield { key, flag }
    if (!hasVariants(flag)) yield* flagsUnder(config, `${key}/`, flag)
  }
}

function flagAt(config: LiveConfig, key: string): Json | undefined {
  try {
    return config.get(flagsFolder + key)
  } catch (thrown) {
    if (CountersignError.from(thrown).code === 'UNKNOWN_PATH') return undefined
    throw thrown
  }
}

/** Says whether a mark may publish what is at the flag's path. Both are full paths. */
export type MayPublish = (
  mark: string,
  flag: { readonly path: string; readonly value: Json },
) => boolean

/** For anybody: only the flags that are marked as public, and of those only results. `content` changes when one of them does. */
export function publicFlagsIn(
  config: LiveConfig,
  mayPublish: MayPublish,
): Flags & { readonly content: string } {
  const marks = config.pathOf(publicFlagsFolder)
  const marked = [...config.list(publicFlagsFolder)].flatMap(([rest, mark]) => {
    const key = config.nameOf(flagsFolder, rest.split('/').map(nameOfSegment).join('/'))
    // `pathOf` would take a final slash for that of a folder, and name another path than the flag's.
    const value = mark === true && !key.endsWith('/') ? flagAt(config, key) : undefined
    if (value === undefined) return []
    const path = config.pathOf(flagsFolder + key)
    return mayPublish(marks + rest, { path, value }) ? [[key, value] as const] : []
  })
  const all = new Map(marked.map(([key, flag]) => [key, serve(config, key, flag, withoutDetails)]))
  return {
    content: canonicalText(marked),
    all: () => all.values(),
    find: finderOf(config, (key) => all.get(key)),
  }
}

const withheld = {
  kind: 'error',
  code: 'PARSE_ERROR',
  why: 'This flag is malformed, or its value has rules or a secret in it.',
} as const

/** The reason why a flag is malformed may quote it, and the value of a mistyped flag may have rules in it. */
function withoutDetails(found: Evaluated): Evaluated {
  const isPrivate = found.kind === 'value' ? showsRules(found.value) : found.code === 'PARSE_ERROR'
  return isPrivate ? withheld : found
}

function showsRules(value: Json): boolean {
  if (typeof value !== 'object' || value === null) return false
  const has = (...names: readonly string[]): boolean => names.every((name) => name in value)
  const hasList = isObject(value) && Array.isArray(value['rules']) && value['rules'].some(isObject)
  if (hasList || has('match') || has('ciphertext', 'keyReference')) return true
  return Object.values<Json>(value).some(showsRules)
}
