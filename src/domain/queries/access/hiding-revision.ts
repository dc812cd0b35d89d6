/** Below feature level 16, a replaced revision can hide a change from people who may read all that it still writes. */
import { documentsIn, Readership, type Path } from '../../../core/approval/index.js'
import { areAmong } from '../../../core/approval/readership.js'
import type { MachineReads } from '../reads.js'
import type { ChangeView } from '../views.js'

export function warnOfHidingRevision(
  reads: Pick<MachineReads, 'list' | 'pathsOf'>,
  { changeId, paths }: Pick<ChangeView, 'changeId' | 'paths'>,
): readonly string[] {
  const all = reads.pathsOf(changeId)
  if (all.length <= paths.length) return []
  const documents = documentsIn(
    'readers',
    reads.list('/sys/readers/', { limit: Number.MAX_SAFE_INTEGER }, 'tree'),
  )
  const readership = new Readership(documents, [])
  const own = [...new Set(paths.map((path) => readership.of(path)))]
  const hides = (path: Path): boolean => !own.some((one) => areAmong(one, readership.of(path)))
  const hiding = all.find(hides)
  if (hiding === undefined) return []
  return [
    `An earlier revision names the restricted path ${hiding}. So some readers of this change's paths cannot see or veto it. Have it proposed as a new change.`,
  ]
}
