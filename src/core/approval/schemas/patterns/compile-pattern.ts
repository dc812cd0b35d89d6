/**
 * Compiles a pattern to a nondeterministic automaton (Thompson's construction). A repeated group is written out. A
 * repeated set of characters, such as `[a-z]{1,253}`, stays one state that counts.
 */
import type { CharacterSet } from './character-set.js'
import { buildAsciiBits, type AsciiBits } from './membership.js'
import type { PatternAnchor, PatternTerm } from './parse-pattern.js'

// prettier-ignore
export const Kind = {
  match: 0, split: 1, character: 2, counter: 3, start: 4, end: 5, boundary: 6, inside: 7, look: 8, negatedLook: 9,
} as const

const noCharacters: CharacterSet = { ranges: [], categories: 0, isNegated: false }
const noAscii: AsciiBits = [0, 0, 0, 0]

/** All kinds share one class, so that the matcher's loop sees objects of one shape. */
export class PatternState {
  readonly kind: number
  next: PatternState
  /** The second way out of a split. */
  other: PatternState = this
  set = noCharacters
  ascii = noAscii
  min = 0
  /** 0 if there is no limit. */
  max = 0
  /** The position of a lookaround's automaton in {@link PatternProgram.looks}. */
  look = 0

  /** The remaining fields belong to a running match, which resets them. Time is the number of characters read. */
  enteredAt = -1
  waitingAt = -1
  /** The time of a counter's earliest entry that has not passed `max`. */
  first = 0
  /** A queue of the times of its later entries, from `oldest` to before `entryCount`. */
  entries: number[] | undefined = undefined
  oldest = 0
  entryCount = 0

  constructor(kind: number, next?: PatternState) {
    this.kind = kind
    this.next = next ?? this
  }
}

export interface Automaton {
  readonly entry: PatternState
  /** A lookahead reads the text from its end, and so finds all positions where it holds in one pass. */
  readonly isBackward: boolean
  /** A match can begin only where the reading begins. */
  readonly isAnchored: boolean
}

export interface PatternProgram {
  readonly main: Automaton
  /** An inner lookaround comes before the one that contains it. */
  readonly looks: readonly Automaton[]
  readonly states: readonly PatternState[]
}

export function compilePattern(whole: PatternTerm): PatternProgram {
  const states: PatternState[] = []
  const looks: Automaton[] = []
  const lookOf = new Map<PatternTerm, number>()
  const asciiOf = new Map<CharacterSet, AsciiBits>()

  function add(kind: number, next?: PatternState): PatternState {
    const state = new PatternState(kind, next)
    states.push(state)
    return state
  }

  function split(next: PatternState, other: PatternState): PatternState {
    const state = add(Kind.split, next)
    state.other = other
    return state
  }

  function automatonOf(term: PatternTerm, isBackward: boolean): Automaton {
    const entry = emit(term, add(Kind.match), isBackward)
    return { entry, isBackward, isAnchored: beginsWith(term, isBackward ? 'end' : 'start') }
  }

  /** Returns the state from which `term` leads to `next`. */
  function emit(term: PatternTerm, next: PatternState, isBackward: boolean): PatternState {
    switch (term.kind) {
      case 'characters': {
        if (term.max === 0) return next
        const state = add(term.min === 1 && term.max === 1 ? Kind.character : Kind.counter, next)
        state.set = term.set
        state.ascii = asciiOf.get(term.set) ?? buildAsciiBits(term.set)
        asciiOf.set(term.set, state.ascii)
        state.min = term.min
        state.max = term.max === Infinity ? 0 : term.max
        return state
      }
      case 'anchor':
        return add(Kind[term.anchor], next)
      case 'sequence': {
        const lastFirst = isBackward ? term.parts : term.parts.toReversed()
        return lastFirst.reduce((rest, part) => emit(part, rest, isBackward), next)
      }
      case 'choice':
        return term.parts.map((part) => emit(part, next, isBackward)).reduce(split)
      case 'look': {
        const look = lookOf.get(term) ?? looks.push(automatonOf(term.body, term.isAhead)) - 1
        lookOf.set(term, look)
        const state = add(term.isNegated ? Kind.negatedLook : Kind.look, next)
        state.look = look
        return state
      }
      case 'repeat': {
        const { body, min, max } = term
        let rest = next
        let copies = min
        if (max === Infinity) {
          const loop = split(next, next)
          loop.next = emit(body, loop, isBackward)
          rest = min === 0 ? loop : loop.next
          copies -= 1
        } else {
          for (let i = min; i < max; i++) rest = split(emit(body, rest, isBackward), next)
        }
        for (let i = 0; i < copies; i++) rest = emit(body, rest, isBackward)
        return rest
      }
    }
  }

  return { main: automatonOf(whole, false), looks, states }
}

function beginsWith(term: PatternTerm, anchor: PatternAnchor): boolean {
  if (term.kind === 'anchor') return term.anchor === anchor
  if (term.kind === 'choice') return term.parts.every((part) => beginsWith(part, anchor))
  const first = term.kind === 'sequence' ? term.parts.at(anchor === 'start' ? 0 : -1) : undefined
  return first !== undefined && beginsWith(first, anchor)
}
