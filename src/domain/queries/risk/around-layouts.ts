/** Reads the layouts over a change and the settings that they may move, for the change and for its rollback plan. */
import { isLayoutPath, type Path } from '../../../core/approval/index.js'
import type { Steps } from '../../../base/steps.js'
import { knownValueOf, readAround, type LayoutQuestion } from '../../layouts/index.js'
import { weightOf, type RiskEdit, type Subject } from '../../risk/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { State } from '../../../core/state-machine/state/state.js'
import type { ReadFilter } from '../access/read-filter.js'
import { first } from './surroundings.js'

/** The values go to the thread of the analysis in one piece. */
const weightMax = 2_000_000

/** A restricted value is not read, because a mark for one text would confirm a guess at it. */
export function* aroundLayouts(
  state: State,
  edits: readonly RiskEdit[],
  planned: readonly RiskEdit[],
  filter: ReadFilter,
): Steps<Pick<Subject, 'around'>> {
  const around = { values: new Map<Path, Json>(), isPartial: false }
  let weight = 0
  const written = new Map(edits.map(({ path, after }) => [path, after]))
  const fired = planned.map((edit) => ({ ...edit, before: written.get(edit.path) }))
  for (const asking of [readAround(edits), readAround(fired, edits)]) {
    let step = asking.next()
    while (step.done !== true) step = asking.next(yield* answer(step.value))
    around.isPartial ||= step.value.isPartial
  }
  return [...around.values.keys(), ...written.keys()].some(isLayoutPath) ? { around } : {}

  function* answer(question: LayoutQuestion): Steps<ReadonlyMap<Path, Json>> {
    const paths =
      'paths' in question
        ? question.paths
        : [...first(question.limit, state.writeIndex.paths(question.prefix))]
    const found = new Map<Path, Json>()
    for (const path of paths) {
      yield 0
      // The index is in memory, and most of the layouts that are asked for have never existed.
      if (state.writeIndex.lastRevision(path) === undefined) continue
      const isLeftOut = weight > weightMax || !filter.sees(path)
      around.isPartial ||= isLeftOut
      const content = isLeftOut ? undefined : state.entries.get(path)?.content
      if (content === undefined) continue
      const value = filter.value(path, knownValueOf(content)) ?? null
      found.set(path, value)
      around.values.set(path, value)
      weight += weightOf(value)
    }
    return found
  }
}
