/** A subject that can be sent to a thread: with the part of the configuration that analyses read. */
import { invariant } from '../../base/invariant.js'
import type { ConfigurationView, Edit, OpenChange, PastChange, Subject } from '../../risk/index.js'
import type { Json } from '../../signing/index.js'

export interface SubjectData extends Omit<Subject, 'configuration'> {
  /** Each path once, in no order. */
  readonly values: Named<Json>
}

/** The same beside what the thread was sent before. */
export interface SubjectNews extends Omit<SubjectData, 'values' | 'open' | 'history'> {
  readonly values: Delta<Json>
  readonly open: Delta<OpenChange>
  readonly history: Delta<PastChange>
}

const servicesPrefix = '/sys/services/'
const schemasPrefix = '/sys/schemas/'

/**
 * Characters and members of values that are sent, beside those of the change itself. Copying them takes the
 * loop of the node some 10 ms at most; what finds no room is as if it were not there.
 */
const weightMax = 2_000_000

export function dataOf({ configuration, ...subject }: Subject): SubjectData {
  let left = weightMax
  const hasSpace = (weight: number): boolean => {
    if (weight > left) return false
    left -= weight
    return true
  }
  const values = new Map<string, Json>()
  const take = (path: string, value: Json | undefined): void => {
    if (value === undefined || values.has(path)) return
    if (hasSpace(weightOf(value, left))) values.set(path, value)
  }
  const takeUnder = (prefix: string): void => {
    for (const [path, value] of configuration.under(prefix)) take(path, value)
  }
  const fits = (change: Pick<OpenChange, 'edits'>): boolean => hasSpace(weightOfChange(change))
  // The newest first.
  const open = subject.open.toReversed().filter(fits).toReversed()
  const history = subject.history.toReversed().filter(fits).toReversed()
  takeUnder(servicesPrefix)
  const named = [...values.values()].flatMap(pathsIn)
  takeUnder(schemasPrefix)
  const written = new Set(subject.edits.map(({ path }) => path))
  // What changed together with them may have to change now.
  const beside = history.filter(({ edits }) => edits.some(({ path }) => written.has(path)))
  const touched = [subject, ...beside].flatMap(({ edits }) => edits.map(({ path }) => path))
  for (const path of [...named, ...touched]) take(path, configuration.valueAt(path))
  // An open change would replace the current value.
  for (const { edits } of open) for (const { path, before } of edits) take(path, before)
  for (const prefix of new Set([...written].flatMap((path) => [topOf(path), parentOf(path)]))) {
    takeUnder(prefix)
  }
  return { ...subject, open, history, values: [...values] }
}

/** Its strings and members; no more is counted than `enough`. */
function weightOf(value: Json | undefined, enough: number): number {
  if (typeof value === 'string') return 1 + value.length
  if (typeof value !== 'object' || value === null) return 1
  let weight = 1
  for (const [name, inner] of Object.entries(value)) {
    weight += name.length + weightOf(inner, enough - weight)
    if (weight > enough) break
  }
  return weight
}

/** Every analysis sees the same other changes. */
const weighed = new WeakMap<readonly Edit[], number>()

function weightOfChange({ edits }: Pick<OpenChange, 'edits'>): number {
  let weight = weighed.get(edits)
  if (weight === undefined) {
    weight = edits
      .flatMap(({ before, after }) => [before, after])
      .reduce<number>((sum, value) => sum + weightOf(value, weightMax), 0)
    weighed.set(edits, weight)
  }
  return weight
}

/** Tells one thread of subjects. */
export class SubjectSender {
  readonly #values = new DeltaSender<Json>((value) => weightOf(value, weightMax), 2 * weightMax)
  readonly #open = new DeltaSender<OpenChange>(weightOfChange, 2 * weightMax)
  readonly #history = new DeltaSender<PastChange>(weightOfChange, 2 * weightMax)

  send({ values, open, history, ...subject }: SubjectData): SubjectNews {
    return {
      ...subject,
      values: this.#values.send(values),
      open: this.#open.send(open.map((change) => [change.changeId, change])),
      history: this.#history.send(history.map((change) => [change.changeId, change])),
    }
  }
}

/** In that thread. */
export class SubjectReceiver {
  readonly #values = new DeltaReceiver<Json>()
  readonly #open = new DeltaReceiver<OpenChange>()
  readonly #history = new DeltaReceiver<PastChange>()

  hear({ values, open, history, ...subject }: SubjectNews): Subject {
    return subjectFrom({
      ...subject,
      values: this.#values.hear(values),
      open: this.#open.hear(open).map(([, change]) => change),
      history: this.#history.hear(history).map(([, change]) => change),
    })
  }
}

export function subjectFrom({ values, ...subject }: SubjectData): Subject {
  const byPath = new Map(values)
  const paths = [...byPath.keys()].sort((a, b) => (a < b ? -1 : 1))
  const configuration: ConfigurationView = {
    valueAt: (path) => byPath.get(path),
    *under(prefix) {
      for (let at = firstAtOrAfter(paths, prefix); paths[at]?.startsWith(prefix) === true; at++) {
        const path = paths[at] as string
        yield [path, byPath.get(path) as Json]
      }
    },
  }
  return { ...subject, configuration }
}

function firstAtOrAfter(paths: readonly string[], prefix: string): number {
  let low = 0
  let high = paths.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((paths[middle] as string) < prefix) low = middle + 1
    else high = middle
  }
  return low
}

/** A service may give a number by its path. */
function pathsIn(value: Json): readonly string[] {
  if (typeof value === 'string') return value.startsWith('/') ? [value] : []
  if (typeof value !== 'object' || value === null) return []
  return Object.values(value).flatMap(pathsIn)
}

/** The environment that a path belongs to. */
const topOf = (path: string): string => path.slice(0, path.indexOf('/', 1) + 1) || '/'

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1)

/** No two have the same name. */
export type Named<Thing> = readonly (readonly [name: string, thing: Thing])[]

interface Delta<Thing> {
  /** Of all things, in their order. */
  readonly numbers: Uint32Array
  /** Those that are new. */
  readonly news: Named<Thing>
  /** The number of the first of them; zero: forget what was sent before. */
  readonly from: number
}

/**
 * What two threads both have, so that it is sent once: most of a subject is what it was for the last one. The
 * sender gives each thing a number, and the receiver keeps the things by their numbers.
 */
export class DeltaSender<Thing> {
  readonly #weigh: (thing: Thing) => number
  readonly #weightMax: number
  readonly #known = new Map<string, { readonly thing: Thing; readonly number: number }>()
  #weight = 0
  #next = 0

  /** Once more than `weightMax` was sent, both sides start again. */
  constructor(weigh: (thing: Thing) => number, weightMax: number) {
    this.#weigh = weigh
    this.#weightMax = weightMax
  }

  /** What is the same object as before was sent already: nobody may alter one. */
  send(things: Named<Thing>): Delta<Thing> {
    if (this.#weight > this.#weightMax) {
      this.#known.clear()
      this.#weight = 0
      this.#next = 0
    }
    const from = this.#next
    const news: (readonly [string, Thing])[] = []
    const numbers = Uint32Array.from(things, ([name, thing]) => {
      const known = this.#known.get(name)
      if (known?.thing === thing) return known.number
      const number = this.#next++
      this.#known.set(name, { thing, number })
      this.#weight += name.length + this.#weigh(thing)
      news.push([name, thing])
      return number
    })
    return { numbers, news, from }
  }
}

export class DeltaReceiver<Thing> {
  #things: (readonly [name: string, thing: Thing])[] = []

  /** The same things as were sent, and the same objects as the last time. */
  hear({ numbers, news, from }: Delta<Thing>): Named<Thing> {
    if (from === 0) this.#things = []
    for (const named of news) this.#things.push(named)
    return Array.from(numbers, (number) => {
      const named = this.#things[number]
      invariant(named !== undefined, 'a delta refers only to things that were sent before', {
        number,
      })
      return named
    })
  }
}
