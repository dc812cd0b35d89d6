/** Features of a change of the configuration, from its edits and the changes before it. */
import { canonicalText, type Json } from '../../signing/index.js'
import { magnitude } from './portable-math.js'
import { remembered } from '../remembered.js'
import { isSame, type Edit } from '../subject.js'
import { ChangeMemory, type TouchedFile } from './change-memory.js'
import type { Features } from './features.js'

/** What a change to come and a past one have in common. */
export interface ConfigurationChange {
  readonly author: string
  /** Log time, milliseconds since 1970. */
  readonly at: number
  readonly edits: readonly Edit[]
}

const hourMs = 60 * 60 * 1000
const dayMs = 24 * hourMs
/** The first hour of 1970 was on a Thursday. */
const firstHourOfWeek = 3 * 24

export class ConfigurationMemory {
  readonly #touches = new ChangeMemory()
  /** What stood at a path before its last change. */
  readonly #earlier = new Map<string, Json | undefined>()
  readonly #changedAt = new Map<string, number[]>()
  readonly #ends = new Map<string, { count: number; bad: number }>()

  /** Give changes in the order of their activation. */
  remember(change: ConfigurationChange): void {
    const { files, services } = diffOf(change)
    this.#touches.remember({ author: change.author, at: change.at, files })
    for (const { path, before } of change.edits) this.#earlier.set(path, before)
    for (const service of services) {
      const times = this.#changedAt.get(service)
      if (times === undefined) this.#changedAt.set(service, [change.at])
      else times.push(change.at)
    }
  }

  /** Only once it is known how the change ended. */
  rememberEnd(change: ConfigurationChange, bad: boolean): void {
    for (const service of diffOf(change).services) {
      const key = endsKey(change.author, service)
      const ends = this.#ends.get(key) ?? { count: 0, bad: 0 }
      this.#ends.set(key, { count: ends.count + 1, bad: ends.bad + (bad ? 1 : 0) })
    }
  }

  featuresOf(change: ConfigurationChange): Features {
    const { author, at, edits } = change
    const { files, services, jump } = diffOf(change)
    const restores = edits.some((edit) => this.#restores(edit))
    const ends = services.map((service) => this.#ends.get(endsKey(author, service)))
    return {
      ...this.#touches.featuresOf({ author, at, restores, files }),
      jump,
      hourOfWeek: (Math.floor(at / hourMs) + firstHourOfWeek) % (7 * 24),
      sameDay: services.reduce((sum, service) => sum + this.#sinceYesterday(service, at), 0),
      incidents: Math.max(0, ...ends.map(badShare)),
    }
  }

  /** A path gets back what it had before its last change. */
  #restores({ path, after }: Edit): boolean {
    return this.#earlier.has(path) && isSame(this.#earlier.get(path), after)
  }

  #sinceYesterday(service: string, now: number): number {
    const times = this.#changedAt.get(service) ?? []
    return times.length - times.findLastIndex((at) => at <= now - dayMs) - 1
  }
}

/** The features of a change that do not depend on its past. */
interface Diff {
  readonly files: readonly TouchedFile[]
  readonly services: readonly string[]
  /** The largest step of a number. */
  readonly jump: number
}

/** A cache: every analysis sees the same past. */
const diffs = new WeakMap<readonly Edit[], Diff>()

function diffOf({ edits }: ConfigurationChange): Diff {
  let diff = diffs.get(edits)
  if (diff === undefined) {
    const files = edits.map(touchedFile)
    diff = {
      files,
      services: [...new Set(files.map(({ service }) => service))],
      jump: Math.max(0, ...edits.map(({ before, after }) => largestJump(before, after))),
    }
    diffs.set(edits, diff)
  }
  return diff
}

function touchedFile({ path, before, after }: Edit): TouchedFile {
  const [old, next] = [leavesOf(before), leavesOf(after)]
  return {
    ...placeOf(path),
    added: leavesBeyond(next, old),
    removed: leavesBeyond(old, next),
    size: leavesBeyond(old, new Map()),
  }
}

const placeOf = remembered((path) => ({
  path,
  /** Environment and name: `/prod/payments` of `/prod/payments/limits/timeout_ms`. */
  service: path.split('/').slice(0, 3).join('/'),
  folder: path.slice(0, path.lastIndexOf('/')),
}))

function endsKey(author: string, service: string): string {
  return `${author} ${service}`
}

/** Starts at one in ten, which ten changes outweigh: a single incident brands nobody. */
function badShare(ends: { readonly count: number; readonly bad: number } | undefined): number {
  return ((ends?.bad ?? 0) + 1) / ((ends?.count ?? 0) + 10)
}

/**
 * What lines are to a file, leaves are to a value: the parts that change one by one. Every scalar with the names
 * above it; of a text, every line. How often each occurs, without the place in a list, so that one
 * inserted item is one difference.
 */
function leavesOf(value: Json | undefined): ReadonlyMap<string, number> {
  const leaves = new Map<string, number>()
  const add = (at: string, leaf: Json): void => {
    const text = `${at} ${canonicalText(leaf)}`
    leaves.set(text, (leaves.get(text) ?? 0) + 1)
  }
  const walk = (at: string, part: Json): void => {
    if (typeof part === 'string') for (const line of part.split('\n')) add(at, line)
    else if (typeof part !== 'object' || part === null) add(at, part)
    else if (Array.isArray(part)) for (const item of part as readonly Json[]) walk(`${at}/*`, item)
    else for (const [name, inner] of Object.entries(part)) walk(`${at}/${name}`, inner)
  }
  if (value !== undefined) walk('', value)
  return leaves
}

/** How many leaves the first has that the second lacks. */
function leavesBeyond(
  one: ReadonlyMap<string, number>,
  other: ReadonlyMap<string, number>,
): number {
  let beyond = 0
  for (const [leaf, count] of one) beyond += Math.max(0, count - (other.get(leaf) ?? 0))
  return beyond
}

/** The largest step of a number that occurs in both, in orders of magnitude (base e). */
function largestJump(before: Json | undefined, after: Json | undefined): number {
  if (typeof before === 'number' && typeof after === 'number') {
    return Math.abs(magnitude(after) - magnitude(before))
  }
  if (!isObject(before) || !isObject(after)) return 0
  return Object.entries(after).reduce(
    (jump, [name, inner]) =>
      Object.hasOwn(before, name) ? Math.max(jump, largestJump(before[name], inner)) : jump,
    0,
  )
}

function isObject(value: Json | undefined): value is Readonly<Record<string, Json>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
