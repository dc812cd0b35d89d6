/**
 * A node or an edge as one reader has it. Request handlers get only this port, so a route
 * that is added later can hand out no more than those before it.
 */
import {
  restoreId,
  restoreProofId,
  decodeBody,
  featureLevelMax,
  globTakes,
  isSystemPath,
  namesOf,
  parsedGlobs,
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
import type { Command } from '../../state-machine/index.js'
import { readWhenDue } from '../reading/index.js'
import { refusedBecause, type Documents, type NotCounted, type ReaderIdentity } from './callers.js'

export interface ReaderPort extends ConfigPort {
  /** For what is kept of the change: throws when a path that it wrote is closed to this reader now. */
  admitChange(changeId: string): void
  /** `ended`: the reader's key or person was taken away since, and nothing more comes. */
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
    if (!seen.isWhole) seen.admitChange(changeId, port.present.pathsOf(changeId))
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
        // Going on with less would look as if nothing more happened at the closed paths.
        const problem = reader.person === null ? null : reader.notCounted()
        if (problem !== null) {
          ended(refusedBecause(problem))
          return
        }
        const { isWhole, sees } = permissions()
        if (isWhole) {
          next(batch)
          return
        }
        const written = batch.written.filter(({ path }) => sees(path))
        // The same object is encoded once for all who get it.
        if (written.length === batch.written.length) next(batch)
        else if (written.length > 0) next({ ...batch, written })
      })
    },
    async receipt(changeId, options) {
      const receipt = await port.receipt(changeId, options)
      // It holds all that the change wrote. A restore's proof holds its own values, whatever a change of its id names.
      const restored =
        changeId === restoreId || changeId === restoreProofId ? restoredPaths(receipt) : null
      if (restored === null) admitChange(changeId)
      else permissions().admitChange(changeId, restored)
      // Its lineage holds the whole of each change that proves what its rollback restored.
      const seen = permissions()
      if (!seen.isWhole) seen.admitChange(changeId, pathsInLineage(receipt))
      return receipt
    },
    admitChange,
  }
}

/** Null unless the file proves values that a restore began with. */
function restoredPaths(receipt: Uint8Array): readonly Path[] | null {
  const file = decodeReceiptFile(receipt)
  if (file.kind === 'refused' || file.value.kind !== 'stood') return null
  return Object.keys(file.value.stood.records).map((key) => key.slice(key.indexOf('/') + 1))
}

/** What somebody can read of a node. Messages go to the node itself: their signatures say who may. */
export type NodeReads = Omit<NodePort, 'submit' | 'refuseClients' | 'onApplied' | 'onLatency'>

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
    // A report names values of other paths, to say what is odd about this one.
    previewRisk: (command) =>
      permissionsOf(node.present, reader).isWhole
        ? node.previewRisk(command)
        : Promise.resolve(null),
  }
}

function entriesFor(reads: EntryReads, permissions: ReadPermissions): EntryReads {
  if (permissions.isWhole) return reads
  return {
    get(path, viewer) {
      permissions.admit([path])
      return reads.get(path, viewer)
    },
    paths(prefix, page, viewer) {
      permissions.admit(rootOf(prefix))
      // `next` may name a closed path: it is a place to go on from, and never part of an answer.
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
 * The state as one reader sees it: what is closed is refused where it is asked for by its name, and left out of
 * lists. A change is seen as a whole or not at all, since its signed bytes cannot be cut.
 */
function readsFor(reads: ConfigReads, permissions: ReadPermissions): ConfigReads {
  if (permissions.isWhole) return reads
  const seesChange = (changeId: string): boolean => reads.pathsOf(changeId).every(permissions.sees)
  const admitChange = (changeId: string): void => {
    permissions.admitChange(changeId, reads.pathsOf(changeId))
  }
  return {
    ...entriesFor(reads, permissions),
    list(prefix, { limit, after }, viewer) {
      permissions.admit(rootOf(prefix))
      return filled(limit, after, {
        page: (from, many) =>
          reads.list(prefix, { limit: many, ...(from !== undefined && { after: from }) }, viewer),
        placeOf: ({ path }) => path,
        isSeen: ({ path }) => permissions.sees(path),
      })
    },
    change(changeId, asker, revisions) {
      admitChange(changeId)
      return reads.change(changeId, asker, revisions)
    },
    pathsOf: (changeId) => (seesChange(changeId) ? reads.pathsOf(changeId) : []),
    milestones: (changeId) => (seesChange(changeId) ? reads.milestones(changeId) : {}),
    changes({ before, ...filter }) {
      return filled(filter.limit, before, {
        page: (from, many) =>
          reads.changes({ ...filter, limit: many, ...(from !== undefined && { before: from }) }),
        placeOf: ({ openedIndex }) => openedIndex,
        isSeen: ({ changeId }) => seesChange(changeId),
      })
    },
    scanChanges: (filter) => reads.scanChanges({ ...filter, sees: permissions.sees }),
    search: (query) => reads.search({ ...query, sees: permissions.sees }),
    waiting: (query) => reads.waiting({ ...query, sees: permissions.sees }),
    rollbacks: (query) => reads.rollbacks({ ...query, sees: permissions.sees }),
    keysOf: (person) => reads.keysOf(person),
    live: () => reads.live().filter(({ changeId }) => seesChange(changeId)),
    incidents: ({ limit, before }) =>
      filled(limit, before, {
        page: (from, many) =>
          reads.incidents({ limit: many, ...(from !== undefined && { before: from }) }),
        placeOf: ({ beganIndex }) => beganIndex,
        isSeen: ({ changeId }) => seesChange(changeId),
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
      permissions.admit(preview.diff.map(({ path }) => path))
      return preview
    },
    status: () => reads.status(),
  }
}

function changeNamedIn(command: Command): string | undefined {
  if (command.kind !== 'submit') return undefined
  const decoded = decodeBody(command.envelope, featureLevelMax)
  if (decoded.kind === 'refused' || !('changeId' in decoded.signed.body)) return undefined
  return decoded.signed.body.changeId
}

/** The path that a prefix begins with: `/prod/**` closes `/prod` too. */
function rootOf(prefix: string): readonly string[] {
  return prefix === '/' ? [] : [prefix.endsWith('/') ? prefix.slice(0, -1) : prefix]
}

/** Looked through at once: where much is closed, a short page would be begun again and again. */
const lookedThroughMin = 256

/**
 * A page as long as it was asked for: a shorter one would be taken for the last. It is longer when several
 * share the place of its last item, since the next one begins behind that place.
 */
function filled<Item, Place>(
  limit: number,
  start: Place | undefined,
  how: {
    readonly page: (from: Place | undefined, limit: number) => readonly Item[]
    readonly placeOf: (item: Item) => Place
    readonly isSeen: (item: Item) => boolean
  },
): readonly Item[] {
  const many = Math.max(limit, lookedThroughMin)
  const found: Item[] = []
  let from = start
  while (found.length < limit) {
    const page = how.page(from, many)
    found.push(...page.filter(how.isSeen))
    const last = page.at(-1)
    if (page.length < many || last === undefined) break
    from = how.placeOf(last)
  }
  const last = found[limit - 1]
  if (last === undefined) return found
  const place = how.placeOf(last)
  return found.filter((item, at) => at < limit || how.placeOf(item) === place)
}

/**
 * What a reader may see (docs/security.md#read-access), by the current documents: a path is
 * closed once a document at `/sys/readers/` covers it, and then each that does has to name the reader.
 * `/sys/` is never closed: it is needed to verify a change or a token.
 */
interface ReadPermissions {
  /** No document closes anything to this reader. */
  readonly isWhole: boolean
  readonly sees: (path: Path) => boolean
  /** Throws TOKEN_NEEDED, NOT_A_READER: the same whether the path exists or not. */
  readonly admit: (paths: readonly Path[]) => void
  /** The same for a change that would write these: it does not say which of them is closed. */
  readonly admitChange: (changeId: string, paths: readonly Path[]) => void
}

function permissionsOf(documents: Documents, reader: ReaderIdentity): ReadPermissions {
  const problem = reader.notCounted()
  const person = problem === null ? reader.person : null
  const globs = closedTo(documents, person)
  const sees = (path: Path): boolean => {
    if (globs.length === 0 || isSystemPath(path)) return true
    const names = namesOf(path)
    return !globs.some((glob) => globTakes(glob, names))
  }
  return {
    isWhole: globs.length === 0,
    sees,
    admit(paths) {
      const hidden = paths.find((path) => !sees(path))
      if (hidden !== undefined) throw closed(hidden, { person, problem }, { path: hidden })
    },
    admitChange(changeId, paths) {
      if (paths.every(sees)) return
      throw closed(`change ${shortId(changeId)}`, { person, problem }, { changeId })
    },
  }
}

function closed(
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

function closedTo(documents: Documents, person: Id | null): readonly ParsedGlob[] {
  const isActive = person !== null && isActivePerson(documents, person)
  const lists = documents.list(folder, { limit: Number.MAX_SAFE_INTEGER }, 'tree')
  return lists.flatMap(({ content }) => {
    if (content.kind !== 'value') return []
    const readers = content.value as unknown as Readers
    return isActive && isNamed(documents, readers, person) ? [] : parsedGlobs(readers.paths)
  })
}

function isActivePerson(documents: Documents, person: Id): boolean {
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

/** For a copy that must not take a path that it was never sent for one that is not set. Null: anonymous. */
export function pathsOpenTo(documents: Documents, person: Id | null): (path: Path) => boolean {
  const globs = closedTo(documents, person)
  return (path) => isSystemPath(path) || !globs.some((glob) => globTakes(glob, namesOf(path)))
}
