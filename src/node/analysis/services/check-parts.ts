/** Finds the lists and mappings that a change would leave without one of their secrets. No reader can take those. */
import { isSystemPath, listOfPart, type Path } from '../../../approval/index.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { textOf } from '../../../base/unknown-json.js'
import { Undeliverable } from '../../../formats/settings/deliver.js'
import { hasPlaceholder, requireParts } from '../../../formats/settings/without-parsers.js'
import type { ChangeScene, Writes } from '../../../queries/index.js'
import type { EntryContent } from '../../../state-machine/index.js'
import type { Fault } from './faults.js'
import { flatWeightOf } from './stored-values.js'

export function* findMissingParts(scene: ChangeScene): Steps<readonly Fault[]> {
  const faults = yield* findIn(scene, scene.writes, false)
  return faults.length > 0 ? faults : yield* findIn(scene, scene.planned, true)
}

function* findIn(scene: ChangeScene, writes: Writes, isInPlan: boolean): Steps<readonly Fault[]> {
  const contentAt = (path: Path): EntryContent | undefined => {
    const written = [writes, scene.writes].find((some) => some.has(path))
    return written === undefined ? scene.contentAt(path) : written.get(path)
  }
  const faults: Fault[] = []
  let filters: ReturnType<ChangeScene['filters']> | undefined
  for (const list of new Set(Array.from(writes.keys(), (path) => listOfPart(path) ?? path))) {
    const content = isSystemPath(list) ? undefined : contentAt(list)
    if (content === undefined || content.kind === 'sealed') continue
    yield flatWeightOf(content.value, 0)
    if (!hasPlaceholder(content.value)) continue
    const { shown } = (filters ??= yield* paced(() => scene.filters()))
    if (!shown.sees(list)) continue
    try {
      requireParts(
        list,
        content.value,
        (part) => !shown.sees(part) || contentAt(part) !== undefined,
      )
    } catch (thrown) {
      if (!(thrown instanceof Undeliverable)) throw thrown
      faults.push({
        who: 'A service that reads it',
        certainty: 'certain',
        isInPlan,
        path: thrown.blame.paths.find((path) => writes.has(path)),
        why: thrown.message,
        advice: textOf(thrown.details['next']),
      })
    }
  }
  return faults
}
