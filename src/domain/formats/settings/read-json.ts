/** Reads JSON, allowing comments and trailing commas. */
import { parse, type DocumentNode, type ValueNode } from '@humanwhocodes/momoa'
import { depthMax } from '../documents/read-text.js'
import { numberIn } from '../../../base/numbers.js'
import { ParseError, PlainValue, wholeText, type RawValue } from './raw-value.js'

export function readJson(text: string): RawValue {
  try {
    return writtenOf(parseJsonTree(text), 0)
  } catch (error) {
    throw parseErrorOf(error)
  }

  function writtenOf(node: ValueNode, depth: number): RawValue {
    const { line } = node.loc.start
    if (depth > depthMax) throw tooDeep(line)
    switch (node.type) {
      case 'Object': {
        const names = new Map<string, RawValue>()
        for (const { name, value } of node.members) {
          const key = wholeText(
            name.type === 'String' ? name.value : name.name,
            () => name.loc.start.line,
          )
          if (names.has(key)) throw new ParseError(`"${key}" appears twice`, name.loc.start.line)
          names.set(key, writtenOf(value, depth + 1))
        }
        return names
      }
      case 'Array':
        return node.elements.map(({ value }) => writtenOf(value, depth + 1))
      case 'Number':
        return jsonNumber(text.slice(node.loc.start.offset, node.loc.end.offset))
      case 'String':
        return wholeText(node.value, () => line)
      case 'Boolean':
        return node.value
      case 'Null':
        return null
      default:
        throw new ParseError(`${node.type} is not a JSON value`, line)
    }
  }
}

const dialect = { mode: 'jsonc', allowTrailingCommas: true } as const

export function parseJsonTree(text: string): ValueNode {
  return parse(text, dialect).body
}

export const parseJsonWithTokens = (text: string): DocumentNode =>
  parse(text, { ...dialect, tokens: true })

export function parseErrorOf(error: unknown): ParseError {
  // The parser is recursive, so deep nesting overflows the stack.
  if (error instanceof RangeError) return tooDeep()
  if (error instanceof ParseError) return error
  if (!(error instanceof Error)) throw error
  const line = 'line' in error && typeof error.line === 'number' ? error.line : undefined
  // eslint-disable-next-line local/no-sentence-matching -- The JSON parser wrote it.
  const said = error.message
    .replace(/ \(\d+:\d+\)$/, '')
    .replace(/\.$/, '')
    // Do not quote the word, because it may be a password.
    .replace(/^Unexpected identifier .*$/s, 'a word without quotes')
  const isInText = /^a word|^Unexpected character/.test(said)
  return new ParseError(isInText ? `${said}. ${quotesOfJson}` : said, line)
}

const quotesOfJson = 'In JSON, keys and strings need double quotes, and a backslash is written \\\\'

/** JSON has quotes for strings, so 12.50 is a number. Only one that would be rounded stays text. */
function jsonNumber(text: string): PlainValue {
  return new PlainValue(text, numberIn(text) ?? text, Number(text))
}

const tooDeep = (line?: number): ParseError =>
  new ParseError(`it is nested deeper than ${depthMax}`, line)
