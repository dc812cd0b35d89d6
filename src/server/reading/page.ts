/**
 * A page of a list that is gathered over several turns and is still that of one revision: the last. At the end it
 * reads again whatever was written in the meantime.
 */
import { paced } from '../../base/pacing.js'
import type { Steps } from '../../base/steps.js'
import type { ConfigReads } from '../../node/ports/index.js'

export interface Candidate<Place> {
  /** As `touched` names it: a path, or the id of a change. */
  readonly name: string
  readonly place: Place
}

export interface PagePlan<Place extends string | number, Value, Item> {
  readonly limit: number
  /** The first item is taken whatever its size, so that paging goes on. */
  readonly bytesMax?: number
  /** The next few that may belong to the list, by rising place. `upTo`: how far it has looked; null: to the end. */
  scan(after: Place | undefined): {
    readonly candidates: readonly Candidate<Place>[]
    readonly upTo: Place | null
  }
  /** The place of something that was written meanwhile. Undefined: it does not belong to the list. */
  placeOf(name: string): Place | undefined
  /** Undefined: it does not belong to the list. It is paced, so it may be broken off and called again. */
  read(name: string): Value | undefined
  /** A step of its own, because encoding a large value costs as much as reading it. */
  finish(value: Value): Finished<Item>
}

export interface Finished<Item> {
  readonly item: Item
  readonly bytes: number
}

interface Slot<Place, Item> extends Candidate<Place> {
  found?: Finished<Item>
  readonly isRewritten?: true
}

/** After so many rounds, what was written during the last one is read without a pause: else writers could starve a reader. */
const pausedRoundsMax = 4

type Touches = Pick<ConfigReads, 'touched'>

/** `isShort`: there is no more, and the page is shorter than its limit. */
export function* pageOf<Place extends string | number, Value, Item>(
  now: () => Touches,
  plan: PagePlan<Place, Value, Item>,
): Steps<{ readonly items: readonly Item[]; readonly isShort: boolean }> {
  const { limit, bytesMax = Infinity } = plan
  const written = new Written(now)
  let slots: Slot<Place, Item>[] = []
  let upTo: Place | null | undefined
  for (let round = 0; ; round++) {
    const mayPause = round <= pausedRoundsMax
    const names = written.take()
    if (names === null) [slots, upTo] = [[], undefined]
    else slots = slots.filter(({ name }) => !names.has(name))
    for (const name of names ?? []) {
      const place = plan.placeOf(name)
      if (place !== undefined && upTo !== undefined && (upTo === null || place <= upTo)) {
        const at = slots.findLastIndex((slot) => slot.place < place) + 1
        slots.splice(at, 0, { name, place, isRewritten: true })
      }
      if (mayPause) yield* written.pause(0)
    }
    const items: Item[] = []
    let bytes = 0
    while (items.length < limit) {
      const slot = slots[items.length]
      if (slot === undefined) {
        if (upTo === null) break
        if (upTo !== undefined) yield* written.pause(0)
        const portion = plan.scan(upTo)
        slots.push(...portion.candidates.map((one) => ({ ...one })))
        upTo = portion.upTo
      } else if (slot.found === undefined) {
        const pauses = mayPause || slot.isRewritten !== true
        const read = (): Value | undefined => plan.read(slot.name)
        const value = pauses ? yield* written.across(paced(read)) : read()
        if (pauses) yield* written.pause(0)
        if (value === undefined) slots.splice(items.length, 1)
        else slot.found = plan.finish(value)
        if (pauses && slot.found !== undefined) yield* written.pause(slot.found.bytes)
      } else {
        bytes += slot.found.bytes
        if (bytes > bytesMax && items.length > 0) break
        items.push(slot.found.item)
      }
    }
    if (written.isEmpty) {
      return { items, isShort: items.length < limit && items.length === slots.length }
    }
  }
}

/** What was written during the pauses of a read. */
class Written {
  readonly #now: () => Touches
  #mark: ReturnType<Touches['touched']>['mark']
  /** Null: nobody knows any more. */
  #names: Set<string> | null = new Set()

  constructor(now: () => Touches) {
    this.#now = now
    this.#mark = now().touched().mark
  }

  get isEmpty(): boolean {
    return this.#names?.size === 0
  }

  *pause(bytes: number): Steps<void> {
    yield bytes
    const { mark, names } = this.#now().touched(this.#mark)
    this.#mark = mark
    if (names === null) this.#names = null
    for (const name of names ?? []) this.#names?.add(name)
  }

  *across<T>(steps: Steps<T>): Steps<T> {
    for (;;) {
      const step = steps.next()
      if (step.done === true) return step.value
      yield* this.pause(step.value)
    }
  }

  take(): ReadonlySet<string> | null {
    const names = this.#names
    this.#names = new Set()
    return names
  }
}
