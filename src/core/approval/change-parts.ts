/**
 * Retiring or renaming a service writes people, settings and rules, which one change cannot mix: a change of rules
 * is in the receipts of later changes, which everybody may read, and a change has one set of readers. So it comes in
 * parts, and people decide on them together. The ids say which parts belong together, because the readers of
 * earlier releases refuse unknown fields.
 */
import { sha256OfText } from '../signing/hash.js'
import type { Hex16 } from './types.js'

export interface ChangePart {
  /** Counts from 1. */
  readonly number: number
  /** The ids of all parts, in the order in which they take effect. */
  readonly all: readonly Hex16[]
}

const checkLength = 12
const twoDigits = (count: number): string => count.toString(16).padStart(2, '0')
const withCheck = (rest: string): Hex16 => sha256OfText(`part:${rest}`).slice(0, checkLength) + rest

/** `random` has 16 hexadecimal digits, and `count` is at most 255. */
export function partIds(random: string, count: number): readonly Hex16[] {
  return Array.from({ length: count }, (_, at) =>
    withCheck(twoDigits(at + 1) + twoDigits(count) + random),
  )
}

/** Returns undefined for an ordinary change. */
export function partOf(changeId: Hex16): ChangePart | undefined {
  const rest = changeId.slice(checkLength)
  if (withCheck(rest) !== changeId) return undefined
  const all = partIds(rest.slice(4), Number.parseInt(rest.slice(2, 4), 16))
  const number = all.indexOf(changeId) + 1
  return number === 0 ? undefined : { number, all }
}
