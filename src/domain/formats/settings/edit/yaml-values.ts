/** Spells values for a YAML file, in the style of the file and of the values that they replace. */
import { isAmbiguousName } from '../../../../core/approval/index.js'
import { isRawMap, PlainValue, type RawMap, type RawValue } from '../raw-value.js'
import { doubleQuoted } from '../write/write-json.js'
import { fitsYamlBlock, isBare } from '../write/write-yaml.js'
import { isCollection, isFilled } from './compare.js'
import { cutLike } from './match.js'

/** By how many columns a file indents a mapping and a list under their key. */
export interface YamlSteps {
  readonly mapping: number
  readonly list: number
}

/** A value in block style: what follows its `:` or `-` in that line, and the lines below. */
export interface Block {
  readonly head: string
  readonly body: string
}

const unprintable = /[^\P{C}\n\t]|[\u2028\u2029]/u

/** True if YAML 1.1 and 1.2 both read this string without quotes. */
function needsNoQuotes(text: string, isInFlow: boolean): boolean {
  return (
    /^(?:[\p{L}\w$(]|\/(?![/*])|\.{1,2}\/|--?[a-z])[\p{L} -~]*$/iu.test(text) &&
    !/: | #|[: ]$/.test(text) &&
    !(isInFlow && /[,[\]{}:?]/.test(text)) &&
    !isAmbiguousName(text)
  )
}

/** Returns one line. `quote` is the first character of the value to imitate. */
export function inlineValue(value: RawValue, isInFlow: boolean, quote = ''): string {
  if (isRawMap(value)) {
    return `{${Array.from(value, ([name, item]) => `${keyIn(value, name, true)}: ${inlineValue(item, true)}`).join(', ')}}`
  }
  if (isCollection(value)) return `[${value.map((item) => inlineValue(item, true)).join(', ')}]`
  const scalar = value instanceof PlainValue ? value.value : value
  if (typeof scalar !== 'string') return String(scalar)
  const isMarkedBare =
    value instanceof PlainValue && isAmbiguousName(scalar) && !/^(true|false|null|~)$/i.test(scalar)
  if (isMarkedBare) return scalar
  if (quote === "'" && !scalar.includes('\n') && !unprintable.test(scalar))
    return `'${scalar.replaceAll("'", "''")}'`
  return quote !== '"' && needsNoQuotes(scalar, isInFlow) ? scalar : doubleQuoted(scalar)
}

export const keyIn = (mapping: RawMap, name: string, isInFlow: boolean): string =>
  isBare(mapping, name) ? name : inlineValue(name, isInFlow)

/** Spells the value of a key, or of an item, that starts at `column`. */
export function blockValue(
  value: RawValue,
  column: number,
  isItem: boolean,
  steps: YamlSteps,
  quote = '',
): Block {
  if (!isCollection(value) || !isFilled(value)) {
    const isText = typeof value === 'string' && fitsYamlBlock(value)
    const block = isText ? blockScalar(value, column + steps.mapping) : undefined
    return block ?? { head: ` ${inlineValue(value, false, quote)}`, body: '' }
  }
  const inner = column + (isItem ? 2 : isRawMap(value) ? steps.mapping : steps.list)
  const lines = isRawMap(value)
    ? Array.from(value, ([name, item]) =>
        blockEntry(`${keyIn(value, name, false)}:`, item, inner, steps),
      )
    : value.map((item) => blockEntry('-', item, inner, steps))
  return { head: '', body: lines.join('') }
}

/** Returns whole lines. `label` is a key with its colon, or a dash. */
export function blockEntry(
  label: string,
  value: RawValue,
  column: number,
  steps: YamlSteps,
  quote = '',
): string {
  const isItem = label === '-'
  return (
    ' '.repeat(column) + label + joinBlock(blockValue(value, column, isItem, steps, quote), isItem)
  )
}

export const joinBlock = ({ head, body }: Block, isItem: boolean): string =>
  isItem && head === '' ? ` ${body.trimStart()}` : `${head}\n${body}`

/** Returns undefined if a block cannot hold the text. With the lines of an old `>` block, it folds where that did. */
export function blockScalar(
  text: string,
  indent: number,
  folded?: readonly string[],
): Block | undefined {
  if (!/^\n*\S/.test(text) || unprintable.test(text)) return undefined
  const lines = text.replace(/\n$/, '').split('\n')
  if (lines.findLast((line) => line !== '')?.trim() === '') return undefined
  const chomping = text.endsWith('\n\n') ? '+' : text.endsWith('\n') ? '' : '-'
  const folds = folded !== undefined && !/^\n|\n[ \t]|\n\n$/.test(text)
  const body = (folds ? fold(lines, folded) : lines)
    .map((line) => line && ' '.repeat(indent) + line)
    .join('\n')
  return {
    head: ` ${folds ? '>' : '|'}${chomping}`,
    body: `${body}${endOfBlock(indent, chomping === '+')}\n`,
  }
}

/** In a folded block, a line break stands for a space and an empty line for a line break. */
function fold(lines: readonly string[], old: readonly string[]): readonly string[] {
  const unfolded = lines.join('\n').replace(/\n+/g, '$&\n')
  const parts = cutLike(
    old.map((line, at) =>
      at === old.length - 1 ? line : line + (line && old[at + 1] ? ' ' : '\n'),
    ),
    unfolded,
  )
  return parts
    .map((part, at) => (/^\S/.test(parts[at + 1] ?? '') ? part.replace(/(?<=\S) $/, '\n') : part))
    .join('')
    .split('\n')
}

/** Marks the end of a block scalar for `closeBlocks`. No file has a NUL character. */
export const endOfBlock = (indent: number, keepsBlankLines: boolean): string =>
  `\0${indent}${keepsBlankLines ? '+' : ''}`

/** A block scalar would swallow an indented comment or blank lines that an edit has brought right below it. */
export function closeBlocks(text: string): string {
  return text.replace(
    /\0(\d+)(\+?)\n([ \t\n]*\n)?([ \t]*#)?/g,
    (_, digits: string, keeps: string, blank: string | undefined, comment: string | undefined) => {
      const indent = Number(digits)
      const isUnsafe = (start: string): boolean => start.length > indent || start.includes('\t')
      const lines =
        keeps === '' ? (blank ?? '').replace(/[ \t]+/g, (run) => (isUnsafe(run) ? '' : run)) : ''
      const isInside = comment !== undefined && isUnsafe(comment)
      return `\n${lines}${isInside ? '#'.padStart(indent - 1) : (comment ?? '')}`
    },
  )
}
