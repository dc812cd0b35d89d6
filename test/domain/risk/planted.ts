/** Deterministic training examples with a known rule in them. */
import type { Example } from '../../../src/domain/risk/models/linear-model.js'

/** Yields integers in [0, end) (Park and Miller's generator). */
export function* integers(seed: number, end: number): Generator<number, never> {
  for (let state = seed; ;) {
    state = (state * 48_271) % 2_147_483_647
    yield state % end
  }
}

/**
 * Returns examples with three features below 100. An example is bad if the first is above 70 and the second below 50,
 * which no weighted sum can express, and in one of ten other cases. The third feature is noise.
 */
export function plantedExamples(count: number, seed = 7): Example[] {
  const draw = integers(seed, 100)
  return Array.from({ length: count }, () => {
    const features = [draw.next().value, draw.next().value, draw.next().value]
    const isPlanted = features[0]! > 70 && features[1]! < 50
    return { features, bad: isPlanted || draw.next().value < 10 }
  })
}
