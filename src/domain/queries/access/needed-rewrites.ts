/** Tells the author of a restriction or a redaction what must be written again before it can take effect. */
import type { Op, Path } from '../../../core/approval/index.js'
import type { Refusal } from '../../../base/errors.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { findStillNeeded } from '../../../core/state-machine/readers/redactions.js'
import {
  ownFoldersOf,
  placesToRewrite,
  readershipOf,
} from '../../../core/state-machine/readers/same-readers.js'
import { findSplits, type Split } from '../../../core/state-machine/readers/splits.js'
import { lastWriter } from '../../../core/state-machine/state/config-tree.js'
import type { State } from '../../../core/state-machine/state/state.js'

/**
 * Adds `rewrite` to the details of SPLITS_CHANGE: exact paths for a redaction, and otherwise the places of `--rewrite`.
 * Those can cover more than is needed, so `folders` has the folders that directly contain a value to write again.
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
  return adding({
    rewrite,
    folders: ownFoldersOf(splits.flatMap((one) => stillToWrite(state, one))),
  })
}

/** Where a later change is in its stages, readers need the split one only until that has reached them. */
function stillToWrite(state: State, { changeId, paths }: Split): readonly Path[] {
  return paths.filter((path) => {
    const writer = lastWriter(state, path) ?? changeId
    return writer === changeId || !state.stageIndex.rollingOut.has(writer)
  })
}
