/** The difference between the current value of a path and its new value, for people. */
import { diffArrays } from 'diff'
import { canonicalText, type Json } from '../../signing/index.js'
import { comparableLines, contentLine, valueLines, type Written } from './content.js'
import { escapeLine } from './escape.js'

export interface ContentDifference extends LineDifference {
  /** `text`: line by line as it is. `json`: both are texts that hold JSON, compared by what it means. */
  readonly form: 'value' | 'text' | 'json'
}

/** Undefined: the path has no value. Every line is safe to print. */
export function compareContents(
  before: Written | undefined,
  after: Written | undefined,
): ContentDifference {
  const [was, is] = [valueIn(before), valueIn(after)]
  if (was === undefined || is === undefined) {
    return { form: 'value', ...compareLines(linesOf(before), linesOf(after)) }
  }
  // Only where both are texts: else a text could pass for the object that it looks like.
  if (typeof was === 'string' && typeof is === 'string') return compareTexts(was, is)
  return { form: 'value', ...compareLines(...comparableLines(was, is)) }
}

function compareTexts(before: string, after: string): ContentDifference {
  const [was, is] = [jsonInText(before), jsonInText(after)]
  if (was !== undefined && is !== undefined) {
    return { form: 'json', ...compareLines(...comparableLines(was, is)) }
  }
  if (!before.includes('\n') && !after.includes('\n')) {
    return { form: 'value', ...compareLines(...comparableLines(before, after)) }
  }
  const lines = (text: string): string[] => text.split('\n').map(escapeLine)
  return { form: 'text', ...compareLines(lines(before), lines(after)) }
}

function valueIn(content: Written | undefined): Json | undefined {
  return content?.kind === 'value' || content?.kind === 'detached' ? content.value : undefined
}

function linesOf(content: Written | undefined): readonly string[] {
  if (content === undefined || content.kind === 'deleted') return []
  if (content.kind === 'value' || content.kind === 'detached') return valueLines(content.value)
  // Two secrets for the same readers are told apart by the end of what is sealed.
  const end = content.kind === 'sealed' ? ` ...${escapeLine(content.ciphertext.slice(-8))}` : ''
  return [`${contentLine(content)}${end}`]
}

/** What two texts have in common, line by line, and within lines that changed which words are others. */
export interface DiffLine {
  readonly mark: ' ' | '+' | '-'
  /** The line is these together. A part is marked only where others of its line stayed the same. */
  readonly parts: readonly DiffPart[]
}

export interface DiffPart {
  readonly text: string
  readonly isMarked: boolean
}

/** Equal lines that are left out. */
export interface LeftOut {
  readonly leftOut: number
  readonly lines: readonly DiffLine[]
}

export interface LineDifference {
  readonly rows: readonly (DiffLine | LeftOut)[]
  /** False: the texts are too far apart, and lines that were only moved stand as removed and added. */
  readonly isExact: boolean
}

/** Equal lines that are shown around a difference. */
const contextLines = 3

/** The lines have to be safe to print already. */
export function compareLines(before: readonly string[], after: readonly string[]): LineDifference {
  const common = commonItems(before, after)
  const lines: DiffLine[] = []
  let [i, j] = [0, 0]
  while (i < before.length || j < after.length) {
    const [fromI, fromJ] = [i, j]
    while (i < before.length && common.before[i] !== true) i += 1
    while (j < after.length && common.after[j] !== true) j += 1
    if (i > fromI || j > fromJ) {
      lines.push(...changed(before.slice(fromI, i), after.slice(fromJ, j)))
    }
    if (i < before.length) lines.push({ mark: ' ', parts: plain(before[i] ?? '') })
    i += 1
    j += 1
  }
  return { rows: folded(lines), isExact: common.isExact }
}

/** What was replaced by what: words are compared across all of its lines, since one may have become two. */
function changed(removed: readonly string[], added: readonly string[]): DiffLine[] {
  const [was, is] = [removed.map(wordsIn), added.map(wordsIn)]
  const common = commonItems(was.flat(), is.flat())
  return [
    ...marked('-', was, common.isExact ? common.before : []),
    ...marked('+', is, common.isExact ? common.after : []),
  ]
}

/** An escaped character, a number, a word, a stretch of blanks, or any other character. */
function wordsIn(line: string): readonly string[] {
  return line.match(/\\u\{[0-9a-f]+\}|\d+(?:\.\d+)?|[\p{L}\p{M}\p{N}_]+|\s+|./gsu) ?? []
}

function marked(
  mark: '-' | '+',
  lines: readonly (readonly string[])[],
  isCommon: readonly boolean[],
): DiffLine[] {
  let at = 0
  return lines.map((words) => {
    const from = at
    at += words.length
    return { mark, parts: partsOf(words, isCommon.slice(from, at)) }
  })
}

const isWord = (text: string): boolean => /[\p{L}\p{N}]/u.test(text)

function partsOf(words: readonly string[], isCommon: readonly boolean[]): readonly DiffPart[] {
  const count = (isOf: (at: number) => boolean): number =>
    words.filter((word, at) => isWord(word) && isOf(at)).length
  // Of a line that is all new, a word or two stand in the other text by chance.
  const isOther = count((at) => isCommon[at] === true) * 3 < count(() => true)
  if (isOther || !isCommon.includes(true)) return plain(words.join(''))
  const parts: { text: string; isMarked: boolean }[] = []
  for (const [at, text] of words.entries()) {
    const isMarked = isMarkedAt(words, isCommon, at)
    const last = parts.at(-1)
    if (last?.isMarked === isMarked) last.text += text
    else parts.push({ text, isMarked })
  }
  return parts
}

/** Blanks and signs change with the words on both sides of them, and blanks never with one side alone. */
function isMarkedAt(words: readonly string[], isCommon: readonly boolean[], at: number): boolean {
  const text = words[at] ?? ''
  if (isWord(text)) return isCommon[at] === false
  const changedBeside = [at - 1, at + 1].filter((next) => isCommon[next] === false).length
  if (changedBeside === 2) return true
  return isCommon[at] === false && (changedBeside === 0 || text.trim() !== '')
}

function plain(text: string): readonly DiffPart[] {
  return [{ text, isMarked: false }]
}

function folded(lines: readonly DiffLine[]): readonly (DiffLine | LeftOut)[] {
  const isShown = new Uint8Array(lines.length)
  for (const [at, { mark }] of lines.entries()) {
    if (mark !== ' ') isShown.fill(1, Math.max(0, at - contextLines), at + contextLines + 1)
  }
  const rows: (DiffLine | LeftOut)[] = []
  for (let at = 0; at < lines.length; at++) {
    const from = at
    while (at < lines.length && isShown[at] === 0) at += 1
    // One line left out would only be replaced by a line that says so.
    if (at - from > 1) rows.push({ leftOut: at - from, lines: lines.slice(from, at) })
    else at = from
    const line = lines[at]
    if (line !== undefined) rows.push(line)
  }
  return rows
}

/**
 * Two lists may be so far apart in order that the shortest difference takes seconds to find. Above this many
 * steps only what they have in common at both ends counts as equal.
 */
const editsMax = 1000

interface CommonItems {
  /** For each item of the first list, whether it stands in the second one too, in the same order. */
  readonly before: readonly boolean[]
  readonly after: readonly boolean[]
  /** False: the bound was reached, and there is more in common. */
  readonly isExact: boolean
}

/** The longest common subsequence. */
function commonItems(before: readonly string[], after: readonly string[]): CommonItems {
  // What stands on one side alone cannot be common: without it, wholly different texts cost nothing.
  const [inBefore, inAfter] = [new Set(before), new Set(after)]
  const kept = {
    before: before.filter((item) => inAfter.has(item)),
    after: after.filter((item) => inBefore.has(item)),
  }
  const steps = diffArrays(kept.before, kept.after, { maxEditLength: editsMax })
  const flags = steps === undefined ? ends(kept.before, kept.after) : flagsOf(steps)
  return {
    before: spread(before, inAfter, flags.before),
    after: spread(after, inBefore, flags.after),
    isExact: steps !== undefined,
  }
}

interface Flags {
  readonly before: readonly boolean[]
  readonly after: readonly boolean[]
}

function flagsOf(steps: ReturnType<typeof diffArrays<string>>): Flags {
  const flags = (isOther: 'added' | 'removed'): boolean[] =>
    steps.flatMap((step) =>
      step[isOther] ? [] : Array.from({ length: step.count }, () => !step.added && !step.removed),
    )
  return { before: flags('added'), after: flags('removed') }
}

function ends(before: readonly string[], after: readonly string[]): Flags {
  const length = Math.min(before.length, after.length)
  let head = 0
  while (head < length && before[head] === after[head]) head += 1
  let tail = 0
  while (tail < length - head && before.at(-1 - tail) === after.at(-1 - tail)) tail += 1
  const flags = (items: readonly string[]): boolean[] =>
    items.map((_, at) => at < head || at >= items.length - tail)
  return { before: flags(before), after: flags(after) }
}

function spread(
  items: readonly string[],
  others: ReadonlySet<string>,
  flags: readonly boolean[],
): boolean[] {
  let at = 0
  return items.map((item) => others.has(item) && flags[at++] === true)
}

/**
 * The object or list that a text holds as JSON, when the text says nothing beyond it: not the same name twice,
 * no number that a program would round. Of two such texts only the meaning has to be compared.
 */
function jsonInText(text: string): Json | undefined {
  if (!/^\s*[[{]/.test(text)) return undefined
  try {
    const value = JSON.parse(text) as Json
    // Throws for what JSON programs do not agree about.
    canonicalText(value)
    const tokens = text.match(tokenForm) ?? []
    const names = tokens.filter((token) => token === ':').length
    return names === namesIn(value) && tokens.every(isExact) ? value : undefined
  } catch {
    return undefined
  }
}

/** Strings first: what looks like a number or colon in one is neither. */
const tokenForm = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*|:/gs

function namesIn(value: Json): number {
  if (typeof value !== 'object' || value === null) return 0
  const inner = Object.values(value) as readonly Json[]
  const own = Array.isArray(value) ? 0 : inner.length
  return inner.reduce<number>((sum, each) => sum + namesIn(each), own)
}

/** Numbers of up to 15 digits are told apart by every program. */
function isExact(token: string): boolean {
  if (token.startsWith('"') || token === ':') return true
  const [digits = ''] = token.split(/e/i)
  const counted = digits.replace(/[-.]/g, '').replace(/^0+|0+$/g, '')
  return counted.length <= 15 && (counted === '') === (Number(token) === 0)
}
