/** Finds the open changes, and those still in their bake time, that overlap a change. They are looked up by path. */
import { isOpen, type Hex16, type Path } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import type { Steps } from '../../../base/steps.js'
import { isSame, weightOfEdit, type BakingChange, type OpenRiskChange } from '../../risk/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { contentAfter, lastWriter, valueIn } from '../../../core/state-machine/state/config-tree.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { pastMax } from './past-changes.js'

/** The limit for each kind of open change: those on the same paths, the latest ones, and dependencies. */
const openMax = 100
/**
 * The limit on another open change's detached values. A larger change is skipped, and the overlap shows when it is
 * analysed itself.
 */
const openBytesMax = 32 * 1024
/** The total weight (approximate bytes) of the open changes' edits. Beyond it, each change gets only one edit. */
const openWeightMax = 1_000_000

/** The paths that a change writes, and their ancestors. */
export class Footprint {
  readonly paths: ReadonlySet<Path>
  readonly above: ReadonlySet<Path>

  constructor(paths: readonly Path[]) {
    this.paths = new Set(paths)
    this.above = new Set(paths.flatMap(ancestorsOf))
  }

  /** Reports whether the path is one of the paths, or above or below one. */
  readonly meets = (path: Path): boolean =>
    this.paths.has(path) ||
    this.above.has(path) ||
    ancestorsOf(path).some((ancestor) => this.paths.has(ancestor))
}

function ancestorsOf(path: Path): readonly Path[] {
  const found: Path[] = []
  for (let at = path.indexOf('/', 1); at > 0; at = path.indexOf('/', at + 1)) {
    found.push(path.slice(0, at))
  }
  return found
}

/** Returns the overlapping open changes with those edits, and this change's dependencies, in order of opening. */
export function* overlappingOpen(
  context: ReadContext,
  own: Pick<OpenRiskChange, 'changeId' | 'dependsOn' | 'edits'>,
  footprint: Footprint,
): Steps<readonly OpenRiskChange[]> {
  const { state, reader } = context
  const rows = new Map<Hex16, ChangeRow>()
  const openRow = (id: Hex16): ChangeRow | undefined => {
    const row = id === own.changeId ? undefined : state.changes.get(id)
    return row !== undefined && isOpen(row) ? row : undefined
  }
  // Iterating a Set also visits the items added during the loop.
  const awaited = new Set(own.dependsOn)
  for (const id of awaited) {
    const row = openRow(id)
    if (row !== undefined && rows.size < openMax) {
      rows.set(id, row)
      for (const further of reader.body(row).dependsOn ?? []) awaited.add(further)
    }
    yield 0
  }
  for (const id of yield* candidates(state, footprint)) {
    const row = openRow(id)
    if (row?.paths.some(footprint.meets) === true) rows.set(id, row)
    yield 0
  }
  const before = new Map(own.edits.map((edit) => [edit.path, edit.before]))
  const written = new Map(own.edits.map((edit) => [edit.path, edit.after]))
  const found: OpenRiskChange[] = []
  let left = openWeightMax
  for (const row of [...rows.values()].sort((a, b) => b.openedIndex - a.openedIndex)) {
    // The reader caches what it decodes, so it must only be given a row that is still current.
    if (openRow(row.changeId)?.revision !== row.revision) continue
    const change = yield* readOpen(context, row, { footprint, before, room: left })
    if (change === undefined) continue
    // It does not matter which of two equal changes takes effect, as for a hotfix and the change that it copies.
    const isCopy =
      !awaited.has(row.changeId) &&
      [row.paths, change.edits, own.edits].every(({ length }) => length === footprint.paths.size) &&
      change.edits.every(({ path, after }) => written.has(path) && isSame(after, written.get(path)))
    if (isCopy) continue
    for (const edit of change.edits) left -= weightOfEdit(edit)
    found.push(change)
  }
  return found.reverse()
}

/** The index finds changes to the same paths and their ancestors. For descendants, recent changes are scanned. */
function* candidates(state: State, { paths, above }: Footprint): Steps<ReadonlySet<Hex16>> {
  const ids = new Set<Hex16>()
  for (const path of [...paths, ...above]) {
    for (const id of state.changeIndex.openOn([path])) if (ids.size < openMax) ids.add(id)
    yield 0
  }
  let looked = 0
  for (const [, { changeId }] of state.changeList.inOrder('moving')) {
    if (state.changeIndex.open.has(changeId)) {
      ids.add(changeId)
      if (++looked > openMax) break
    }
    yield 0
  }
  return ids
}

interface ReadBudget {
  readonly footprint: Footprint
  /** Current values that were already read. */
  readonly before: ReadonlyMap<Path, OpenRiskChange['edits'][number]['before']>
  readonly room: number
}

function* readOpen(
  { state, reader }: ReadContext,
  row: ChangeRow,
  { footprint, before, room }: ReadBudget,
): Steps<OpenRiskChange | undefined> {
  const { changeId, title, revision } = row
  const { detached } = reader.revision(changeId, revision)
  const bytes = detached.reduce((sum, part) => sum + part.length, 0)
  const change = bytes > openBytesMax ? null : { ...reader.body(row), parts: reader.parts(row) }
  yield bytes
  if (change === null) return undefined
  const { ops, dependsOn = [], parts } = change
  const meeting = ops.filter((op) => !('sealed' in op) && footprint.meets(op.path))
  const same = meeting.filter(({ path }) => footprint.paths.has(path))
  const edits = []
  for (const op of room > 0 ? meeting : [...same, ...meeting].slice(0, 1)) {
    const { path } = op
    const current = before.has(path) ? before.get(path) : valueIn(state.entries.get(path)?.content)
    edits.push({ path, before: current, after: valueIn(contentAfter(op, parts)) })
    yield 0
  }
  return { changeId, title, edits, dependsOn }
}

/** Returns the baking changes that last wrote an overlapping path, with those paths. */
export function* overlappingBaking(
  state: State,
  footprint: Footprint,
): Steps<readonly BakingChange[]> {
  const { writeIndex } = state
  const ids = new Set<Hex16 | undefined>()
  let isWrittenBelow = false
  for (const path of footprint.paths) {
    ids.add(lastWriter(state, path))
    isWrittenBelow ||= writeIndex.isWrittenBelow(path)
    yield 0
  }
  for (const path of footprint.above) {
    ids.add(lastWriter(state, path))
    yield 0
  }
  for (const id of isWrittenBelow ? writeIndex.latestActivations(pastMax) : []) {
    ids.add(state.activations.get(id)?.changeId)
    yield 0
  }
  const baking: BakingChange[] = []
  for (const id of ids) {
    const change = id ? state.changes.get(id) : undefined
    yield 0
    if (change?.bake === undefined) continue
    const { changeId, title, bake } = change
    const { until, overlap } = bake
    if (until !== undefined && state.logTime >= until) continue
    const paths: Path[] = []
    for (const path of change.paths.filter(footprint.meets)) {
      if (lastWriter(state, path) === changeId) paths.push(path)
      yield 0
    }
    if (paths.length > 0) {
      baking.push({ changeId, title, paths, ...definedFields({ until, overlap }) })
    }
  }
  return baking
}
