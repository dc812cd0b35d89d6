/**
 * Collects a page of a list over several iterations of the event loop. The page is consistent with the state at its last
 * step, because items that were written in the meantime are read again.
 */
import { pushAll } from '../../../base/lists.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import type { ConfigReads } from '../../node/ports/index.js'

export interface PageCandidate<Position> {
  /** A path or a change id, as `touched` reports it. */
  readonly name: string
  readonly position: Position
}

export interface PagePlan<Position extends string | number, Value, Item> {
  readonly limit: number
  /** Asked before each scan. True ends the page below its limit. */
  readonly isEnough?: ((count: number) => boolean) | undefined
  /** The first item is included whatever its size, so that paging makes progress. */
  readonly bytesMax?: number
  /** Returns the next few candidates in ascending order. `upTo` is the last position scanned, or null at the end. */
  scan(after: Position | undefined): {
    readonly candidates: readonly PageCandidate<Position>[]
    readonly upTo: Position | null
  }
  /** Returns the position of an item that was written during the read, or undefined if it is not in the list. */
  positionOf(name: string): Position | undefined
  /** Returns undefined if the item is not in the list. May be aborted and repeated (base/pacing.ts). */
  read(name: string): Value | undefined
  /** Runs as a separate step, because encoding a large value costs as much as reading it. */
  finish(value: Value): Finished<Item>
  /** Small values share a step, because a pause costs as much as reading one. */
  readonly isSmall?: (value: Value) => boolean
}

export interface Finished<Item> {
  readonly item: Item
  readonly bytes: number
}

interface PageItem<Position, Item> extends PageCandidate<Position> {
  found?: Finished<Item>
  readonly isRewritten?: true
}

/** After this many rounds, rewritten items are read without pausing. Otherwise writers could starve a reader. */
const pausedRoundsMax = 4
const sharedStepMax = { count: 16, bytes: 16 * 1024 }

type Touches = Pick<ConfigReads, 'touched'>

/** `isShort` in the result means that the list ended before the page reached its limit. */
export function* pageOf<Position extends string | number, Value, Item>(
  now: () => Touches,
  plan: PagePlan<Position, Value, Item>,
): Steps<{ readonly items: readonly Item[]; readonly isShort: boolean }> {
  const { limit, bytesMax = Infinity } = plan
  const written = new TouchedNames(now)
  let slots: PageItem<Position, Item>[] = []
  let upTo: Position | null | undefined
  /** What has been finished since the last pause for an item. */
  let step = { count: 0, bytes: 0 }
  for (let round = 0; ; round++) {
    const mayPause = round <= pausedRoundsMax
    const names = written.take()
    if (names === null) {
      slots = []
      upTo = undefined
    } else slots = slots.filter(({ name }) => !names.has(name))
    for (const name of names ?? []) {
      const position = plan.positionOf(name)
      if (position !== undefined && upTo !== undefined && (upTo === null || position <= upTo)) {
        const at = slots.findLastIndex((slot) => slot.position < position) + 1
        slots.splice(at, 0, { name, position, isRewritten: true })
      }
      if (mayPause) yield* written.pause(0)
    }
    const items: Item[] = []
    let bytes = 0
    while (items.length < limit) {
      const slot = slots[items.length]
      if (slot === undefined) {
        if (upTo === null || plan.isEnough?.(items.length) === true) break
        if (upTo !== undefined) yield* written.pause(0)
        const portion = plan.scan(upTo)
        pushAll(
          slots,
          portion.candidates.map((one) => ({ ...one })),
        )
        upTo = portion.upTo
      } else if (slot.found === undefined) {
        const pauses = mayPause || slot.isRewritten !== true
        const read = (): Value | undefined => plan.read(slot.name)
        const value = pauses ? yield* written.across(paced(read)) : read()
        const isSmall = value !== undefined && plan.isSmall?.(value) === true
        if (pauses && !isSmall) yield* written.pause(0)
        if (value === undefined) {
          slots.splice(items.length, 1)
          continue
        }
        slot.found = plan.finish(value)
        if (!pauses) continue
        step = { count: step.count + 1, bytes: step.bytes + slot.found.bytes }
        if (isSmall && step.count < sharedStepMax.count && step.bytes < sharedStepMax.bytes)
          continue
        yield* written.pause(step.bytes)
        step = { count: 0, bytes: 0 }
      } else {
        bytes += slot.found.bytes
        if (bytes > bytesMax && items.length > 0) break
        items.push(slot.found.item)
      }
    }
    if (written.isEmpty) {
      const isEnd = upTo === null && items.length === slots.length
      return { items, isShort: isEnd && items.length < limit }
    }
  }
}

/** Records the paths and changes that are written while a read is paused. */
class TouchedNames {
  readonly #now: () => Touches
  #mark: ReturnType<Touches['touched']>['mark']
  /** Null if the state no longer knows which names were written. Everything must then be read again. */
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
