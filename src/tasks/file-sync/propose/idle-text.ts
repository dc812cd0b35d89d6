/** Words the result of a comparison that leaves nothing to do. */
import { counted } from '../../../base/wording.js'
import { namesOf } from '../../../client/changes/path-names.js'
import type { ImportPlan, ImportRequest } from '../plan/plan-import.js'
import type { LeftOutFile } from '../read/read-folder.js'

/** Says why nothing is proposed. The files match only if `drift` says so too. */
export function idleText({ waiting, same, drift }: ImportPlan, { leftOut }: ImportRequest): string {
  if (drift === undefined)
    return `${counted(waiting, 'path waits', 'paths wait')} for approval already`
  const { values, layouts, notCompared } = drift
  const differing =
    values.length > 0 ? `at ${namesOf(values.map(({ path }) => path))}` : 'in order or spelling'
  const text =
    values.length + layouts.length > 0
      ? `the cluster still differs from the files ${differing}`
      : notCompared.length > 0
        ? `${counted(notCompared.length, 'secret')} could not be compared, and the rest agrees`
        : `${counted(same, 'path already matches', 'paths already match')} the files`
  return text + leftOutText(leftOut)
}

/** Ends a sentence which says that the files agree with the cluster. */
export function leftOutText({ length }: readonly LeftOutFile[]): string {
  return length === 0
    ? ''
    : `; ${counted(length, 'file was', 'files were')} left out, and not compared`
}
