/** A rollback changes the cluster and not the files, so the next import would propose the harmful values again. */
import { isLayoutPath } from '../../approval/index.js'
import type { ChangeSummary, DiffView } from '../../queries/index.js'
import type { CountersignClient } from '../index.js'
import { contentLine } from '../review/index.js'
import { writtenBy } from './change-ids.js'
import { mapInGroups } from '../../base/map-in-groups.js'

export interface RolledBack {
  readonly change: ChangeSummary
  /** The paths at which the import would write what this change wrote. */
  readonly paths: readonly string[]
}

/**
 * Finds the differences whose value was rolled back the last time it was tried. A value that has been approved again
 * since then is not among them. Sealed values cannot be compared, and a layout is no setting.
 */
export async function rolledBackAmong(
  client: CountersignClient,
  below: string,
  differences: readonly DiffView[],
): Promise<readonly RolledBack[]> {
  if (differences.length === 0) return []
  const { value: changes } = await client.listChanges({ states: ['ROLLED_BACK'], prefix: below })
  const touched = new Set(changes.flatMap(({ paths }) => paths))
  const lastTriedBy = new Map<string, string>()
  await mapInGroups(differences, async (item) => {
    const { path, after } = item
    if (!touched.has(path) || after?.kind === 'sealed' || isLayoutPath(path)) return
    const line = writtenBy(item)
    const { value: writes } = await client.history(path)
    const last = writes.find(({ content }) => contentLine(content) === line)
    // A write without an author is the rollback itself, which restored this value.
    if (last !== undefined && last.author !== '') lastTriedBy.set(path, last.changeId)
  })
  return changes
    .map((change) => ({
      change,
      paths: change.paths.filter((path) => lastTriedBy.get(path) === change.changeId),
    }))
    .filter(({ paths }) => paths.length > 0)
}
