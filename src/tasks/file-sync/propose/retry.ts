/** `--retry`: a value that was rolled back is proposed again only on purpose, and approvers are told. */
import { failure } from '../../../base/failures.js'
import { shortId } from '../../../base/short-id.js'
import { namesOf } from '../../../client/changes/path-names.js'
import type { RolledBackSettings } from '../plan/rolled-back.js'

export function refuseRolledBack(
  found: readonly RolledBackSettings[],
  retries: readonly string[] = [],
): void {
  const refused = found.filter(
    ({ change }) => !retries.some((id) => change.changeId.startsWith(id)),
  )
  const [first] = refused
  if (first === undefined) return
  const options = refused.map(({ change }) => `--retry ${shortId(change.changeId)}`).join(' ')
  const next = `Revert these values in the files, as \`countersign pull\` does. To propose them again on purpose, add ${options}.`
  throw failure('CHANGE_ROLLED_BACK', refused.map(rolledBackText).join(' '), next, {
    changeId: first.change.changeId,
    paths: refused.flatMap(({ paths }) => paths),
  })
}

export function rolledBackText({ change, paths }: RolledBackSettings): string {
  return `Change ${shortId(change.changeId)} was rolled back, and the files repeat what it wrote to ${namesOf(paths)}.`
}
