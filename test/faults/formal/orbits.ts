/**
 * Numbers values together with all their renamings (a family, or orbit). One value per family is kept as an object. The
 * others are stored as a fingerprint and the permutation that produces them.
 */
import { fingerprint } from './fingerprint.js'
import type { Symmetry } from './symmetry.js'

interface Variant {
  readonly family: number
  readonly permutation: number
}

export class Orbits<Value> {
  private readonly names: Symmetry
  private readonly numbers = new Map<string, number>()
  private readonly variants: Variant[] = []
  /** For each family: its representative, and the numbers of all its renamings. */
  private readonly families: { readonly value: Value; readonly numbers: readonly number[] }[] = []

  constructor(names: Symmetry) {
    this.names = names
  }

  /** The number of known values, including renamings. */
  get count(): number {
    return this.variants.length
  }

  numberOf(value: Value): number {
    const known = this.numbers.get(fingerprint(value, this.names, 0))
    if (known !== undefined) return known
    const family = this.families.length
    const numbers = this.names.permutations.map((_, permutation) => {
      const text = fingerprint(value, this.names, permutation)
      const before = this.numbers.get(text)
      if (before !== undefined) return before
      const number = this.variants.length
      this.numbers.set(text, number)
      this.variants.push({ family, permutation })
      return number
    })
    this.families.push({ value, numbers })
    return numbers[0] ?? 0
  }

  renamed(number: number, permutation: number): number {
    const { family, permutation: before } = this.variant(number)
    return this.family(family).numbers[this.names.product(permutation, before)] ?? 0
  }

  familyOf(number: number): number {
    return this.variant(number).family
  }

  /** Returns the representative of the value's family, and the permutation that turns it into this value. */
  kept(number: number): { readonly value: Value; readonly permutation: number } {
    const { family, permutation } = this.variant(number)
    return { value: this.family(family).value, permutation }
  }

  private variant(number: number): Variant {
    const variant = this.variants[number]
    if (variant === undefined) throw new Error(`no value has the number ${number}`)
    return variant
  }

  private family(number: number): { readonly value: Value; readonly numbers: readonly number[] } {
    const family = this.families[number]
    if (family === undefined) throw new Error(`no family has the number ${number}`)
    return family
  }
}
