/** Reads the autopilot's documents (what detectors may do about unhealthy nodes), and tracks which actions worked. */
import { hasFeature } from '../../approval/bodies/features.js'
import {
  autopilotPath,
  isolatedPath,
  type Autopilot,
  type IsolatedNode,
  type LearnedAction,
} from '../../approval/documents/autopilot.js'
import { asDocument } from '../../approval/documents/stored.js'
import { durationMs, later } from '../../approval/forms/duration.js'
import { sortedIds } from '../../approval/governed.js'
import type { Hex16, Hex32, Id, Op, Outcome, Revision } from '../../approval/types.js'
import type { ApplyContext } from '../apply-context.js'
import type { Grant } from '../events.js'
import {
  writeRowId,
  type EpisodeRow,
  type ExperienceRow,
  type NodeReportRow,
} from '../state/records.js'
import type { State } from '../state/state.js'

/** The current autopilot document, with the change that approved it. */
export interface AutopilotInForce {
  readonly document: Autopilot
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  /** The log index at which it was written. Earlier failures no longer block an action. */
  readonly since: Revision
}

export function autopilotInForce(state: State): AutopilotInForce | undefined {
  const value = state.valueAt(autopilotPath)
  const document = value === undefined ? undefined : asDocument('autopilot', value)
  const change = state.changes.get(state.entries.get(autopilotPath)?.changeId ?? '')
  if (document === undefined || change === undefined) return undefined
  const { changeId, contentDigest } = change
  return { document, changeId, contentDigest, since: state.modRevision(autopilotPath) }
}

/** Who must agree before the autopilot acts, in the form of a grant. */
export function grantOf({ document }: AutopilotInForce): Pick<Grant, 'by'> {
  return { by: [{ policy: 'autopilot', rule: 'by', lines: document.by }] }
}

/** Returns the isolated nodes that are still members, sorted by name. */
export function isolatedMembers(state: State): readonly IsolatedNode[] {
  const all = asDocument('isolated', state.valueAt(isolatedPath) ?? [])
  return all.filter(({ node }) => state.governance.node(node) !== undefined)
}

/** Reports whether a majority of these voters is neither isolated nor away. */
export function isMajorityHealthy(
  voters: readonly Id[],
  isolated: Iterable<Id>,
  away: Iterable<Id>,
): boolean {
  const unhealthy = new Set([...isolated, ...away])
  return 2 * voters.filter((id) => !unhealthy.has(id)).length > voters.length
}

/** Returns the log times, past ones included, at which silent voters may be replaced. Empty without a standby. */
export function replacementsDue(state: State): readonly number[] {
  const autopilot = autopilotInForce(state)
  if (autopilot === undefined || !availableStandbys(state, autopilot).some(Boolean)) return []
  const afterMs = durationMs(autopilot.document.after)
  return isolatedMembers(state).flatMap(({ node }) => {
    const silentAt = state.episodes.get(node)?.silentAt
    const isVoter = state.governance.node(node)?.role === 'voter'
    return silentAt === undefined || !isVoter ? [] : [later(silentAt, afterMs)]
  })
}

/** Returns the learners that can replace a voter now: those of the document first, then by id. Each is used once. */
export function availableStandbys(
  state: State,
  { document, since }: AutopilotInForce,
): readonly Id[] {
  const isolated = new Set(isolatedMembers(state).map(({ node }) => node))
  const used = new Set(
    [...state.episodes.entries()].flatMap(([, { standby, index }]) =>
      standby !== undefined && index > since ? [standby] : [],
    ),
  )
  const unlisted = hasFeature(state.governance, 'unlistedStandbys')
    ? sortedIds([...state.governance.nodes()].map(({ id }) => id))
    : []
  return [...new Set([...document.standby, ...unlisted])].filter(
    (id) => state.governance.node(id)?.role === 'learner' && !isolated.has(id) && !used.has(id),
  )
}

/**
 * The successes needed to prove an action, indexed by its number of failures. Proved means a success rate above 80%
 * with 95% certainty, by Beta(1 + successes, 1 + failures). It is a table because apply uses no fractions. With more
 * failures than it lists, an action stays unproved.
 */
const provedFrom: readonly number[] = [13, 20, 27, 33, 39, 44, 50, 55, 60, 66, 71]

export interface BlockedAction {
  readonly symptom: Id
  readonly why: 'failed' | 'unproved'
}

/**
 * Returns the first symptom for which detectors may not take the action on their own. An action that is not listed as
 * safe must be proved first. After one failure it is blocked until people write the autopilot again.
 */
export function blockedFor(
  { experience }: State,
  { document, since }: Pick<AutopilotInForce, 'document' | 'since'>,
  { action, symptoms }: { readonly action: LearnedAction; readonly symptoms: readonly Id[] },
): BlockedAction | undefined {
  const isSafe = document.safe.includes(action)
  for (const symptom of symptoms) {
    const row = experience.get(experienceRowId(action, symptom))
    if ((row?.failedIndex ?? 0) > since) return { symptom, why: 'failed' }
    if (!isSafe && !isProved(row)) return { symptom, why: 'unproved' }
  }
  return undefined
}

export function isProved(row: Pick<ExperienceRow, 'worked' | 'failed'> | undefined): boolean {
  const least = provedFrom[row?.failed ?? 0]
  return row !== undefined && least !== undefined && row.worked >= least
}

/** Counts the outcome of an episode (one action on one node), once, for that action and each of its symptoms. */
export function learn({ state, index }: ApplyContext, episode: EpisodeRow, outcome: Outcome): void {
  if (episode.outcome !== undefined) return
  const { node, action, symptoms } = episode
  state.episodes.put(node, { ...episode, outcome })
  for (const symptom of symptoms) {
    const id = experienceRowId(action, symptom)
    const { worked, failed, ...before } = state.experience.get(id) ?? { worked: 0, failed: 0 }
    state.experience.put(id, {
      ...before,
      action,
      symptom,
      worked: worked + (outcome === 'worked' ? 1 : 0),
      failed: failed + (outcome === 'failed' ? 1 : 0),
      ...(outcome === 'failed' && { failedIndex: index }),
    })
  }
}

/** Returns the outcome that all reports agree on, or undefined: no single detector decides it. */
export function agreedOutcome(
  reports: readonly Pick<NodeReportRow, 'outcome'>[],
): Outcome | undefined {
  const [first] = reports
  return reports.every(({ outcome }) => outcome === first?.outcome) ? first?.outcome : undefined
}

const experienceRowId = (action: LearnedAction, symptom: Id): string => `${action}@${symptom}`

/** Records the episodes when people isolate or release a node by editing the list. */
export function noteIsolatedByPeople(context: ApplyContext, ops: readonly Op[]): void {
  if (!ops.some(({ path }) => path === isolatedPath)) return
  const { state, index } = context
  const before = new Set(listBefore(state).map(({ node }) => node))
  const now = isolatedMembers(state)
  for (const { node, symptoms } of now) {
    if (before.has(node)) continue
    const at = state.logTime
    state.episodes.put(node, { node, action: 'isolate', symptoms, by: 'people', index, at })
  }
  for (const node of before) {
    const episode = state.episodes.get(node)
    const isLifted = !now.some((one) => one.node === node) && state.governance.node(node)
    // People had to undo what the detectors did.
    if (isLifted && episode?.by === 'detectors') learn(context, episode, 'failed')
  }
}

function listBefore({ writeIndex, writes }: State): readonly IsolatedNode[] {
  const [, revision] = writeIndex.revisionsBefore(isolatedPath)
  const row = revision === undefined ? undefined : writes.get(writeRowId(isolatedPath, revision))
  return row?.content.kind === 'value' ? asDocument('isolated', row.content.value) : []
}
