/** Synthetic signals, determined by a seed. */
import type { Sample } from '../../../src/domain/incidents/index.js'

/** Returns a generator that is uniform in (0, 1) (Park and Miller). */
export function uniform(seed: number): () => number {
  let state = seed
  return () => {
    state = (state * 48_271) % 2_147_483_647
    return state / 2_147_483_647
  }
}

/** Returns nearly normal noise with mean 0 and deviation 1: the sum of twelve uniform values, so its tails end at 6. */
export function noise(seed: number): () => number {
  const draw = uniform(seed)
  return () => {
    let sum = -6
    for (let each = 0; each < 12; each += 1) sum += draw()
    return sum
  }
}

export const intervalMs = 5_000

export function samplesOf(count: number, valueAt: (at: number) => number): readonly Sample[] {
  return Array.from({ length: count }, (_, at) => ({ at: at * intervalMs, value: valueAt(at) }))
}
