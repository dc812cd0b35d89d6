/** Remembers which write each path of a folder has, so that a question reads only the folders that have changed. */
import {
  isLayoutPath,
  type Delivery,
  type Path,
  type Revision,
} from '../../../core/approval/index.js'
import { filterInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import { sharedSteps, type Steps } from '../../../base/steps.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { deliveryAt } from '../../../core/state-machine/stages/rollout.js'
import { hasEnded } from '../../../core/state-machine/state/change-index.js'
import { writeOfRowId, writeRowId } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import type { ReadFilter } from '../access/read-filter.js'
import { touchesOf, type TouchMark } from '../values/touches.js'
import { rememberedPathsMax } from './limits.js'
import { readsCovering } from '../../../base/prefixes.js'
import type { ServiceUpdate } from './types.js'

/** Paths that one activation has written or deleted. */
export interface WrittenFolder extends ServiceUpdate {
  readonly revision: Revision
  readonly paths: readonly Path[]
  /** Absent if all readers got them at once. */
  readonly delivery?: Delivery
}

/** The last write of each path under one read. It is the same object until one of them changes. */
export type FleetFolder = readonly WrittenFolder[]

interface Remembered {
  readonly read: () => Steps<FleetFolder>
  paths: number
}

interface Memory {
  readonly folders: Map<string, Remembered>
  mark: TouchMark
  paths: number
}

const memories = new WeakMap<State, Memory>()
const idsInStep = 128
/** An entry of the memory takes about as much room as this many paths, even if its folder is empty. */
const pathsPerEntry = 10

/** The folders as one caller may see them, during one question. */
export class Folders {
  readonly current: () => ReadContext
  readonly access: ReadFilter
  readonly #visible = new Map<string, FleetFolder>()

  constructor(current: () => ReadContext, access: ReadFilter) {
    this.current = current
    this.access = access
  }

  *visible(read: string): Steps<FleetFolder> {
    const known = this.#visible.get(read)
    if (known !== undefined) return known
    const whole = this.access.mayWatch(read) ? yield* this.unfiltered(read) : []
    const folder = this.access.seesAllOf(read) ? whole : yield* this.#filter(whole)
    this.#visible.set(read, folder)
    return folder
  }

  unfiltered(read: string): Steps<FleetFolder> {
    const memory = memoryOf(this.current().state)
    return (memory.folders.get(read) ?? remember(this.current, memory, read)).read()
  }

  /** A layout may differ only in names that the caller may not read. */
  *#filter(folder: FleetFolder): Steps<FleetFolder> {
    const isVisible = (path: Path): boolean => !isLayoutPath(path) && this.access.sees(path)
    const kept: WrittenFolder[] = []
    for (const written of folder) {
      const paths = yield* filterInSteps(written.paths, isVisible)
      if (paths.length > 0) kept.push({ ...written, paths })
      yield 0
    }
    return kept
  }
}

/** Forgets the folders in which something has happened since the last call. */
function memoryOf(state: State): Memory {
  const known = memories.get(state)
  const { mark, names } = touchesOf(state).since(known?.mark)
  if (known === undefined || names === null || known.paths > rememberedPathsMax) {
    const memory = { folders: new Map<string, Remembered>(), mark, paths: 0 }
    memories.set(state, memory)
    return memory
  }
  known.mark = mark
  for (const read of [...new Set(names)].flatMap(readsCovering)) {
    known.paths -= known.folders.get(read)?.paths ?? 0
    known.folders.delete(read)
  }
  return known
}

function remember(current: () => ReadContext, memory: Memory, read: string): Remembered {
  const remembered: Remembered = {
    paths: 0,
    read: sharedSteps(function* () {
      const revisions = yield* lastRevisionsFrom(current, read.endsWith('/') ? read : `${read}@`)
      remembered.paths = revisions.size + pathsPerEntry
      if (memory.folders.get(read) === remembered) memory.paths += remembered.paths
      return yield* groupWrites(current, revisions)
    }),
  }
  memory.folders.set(read, remembered)
  return remembered
}

/** Returns the last revision of each path whose writes have ids that begin with `start`. */
export function* lastRevisionsFrom(
  current: () => ReadContext,
  start: string,
): Steps<ReadonlyMap<Path, Revision>> {
  const revisions = new Map<Path, Revision>()
  for (let from: string | null = start; from !== null; yield 0) {
    const { writes, writeIndex } = current().state
    const ids: Iterable<string> = writes.idsFrom(start, from)
    let scanned = 0
    from = null
    for (const id of ids) {
      const { path, modRevision } = writeOfRowId(id)
      revisions.set(path, modRevision)
      if (++scanned < idsInStep) continue
      // The next step skips the other writes of this path, however many there are.
      const last = writeIndex.lastRevision(path) ?? modRevision
      revisions.set(path, last)
      from = writeRowId(path, last + 1)
      break
    }
  }
  return revisions
}

/** Groups the given write of each path by its activation. One entry of the log may hold several of those. */
export function* groupWrites(
  current: () => ReadContext,
  revisions: ReadonlyMap<Path, Revision>,
): Steps<FleetFolder> {
  const groups: WrittenFolder[] = []
  const byRevision = yield* groupInSteps(revisions.keys(), (path) => revisions.get(path) ?? 0)
  for (const [revision, paths] of byRevision) {
    const left = new Set(paths)
    for (const first of left) {
      const { state } = current()
      const changeId = state.writes.get(writeRowId(first, revision))?.changeId ?? ''
      const change = state.changes.get(changeId)
      const own = new Set([first, ...(change?.paths ?? left)])
      const taken = [...left].filter((path) => own.has(path))
      for (const path of taken) left.delete(path)
      groups.push({ revision, paths: taken, changeId, ...originOf(state, changeId, revision) })
      yield 0
    }
  }
  return groups
}

export function originOf(
  state: State,
  changeId: string,
  revision: Revision,
): Pick<WrittenFolder, 'title' | 'of' | 'delivery'> {
  const change = state.changes.get(changeId)
  if (change === undefined) return { title: '', of: 'change' }
  const { title, rollout, takenBack: rollbackId = '' } = change
  if (Number.parseInt(rollbackId, 10) === revision) {
    return { title, of: hasEnded(change) ? 'end' : 'rollback' }
  }
  const staged = rollout?.moves[0]?.index === revision ? state.activationOf(change) : undefined
  return { title, of: 'change', ...(staged && { delivery: deliveryAt(staged, change) }) }
}
