/** Reads what took effect under a prefix, the latest first. */
import {
  epochPath,
  epochStartIndex,
  isDeploymentPath,
  restoreId,
  type Revision,
} from '../../core/approval/index.js'
import { pushAll } from '../../base/lists.js'
import type {
  ChangeListed,
  ChangeView,
  HistoryView,
  IncidentStep,
  TimelineEvent,
} from '../../domain/queries/index.js'
import type { CountersignClient } from '../api/index.js'

type Source = Pick<
  CountersignClient,
  'timeline' | 'listChanges' | 'getChange' | 'getIncident' | 'history'
>

export interface HistoryRequest {
  readonly prefix: string
  /** The earliest time, or 0. */
  readonly from: number
  /** The most events, and the most changes. */
  readonly limit: number
  readonly local: boolean
}

export interface Timeline {
  readonly events: readonly TimelineEvent[]
  /** Ordered by their latest event. */
  readonly changes: readonly ChangeListed[]
  readonly revision: Revision
  /** True if `limit` has cut off earlier events. */
  readonly hasMore: boolean
  /** Set if only this many of the latest proposals were searched, and an older one may have an event. */
  readonly searched?: number
}

interface Found {
  readonly events: TimelineEvent[]
  readonly changes: Map<string, ChangeListed>
}

const pageEventsMax = 200
/** After so many pages with few events, the prefix is a quiet one in a long history. Its own changes are then the shorter way. */
const sparsePagesMax = 3
const proposalsMax = 5000

export async function readTimeline(source: Source, request: HistoryRequest): Promise<Timeline> {
  const found: Found = { events: [], changes: new Map() }
  const limit = Math.min(request.limit, pageEventsMax)
  let before = Number.MAX_SAFE_INTEGER
  let revision: Revision | undefined
  for (let sparse = 0; sparse < sparsePagesMax;) {
    const page = await source.timeline({ ...request, limit, before })
    const { events, changes, next } = page.value
    revision ??= page.revision
    pushAll(found.events, events)
    for (const change of changes) found.changes.set(change.changeId, change)
    if (next === 0 || found.changes.size > request.limit)
      return { ...cut(found, request), revision }
    if (events.length < limit || next >= before) sparse++
    before = next
  }
  const listed = await addFromChanges(source, request, before, found)
  return { ...cut(found, request), ...listed, revision: revision ?? listed.revision }
}

/** Returns when a write took effect. That of a restore is stored with the time of its backup. */
export async function timeOfWrite(
  source: Source,
  { at, modRevision }: HistoryView,
  local: boolean,
): Promise<number> {
  if (modRevision !== epochStartIndex(modRevision)) return at
  const page = await source.timeline({ from: at, limit: 1, before: modRevision + 1, local })
  return page.value.events.find(({ index }) => index === modRevision)?.at ?? at
}

function cut(found: Found, { limit }: HistoryRequest): Omit<Timeline, 'revision'> {
  const events = found.events.toSorted((a, b) => b.index - a.index)
  const ids = [...new Set(events.map(({ changeId }) => changeId))]
  const changes = ids.flatMap((id) => found.changes.get(id) ?? []).slice(0, limit)
  return { events: events.slice(0, limit), changes, hasMore: events.length > limit }
}

/** Adds the events below the index `before`, from the changes under the prefix. */
async function addFromChanges(
  source: Source,
  { prefix, from, limit, local }: HistoryRequest,
  before: Revision,
  found: Found,
): Promise<Pick<Timeline, 'revision' | 'searched'>> {
  const searched = Math.max(proposalsMax, limit)
  const states = ['ACTIVE', 'ROLLED_BACK'] as const
  const { value, revision } = await source.listChanges({ prefix, states, local, limit: searched })
  const isWanted = ({ at, index }: TimelineEvent): boolean => at >= from && index < before
  // No event of a change is later than its last update, so the search can end before all are read.
  const latest = [...found.changes.keys()].map(() => Infinity)
  let tooEarly = 0
  for (const { changeId, updatedIndex } of value.toSorted(
    (a, b) => b.updatedIndex - a.updatedIndex,
  )) {
    if (updatedIndex < tooEarly || latest.filter((index) => index > updatedIndex).length > limit)
      break
    const { value: change } = await source.getChange(changeId, { local })
    const incident =
      change.state === 'ROLLED_BACK' ? await source.getIncident(changeId, { local }) : undefined
    const all = eventsOf(change, incident?.value.timeline ?? [])
    tooEarly = Math.max(tooEarly, all.find(({ at }) => at < from)?.index ?? 0)
    const events = all.filter(isWanted)
    pushAll(found.events, events)
    if (events[0] === undefined || found.changes.has(changeId)) continue
    latest.push(events[0].index)
    const row = await source.listChanges({
      idPrefix: changeId,
      withDifference: true,
      local,
      limit: 1,
    })
    for (const change of row.value) found.changes.set(changeId, change)
  }
  pushAll(found.events, (await readRestores(source, local)).filter(isWanted))
  return { revision, ...(value.length === searched && { searched }) }
}

/** The latest comes first. */
function eventsOf(change: ChangeView, incident: readonly IncidentStep[]): readonly TimelineEvent[] {
  const { changeId, title, state, author, paths, activation, rollout } = change
  if (activation === undefined) return []
  const path = paths[0] ?? ''
  const isEmergency = change.kind === 'emergency'
  const facts = { changeId, title, state, isEmergency, by: [author], path, pathCount: paths.length }
  const first = paths.some(isDeploymentPath) ? 'deployment' : 'activation'
  const events = (rollout?.moves ?? [activation]).map(({ at, index }, stage): TimelineEvent => ({
    ...facts,
    kind: stage === 0 ? first : 'stage',
    at,
    index,
    ...(rollout && { stage: { number: stage + 1, of: rollout.stages } }),
  }))
  for (const { what, through, at, index, by } of incident) {
    // A rollback that was proposed is a change with an event of its own.
    if (what === 'rolled-back' && through === undefined)
      events.push({ ...facts, kind: 'rollback', at, index, by })
  }
  return events.reverse()
}

/** These have the time of their backup, which is all that the history of a path knows. */
async function readRestores(source: Source, local: boolean): Promise<readonly TimelineEvent[]> {
  const { value } = await source.history(epochPath, { local, limit: pageEventsMax })
  return value.map(({ at, modRevision: index }) => ({
    kind: 'restore',
    at,
    index,
    changeId: restoreId,
    title: '',
    state: 'ACTIVE',
    isEmergency: false,
    by: [],
    path: '/',
    pathCount: 1,
  }))
}
