import { hasFeature } from '../../approval/bodies/features.js'
import { flagPathsOf } from '../../approval/rules/standing.js'
import { durationMs, later } from '../../approval/forms/duration.js'
import type { Delivery } from '../../approval/delivery.js'
import type { Ms, Revision, Stage } from '../../approval/types.js'
import { invariant } from '../../../base/invariant.js'
import { compareCodeUnits } from '../../signing/json.js'
import type { ApplyContext } from '../apply-context.js'
import type { Activation, WrittenPath } from '../events.js'
import { isRollingOut } from '../state/change-index.js'
import {
  writeRowId,
  type ChangeRow,
  type Rollout,
  type Staged,
  type WriteRow,
} from '../state/records.js'
import type { State } from '../state/state.js'
import { atPath } from '../../approval/forms/path-list.js'
import { loadValues } from '../state/large-change.js'
import { createsFlag, retryLapsesUnder, findUnfinishedBefore } from '../rollback/rests-on.js'

export function requireStagedActivation(
  state: State,
  change: ChangeRow,
): Activation & { readonly stages: readonly Stage[] } {
  const activation = state.activationOf(change)
  const { stages } = activation ?? {}
  invariant(
    activation !== undefined && stages !== undefined,
    'A change goes out in stages that its activation does not have.',
  )
  return { ...activation, stages }
}

/** Returns how far the change was delivered at the log index `upTo`. Without `rollout`, that is its activation. */
export function deliveryAt(
  { changeId, index, at, stages, seed, reports }: Activation,
  { rollout }: Pick<ChangeRow, 'rollout'> = {},
  upTo: Revision = Infinity,
): Delivery {
  const soFar = <Step extends { readonly index: Revision }>(steps: readonly Step[]): Step[] =>
    steps.filter((step) => step.index <= upTo)
  return {
    changeId,
    moves: soFar(rollout?.moves ?? [{ index, at }]),
    ...(stages && { stages }),
    ...(seed !== undefined && { seed }),
    ...(stages && reports && { selections: soFar(rollout?.selections ?? []) }),
  }
}

/** Reports whether this stage is a share below 100 %, whose replicas the nodes select if the rules wait for reports. */
export function isSelecting(stages: readonly Stage[], stage: number): boolean {
  return stage < stages.length - 1 && 'share' in (stages[stage] ?? {})
}

export function stageBakeMs(stages: readonly Stage[], stage: number): Ms {
  return durationMs(stages[stage]?.bake ?? '0s')
}

/** Returns the rollout of a change that is being activated, which begins its first stage. */
export function beginRollout(
  { state, index, isTick }: ApplyContext,
  stages: readonly Stage[],
  { seed, reports }: Activation,
): Rollout {
  const at = state.logTime
  const isTimed = isTick && stages.length > 1
  return {
    stages: stages.length,
    ...(seed !== undefined && { seed }),
    moves: [{ index, at }],
    ...(reports && { selections: [] }),
    wordsFrom: index,
    ...(isTimed && { until: later(at, stageBakeMs(stages, 0)) }),
  }
}

/**
 * Pauses the rollouts whose paths an emergency or a choice has overwritten. Their approvers did not know of it, so people
 * must resume them.
 */
export function pauseOverwritten(context: ApplyContext, overwriting: ChangeRow): void {
  const { changeId: emergency, paths, isChoice } = overwriting
  const { changes, stageIndex } = context.state
  for (const changeId of [...stageIndex.rollingOut].sort(compareCodeUnits)) {
    const change = changes.get(changeId)
    if (!isRollingOut(change) || change.rollout.paused !== undefined) continue
    // A path pauses it only once, or regular scaling would keep it from finishing.
    const isOverwritten = isChoice
      ? paths.some((path) => {
          const write = findUnfinishedBefore(context.state, context, path)
          return write?.changeId === changeId && !switchesNewFlag(context, overwriting, write)
        })
      : change.paths.some((path) => atPath(paths, path))
    if (isOverwritten) pause(context, change, { by: [], emergency })
  }
}

/** A flag is created in order to be switched. The end of a temporary choice would delete it again, so that one pauses. */
function switchesNewFlag(
  { state, reader }: ApplyContext,
  choice: ChangeRow,
  write: WriteRow,
): boolean {
  if (!hasFeature(state.governance, 'flagSwitches') || !createsFlag(state, write)) return false
  const approval = state.governance.standing.get(choice.standing ?? '')
  const isFlag = approval !== undefined && flagPathsOf(approval).includes(write.path)
  return isFlag && reader.body(choice).lasts === undefined
}

/** Blocks further stages until people resume the rollout. Readers who have the new value keep it. */
export function pause(
  context: ApplyContext,
  change: Staged,
  who: Pick<NonNullable<Rollout['paused']>, 'by' | 'emergency'>,
): void {
  const { state, index, events } = context
  const { changeId, rollout } = change
  const paused = { at: state.logTime, ...who }
  state.changes.put(changeId, {
    ...change,
    updatedIndex: index,
    rollout: { ...rollout, wordsFrom: index + 1, paused },
  })
  events.push({ kind: 'paused', changeId, ...who })
  retryLapsesUnder(state, change, index)
}

export function resume(
  { state, index, events }: ApplyContext,
  change: Staged,
  by: readonly string[],
): void {
  const { changeId, rollout } = change
  const { paused: _over, ...rest } = rollout
  state.changes.put(changeId, { ...change, rollout: { ...rest, wordsFrom: index + 1 } })
  events.push({ kind: 'resumed', changeId, by })
}

/**
 * Returns what a stage that begins at this index delivers: the activation's writes, except those that an emergency
 * change has overwritten by then.
 */
export function writtenByStage(
  state: State,
  { written }: Activation,
  index: Revision,
): readonly WrittenPath[] {
  loadValues(state, written)
  return written.flatMap(({ path, modRevision }) => {
    const next = state.writeIndex.revisionAfter(path, modRevision)
    return next !== undefined && next < index ? [] : [writtenAt(state, path, modRevision)]
  })
}

export function writtenAt(state: State, path: string, modRevision: Revision): WrittenPath {
  const row = state.writes.get(writeRowId(path, modRevision))
  invariant(row !== undefined, 'An activation names a write that is not kept.', { path })
  const { previousModRevision, createRevision, content } = row
  return { path, modRevision, previousModRevision, createRevision, content }
}
