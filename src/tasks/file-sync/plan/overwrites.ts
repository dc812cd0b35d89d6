/** Finds the lines of an import that undo or replace a change which the files may not know of. */
import type { HistoryView } from '../../../domain/queries/index.js'
import type { FileComparison } from '../compare/compare-files.js'
import type { Traced } from '../compare/trace-writes.js'

export interface Overwrite {
  readonly path: string
  readonly write: HistoryView
  /** True if the file has a value from before that write. */
  readonly undoes: boolean
}

/** `isOwn` recognises a write by an earlier import of these files. */
export function findOverwrites(
  proposed: readonly Traced[],
  { settings, entries, divergences, agreeingForNow }: FileComparison,
  isOwn: (write: HistoryView) => boolean,
): readonly Overwrite[] {
  const agreeing = new Set(settings.map(({ path }) => path))
  for (const { item } of divergences) agreeing.delete(item.path)
  const known = new Set(
    entries.flatMap(({ path, changeId }) => (agreeing.has(path) ? changeId : [])),
  )
  const repeated = new Set(agreeingForNow.map(({ item }) => item.path))
  return proposed.flatMap(({ item: { path, after }, verdict, writes, isEarlier }) => {
    const [write] = writes
    if (write === undefined || repeated.has(path)) return []
    const undoes = after === undefined || isEarlier
    // A use is never an import of these files, even if the same pipeline has made it.
    if (write.standing !== undefined && write.author !== '' && verdict !== 'file')
      return { path, write, undoes }
    const isFirstValue = writes.length === 1 && known.has(write.changeId)
    // An older version of the file, as from another branch, looks like an edit.
    if (verdict === 'file')
      return isEarlier || (undoes && !isOwn(write) && !isFirstValue) ? { path, write, undoes } : []
    const isKnown = undoes ? isFirstValue && isOwn(write) : isFirstValue || isOwn(write)
    return verdict === 'unknown' && isKnown ? [] : { path, write, undoes }
  })
}
