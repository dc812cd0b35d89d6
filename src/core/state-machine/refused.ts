/** A check returns `Refusal | null`. A function that otherwise returns a value returns `Refused` in its place. */
import type { Refusal } from '../../base/errors.js'

export interface Refused {
  readonly kind: 'refused'
  readonly refusal: Refusal
}

export function refuse(refusal: Refusal): Refused {
  return { kind: 'refused', refusal }
}
