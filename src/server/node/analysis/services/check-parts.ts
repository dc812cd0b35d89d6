/** Finds the lists and mappings that a change would leave without one of their secrets, and secrets that none would use. */
import { isSystemPath, listOfPart, type Path } from '../../../../core/approval/index.js'
import { groupedBy } from '../../../../base/grouped-by.js'
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import { textOf } from '../../../../base/unknown-json.js'
import { Undeliverable } from '../../../../domain/formats/settings/deliver.js'
import {
  gapsIn,
  hasPlaceholder,
  requireParts,
} from '../../../../domain/formats/settings/without-parsers.js'
import type { ChangeScene, Writes } from '../../../../domain/queries/index.js'
import type { EntryContent } from '../../../../core/state-machine/index.js'
import type { ServiceFault } from './faults.js'
import { flatWeightOf } from './stored-values.js'

export function* checkParts(scene: ChangeScene): Steps<readonly ServiceFault[]> {
  const faults = [...(yield* findIn(scene, scene.writes, false)), ...(yield* findUnused(scene))]
  return faults.length > 0 ? faults : yield* findIn(scene, scene.planned, true)
}

function* findUnused(scene: ChangeScene): Steps<readonly ServiceFault[]> {
  const { writes } = scene
  const faults: ServiceFault[] = []
  let filters: ReturnType<ChangeScene['filters']> | undefined
  for (const [list, parts] of groupedBy([...writes.keys()], listOfPart)) {
    if (list === undefined) continue
    const { shown } = (filters ??= yield* paced(() => scene.filters()))
    if (!shown.sees(list)) continue
    const content = writes.has(list) ? writes.get(list) : scene.contentAt(list)
    const value = content === undefined || content.kind === 'sealed' ? null : content.value
    yield flatWeightOf(value, 0)
    const used = new Set(gapsIn(list, value).map(({ path }) => path))
    const path = parts.find((part) => writes.get(part) !== undefined && !used.has(part))
    if (path === undefined) continue
    faults.push({
      who: 'A service',
      certainty: 'likely',
      isUnused: true,
      path,
      why: `No item of ${list} uses ${path}.`,
      advice:
        'Its item may have been moved, changed or deleted. Run `countersign pull` on the file, put the secret there, and import it.',
    })
  }
  return faults
}

function* findIn(
  scene: ChangeScene,
  writes: Writes,
  isInPlan: boolean,
): Steps<readonly ServiceFault[]> {
  const contentAt = (path: Path): EntryContent | undefined => {
    const written = [writes, scene.writes].find((some) => some.has(path))
    return written === undefined ? scene.contentAt(path) : written.get(path)
  }
  const faults: ServiceFault[] = []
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
