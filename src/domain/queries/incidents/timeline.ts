/**
 * Lists what took effect in a period. Activations and stages are stored in log order, and log time rises with it, so a
 * binary search finds the end of the period and the work does not grow with the length of the history.
 */
import {
  asDocument,
  epochPath,
  epochStartIndex,
  isAtOrBelow,
  isDeploymentPath,
  restoreId,
} from '../../../core/approval/index.js'
import type {
  ChangeState,
  Freeze,
  Hex16,
  Id,
  Ms,
  Path,
  Revision,
} from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import type { Activation, HealingMode } from '../../../core/state-machine/events.js'
import {
  activationRowId,
  indexOfActivationRowId,
  writeOfRowId,
  writeRowId,
  type ChangeRow,
} from '../../../core/state-machine/state/records.js'
import { findActivations } from './activations-under.js'
import { restoreOf } from '../epoch-document.js'
import { cachedExcerpts } from '../excerpts.js'
import type { ChangeListed, Restricted } from '../views.js'
import { hasEnded, type StageStart } from '../../../core/state-machine/state/change-index.js'

/** Both ends are inclusive. */
export interface Period {
  readonly from: Ms
  readonly to: Ms
}

export interface TimelineQuery extends Period, Restricted {
  readonly limit: number
  /** The most activations, and the most stages, that are examined. Restricted ones count. */
  readonly examinedMax: number
  /** Only what wrote this path or one under it. A restore concerns every path. */
  readonly prefix?: string
  /** Asks for a page of the events below this index. A page has all events of an index, so it may exceed `limit`. */
  readonly before?: Revision
}

export type TimelinePageQuery = Pick<TimelineQuery, 'from' | 'limit' | 'prefix' | 'before'>

export interface TimelinePage {
  /** Newest first. A short or empty page does not mean the end; only `next` does. */
  readonly events: readonly TimelineEvent[]
  readonly changes: readonly ChangeListed[]
  /** The `before` of the next page, or 0 at the end. */
  readonly next: Revision
}

export interface TimelineEvent {
  readonly kind: 'activation' | 'deployment' | 'stage' | 'rollback' | 'restore' | HealingMode
  readonly at: Ms
  readonly index: Revision
  readonly changeId: Hex16
  readonly title: string
  /** The state of the change now. */
  readonly state: ChangeState
  readonly isEmergency: boolean
  /** The author, or for a rollback those who asked for it. */
  readonly by: readonly Id[]
  /** The first of its paths. */
  readonly path: Path
  readonly pathCount: number
  /** Set for a staged change. `number` counts from 1. */
  readonly stage?: { readonly number: number; readonly of: number }
  /** The node that the autopilot acted on. */
  readonly node?: Id
  /** The name of the standing approval that the change uses. */
  readonly standing?: Id
  /** With the kind `rollback`: a temporary change has ended as it was signed. Released clients refuse a new kind. */
  readonly isEnd?: boolean
}

export interface TimelineEvents {
  /** Newest first. */
  readonly events: readonly TimelineEvent[]
  /** False if a limit was reached, so that events older than the last one may be missing. */
  readonly isComplete: boolean
  /** Set for a page: the `before` of the next one, or 0 at the end. */
  readonly next?: Revision
}

/** The context is valid for one step only. */
type Current = () => ReadContext

/** An event's size in a response, without its title and path. */
const eventBytes = 240

interface ActivationExcerpt extends Pick<
  Activation,
  'changeId' | 'mode' | 'at' | 'index' | 'node' | 'counted'
> {
  /** The deepest folder that holds all that was written. */
  readonly folder: string
}

const findActivation = cachedExcerpts({
  table: ({ activations }) => activations,
  make: (_context, { written, grant: _grant, ...rest }): ActivationExcerpt => ({
    ...rest,
    folder: folderOf(written),
  }),
})

function folderOf(written: Activation['written']): string {
  const above = (path: string): string => path.slice(0, path.lastIndexOf('/', path.length - 2) + 1)
  let folder = above(written[0]?.path ?? '/')
  for (const { path } of written) while (!path.startsWith(folder)) folder = above(folder)
  return folder
}

interface ChangeExcerpt {
  readonly facts: Omit<TimelineEvent, 'kind' | 'at' | 'index'>
  readonly isDeployment: boolean
  readonly rollout: ChangeRow['rollout']
  readonly activation: string
  /** Set for a temporary change that has ended. Empty unless people ended it early. */
  readonly endedBy: readonly Id[] | undefined
}

const findChange = cachedExcerpts({ table: ({ changes }) => changes, make: excerptOf })

export function* timelineOf(current: Current, query: TimelineQuery): Steps<TimelineEvents> {
  const end = Math.min(yield* firstIndexAfter(current, query.to), query.before ?? Infinity)
  const activations = yield* findActivations(current, end, query)
  const starts = (yield* stagesOfFew(current, end, activations(), query)) ?? allStages(current, end)
  const parts = [
    yield* collect(query, activationsOf(current, activations(), query)),
    yield* collect(query, stagesOf(current, starts, query)),
    yield* collect(query, restoresBefore(current, end)),
  ]
  const cut = maxOf(parts.map(({ stoppedAt }) => stoppedAt))
  const events = parts
    .flatMap((part) => part.events)
    .filter(({ index }) => index >= cut)
    .sort((a, b) => b.index - a.index)
  if (query.before !== undefined) return { events, isComplete: cut === 0, next: cut }
  const isComplete = cut === 0 && events.length <= query.limit
  return { events: events.slice(0, query.limit), isComplete }
}

/** Returns an index such that exactly the activations below it took place by `time`. */
function* firstIndexAfter(current: Current, time: Ms): Steps<Revision> {
  let low = 0
  let high = current().state.stored.appliedIndex + 1
  // Most periods end now, so the first probe is the latest activation.
  for (let probe = high; low < high; probe = Math.ceil((low + high) / 2)) {
    const { activations } = current().state
    const [id = ''] = activations.idsBelow('', activationRowId(probe, 0))
    if ((findActivation(current(), id)?.at ?? 0) <= time) low = probe
    else high = indexOfActivationRowId(id)
    yield 0
  }
  return low
}

interface Examined {
  readonly at: Ms
  readonly index: Revision
  /** Undefined if it is restricted or not worth showing. */
  readonly event: () => TimelineEvent | undefined
}

/** `stoppedAt` is the last index that was searched before a limit ended the search, or 0. */
function* collect(
  { from, to, limit, examinedMax }: TimelineQuery,
  newestFirst: Iterable<Examined>,
): Steps<{ readonly events: readonly TimelineEvent[]; readonly stoppedAt: Revision }> {
  const events: TimelineEvent[] = []
  let examined = 0
  let last = 0
  for (const one of newestFirst) {
    if (one.at < from) break
    const isFull = events.length > limit || examined++ >= examinedMax
    if (isFull && one.index < last) return { events, stoppedAt: last }
    last = one.index
    const event = one.at > to ? undefined : one.event()
    if (event !== undefined) events.push(event)
    yield event === undefined ? 0 : eventBytes + event.title.length + event.path.length
  }
  return { events, stoppedAt: 0 }
}

/** Looks each row up afresh, because entries are applied between steps. */
function* activationsOf(
  current: Current,
  ids: Iterable<string>,
  { access, prefix = '/' }: TimelineQuery,
) {
  for (const id of ids) {
    const activation = findActivation(current(), id)
    if (activation === undefined) return
    const at = restoreAt(current(), activation.index)?.at ?? activation.at
    const event = (): TimelineEvent | undefined => {
      if (!writesUnder(current(), id, prefix)) return undefined
      const change = visibleChange(current(), activation.changeId, access)
      return change && activationEvent({ ...activation, at }, change)
    }
    yield { at, index: activation.index, event }
  }
}

/** Reads the whole row only if its folder does not tell. */
function writesUnder(context: ReadContext, activationId: string, prefix: string): boolean {
  const { folder = '/' } = findActivation(context, activationId) ?? {}
  if (isAtOrBelow(folder, prefix)) return true
  if (!prefix.startsWith(folder)) return false
  const written = context.state.activations.get(activationId)?.written ?? []
  return written.some(({ path }) => isAtOrBelow(path, prefix))
}

function* restoresBefore(current: Current, end: Revision): Generator<Examined> {
  for (const index of [...current().state.writeIndex.revisionsBefore(epochPath, end)]) {
    const signed = restoreAt(current(), index)
    const at = signed?.at ?? current().state.writes.get(writeRowId(epochPath, index))?.at ?? 0
    const event = (): TimelineEvent => ({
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
    })
    yield { at, index, event }
  }
}

/** What a restore writes has the log time of its backup. The state keeps the true time of the latest restore only. */
function restoreAt({ state }: ReadContext, index: Revision): { readonly at: Ms } | undefined {
  const body = index === epochStartIndex(index) ? restoreOf(state)?.body : undefined
  return body?.index === index ? body : undefined
}

/** Each costs two rows. A folder with more has enough stages to fill a page from those of all folders. */
const fewActivationsMax = 256

/** Returns the later stages of these activations, newest first. Undefined if reading all stages is the cheaper way. */
function* stagesOfFew(
  current: Current,
  end: Revision,
  activations: Iterable<string>,
  { access, prefix = '/' }: TimelineQuery,
): Steps<readonly StageStart[] | undefined> {
  if (prefix === '/') return undefined
  const ids: string[] = []
  for (const id of activations) {
    if (ids.push(id) > fewActivationsMax) return undefined
    yield 0
  }
  const starts: StageStart[] = []
  for (const id of ids) {
    const { changeId = '' } = findActivation(current(), id) ?? {}
    const change = visibleChange(current(), changeId, access)
    // A rollback is another activation of the same change.
    const moves = change?.activation === id ? (change.rollout?.moves ?? []) : []
    for (const [stage, { index, at }] of moves.entries())
      if (stage > 0 && index < end) starts.push({ changeId, stage, index, at })
    yield 0
  }
  return starts.sort(
    (a, b) => b.index - a.index || compareCodeUnits(b.changeId, a.changeId) || b.stage - a.stage,
  )
}

function* allStages(current: Current, end: Revision): Generator<StageStart> {
  let start = current().state.stageIndex.startBefore(end)
  for (; start !== undefined; start = current().state.stageIndex.startBefore(start)) yield start
}

function* stagesOf(
  current: Current,
  starts: Iterable<StageStart>,
  { access, prefix = '/' }: TimelineQuery,
) {
  for (const { changeId, stage, index, at } of starts) {
    const event = (): TimelineEvent | undefined => {
      const change = visibleChange(current(), changeId, access)
      // The index also has each selection of more replicas within a stage.
      if (change?.rollout?.moves[stage]?.index !== index) return undefined
      if (!writesUnder(current(), change.activation, prefix)) return undefined
      const position = { number: stage + 1, of: change.rollout.stages }
      return { ...change.facts, kind: 'stage', at, index, stage: position }
    }
    yield { at, index, event }
  }
}

function visibleChange(
  context: ReadContext,
  changeId: Hex16,
  access: Restricted['access'],
): ChangeExcerpt | undefined {
  return access?.seesChange(changeId) === false ? undefined : findChange(context, changeId)
}

function activationEvent(
  activation: ActivationExcerpt,
  change: ChangeExcerpt,
): TimelineEvent | undefined {
  const { mode, at, index, node, counted } = activation
  const facts = { ...change.facts, at, index }
  switch (mode) {
    case 'freeze':
      // `freezesIn` lists it with its period.
      return undefined
    case 'rollback':
      if (change.endedBy) return { ...facts, kind: mode, by: change.endedBy, isEnd: true }
      return { ...facts, kind: mode, by: counted.map(({ person }) => person) }
    case 'isolated':
    case 'released':
    case 'replaced':
      return { ...facts, kind: mode, by: [], ...(node !== undefined && { node }) }
    case 'auto':
    case 'manual':
    case 'tick':
      return {
        ...facts,
        kind: change.isDeployment ? 'deployment' : 'activation',
        ...(change.rollout && { stage: { number: 1, of: change.rollout.stages } }),
      }
  }
}

function excerptOf(_context: ReadContext, change: ChangeRow): ChangeExcerpt {
  const { changeId, title, state, kind, author, paths, rollout, activation = '' } = change
  const where = { path: paths[0] ?? '', pathCount: paths.length }
  const facts = {
    changeId,
    title,
    state,
    isEmergency: kind === 'emergency',
    by: [author],
    ...where,
    ...(change.standing !== undefined && { standing: change.standing }),
  }
  const endedBy = hasEnded(change) ? (change.end?.over?.by ?? []) : undefined
  return { facts, isDeployment: paths.some(isDeploymentPath), rollout, activation, endedBy }
}

/** One version of a freeze. `from` and `until` are cut to the time in which that version was the current one. */
export interface FreezeSpan extends Freeze {
  readonly id: Id
  readonly changeId: Hex16 | ''
}

export interface FreezeQuery extends Period {
  /** The most writes that are searched for freezes that were lifted or edited. Current ones are always found. */
  readonly examinedMax: number
}

const freezes = '/sys/freezes/'

/** Returns the freezes that hold at some time in the period, the earliest first. */
export function* freezesIn(current: Current, query: FreezeQuery): Steps<readonly FreezeSpan[]> {
  const overlaps = ({ from, until }: Freeze): boolean =>
    from < until && from <= query.to && until > query.from
  const { governance, writeIndex, writes } = current().state
  const rowIds = new Set(query.examinedMax === 0 ? [] : writes.lastIds(freezes, query.examinedMax))
  for (const [id, freeze] of governance.freezes) {
    const revision = overlaps(freeze) ? writeIndex.lastRevision(freezes + id) : undefined
    if (revision !== undefined) rowIds.add(writeRowId(freezes + id, revision))
  }
  const spans: FreezeSpan[] = []
  for (const rowId of rowIds) {
    const span = spanOf(current(), rowId)
    if (span !== undefined && overlaps(span)) spans.push(span)
    yield 0
  }
  return spans.sort((a, b) => a.from - b.from)
}

function spanOf({ state }: ReadContext, rowId: string): FreezeSpan | undefined {
  const row = state.writes.get(rowId)
  if (row?.content.kind !== 'value') return undefined
  const { path, modRevision } = writeOfRowId(rowId)
  const freeze = asDocument('freeze', row.content.value)
  const next = state.writeIndex.revisionAfter(path, modRevision)
  const replacedAt = next === undefined ? undefined : state.writes.get(writeRowId(path, next))?.at
  return {
    ...freeze,
    id: path.slice(freezes.length),
    changeId: row.changeId,
    from: Math.max(freeze.from, row.at),
    until: Math.min(freeze.until, replacedAt ?? Infinity),
  }
}
