/**
 * Chooses the changes that splits.ts examines. Examining further ones alters no result, so either of the two searches
 * here will do, and nodes may differ in which they use.
 */
import { layoutPathOf, positionsPrefixOf } from '../../approval/layout-path.js'
import { changesRedactedBy, isChangePath } from '../../approval/redaction.js'
import type { Glob, Hex16, Path, Revision } from '../../approval/types.js'
import { mapInSteps, type Steps } from '../../../base/steps.js'
import type { Activation } from '../events.js'
import { revisionOutside } from '../state/config-tree.js'
import { activationRowId } from '../state/records.js'
import type { State } from '../state/state.js'

/** Places with a longer history are not searched by it, because most of it is no longer needed. */
const revisionsMax = 2000

/** Returns the changes up to this index that may still be needed, and whose receipts may show a path of these globs. */
export function* findCandidates(
  state: State,
  globs: readonly Glob[],
  index: Revision,
): Steps<Iterable<Hex16>> {
  return (yield* findShowing(state, globs)) ?? (yield* findLive(state, index))
}

/**
 * A receipt shows its own change, and may show earlier writers of that change's paths. So it takes two rounds: the
 * changes that show one of the globs themselves, and then all writers of their paths.
 */
function* findShowing(state: State, globs: readonly Glob[]): Steps<Set<Hex16> | undefined> {
  const places = globs.filter((glob) => !isChangePath(glob)).map(fixedPartOf)
  const direct = yield* findWriters(state, pathsShowing(state, new Set(places)))
  if (direct === undefined) return undefined
  const redacted = changesRedactedBy({ paths: globs.filter(isChangePath) })
  const paths = new Set<Path>()
  for (const changeId of [...direct, ...redacted]) {
    for (const path of state.changes.get(changeId)?.paths ?? []) paths.add(path)
    yield 0
  }
  return yield* findWriters(state, paths)
}

/** Returns the segments before the first star. Those of `/**` are the empty text. */
const fixedPartOf = (glob: Glob): string => glob.replace(/\/[^/]*\*.*/, '')

/** Yields the paths at or under these places, and the layouts that may name them. */
function* pathsShowing({ writeIndex }: State, places: ReadonlySet<string>): Generator<Path> {
  const folders = new Set<string>()
  for (const place of places) {
    if (place !== '') yield place
    yield* writeIndex.writtenBelow(place)
    for (const { index } of place.matchAll(/\//g)) folders.add(place.slice(0, index))
  }
  for (const folder of folders) {
    yield layoutPathOf(`${folder}/`)
    yield* writeIndex.writtenBelow(positionsPrefixOf(folder).slice(0, -1))
  }
}

/** Returns undefined if there are too many. */
function* findWriters(state: State, paths: Iterable<Path>): Steps<Set<Hex16> | undefined> {
  const revisions = new Set<Revision>()
  for (const path of paths) {
    for (const revision of state.writeIndex.revisionsBefore(path))
      if (revisions.add(revision).size > revisionsMax) return undefined
    yield 0
  }
  return yield* changesAt(state, revisions)
}

/** Returns the changes that readers may still get, or that may be undone. */
function* findLive(state: State, index: Revision): Steps<Iterable<Hex16>> {
  const { writeIndex, stageIndex, changeIndex } = state
  const unfinished = [
    ...stageIndex.rollingOut,
    ...changeIndex.underReview,
    ...changeIndex.temporary,
  ]
  const revisions = new Set(stagedWrites(state).map((write) => revisionOutside(state, write)))
  yield* mapInSteps(writeIndex.writtenBelow(''), (path) => {
    // The state may move on between the steps, and the next scan takes what comes later.
    revisions.add(writeIndex.revisionBefore(path, index + 1) ?? 0)
  })
  return new Set([...(yield* changesAt(state, revisions)), ...unfinished])
}

function* changesAt({ activations }: State, revisions: Iterable<Revision>): Steps<Set<Hex16>> {
  const changeIds = yield* mapInSteps(revisions, (revision) =>
    activations
      .firstIds(activationRowId(revision, 0).replace(/@.*/, '@'))
      .flatMap((id) => activations.get(id)?.changeId ?? []),
  )
  return new Set(changeIds.flat())
}

export const stagedWrites = (state: State): Activation['written'] =>
  [...state.stageIndex.rollingOut].flatMap(
    (changeId) => state.activationOf(state.changes.get(changeId))?.written ?? [],
  )
