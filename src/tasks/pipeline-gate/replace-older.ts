/** Leaves only the newer of two versions that wait for approvals, or both if nothing shows which that is. */
import { openStates } from '../../core/approval/index.js'
import { unorderedText } from '../../domain/deployments/words/index.js'
import { compareVersions, type Clone } from './ancestry.js'
import type { GateVersion, GateVersions } from './versions.js'

/** Returns sentences for the job's log. They are not escaped. */
export async function replaceOlder(
  versions: GateVersions,
  clone: Clone,
  own: GateVersion,
): Promise<readonly string[]> {
  // One that has its approvals goes on, or nothing would arrive while commits come faster than they stand.
  const givesWay = ({ change }: GateVersion): boolean => change.state === 'OPEN'
  const older: GateVersion[] = []
  const warnings: string[] = []
  for (const rival of await versions.rivalsOf(own, openStates)) {
    const { changeId } = rival.change
    const order = await compareVersions(clone, own, rival)
    if (order === 'unknown') warnings.push(`warning: ${unorderedText(changeId, rival.build)}`)
    else if (order === 'newer') older.push(rival)
    // Two jobs that propose at the same moment have not seen each other before.
    else if (givesWay(own) && (await versions.replace([own], changeId)).length > 0) return []
  }
  if (warnings.length > 0)
    warnings.push(
      'The gate tells the order from commits. Run it in a clone with the history, and outside CI give it --commit.',
    )
  return [...(await versions.replace(older.filter(givesWay), own.change.changeId)), ...warnings]
}
