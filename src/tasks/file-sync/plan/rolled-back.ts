/** A rollback changes the cluster and not the files, so the next import would propose the harmful values again. */
import type { ChangeSummary, DiffView } from '../../../domain/queries/index.js'
import type { CountersignClient } from '../../../client/api/index.js'
import { mapInGroups } from '../../../base/map-in-groups.js'
import { hasValue, type WorkingCopy } from '../compare/compare-files.js'

export interface RolledBackSettings {
  readonly change: ChangeSummary
  /** The paths at which the import would write what this change wrote. */
  readonly paths: readonly string[]
}

/**
 * Finds the differences whose value was rolled back the last time it was tried. A value that has been approved again
 * since then is not among them.
 */
export async function rolledBackAmong(
  client: CountersignClient,
  { below, secrets }: WorkingCopy,
  differences: readonly DiffView[],
): Promise<readonly RolledBackSettings[]> {
  if (differences.length === 0) return []
  const { value: closed } = await client.listChanges({ states: ['ROLLED_BACK'], prefix: below })
  const changes = closed.filter(({ end }) => end?.state !== 'ended')
  const touched = new Set(changes.flatMap(({ paths }) => paths))
  const lastTriedBy = new Map<string, string>()
  await mapInGroups(differences, async (item) => {
    const { path } = item
    if (!touched.has(path)) return
    for (const { content, author, changeId } of (await client.history(path)).value) {
      if ((await hasValue(content, item, secrets)) !== true) continue
      // A write without an author is the rollback itself, which restored this value.
      if (author !== '') lastTriedBy.set(path, changeId)
      return
    }
  })
  return changes
    .map((change) => ({
      change,
      paths: change.paths.filter((path) => lastTriedBy.get(path) === change.changeId),
    }))
    .filter(({ paths }) => paths.length > 0)
}
