/**
 * Parses the regular expression of a schema (docs/reference/schema-rules.md#patterns): I-Regexp (RFC 9485), and those parts of
 * ECMA-262 that an automaton can match in linear time. What other engines read in different ways is refused.
 */
import { limits } from '../../limits.js'
import { every, isDigit } from '../../forms/shape.js'
import {
  codePointMax,
  complementSet,
  only,
  posixClass,
  property,
  shorthand,
  uniteSets,
  type CharacterSet,
} from './character-set.js'

export type PatternAnchor = 'start' | 'end' | 'boundary' | 'inside'

/** `size` is at least the number of states that the term compiles to. */
export type PatternTerm = { readonly size: number } & (
  | ({ readonly kind: 'characters'; readonly set: CharacterSet } & Count)
  | ({ readonly kind: 'repeat'; readonly body: PatternTerm } & Count)
  | { readonly kind: 'sequence' | 'choice'; readonly parts: readonly PatternTerm[] }
  | { readonly kind: 'anchor'; readonly anchor: PatternAnchor }
  | {
      readonly kind: 'look'
      readonly body: PatternTerm
      readonly isAhead: boolean
      readonly isNegated: boolean
    }
)

interface Count {
  readonly min: number
  /** Infinity if there is no limit. */
  readonly max: number
}

type Parsed =
  | { readonly kind: 'ok'; readonly term: PatternTerm }
  | { readonly kind: 'refused'; readonly why: string }

/** Takes time in proportion to the source, because no repeat is written out. `why` follows the name of the field. */
export function parsePattern(source: string): Parsed {
  try {
    return { kind: 'ok', term: new Parser(source).whole() }
  } catch (thrown) {
    if (!(thrown instanceof BadPattern)) throw thrown
    return { kind: 'refused', why: thrown.message }
  }
}

class BadPattern extends Error {}

// prettier-ignore
const anchors: readonly (readonly [string, PatternAnchor])[] = [
  ['^', 'start'], ['$', 'end'], ['\\b', 'boundary'], ['\\B', 'inside'], ['\\A', 'start'], ['\\z', 'end'],
]

// prettier-ignore
const controls = new Map([['t', 9], ['n', 10], ['v', 11], ['f', 12], ['r', 13]])

const isLetter = (c: number): boolean => (c >= 0x41 && c <= 0x5a) || (c >= 0x61 && c <= 0x7a)
const isHexDigit = (c: number): boolean => isDigit(c) || ((c | 0x20) >= 0x61 && (c | 0x20) <= 0x66)
const isInName = (c: number): boolean => isLetter(c) || isDigit(c) || c === 0x5f
const isInProperty = (c: number): boolean => isInName(c) || c === 0x3d

class Parser {
  readonly #source: string
  #at = 0
  /** `[]` and `[^]` are whole classes in JavaScript. In Go, they start a class that has `]` in it. */
  #hasEmptyClass = false

  constructor(source: string) {
    this.#source = source
  }

  whole(): PatternTerm {
    const term = this.#choice(0)
    if (this.#take(')')) this.#refuse('has a ) that closes nothing', 'write \\) for the character')
    return term
  }

  #choice(depth: number): PatternTerm {
    const parts = [this.#sequence(depth)]
    while (this.#take('|')) parts.push(this.#sequence(depth))
    return this.#joined('choice', parts, parts.length - 1)
  }

  #sequence(depth: number): PatternTerm {
    const parts: PatternTerm[] = []
    while (!this.#isAtEnd() && !this.#sees('|') && !this.#sees(')')) parts.push(this.#piece(depth))
    return this.#joined('sequence', parts, parts.length === 0 ? 1 : 0)
  }

  #joined(
    kind: 'sequence' | 'choice',
    parts: readonly PatternTerm[],
    ownSize: number,
  ): PatternTerm {
    if (parts.length === 1) return parts[0] as PatternTerm
    return this.#bounded({ kind, parts, size: parts.reduce((sum, one) => sum + one.size, ownSize) })
  }

  #piece(depth: number): PatternTerm {
    for (const [text, anchor] of anchors) {
      if (this.#take(text)) return { kind: 'anchor', anchor, size: 1 }
    }
    const body = this.#atom(depth)
    const count = this.#count()
    if (count === undefined) return body
    // A lazy quantifier matches the same texts as a greedy one.
    this.#take('?')
    const { min, max } = count
    if (body.kind === 'characters' && body.min === 1 && body.max === 1) {
      return { kind: 'characters', set: body.set, min, max, size: 1 }
    }
    const copies = Math.max(1, max === Infinity ? min : max)
    return this.#bounded({ kind: 'repeat', body, min, max, size: copies * (body.size + 1) })
  }

  #atom(depth: number): PatternTerm {
    if (this.#take('(')) return this.#group(depth + 1)
    if (this.#count() !== undefined) {
      this.#refuse(
        'has a quantifier with nothing to repeat',
        'remove it, write .* for any text, or put \\ before it for the character',
      )
    }
    return { kind: 'characters', set: this.#characters(), min: 1, max: 1, size: 1 }
  }

  #characters(): CharacterSet {
    if (this.#take('[')) return this.#class()
    if (this.#take('.')) return shorthand('.') as CharacterSet
    if (this.#hasEmptyClass && this.#take(']')) {
      this.#refuse('has a ] that engines read in different ways', 'write \\] for the character')
    }
    const found = this.#take('\\') ? this.#escape() : this.#next()
    return typeof found === 'number' ? only(found) : found
  }

  #group(depth: number): PatternTerm {
    if (depth > limits.patternDepthMax) {
      this.#refuse(`nests groups deeper than ${limits.patternDepthMax}`, 'use fewer parentheses')
    }
    const look = ['?=', '?!', '?<=', '?<!'].find((start) => this.#take(start))
    if (look === undefined) this.#skipGroupName()
    const body = this.#choice(depth)
    if (!this.#take(')'))
      this.#refuse('lacks a )', 'close the group, or write \\( for the character')
    if (look === undefined) return body
    const isAhead = look.length === 2
    const isNegated = look.endsWith('!')
    return this.#bounded({ kind: 'look', body, isAhead, isNegated, size: body.size + 2 })
  }

  #skipGroupName(): void {
    if (!this.#take('?') || this.#take(':')) return
    if (this.#take('<') || this.#take('P<')) {
      if (this.#takeWhile(isInName) !== '' && this.#take('>')) return
      this.#refuse('has a group with a bad name', 'write (?:...), which needs none')
    }
    this.#refuse(
      'has flags or a special group, which are not supported',
      'write (?:...) for a group, [Aa] instead of (?i), and [\\s\\S] instead of (?s)',
    )
  }

  /** A brace that starts no count is an ordinary character, as in JavaScript and Go. */
  #count(): Count | undefined {
    if (this.#take('*')) return { min: 0, max: Infinity }
    if (this.#take('+')) return { min: 1, max: Infinity }
    if (this.#take('?')) return { min: 0, max: 1 }
    const start = this.#at
    if (!this.#take('{')) return undefined
    const least = this.#takeWhile(isDigit)
    const most = this.#take(',') ? this.#takeWhile(isDigit) : least
    if (least + most === '' || !this.#take('}')) {
      this.#at = start
      return undefined
    }
    if (least === '') this.#refuse('has a count without a minimum', 'write {0,n}')
    if (least.length > 9 || most.length > 9) {
      this.#refuse('has a count of more than 9 digits', 'write {n,} for no limit')
    }
    const count = { min: Number(least), max: most === '' ? Infinity : Number(most) }
    if (count.min > count.max) this.#refuse('has a count in the wrong order', 'write {least,most}')
    return count
  }

  #class(): CharacterSet {
    const isNegated = this.#take('^')
    const parts: CharacterSet[] = []
    while (!this.#take(']')) {
      const first = this.#classMember()
      if (typeof first !== 'number') parts.push(first)
      else if (this.#sees('-]') || !this.#take('-')) parts.push(only(first))
      else {
        const last = this.#classMember()
        if (typeof last !== 'number') parts.push(only(first), only(0x2d), last)
        else if (first <= last) parts.push(only(first, last))
        else
          this.#refuse('has a range in the wrong order', 'swap its ends, or write \\- for a hyphen')
      }
      // A hyphen after a set such as \w is an ordinary character, and starts no range.
      if (typeof first !== 'number' && this.#take('-')) parts.push(only(0x2d))
    }
    if (parts.length === 0) this.#hasEmptyClass = true
    return uniteSets(parts, isNegated)
  }

  #classMember(): number | CharacterSet {
    if (this.#isAtEnd())
      this.#refuse('lacks a ]', 'close the class, or write \\[ for the character')
    if (this.#take('\\b')) return 8
    if (this.#take('\\')) return this.#escape()
    const start = this.#at
    if (this.#take('[:')) {
      const isNegated = this.#take('^')
      const name = this.#takeWhile(isLetter)
      if (this.#take(':]')) {
        const set = posixClass(name) ?? this.#refuse('has an unknown class', 'list its characters')
        return isNegated ? complementSet(set) : set
      }
      this.#at = start
    }
    return this.#next()
  }

  /** Reads what follows a backslash. */
  #escape(): number | CharacterSet {
    if (this.#isAtEnd()) this.#refuse('ends with a backslash', 'write \\\\ for the character')
    const code = this.#next()
    if (!isLetter(code) && !isDigit(code)) return code
    const sign = String.fromCharCode(code)
    const known = shorthand(sign) ?? controls.get(sign)
    if (known !== undefined) return known
    if (sign === 'p') return this.#property()
    if (sign === 'P') return complementSet(this.#property())
    if (sign === 'x') return this.#hex(2)
    if (sign === 'u') return this.#codePoint()
    const following = this.#source.charCodeAt(this.#at)
    if (sign === 'c' && isLetter(following)) return this.#next() % 32
    if (sign === '0' && !isDigit(following)) return 0
    if (sign === 'k' || (isDigit(code) && sign !== '0')) {
      this.#refuse(
        'has a backreference, which cannot be matched in linear time',
        `write out the alternatives, such as "[^"]*"|'[^']*'`,
      )
    }
    return this.#refuse(
      `has the unknown escape \\${sign}`,
      'write the characters themselves, \\xHH for a code, or $ for the end',
    )
  }

  #property(): CharacterSet {
    const hasBraces = this.#take('{')
    const name = hasBraces ? this.#takeWhile(isInProperty) : this.#source.charAt(this.#at++)
    const set = !hasBraces || this.#take('}') ? property(name) : undefined
    return (
      set ??
      this.#refuse(
        'has a Unicode property that is not supported',
        'write a general category such as \\p{L} or \\p{Nd}, or a range such as [\\u0370-\\u03ff]',
      )
    )
  }

  /** Two escapes that form a surrogate pair are one character. */
  #codePoint(): number {
    const isShort = !this.#sees('{')
    const high = this.#hex(4)
    const start = this.#at
    if (isShort && high >= 0xd800 && high < 0xdc00 && !this.#sees('\\u{') && this.#take('\\u')) {
      const low = this.#hex(4)
      if (low >= 0xdc00 && low < 0xe000) return 0x10000 + (high - 0xd800) * 0x400 + (low - 0xdc00)
      this.#at = start
    }
    return high
  }

  /** Reads `length` hex digits, or any number of them in braces. */
  #hex(length: number): number {
    const hasBraces = this.#take('{')
    const digits = hasBraces
      ? this.#takeWhile(isHexDigit)
      : this.#source.slice(this.#at, (this.#at += length))
    const isWhole = hasBraces ? this.#take('}') : digits.length === length
    const code = Number.parseInt(digits, 16)
    if (isWhole && every(digits, isHexDigit) && code <= codePointMax) return code
    return this.#refuse('has a bad character code', 'write \\xHH, \\uHHHH or \\u{H...}')
  }

  #bounded(term: PatternTerm): PatternTerm {
    if (term.size <= limits.patternStatesMax) return term
    return this.#refuse(
      `has more than ${limits.patternStatesMax} parts when its repeated groups are written out`,
      'repeat a group with * or +, and limit the text with maxLength',
    )
  }

  #isAtEnd(): boolean {
    return this.#at >= this.#source.length
  }

  #sees(text: string): boolean {
    return this.#source.startsWith(text, this.#at)
  }

  #take(text: string): boolean {
    if (!this.#sees(text)) return false
    this.#at += text.length
    return true
  }

  #takeWhile(holds: (charCode: number) => boolean): string {
    const start = this.#at
    while (!this.#isAtEnd() && holds(this.#source.charCodeAt(this.#at))) this.#at++
    return this.#source.slice(start, this.#at)
  }

  #next(): number {
    const code = this.#source.codePointAt(this.#at) as number
    this.#at += code > 0xffff ? 2 : 1
    return code
  }

  #refuse(what: string, advice: string): never {
    const at = Math.min(this.#at, this.#source.length)
    throw new BadPattern(`${what} (near character ${at}): ${advice}`)
  }
}
