/** Applies approval/access.ts to the ops of a change and the current state. */
import {
  decidesAccess,
  findWidenings,
  passedRestrictionsOf,
  registerAfter,
  type PassedRestrictions,
  type Widening,
} from '../../approval/access.js'
import { predates } from '../../approval/bodies/features.js'
import { decodeDocuments, type GovernedDocument } from '../../approval/documents/registry.js'
import type { Op } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import type { State } from '../state/state.js'

/** Malformed documents widen nothing, because a later check refuses them. */
const documentsIn = caches.memoize((ops: readonly Op[]): readonly GovernedDocument[] => {
  const decoded = decodeDocuments(ops.filter(({ path }) => decidesAccess(path)))
  return decoded.kind === 'refused' ? [] : decoded.documents
})

export const writesAccess = (ops: readonly Op[]): boolean =>
  ops.some(({ path }) => decidesAccess(path))

export function widenedBy({ governance }: State, ops: readonly Op[]): readonly Widening[] {
  if (!writesAccess(ops)) return []
  const documents = documentsIn(ops)
  return findWidenings(governance, registerAfter(governance, documents), documents)
}

/** Returns what the inverse of these ops would widen, right after they were written. */
export function widenedByUndoing({ governance }: State, ops: readonly Op[]): readonly Widening[] {
  if (!writesAccess(ops)) return []
  const documents = documentsIn(ops)
  return findWidenings(registerAfter(governance, documents), governance, documents)
}

export function findPassedRestrictions(state: State, ops: readonly Op[]): PassedRestrictions {
  const { governance } = state
  if (predates(governance, 'accessEffects')) return passedRestrictionsOf([])
  return passedRestrictionsOf(governance.readers.size > 0 ? widenedBy(state, ops) : [])
}
