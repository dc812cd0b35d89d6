/**
 * Searches a text for a pattern. All states of the automaton advance together, so each character is read once, and
 * once more for each lookaround. The work that is charged depends only on the pattern and the text, never on the cache.
 */
import { caches } from '../../../../base/caches.js'
import type { Work } from '../work.js'
import {
  compilePattern,
  Kind,
  type Automaton,
  type PatternProgram,
  type PatternState,
} from './compile-pattern.js'
import { isInSet } from './membership.js'
import { parsePattern } from './parse-pattern.js'

/** A move is one state that is entered, or tested against a character. */
const movesPerStep = 16
/** A character outside ASCII is looked up by binary search. */
const movesPerSearch = 6
const stepsPerMatch = 2
const stepsPerCopiedState = 2

/** Reports whether the pattern matches anywhere in the text. A pattern that `parsePattern` refuses matches nothing. */
export function matchesPattern(source: string, text: string, work: Work): boolean {
  if (work.left < 0) return false
  const program = cachedProgram(source)
  if (program === undefined) return false
  const { main, looks, states } = program
  work.left -= stepsPerMatch + (source.length >>> 9)
  // Writing out repeats is the only part of compiling that the size of a schema does not bound.
  work.left -= stepsPerCopiedState * Math.max(0, states.length - source.length)
  const search: Search = {
    text,
    holds: [],
    moves: states.length,
    movesMax: work.left * movesPerStep,
  }
  for (const look of looks) {
    search.moves += 4 * movesPerStep + (text.length >>> 4)
    if (search.moves > search.movesMax) break
    const ends = new Uint8Array(text.length + 1)
    scan(look, search, ends)
    search.holds.push(ends)
  }
  const isFound = search.moves <= search.movesMax && scan(main, search, undefined)
  for (const state of states) {
    state.enteredAt = -1
    state.waitingAt = -1
    state.entries = undefined
  }
  work.left -= Math.ceil(search.moves / movesPerStep)
  return isFound
}

interface Search {
  readonly text: string
  /** For each lookaround, 1 at the positions where its body matches. */
  readonly holds: Uint8Array[]
  moves: number
  readonly movesMax: number
}

/** The states to enter at the current position. All scans share the two lists, since most texts are short. */
const pending: PatternState[] = []
/** The states that need the next character. */
const waiting: PatternState[] = []

/** Returns true at the first match. With `ends`, it marks the position of every match there instead. */
function scan(
  { entry, isBackward, isAnchored }: Automaton,
  search: Search,
  ends: Uint8Array | undefined,
): boolean {
  const { text, movesMax } = search
  const last = isBackward ? 0 : text.length
  let position = text.length - last
  let { moves } = search
  pending[0] = entry
  let pendingCount = 1
  let waitingCount = 0
  for (let time = 0; ;) {
    while (pendingCount > 0) {
      const state = pending[--pendingCount] as PatternState
      moves++
      if (state.enteredAt === time) continue
      state.enteredAt = time
      const { kind } = state
      if (kind === Kind.character) waiting[waitingCount++] = state
      else if (kind === Kind.split) {
        pending[pendingCount++] = state.next
        pending[pendingCount++] = state.other
      } else if (kind === Kind.counter) {
        if (state.waitingAt !== time) waiting[waitingCount++] = state
        enterCounter(state, time)
        moves++
        if (state.min === 0) pending[pendingCount++] = state.next
      } else if (kind !== Kind.match) {
        if (kind === Kind.boundary || kind === Kind.inside) moves += 2
        if (holdsAt(state, position, search)) pending[pendingCount++] = state.next
      } else if (ends !== undefined) ends[position] = 1
      else {
        search.moves = moves
        return true
      }
    }
    if (position === last || (isAnchored && waitingCount === 0) || moves > movesMax) break

    const code = isBackward
      ? codePointBefore(text, position)
      : (text.codePointAt(position) as number)
    position += (code > 0xffff ? 2 : 1) * (isBackward ? -1 : 1)
    time++
    const tested = waitingCount
    moves += 1 + (code < 128 ? tested : tested * movesPerSearch)
    waitingCount = 0
    for (let i = 0; i < tested; i++) {
      const state = waiting[i] as PatternState
      const fits =
        code < 128
          ? (((state.ascii[code >>> 5] as number) >>> code) & 1) === 1
          : isInSet(state.set, code)
      if (!fits) continue
      if (state.kind === Kind.counter) {
        const count = longestCount(state, time)
        if (count === 0) continue
        state.waitingAt = time
        waiting[waitingCount++] = state
        if (count < state.min) continue
      }
      pending[pendingCount++] = state.next
    }
    if (!isAnchored) pending[pendingCount++] = entry
  }
  search.moves = moves
  return false
}

function enterCounter(state: PatternState, time: number): void {
  if (state.waitingAt !== time) {
    state.first = time
    state.oldest = 0
    state.entryCount = 0
  } else if (state.max !== 0) {
    // Without a limit, the first entry can do all that a later one can.
    state.entries ??= []
    state.entries[state.entryCount++] = time
  }
}

/** Returns the most characters that the counter has read since an entry, within its limit. 0 if no entry is left. */
function longestCount(state: PatternState, time: number): number {
  if (state.max !== 0 && time - state.first > state.max) {
    if (state.oldest === state.entryCount) return 0
    state.first = (state.entries as number[])[state.oldest++] as number
  }
  return time - state.first
}

function holdsAt({ kind, look }: PatternState, position: number, { text, holds }: Search): boolean {
  if (kind === Kind.start) return position === 0
  if (kind === Kind.end) return position === text.length
  if (kind === Kind.look || kind === Kind.negatedLook) {
    return ((holds[look] as Uint8Array)[position] === 1) === (kind === Kind.look)
  }
  return (isWordAt(text, position - 1) !== isWordAt(text, position)) === (kind === Kind.boundary)
}

function isWordAt(text: string, position: number): boolean {
  if (position < 0 || position >= text.length) return false
  const c = text.charCodeAt(position)
  return (
    (c >= 0x61 && c <= 0x7a) || (c >= 0x41 && c <= 0x5a) || (c >= 0x30 && c <= 0x39) || c === 0x5f
  )
}

function codePointBefore(text: string, position: number): number {
  const pair = position < 2 ? 0 : (text.codePointAt(position - 2) as number)
  return pair > 0xffff ? pair : text.charCodeAt(position - 1)
}

/** In states and characters of source. This is about 30 MB, and more than one entry can pay for. */
const cachedSizeMax = 250_000
const programs = caches.bounded<string, PatternProgram>(
  cachedSizeMax,
  ({ states }, source) => states.length + source.length,
)

function cachedProgram(source: string): PatternProgram | undefined {
  const known = programs.get(source)
  if (known !== undefined) return known
  const parsed = parsePattern(source)
  if (parsed.kind === 'refused') return undefined
  const program = compilePattern(parsed.term)
  programs.set(source, program)
  return program
}
