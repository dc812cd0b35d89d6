/** Finds the flags of an open change that are worth simulating, each as it is now and as the change leaves it. */
import { isAtOrBelow, isLayoutPath, type Path } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { paced } from '../../../base/pacing.js'
import { mapInSteps, type Steps } from '../../../base/steps.js'
import {
  flagsAmong,
  flagsFolderOf,
  foldersAround,
  joinFolder,
  rulesOf,
  type FlagEdit,
  type KnownFlagValues,
} from '../../../domain/flags/index.js'
import type { ChangeScene } from '../../../domain/queries/index.js'
import type { Json } from '../../../core/signing/index.js'
import { flagPathsMax } from './limits.js'

export type FlagScene = Pick<ChangeScene, 'writes' | 'choices' | 'pathsUnder' | 'contentAt'>

/**
 * Returns at most `most` of them. It leaves out a flag that has no rules before or after, since all users then get one
 * value, and one that is deleted, malformed or has a secret in it.
 */
export function* flagEditsOf(
  scene: FlagScene,
  isWanted: (path: Path) => boolean,
  most: number,
): Steps<readonly FlagEdit[]> {
  // A standing approval writes no flag, and its scene mixes its alternatives.
  if (scene.choices !== undefined) return []
  const tops = yield* mapInSteps(scene.writes.keys(), (path) => ({
    path,
    top: flagsFolderOf(path) && (foldersAround([path])[0] ?? path),
  }))
  const edits: FlagEdit[] = []
  for (const [top, written] of groupedBy(tops, (one) => one.top)) {
    if (top === undefined || !isWanted(top)) continue
    const paths = written.map(({ path }) => path)
    const before = paths.length > flagPathsMax ? undefined : yield* valuesAt(scene, top)
    if (before === undefined) continue
    const after = new Map(before)
    for (const path of paths) {
      const content = scene.writes.get(path)
      if (content === undefined) after.delete(path)
      else after.set(path, 'value' in content ? content.value : undefined)
    }
    for (const path of flagsAmong([...after.keys()]).keys()) {
      const edit = paths.some((one) => isAtOrBelow(one, path)) && editOf(path, before, after)
      if (edit && edits.push(edit) === most) return edits
      yield 0
    }
  }
  return edits
}

/** Returns undefined if there are too many. */
function* valuesAt(scene: FlagScene, top: Path): Steps<KnownFlagValues | undefined> {
  const under = yield* scene.pathsUnder(`${top}/`, flagPathsMax)
  if (under === undefined) return undefined
  const values = new Map<Path, Json | undefined>()
  for (const path of [top, ...under].filter((one) => !isLayoutPath(one))) {
    const content = yield* paced(() => scene.contentAt(path))
    if (content !== undefined) values.set(path, 'value' in content ? content.value : undefined)
    yield 0
  }
  return values
}

function editOf(path: Path, all: KnownFlagValues, allAfter: KnownFlagValues): FlagEdit | undefined {
  const own = (values: KnownFlagValues): KnownFlagValues =>
    new Map([...values].filter(([one]) => isAtOrBelow(one, path)))
  const was = own(all)
  const is = own(allAfter)
  if ([...was.values(), ...is.values()].includes(undefined)) return undefined
  const flagIn = (values: KnownFlagValues): Json =>
    values.has(path) ? (values.get(path) ?? null) : joinFolder(path, values)
  const before = was.size === 0 ? undefined : flagIn(was)
  const after = flagIn(is)
  const rules = rulesOf(after)
  const hasRules = rules !== undefined && rules.length + (rulesOf(before)?.length ?? 0) > 0
  return hasRules ? { path, before, after } : undefined
}
