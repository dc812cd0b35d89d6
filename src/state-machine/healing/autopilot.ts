/** What the approved documents say of unhealthy nodes, and how many voters are left to serve. */
import {
  autopilotPath,
  durationMs,
  isolatedPath,
  later,
  type Autopilot,
  type Hex16,
  type Hex32,
  type Id,
  type IsolatedNode,
  type LearnedAction,
  type Op,
  type Outcome,
  type Revision,
} from '../../approval/index.js'
import type { ApplyContext } from '../apply-context.js'
import {
  writeRowId,
  type EpisodeRow,
  type ExperienceRow,
  type NodeWordRow,
} from '../state/records.js'
import type { State } from '../state/state.js'

/** The document in force, with the change that approved it. */
export interface AutopilotInForce {
  readonly document: Autopilot
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  /** Log index at which it was written: what failed before is forgiven. */
  readonly since: Revision
}

export function autopilotOf(state: State): AutopilotInForce | undefined {
  const document = state.valueAt(autopilotPath) as unknown as Autopilot | undefined
  const change = state.changes.get(state.entries.get(autopilotPath)?.changeId ?? '')
  if (document === undefined || change === undefined) return undefined
  const { changeId, contentDigest } = change
  return { document, changeId, contentDigest, since: state.modRevision(autopilotPath) }
}

/** Nodes that are still members; by name. */
export function isolatedOf(state: State): readonly IsolatedNode[] {
  const all = (state.valueAt(isolatedPath) ?? []) as unknown as readonly IsolatedNode[]
  return all.filter(({ node }) => state.governance.node(node) !== undefined)
}

/** Whether a majority of these voters is neither among the ones apart nor away. */
export function isMajorityWell(
  voters: readonly Id[],
  apart: Iterable<Id>,
  away: Iterable<Id>,
): boolean {
  const unwell = new Set([...apart, ...away])
  return 2 * voters.filter((id) => !unwell.has(id)).length > voters.length
}

/** When silent voters may be replaced, in log time, also what is past; none without a standby. */
export function replacementsDue(state: State): readonly number[] {
  const autopilot = autopilotOf(state)
  if (autopilot === undefined || !standbysOf(state, autopilot).some(Boolean)) return []
  const afterMs = durationMs(autopilot.document.after)
  return isolatedOf(state).flatMap(({ node }) => {
    const silentAt = state.episodes.get(node)?.silentAt
    const isVoter = state.governance.node(node)?.role === 'voter'
    return silentAt === undefined || !isVoter ? [] : [later(silentAt, afterMs)]
  })
}

/** Learners that may take a place now, in the order of the document. Each does so once. */
export function standbysOf(state: State, { document, since }: AutopilotInForce): readonly Id[] {
  const apart = new Set(isolatedOf(state).map(({ node }) => node))
  const used = new Set(
    [...state.episodes.entries()].flatMap(([, { standby, index }]) =>
      standby !== undefined && index > since ? [standby] : [],
    ),
  )
  return document.standby.filter(
    (id) => state.governance.node(id)?.role === 'learner' && !apart.has(id) && !used.has(id),
  )
}

/**
 * By the number of failures, the least number of successes from which on it is proved: with 95 % certainty it
 * helps in more than 80 % of all cases, by Beta(1 + successes, 1 + failures). A table, since apply knows no
 * fractions; after more failures than it has, it stays unproved.
 */
const provedFrom: readonly number[] = [13, 20, 27, 33, 39, 44, 50, 55, 60, 66, 71]

export interface Held {
  readonly symptom: Id
  readonly why: 'failed' | 'unproved'
}

/**
 * The first of these symptoms for which detectors may not do it by themselves. What people have not called safe has
 * to prove itself first; after one failure detectors do it no more, until people have written the autopilot again.
 */
export function heldFor(
  { experience }: State,
  { document, since }: Pick<AutopilotInForce, 'document' | 'since'>,
  { action, symptoms }: { readonly action: LearnedAction; readonly symptoms: readonly Id[] },
): Held | undefined {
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

/** Counts what has helped in this cluster, for each symptom and action; once for each episode. */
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

/** What they say together; undefined where they do not agree: one of them decides nothing. */
export function outcomeOf(words: readonly Pick<NodeWordRow, 'outcome'>[]): Outcome | undefined {
  const [first] = words
  return words.every(({ outcome }) => outcome === first?.outcome) ? first?.outcome : undefined
}

const experienceRowId = (action: LearnedAction, symptom: Id): string => `${action}@${symptom}`

/** People isolate a node and release it by a change of the list: what that says about detectors is kept. */
export function noteIsolatedByPeople(context: ApplyContext, ops: readonly Op[]): void {
  if (!ops.some(({ path }) => path === isolatedPath)) return
  const { state, index } = context
  const before = new Set(listBefore(state).map(({ node }) => node))
  const now = isolatedOf(state)
  for (const { node, symptoms } of now) {
    if (before.has(node)) continue
    const at = state.logTime
    state.episodes.put(node, { node, action: 'isolate', symptoms, by: 'people', index, at })
  }
  for (const node of before) {
    const episode = state.episodes.get(node)
    const isLifted = !now.some((one) => one.node === node) && state.governance.node(node)
    // People had to put right what detectors did.
    if (isLifted && episode?.by === 'detectors') learn(context, episode, 'failed')
  }
}

function listBefore({ writeIndex, writes }: State): readonly IsolatedNode[] {
  const [, revision] = writeIndex.revisionsBefore(isolatedPath)
  const row = revision === undefined ? undefined : writes.get(writeRowId(isolatedPath, revision))
  return row?.content.kind === 'value'
    ? (row.content.value as unknown as readonly IsolatedNode[])
    : []
}
