/** Recently activated changes that are still active: the suspects when a signal goes bad. */
import {
  clockPath,
  type Hex16,
  type Hex32,
  type Id,
  type Ms,
  type Path,
  type Revision,
  type Stage,
} from '../../../core/approval/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { checkSameEpoch } from '../../../core/state-machine/epoch/earlier-changes.js'
import { grantInForce, grantUntil } from '../../../core/state-machine/rollback/grant.js'
import { scopePathsOf } from '../services.js'
import type { SelectionView, StageMove } from '../views.js'
import { isRollingOut } from '../../../core/state-machine/state/change-index.js'
import { lastWriter } from '../../../core/state-machine/state/config-tree.js'
import {
  indexOfActivationRowId,
  writeRowId,
  type ChangeRow,
  type WriteRow,
} from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import type { BlameRecord } from '../../incidents/index.js'
import { watchedActivations } from '../changes/latest-activations.js'

export interface LiveChange {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  readonly title: string
  readonly paths: readonly Path[]
  /** Log time, which may lag by some seconds. */
  readonly at: Ms
  /** The signals for which detectors may roll the change back now. Empty if they may not. */
  readonly triggers: readonly Id[]
  /**
   * When the pre-approved rollback expires. Absent until log time first advances in the bake. Log time advances only
   * while something waits for it.
   */
  readonly until?: Ms
  /** True if its rules let detectors freeze their paths when it cannot be rolled back. */
  readonly mayFreeze: boolean
  /** From feature level 13: the change that has since written all its paths, and has reached all replicas. */
  readonly replacedBy?: Hex16
  /** For a staged change: its stages, and when each began. */
  readonly rollout?: {
    readonly stages: readonly Stage[]
    readonly seed?: Hex32
    readonly moves: readonly StageMove[]
    readonly selections?: readonly SelectionView[]
  }
}

/** Returns the suspects in order of activation. */
export function liveChanges(context: ReadContext): readonly LiveChange[] {
  const { state, reader } = context
  return watchedActivations(state).flatMap((id) => {
    const activation = state.activations.get(id)
    const change = activation && state.changes.get(activation.changeId)
    // A rollback or a freeze has an activation row with the same change id.
    if (activation === undefined || change?.state !== 'ACTIVE' || change.activation !== id)
      return []
    const { changeId, contentDigest, title, paths } = change
    const found = grantInForce(context, change)
    const mayAct = found.kind === 'granted' && checkSameEpoch(state, change) === null
    const triggers = mayAct ? found.grant.triggers : []
    const until = found.kind === 'granted' ? grantUntil(change, found.grant) : undefined
    const mayFreeze = triggers.length > 0 && reader.terms(change).freezeMs !== null
    const rollout = change.rollout &&
      activation.stages && {
        stages: activation.stages,
        ...(activation.seed !== undefined && { seed: activation.seed }),
        moves: change.rollout.moves.map((move, stage) => ({
          stage,
          index: move.index,
          at: recordedTime(state, move),
        })),
        ...(change.rollout.selections && {
          selections: change.rollout.selections.map((one) => ({
            ...one,
            at: recordedTime(state, one),
          })),
        }),
      }
    const at = recordedTime(state, activation)
    const replacedBy = triggers.length > 0 ? replacementOf(state, change) : undefined
    return [
      {
        changeId,
        contentDigest,
        title,
        paths,
        at,
        triggers,
        mayFreeze,
        ...(until !== undefined && { until }),
        ...(replacedBy !== undefined && { replacedBy }),
        ...(rollout && { rollout }),
      },
    ]
  })
}

function replacementOf(state: State, { changeId, paths }: ChangeRow): Hex16 | undefined {
  const writer = lastWriter(state, paths[0] ?? '')
  if (writer === undefined || writer === changeId) return undefined
  const later = state.changes.get(writer)
  if (later?.state !== 'ACTIVE' || isRollingOut(later)) return undefined
  return paths.every((path) => lastWriter(state, path) === writer) ? writer : undefined
}

/** Caps a record's time at the time to which log time was later set back, since records keep their times. */
function recordedTime(
  state: State,
  { index, at }: { readonly index: Revision; readonly at: Ms },
): Ms {
  const setBackTo = state.valueAt(clockPath)
  if (setBackTo === undefined || index > state.modRevision(clockPath)) return at
  return Math.min(at, Number(setBackTo))
}

const servicesPrefix = '/sys/services/'

/**
 * Returns the scopes and descriptions of services that blame may rely on, by path. An attacker could make a bad
 * change look innocent by describing a service that does not exist, which does not count as weakening. So a description
 * is used only once it is as old as the weakening delay. Until then the previous one counts, if there is one.
 */
export function settledServices(context: ReadContext): readonly (readonly [Path, Json])[] {
  const found: (readonly [Path, Json])[] = []
  const { state } = context
  for (const path of [...scopePathsOf(state), ...state.writeIndex.paths(servicesPrefix)]) {
    const content = settledWrite(context, path)?.content
    if (content?.kind === 'value') found.push([path, content.value])
  }
  return found
}

function settledWrite(context: ReadContext, path: Path): WriteRow | undefined {
  const { writeIndex, writes } = context.state
  for (const revision of writeIndex.revisionsBefore(path)) {
    const row = writes.get(writeRowId(path, revision))
    if (row !== undefined && isSettled(context, row)) return row
  }
  return undefined
}

/** A write from genesis is always settled. */
function isSettled({ state, reader }: ReadContext, { changeId, at }: WriteRow): boolean {
  const change = changeId === '' ? undefined : state.changes.get(changeId)
  return change === undefined || at + reader.terms(change).weakeningDelayMs <= state.logTime
}

const countedMax = 1000

/**
 * Counts how often people agreed with the detectors. A rollback by detectors alone proves nothing. Blame counts as
 * wrong if the change was still active when its bake ended.
 */
export function blameRecord(context: ReadContext): BlameRecord {
  const { state } = context
  const record = { right: 0, wrong: 0 }
  const [oldest = ''] = state.writeIndex.latestActivations(countedMax)
  // Reads only changes with an incident, which always begins after the activation.
  for (const { changeId, index } of state.incidentIndex.begun(Number.MAX_SAFE_INTEGER)) {
    if (index < indexOfActivationRowId(oldest)) break
    const change = state.changes.get(changeId)
    if (change?.activation === undefined || change.activation < oldest) continue
    // A score of 0 names one of several suspects, and is not blame.
    const words = state.detectionIndex.of(change.changeId).filter(({ scorePpm }) => scorePpm > 0)
    const detectors = new Set(words.map(({ person }) => person))
    if (detectors.size === 0) continue
    const { counted = [] } = state.activations.get(change.takenBack ?? '') ?? {}
    if (counted.some(({ person }) => !detectors.has(person))) record.right += 1
    if (change.state === 'ACTIVE' && grantInForce(context, change).kind === 'refused') {
      record.wrong += 1
    }
  }
  return record
}
