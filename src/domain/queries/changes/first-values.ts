/** What the state says about a proposal that skips its stages as the first values of a service. */
import { serviceScopeOf, type ProposeBody } from '../../../core/approval/index.js'
import { findNewFolder } from '../../../core/state-machine/stages/first-values.js'
import type { State } from '../../../core/state-machine/state/state.js'

export interface FirstValues {
  readonly folder: string
  /** True if the log has this revision already. */
  readonly isProposed: boolean
  /** True if another open change writes other paths of the folder. Only one of the two can be the first. */
  readonly hasRival: boolean
}

export function isInEmptyScope({ governance, writeIndex }: State, path: string): boolean {
  const isEmpty = (folder: string): boolean =>
    path.startsWith(folder) && !writeIndex.isWrittenBelow(folder.slice(0, -1))
  for (const person of governance.people()) if (serviceScopeOf(person)?.some(isEmpty)) return true
  return false
}

export function firstValuesIn(state: State, body: ProposeBody): FirstValues | undefined {
  if (body.kind !== 'config' || body.stages !== undefined) return undefined
  const paths = body.ops.map(({ path }) => path)
  const folder = findNewFolder(state, paths)
  if (folder === undefined) return undefined
  const { changes, changeIndex } = state
  // If two changes have a common path, one goes stale anyway.
  const overlapping = changeIndex.openOn(paths)
  const hasRival = [...changeIndex.open].some(
    (id) =>
      id !== body.changeId &&
      !overlapping.has(id) &&
      changes.get(id)?.paths.some((path) => path.startsWith(folder)),
  )
  const isProposed = (changes.get(body.changeId)?.revision ?? 0) >= body.revision
  return { folder, isProposed, hasRival }
}
