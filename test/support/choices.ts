/** Short ways to write the document of a standing approval. */
import type { Json, JsonObject } from '../../src/core/signing/index.js'

export const listed = (path: string, ...values: Json[]): JsonObject => ({ path, values })

export const range = (path: string, min: number, max: number): JsonObject => ({
  path,
  min,
  max,
  type: 'integer',
})

/** Lets the operators choose without stages, for a week from `now`. */
export const approvalOf = (now: number, ...choices: (readonly JsonObject[])[]): JsonObject => ({
  people: [],
  groups: ['operators'],
  until: now + 7 * 86_400_000,
  perDay: 1000,
  stages: 'none',
  choices,
})
