import {
  durationMs,
  later,
  votersOf,
  type Id,
  type IsolatedNode,
  type Ms,
  type Revision,
} from '../../../core/approval/index.js'
import type { EpisodeRow, ExperienceRow } from '../../../core/state-machine/state/records.js'
import { isAutomationOn } from '../../../core/state-machine/rollback/detect.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  autopilotInForce,
  blockedFor,
  isolatedMembers,
  availableStandbys,
  type AutopilotInForce,
  type BlockedAction,
} from '../../../core/state-machine/healing/autopilot.js'

export interface IsolatedNodeView extends IsolatedNode {
  readonly by: 'detectors' | 'people'
  /** Log time. */
  readonly at: Ms
  readonly index: Revision
  /** For a silent node: the log time from which the autopilot may replace it. */
  readonly replaceableAt?: Ms
}

interface ExperienceView extends ExperienceRow {
  /** Why detectors may not take this action on their own. */
  readonly held?: BlockedAction['why']
}

export interface HealingView {
  /** Undefined if no autopilot is set. */
  readonly autopilot: AutopilotInForce | undefined
  readonly isAutomationOn: boolean
  readonly logTime: Ms
  readonly voters: readonly Id[]
  readonly isolated: readonly IsolatedNodeView[]
  /** The learners that can replace a dead voter now, in order of preference. */
  readonly standbys: readonly Id[]
  /** The latest episode of each node that was ever unhealthy. */
  readonly episodes: readonly EpisodeRow[]
  readonly experience: readonly ExperienceView[]
}

export function healingView(context: ReadContext): HealingView {
  const { state } = context
  const autopilot = autopilotInForce(state)
  return {
    autopilot,
    isAutomationOn: isAutomationOn(context),
    logTime: state.logTime,
    voters: votersOf(state.governance.nodes()),
    isolated: isolatedNodes(context),
    standbys: autopilot === undefined ? [] : availableStandbys(state, autopilot),
    episodes: [...state.episodes.entries()].map(([, row]) => row),
    experience: [...state.experience.entries()].map(([, row]) => {
      const { action, symptom } = row
      const blocked = autopilot && blockedFor(state, autopilot, { action, symptoms: [symptom] })
      return { ...row, ...(blocked && { held: blocked.why }) }
    }),
  }
}

function isolatedNodes({ state }: Pick<ReadContext, 'state'>): readonly IsolatedNodeView[] {
  const after = autopilotInForce(state)?.document.after
  return isolatedMembers(state).map((one) => {
    const { by = 'people', at = 0, index = 0, silentAt } = state.episodes.get(one.node) ?? {}
    const isDead = silentAt !== undefined && after !== undefined
    return {
      ...one,
      by,
      at,
      index,
      ...(isDead && { replaceableAt: later(silentAt, durationMs(after)) }),
    }
  })
}
