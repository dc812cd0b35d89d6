/** Finds the environment that a folder belongs to. Nobody configures that: the rules and the paths tell it. */
import { deploymentsPrefix, usualPromotionOf, type Rule } from '../../core/approval/index.js'
import { releaseTargetAt } from '../kubernetes/index.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import { readsCovering } from '../../base/prefixes.js'

export interface Location {
  readonly environment: string
  /** The folder without its environment, such as `shop` for `/prod/shop/`. */
  readonly rest: string
}

/** In the order in which values usually pass through them. */
const usualNames = 'dev development test qa stage staging preprod prod production'.split(' ')

const segmentsOf = (path: string): string[] => path.split('/').filter((name) => name !== '')

export class Environments {
  /** The segments that name the environment, by each prefix that a rule promotes from or to. */
  readonly #spans = new Map<string, { readonly start: number; readonly end: number }>()
  readonly #sources = new Map<string, string>()
  readonly #sourceNames = new Map<string, string>()
  readonly #names = new Set(usualNames)

  constructor(rules: readonly Rule[]) {
    for (const rule of [...rules, usualPromotionOf(rules)]) {
      if (rule?.promote !== undefined) this.#add(rule.promote.from, rule.promote.to)
    }
  }

  locate(folder: string): Location {
    const target = releaseTargetAt(folder)
    const segments = segmentsOf(target === null ? folder : deploymentsPrefix + target)
    const [span] = readsCovering(folder).flatMap((prefix) => this.#spans.get(prefix) ?? [])
    const named = segments.findIndex((name) => this.#names.has(name))
    const first = folder.startsWith(deploymentsPrefix) ? 1 : 0
    const start = span?.start ?? (named < 0 ? first : named)
    const end = span?.end ?? (named < 0 && segments.length <= first + 1 ? start : start + 1)
    const environment = segments.splice(start, end - start).join('/')
    return { environment, rest: segments.join('/') }
  }

  /** Reports whether two paths differ only in their environment. Their first segments alone could as well name two services. */
  areCounterparts(path: string, other: string): boolean {
    const placeOf = (whole: string): Location => {
      const end = whole.lastIndexOf('/') + 1
      const { environment, rest } = this.locate(whole.slice(0, end))
      return { environment, rest: `${rest}/${whole.slice(end)}` }
    }
    const one = placeOf(path)
    const two = placeOf(other)
    return (
      one.rest === two.rest &&
      one.environment !== two.environment &&
      [one, two].every(({ environment }) => this.#names.has(environment))
    )
  }

  /** Returns the same folder in another environment. Returns undefined if its path does not tell where the environment is named. */
  counterpartOf(folder: string, environment: string): string | undefined {
    const own = this.locate(folder)
    if (!this.isKnown(own.environment)) return undefined
    const segments = segmentsOf(folder)
    const { length } = segmentsOf(own.environment)
    return segments
      .map((_, at) => `/${segments.toSpliced(at, length, environment).join('/')}/`)
      .find((other) => {
        const found = this.locate(other)
        return found.environment === environment && found.rest === own.rest
      })
  }

  /** True for a usual name, and for one that a rule promotes from or to. */
  isKnown(environment: string): boolean {
    return this.#names.has(environment)
  }

  /** Returns the folder from which the rules promote values to this one. */
  sourceOf(folder: string): string | undefined {
    for (const prefix of readsCovering(folder)) {
      const from = this.#sources.get(prefix)
      if (from !== undefined) return from + folder.slice(prefix.length)
    }
    return undefined
  }

  /** Sorts the names of environments, sources first. */
  readonly compare = (a: string, b: string): number =>
    Number(a === '') - Number(b === '') ||
    this.#depthOf(a) - this.#depthOf(b) ||
    usualRankOf(a) - usualRankOf(b) ||
    compareCodeUnits(a, b)

  /** What both prefixes share names no environment, as `shop` in `/staging/shop/` and `/prod/shop/`. */
  #add(from: string, to: string): void {
    const source = segmentsOf(from)
    const target = segmentsOf(to)
    const sharedMax = Math.min(source.length, target.length) - 1
    let start = 0
    let shared = 0
    while (start < sharedMax && source[start] === target[start]) start += 1
    while (start + shared < sharedMax && source.at(-1 - shared) === target.at(-1 - shared))
      shared += 1
    this.#spans.set(from, { start, end: source.length - shared })
    this.#spans.set(to, { start, end: target.length - shared })
    this.#sources.set(to, from)
    const earlier = this.locate(from).environment
    const later = this.locate(to).environment
    this.#sourceNames.set(later, earlier)
    this.#names.add(earlier).add(later)
  }

  #depthOf(name: string): number {
    const chain = new Set([name])
    // A set visits what is added to it, and each name once, so a circle of rules ends too.
    for (const one of chain) chain.add(this.#sourceNames.get(one) ?? one)
    return chain.size
  }
}

function usualRankOf(name: string): number {
  return usualNames.includes(name) ? usualNames.indexOf(name) : usualNames.length
}
