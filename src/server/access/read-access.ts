/** A node or an edge cache as one reader may see it. Handlers get only this view, so none can bypass the checks. */
import {
  restoreId,
  restoreProofId,
  decodeBody,
  featureLevelMax,
  requiredPromotions,
  globMatchesSegments,
  globsOverlap,
  isSystemPath,
  splitPath,
  parsedGlobs,
  parseGlob,
  type Group,
  type Id,
  type ParsedGlob,
  type Path,
  type Person,
  type Readers,
} from '../../approval/index.js'
import { decodeReceiptFile } from '../../audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import type {
  ConfigPort,
  ConfigReads,
  EntryReads,
  NodePort,
  WatchBatch,
  WatchRequest,
  WatchSubscription,
} from '../../node/ports/index.js'
import { pathsInLineage } from '../../audit/receipt/index.js'
import type { ChangeView } from '../../queries/index.js'
import type { Command } from '../../state-machine/index.js'
import { readWhenDue } from '../reading/index.js'
import { refusedBecause, type Documents, type NotCounted, type ReaderIdentity } from './callers.js'

export interface ReaderPort extends ConfigPort {
  /** Throws if this reader may not currently read a path that the change wrote. */
  admitChange(changeId: string): void
  /** `ended` is called if the reader's key or person is deactivated during the watch. No more batches follow. */
  watch(
    request: WatchRequest,
    next: (batch: WatchBatch) => void,
    ended?: (error: CountersignError) => void,
  ): WatchSubscription
}

export function configFor(port: ConfigPort, reader: ReaderIdentity): ReaderPort {
  const permissions = () => permissionsOf(port.present, reader)
  const admitChange = (changeId: string): void => {
    const seen = permissions()
    if (!seen.seesAll) seen.admitChange(changeId, port.present.pathsOf(changeId))
  }
  return {
    present: port.present,
    get audit() {
      return port.audit
    },
    status: () => port.status(),
    read: (consistency, query) =>
      readWhenDue(port, consistency, (reads: EntryReads) =>
        query(entriesFor(reads, permissions())),
      ),
    watch(request, next, ended = () => undefined) {
      permissions().admit(rootOf(request.prefix))
      return port.watch(request, (batch) => {
        // End the watch. If it continued anonymously, the restricted paths would appear to have stopped changing.
        const problem = reader.person === null ? null : reader.notCounted()
        if (problem !== null) {
          ended(refusedBecause(problem))
          return
        }
        const { seesAll, sees } = permissions()
        if (seesAll) {
          next(batch)
          return
        }
        const written = batch.written.filter(({ path }) => sees(path))
        // Pass on the same object if possible, because a shared batch is encoded once for all watchers.
        if (written.length === batch.written.length) next(batch)
        else if (written.length > 0) next({ ...batch, written })
      })
    },
    async receipt(changeId, options) {
      const receipt = await port.receipt(changeId, options)
      // A receipt contains every value that the change wrote. For a restore the file is a proof of restored values
      // instead, so the paths in that proof are checked.
      const restored =
        changeId === restoreId || changeId === restoreProofId ? restoredPaths(receipt) : null
      if (restored === null) admitChange(changeId)
      else permissions().admitChange(changeId, restored)
      // A rollback's receipt also contains, in full, the earlier changes that wrote the restored values.
      const seen = permissions()
      if (!seen.seesAll) seen.admitChange(changeId, pathsInLineage(receipt))
      return receipt
    },
    admitChange,
  }
}

/** Returns the paths in a proof of restored state, or null if the file is no such proof. */
function restoredPaths(receipt: Uint8Array): readonly Path[] | null {
  const file = decodeReceiptFile(receipt)
  if (file.kind === 'refused' || file.value.kind !== 'stood') return null
  return Object.keys(file.value.stood.records).map((key) => key.slice(key.indexOf('/') + 1))
}

/** The read-only part of a node. Signed messages bypass it, because their signatures authorize them. */
export interface NodeReads extends Omit<
  NodePort,
  'submit' | 'refuseClients' | 'onApplied' | 'onLatency'
> {
  /** Returns a test for the prefixes and paths of a watch under which this reader may read every value. */
  seesAllOf(): (prefix: string) => boolean
}

export function nodeFor(node: NodePort, reader: ReaderIdentity): NodeReads {
  const config = configFor(node, reader)
  return {
    present: node.present,
    watch: (request, next) => config.watch(request, next),
    receipt: (changeId, options) => config.receipt(changeId, options),
    get audit() {
      return node.audit
    },
    status: () => node.status(),
    leaderSilent: (clientAddress) => node.leaderSilent(clientAddress),
    read: (consistency, query) =>
      readWhenDue(node, consistency, (reads: ConfigReads) =>
        query(readsFor(reads, permissionsOf(node.present, reader))),
      ),
    seesAllOf() {
      const { seesAll, sees, seesAllBelow } = permissionsOf(node.present, reader)
      return (prefix) =>
        seesAll || (prefix.endsWith('/') ? seesAllBelow(rootOf(prefix)[0] ?? '/') : sees(prefix))
    },
    // A risk report quotes values at other paths, so only unrestricted readers get one.
    previewRisk: (command) =>
      permissionsOf(node.present, reader).seesAll
        ? node.previewRisk(command)
        : Promise.resolve(null),
  }
}

function entriesFor(reads: EntryReads, permissions: ReadPermissions): EntryReads {
  if (permissions.seesAll) return reads
  return {
    get(path, viewer) {
      permissions.admit([path])
      return reads.get(path, viewer)
    },
    paths(prefix, page, viewer) {
      permissions.admit(rootOf(prefix))
      // `next` may name a restricted path. That is safe: it is an internal cursor and never part of a response.
      const { paths, next } = reads.paths(prefix, page, viewer)
      return { paths: paths.filter(permissions.sees), next }
    },
    touched(since) {
      const { mark, names } = reads.touched(since)
      return {
        mark,
        names: names?.filter((name) => !name.startsWith('/') || permissions.sees(name)) ?? null,
      }
    },
    history(path, page) {
      permissions.admit([path])
      return reads.history(path, page)
    },
  }
}

/**
 * Restricts the state to what one reader may see. A restricted item is refused when it is requested by name, and
 * omitted from lists. A change is visible entirely or not at all, because its signed bytes cannot be redacted.
 */
function readsFor(reads: ConfigReads, permissions: ReadPermissions): ConfigReads {
  if (permissions.seesAll) return reads
  const isChangeVisible = (changeId: string): boolean =>
    reads.pathsOf(changeId).every(permissions.sees)
  const admitChange = (changeId: string): void => {
    permissions.admitChange(changeId, reads.pathsOf(changeId))
  }
  return {
    ...entriesFor(reads, permissions),
    list(prefix, { limit, after }, viewer) {
      permissions.admit(rootOf(prefix))
      return fullPage(limit, after, {
        page: (from, count) =>
          reads.list(prefix, { limit: count, ...(from !== undefined && { after: from }) }, viewer),
        cursorOf: ({ path }) => path,
        isVisible: ({ path }) => permissions.sees(path),
      })
    },
    change(changeId, asker, revisions) {
      admitChange(changeId)
      const change = reads.change(changeId, asker, revisions)
      return change && withReadableChecks(change, permissions)
    },
    pathsOf: (changeId) => (isChangeVisible(changeId) ? reads.pathsOf(changeId) : []),
    milestones: (changeId) => (isChangeVisible(changeId) ? reads.milestones(changeId) : {}),
    firstWrites(changeId) {
      admitChange(changeId)
      return reads.firstWrites(changeId)
    },
    changes({ before, ...filter }) {
      return fullPage(filter.limit, before, {
        page: (from, count) =>
          reads.changes({ ...filter, limit: count, ...(from !== undefined && { before: from }) }),
        cursorOf: ({ openedIndex }) => openedIndex,
        isVisible: ({ changeId }) => isChangeVisible(changeId),
      })
    },
    scanChanges: (filter) => reads.scanChanges({ ...filter, sees: permissions.sees }),
    search: (query) => reads.search({ ...query, sees: permissions.sees }),
    waiting: (query) => reads.waiting({ ...query, sees: permissions.sees }),
    rollbacks: (query) => reads.rollbacks({ ...query, sees: permissions.sees }),
    timeline: (query) => reads.timeline({ ...query, sees: permissions.sees }),
    freezes: (query) => reads.freezes(query),
    blockedByChecks: () => reads.blockedByChecks(),
    keysOf: (person) => reads.keysOf(person),
    delivered(changeId) {
      admitChange(changeId)
      return reads.delivered(changeId)
    },
    live: () => reads.live().filter(({ changeId }) => isChangeVisible(changeId)),
    incidents: ({ limit, before }) =>
      fullPage(limit, before, {
        page: (from, count) =>
          reads.incidents({ limit: count, ...(from !== undefined && { before: from }) }),
        cursorOf: ({ beganIndex }) => beganIndex,
        isVisible: ({ changeId }) => isChangeVisible(changeId),
      }),
    incident(changeId) {
      admitChange(changeId)
      return reads.incident(changeId)
    },
    healing: () => reads.healing(),
    preview(command) {
      // A preview reveals the state of the change that the message names, no matter who signed it.
      const changeId = changeNamedIn(command)
      if (changeId !== undefined) admitChange(changeId)
      const preview = reads.preview(command)
      const paths = preview.diff.map(({ path }) => path)
      // A preview also tells whether a promoted value equals the one at its source.
      permissions.admit([
        ...paths,
        ...requiredPromotions(preview.rules, paths).map(({ source }) => source),
      ])
      return preview
    },
    status: () => reads.status(),
  }
}

/** The text of a check's result may quote any value that the check read, also outside the change. */
function withReadableChecks(change: ChangeView, { seesAllBelow }: ReadPermissions): ChangeView {
  const checks = change.checks?.map((check) => ({
    ...check,
    results: check.results.map((result) =>
      result.reads.every(seesAllBelow) ? result : { ...result, detached: [] },
    ),
  }))
  return checks === undefined ? change : { ...change, checks }
}

function changeNamedIn(command: Command): string | undefined {
  if (command.kind !== 'submit') return undefined
  const decoded = decodeBody(command.envelope, featureLevelMax)
  if (decoded.kind === 'refused' || !('changeId' in decoded.signed.body)) return undefined
  return decoded.signed.body.changeId
}

/** Returns the prefix as a path without its trailing slash, because `/prod/**` also restricts `/prod`. */
function rootOf(prefix: string): readonly string[] {
  return prefix === '/' ? [] : [prefix.endsWith('/') ? prefix.slice(0, -1) : prefix]
}

/** The minimum number of items to scan at once. If most are restricted, small batches would need many scans. */
const scanBatchMin = 256

/**
 * Collects `limit` visible items, because callers treat a shorter page as the last. The page is longer if more items
 * share the cursor of its last item, since the next page starts after that cursor.
 */
function fullPage<Item, Cursor>(
  limit: number,
  start: Cursor | undefined,
  how: {
    readonly page: (from: Cursor | undefined, limit: number) => readonly Item[]
    readonly cursorOf: (item: Item) => Cursor
    readonly isVisible: (item: Item) => boolean
  },
): readonly Item[] {
  const count = Math.max(limit, scanBatchMin)
  const found: Item[] = []
  let from = start
  while (found.length < limit) {
    const page = how.page(from, count)
    found.push(...page.filter(how.isVisible))
    const last = page.at(-1)
    if (page.length < count || last === undefined) break
    from = how.cursorOf(last)
  }
  const last = found[limit - 1]
  if (last === undefined) return found
  const cursor = how.cursorOf(last)
  return found.filter((item, at) => at < limit || how.cursorOf(item) === cursor)
}

/**
 * A reader's permissions under the current documents (docs/read-access.md). A path is restricted once a
 * document under `/sys/readers/` covers it, and every such document must then name the reader. `/sys/` is never
 * restricted, because it is needed to verify changes and tokens.
 */
interface ReadPermissions {
  /** True if this reader may read every path. */
  readonly seesAll: boolean
  readonly sees: (path: Path) => boolean
  /** Reports whether this reader may read the path, and every path that could exist below it. */
  readonly seesAllBelow: (path: Path) => boolean
  /** Throws TOKEN_NEEDED or NOT_A_READER for a restricted path, whether or not the path exists. */
  readonly admit: (paths: readonly Path[]) => void
  /** Like `admit`, for the paths of a change. The error does not reveal which path is restricted. */
  readonly admitChange: (changeId: string, paths: readonly Path[]) => void
}

function permissionsOf(documents: Documents, reader: ReaderIdentity): ReadPermissions {
  const problem = reader.notCounted()
  const person = problem === null ? reader.person : null
  const globs = restrictedGlobs(documents, person)
  const sees = (path: Path): boolean => {
    if (globs.length === 0 || isSystemPath(path)) return true
    const names = splitPath(path)
    return !globs.some((glob) => globMatchesSegments(glob, names))
  }
  return {
    seesAll: globs.length === 0,
    sees,
    seesAllBelow(path) {
      // A path that leaves no room for the wildcard counts as restricted.
      const below = parseGlob(path === '/' ? '/**' : `${path}/**`)
      return (
        isSystemPath(path) || (below !== null && !globs.some((one) => globsOverlap(one, below)))
      )
    },
    admit(paths) {
      const hidden = paths.find((path) => !sees(path))
      if (hidden !== undefined) throw accessDenied(hidden, { person, problem }, { path: hidden })
    },
    admitChange(changeId, paths) {
      if (paths.every(sees)) return
      throw accessDenied(`change ${shortId(changeId)}`, { person, problem }, { changeId })
    },
  }
}

function accessDenied(
  what: string,
  { person, problem }: { readonly person: Id | null; readonly problem: NotCounted | null },
  details: Readonly<Record<string, string>>,
): CountersignError {
  if (person !== null) {
    return new CountersignError('NOT_A_READER', `${person} is not allowed to read ${what}.`, {
      details,
    })
  }
  const message = `Only named readers can read ${what}.`
  return problem === null
    ? new CountersignError('TOKEN_NEEDED', message, { details })
    : new CountersignError('TOKEN_NEEDED', `${message} ${problem.why}.`, {
        details: { ...details, ...problem },
      })
}

const folder = '/sys/readers/'

function restrictedGlobs(documents: Documents, person: Id | null): readonly ParsedGlob[] {
  const isActive = person !== null && isActivePerson(documents, person)
  const lists = documents.list(folder, { limit: Number.MAX_SAFE_INTEGER }, 'tree')
  return lists.flatMap(({ content }) => {
    if (content.kind !== 'value') return []
    const readers = content.value as unknown as Readers
    return isActive && isNamed(documents, readers, person) ? [] : parsedGlobs(readers.paths)
  })
}

export function isActivePerson(documents: Documents, person: Id): boolean {
  const content = documents.get(`/sys/people/${person}`, 'tree')?.content
  return content?.kind === 'value' && (content.value as unknown as Person).status === 'active'
}

function isNamed(documents: Documents, { people, groups }: Readers, person: Id): boolean {
  if (people.includes(person)) return true
  return groups.some((name) => {
    const content = documents.get(`/sys/groups/${name}`, 'tree')?.content
    return content?.kind === 'value' && (content.value as unknown as Group).members.includes(person)
  })
}

/**
 * Returns a test for the paths that `person` (null: anonymous) may read. A replica needs it to distinguish a path that
 * was withheld from one that is not set.
 */
export function pathsOpenTo(documents: Documents, person: Id | null): (path: Path) => boolean {
  const globs = restrictedGlobs(documents, person)
  return (path) =>
    isSystemPath(path) || !globs.some((glob) => globMatchesSegments(glob, splitPath(path)))
}

/** Returns a test for the prefixes and paths that `person` may watch. */
export function prefixesOpenTo(
  documents: Documents,
  person: Id | null,
): (prefix: string) => boolean {
  const isOpen = pathsOpenTo(documents, person)
  return (prefix) => rootOf(prefix).every(isOpen)
}
