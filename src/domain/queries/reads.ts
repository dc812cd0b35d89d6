/** Reads of the applied state. They return plain data, never the tables themselves. */
import type { LoginReaders } from '../../core/approval/documents/types.js'
import {
  isAtOrBelow,
  later,
  noiseAcknowledgedPath,
  type ChangeState,
  type Hex16,
  type Hex32,
  type Id,
  type LearnedAction,
  type Path,
  type ProposeBody,
  type Revision,
  type ServiceRecord,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import type { Refusal } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import type { Steps } from '../../base/steps.js'
import type { Subject } from '../risk/index.js'
import { compareCodeUnits, type Json } from '../../core/signing/index.js'
import type { ClusterConstants, ReadContext } from '../../core/state-machine/apply-context.js'
import type { ReadFilter } from './access/read-filter.js'
import { filterFor, findHiddenInPreview, refusalForSigner } from './access/state-filters.js'
import { evidenceOf, type FoundEvidence } from './audit/evidence.js'
import {
  changeView,
  findOutline,
  milestonesOf,
  revisionViews,
  waitingReviews,
  type ChangeOutline,
} from './changes/change-view.js'
import type { Unreadable } from '../../core/state-machine/readers/right-to-read.js'
import { pathsOfAll } from '../../core/state-machine/paths-of-all.js'
import { blockedByChecks } from './changes/checks-view.js'
import type { Command } from '../../core/state-machine/commands.js'
import { lostRevisions } from './epoch-document.js'
import { possibleSources, recordedSource, type RecordedSource } from './changes/sources.js'
import { isUnread } from '../../core/state-machine/stages/unread-paths.js'
import { isInEmptyScope, skippedStagesOf, type SkippedStages } from './changes/skipped-stages.js'
import { trialSubjectOf, type TrialSubject } from './changes/trial-subject.js'
import type { ServiceList, ServiceQuery } from './fleet/types.js'
import { serviceDetail, serviceList, type FleetInput, type FoundService } from './fleet/view.js'
import { listServices } from './services.js'
import { changesDeliveredWith } from './values/catch-up.js'
import { findRollbackObstacle } from './changes/rollback-obstacle.js'
import { deliveredChange, deliveredChanges, type DeliveredChange } from './changes/deliveries.js'
import { explainRefusal } from './changes/explain.js'
import { firstWrites, type FirstWrites } from './changes/first-writes.js'
import {
  autopilotInForce,
  blockedFor,
  isolatedMembers,
  type BlockedAction,
} from '../../core/state-machine/healing/autopilot.js'
import { healingView, type HealingView } from './incidents/healing-view.js'
import { blameRecord, liveChanges, settledServices, type LiveChange } from './incidents/suspects.js'
import type { IncidentSummary, IncidentView } from './incidents/incident-view.js'
import { incidentOf, listIncidents } from './incidents/incident.js'
import { withTiming } from './timing/timing-view.js'
import { previewOf, proposalIn, type PreviewAttempt } from './changes/preview.js'
import { latestRollbacks, type RollbackQuery, type RolledBack } from './incidents/rollbacks.js'
import { relatedChanges } from './related/related.js'
import type { RelatedChange, RelatedTo } from './related/related-change.js'
import { searchChanges, type ChangeSearch, type FoundChanges } from './changes/search.js'
import { waitingChanges, type WaitingPage, type WaitingQuery } from './changes/waiting.js'
import { listOpen, reportedOn, type OpenListed, type Reported } from './risk/reported.js'
import { sceneOf, type ChangeScene } from './risk/change-scene.js'
import { gatherSubject, proposalOf } from './risk/subject.js'
import { entryFor, leavingPaths, rolloutOfWrite, runningRollouts } from './changes/rollout-view.js'
import {
  listChanges,
  isShortIdTaken,
  scanChanges,
  type ChangeQuery,
  type ScannedChanges,
} from './changes/change-lists.js'
import {
  freezesIn,
  timelineOf,
  type FreezeQuery,
  type FreezeSpan,
  type TimelineEvents,
  type TimelineQuery,
} from './incidents/timeline.js'
import {
  sealedNamesakes,
  sealedPaths,
  writtenTwins,
  type NamesakeQuery,
} from './values/secret-paths.js'
import type { SealedProposal } from '../../core/state-machine/state/sealed-index.js'
import { touchesOf, type Touched, type TouchMark } from './values/touches.js'
import { listVersion, receiptsVersion } from './values/versions.js'
import {
  activationRowId,
  writeRowId,
  type WriteRow,
} from '../../core/state-machine/state/records.js'
import type { State } from '../../core/state-machine/state/state.js'
import type {
  BlockedByChecks,
  ChangeSummary,
  ChangeView,
  EntryView,
  HistoryView,
  KeyStanding,
  MachineStatus,
  Milestones,
  PreviewView,
  Restricted,
  Viewer,
  RevisionView,
  StandingView,
  TemporaryListed,
} from './views.js'
import type { BlameRecord } from '../incidents/index.js'
import { rolloutWaits, steerableChanges, type RolloutWait } from './changes/waiting-rollouts.js'
import { standingViews } from './standing/standing-view.js'
import { pendingEnds, type PendingEnd } from './standing/pending-ends.js'
import { temporaryIds, temporaryListed } from './standing/temporary-list.js'
import { hasEnded } from '../../core/state-machine/state/change-index.js'

export interface ScannedPaths {
  /** In code-unit order. A short or empty page does not mean the end; only `next` does. */
  readonly paths: readonly Path[]
  /** The `after` of the next call, or null at the end. */
  readonly next: Path | null
}

export interface MachineReads {
  /**
   * Returns the viewer's value at the path. A viewer whom a staged change has not reached gets the previous value.
   * Without `viewer`, the reader is anonymous.
   */
  get(path: Path, viewer?: Viewer): EntryView | undefined
  /** Returns the path itself and everything under it, in code-unit order. */
  list(
    prefix: Path,
    page: { readonly limit: number; readonly after?: Path },
    viewer?: Viewer,
  ): readonly EntryView[]
  /**
   * Returns a page of the paths that `list` would consider. Values are not read, and the viewer may have none at some.
   */
  paths(
    prefix: Path,
    page: { readonly limit: number; readonly after?: Path },
    viewer?: Viewer,
  ): ScannedPaths
  /** Returns what was written since a mark, and a mark for now. */
  touched(since?: TouchMark): Touched
  /** Two lists of a prefix that have the same version are equal. */
  listVersion(prefix: Path, viewer: Viewer | undefined): string
  /** While this version stays, earlier receipts of these changes prove the same writes as new ones. */
  receiptsVersion(changeIds: readonly Hex16[]): string
  /** Newest first. */
  history(
    path: Path,
    page: { readonly limit: number; readonly before?: Revision },
  ): readonly HistoryView[]
  /** Returns the paths whose latest write is sealed, in code-unit order. */
  sealedPaths(query: { readonly prefix: string } & Restricted): Steps<readonly Path[]>
  /** Returns the sealed values that were ever proposed at paths with the same last name. */
  sealedNamesakes(query: NamesakeQuery): Steps<readonly SealedProposal[]>
  /** Returns the paths that were ever written and that differ from this one at most in their top folder. */
  writtenTwins(query: NamesakeQuery): Steps<readonly Path[]>
  /** `latest` leaves out superseded revisions, each of which may be as large as a command. `nowMs` adds `timing`. */
  change(
    changeId: Hex16,
    requester?: string,
    revisions?: 'all' | 'latest',
    nowMs?: number,
  ): ChangeView | undefined
  outline(changeId: Hex16): ChangeOutline | undefined
  /** Returns what has become of a change or a value, and what waits for it. */
  related(query: RelatedTo & Restricted): readonly RelatedChange[]
  /** Returns the paths of all revisions, because all are kept as signed. Empty for an unknown change. */
  pathsOf(changeId: Hex16): readonly Path[]
  /** Returns all that was signed as this change, oldest first. Empty for an unknown change. */
  revisions(changeId: Hex16): readonly RevisionView[]
  /** Returns what this person may read now. Null is an anonymous reader. */
  filterFor(person: Id | null, login?: LoginReaders): ReadFilter
  milestones(changeId: Hex16): Milestones
  /** Returns no writes for an unknown change. */
  firstWrites(changeId: Hex16): FirstWrites
  blockedByChecks(): BlockedByChecks
  /** Newest first. */
  changes(filter: ChangeQuery): readonly ChangeSummary[]
  /** Returns a bounded part of what `changes` would scan. It ignores `limit`. */
  scanChanges(filter: ChangeQuery & Restricted): ScannedChanges
  /** True if no change has this id, and another has its short id. */
  isShortIdTaken(changeId: Hex16): boolean
  /** Unlike `changes`, it stops after a bounded amount of work and returns where to continue. */
  search(query: ChangeSearch): FoundChanges
  /** Returns open changes and unratified emergency changes, oldest first. */
  waiting(query: WaitingQuery): WaitingPage
  /** Returns the active changes that may wait for people. */
  steerable(): readonly Hex16[]
  rolloutWaits(changeId: Hex16): readonly RolloutWait[]
  /** Sorted by name. */
  standingApprovals(nowMs: number): Steps<readonly StandingView[]>
  /** Returns the changes whose recent end had to keep values, and then the running ones, the soonest end first. */
  temporaryIds(nowMs: number): Steps<readonly Hex16[]>
  /** Returns undefined unless the change has yet to end, or values that its end had to keep are still there. */
  temporary(changeId: Hex16): TemporaryListed | undefined
  pendingEnds(isWanted: (path: Path) => boolean): Steps<readonly PendingEnd[]>
  /** Newest first. */
  rollbacks(query: RollbackQuery): readonly RolledBack[]
  /** Lists the activations, stages and rollbacks of a period. */
  timeline(query: TimelineQuery): Steps<TimelineEvents>
  freezes(query: FreezeQuery): Steps<readonly FreezeSpan[]>
  /** Returns a person's keys sorted by id, including revoked ones. */
  keysOf(person: Id): readonly (KeyStanding & { readonly keyId: Hex32 })[]
  /** Newest first. A page exceeds `limit` if several incidents began at its last index. */
  incidents(page: {
    readonly limit: number
    readonly before?: Revision
  }): readonly IncidentSummary[]
  /** Returns undefined if the change was neither blamed nor rolled back. */
  incident(changeId: Hex16): IncidentView | undefined
  preview(command: Command, nowMs?: number): PreviewView
  /** Returns the values that a preview would be compared with, if the caller may not read them. */
  hiddenInPreview(command: Command, caller: Id | null): Unreadable | null
  /** Returns the command's refusal with help for its sender added, and without what they may not read. */
  explained(command: Command, refusal: Refusal): Refusal
  /** Oldest first. */
  openChanges(): readonly OpenListed[]
  /** Returns undefined unless the change is open. */
  reported(changeId: Hex16): Reported | undefined
  /** Returns undefined unless the change is open and has trials. */
  trialSubject(changeId: Hex16): TrialSubject | undefined
  /** Gathers a risk analysis's input. Undefined if all values are encrypted, or a snapshot replaces the state. */
  subject(changeId: Hex16, undeliverable?: Subject['undeliverable']): Steps<Subject | undefined>
  /** Like `subject`, for a proposal that is not in the log. Undefined for any other message. */
  proposedSubject(
    command: Command,
    undeliverable?: Subject['undeliverable'],
  ): Steps<Subject | undefined>
  /** Returns what an open change or a proposal would do to readers. */
  scene(of: Hex16 | Command): ChangeScene | undefined
  /** Returns the revisions lost in a restore, or null if the cluster was never restored. */
  lost(): ReturnType<typeof lostRevisions>
  evidence(changeId: Hex16, withLineage?: boolean): FoundEvidence
  /** Returns the latest changes that are still active, for detectors. */
  live(): readonly LiveChange[]
  /** Returns undefined for a change that was never activated. */
  delivered(changeId: Hex16): DeliveredChange | undefined
  /** Returns the running rollouts and the changes last activated or rolled back, in order of activation. */
  deliveries(): readonly DeliveredChange[]
  /** Returns why reports of replicas could not roll the change back at that time. */
  rollbackObstacle(changeId: Hex16, nowMs: number): ReturnType<typeof findRollbackObstacle>
  /** Returns the changes that reached some readers with this revision, however old it is. */
  deliveredWith(revision: Revision): readonly DeliveredChange[]
  services(): readonly ServiceRecord[]
  serviceList(input: FleetInput): Steps<ServiceList>
  serviceDetail(input: FleetInput, query: ServiceQuery): Steps<FoundService>
  /** True if the path is in a folder of a service's scope in which nothing was ever written. */
  isInEmptyScope(path: string): boolean
  /** True if no service reads these paths, at a feature level at which that matters. */
  isUnread(paths: readonly Path[]): boolean
  /** Returns undefined unless the proposal has no stages, as the first values of a service or because no service reads it. */
  skippedStages(body: ProposeBody, detached: readonly Uint8Array[]): SkippedStages | undefined
  possibleSources(): ReadonlyMap<Hex16, Revision>
  recordedSource(changeId: Hex16): RecordedSource | undefined
  /** Returns the documents about services that are old enough for blame to rely on. */
  settledServices(): readonly (readonly [Path, Json])[]
  /** Counts how often people agreed with the detectors' blame, over the latest changes. */
  blameRecord(): BlameRecord
  /** Returns the unhealthy nodes and what may be done about them. */
  healing(): HealingView
  isolated(): readonly Id[]
  /** Returns why past experience bars detectors from this action, or undefined. */
  blockedFor(action: LearnedAction, symptoms: readonly Id[]): BlockedAction | undefined
  status(): MachineStatus
}

/** `current` is called at each read, because a snapshot may have replaced the whole state. */
export function createReads(current: () => ReadContext, attempt: PreviewAttempt): MachineReads {
  return {
    get: (path, viewer) => entryView(current(), path, viewer),
    list: (prefix, page, viewer) => listEntries(current(), prefix, page, viewer),
    paths: (prefix, page, viewer) => scanPaths(current().state, prefix, page, viewer),
    touched: (since) => touchesOf(current().state).since(since),
    listVersion: (prefix, viewer) => listVersion(current().state, prefix, viewer),
    receiptsVersion: (changeIds) => receiptsVersion(current().state, changeIds),
    history: (path, page) => historyOf(current(), path, page),
    sealedPaths: (query) => sealedPaths(current, query),
    sealedNamesakes: (query) => sealedNamesakes(current, query),
    writtenTwins: (query) => writtenTwins(current, query),
    change: (changeId, requester, revisions, nowMs) => {
      const change = current().state.changes.get(changeId)
      if (change === undefined) return undefined
      const view = changeView(current(), change, requester, revisions, nowMs)
      return withTiming(view, current(), change, nowMs)
    },
    outline: (changeId) => findOutline(current(), changeId),
    related: (query) => relatedChanges(current(), query),
    pathsOf: (changeId) => {
      const change = current().state.changes.get(changeId)
      return change === undefined ? [] : pathsOfAll(current(), change)
    },
    revisions: (changeId) => {
      const change = current().state.changes.get(changeId)
      return change === undefined ? [] : revisionViews(current(), change, 1)
    },
    filterFor: (person, login) => filterFor(current, person, login),
    milestones: (changeId) => {
      const change = current().state.changes.get(changeId)
      return change === undefined ? {} : milestonesOf(current(), change)
    },
    firstWrites: (changeId) => {
      const change = current().state.changes.get(changeId)
      return change === undefined ? { writes: [], count: 0 } : firstWrites(current(), change)
    },
    changes: (filter) => listChanges(current(), filter),
    isShortIdTaken: (changeId) => isShortIdTaken(current().state, changeId),
    scanChanges: (filter) => scanChanges(current().state, filter),
    search: (query) => searchChanges(current(), query),
    steerable: () => steerableChanges(current()),
    rolloutWaits: (changeId) => rolloutWaits(current(), changeId),
    standingApprovals: (nowMs) => standingViews(current, nowMs),
    temporaryIds: (nowMs) => temporaryIds(current, nowMs),
    pendingEnds: (isWanted) => pendingEnds(current, isWanted),
    temporary: (changeId) => temporaryListed(current(), changeId),
    waiting: (query) => waitingChanges(current(), query),
    rollbacks: (query) => latestRollbacks(current(), query),
    timeline: (query) => timelineOf(current, query),
    freezes: (query) => freezesIn(current, query),
    blockedByChecks: () => blockedByChecks(current()),
    keysOf: (person) =>
      [...current().state.governance.keysOf(person)].sort(compareCodeUnits).flatMap((keyId) => {
        const standing = keyStanding(current(), keyId)
        return standing === undefined ? [] : { keyId, ...standing }
      }),
    incidents: (page) => listIncidents(current(), page),
    incident: (changeId) => incidentOf(current(), changeId),
    preview: (command, nowMs) => previewOf(current(), command, attempt, nowMs),
    hiddenInPreview: (command, caller) => findHiddenInPreview(current(), command, caller),
    explained: (command, refusal) =>
      refusalForSigner(current(), command, explainRefusal(current(), command, refusal)),
    openChanges: () => listOpen(current().state),
    reported: (changeId) => reportedOn(current().state, changeId),
    trialSubject: (changeId) => trialSubjectOf(current(), changeId),
    subject: (changeId, undeliverable) =>
      gatherSubject(
        current,
        (context) => {
          const change = context.state.changes.get(changeId)
          return change && proposalOf(context, change)
        },
        undeliverable,
      ),
    proposedSubject: (command, undeliverable) =>
      gatherSubject(current, (context) => proposalIn(context, command), undeliverable),
    scene: (of) => sceneOf(current, of),
    lost: () => lostRevisions(current().state),
    evidence: (changeId, withLineage) => evidenceOf(current(), changeId, withLineage),
    live: () => liveChanges(current()),
    delivered: (changeId) => deliveredChange(current(), changeId),
    rollbackObstacle: (changeId, nowMs) => findRollbackObstacle(current(), changeId, nowMs),
    deliveries: () => deliveredChanges(current()),
    deliveredWith: (revision) =>
      changesDeliveredWith(current().state, revision).flatMap(
        (changeId) => deliveredChange(current(), changeId) ?? [],
      ),
    services: () => listServices(current().state),
    serviceList: (input) => serviceList(current, input),
    serviceDetail: (input, query) => serviceDetail(current, input, query),
    isInEmptyScope: (path) => isInEmptyScope(current().state, path),
    isUnread: (paths) => isUnread(current().state, paths),
    skippedStages: (body, detached) => skippedStagesOf(current(), body, detached),
    possibleSources: () => possibleSources(current()),
    recordedSource: (changeId) => recordedSource(current(), changeId),
    settledServices: () => settledServices(current()),
    blameRecord: () => blameRecord(current()),
    healing: () => healingView(current()),
    isolated: () => isolatedMembers(current().state).map(({ node }) => node),
    blockedFor: (action, symptoms) => {
      const { state } = current()
      const autopilot = autopilotInForce(state)
      return autopilot && blockedFor(state, autopilot, { action, symptoms })
    },
    status: () => statusOf(current().constants, current().state),
  }
}

const keysPrefix = '/sys/keys/'

function entryView(
  context: ReadContext,
  path: Path,
  viewer: Viewer | undefined,
): EntryView | undefined {
  const row = entryFor(context.state, path, viewer)
  if (row === undefined || !path.startsWith(keysPrefix)) return row
  const key = keyStanding(context, path.slice(keysPrefix.length))
  return key === undefined ? row : Object.assign({}, row, { key })
}

function listEntries(
  context: ReadContext,
  prefix: Path,
  { limit, after = '' }: { readonly limit: number; readonly after?: Path },
  viewer: Viewer | undefined,
): readonly EntryView[] {
  const found: EntryView[] = []
  for (let from: Path | null = after; from !== null && found.length < limit;) {
    const portion = { limit: limit - found.length, after: from }
    const { paths, next } = scanPaths(context.state, prefix, portion, viewer)
    for (const path of paths) {
      const entry = entryView(context, path, viewer)
      if (entry !== undefined) found.push(entry)
    }
    from = next
  }
  return found
}

function scanPaths(
  state: State,
  prefix: Path,
  { limit, after = '' }: { readonly limit: number; readonly after?: Path },
  viewer: Viewer | undefined,
): ScannedPaths {
  const below = prefix.endsWith('/') ? prefix : `${prefix}/`
  const found = prefix !== below && prefix > after && state.entries.has(prefix) ? [prefix] : []
  for (const path of state.writeIndex.paths(below, after > below ? after : below)) {
    if (found.length >= limit) break
    if (path !== after) found.push(path)
  }
  const last = found.length < limit ? undefined : found.at(-1)
  const isWithin = (path: Path): boolean =>
    path > after && path < (last ?? '\uffff') && isAtOrBelow(path, prefix)
  const leaving = viewer === 'tree' ? [] : leavingPaths(state, isWithin)
  const paths =
    leaving.length === 0 ? found : [...found, ...leaving].sort(compareCodeUnits).slice(0, limit)
  return { paths, next: paths.length < limit ? null : (paths.at(-1) ?? null) }
}

function historyOf(
  context: ReadContext,
  path: Path,
  { limit, before }: { readonly limit: number; readonly before?: Revision },
): readonly HistoryView[] {
  const found: HistoryView[] = []
  for (const revision of context.state.writeIndex.revisionsBefore(path, before)) {
    if (found.length >= limit) break
    const row = context.state.writes.get(writeRowId(path, revision))
    invariant(row !== undefined, 'The history of a path names a write that is not kept.', { path })
    found.push(historyView(context, row))
  }
  return found
}

function historyView({ state }: ReadContext, row: WriteRow): HistoryView {
  const change = row.changeId === '' ? undefined : state.changes.get(row.changeId)
  // Detectors write on behalf of the change that allows it, at a much later index.
  const later = activationRowId(row.modRevision, 0)
  const written = [change?.activation, change?.takenBack, later].flatMap((id) =>
    id === undefined ? [] : (state.activations.get(id) ?? []),
  )
  const activation = written.find(
    ({ index, changeId }) => index === row.modRevision && changeId === row.changeId,
  )
  const { path, modRevision, previousModRevision, at, changeId, content } = row
  const title = change?.title ?? ''
  const isRollback = activation?.mode === 'rollback'
  const isEnd = isRollback && change !== undefined && hasEnded(change)
  const signers = activation?.counted.map(({ person }) => person)
  const healed = activation?.node
  const rollout = rolloutOfWrite(state, row)
  return {
    path,
    modRevision,
    previousModRevision,
    at,
    changeId,
    title: isRollback
      ? `${isEnd ? 'Ended' : 'Rolled back'}: ${title}`
      : healed === undefined
        ? title
        : `Node ${healed} was ${activation?.mode ?? ''} automatically: ${title}`,
    author: isRollback || healed !== undefined ? '' : (change?.author ?? ''),
    approvers: (isEnd ? change.end?.over?.by : signers) ?? [],
    content,
    ...(rollout && { rollout }),
    ...(activation?.standing !== undefined && definedFields({ standing: change?.standing })),
    ...(isEnd && { isEnd }),
  }
}

function statusOf(constants: ClusterConstants, state: State): MachineStatus {
  const { appliedIndex, logTime, refusals, noise } = state.stored
  const count = (of: ChangeState | 'ENDED'): number => state.changeList.count(of)
  return {
    clusterId: constants.clusterId,
    clusterName: constants.genesis.name,
    featureLevel: state.governance.featureLevel,
    logTime,
    appliedIndex,
    stateDigest: state.journal.digest.hex(),
    changesByState: {
      OPEN: count('OPEN'),
      APPROVED: count('APPROVED'),
      ACTIVE: count('ACTIVE'),
      ROLLED_BACK: count('ROLLED_BACK'),
      REJECTED: count('REJECTED'),
      WITHDRAWN: count('WITHDRAWN'),
      EXPIRED: count('EXPIRED'),
      STALE: count('STALE'),
      SUPERSEDED: count('SUPERSEDED'),
      VOIDED: count('VOIDED'),
    },
    ...(count('ENDED') > 0 && { endedChanges: count('ENDED') }),
    refusals,
    noise,
    ...noiseAlarmOf(state),
    unratified: waitingReviews(state),
    rollouts: runningRollouts(state),
  }
}

/** Returns what a key may do and from when, which explains KEY_PENDING and KEY_TOO_NEW. */
function keyStanding({ constants, state }: ReadContext, keyId: Hex32): KeyStanding | undefined {
  const row = state.keys.get(keyId)
  const key = state.governance.key(keyId)
  if (row === undefined || key === undefined) return undefined
  const { registeredAt, acknowledgedAt } = row
  const countsFrom = registeredAt === undefined ? null : later(registeredAt, constants.coolOffMs)
  return {
    state: stateOf(),
    // Keys from genesis are registered at time 0, so they have no cool-off.
    ...(registeredAt === undefined || registeredAt === 0 ? {} : { registeredAt }),
    ...definedFields({ acknowledgedAt }),
    ...(registeredAt === 0 || countsFrom === null ? {} : { countsFrom }),
  }

  function stateOf(): KeyStanding['state'] {
    if (key?.status === 'revoked') return 'revoked'
    if (acknowledgedAt === undefined) return 'pending'
    return countsFrom !== null && countsFrom <= state.logTime ? 'active' : 'waiting'
  }
}

export function noiseAlarmOf(
  state: State,
): Pick<MachineStatus, 'lastNoiseIndex' | 'noiseAcknowledged'> {
  // Noise from before level 11 has no index, and is older than any acknowledgement.
  const { noise, lastNoiseIndex = Math.min(noise, 1) } = state.stored
  const upTo = Number(state.valueAt(noiseAcknowledgedPath) ?? 0)
  return { lastNoiseIndex, noiseAcknowledged: noise > 0 && lastNoiseIndex <= upTo }
}
