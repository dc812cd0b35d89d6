/** Chooses the activations that detectors watch. One person's uses must not push a quorum's change out of their sight. */
import { hasEnded } from '../../../core/state-machine/state/change-index.js'
import type { State } from '../../../core/state-machine/state/state.js'

/** The list is read after every entry, and more suspects could not be told apart. */
const latestMax = 100
const searchedMax = 32 * latestMax

/** Whether each activation is a use or an end, which never changes. */
const caches = new WeakMap<State, Map<string, boolean>>()

/** Returns the ids of the latest activations, and of as many that are neither uses nor ends, in log order. */
export function watchedActivations(state: State): readonly string[] {
  const { writeIndex, governance } = state
  const latest = writeIndex.latestActivations(latestMax)
  if (governance.standing.size === 0) return latest
  const cache = caches.get(state) ?? new Map<string, boolean>()
  caches.set(state, cache)
  for (let count = latestMax; ; count *= 2) {
    const ids = writeIndex.latestActivations(count)
    for (const id of ids) if (!cache.has(id)) cache.set(id, isRoutine(state, id))
    const ordinary = ids.filter((id) => cache.get(id) === false)
    if (ordinary.length < latestMax && ids.length === count && count < searchedMax) continue
    for (const id of cache.keys()) if (id < (ids[0] ?? '')) cache.delete(id)
    return [...ordinary.slice(-latestMax).filter((id) => id < (latest[0] ?? '')), ...latest]
  }
}

function isRoutine({ activations, changes }: State, id: string): boolean {
  const { standing, mode, changeId = '' } = activations.get(id) ?? {}
  return mode === 'rollback' ? hasEnded(changes.get(changeId) ?? {}) : standing !== undefined
}
