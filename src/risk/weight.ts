import type { Json } from '../signing/index.js'
import type { Edit } from './subject.js'

/** A member of an object or a list costs about as much as so many characters of a text. */
const memberWeight = 8
/** The path of an edit, and the rows that are read for it. */
export const editWeight = 200

/** What a value costs to keep, to copy to a thread and to analyse, in characters. */
export function weightOf(value: Json | undefined): number {
  if (typeof value === 'string') return memberWeight + value.length
  let weight = memberWeight
  if (typeof value !== 'object' || value === null) return weight
  if (Array.isArray(value)) for (const item of value as readonly Json[]) weight += weightOf(item)
  else for (const [name, inner] of Object.entries(value)) weight += name.length + weightOf(inner)
  return weight
}

export function weightOfEdit({ before, after }: Edit): number {
  return editWeight + weightOf(before) + weightOf(after)
}
