/** Finds the drift that would still be there if all that an import proposes, or has proposed, became active. */
import path from 'node:path'
import type { EntryView } from '../../../domain/queries/index.js'
import { isOfSource } from './change-ids.js'
import { foldersOver } from '../pull/find-doubts.js'
import type { ImportPlan, ImportRequest } from './plan-import.js'
import { mayHold, type LeftOutFile } from '../read/read-folder.js'
import { isDrift } from '../compare/verdicts.js'

export interface LeftDrift {
  readonly values: readonly string[]
  readonly layouts: readonly string[]
}

/** What the author has accepted with `--use-cluster` does not count. */
export function findLeftDrift(
  { choosing, leftOut, origin }: ImportRequest,
  { comparison, differences, waitingIn, kept, drift, restores }: ImportPlan,
): LeftDrift {
  const sideOf = choosing.sidesAmong(comparison)
  const proposed = [...differences, ...waitingIn.flatMap(({ writes }) => writes)]
  const unread = new Set(kept)
  const apart = comparison.entries.filter(
    (entry) =>
      unread.has(entry.path) && leftOut.some((one) => isSetApart(entry, one, origin.source)),
  )
  const settled = new Set([...proposed, ...apart].map((item) => item.path))
  const isLeft = (at: string): boolean => !settled.has(at) && sideOf(at) !== 'cluster'
  // A run with new edits leaves the changes of others to the next run.
  const defers = !restores && differences.length > 0
  const values = comparison.divergences
    .filter((one) => isDrift(one) && !(defers && one.verdict === 'cluster'))
    .map(({ item }) => item.path)
  // Where values differ, a layout may differ only because of them.
  const layouts = (drift?.values.length === 0 ? drift.layouts : []).map((item) => item.path)
  return { values: values.filter(isLeft), layouts: layouts.filter(isLeft) }
}

/** A skipped file is no concern of its folder's import if it is stored as one text, or imported on its own. */
function isSetApart(
  { path: at, changeId }: EntryView,
  skipped: LeftOutFile,
  folder: string,
): boolean {
  if (!mayHold(skipped, at)) return false
  const source = path.posix.join(folder, skipped.file)
  return (
    skipped.holds.at(-1) === at ||
    foldersOver(at).some((above) => isOfSource(changeId, { below: `${above}/`, source }))
  )
}
