/** Tells the author of a restriction or a redaction what must be written again before it can take effect. */
import type { Op } from '../../../core/approval/index.js'
import type { Refusal } from '../../../base/errors.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { findStillNeeded } from '../../../core/state-machine/readers/redactions.js'
import {
  foldersOfSplits,
  placesToRewrite,
  readershipOf,
} from '../../../core/state-machine/readers/same-readers.js'
import { findSplits } from '../../../core/state-machine/readers/splits.js'

/**
 * Adds `rewrite` to the details of SPLITS_CHANGE: exact paths for a redaction, and otherwise the places of `--rewrite`.
 * Those can cover more than is needed, so `folders` has the folders that directly contain a needed value.
 */
export function withRewrites(context: ReadContext, ops: readonly Op[], refusal: Refusal): Refusal {
  if (refusal.code !== 'SPLITS_CHANGE') return refusal
  const { state } = context
  const adding = (more: Refusal['details']): Refusal => ({
    ...refusal,
    details: { ...refusal.details, ...more },
  })
  const needed = findStillNeeded(context, ops).flatMap(({ paths }) => paths)
  if (needed.length > 0) return adding({ rewrite: [...new Set(needed)] })
  const before = readershipOf(state)
  const after = readershipOf(state, ops)
  const splits = findSplits(context, before, after)
  const rewrite = placesToRewrite(state, splits, before, after)
  return adding({ rewrite, folders: foldersOfSplits(splits) })
}
