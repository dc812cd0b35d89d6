/** Derives an incident from the change's records. Nothing is stored twice, and every node gives the same answer. */
import {
  type Hex16,
  type Id,
  type Ms,
  type Path,
  type Revision,
} from '../../../core/approval/index.js'
import { maxOf, minOf } from '../../../base/lists.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { Activation } from '../../../core/state-machine/events.js'
import { freezePathOf } from '../../../core/approval/documents/freeze.js'
import { grantInForce, grantUntil } from '../../../core/state-machine/rollback/grant.js'
import {
  activationRowId,
  writeRowId,
  type ChangeRow,
  type DetectionRow,
} from '../../../core/state-machine/state/records.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { rollbackView } from '../changes/rollback-view.js'
import { agreedEnding } from './ending.js'
import {
  lagMsMax,
  timesFrom,
  type DetectionView,
  type IncidentState,
  type IncidentStep,
  type IncidentSummary,
  type IncidentView,
} from './incident-view.js'
import { hasEnded } from '../../../core/state-machine/state/change-index.js'

/** If no action follows, detectors repeat their reports for as long as the change bakes. */
const reportsShownMax = 100
/** The most evidence in one answer. The rest is only in the audit log. */
const evidenceBytesMax = 1024 * 1024

export function listIncidents(
  context: ReadContext,
  { limit, before = Infinity }: { readonly limit: number; readonly before?: Revision },
): readonly IncidentSummary[] {
  const page: IncidentSummary[] = []
  let taken = 0
  let lastIndex: Revision | undefined
  for (const { changeId, index } of context.state.incidentIndex.begun(before)) {
    if (++taken > limit && index !== lastIndex) break
    lastIndex = index
    const found = summaryOf(context, changeId, index)
    if (found !== undefined) page.push(found)
  }
  return page
}

export function incidentOf(context: ReadContext, changeId: Hex16): IncidentView | undefined {
  const { state } = context
  const began = state.incidentIndex.beganAt(changeId)
  const change = state.changes.get(changeId)
  if (began === undefined || change === undefined) return undefined
  const summary = summaryOf(context, changeId, began)
  if (summary === undefined) return undefined
  const shown = state.detectionIndex.of(changeId, reportsShownMax)
  const rollback = change.state === 'ACTIVE' ? rollbackView(context, change) : undefined
  const leaves = state.subjects.get(`change/${changeId}`)
  return {
    ...summary,
    timeline: timelineOf(state, change, shown),
    detections: firstOfEach(shown),
    omitted: state.detectionIndex.countOf(changeId) - shown.length,
    obstacle: rollback?.why ?? (hasEnded(change) ? 'It was temporary, and has ended.' : ''),
    inTheWay: rollback?.first ?? [],
    ...(leaves !== undefined && {
      leaves: {
        last: leaves.last,
        ...(leaves.activated !== undefined && { activated: leaves.activated }),
        ...(leaves.takenBack !== undefined && { takenBack: leaves.takenBack }),
      },
    }),
  }
}

function summaryOf(
  context: ReadContext,
  changeId: Hex16,
  beganIndex: Revision,
): IncidentSummary | undefined {
  const { state } = context
  const change = state.changes.get(changeId)
  const activation = state.activationOf(change)
  if (change === undefined || activation === undefined) return undefined
  const words = state.detectionIndex.of(changeId, reportsShownMax)
  const [first] = words
  const [earliest] = [
    ...words.slice(0, 1),
    ...rollbackRequests(state, change),
    ...(change.closed ? [change.closed] : []),
  ].sort((a, b) => a.index - b.index)
  const detectedAt = earliest === undefined ? activation.at : timeOf(earliest, words)
  const firstBadAt = firstHarmOf(change, activation, words)
  const incidentState = stateOf(context, change)
  const { closed } = change
  const endedAt =
    incidentState === 'rolled-back'
      ? closed && timeOf(closed, words)
      : endOf(change, incidentState, activation)
  const summary = {
    changeId,
    title: change.title,
    state: incidentState,
    ...(first !== undefined && { trigger: first.trigger }),
    beganIndex,
    activatedAt: activation.at,
    detectedAt,
    ...(endedAt !== undefined && { endedAt }),
    ...(incidentState === 'rolled-back' &&
      endedAt !== undefined &&
      restorationOf(endedAt - (firstBadAt ?? detectedAt))),
    ...(incidentState === 'rolled-back' && recoveryOf(change, activation, { firstBadAt, endedAt })),
    ...agreedEnding(context, change),
  }
  return firstBadAt === undefined ? summary : { ...summary, ...timesFrom(firstBadAt, summary) }
}

/** If no detector blamed the change, only the tallies of the recovery tell when its replicas began to fail. */
function firstHarmOf(
  { recovery }: ChangeRow,
  { at }: Activation,
  words: readonly DetectionRow[],
): Ms | undefined {
  const harms = words.map(({ from }) => from)
  if (recovery?.harmedAt !== undefined) harms.push(Math.max(at, recovery.harmedAt))
  return harms.length === 0 ? undefined : minOf(harms)
}

/** Returns the time of an entry. Log time lags, but no entry is earlier than a sample that was reported before it. */
function timeOf(
  { index, at }: Pick<Activation, 'index' | 'at'>,
  words: readonly DetectionRow[],
): Ms {
  const sampled = words.filter((word) => word.index <= index).map(({ to }) => to)
  return Math.min(maxOf([at, ...sampled]), at + lagMsMax)
}

/**
 * Zero is no measurement: a rollback by one person is also the first sign of its incident, and log time stands still
 * between Ticks.
 */
function restorationOf(ms: Ms): Pick<IncidentSummary, 'timeToRestoreMs'> {
  return ms > 0 ? { timeToRestoreMs: ms } : {}
}

function recoveryOf(
  { recovery }: ChangeRow,
  { at, reports }: Activation,
  {
    firstBadAt,
    endedAt = at,
  }: { readonly firstBadAt: Ms | undefined; readonly endedAt: Ms | undefined },
): Pick<IncidentSummary, 'recoveredAt' | 'timeToRecoverMs' | 'awaitsRecovery'> {
  if (recovery === undefined) return reports === undefined ? {} : { awaitsRecovery: true }
  // The nodes knew no replica that had the change, so they saw none recover.
  if (recovery.counts.reached === 0) return {}
  const recoveredAt = Math.max(endedAt, Math.min(recovery.since, recovery.at + lagMsMax))
  const from = Math.max(at, firstBadAt ?? at)
  return { recoveredAt, timeToRecoverMs: Math.max(0, recoveredAt - from) }
}

function stateOf(context: ReadContext, change: ChangeRow): IncidentState {
  if (change.state === 'ROLLED_BACK' && !hasEnded(change)) return 'rolled-back'
  if (freezesOf(context.state, change.changeId).length > 0) return 'frozen'
  return grantInForce(context, change).kind === 'granted' ? 'open' : 'watched'
}

/** A freeze does not end an incident, because people still have to act. */
function endOf(change: ChangeRow, state: IncidentState, { grant }: Activation): Ms | undefined {
  if (state !== 'watched') return undefined
  return change.closed?.at ?? (grant && grantUntil(change, grant))
}

function timelineOf(
  state: State,
  change: ChangeRow,
  words: readonly DetectionRow[],
): readonly IncidentStep[] {
  const { changeId, takenBack: rollbackId = '' } = change
  const began = state.activationOf(change)
  const back = state.activations.get(rollbackId)
  const steps: IncidentStep[] = [
    ...(began === undefined ? [] : [stepOf('activated', began)]),
    ...words.map(({ at, index, person }) => ({ at, index, what: 'blamed', by: [person] }) as const),
    ...rollbackRequests(state, change),
    ...rolloutSteps(state, change),
    ...freezesOf(state, changeId).map((freeze) => stepOf('frozen', freeze)),
  ]
  if (back !== undefined && !hasEnded(change)) {
    const through = back.changeId === changeId ? {} : { through: back.changeId }
    steps.push({ ...stepOf('rolled-back', back), ...through })
  }
  // The sort is stable, so within an entry the effect stays after the message that caused it.
  return steps.sort((a, b) => a.index - b.index)
}

function rolloutSteps(state: State, { changeId, rollout }: ChangeRow): readonly IncidentStep[] {
  if (rollout === undefined) return []
  const { moves, paused } = rollout
  const over = state.activationOf(state.changes.get(paused?.emergency ?? ''))
  const began = moves.map((move, stage) => ({ ...move, what: 'staged', stage, by: [] }) as const)
  const words = state.decisionIndex.of(changeId).flatMap(({ word, at, index, enough: by }) => {
    if (by === undefined) return []
    return [{ at, index, what: word === 'pause' ? 'paused' : 'resumed', by } as const]
  })
  return [...began.slice(1), ...words, ...(over === undefined ? [] : [stepOf('paused', over)])]
}

/** Returns the requests for the rollback, and the proposal of a separate change that performed it. */
function rollbackRequests(
  { decisionIndex, activations, changes }: State,
  { changeId, takenBack: rollbackId = '' }: ChangeRow,
): readonly IncidentStep[] {
  const through = activations.get(rollbackId)?.changeId ?? changeId
  const other = through === changeId ? undefined : changes.get(through)
  return [
    ...decisionIndex
      .of(changeId)
      .filter(({ word }) => word === 'rollback')
      .map(({ at, index, person }) => ({ at, index, what: 'asked', by: [person] }) as const),
    ...(other === undefined
      ? []
      : [
          {
            at: other.openedAt,
            index: other.openedIndex,
            what: 'asked',
            by: [other.author],
            through,
          } as const,
        ]),
  ]
}

function stepOf(what: IncidentStep['what'], { at, index, counted }: Activation): IncidentStep {
  const by = counted.map(({ person }) => person).sort(compareCodeUnits)
  return { at, index, what, by: [...new Set<Id>(by)] }
}

/** Returns the freezes that detectors set, even if people have lifted or replaced them since. */
function freezesOf(state: State, changeId: Hex16): readonly Activation[] {
  const path: Path = freezePathOf(changeId)
  return state.writeIndex.revisions(path).flatMap((index) => {
    if (state.writes.get(writeRowId(path, index))?.changeId !== changeId) return []
    const activation = state.activations.get(activationRowId(index, 0))
    // The change itself may write that path.
    return activation?.mode === 'freeze' ? [activation] : []
  })
}

/** Returns each detector's first report, with its evidence while the size limit allows. */
function firstOfEach(words: readonly DetectionRow[]): readonly DetectionView[] {
  const seen = new Set<Id>()
  let bytes = 0
  return words.flatMap((row) => {
    if (seen.has(row.person)) return []
    seen.add(row.person)
    const {
      changeId: _change,
      contentDigest: _content,
      keyId: _key,
      result: _result,
      ...word
    } = row
    bytes += word.detached.reduce((sum, part) => sum + part.length, 0)
    return [bytes > evidenceBytesMax ? { ...word, detached: [] } : word]
  })
}
