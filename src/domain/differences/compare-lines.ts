/** A line diff that also marks the changed words within each line. */
import { diffArrays } from 'diff'
import { skeletonOf } from '../wording/index.js'

export interface DiffLine {
  readonly mark: ' ' | '+' | '-'
  /** The pieces of the line. Pieces are marked only if some of the line is unchanged. */
  readonly parts: readonly DiffPart[]
}

export interface DiffPart {
  readonly text: string
  readonly isMarked: boolean
}

/** A run of unchanged lines that is folded. */
export interface LeftOutLines<Line = DiffLine> {
  readonly leftOut: number
  readonly lines: readonly Line[]
}

export interface LineDifference {
  readonly rows: readonly (DiffLine | LeftOutLines)[]
  /** False if the texts differ too much for an exact diff, so that unchanged lines may show as removed and added. */
  readonly isExact: boolean
}

/** Makes a line safe to print, and escapes the characters at `offsets` too. */
export type Escape = (line: string, offsets: readonly number[]) => string

/** Lines are compared as they are, and escaped afterwards. Without `escape` they have to be safe to print already. */
export function compareLines(
  before: readonly string[],
  after: readonly string[],
  escape: Escape = (line) => line,
): LineDifference {
  const compared = (text: string): ComparedLine => ({ text, key: text, escape })
  const { lines, isExact } = markLines(before.map(compared), after.map(compared))
  const shown = lines.map(({ mark, parts }) => ({ mark, parts }))
  return { rows: foldLines(shown, ({ mark }) => mark !== ' '), isExact }
}

export interface ComparedLine {
  readonly text: string
  /** Lines are the same if their keys are. */
  readonly key: string
  readonly escape: Escape
}

type MarkedLine<Line> = DiffLine & { readonly source: Line }

/** Returns all lines of both sides, in the order of a unified diff. */
export function markLines<Line extends ComparedLine>(
  before: readonly Line[],
  after: readonly Line[],
): { readonly lines: readonly MarkedLine<Line>[]; readonly isExact: boolean } {
  const common = commonItems(
    before.map(({ key }) => key),
    after.map(({ key }) => key),
  )
  const lines: MarkedLine<Line>[] = []
  let i = 0
  let j = 0
  while (i < before.length || j < after.length) {
    const fromI = i
    const fromJ = j
    while (i < before.length && common.before[i] !== true) i += 1
    while (j < after.length && common.after[j] !== true) j += 1
    if (i > fromI || j > fromJ) {
      for (const line of changed(before.slice(fromI, i), after.slice(fromJ, j))) lines.push(line)
    }
    const source = after[j]
    if (source) lines.push({ mark: ' ', parts: plain(source.escape(source.text, [])), source })
    i += 1
    j += 1
  }
  return { lines, isExact: common.isExact }
}

/** Marks the changed words of a hunk. Words are compared across all its lines, since one line may have become two. */
function changed<Line extends ComparedLine>(
  removed: readonly Line[],
  added: readonly Line[],
): MarkedLine<Line>[] {
  const twins = twinsIn(removed, added)
  const split = ({ text, escape }: Line): readonly string[] =>
    wordsIn(escape(text, unseenIn(text, twins)))
  const was = removed.map(split)
  const is = added.map(split)
  const common = commonItems(was.flat(), is.flat())
  return [
    ...marked('-', removed, was, common.isExact ? common.before : []),
    ...marked('+', added, is, common.isExact ? common.after : []),
  ]
}

/** Matches a word, or any other character with its combining marks. */
const units = /[\p{L}\p{M}\p{N}\u200c]+|.\p{M}*/gsu

/** Finds words that occur on one side only and look like a word on the other side. */
function twinsIn(
  removed: readonly ComparedLine[],
  added: readonly ComparedLine[],
): ReadonlySet<string> {
  const texts = [removed, added].map((lines) => lines.map(({ text }) => text).join('\n'))
  if (!texts.some((text) => /[^\0-\x7f]/.test(text))) return new Set()
  const [was = new Set<string>(), is = new Set<string>()] = texts.map(
    (text) => new Set(text.match(units)),
  )
  const twins = (own: ReadonlySet<string>, other: ReadonlySet<string>): readonly string[] => {
    const skeletons = new Set([...other].map(skeletonOf))
    return [...own].filter((word) => !other.has(word) && skeletons.has(skeletonOf(word)))
  }
  return new Set([...twins(was, is), ...twins(is, was)])
}

/** Finds characters that hide a change: a trailing space, and the non-ASCII letters of look-alike words. */
function unseenIn(line: string, twins: ReadonlySet<string>): readonly number[] {
  const offsets = line.endsWith(' ') ? [line.length - 1] : []
  if (twins.size === 0) return offsets
  for (const { 0: word, index } of line.matchAll(units)) {
    if (!twins.has(word)) continue
    for (const odd of word.matchAll(/[^\0-\x7f]/gu)) offsets.push(index + odd.index)
  }
  return offsets
}

/** Splits a line into escapes, numbers, words, runs of whitespace and single other characters. */
function wordsIn(line: string): readonly string[] {
  return line.match(/\\u\{[0-9a-f]+\}|\d+(?:\.\d+)?|[\p{L}\p{M}\p{N}_]+|\s+|./gsu) ?? []
}

function marked<Line>(
  mark: '-' | '+',
  lines: readonly Line[],
  wordsOfLines: readonly (readonly string[])[],
  isCommon: readonly boolean[],
): MarkedLine<Line>[] {
  let at = 0
  return lines.map((source, index) => {
    const words = wordsOfLines[index] ?? []
    const from = at
    at += words.length
    return { mark, parts: partsOf(words, isCommon.slice(from, at)), source }
  })
}

const isWord = (text: string): boolean => /[\p{L}\p{N}]/u.test(text)

function partsOf(words: readonly string[], isCommon: readonly boolean[]): readonly DiffPart[] {
  const count = (isOf: (at: number) => boolean): number =>
    words.filter((word, at) => isWord(word) && isOf(at)).length
  // A completely new line can still share a word or two with the other text by chance.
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

/**
 * Whitespace and punctuation are marked if both neighbours changed. Whitespace next to just one changed word is not.
 */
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

/** Folds what is further than `contextLines` from a line that matters. */
export function foldLines<Line>(
  lines: readonly Line[],
  matters: (line: Line) => boolean,
  contextLines = 3,
): readonly (Line | LeftOutLines<Line>)[] {
  const isShown = new Uint8Array(lines.length)
  for (const [at, line] of lines.entries()) {
    if (matters(line)) isShown.fill(1, Math.max(0, at - contextLines), at + contextLines + 1)
  }
  const rows: (Line | LeftOutLines<Line>)[] = []
  for (let at = 0; at < lines.length; at++) {
    const from = at
    while (at < lines.length && isShown[at] === 0) at += 1
    // Folding a single line would save nothing.
    if (at - from > 1) rows.push({ leftOut: at - from, lines: lines.slice(from, at) })
    else at = from
    const line = lines[at]
    if (line !== undefined) rows.push(line)
  }
  return rows
}

/** The longest edit script to search for, which can take seconds. Beyond it only prefix and suffix count as equal. */
const editsMax = 1000

interface CommonItems {
  /** For each item of the first list, true if it belongs to the common subsequence. */
  readonly before: readonly boolean[]
  readonly after: readonly boolean[]
  /** False if `editsMax` was reached, so that the lists may have more in common. */
  readonly isExact: boolean
}

/** Finds the longest common subsequence. */
function commonItems(before: readonly string[], after: readonly string[]): CommonItems {
  // Items that occur on one side only cannot be common. Removing them makes unrelated texts cheap to compare.
  const inBefore = new Set(before)
  const inAfter = new Set(after)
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
