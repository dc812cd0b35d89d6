import type { Json } from '../../core/signing/index.js'
import type { RiskEdit } from './subject.js'

/** A member of an object or list costs about as much as this many characters. */
const memberWeight = 8
/** The fixed cost of an edit: its path, and the rows that are read for it. */
export const editWeight = 200

/** Estimates the cost of storing a value, copying it to a thread and analysing it, in characters. */
export function weightOf(value: Json | undefined): number {
  if (typeof value === 'string') return memberWeight + value.length
  let weight = memberWeight
  if (typeof value !== 'object' || value === null) return weight
  if (Array.isArray(value)) for (const item of value as readonly Json[]) weight += weightOf(item)
  else for (const [name, inner] of Object.entries(value)) weight += name.length + weightOf(inner)
  return weight
}

export function weightOfEdit({ before, after }: RiskEdit): number {
  return editWeight + weightOf(before) + weightOf(after)
}
