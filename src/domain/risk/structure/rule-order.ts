/** Reports a rule that takes over from the rules after it, in a list where the first match wins. */
import { counted } from '../../../base/wording.js'
import { compareCodeUnits, type Json } from '../../../core/signing/index.js'
import { isShort, readRuled, rulesPathOf, type Condition } from '../../flags/index.js'
import {
  contentOf,
  isList,
  isRecord,
  type ChangedList,
  type ChangedText,
  type Differences,
  type DifferenceSides,
} from '../changes/differences.js'
import { linesOf } from '../changes/read-settings.js'
import { findingAt } from '../changes/wording.js'
import { containsNetwork, parseNetwork } from '../security/networks.js'
import type { Finding } from '../subject.js'
import { isWildcard, vocabulary, wordsIn } from './meanings.js'

export function findShadowedRules({ lists, texts }: Differences): readonly Finding[] {
  const inLists = lists.flatMap((list) => inList(list, list) ?? [])
  const reported = new Set(inLists.map(({ path }) => path))
  return [
    ...inLists,
    ...texts.flatMap((text) => (reported.has(text.path) ? [] : (inText(text) ?? []))),
  ]
}

interface Rule {
  /** The accepted values of each condition. A condition that matches everything is left out. */
  readonly conditions: ReadonlyMap<string, readonly string[]>
  readonly outcome: string
  readonly rank: number | undefined
}

const isCondition = vocabulary(`
  match matcher when if condition where filter selector path prefix pattern regex regexp glob host hostname domain
  from source src dst cidr network ip port protocol proto method header url uri location user group country
  severity segment tenant expr expression query topic sender client principal resource`)
const isOutcome = vocabulary(`
  action then effect verdict decision policy to backend upstream target service receiver cluster pool route
  handler serve variant variation value result redirect respond response status allow deny destination queue
  forward jump nexthop via gateway origin cache ttl limit rate sample`)
const isRank = vocabulary('priority order seq sequence precedence rank number')
const isLabel = vocabulary('name id term description comment note title')
const isRuleList = vocabulary(
  'rule route routing acl policy term filter firewall match location chain behavior',
)
const verdict = /\b(allow|accept|permit|pass|deny|drop|reject|block|discard)\b/i

/** The rules of a flag need no guessing: values match exactly, and users outside a percentage go on to the next rule. */
function rulesOf(path: string, items: readonly Json[]): Rule[] {
  const rules = readRuled(rulesPathOf(path), items)?.rules
  if (rules === undefined) return items.map(ruleOf)
  const last = rules.at(-1)?.variant
  const lastOther = rules.findLastIndex(({ variant }) => variant !== last)
  return rules.map(({ match, percent, variant }, at) => {
    const conditions = new Map(match.map((condition) => acceptedBy(condition, match)))
    // The last step of a rollout takes nothing from later rules that give the same variant.
    if (percent !== undefined && (percent < 100 || at > lastOther))
      conditions.set('percent', [String(at)])
    return { conditions, outcome: variant, rank: undefined }
  })
}

/** The quotes keep a value from being read as a pattern. Any test but a list of values covers only itself. */
function acceptedBy(condition: Condition, all: readonly Condition[]): [string, readonly string[]] {
  const { attribute } = condition
  const isFirst = all.find((one) => one.attribute === attribute) === condition
  if (!isFirst || !isShort(condition) || !('values' in condition))
    return [JSON.stringify(condition), ['holds']]
  const { values } = condition
  return [
    `match.${attribute}`,
    (values.length > valuesMax ? [values] : values).map((one) => JSON.stringify(one)),
  ]
}

function ruleOf(item: Json): Rule {
  if (!isRecord(item)) return ruleOfLine(typeof item === 'string' ? item : contentOf(item))
  const conditions = new Map<string, readonly string[]>()
  const outcome: string[] = []
  let rank: number | undefined
  const collect = (key: string, value: Json): void => {
    if (isRecord(value))
      for (const [name, inner] of Object.entries(value)) collect(`${key}.${name}`, inner)
    else if (isList(value) && value.length === 1) collect(key, value[0] ?? null)
    else {
      const values = isList(value) ? value : [value]
      const isOpen = values.some(
        (one) => isWildcard(one) || [null, '', true, 'true', 'default'].includes(one as string),
      )
      if (values.length > 0 && !isOpen) {
        conditions.set(
          key,
          values.slice(0, valuesMax).map((one) => (typeof one === 'string' ? one : contentOf(one))),
        )
      }
    }
  }
  for (const key of Object.keys(item).sort(compareCodeUnits)) {
    const words = wordsIn(key)
    const value = item[key] ?? null
    if (typeof value === 'number' && isRank(words)) rank = value
    else if (key === 'continue' && value === true) conditions.set(key, [contentOf(item)])
    else if (isOutcome(words.slice(0, 1)) && !/port|cidr/i.test(key)) outcome.push(contentOf(value))
    else if (isCondition(words) && key !== 'pathType') collect(key, value)
    else if (isOutcome(words)) outcome.push(contentOf(value))
    else if (!isLabel(words) && isRecord(value)) collect(key, value)
  }
  return { conditions, outcome: outcome.join(), rank }
}

const valuesMax = 8
const fillerWords =
  /^(-+\w+|ip|from|to|in|on|log|quick|host|input|output|forward|http_access|default|[=>-]+)$/i

/** In a line such as `deny tcp any 22`, every word but the verdict and the wildcards is a condition. */
function ruleOfLine(line: string): Rule {
  const [condition = '', target] = line.slice(0, 300).split(/\s*(?:->|=>)\s*/)
  const words = condition
    .split(/[\s;]+/)
    .filter(
      (word) => word !== '' && !verdict.test(word) && !isWildcard(word) && !fillerWords.test(word),
    )
  const outcome = target ?? verdict.exec(condition)?.[0].toLowerCase() ?? ''
  return {
    conditions: new Map(words.map((word, at) => [String(at), [word]])),
    outcome,
    rank: undefined,
  }
}

function covers(outer: Rule, inner: Rule): boolean {
  if (outer.outcome === inner.outcome || outer.conditions.size > inner.conditions.size) return false
  for (const [key, wide] of outer.conditions) {
    const narrow = inner.conditions.get(key)
    if (narrow?.every((one) => wide.some((other) => includes(key, other, one))) !== true)
      return false
  }
  return true
}

function includes(key: string, wide: string, narrow: string): boolean {
  if (wide === narrow) return true
  const outer = parseNetwork(wide)
  const inner = parseNetwork(narrow)
  if (outer !== null) return inner !== null && containsNetwork(outer, inner)
  if (wide.startsWith('*')) return narrow.endsWith(wide.slice(1))
  const stem = wide.replace(/\.?\*{1,2}$/, '')
  const isPrefix = stem !== wide || /prefix/i.test(key) || wide.endsWith('/')
  return isPrefix ? narrow.startsWith(stem) : wide.startsWith('/') && narrow.startsWith(`${wide}/`)
}

/** Every pair of rules is compared up to this length. In a longer list, only catch-all rules are looked for. */
const pairwiseMax = 40

/** Counts the rules that an earlier one covers. */
function shadowedIn(rules: readonly Rule[]): number {
  const first = rules.findIndex(({ conditions }) => conditions.size === 0)
  return rules.filter((rule, at) => {
    if (first >= 0 && first < at && rule.conditions.size > 0) return true
    const earlier = rules.length <= pairwiseMax ? rules.slice(0, at) : []
    return earlier.some((other) => covers(other, rule))
  }).length
}

const isCatchAll = (rule: Rule | undefined): boolean => rule?.conditions.size === 0

function inList(
  list: ChangedList | ChangedText,
  { before = [], after = [] }: DifferenceSides<readonly Json[]>,
): Finding | undefined {
  if (before.length === 0 || after.length === 0) return undefined
  let old = rulesOf(list.path, before)
  let now = rulesOf(list.path, after)
  const haveOutcomes = now.every(({ outcome }) => outcome !== '')
  const isReordered = 'isReordered' in list && list.isReordered
  const areRules =
    haveOutcomes || (isRuleList(list.name.slice(-1)) && (isReordered || old.some(isCatchAll)))
  if (!areRules || old.filter(isCatchAll).length * 2 > old.length) return undefined
  if ([...old, ...now].every(({ rank }) => rank !== undefined)) {
    const sorted = (rules: Rule[], sign: number): Rule[] =>
      rules.toSorted((a, b) => sign * ((a.rank ?? 0) - (b.rank ?? 0)))
    // Products differ in whether the lowest or the highest number comes first. The old list shows which.
    const sign = shadowedIn(sorted(old, 1)) <= shadowedIn(sorted(old, -1)) ? 1 : -1
    old = sorted(old, sign)
    now = sorted(now, sign)
  }
  const gained = shadowedIn(now) - shadowedIn(old)
  return gained > 0 ? shadowing(list, gained, now.slice(0, -1).some(isCatchAll)) : undefined
}

function shadowing(place: ChangedList | ChangedText, count: number, byCatchAll: boolean): Finding {
  const rule = byCatchAll ? 'a rule that matches everything' : 'a broader rule'
  return findingAt(place, {
    ruleId: 'order.shadowed',
    severity: byCatchAll ? 'high' : 'medium',
    what: `${rule} comes before ${counted(count, 'other rule')}`,
    advice: 'If the first match wins, they never apply. Put the narrow rules first.',
  })
}

const isVerdictLine = (line: string): boolean => verdict.test(line) && !/[:=]\s|^:/.test(line)

/** Reading a text as a record loses the order of its lines, so `deny all` before `allow` is looked for here. */
function inText(text: ChangedText): Finding | undefined {
  const [before = [], after = []] = [text.before, text.after].map((whole = '') =>
    linesOf(whole.replaceAll(';', '\n')).filter(isVerdictLine),
  )
  // New lines may belong to another block, so only a move counts.
  return before.length === after.length ? inList(text, { before, after }) : undefined
}
