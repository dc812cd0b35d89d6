/** Computes the features of a configuration change from its edits and from earlier changes. */
import { maxOf } from '../../../base/lists.js'
import { isObject } from '../../../base/unknown-json.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import { magnitude } from './portable-math.js'
import { memoized } from '../memoized.js'
import { isSame, type RiskEdit } from '../subject.js'
import { ChangeMemory, type TouchedFile } from './change-memory.js'
import type { Features } from './features.js'

export interface ConfigurationChange {
  readonly author: string
  /** Log time, in milliseconds since the Unix epoch. */
  readonly at: number
  readonly edits: readonly RiskEdit[]
}

const hourMs = 60 * 60 * 1000
const dayMs = 24 * hourMs
/** The first hour of 1970 was on a Thursday. */
const firstHourOfWeek = 3 * 24

export class ConfigurationMemory {
  readonly #touches = new ChangeMemory()
  /** The value of each path before its last change. */
  readonly #earlier = new Map<string, Json | undefined>()
  readonly #changedAt = new Map<string, number[]>()
  readonly #ends = new Map<string, { count: number; bad: number }>()

  /** Changes must be added in order of activation. */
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

  /** Records the outcome of a change. Call it only once the outcome is known. */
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
    return Object.assign(this.#touches.featuresOf({ author, at, restores, files }), {
      jump,
      hourOfWeek: (Math.floor(at / hourMs) + firstHourOfWeek) % (7 * 24),
      sameDay: services.reduce((sum, service) => sum + this.#sinceYesterday(service, at), 0),
      incidents: maxOf([0, ...ends.map(badShare)]),
    })
  }

  /** Returns true if the edit restores the value from before the path's last change. */
  #restores({ path, after }: RiskEdit): boolean {
    return this.#earlier.has(path) && isSame(this.#earlier.get(path), after)
  }

  #sinceYesterday(service: string, now: number): number {
    const times = this.#changedAt.get(service) ?? []
    return times.length - times.findLastIndex((at) => at <= now - dayMs) - 1
  }
}

/** The features of a change that do not depend on history. */
interface Diff {
  readonly files: readonly TouchedFile[]
  readonly services: readonly string[]
  /** The largest change of a number, on a logarithmic scale. */
  readonly jump: number
}

/** Cached, because every analysis sees the same history. */
const diffs = new WeakMap<readonly RiskEdit[], Diff>()

function diffOf({ edits }: ConfigurationChange): Diff {
  let diff = diffs.get(edits)
  if (diff === undefined) {
    const files = edits.map(touchedFile)
    diff = {
      files,
      services: [...new Set(files.map(({ service }) => service))],
      jump: maxOf([0, ...edits.map(({ before, after }) => largestJump(before, after))]),
    }
    diffs.set(edits, diff)
  }
  return diff
}

function touchedFile({ path, before, after }: RiskEdit): TouchedFile {
  const old = leavesOf(before)
  const next = leavesOf(after)
  const { service, folder } = placeOf(path)
  return {
    path,
    service,
    folder,
    added: leavesBeyond(next, old),
    removed: leavesBeyond(old, next),
    size: leavesBeyond(old, new Map()),
  }
}

const placeOf = memoized((path) => ({
  /** The service is the first two segments: `/prod/payments` for `/prod/payments/limits/timeout_ms`. */
  service: path.split('/').slice(0, 3).join('/'),
  folder: path.slice(0, path.lastIndexOf('/')),
}))

function endsKey(author: string, service: string): string {
  return `${author} ${service}`
}

/** The share of bad outcomes, with a prior of one in ten so that a single incident does not mark an author. */
function badShare(ends: { readonly count: number; readonly bad: number } | undefined): number {
  return ((ends?.bad ?? 0) + 1) / ((ends?.count ?? 0) + 10)
}

/**
 * Splits a value into leaves, which play the role of a file's lines. A leaf is a scalar with its member path, or one
 * line of a string. List indexes are ignored, so that inserting an item makes one difference. Returns how often each
 * leaf occurs.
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

function leavesBeyond(
  one: ReadonlyMap<string, number>,
  other: ReadonlyMap<string, number>,
): number {
  let beyond = 0
  for (const [leaf, count] of one) beyond += Math.max(0, count - (other.get(leaf) ?? 0))
  return beyond
}

/** Returns the largest change of a number that occurs in both values, as a difference of natural logarithms. */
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
