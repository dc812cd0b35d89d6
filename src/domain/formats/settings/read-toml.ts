/**
 * Reads TOML. The parser returns plain objects and dates, which lose the order of names such as `10` and `2`, the
 * difference between `1.0` and `1`, and a time's digits after the millisecond. So a valid text is parsed a second time,
 * with a letter before each name and a serial number in place of each number and date.
 */
import { parse, TomlError } from 'smol-toml'
import { numberIn } from '../../../base/numbers.js'
import { depthMax } from '../documents/read-text.js'
import { ParseError, PlainValue, type RawValue } from './raw-value.js'

export function readToml(text: string): RawValue {
  try {
    parse(text, { integersAsBigInt: true, maxDepth: depthMax })
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    // The further lines of the message quote the file, which may hold a password.
    const [first = ''] = error.message.split('\n')
    throw new ParseError(first.replace(/^Invalid TOML document: |\.$/g, ''), error.line)
  }
  const scalars: PlainValue[] = []
  return writtenOf(parse(marked(text, scalars)), 0)

  function writtenOf(value: unknown, depth: number): RawValue {
    if (depth > depthMax) throw new ParseError(`it is nested deeper than ${depthMax}`)
    if (typeof value === 'number') return scalars[value] ?? null
    if (typeof value === 'string' || typeof value === 'boolean') return value
    if (Array.isArray(value)) return value.map((item) => writtenOf(item, depth + 1))
    return new Map(
      Object.entries(value as object).map(([name, item]) => [
        name.slice(1),
        writtenOf(item, depth + 1),
      ]),
    )
  }
}

/** A comment, the four kinds of strings, a date with a blank before its time, a bare word, or a sign. */
export const tomlTokens =
  /#[^\n]*|"""(?:[^\\]|\\[^])*?"{3,5}|'''[^]*?'{3,5}|"(?:[^"\\]|\\[^])*"|'[^']*'|\d{4}-\d\d-\d\d \d\d:[\w:.+-]+|[\w:.+-]+|[[\]{}=,\n]/g

/** Rewrites a valid text, and adds its numbers and dates to `scalars`. */
function marked(text: string, scalars: PlainValue[]): string {
  const open: string[] = []
  let isName = true
  return text.replace(tomlTokens, (token) => {
    if (token === '=') isName = false
    else if (token === '\n') isName ||= open.length === 0
    else if (token === ',') isName = open.at(-1) === '{'
    else if (token === '[' || token === '{') {
      open.push(token)
      isName ||= token === '{'
    } else if (token === ']' || token === '}') open.pop()
    else if (/^["']/.test(token)) return isName ? `${token.charAt(0)}n${token.slice(1)}` : token
    else if (token.startsWith('#')) return ''
    else if (isName) return token.replace(/[^.]+/g, 'n$&')
    else if (token !== 'true' && token !== 'false') return String(scalars.push(scalarOf(token)) - 1)
    return token
  })
}

/** A date, `inf`, `nan` and a number that JSON cannot hold stay text. */
function scalarOf(token: string): PlainValue {
  const digits = token.replaceAll('_', '').replace(/^\+/, '')
  const text = /^0[xob]/.test(digits) ? BigInt(digits).toString() : digits
  const value = /^-?\d+(\.\d+)?(e[-+]?\d+)?$/i.test(text) ? numberIn(text) : undefined
  return value === undefined ? new PlainValue(token, token) : new PlainValue(text, value)
}
