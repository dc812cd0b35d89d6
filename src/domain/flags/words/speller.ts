/** Puts the names and values of a flag into our sentences, and remembers whether it has left anything out. */
import { canonicalText, type Json } from '../../../core/signing/index.js'
import {
  isPlaceKeeper,
  type BoundName,
  type Condition,
  type FlagRule,
  type Ruled,
} from '../index.js'
import { listed } from '../../wording/index.js'

const textLengthMax = 80
const itemsMax = 20

/** The words that give a sentence about a flag its structure, and those that JSON has. */
const ourWords =
  /^(?:a|adds|all|and|before|false|for|gets?|got|had|have|in|is|it|more|no|none|not|null|of|or|other|removes|rules?|the|to|true|users|whose|with)$/i

const testWords = {
  startsWith: 'beginning with',
  endsWith: 'ending with',
  contains: 'containing',
}

const boundWords: Readonly<Record<'date' | 'other', Readonly<Record<BoundName, string>>>> = {
  date: { atLeast: 'from', above: 'after', atMost: 'up to', below: 'before' },
  other: { atLeast: 'at least', above: 'above', atMost: 'at most', below: 'below' },
}

export class Speller {
  isComplete = true

  /** Anything but a plain word is quoted, so that it cannot pose as our words. */
  name(name: Json): string {
    const isPlain =
      typeof name === 'string' &&
      name.length <= textLengthMax &&
      /^[A-Za-z](?:[\w.@-]*\w)?$/.test(name) &&
      !ourWords.test(name)
    return isPlain ? name : this.value(name)
  }

  /** Returns JSON in ASCII. No text has a quote inside it, so its end is never in doubt. */
  value(value: Json): string {
    const text = canonicalText(value)
    if (text.length > textLengthMax) return this.omit('a long value')
    return text.replace(/\\.|[^ -~]/g, (found) => {
      if (found === '\\"') return '\\u0022'
      return found.length > 1 ? found : `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`
    })
  }

  /** Words only the first items of a long list. */
  few<Item>(items: readonly Item[], word: (item: Item, at: number) => string): readonly string[] {
    const said = items.slice(0, itemsMax).map(word)
    const more = items.length - said.length
    return more === 0 ? said : [...said, this.omit(`${more} more`)]
  }

  names(names: readonly unknown[], word: 'and' | 'or'): string {
    const said = this.few(names, (name) => this.name(name as Json))
    return said.length === 0 ? 'in an empty list' : listed(said, word)
  }

  /** Returns words that stand for something without saying all of it. */
  omit(words: string): string {
    this.isComplete = false
    return words
  }

  /** Returns a phrase such as `users with country de or at`. */
  users({ match }: Pick<FlagRule, 'match'>): string {
    const conditions = this.few(match, (condition) => this.#condition(condition))
    return conditions.length === 0 ? 'users' : `users ${conditions.join(' and ')}`
  }

  /** Values stand in quotes behind a word for a test, so that they cannot pose as one. */
  #condition(condition: Condition): string {
    const start = `${condition.not ? 'without' : 'with'} ${this.name(condition.attribute)}`
    if ('bounds' in condition) {
      const words = boundWords[condition.test === 'date' ? 'date' : 'other']
      const unit = condition.test === 'version' ? 'version ' : ''
      const bounds = condition.bounds.map(([name, value]) => {
        const isDay = condition.test === 'date' && typeof value === 'string' && !value.includes(':')
        return `${words[name]} ${unit}${this.value(value)}${isDay ? ' (00:00 UTC)' : ''}`
      })
      return `${start} ${bounds.join(' but ')}`
    }
    const { test, values, ignoreCase } = condition
    const fitting =
      test === 'is' || values.length === 0
        ? this.names(values, 'or')
        : `${testWords[test]} ${listed(
            this.few(values, (value) => this.value(value)),
            'or',
          )}`
    return `${start} ${fitting}${ignoreCase ? ' (in any case)' : ''}`
  }

  /** Completes a phrase about users. */
  gets(variant: string, isPast = false): string {
    const isOnOrOff = variant === 'on' || variant === 'off'
    const [now, past] = isOnOrOff ? ['have it', 'had it'] : ['get', 'got']
    return `${isPast ? past : now} ${this.name(variant)}`
  }

  /** `share` takes the place of the rule's own percentage. */
  rule(rule: FlagRule, isPast = false, share = shareOf(rule)): string {
    if (isPlaceKeeper(rule))
      return `${this.name(rule.variant)} only ${isPast ? 'kept' : 'keeps'} its place among the shares`
    const all = rule.match.length === 0 ? 'all ' : ''
    const who = `${share === undefined ? all : `${share} of `}${this.users(rule)}`
    return `${who} ${this.gets(rule.variant, isPast)}`
  }
}

export const percentText = (percent: number): string => `${percent} %`

const shareOf = ({ percent }: FlagRule): string | undefined =>
  percent === undefined ? undefined : percentText(percent)

/** A share of users needs no variant beside it if it simply gets the feature. */
export function isPlainOn({ variant }: FlagRule, { flag }: Ruled): boolean {
  return variant === 'on' && (flag === undefined || flag.variants['on'] === true)
}
