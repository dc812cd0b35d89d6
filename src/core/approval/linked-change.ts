/**
 * Two linked changes carry one artifact through two environments. The second depends on the first, and its id ends with
 * a mark of the first one's. A field of its own would stop the readers of earlier releases, which refuse unknown fields.
 */
import { sha256Hex } from '../signing/hash.js'
import type { Hex16, ProposeBody } from './types.js'

const markLength = 16

export function linkMark(first: Hex16): string {
  return sha256Hex(new TextEncoder().encode(`linked-change:${first}`)).slice(0, markLength)
}

export const markIn = (changeId: Hex16): string => changeId.slice(-markLength)

/** Turns an unused id into that of a change which follows `first`. */
export function linkedId(unused: Hex16, first: Hex16): Hex16 {
  return unused.slice(0, -markLength) + linkMark(first)
}

/** Returns the change that this one follows, if it is the second of two linked changes. */
export function firstOf({
  kind,
  changeId,
  dependsOn,
}: Pick<ProposeBody, 'kind' | 'changeId' | 'dependsOn'>): Hex16 | undefined {
  return kind === 'config' ? dependsOn?.find((id) => linkMark(id) === markIn(changeId)) : undefined
}
