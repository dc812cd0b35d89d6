/** Finds the flags in one state of the values. It asks the library, so that every language finds what Node.js does. */
import { CountersignError } from '../../base/errors.js'
import { isObject } from '../../base/unknown-json.js'
import type { ConfigValues } from '../../client/library/index.js'
import { nameOfSegment } from '../../core/approval/index.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import {
  evaluatorOf,
  flagsFolder,
  hasVariants,
  publicFlagsFolder,
  type Evaluator,
} from '../../domain/flags/index.js'

export interface Flags {
  find(key: string): Evaluator | undefined
  all(): ReadonlyMap<string, Evaluator>
}

/** For a program that may read the flags themselves. */
export function allFlagsIn(config: ConfigValues): Flags {
  let known: ReadonlyMap<string, Evaluator> | undefined
  const all = (): ReadonlyMap<string, Evaluator> =>
    (known ??= new Map(
      Array.from(flagsUnder(config, '', config.get(flagsFolder.slice(0, -1), {})), (found) => [
        found.key,
        evaluatorOf(found.key, found.flag),
      ]),
    ))
  const findOtherSpelling = (key: string): Evaluator | undefined => {
    const flag = flagAt(config, key)
    return flag === undefined ? undefined : evaluatorOf(key, flag)
  }
  return { all, find: (key) => all().get(key) ?? findOtherSpelling(key) }
}

/** A folder is a flag, and so is all that is in it, unless the folder has `variants`. */
function* flagsUnder(
  config: ConfigValues,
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

function flagAt(config: ConfigValues, key: string): Json | undefined {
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
  config: ConfigValues,
  mayPublish: MayPublish,
): Flags & { readonly content: string } {
  const marks = config.pathOf(publicFlagsFolder)
  const marked = [...config.list(publicFlagsFolder)].flatMap(([rest, mark]) => {
    const key = rest.split('/').map(nameOfSegment).join('/')
    // `pathOf` would take a final slash for that of a folder, and name another path than the flag's.
    const value = mark === true && !key.endsWith('/') ? flagAt(config, key) : undefined
    if (value === undefined) return []
    const path = config.pathOf(flagsFolder + key)
    return mayPublish(marks + rest, { path, value }) ? [[key, value] as const] : []
  })
  const all = new Map(marked.map(([key, flag]) => [key, withoutDetails(evaluatorOf(key, flag))]))
  return { content: canonicalText(marked), all: () => all, find: (key) => all.get(key) }
}

const withheld = {
  kind: 'error',
  code: 'PARSE_ERROR',
  why: 'This flag is malformed, or its value has rules or a secret in it.',
} as const

/** The reason why a flag is malformed may quote it, and the value of a mistyped flag may have rules in it. */
function withoutDetails(evaluate: Evaluator): Evaluator {
  return (user) => {
    const found = evaluate(user)
    const isPrivate =
      found.kind === 'value' ? showsRules(found.value) : found.code === 'PARSE_ERROR'
    return isPrivate ? withheld : found
  }
}

function showsRules(value: Json): boolean {
  if (typeof value !== 'object' || value === null) return false
  const has = (...names: readonly string[]): boolean => names.every((name) => name in value)
  const hasList = isObject(value) && Array.isArray(value['rules']) && value['rules'].some(isObject)
  if (hasList || has('match') || has('ciphertext', 'keyReference')) return true
  return Object.values<Json>(value).some(showsRules)
}
