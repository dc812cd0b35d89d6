/** Parses what a standing approval allows. Values get the type that their path has today, and a flag also takes its short words. */
import {
  deploymentsPrefix,
  isPath,
  type AllowedValues,
  type ArtifactForm,
  type FlagSteps,
} from '../../../core/approval/index.js'
import { badInput, usage } from '../../../base/failures.js'
import { readCurrent } from '../../api/index.js'
import { percentIn, stepVariantOf, type StoredFlag } from '../../../domain/flags/index.js'
import { mapInGroups } from '../../../base/map-in-groups.js'
import { canonicalText, compareCodeUnits, type Json } from '../../../core/signing/index.js'
import type { ClusterReads } from '../../api/internal.js'
import { listedValueOf, readFlagFor } from '../flag-words.js'
import { jsonOrString } from '../typed-input.js'

/** The cluster, and where remarks on the terms go. */
export interface TermsAccess {
  readonly client: ClusterReads
  readonly warn: (text: string) => void
  readonly note: (text: string) => void
}

export interface ChoiceOptions {
  readonly set?: readonly string[]
  readonly choice?: readonly string[]
}

export async function readChoices(
  { client, warn }: TermsAccess,
  { set = [], choice = [] }: ChoiceOptions,
): Promise<readonly (readonly AllowedValues[])[]> {
  const typed = [
    ...set.map((text) => [splitSetting(text, '--set /some/path=a,b')]),
    ...choice.map((text) =>
      splitOutsideJson(text.trim(), /\s/)
        .filter((part) => part !== '')
        .map((part) => splitSetting(part, '--choice "/one/path=a /other/path=b"')),
    ),
  ]
  const paths = [...new Set(typed.flat().map(([path]) => path))]
  const { entries } = await readCurrent(client, paths)
  const flags = new Map(
    await mapInGroups(paths, async (path) => {
      const words = typed.flat().flatMap(([at, text]) => (at === path ? wordsIn(text) : []))
      return [path, await readFlagFor(client, path, words)] as const
    }),
  )
  for (const path of paths.filter((one) => !entries.has(one) && flags.get(one) === undefined)) {
    warn(`${path} has no value today. Check its spelling.`)
  }
  const currentAt = (path: string): Json | undefined => {
    const content = entries.get(path)?.content
    if (content === undefined || 'value' in content) return content?.value
    throw badInput(
      `${path} holds a secret, and a standing approval never covers one.`,
      'Change it with `countersign propose --seal`.',
    )
  }
  return typed.flatMap((settings) => {
    if (settings.length === 0 || new Map(settings).size < settings.length) {
      throw usage(
        'An alternative names each of its paths once.',
        'Give each alternative a --choice of its own.',
      )
    }
    const items = settings.flatMap(([path, text]) =>
      parseAllowed(path, text, currentAt(path), flags.get(path)),
    )
    if (settings.length === 1) return items.map((item) => [item])
    if (items.some((item) => 'percents' in item))
      throw usage('The steps of a flag cannot go with other paths.', 'Give them with --set.')
    return [items.sort((a, b) => compareCodeUnits(a.path, b.path))]
  })
}

const wordsIn = (text: string): readonly string[] =>
  splitOutsideJson(text, /,/).map((word) => word.trim())

function parseAllowed(
  path: string,
  text: string,
  current: Json | undefined,
  flag: StoredFlag | undefined,
): readonly AllowedValues[] {
  const [, from, to] = /^\s*(-?\d+(?:\.\d+)?)\s*\.\.\s*(-?\d+(?:\.\d+)?)\s*$/.exec(text) ?? []
  if (from !== undefined && to !== undefined) return [parseRange(path, from, to, current)]
  const shares =
    flag === undefined ? [] : wordsIn(text).filter((word) => percentIn(word) !== undefined)
  const others = wordsIn(text).filter((word) => !shares.includes(word))
  const values = others.map((word) => {
    const plain = jsonOrString(word)
    // JSON means itself, as far as the path takes it. A flag in a folder has no path for a whole value.
    const isJson =
      plain === null ||
      word.startsWith('"') ||
      (typeof plain === 'object' && typeof current === 'object')
    const isExact = word === '' || (flag?.path === path && isJson)
    return flag === undefined || isExact
      ? parseValue(path, word, current)
      : listedValueOf(flag, { path, word, plain })
  })
  const listed = {
    path: flag?.path ?? path,
    values: [...new Map(values.map((one) => [canonicalText(one), one])).values()],
  }
  if (flag === undefined || shares.length === 0) return [listed]
  return [parseSteps(flag, path, shares), ...(values.length > 0 ? [listed] : [])]
}

function parseSteps(flag: StoredFlag, path: string, words: readonly string[]): FlagSteps {
  // This refuses a word that `propose` would refuse.
  for (const word of words) listedValueOf(flag, { path, word, plain: word })
  const variant = stepVariantOf(flag)
  if (typeof variant !== 'string') throw badInput(`${path}: ${variant.why}`, variant.next)
  refuseWithoutRules(flag)
  const percents = new Set(words.flatMap((word) => percentIn(word) ?? []))
  return { path: flag.path, variant, percents: [...percents] }
}

export function refuseWithoutRules(flag: StoredFlag | undefined): void {
  if (!flag?.lacksRules) return
  throw badInput(
    `${flag.path} has no approved rules, and a step needs them. They may be empty.`,
    `Add them first: countersign propose --title Rules --set '${flag.path}=[]'`,
  )
}

function parseRange(
  path: string,
  from: string,
  to: string,
  current: Json | undefined,
): AllowedValues {
  const min = Number(from)
  const max = Number(to)
  if (min > max) throw usage(`${path}: the range runs backwards.`, `Write ${to}..${from}.`)
  const hasFraction = (from + to).includes('.')
  if (typeof current === 'string' && /^-?\d+$/.test(current) && !hasFraction) {
    return { path, min, max, type: 'text' }
  }
  if (typeof (current ?? 0) !== 'number') {
    throw badInput(
      `${path} does not hold such a number today, so this range does not fit it.`,
      'List the values instead, with commas between them.',
    )
  }
  const isWhole = !hasFraction && Number.isInteger(current ?? 0)
  return { path, min, max, type: isWhole ? 'integer' : 'number' }
}

function parseValue(path: string, word: string, current: Json | undefined): Json {
  const asText = `If the text is meant, put it in double quotes: '${path}=${JSON.stringify(word)}'`
  if (word === '') throw usage(`${path}: a value is missing.`, asText)
  const value = jsonOrString(word)
  if (word.startsWith('"') && value !== word) return value
  if (/^-?[\d.]+\w*\.\.|^\.\.-?\d/.test(word)) {
    throw usage(`${path}: a range is two plain numbers, such as 2..20, and stands alone.`, asText)
  }
  if (typeof current === 'string') return word
  if (value === null || typeof (current ?? value) === typeof value) return value
  const kinds: Readonly<Record<string, string>> = { boolean: 'true or false', number: 'a number' }
  const kind = kinds[typeof current] ?? 'a JSON list or object'
  throw badInput(
    `${path} holds ${kind} today, and ${word} is not that.`,
    `Write ${kind}. ${asText}`,
  )
}

/** A name without the first slash is a deployment target, as for `gate --for`. */
export function parseForm(text: string): ArtifactForm {
  const whole = text.startsWith('/') ? text : deploymentsPrefix + text
  const example = '--form staging/shop=registry.example/shop'
  const [path, prefix] = splitSetting(whole, example)
  if (prefix.includes('*')) {
    throw usage('A form has no wildcards.', 'Write only the part that never changes.')
  }
  if (path.startsWith(deploymentsPrefix) && /^$|@|[:/]$|:[^/]*$/.test(prefix)) {
    throw usage('A target needs a repository, without a tag or digest.', `Write ${example}.`)
  }
  return { path, prefix }
}

function splitSetting(text: string, example: string): readonly [path: string, rest: string] {
  const at = text.indexOf('=')
  if (at < 0) throw usage(`${text}: a value is missing.`, `Write ${example}.`)
  const path = text.slice(0, at)
  if (isPath(path)) return [path, text.slice(at + 1)]
  throw badInput(
    `"${text.slice(0, at)}" is not a path.`,
    'A standing approval names each path exactly, such as /prod/shop/replicas.',
  )
}

/** Splits at a separator, but not inside double quotes or brackets. */
function splitOutsideJson(text: string, separator: RegExp): readonly string[] {
  const parts: string[] = []
  let depth = 0
  let start = 0
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\.)*"|[^]/g)) {
    if (token === '[' || token === '{') depth++
    else if (token === ']' || token === '}') depth--
    else if (depth === 0 && token.length === 1 && separator.test(token)) {
      parts.push(text.slice(start, index))
      start = index + 1
    }
  }
  return [...parts, text.slice(start)]
}
