/** Finds what only the history can tell about a name that two prefixes of a service have had. */
import { isAtOrBelow, type Path } from '../../../../core/approval/index.js'
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import { firstFew } from '../../../../base/wording.js'
import type { ChangeScene } from '../../../../domain/queries/index.js'
import { canonicalText } from '../../../../core/signing/index.js'
import type { EntryContent } from '../../../../core/state-machine/index.js'
import type { FaultCause, Takeover } from './faults.js'
import type { StoredContents } from './stored-values.js'

/** Deleting the value that replicas hold back only ends a clash. Deleting the other one replaces what runs. */
export function* rateTakeovers(
  scene: ChangeScene,
  causes: readonly FaultCause[],
): Steps<readonly FaultCause[]> {
  const rated: FaultCause[] = []
  for (const { takeover, ...cause } of causes) {
    const isHigh = takeover !== undefined && (yield* paced(() => isHeirHeldBack(scene, takeover)))
    rated.push(isHigh ? { ...cause, certainty: 'name', why: takeover.why } : cause)
    yield 0
  }
  return rated
}

const textOf = (content: EntryContent | undefined): string | undefined =>
  content === undefined || content.kind === 'sealed' ? undefined : canonicalText(content.value)

/** Like a replica (replica/decision/hold-back/search.ts), it leaves out the newest writes until one path is unset or both are copies. */
function isHeirHeldBack(scene: ChangeScene, { path, heir, values }: Takeover): boolean {
  const deleted = [...scene.lastingWrites(path)]
  const kept = [...scene.lastingWrites(heir)]
  const latest = textOf(kept[0]?.content)
  for (;;) {
    const [one] = deleted
    const [other] = kept
    if (other?.content === undefined) return true
    if (one?.content === undefined) return false
    const text = values === 'comparable' ? textOf(one.content) : undefined
    if (text !== undefined && text === textOf(other.content)) return text !== latest
    if (one.revision > other.revision) deleted.shift()
    // Two secrets may have been copies until this write.
    else if (values === 'secret') return true
    else kept.shift()
  }
}

/** Finds the values that a rollback deletes although the service has given up its other copy of them since. */
export function* findLastCopies(
  scene: ChangeScene,
  places: readonly string[],
  { lost, after }: { readonly lost: readonly Path[]; readonly after: StoredContents },
  sees: (path: Path) => boolean,
): Steps<readonly FaultCause[]> {
  const known = new Set<string>()
  const hidden = new Set<string>()
  for (const path of lost.filter(sees)) {
    yield 0
    const name = path.slice(places.find((place) => isAtOrBelow(path, place))?.length)
    const twins = places.map((place) => place + name).filter((twin) => twin !== path)
    if (twins.some((twin) => sees(twin) && after.has(twin))) continue
    const isGivenUp = (twin: Path): boolean => {
      const [last] = scene.lastingWrites(twin)
      return last !== undefined && last.revision > (scene.lastingWrites(path)[0]?.revision ?? 0)
    }
    if (yield* paced(() => twins.filter(sees).some(isGivenUp))) known.add(name)
    else if (!twins.every(sees)) hidden.add(name)
  }
  const causeOf = (
    names: ReadonlySet<string>,
    certainty: 'likely' | 'name-note',
    reason: string,
  ): readonly FaultCause[] => {
    const why = `It would lose ${firstFew([...names], 3)}${reason}.`
    const advice = 'First roll back the change that deleted that copy, or set the copy again.'
    return names.size === 0 ? [] : [{ certainty, why, advice }]
  }
  return [
    ...causeOf(known, 'likely', ', because its other copy has been deleted since'),
    ...causeOf(hidden, 'name-note', ' if it had a restricted copy that has been deleted since'),
  ]
}
