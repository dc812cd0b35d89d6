/** A line diff that also marks the changed words within each line. */
import { diffArrays } from 'diff'
import { skeletonOf } from './look-alikes.js'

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
export interface LeftOut {
  readonly leftOut: number
  readonly lines: readonly DiffLine[]
}

export interface LineDifference {
  readonly rows: readonly (DiffLine | LeftOut)[]
  /** False if the texts differ too much for an exact diff, so that unchanged lines may show as removed and added. */
  readonly isExact: boolean
}

const contextLines = 3

/** Makes a line safe to print, and escapes the characters at `offsets` too. */
export type Escape = (line: string, offsets: readonly number[]) => string

/** Lines are compared as they are, and escaped afterwards. Without `escape` they have to be safe to print already. */
export function compareLines(
  before: readonly string[],
  after: readonly string[],
  escape: Escape = (line) => line,
): LineDifference {
  const common = commonItems(before, after)
  const lines: DiffLine[] = []
  let [i, j] = [0, 0]
  while (i < before.length || j < after.length) {
    const [fromI, fromJ] = [i, j]
    while (i < before.length && common.before[i] !== true) i += 1
    while (j < after.length && common.after[j] !== true) j += 1
    if (i > fromI || j > fromJ) {
      const [removed, added] = [before.slice(fromI, i), after.slice(fromJ, j)]
      for (const line of changed(removed, added, escape)) lines.push(line)
    }
    if (i < before.length) lines.push({ mark: ' ', parts: plain(escape(before[i] ?? '', [])) })
    i += 1
    j += 1
  }
  return { rows: folded(lines), isExact: common.isExact }
}

/** Marks the changed words of a hunk. Words are compared across all its lines, since one line may have become two. */
function changed(removed: readonly string[], added: readonly string[], escape: Escape): DiffLine[] {
  const twins = twinsIn(removed, added)
  const words = (line: string): readonly string[] => wordsIn(escape(line, unseenIn(line, twins)))
  const [was, is] = [removed.map(words), added.map(words)]
  const common = commonItems(was.flat(), is.flat())
  return [
    ...marked('-', was, common.isExact ? common.before : []),
    ...marked('+', is, common.isExact ? common.after : []),
  ]
}

/** Matches a word, or any other character with its combining marks. */
const units = /[\p{L}\p{M}\p{N}\u200c]+|.\p{M}*/gsu

/** Finds words that occur on one side only and look like a word on the other side. */
function twinsIn(removed: readonly string[], added: readonly string[]): ReadonlySet<string> {
  const texts = [removed.join('\n'), added.join('\n')]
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

function folded(lines: readonly DiffLine[]): readonly (DiffLine | LeftOut)[] {
  const isShown = new Uint8Array(lines.length)
  for (const [at, { mark }] of lines.entries()) {
    if (mark !== ' ') isShown.fill(1, Math.max(0, at - contextLines), at + contextLines + 1)
  }
  const rows: (DiffLine | LeftOut)[] = []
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
