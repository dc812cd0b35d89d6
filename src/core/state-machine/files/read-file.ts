/** Reads the values of one file from the state, as they will be after some writes. */
import { isLayoutPath } from '../../approval/layout-path.js'
import { layoutPathsOver } from '../../approval/layouts/place.js'
import type { StoredFile } from '../../approval/schemas/file-tree.js'
import type { Work } from '../../approval/schemas/work.js'
import type { Path } from '../../approval/types.js'
import type { Steps } from '../../../base/steps.js'
import type { Json } from '../../signing/json.js'
import type { EntryContent } from '../events.js'
import { valueIn, contentAt } from '../state/config-tree.js'
import type { State } from '../state/state.js'

export interface ChangedFilesReading {
  readonly state: State
  readonly work: Work
  readonly willRead: (path: string) => void
  /** The stored values that must have no influence on the result. */
  readonly isHidden: (path: Path) => boolean
}

/** New contents by their paths. Undefined is a deletion. */
export type WrittenFile = ReadonlyMap<Path, EntryContent | undefined>

/** The revisions that some readers have in place of the latest ones. 0 means that they have no value. */
export type Revisions = ReadonlyMap<Path, number>

export interface ReadFile extends StoredFile {
  /** False if a name in it may be restricted, or is in a detached value, and so must not get into the log. */
  readonly showsNames: boolean
}

/** Reading a row takes about as long as this many steps of validation. */
const stepsPerPath = 12

/** The file is incomplete if the work runs out. */
export function* readFile(
  { state, work, willRead, isHidden }: ChangedFilesReading,
  at: string,
  written: WrittenFile,
  revisions: Revisions,
): Steps<ReadFile> {
  const base = at.replace(/\/$/, '')
  const prefix = `${base}/`
  const around = [...layoutPathsOver(at), ...(base === at ? [at] : [])]
  for (const path of [base, ...around]) willRead(path)
  const others = [...written.keys(), ...revisions.keys()]
  const values = new Map<Path, Json | undefined>()
  let showsNames = true
  const groups = [
    around,
    others.filter((path) => path.startsWith(prefix)),
    pathsFrom(state, prefix),
  ]
  for (const paths of groups) {
    for (const path of paths) {
      if (work.left < 0) break
      if (values.has(path)) continue
      const revision = revisions.get(path)
      if (!written.has(path) && isHidden(path)) {
        if (revision === undefined ? !state.entries.has(path) : revision === 0) continue
        values.set(path, undefined)
        showsNames &&= isLayoutPath(path)
        work.left -= stepsPerPath
        yield 0
        continue
      }
      const content = written.has(path)
        ? written.get(path)
        : revision === undefined
          ? state.entries.get(path)?.content
          : contentAt(state, path, revision)
      if (content === undefined) continue
      const value = valueIn(content)
      showsNames &&= isLayoutPath(path) || content.kind !== 'detached'
      values.set(path, value)
      work.left -= stepsPerPath + stepsToRead(value)
      yield content.kind === 'detached' ? content.size : 0
    }
  }
  return { at, values, isBlind: isHidden, showsNames }
}

function stepsToRead(value: Json | undefined): number {
  if (typeof value === 'string') return 1 + (value.length >>> 5)
  if (typeof value !== 'object' || value === null) return 1
  let steps = 1
  for (const [name, member] of Object.entries<Json>(value as Record<string, Json>))
    steps += (name.length >>> 5) + stepsToRead(member)
  return steps
}

const pathsPerScan = 64

/** Yields the paths that begin with `start`. The state may change between two of them. */
export function* pathsFrom({ writeIndex }: State, start: string): Iterable<Path> {
  for (let from = start; ;) {
    const some: Path[] = []
    for (const path of writeIndex.paths(start, from)) if (some.push(path) === pathsPerScan) break
    yield* some
    if (some.length < pathsPerScan) return
    from = `${some.at(-1) ?? ''}\0`
  }
}
