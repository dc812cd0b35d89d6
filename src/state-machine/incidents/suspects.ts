/** What took effect lately and still stands: whatever goes wrong now, it may be one of these. */
import {
  clockPath,
  type Hex16,
  type Hex32,
  type Id,
  type Ms,
  type Path,
  type Revision,
  type Stage,
} from '../../approval/index.js'
import type { Json } from '../../signing/index.js'
import type { ReadContext } from '../apply-context.js'
import { checkSameEpoch } from '../epoch/earlier-changes.js'
import type { StageMove } from '../reads/views.js'
import { grantInForce, grantUntil } from '../rollback/roll-back.js'
import { indexOfActivationRowId, writeRowId, type WriteRow } from '../state/records.js'
import type { State } from '../state/state.js'

export interface LiveChange {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  readonly title: string
  readonly paths: readonly Path[]
  /** Log time, which may be some seconds behind. */
  readonly at: Ms
  /** Signals by which detectors may roll it back now; empty when they may not. */
  readonly triggers: readonly Id[]
  /** Until then; absent before the first Tick of the bake. Log time stands still while nobody needs it. */
  readonly until?: Ms
  /** Where it cannot be rolled back, its rules let them freeze what they cover. */
  readonly mayFreeze: boolean
  /** Of a change that goes out in stages: which there are, and when each began. */
  readonly rollout?: {
    readonly stages: readonly Stage[]
    readonly moves: readonly StageMove[]
  }
}

/** They are read whenever something goes wrong: nobody could follow more at once. */
const latestMax = 100

/** In the order in which they took effect. */
export function liveChanges(context: ReadContext): readonly LiveChange[] {
  const { state, reader } = context
  return state.writeIndex.latestActivations(latestMax).flatMap((id) => {
    const activation = state.activations.get(id)
    const change = activation && state.changes.get(activation.changeId)
    // A rollback or a freeze is an activation too, of the same change.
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
        moves: change.rollout.moves.map((move, stage) => ({
          stage,
          index: move.index,
          at: recordedTime(state, move),
        })),
      }
    const at = recordedTime(state, activation)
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
        ...(rollout && { rollout }),
      },
    ]
  })
}

/**
 * Records of the past keep the times that they got while log time was ahead. For whoever asks how long ago
 * something was, it took effect no later than at the time that people have set log time back to.
 */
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
 * What services say of themselves decides which change is to blame. Whoever wants a bad change to look innocent
 * describes a service that was never there, in a change that is no weakening of anything. So a description is
 * believed once it has stood for as long as a weakening would have had to wait; until then the one before counts.
 *
 * By path, in code-unit order; without those that nobody has described for long enough.
 */
export function settledServices(context: ReadContext): readonly (readonly [Path, Json])[] {
  const found: (readonly [Path, Json])[] = []
  for (const path of context.state.writeIndex.paths(servicesPrefix)) {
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

/** What genesis wrote always is. */
function isSettled({ state, reader }: ReadContext, { changeId, at }: WriteRow): boolean {
  const change = changeId === '' ? undefined : state.changes.get(changeId)
  return change === undefined || at + reader.terms(change).weakeningDelayMs <= state.logTime
}

/** How often people agreed with detectors: what these did by themselves proves nothing. */
export interface BlameRecord {
  /** Blamed changes that people rolled back. */
  readonly right: number
  /** Blamed changes that stood when their bake was over. */
  readonly wrong: number
}

const countedMax = 1000

export function blameRecord(context: ReadContext): BlameRecord {
  const { state } = context
  const record = { right: 0, wrong: 0 }
  const [oldest = ''] = state.writeIndex.latestActivations(countedMax)
  // Only changes with an incident are read. It begins after their activation.
  for (const { changeId, index } of state.incidentIndex.begun(Number.MAX_SAFE_INTEGER)) {
    if (index < indexOfActivationRowId(oldest)) break
    const change = state.changes.get(changeId)
    if (change?.activation === undefined || change.activation < oldest) continue
    // Without a score it was one of several suspects, and nobody blamed it.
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
