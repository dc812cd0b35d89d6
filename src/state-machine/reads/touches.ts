/** What was written lately, for reads that take several turns. It is no part of the replicated state. */
import type { State } from '../state/state.js'

/** A moment, to ask later what was written since. */
export interface TouchMark {
  readonly of: object
  readonly count: number
}

export interface Touched {
  readonly mark: TouchMark
  /** Paths and ids of changes; some may be as they were. Null: too many, or the whole state was replaced. */
  readonly names: readonly string[] | null
}

const keptMax = 16_384

export class Touches {
  readonly #ring: string[] = []
  #count = 0

  note(name: string): void {
    this.#ring[this.#count++ % keptMax] = name
  }

  since(mark?: TouchMark): Touched {
    const now = { of: this, count: this.#count }
    if (mark === undefined) return { mark: now, names: [] }
    if (mark.of !== this || this.#count - mark.count > keptMax) return { mark: now, names: null }
    const names: string[] = []
    for (let at = mark.count; at < this.#count; at++) names.push(this.#ring[at % keptMax] as string)
    return { mark: now, names }
  }
}

const followed = new WeakMap<State, Touches>()

/** A state is followed from the first question on. */
export function touchesOf(state: State): Touches {
  const known = followed.get(state)
  if (known !== undefined) return known
  const touches = new Touches()
  followed.set(state, touches)
  state.entries.listen((path) => {
    touches.note(path)
  })
  state.keys.listen((keyId) => {
    touches.note(`/sys/keys/${keyId}`)
  })
  state.changes.listen((changeId, _before, after) => {
    touches.note(changeId)
    // A stage changes what readers have at its paths, and writes none of them.
    if (after?.rollout !== undefined) for (const path of after.paths) touches.note(path)
  })
  return touches
}
