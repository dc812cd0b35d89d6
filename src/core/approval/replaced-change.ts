/**
 * A proposal names the rollout that it replaces by asserting a path that nobody can write. Verifiers refuse fields that
 * they do not know, so a field of its own would keep a fix from the readers of earlier releases.
 */
import type { Hex16, Path, ProposeBody } from './types.js'

export const replacesPath = (changeId: Hex16): Path => `/sys/replaces/${changeId}`

export function replacedAt(path: Path): Hex16 | undefined {
  return /^\/sys\/replaces\/([0-9a-f]{32})$/.exec(path)?.[1]
}

export function replacedBy({ asserts = [] }: Pick<ProposeBody, 'asserts'>): Hex16 | undefined {
  return asserts.flatMap(({ path }) => replacedAt(path) ?? [])[0]
}
