/** Decides which tallies (the nodes' summaries of replica reports) count, and what a majority of the voters says. */
import { predates } from '../../approval/bodies/features.js'
import { durationMs, later } from '../../approval/forms/duration.js'
import { limits } from '../../approval/limits.js'
import type { Id, Ms, Selection } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { compareCodeUnits } from '../../signing/json.js'
import type { ReadContext } from '../apply-context.js'
import { votersOf } from '../../approval/documents/node.js'
import { stageOf } from '../state/change-index.js'
import {
  tallyRowId,
  type ChangeRow,
  type Rollout,
  type Staged,
  type TallyRow,
} from '../state/records.js'
import type { State } from '../state/state.js'
import { isSelecting, requireStagedActivation } from './rollout.js'
import { isUnread } from './unread-paths.js'
import { machineText } from '../../../base/refusals/machine-texts.js'

export function nodeMajority({ governance }: State): number {
  return Math.floor(votersOf(governance.nodes()).length / 2) + 1
}

/**
 * Returns the latest tally of each voter with this verdict about the current stage, if its detector is still active.
 * `select` and `pass` count only within the agreement window. The others are facts of the past, and do not age.
 */
export function countingTallies(
  { state, constants }: ReadContext,
  { changeId, rollout }: ChangeRow,
  verdict: TallyRow['verdict'],
): readonly TallyRow[] {
  const { governance, logTime } = state
  const oldest = logTime - durationMs(constants.genesis.agreementWindow)
  const stage = rollout === undefined ? 0 : stageOf(rollout)
  // A pass says nothing about the replicas that were selected after it.
  const selectedAt = rollout?.selections?.at(-1)?.index ?? 0
  return state.tallyIndex.of(changeId).filter((row) => {
    if (row.verdict !== verdict) return false
    const ages = verdict === 'select' || verdict === 'pass'
    if (ages && (row.stage !== stage || row.at < oldest)) return false
    if (verdict === 'pass' && row.index < selectedAt) return false
    const isActive = governance.person(row.person)?.status === 'active'
    const isVoter = governance.node(row.node)?.role === 'voter'
    return isActive && isVoter && governance.key(row.keyId)?.status === 'active'
  })
}

/** Reports whether a majority of the voters says that the current stage has cured failing replicas. */
export function hasCured(context: ReadContext, change: Staged): boolean {
  const cures = countingTallies(context, change, 'pass').filter(({ cured }) => cured)
  return cures.length >= nodeMajority(context.state)
}

export function hasTimeLeft({ logTime }: State, { rollout }: Staged): boolean {
  return logTime < (rollout.until ?? Infinity)
}

/** Reports whether one more pass with `cured` would help to shorten the current stage. */
export function isCureWanted(context: ReadContext, change: Staged): boolean {
  if (predates(context.state.governance, 'cures')) return false
  return (
    change.rollout.selections !== undefined &&
    hasTimeLeft(context.state, change) &&
    !hasCured(context, change)
  )
}

/** Returns the node's `select` tallies about the current stage, unless the window of the first of them is over. */
export function selectsSent(
  { state, constants }: ReadContext,
  { changeId, rollout }: Staged,
  node: Id,
): (NonNullable<TallyRow['sent']> & { readonly until: Ms }) | undefined {
  const { stage, sent } = state.tallies.get(tallyRowId({ changeId, node, verdict: 'select' })) ?? {}
  if (sent === undefined || stage !== stageOf(rollout)) return undefined
  const until = later(sent.from, durationMs(constants.genesis.agreementWindow))
  // The window lies ahead if log time was set back.
  return sent.from <= state.logTime && state.logTime < until ? { ...sent, until } : undefined
}

/** Returns when a node that has sent too many `select` tallies may send the next, or undefined if it may now. */
export function selectsBarredUntil(context: ReadContext, change: Staged, node: Id): Ms | undefined {
  const sent = selectsSent(context, change, node)
  return sent !== undefined && sent.count >= limits.selectsPerWindowMax ? sent.until : undefined
}

const nobody: Selection = { cutPpm: 0, units: [] }

/**
 * Returns the rollout's selection, grown by the cut that a majority reaches and the names that a majority lists. So a
 * minority can add nothing, and takes nothing away once the others have spoken. Returns null if it does not grow.
 */
export function agreedSelection(
  state: State,
  { selections }: Rollout,
  tallies: readonly Pick<TallyRow, 'selection'>[],
): Selection | null {
  const before = selections?.at(-1) ?? nobody
  const majority = nodeMajority(state)
  const wanted = tallies.map(({ selection }) => selection ?? nobody)
  const cuts = wanted.map(({ cutPpm }) => cutPpm).sort((a, b) => b - a)
  const cutPpm = Math.max(before.cutPpm, cuts[majority - 1] ?? 0)
  const added = [...new Set(wanted.flatMap(({ units }) => units))]
    .filter((replica) => !before.units.includes(replica))
    .filter((replica) => wanted.filter(({ units }) => units.includes(replica)).length >= majority)
    .sort(compareCodeUnits)
    .slice(0, Math.min(limits.unitsAddedMax, limits.selectedUnitsMax - before.units.length))
  if (cutPpm === before.cutPpm && added.length === 0) return null
  return { cutPpm, units: [...before.units, ...added].sort(compareCodeUnits) }
}

/** Reports whether the selection has a replica or a position that the rollout has not selected. */
export function addsTo({ selections }: Rollout, { cutPpm, units }: Selection = nobody): boolean {
  const before = selections?.at(-1) ?? nobody
  return cutPpm > before.cutPpm || units.some((replica) => !before.units.includes(replica))
}

/** Reports whether the nodes select the replicas of the current stage. */
export function selectsReplicas({ state }: ReadContext, change: Staged): boolean {
  const { rollout } = change
  if (rollout.selections === undefined) return false
  return isSelecting(requireStagedActivation(state, change).stages, stageOf(rollout))
}

/** Returns the hold on a rollout whose current stage lacks the passes of a majority, or null. */
export function awaitedReports(context: ReadContext, change: Staged): Refusal | null {
  if (change.rollout.selections === undefined) return null
  const need = nodeMajority(context.state)
  const have = countingTallies(context, change, 'pass').length
  if (have >= need) return null
  const detectors = votersWithDetector(context.state).length
  // The nodes would have selected any replica that reads the paths without having joined.
  const foundNobody =
    detectors >= need && change.rollout.selections.length === 0 && selectsReplicas(context, change)
  if (foundNobody && isUnread(context.state, change.paths)) return null
  const why =
    detectors < need
      ? `That takes detectors on ${need} voters, and the cluster has ${detectors}. Add them with \`countersign person add\`, or roll the change back.`
      : machineText.tooFewTallies({ have, need })
  return refusal('HELD', machineText.awaitsReports({ why }), {
    waitsFor: 'reports',
    have,
    need,
    ...(detectors < need && { detectors }),
  })
}

export function votersWithDetector({ governance }: State): readonly Id[] {
  const nodes = new Set<Id | undefined>()
  for (const { status, uses, person } of governance.keys()) {
    const holder = status === 'active' && uses.includes('detect') && governance.person(person)
    if (holder && holder.status === 'active') nodes.add(holder.node)
  }
  return votersOf(governance.nodes()).filter((id) => nodes.has(id))
}
