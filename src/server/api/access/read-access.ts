/** A node or an edge cache as one reader may see it. Handlers get only this view, so none can bypass the checks. */
import {
  decodeBody,
  documentIn,
  everyMember,
  featureLevelMax,
  isLayoutPath,
  type Id,
  type Path,
  type SignedBody,
} from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { definedFields } from '../../../base/defined-fields.js'
import { failure } from '../../../base/failures.js'
import { isRedactedContent } from '../../../base/redacted.js'
import { pushAll } from '../../../base/lists.js'
import { prefixesIn } from '../../../base/prefixes.js'
import { shortId } from '../../../base/short-id.js'
import type {
  AnswerVersions,
  ConfigPort,
  ConfigReads,
  EntryReads,
  NodePort,
  WatchBatch,
  WatchRequest,
  WatchSubscription,
} from '../../node/ports/index.js'
import {
  shownByReceipt,
  type PreviewView,
  type ReadFilter,
  type Shown,
  type StandingView,
} from '../../../domain/queries/index.js'
import type { Command } from '../../../core/state-machine/index.js'
import { readWhenDue, recentReceipt } from '../reading/index.js'
import {
  refusedBecause,
  type CallerDocuments,
  type NotCounted,
  type ReaderIdentity,
} from './callers.js'
import {
  filteredChange,
  filteredEnd,
  filteredIncident,
  filteredObstacles,
  filteredOutline,
  filteredStatus,
  visibleTransitions,
  filteredStanding,
  withoutHiddenUse,
} from './filtered-views.js'

export interface ReaderPort extends ConfigPort {
  /** Null for an anonymous reader. */
  readonly person: Id | null
  /** The ports of one key have the same rights at every moment. Undefined for a reader without a key. */
  readonly keyId: string | undefined
  /** Throws if this reader may not currently read all that the change's receipt shows. */
  admitReceipt(changeId: string, receipt: Uint8Array): void
  /** Makes the check of `admitReceipt` for what the receipts of these changes show, and returns its result. */
  seesReceipts(shown: ReadonlyMap<string, readonly Shown[]>): boolean
  /** Like `receipt`, but it may show a slightly earlier state, in which the change stood as it does now. */
  readonly recentReceipt: ConfigPort['receipt']
  /** Returns why an open watch must end now. Ask every few seconds, because no batch may come that would end it. */
  whyWatchEnds(request: WatchRequest): CountersignError | null
  /** `ended` is called if the reader loses the right to read during the watch. No more batches follow. */
  watch(
    request: WatchRequest,
    next: (batch: WatchBatch) => void,
    ended?: (error: CountersignError) => void,
  ): WatchSubscription
}

export function configFor(port: ConfigPort, reader: ReaderIdentity): ReaderPort {
  const permissions = () => permissionsOf(port.present, reader)
  let admitted: { filter: ReadFilter; changeId: string; receipt: Uint8Array } | undefined
  const admitReceipt = (changeId: string, receipt: Uint8Array): void => {
    const { filter, admitChange } = permissions()
    // Thousands of watches ask the same, and the same filter means the same state.
    const isKnown =
      admitted?.filter === filter && admitted.changeId === changeId && admitted.receipt === receipt
    if (isKnown) return
    admitChange(changeId, receipt)
    admitted = { filter, changeId, receipt }
  }
  const whyWatchEnds = (
    request: WatchRequest,
    { filter, denied, problem }: ReadPermissions,
  ): CountersignError | null => {
    // If the watch continued anonymously, the restricted paths would appear to have stopped changing.
    if (reader.person !== null && problem !== null) return refusedBecause(problem)
    if (filter.seesAllPaths || (filter.isOutsider && request.everyStage === true)) return null
    // A restriction of the whole prefix gives the error that a new watch would get.
    const hidden = prefixesIn(request).find((prefix) => !filter.mayWatch(prefix))
    return hidden === undefined ? null : denied(rootOf(hidden), { path: rootOf(hidden) })
  }
  return {
    person: reader.person,
    keyId: reader.keyId,
    whyWatchEnds: (request) => whyWatchEnds(request, permissions()),
    present: port.present,
    versions: port.versions && versionsFor(port.versions, permissions),
    get audit() {
      return port.audit
    },
    status: () => port.status(),
    read: (consistency, query) =>
      readWhenDue(port, consistency, (reads: EntryReads) =>
        query(entriesFor(reads, permissions())),
      ),
    watch(request, next, ended = () => undefined) {
      const { filter, admitPrefix } = permissions()
      if (!hasMissedPrivacy(filter, request)) prefixesIn(request).forEach(admitPrefix)
      return port.watch(request, (batch) => {
        const now = permissions()
        const error = whyWatchEnds(request, now)
        if (error !== null) {
          ended(error)
          return
        }
        const visible = visiblePartOf(batch, now.filter, request)
        if (visible !== undefined) next(visible)
      })
    },
    async receipt(changeId, options) {
      const receipt = await port.receipt(changeId, options)
      admitReceipt(changeId, receipt)
      return receipt
    },
    async recentReceipt(changeId, options) {
      const receipt = await recentReceipt(port, changeId, options)
      admitReceipt(changeId, receipt)
      return receipt
    },
    admitReceipt,
    seesReceipts(shown) {
      const { filter } = permissions()
      return filter.seesAll || [...shown].every(([id, parts]) => seesReceipt(filter, id, parts))
    },
  }
}

/** True for an edge that followed the cluster while it was open, and has yet to learn that it is private. */
function hasMissedPrivacy(
  { lastOpenChange }: ReadFilter,
  { everyStage, afterRevision = 0 }: WatchRequest,
): boolean {
  const isBehind = afterRevision > 1 && afterRevision < (lastOpenChange?.modRevision ?? 0)
  return everyStage === true && isBehind
}

function visiblePartOf(
  batch: WatchBatch,
  filter: ReadFilter,
  { isProven = false }: WatchRequest,
): WatchBatch | undefined {
  if (filter.seesAll) return batch
  if (filter.isOutsider && isProven)
    return batch.changeId === filter.lastOpenChange?.changeId ? batch : undefined
  const written = batch.written
    .filter(({ path }) => filter.sees(path))
    .map(filter.past)
    // A redacted value has been replaced since. A verifying reader must still be told that it skips a change.
    .filter(({ content }) => isProven || !isRedactedContent(content))
  // Pass on the same object if possible, because a shared batch is encoded once for all watchers.
  if (batch.written.every((write, at) => write === written[at])) return batch
  return written.length > 0 ? { ...batch, written } : undefined
}

/**
 * Readers share a version only if they are the same person, or if nothing is hidden from either. What a person may read
 * is written under /sys/, where each write changes all versions.
 */
function versionsFor(versions: AnswerVersions, permissions: () => ReadPermissions): AnswerVersions {
  const withRights = (version: string): string => {
    const { filter, person } = permissions()
    return JSON.stringify([filter.seesAll || person, version])
  }
  return {
    ofList(prefix, viewer) {
      // The open part of a layout depends on the values beside it, which are not under this prefix.
      const version = isLayoutPath(rootOf(prefix)) ? null : versions.ofList(prefix, viewer)
      return version && withRights(version)
    },
    ofReceipts: (changeIds) => withRights(versions.ofReceipts(changeIds)),
  }
}

/** A receipt has only the last revision, so a replaced one cannot hide it. */
function seesReceipt(filter: ReadFilter, changeId: string, shown: readonly Shown[]): boolean {
  if (filter.isOutsider) return changeId === filter.lastOpenChange?.changeId
  return shown.length === 0
    ? filter.seesChange(changeId)
    : shown.every((part) => filter.seesWhole(part))
}

/** The read-only part of a node. Signed messages bypass it, because their signatures authorize them. */
export interface AccessReads extends Omit<
  NodePort,
  'versions' | 'submit' | 'refuseClients' | 'removal' | 'onApplied' | 'onLatency'
> {
  /** Returns what this reader may read now. */
  filter(): ReadFilter
  /** Throws TOKEN_NEEDED if the cluster is private and this reader is anonymous. */
  refuseOutsider(): void
  /** Reports whether this reader may read all that the person may whom the message names as its signer. */
  seesAsSignerOf(command: Command): boolean
}

export function nodeFor(node: NodePort, reader: ReaderIdentity): AccessReads {
  const config = configFor(node, reader)
  const permissions = (): ReadPermissions => permissionsOf(node.present, reader)
  return {
    present: node.present,
    watch: (request, next) => config.watch(request, next),
    receipt: (changeId, options) => config.receipt(changeId, options),
    get audit() {
      return node.audit
    },
    status() {
      const status = node.status()
      return { ...status, machine: filteredStatus(status.machine, permissions().filter) }
    },
    leaderSilent: (clientAddress) => node.leaderSilent(clientAddress),
    read: (consistency, query) =>
      readWhenDue(node, consistency, (reads: ConfigReads) => query(readsFor(reads, permissions()))),
    filter: () => permissions().filter,
    refuseOutsider: () => permissions().admitPrefix('/'),
    seesAsSignerOf(command) {
      const { filter, person } = permissions()
      if (filter.seesAllPaths) return true
      const body = bodyOf(command)
      return body !== undefined && 'person' in body && body.person === person
    },
    // A risk report quotes values at other paths, so only unrestricted readers get one.
    previewRisk: (command) =>
      permissions().filter.seesAllPaths ? node.previewRisk(command) : Promise.resolve(null),
  }
}

/** Throws TOKEN_NEEDED or NOT_A_READER if anything is hidden from this reader. */
export function admitEverything(node: NodePort, reader: ReaderIdentity, what: string): void {
  const { filter, denied } = permissionsOf(node.present, reader)
  if (!filter.seesAll) throw denied(what, {})
}

/** A node's setting can open the audit log in spite of restrictions, but not in a private cluster or after a redaction. */
export function servesLogToAll(state: Pick<ConfigReads, 'filterFor'>, isLogOpen: boolean): boolean {
  const { seesAll, isOutsider, redacted } = state.filterFor(null)
  return seesAll || (isLogOpen && !isOutsider && redacted.size === 0)
}

/** Returns what is public within the cluster, which all members may read. What a node sends out by itself, such as notifications, is made from that. */
export const publicReads = (reads: ConfigReads): ConfigReads =>
  readsFor(reads, permissionsOf(reads, { person: everyMember, notCounted: () => null }))

function entriesFor(reads: EntryReads, permissions: ReadPermissions): EntryReads {
  const { filter: access } = permissions
  if (access.seesAll) return reads
  return {
    get(path, viewer) {
      if (!access.mayLookUp(path)) permissions.admit([path])
      const entry = reads.get(path, viewer)
      return entry && access.entry(entry)
    },
    paths(prefix, page, viewer) {
      permissions.admitPrefix(prefix)
      // `next` may name a restricted path. That is safe: it is an internal cursor and never part of a response.
      const { paths, next } = reads.paths(prefix, page, viewer)
      return { paths: paths.filter(access.sees), next }
    },
    touched(since) {
      const { mark, names } = reads.touched(since)
      return {
        mark,
        names: names?.filter((name) => !name.startsWith('/') || access.sees(name)) ?? null,
      }
    },
    history(path, page) {
      permissions.admit([path])
      return reads
        .history(path, page)
        .map(access.past)
        .map(access.titled)
        .map((row) => withoutHiddenUse(row, row.changeId, access))
    },
  }
}

/**
 * Restricts the state to what one reader may see. A restricted item is refused when it is requested by name, and
 * omitted from lists. A change is visible entirely or not at all, because its signed bytes cannot be redacted.
 */
function readsFor(reads: ConfigReads, permissions: ReadPermissions): ConfigReads {
  const { filter: access } = permissions
  if (access.seesAll) return reads
  const visible = visibleReads(reads, permissions)
  if (!access.isOutsider) return visible
  // All else is refused, so that a new kind of read cannot be open by mistake.
  const refuse = (): void => permissions.admitPrefix('/')
  const closed = Object.fromEntries(Object.keys(visible).map((name) => [name, refuse]))
  const open = definedFields(visible, readsOfOutsiders)
  return { ...closed, ...open } as ConfigReads
}

const readsOfOutsiders = [
  'get',
  'list',
  'paths',
  'touched',
  'filterFor',
  'healing',
  'status',
] as const

function visibleReads(reads: ConfigReads, permissions: ReadPermissions): ConfigReads {
  const { filter: access, admitChange } = permissions
  const isChangeVisible = access.seesChange
  return {
    ...entriesFor(reads, permissions),
    seesWrite: access.seesWrite,
    list(prefix, { limit, after }, viewer) {
      permissions.admitPrefix(prefix)
      return fullPage(limit, after, {
        page: (from, count) =>
          reads.list(prefix, { limit: count, ...(from !== undefined && { after: from }) }, viewer),
        cursorOf: ({ path }) => path,
        isVisible: ({ path }) => access.sees(path),
      }).map(access.entry)
    },
    change(changeId, asker, revisions, nowMs) {
      admitChange(changeId)
      const change = reads.change(changeId, asker, revisions, nowMs)
      return change && filteredChange(change, reads, permissions)
    },
    outline(changeId) {
      admitChange(changeId)
      const outline = reads.outline(changeId)
      return outline && filteredOutline(outline, reads, access)
    },
    related(query) {
      if ('path' in query) permissions.admitPrefix(query.path)
      else admitChange(query.changeId)
      return reads.related({ ...query, access })
    },
    pathsOf: (changeId) => (isChangeVisible(changeId) ? reads.pathsOf(changeId) : []),
    revisions: (changeId) => (isChangeVisible(changeId) ? reads.revisions(changeId) : []),
    sealedPaths(query) {
      permissions.admitPrefix(query.prefix)
      return reads.sealedPaths({ ...query, access })
    },
    sealedNamesakes: (query) => reads.sealedNamesakes({ ...query, access }),
    writtenTwins: (query) => reads.writtenTwins({ ...query, access }),
    filterFor: (person, login) => reads.filterFor(person, login),
    milestones: (changeId) => (isChangeVisible(changeId) ? reads.milestones(changeId) : {}),
    firstWrites(changeId) {
      admitChange(changeId)
      const { writes, count } = reads.firstWrites(changeId)
      const open = writes.map((write) => {
        const { path, before: content, replaced: modRevision = 0 } = write
        if (content === undefined || content.kind === 'missing') return write
        return { ...write, before: access.past({ path, modRevision, content }).content }
      })
      return { writes: open, count }
    },
    changes({ before, ...filter }) {
      return fullPage(filter.limit, before, {
        page: (from, count) =>
          reads.changes({ ...filter, limit: count, ...(from !== undefined && { before: from }) }),
        cursorOf: ({ openedIndex }) => openedIndex,
        isVisible: ({ changeId }) => isChangeVisible(changeId),
      }).map((row) => filteredEnd(row, access))
    },
    isShortIdTaken: (changeId) => reads.isShortIdTaken(changeId),
    scanChanges(filter) {
      const scanned = reads.scanChanges({ ...filter, access })
      // Somebody who names a redacted change by a short id is told so, and not that there is none.
      // Programs look summaries up by the whole id, and go on without one.
      const { idPrefix = '' } = filter
      const ids = scanned.found.map(({ changeId }) => changeId)
      const isShort = idPrefix !== '' && !ids.includes(idPrefix)
      if (isShort && ids.every((id) => access.redacted.has(id)))
        for (const id of ids) if (access.whyRedacted(id) !== undefined) admitChange(id)
      return scanned
    },
    search: (query) => reads.search({ ...query, access }),
    waiting: (query) => reads.waiting({ ...query, access }),
    steerable: () => reads.steerable().filter(isChangeVisible),
    rolloutWaits: (changeId) => (isChangeVisible(changeId) ? reads.rolloutWaits(changeId) : []),
    *standingApprovals(nowMs) {
      const views: StandingView[] = []
      for (const view of yield* reads.standingApprovals(nowMs)) {
        views.push(filteredStanding(view, access))
        yield 0
      }
      return views
    },
    *temporaryIds(nowMs) {
      const visible: string[] = []
      for (const changeId of yield* reads.temporaryIds(nowMs)) {
        if (isChangeVisible(changeId)) visible.push(changeId)
        yield 0
      }
      return visible
    },
    temporary(changeId) {
      const row = isChangeVisible(changeId) ? reads.temporary(changeId) : undefined
      return row && filteredEnd(row, access)
    },
    pendingEnds: (isWanted) => reads.pendingEnds((path) => isWanted(path) && access.sees(path)),
    serviceList: (input) => reads.serviceList({ ...input, access }),
    serviceDetail: (input, query) => reads.serviceDetail({ ...input, access }, query),
    rollbacks: (query) => reads.rollbacks({ ...query, access }),
    timeline: (query) => reads.timeline({ ...query, access }),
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
      const incident = reads.incident(changeId)
      return incident && filteredIncident(incident, access, reads)
    },
    healing: () => reads.healing(),
    hiddenInPreview: (command, caller) => reads.hiddenInPreview(command, caller),
    preview(command, nowMs) {
      // A preview reveals the state of the change that the message names, no matter who signed it.
      for (const changeId of changesNamedIn(command)) admitChange(changeId)
      const hidden = reads.hiddenInPreview(command, permissions.person)
      if (hidden !== null) throw permissions.denied(hidden.what, hidden.details)
      return admittedPreview(reads.preview(command, nowMs), permissions)
    },
    status: () => filteredStatus(reads.status(), access),
  }
}

function admittedPreview(preview: PreviewView, permissions: ReadPermissions): PreviewView {
  const { filter, admit, denied } = permissions
  const { diff, rules, result } = preview
  const paths = diff.map(({ path }) => path)
  // A preview also tells whether a promoted value equals the one at its source.
  const sources = rules
    .flatMap(({ rule }) => rule.promote ?? [])
    .flatMap(({ from, to }) =>
      paths.filter((path) => path.startsWith(to)).map((path) => from + path.slice(to.length)),
    )
  admit([...paths, ...sources])
  for (const { path, before: content } of diff) {
    // An author who replaces a layout that they know only in part would drop the rest without noticing.
    if (content !== undefined && filter.entry({ path, content }).content !== content) {
      throw denied(`all of ${path}`, { path })
    }
  }
  return {
    ...filteredObstacles(preview, filter),
    events: visibleTransitions(preview, filter),
    result:
      result.kind === 'refused' ? { ...result, refusal: filter.refusal(result.refusal) } : result,
  }
}

function bodyOf(command: Command): SignedBody['body'] | undefined {
  if (command.kind !== 'submit') return undefined
  const decoded = decodeBody(command.envelope, featureLevelMax)
  return decoded.kind === 'ok' ? decoded.signed.body : undefined
}

function changesNamedIn(command: Command): readonly string[] {
  const body = bodyOf(command)
  if (body === undefined || !('changeId' in body)) return []
  return 'ops' in body && body.target ? [body.changeId, body.target.changeId] : [body.changeId]
}

/** Returns the prefix as a path without its trailing slash, because `/prod/**` also restricts `/prod`. */
const rootOf = (prefix: string): string => prefix.replace(/(?<=.)\/$/, '')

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
    pushAll(found, page.filter(how.isVisible))
    const last = page.at(-1)
    if (page.length < count || last === undefined) break
    from = how.cursorOf(last)
  }
  const last = found[limit - 1]
  if (last === undefined) return found
  const cursor = how.cursorOf(last)
  return found.filter((item, at) => at < limit || how.cursorOf(item) === cursor)
}

/** A reader's filter under the current documents, and the refusals that follow from it. */
interface ReadPermissions {
  readonly person: Id | null
  /** Why a signer reads anonymously. */
  readonly problem: NotCounted | null
  readonly filter: ReadFilter
  readonly denied: (what: string, details: Readonly<Record<string, string>>) => CountersignError
  /** Throws TOKEN_NEEDED or NOT_A_READER for a restricted path, whether or not the path exists. */
  readonly admit: (paths: readonly Path[]) => void
  /** Like `admit`, for a list or a watch, which may leave out paths below its prefix. */
  readonly admitPrefix: (prefix: string) => void
  /** Like `admit`, for a change and its receipt. The error does not reveal which path is restricted. */
  readonly admitChange: (changeId: string, receipt?: Uint8Array) => void
}

function permissionsOf(
  state: Pick<ConfigReads, 'filterFor'>,
  reader: ReaderIdentity,
): ReadPermissions {
  const problem = reader.notCounted()
  const person = problem === null ? reader.person : null
  const filter = state.filterFor(person, reader.login)
  const denied: ReadPermissions['denied'] = (what, details) =>
    filter.isOutsider ? clusterIsPrivate(problem) : accessDenied(what, { person, problem }, details)
  return {
    person,
    problem,
    filter,
    denied,
    admit(paths) {
      const hidden = paths.find((path) => !filter.sees(path))
      if (hidden !== undefined) throw denied(hidden, { path: hidden })
    },
    admitPrefix(prefix) {
      if (!filter.mayWatch(prefix)) throw denied(rootOf(prefix), { path: rootOf(prefix) })
    },
    admitChange(changeId, receipt) {
      if (filter.seesAll) return
      const shown = receipt === undefined ? [] : shownByReceipt(receipt)
      if (seesReceipt(filter, changeId, shown)) return
      const why = filter.whyRedacted(changeId)
      if (why === undefined) throw denied(`change ${shortId(changeId)}`, { changeId })
      const message = `Change ${shortId(changeId)} is redacted. ${why}`
      const next = 'Only auditors can read its content (docs/operating/redaction.md).'
      throw failure('NOT_A_READER', message, next, { changeId, isRedacted: true })
    },
  }
}

function clusterIsPrivate(problem: NotCounted | null): CountersignError {
  const message = `This cluster is private, so only its members can read it.${problem === null ? '' : ` ${problem.why}.`}`
  const next =
    problem?.next ?? 'Read with your key, as with --as NAME, or ask a member for an invitation.'
  return failure('TOKEN_NEEDED', message, next, { ...problem, isPrivate: true })
}

function accessDenied(
  what: string,
  { person, problem }: { readonly person: Id | null; readonly problem: NotCounted | null },
  details: Readonly<Record<string, string>>,
): CountersignError {
  if (person !== null && person !== everyMember) {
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

export function isActivePerson(documents: CallerDocuments, person: Id): boolean {
  return documentIn('person', documents.get(`/sys/people/${person}`, 'tree'))?.status === 'active'
}
