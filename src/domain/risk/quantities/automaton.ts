/**
 * The position automaton (Glushkov) of a regular expression: one state for each character that the pattern matches. A
 * backtracking engine tries every path through it, so its ambiguity is the engine's cost (Weber and Seidl, 1991).
 */
import type { AST } from '@eslint-community/regexpp'
import { maxOf, pushAll } from '../../../base/lists.js'

/** One bit for each ASCII character, and one for all others. */
export type Characters = bigint

export interface AutomatonState {
  readonly characters: Characters
  /** A state is listed twice if there are two ways to it. */
  readonly next: AutomatonState[]
  /** Those of `next` that do not leave the outermost repetition around this state. */
  readonly nextInLoop: AutomatonState[]
  readonly index: number
}

/** Bounds the analysis of the patterns of one report. */
export interface Budget {
  steps: number
}

export class TooLarge extends Error {}

export function spend(budget: Budget, steps: number): void {
  budget.steps -= steps
  if (budget.steps < 0) throw new TooLarge()
}

interface Part {
  readonly first: readonly AutomatonState[]
  readonly last: readonly AutomatonState[]
  readonly isOptional: boolean
}

const nothing: Part = { first: [], last: [], isOptional: true }

/** From this many repetitions on, a bound does not keep backtracking cheap. */
const manyTimes = 10

/** Assertions and backreferences are left out, so the automaton accepts at least what the pattern does. */
export function statesOf(pattern: AST.Pattern, budget: Budget): readonly AutomatonState[] {
  const states: AutomatonState[] = []
  const link = (
    from: readonly AutomatonState[],
    to: readonly AutomatonState[],
    isInLoop: boolean,
  ): void => {
    spend(budget, 1 + from.length * to.length)
    for (const state of from) {
      pushAll(state.next, to)
      if (isInLoop) pushAll(state.nextInLoop, to)
    }
  }
  const choice = (alternatives: readonly AST.Alternative[], isInLoop: boolean): Part => {
    const parts = alternatives.map(({ elements }) => sequence(elements, isInLoop))
    return {
      first: parts.flatMap(({ first }) => first),
      last: parts.flatMap(({ last }) => last),
      isOptional: parts.some(({ isOptional }) => isOptional),
    }
  }
  const sequence = (elements: readonly AST.Element[], isInLoop: boolean): Part =>
    elements.reduce((head, element) => {
      const tail = partOf(element, isInLoop)
      link(head.last, tail.first, isInLoop)
      return {
        first: head.isOptional ? [...head.first, ...tail.first] : head.first,
        last: tail.isOptional ? [...head.last, ...tail.last] : tail.last,
        isOptional: head.isOptional && tail.isOptional,
      }
    }, nothing)
  const repetition = ({ element, min, max }: AST.Quantifier, isInLoop: boolean): Part => {
    const isGroup = element.type === 'Group' || element.type === 'CapturingGroup'
    const loops =
      max > min ? max >= manyTimes || (isInLoop && max > 1) : isGroup && max >= manyTimes
    const part = partOf(element, isInLoop || loops)
    if (loops) link(part.last, part.first, true)
    return { ...part, isOptional: part.isOptional || min === 0 }
  }
  const partOf = (element: AST.Element, isInLoop: boolean): Part => {
    switch (element.type) {
      case 'Group':
      case 'CapturingGroup':
        return choice(element.alternatives, isInLoop)
      case 'Quantifier':
        return repetition(element, isInLoop)
      case 'Assertion':
        if ('alternatives' in element) choice(element.alternatives, false)
        return nothing
      default: {
        const state = {
          characters: charactersOf(element),
          next: [],
          nextInLoop: [],
          index: states.length,
        }
        states.push(state)
        return { first: [state], last: [state], isOptional: false }
      }
    }
  }
  choice(pattern.alternatives, false)
  return states
}

/** Tests a whole text by following all ways at once. Once the budget is used up, nothing matches. */
export function matches(pattern: AST.Pattern, text: string, budget: Budget): boolean {
  const ends = (from: readonly number[], node: AST.Node): readonly number[] => {
    if (from.length === 0 || (budget.steps -= from.length) < 0) return []
    if (node.type === 'Assertion') return from
    if (node.type === 'Alternative') return node.elements.reduce(ends, from)
    if ('alternatives' in node)
      return [...new Set(node.alternatives.flatMap((each) => ends(from, each)))]
    if (node.type !== 'Quantifier') {
      const characters = charactersOf(node)
      const fits = (code: number): boolean => (characters & range(code, code)) !== 0n
      return from.filter((at) => at < text.length && fits(text.charCodeAt(at))).map((at) => at + 1)
    }
    const reached = new Set<number>()
    for (let times = 0, next = from; times <= node.max && next.length > 0; times++) {
      if (times >= node.min) for (const at of next) reached.add(at)
      next = ends(next, node.element).filter((at) => !reached.has(at))
    }
    return [...reached]
  }
  return ends([0], pattern).includes(text.length)
}

function range(from: number, to: number): Characters {
  return (2n << BigInt(Math.min(to, 128))) - (1n << BigInt(Math.min(from, 128)))
}

const everything = range(0, 128)
const anyInLine = everything & ~range(10, 10)
const digit = range(48, 57)
const space = range(9, 13) | range(32, 32)
const classes = { digit, space, word: digit | range(65, 90) | range(95, 95) | range(97, 122) }

function charactersOf(node: AST.Node): Characters {
  switch (node.type) {
    case 'Character':
      return range(node.value, node.value)
    case 'CharacterClassRange':
      return range(node.min.value, node.max.value)
    case 'CharacterSet':
      if (node.kind === 'any') return anyInLine
      if (node.kind === 'property') return 0n
      return node.negate ? everything & ~classes[node.kind] : classes[node.kind]
    case 'CharacterClass': {
      const listed = node.elements.map(charactersOf).reduce((all, each) => all | each, 0n)
      return node.negate ? everything & ~listed : listed
    }
    default:
      return 0n
  }
}

/** Returns true if one text can go round a repetition in two ways, which takes exponential time: `(a+)+`, `(a|aa)*`. */
export function isExponential(states: readonly AutomatonState[], budget: Budget): boolean {
  const seen = new Set<number>()
  const pairs = states.map((state): readonly [AutomatonState, AutomatonState] => [state, state])
  // The list grows while it is read, by each pair of different states that one text leads to.
  for (const [one, other] of pairs) {
    spend(budget, one.nextInLoop.length * other.nextInLoop.length)
    for (const [i, a] of one.nextInLoop.entries()) {
      for (const [j, b] of other.nextInLoop.entries()) {
        if ((a.characters & b.characters) === 0n) continue
        if (a === b && (one !== other || i !== j)) return true
        const key = a.index * states.length + b.index
        if (a !== b && !seen.has(key)) pairs.push([a, b])
        seen.add(key)
      }
    }
  }
  return false
}

/**
 * Returns the most repetitions in a row that can share the same text between them, such as 3 for `.*.*=.*`. The time is
 * at worst the length of the text to that power. `isAdjacent` says that two of them have nothing in between.
 */
export function longestChain(
  states: readonly AutomatonState[],
  budget: Budget,
): { readonly length: number; readonly isAdjacent: boolean } {
  const loops = states.filter((state) => state.next.includes(state) && isWide(state.characters))
  const lengths = new Map<AutomatonState, number>()
  let isAdjacent = false
  for (const [at, loop] of loops.entries()) {
    spend(budget, at)
    const before = loops.slice(0, at).filter((earlier) => shares(earlier, loop, budget))
    isAdjacent ||= before.some(({ next }) => next.includes(loop))
    lengths.set(loop, 1 + maxOf([0, ...before.map((earlier) => lengths.get(earlier) ?? 0)]))
  }
  return { length: maxOf([0, ...lengths.values()]), isAdjacent }
}

/** Ordinary text has long runs only of classes with at least as many characters as there are digits. */
const isWide = (characters: Characters): boolean =>
  characters.toString(2).replaceAll('0', '').length >= 10

/** Returns true if characters that both repetitions match lead from the first to the second. */
function shares(first: AutomatonState, second: AutomatonState, budget: Budget): boolean {
  const common = first.characters & second.characters
  if (!isWide(common)) return false
  const reached = new Set([first])
  for (const { next } of reached) {
    spend(budget, next.length)
    for (const state of next) if ((state.characters & common) !== 0n) reached.add(state)
  }
  return reached.has(second)
}
