/** Tests whether a character is in a set. Only matching needs this, so checking a schema does not load the table. */
import { caches } from '../../../../base/caches.js'
import type { CharacterSet, CharacterRange } from './character-set.js'
import { categoryOf } from './unicode-table.js'

export function isInSet({ ranges, categories, isNegated }: CharacterSet, code: number): boolean {
  let low = 0
  let high = ranges.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((ranges[middle] as CharacterRange)[1] < code) low = middle + 1
    else high = middle
  }
  const isInRange = low < ranges.length && (ranges[low] as CharacterRange)[0] <= code
  return (isInRange || (categories !== 0 && isInCategories(categories, code))) !== isNegated
}

const isInCategories = (categories: number, code: number): boolean =>
  ((categories >>> categoryOf(code)) & 1) === 1

/** Four words with one bit for each ASCII character of a set. */
export type AsciiBits = readonly number[]

export function buildAsciiBits({ ranges, categories, isNegated }: CharacterSet): AsciiBits {
  const bits = [0, 0, 0, 0]
  const add = (code: number): void => {
    bits[code >>> 5] = (bits[code >>> 5] as number) | (1 << code)
  }
  for (const [first, last] of ranges) {
    for (let code = first; code <= last && code < 128; code++) add(code)
  }
  if (categories !== 0) {
    asciiCategories().forEach((category, code) => {
      if (((categories >>> category) & 1) === 1) add(code)
    })
  }
  return isNegated ? bits.map((word) => ~word) : bits
}

const asciiCategories = caches.lazy((): readonly number[] =>
  Array.from({ length: 128 }, (_, code) => categoryOf(code)),
)
