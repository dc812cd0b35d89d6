import { deliveredAt, isOpen, type Path, type Stage } from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { validRequests } from '../../../core/state-machine/rollback/grant.js'
import type {
  EntryRollout,
  RolloutState,
  RolloutSummary,
  RolloutView,
  RunningRollout,
  Viewer,
  RolloutProgress,
  TallyView,
} from '../views.js'
import {
  isRollingOut,
  isUnfinished,
  stageOf,
} from '../../../core/state-machine/state/change-index.js'
import {
  writeRowId,
  type ChangeRow,
  type EntryRow,
  type Staged,
  type WriteRow,
  type TallyRow,
} from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { deliveryAt, requireStagedActivation } from '../../../core/state-machine/stages/rollout.js'
import { countingTallies } from '../../../core/state-machine/stages/tallies.js'
import { revisionOutside } from '../../../core/state-machine/state/config-tree.js'

/** Returns undefined for a change that has no stages or was never active. */
export function rolloutSummary(
  { state }: Pick<ReadContext, 'state'>,
  change: ChangeRow,
): RolloutSummary | undefined {
  const { rollout } = change
  if (rollout === undefined) return undefined
  const { stages } = requireStagedActivation(state, change)
  return { ...progressOf(stages, stageOf(rollout)), state: stateOf(change, rollout, state.logTime) }
}

/** Returns undefined for a change without stages, or one that was closed before activation. */
export function rolloutView(context: ReadContext, change: ChangeRow): RolloutView | undefined {
  const summary = rolloutSummary(context, change)
  if (summary === undefined || change.rollout === undefined) return plannedView(context, change)
  const { changeId, rollout } = change
  const { moves, until, paused, wordsFrom, selections = [] } = rollout
  const tallies = isRollingOut(change) ? tallyViews(context, change) : []
  const standing =
    paused?.emergency === undefined
      ? undefined
      : context.state.changes.get(paused.emergency)?.standing
  const word = paused === undefined ? 'pause' : 'resume'
  const asked = isUnfinished(change) ? validRequests(context, changeId, word, wordsFrom).keys() : []
  return {
    ...summary,
    plan: requireStagedActivation(context.state, change).stages,
    moves: moves.map((move, stage) => ({
      stage,
      ...move,
      ...(rollout.cured?.includes(stage) && { cured: true }),
    })),
    ...(until !== undefined && { until }),
    ...(paused && { paused: { ...paused, ...(standing !== undefined && { standing }) } }),
    asked: [...asked].sort(compareCodeUnits),
    ...(selections.length > 0 && { selections }),
    ...(tallies.length > 0 && { tallies }),
  }
}

/** A node's status lists at most this many. `countersign changes` lists all. */
const shownMax = 100

/** Returns the unfinished rollouts in order of activation. */
export function runningRollouts(state: State): readonly RunningRollout[] {
  const running = [...state.stageIndex.rollingOut].flatMap((id) => state.changes.get(id) ?? [])
  const begunAt = ({ rollout }: ChangeRow): number => rollout?.moves[0]?.index ?? 0
  return running
    .sort((a, b) => begunAt(a) - begunAt(b) || compareCodeUnits(a.changeId, b.changeId))
    .slice(0, shownMax)
    .flatMap((change) => {
      const summary = rolloutSummary({ state }, change)
      const { changeId, title, rollout: { until } = {} } = change
      return summary ? [{ changeId, title, ...summary, ...(until !== undefined && { until }) }] : []
    })
}

function plannedView({ reader }: ReadContext, change: ChangeRow): RolloutView | undefined {
  const { stages: plan } = isOpen(change) ? reader.body(change) : {}
  if (plan === undefined) return undefined
  const progress = { stage: 0, stages: plan.length, share: 0 }
  return { state: 'planned', ...progress, plan, moves: [], asked: [] }
}

function stateOf(
  change: ChangeRow,
  { paused, until }: NonNullable<ChangeRow['rollout']>,
  now: number,
): RolloutState {
  if (!isUnfinished(change)) return 'everywhere'
  if (change.state !== 'ACTIVE') return 'ended'
  if (paused !== undefined) return 'paused'
  return until !== undefined && until <= now ? 'held' : 'running'
}

type SeenEntry = EntryRow & { readonly rollout?: EntryRollout }

/** Returns the viewer's entry at a path. During a rollout that may still be the previous value. */
export function entryFor(
  state: State,
  path: Path,
  viewer: Viewer | undefined,
): SeenEntry | undefined {
  const row = state.entries.get(path)
  const entry = row && withoutSalt(row)
  const found = stagedWriteAt(state, path)
  if (found === undefined) return entry
  const { change, write } = found
  const rollout = rolloutAt(state, found)
  const delivery = deliveryAt(requireStagedActivation(state, change), change)
  const hasIt = viewer === 'tree' || deliveredAt(delivery, viewer) !== undefined
  if (hasIt) return entry && { ...entry, rollout }
  const before = state.writes.get(writeRowId(path, revisionOutside(state, write)))
  if (before === undefined || before.content.kind === 'deleted') return undefined
  const { content, createRevision, modRevision, changeId } = before
  return { path, content, createRevision, modRevision, changeId, rollout }
}

/** With the salt, somebody who may read only a part of a layout could test guesses at the rest. */
function withoutSalt(row: EntryRow): EntryRow {
  const { path, content, createRevision, modRevision, changeId, salt } = row
  return salt === undefined ? row : { path, content, createRevision, modRevision, changeId }
}

/** Returns the rollout of a write that has not reached all readers. */
export function rolloutOfWrite(
  state: State,
  { path, modRevision }: Pick<WriteRow, 'path' | 'modRevision'>,
): EntryRollout | undefined {
  const found = stagedWriteAt(state, path)
  return found?.write.modRevision === modRevision ? rolloutAt(state, found) : undefined
}

/** Returns the paths that a running rollout deletes, and that some readers therefore still have. */
export function leavingPaths(
  { stageIndex, changes, entries }: State,
  isWanted: (path: Path) => boolean,
): readonly Path[] {
  const paths = [...stageIndex.rollingOut].flatMap((id) => changes.get(id)?.paths ?? [])
  return [...new Set(paths.filter(isWanted))].filter((path) => !entries.has(path))
}

interface StagedWrite {
  readonly change: Staged
  readonly write: WriteRow
}

/** Returns the last write of the path, if it belongs to a running rollout. */
function stagedWriteAt(state: State, path: Path): StagedWrite | undefined {
  if (state.stageIndex.rollingOut.size === 0) return undefined
  const last = state.writeIndex.lastRevision(path)
  const write = last === undefined ? undefined : state.writes.get(writeRowId(path, last))
  const change = write && state.changes.get(write.changeId)
  if (write === undefined || !isRollingOut(change)) return undefined
  // A freeze that detectors set because of the change applies to all readers at once.
  return change.rollout.moves[0]?.index === last ? { change, write } : undefined
}

function rolloutAt(state: State, { change, write }: StagedWrite): EntryRollout {
  const { changeId, rollout } = change
  const { stages } = requireStagedActivation(state, change)
  return { changeId, modRevision: write.modRevision, ...progressOf(stages, stageOf(rollout)) }
}

export function progressOf(stages: readonly Stage[], stage: number): RolloutProgress {
  const shares = stages.slice(0, stage + 1).map((one) => ('share' in one ? one.share : 0))
  return { stage, stages: stages.length, share: maxOf(shares) }
}

/** Returns the tallies that count now, by verdict and then by node. */
export function tallyViews(context: ReadContext, change: ChangeRow): readonly TallyView[] {
  const verdicts: readonly TallyRow['verdict'][] =
    change.state === 'ROLLED_BACK' ? ['recovered'] : isRollingOut(change) ? ['select', 'pass'] : []
  return verdicts
    .flatMap((verdict) => countingTallies(context, change, verdict))
    .map(({ node, person, stage, verdict, selection, counts, since, index, at, cured }) => ({
      node,
      person,
      stage,
      verdict,
      counts,
      since,
      index,
      at,
      ...(selection && { selection }),
      ...(cured && { cured }),
    }))
}
