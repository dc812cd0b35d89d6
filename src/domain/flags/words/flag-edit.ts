/** Says what a write does to a flag, such as "10 % to 50 % of users" and "adds the customer globex". */
import { compareCodeUnits, type Json } from '../../../core/signing/index.js'
import {
  flagOfRulesPath,
  flagsFolderOf,
  hasVariants,
  publicFlagAt,
  readRuled,
  toggleOf,
  type Ruled,
  type Targeted,
} from '../index.js'
import { isSame, withValues, type Sentence, type Sides } from '../../wording/index.js'
import { compareRules } from './compare-rules.js'
import { Speller } from './speller.js'
import { wholeFlagClauses } from './whole-flag.js'

interface FlagEdit extends Sides<Json> {
  readonly path: string
}

export interface FlagWords {
  /** The key of the flag. */
  readonly name: string
  /** Safe to print, and never empty. */
  readonly clauses: readonly string[]
  /** If false, the clauses leave something out, and a signer must also see the values. */
  readonly isComplete: boolean
}

/** Returns undefined if nothing changes, if neither value has rules, or if one is a malformed flag. */
export function flagWordsOf(edit: FlagEdit): FlagWords | undefined {
  const { path, before, after } = edit
  const key = publicFlagAt(path)
  if (key !== undefined && (before === true) !== (after === true)) return publicWords(key, edit)
  const was = readRuled(path, before)
  const is = readRuled(path, after)
  if ((was ?? is) === undefined || isSame(before, after)) return undefined
  if ((hasVariants(before) && !was) || (hasVariants(after) && !is)) return undefined
  const isList = [was, is].some((side) => side !== undefined && side.flag === undefined)
  // A list of rules is a part of a flag, so it cannot be compared with a whole one.
  if (isList && [before, after].some((side) => side !== undefined && !Array.isArray(side)))
    return undefined
  if (isList && ((before !== undefined && !was) || (after !== undefined && !is))) return undefined
  if (isList && (was?.rules.length ?? 0) + (is?.rules.length ?? 0) === 0) return undefined
  const spell = new Speller()
  const said = isList
    ? compareRules(was ?? noRules, is ?? noRules, spell)
    : was && is
      ? compareFlags(was, is, spell)
      : replacement(edit, was, is, spell)
  const clauses = said.length > 0 ? said : [spell.omit('is written differently')]
  const flag = (isList ? flagOfRulesPath(path) : undefined) ?? path
  const name = flag.slice(flagsFolderOf(flag)?.length ?? flag.lastIndexOf('/') + 1)
  return { name, clauses, isComplete: spell.isComplete }
}

const noRules: Ruled = { rules: [], written: [] }

/** Where the words leave something out, a last sentence has both values. */
export function describeFlag(edit: FlagEdit): readonly Sentence[] | undefined {
  const words = flagWordsOf(edit)
  if (words === undefined) return undefined
  const { name, clauses, isComplete } = words
  const said = { text: `Flag ${name}: ${clauses.join('; ')}.` }
  if (isComplete) return [said]
  const rest = { text: 'These words do not say all. The whole difference is:' }
  return [said, withValues(rest, edit.before, edit.after)]
}

function publicWords(name: string, { before, after }: FlagEdit): FlagWords {
  const clause =
    after === true
      ? `anybody who reaches an edge can then get the results of the flag ${name}; its rules stay private`
      : 'its results are no longer public'
  const isComplete = [before, after].every((side) => typeof (side ?? false) === 'boolean')
  return { name, clauses: [clause], isComplete }
}

/** One side is a flag with variants, and the other a plain value or nothing. */
function replacement(
  { before, after }: FlagEdit,
  was: Ruled | undefined,
  is: Ruled | undefined,
  spell: Speller,
): readonly string[] {
  const toggled = toggleClauses({ before, after }, was ?? is, spell)
  if (toggled !== undefined) return toggled
  const sideOf = (value: Json, ruled: Ruled | undefined, isPast: boolean): readonly string[] =>
    ruled === undefined
      ? [`all users ${isPast ? 'got' : 'get'} the value ${spell.value(value)}`]
      : wholeFlagClauses(ruled, spell, { isPast })
  const now =
    after === undefined
      ? ['is deleted, so programs use their own default']
      : sideOf(after, is, false)
  if (before === undefined) return ['is new', ...now]
  const [first, ...rest] = sideOf(before, was, true)
  return [...now, `before, ${first ?? ''}`, ...rest]
}

/** Words a change between a boolean and a flag whose variants are only `on` for true and `off` for false. */
function toggleClauses(
  { before, after }: Sides<Json>,
  ruled: Ruled | undefined,
  spell: Speller,
): readonly string[] | undefined {
  const isPast = typeof after === 'boolean'
  const plain = isPast ? after : before
  if (typeof plain !== 'boolean' || ruled?.flag === undefined) return undefined
  if (!isSame(ruled.flag.variants, { on: true, off: false })) return undefined
  // A flag that nobody has is not turned off, and one that gives it to nobody is not turned on.
  if (!plain && toggleOf(ruled.flag)?.isOn !== true) return undefined
  const forAll = `${plain ? 'on' : 'off'} for all users`
  const [first = '', ...rest] = wholeFlagClauses(ruled, spell, { isPast, listsVariants: false })
  return isPast
    ? [`turns it ${forAll}`, `before, ${first}`, ...rest]
    : [plain ? first : `turns it on: ${first}`, ...rest, `before, it was ${forAll}`]
}

export function compareFlags(before: Ruled, after: Ruled, spell: Speller): readonly string[] {
  return [
    ...compareRules(before, after, spell),
    ...(before.flag && after.flag ? compareVariants(before.flag, after.flag, spell) : []),
  ]
}

function compareVariants(before: Targeted, after: Targeted, spell: Speller): readonly string[] {
  const [old, now] = [before, after].map(({ variants }) => new Map(Object.entries(variants)))
  const names = [...new Set([before, after].flatMap(({ variants }) => Object.keys(variants)))]
    .filter((name) => !isSame(old?.get(name), now?.get(name)))
    .sort(compareCodeUnits)
  const ofVariants = spell.few(names, (name) => {
    const was = old?.get(name)
    const is = now?.get(name)
    const variant = `variant ${spell.name(name)}`
    if (was === undefined) return `has the new ${variant}, which is ${spell.value(is ?? null)}`
    if (is === undefined) return `no longer has the ${variant}, which was ${spell.value(was)}`
    return `its ${variant} is ${spell.value(is)} instead of ${spell.value(was)}`
  })
  if (before.otherwise === after.otherwise) return ofVariants
  const others = `${spell.gets(after.otherwise)} instead of ${spell.name(before.otherwise)}`
  return [`users whom no rule matches ${others}`, ...ofVariants]
}
