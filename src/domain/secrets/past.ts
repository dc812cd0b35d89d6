/** The history, as one reader may see it. It is read in small steps, because it can be long. */
import type { Hex16, Path, Revision } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { Steps } from '../../base/steps.js'
import { openContent, type OpenedRevision } from '../changes/index.js'
import type { EntryView, HistoryView, MachineReads, RevisionView } from '../queries/index.js'

/** Returns the state of the current step. */
export type Past = () => Pick<
  MachineReads,
  | 'get'
  | 'paths'
  | 'history'
  | 'scanChanges'
  | 'pathsOf'
  | 'revisions'
  | 'sealedPaths'
  | 'sealedNamesakes'
  | 'writtenTwins'
>

export interface ChangeAtPaths {
  readonly changeId: Hex16
  readonly paths: readonly Path[]
}

/** Returns some changes, newest first, and the `before` of the next ones or null. */
export function scanPast(
  now: Past,
  before: Revision | undefined,
): { readonly changes: readonly ChangeAtPaths[]; readonly next: Revision | null } {
  const { found, next } = now().scanChanges({
    limit: Infinity,
    ...(before !== undefined && { before }),
  })
  const changes = found.map(({ changeId, paths }) => ({
    changeId,
    paths: paths ?? now().pathsOf(changeId),
  }))
  return { changes, next }
}

export type PastRevision = Pick<RevisionView, 'author' | 'at' | 'index'> &
  Pick<OpenedRevision, 'body' | 'values' | 'rationale'>

/** Empty for a change that is unknown or hidden. */
export function* readRevisions(now: Past, changeId: Hex16): Steps<readonly PastRevision[]> {
  const opened: PastRevision[] = []
  for (const { author, at, index, envelope, detached } of now().revisions(changeId)) {
    opened.push({ author, at, index, ...openContent(envelope, detached) })
    yield 0
  }
  return opened
}

/** Newest first. Undefined if the path is restricted. */
export function* readWrites(now: Past, path: Path): Steps<readonly HistoryView[] | undefined> {
  const writes: HistoryView[] = []
  try {
    for (let before = Number.MAX_SAFE_INTEGER; ; yield 0) {
      const [write] = now().history(path, { limit: 1, before })
      if (write === undefined) return writes
      writes.push(write)
      before = write.modRevision
    }
  } catch (thrown) {
    if (isRestricted(thrown)) return undefined
    throw thrown
  }
}

const isRestricted = (thrown: unknown): boolean =>
  thrown instanceof CountersignError && ['NOT_A_READER', 'TOKEN_NEEDED'].includes(thrown.code)

/** Returns what `pick` makes of the latest write of each path, also if that has not reached all replicas. */
export function* pickEntries<T>(
  now: Past,
  prefix: string,
  pick: (entry: EntryView) => T | undefined,
): Steps<readonly T[]> {
  const picked: T[] = []
  for (let page: { limit: number; after?: Path } = { limit: 256 }; ; yield 0) {
    const { paths, next } = now().paths(prefix, page, 'tree')
    for (const path of paths) {
      const entry = now().get(path, 'tree')
      const item = entry && pick(entry)
      if (item !== undefined) picked.push(item)
      yield 0
    }
    if (next === null) return picked
    page = { ...page, after: next }
  }
}
