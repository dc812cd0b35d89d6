/** Finds the values that will change by themselves beside a change, in what its services read. */
import {
  isAtOrBelow,
  isLayoutPath,
  isSystemPath,
  type Path,
} from '../../../../core/approval/index.js'
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import { firstFew } from '../../../../base/wording.js'
import { afterEndText, type ChangeScene, type Writes } from '../../../../domain/queries/index.js'
import type { EntryContent } from '../../../../core/state-machine/index.js'

export interface LaterStoredValues {
  readonly when: string
  /** What this end and all before it write. */
  readonly ended: Writes
  /** The nodes cannot know which settings depend on each other, so people are told. */
  readonly warning: string
}

const namesMax = 3

export function* findLaterValues(
  scene: ChangeScene,
  reads: readonly string[],
): Steps<readonly LaterStoredValues[]> {
  if (reads.length === 0) return []
  const { shown } = yield* paced(() => scene.filters())
  const ends = yield* scene.pendingEnds(
    (path) =>
      !isSystemPath(path) &&
      !scene.writes.has(path) &&
      reads.some((from) => isAtOrBelow(path, from)) &&
      shown.sees(path),
  )
  const ended = new Map<Path, EntryContent | undefined>()
  const later: LaterStoredValues[] = []
  for (const end of ends) {
    for (const { path, revision } of end.returns) {
      ended.set(path, yield* paced(() => scene.contentAt(path, revision)))
      yield 0
    }
    const paths = [...new Set(end.returns.map(({ path }) => path))]
    const settings = paths.filter((path) => !isLayoutPath(path))
    const when = afterEndText(end)
    const named = firstFew(settings.length > 0 ? settings : paths, namesMax)
    const warning = `It must also work ${when}, which undoes the present value of ${named}.`
    later.push({ when, ended: new Map(ended), warning })
  }
  return later
}
