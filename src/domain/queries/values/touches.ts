/**
 * Tracks recent writes, for reads that span several iterations of the event loop, and for answers that are used again. It is
 * not part of the replicated state.
 */
import { caches, type Cache } from '../../../base/caches.js'
import type { State } from '../../../core/state-machine/state/state.js'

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
/** Callers choose the names that have a version, so their memory is bounded. */
const versionBytesMax = 2 * 1024 * 1024
const bytesPerVersion = 64

/** No version is given out twice in a process, so a replaced state shares none with the one before. */
let lastVersion = 0

const newVersions = (): Cache<string, number> =>
  caches.bounded(versionBytesMax, (_version, name) => name.length + bytesPerVersion)

export class Touches {
  readonly #ring: string[] = []
  #count = 0
  #versions: Cache<string, number> | undefined

  note(name: string): void {
    this.#ring[this.#count++ % keptMax] = name
    if (name.startsWith('/sys/')) this.#versions = undefined
    if (this.#versions === undefined) return
    this.#versions.delete(name)
    for (let at = name.indexOf('/'); at >= 0; at = name.indexOf('/', at + 1))
      this.#versions.delete(name.slice(0, at))
  }

  /**
   * Returns a number that changes with each write of this change, or at or below this path. It also changes with each
   * write under /sys/, because that may alter who may read, and whose signatures count.
   */
  versionOf(name: string): number {
    this.#versions ??= newVersions()
    return this.#versions.of(name.replace(/\/$/, ''), () => ++lastVersion)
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
