/** The open and the baking changes that meet a change. They are found by its paths, not by looking at all of them. */
import type { Hex16, Path } from '../../approval/index.js'
import type { Steps } from '../../base/steps.js'
import { weightOfEdit, type BakingChange, type OpenChange } from '../../risk/index.js'
import type { ReadContext } from '../apply-context.js'
import { isOpen } from '../state/change-index.js'
import { contentAfter, lastWriter, valueIn } from '../state/config-tree.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { pastMax } from './past-changes.js'

/** Open changes of each kind: those on the same paths, the latest, and those that are waited for. */
const openMax = 100
/** Detached values of another open change; a larger one is seen when it is checked itself. */
const openBytesMax = 32 * 1024
/** The weight of the edits of all open changes. Beyond it, each comes with one edit: that is enough to report it. */
const openWeightMax = 1_000_000

/** Where a change writes. */
export class Footprint {
  readonly paths: ReadonlySet<Path>
  readonly above: ReadonlySet<Path>

  constructor(paths: readonly Path[]) {
    this.paths = new Set(paths)
    this.above = new Set(paths.flatMap(ancestorsOf))
  }

  /** Whether it is one of the paths, or above or below one. */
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

/** Those that meet the change, with the edits that do, and those that it waits for. In the order of opening. */
export function* openBeside(
  context: ReadContext,
  own: Pick<OpenChange, 'changeId' | 'dependsOn' | 'edits'>,
  footprint: Footprint,
): Steps<readonly OpenChange[]> {
  const { state, reader } = context
  const rows = new Map<Hex16, ChangeRow>()
  const openRow = (id: Hex16): ChangeRow | undefined => {
    const row = id === own.changeId ? undefined : state.changes.get(id)
    return row !== undefined && isOpen(row) ? row : undefined
  }
  // A set is walked in the order of insertion, also through what is added on the way.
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
  const found: OpenChange[] = []
  let left = openWeightMax
  for (const row of [...rows.values()].sort((a, b) => b.openedIndex - a.openedIndex)) {
    // The reader keeps what it decodes, so it is asked only about a row that is still the current one.
    if (openRow(row.changeId)?.revision !== row.revision) continue
    const change = yield* readOpen(context, row, { footprint, before, room: left })
    if (change === undefined) continue
    for (const edit of change.edits) left -= weightOfEdit(edit)
    found.push(change)
  }
  return found.reverse()
}

/** The index knows who writes the same paths and those above. Who writes below is looked for among the latest. */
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

interface Reading {
  readonly footprint: Footprint
  /** Values that were read already. */
  readonly before: ReadonlyMap<Path, OpenChange['edits'][number]['before']>
  readonly room: number
}

function* readOpen(
  { state, reader }: ReadContext,
  row: ChangeRow,
  { footprint, before, room }: Reading,
): Steps<OpenChange | undefined> {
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
    const stands = before.has(path) ? before.get(path) : valueIn(state.entries.get(path)?.content)
    edits.push({ path, before: stands, after: valueIn(contentAfter(op, parts)) })
    yield 0
  }
  return { changeId, title, edits, dependsOn }
}

/** Those that last wrote a path that meets the change and are still watched, with these paths. */
export function* bakingBeside(state: State, footprint: Footprint): Steps<readonly BakingChange[]> {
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
    const { until } = bake
    if (until !== undefined && state.logTime >= until) continue
    const paths: Path[] = []
    for (const path of change.paths.filter(footprint.meets)) {
      if (lastWriter(state, path) === changeId) paths.push(path)
      yield 0
    }
    if (paths.length > 0)
      baking.push({ changeId, title, paths, ...(until !== undefined && { until }) })
  }
  return baking
}
