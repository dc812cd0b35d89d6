/**
 * Tracks recent writes, for reads that span several turns of the event loop. It is not part of the replicated state.
 */
import type { State } from '../../state-machine/state/state.js'

/** A point in time, from which to list later writes. */
export interface TouchMark {
  readonly of: object
  readonly count: number
}

export interface Touched {
  readonly mark: TouchMark
  /** Paths and change ids, some possibly unchanged. Null if there are too many, or the state was replaced. */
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

/** Tracking starts with the first call for a state. */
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
    // A stage changes what readers get at its paths without writing them.
    if (after?.rollout !== undefined) for (const path of after.paths) touches.note(path)
  })
  return touches
}
