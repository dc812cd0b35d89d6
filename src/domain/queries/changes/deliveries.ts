/** What a node needs to compare the reports of replicas with a change: who has it, and what the nodes have said so far. */
import {
  epochStartIndex,
  predates,
  isLayoutPath,
  replicaReportsTrigger,
  type Delivery,
  type Hex16,
  type Hex32,
  type Id,
  type Ms,
  type Path,
  type ReportTerms,
  type Revision,
} from '../../../core/approval/index.js'
import { flagPathsOf } from '../../../core/approval/rules/standing.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import type { Activation } from '../../../core/state-machine/events.js'
import { grantInForce, grantUntil } from '../../../core/state-machine/rollback/grant.js'
import { holdsOnDelivery } from '../../../core/state-machine/stages/next-stage.js'
import { deliveryAt } from '../../../core/state-machine/stages/rollout.js'
import { isCureWanted, selectsReplicas } from '../../../core/state-machine/stages/tallies.js'
import { holdForReports, isWaivable } from '../../../core/state-machine/stages/waiver.js'
import { tallyViews } from './rollout-view.js'
import { isRollingOut, hasEnded } from '../../../core/state-machine/state/change-index.js'
import type { ChangeRow, TallyRow } from '../../../core/state-machine/state/records.js'
import { entryOfChangeRowId } from '../../../core/state-machine/state/records.js'
import type { TallyView } from '../views.js'
import { actingTriggers } from './acting-triggers.js'
import { watchedActivations } from './latest-activations.js'

/** A change that is active, or was until its rollback. */
export interface DeliveredChange {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  readonly title: string
  readonly paths: readonly Path[]
  /** The log time of the activation. */
  readonly at: Ms
  readonly delivery: Delivery
  /** Set if it has stages, and gives some path its first value. */
  readonly addsValues?: boolean
  /** Set for an emergency, and for a choice of a standing approval. */
  readonly isUrgent?: boolean
  /** Whose reports count, as the rules said at the activation. Absent if the rules do not ask for reports. */
  readonly reports?: ReportTerms
  /** The triggers for which detectors may roll it back now. */
  readonly triggers: readonly Id[]
  /** When that rollback expires in log time. Absent until the bake after the last stage has begun. */
  readonly until?: Ms
  /** True if its rules let detectors freeze their paths when it cannot be rolled back. */
  readonly mayFreeze: boolean
  /** The signals that must be good for a stage to pass. Empty unless it is rolling out, or has ended. */
  readonly watch: readonly Id[]
  /** The verdicts that would have an effect now. A pause, blame, a freeze or a closed window leaves none. */
  readonly wants: readonly TallyRow['verdict'][]
  /** Set while a pass with `cured` would shorten the stage, even if `wants` has no `pass`. It may replace a plain one. */
  readonly mayPassEarly?: boolean
  /** Set while people can let its stage pass without reports. */
  readonly isWaivable?: boolean
  /** The tallies that count now. A node that has one here need not sign it again. */
  readonly tallies: readonly TallyView[]
  /** The paths that an emergency has overwritten during the rollout, with its revision. Later stages leave them out. */
  readonly overwritten?: Readonly<Record<Path, Revision>>
  /** The write that restored the old values of `paths`. It reaches all readers at once. */
  readonly rollback?: {
    readonly index: Revision
    readonly at: Ms
    readonly paths: readonly Path[]
    /** Set if that was the planned end of a temporary change. */
    readonly isEnd?: true
    /** Set if the nodes did that because of the reports of replicas. */
    readonly isByReports?: true
  }
}

/** Returns undefined for a change that was never activated. */
export function deliveredChange(
  context: ReadContext,
  changeId: Hex16,
): DeliveredChange | undefined {
  const { state, reader } = context
  const change = state.changes.get(changeId)
  const activation = state.activationOf(change)
  if (change === undefined || activation === undefined) return undefined
  const { contentDigest, title, paths, takenBack: rollbackId } = change
  const { at, index, stages } = activation
  const back = rollbackId === undefined ? undefined : state.activations.get(rollbackId)
  const found = grantInForce(context, change)
  const grant = found.kind === 'granted' ? found.grant : undefined
  const until = grant && grantUntil(change, grant)
  const granted = grant?.triggers ?? []
  const triggers = actingTriggers(state, { paths, stages, index }, granted)
  const reports = triggers.length < granted.length ? undefined : activation.reports
  const watched =
    isRollingOut(change) || hasEnded(change) ? (grant?.triggers ?? reader.terms(change).watch) : []
  return {
    changeId,
    contentDigest,
    title,
    paths,
    at,
    delivery: deliveryAt(activation, change),
    ...(reports && { reports }),
    ...((change.kind === 'emergency' || change.isChoice) && { isUrgent: true }),
    ...(stages !== undefined && addsValues(activation) && { addsValues: true }),
    ...overwrittenOf(context, change, activation),
    triggers,
    ...(until !== undefined && { until }),
    mayFreeze: grant !== undefined && reader.terms(change).freezeMs !== null,
    watch: watched.filter((name) => name !== replicaReportsTrigger),
    wants: wantedVerdicts(context, change, activation),
    ...(isRollingOut(change) && isWaivable(context, change) && { isWaivable: true }),
    ...(mayPassEarly(context, change) && { mayPassEarly: true }),
    tallies: tallyViews(context, change),
    ...(back && {
      rollback: {
        index: back.index,
        at: back.at,
        paths: back.written.map(({ path }) => path),
        ...(hasEnded(change) && { isEnd: true }),
        ...(isByReports(context, back) && { isByReports: true }),
      },
    }),
  }
}

function isByReports({ state }: ReadContext, { changeId, index }: Activation): boolean {
  return (
    state.detections.get(entryOfChangeRowId(changeId, index))?.trigger === replicaReportsTrigger
  )
}

function mayPassEarly(context: ReadContext, change: ChangeRow): boolean {
  return (
    isRollingOut(change) &&
    isCureWanted(context, change) &&
    holdsOnDelivery(context, change).length === 0
  )
}

function addsValues({ written }: Activation): boolean {
  return written.some(
    ({ path, previousModRevision }) => previousModRevision === 0 && !isLayoutPath(path),
  )
}

function overwrittenOf(
  { state }: ReadContext,
  { rollout }: ChangeRow,
  { index, written }: Activation,
): Pick<DeliveredChange, 'overwritten'> {
  if (rollout === undefined) return {}
  // Only the switch of a new flag overwrites without a pause, so the history of other paths need not be read.
  const exposed = rollout.wordsFrom === index ? newFlagsAmong(state, written) : written
  const later = exposed.flatMap(({ path, modRevision }) => {
    const next = state.writeIndex.revisionAfter(path, modRevision)
    return next === undefined ? [] : [[path, next] as const]
  })
  return later.length === 0 ? {} : { overwritten: Object.fromEntries(later) }
}

function newFlagsAmong(
  { governance }: ReadContext['state'],
  written: Activation['written'],
): Activation['written'] {
  const created = written.filter(({ previousModRevision }) => previousModRevision === 0)
  if (created.length === 0) return []
  const switched = new Set([...governance.standing.values()].flatMap(flagPathsOf))
  return created.filter(({ path }) => switched.has(path))
}

/** Returns every running rollout, and the changes with the latest activations and rollbacks, in order of activation. */
export function deliveredChanges(context: ReadContext): readonly DeliveredChange[] {
  const { activations, stageIndex } = context.state
  const latest = watchedActivations(context.state).map((id) => activations.get(id)?.changeId)
  const ids = new Set([...stageIndex.rollingOut, ...latest, ...latestRolledBack(context)])
  const activatedAt = ({ delivery }: DeliveredChange): Revision => delivery.moves[0]?.index ?? 0
  // A restore has delivered all values again, so what fails after it says nothing about a change that was over by then.
  const restoredAt = epochStartIndex(context.state.stored.appliedIndex)
  const isCurrent = (change: DeliveredChange): boolean =>
    (change.rollback?.index ?? change.delivery.moves.at(-1)?.index ?? 0) >= restoredAt ||
    change.wants.length > 0 ||
    stageIndex.rollingOut.has(change.changeId)
  return [...ids]
    .flatMap((changeId) =>
      changeId === undefined ? [] : (deliveredChange(context, changeId) ?? []),
    )
    .filter(isCurrent)
    .sort((a, b) => activatedAt(a) - activatedAt(b))
}

const rolledBackMax = 10

/** A rollback through a separate change has that change's id in its activation. */
function* latestRolledBack({ state }: ReadContext): Generator<Hex16> {
  let taken = 0
  for (const [, { changeId }] of state.changeList.inOrder('rolledBack')) {
    if (++taken > rolledBackMax) return
    yield changeId
  }
}

/** Replicas that begin to report long after a rollback say nothing about when they recovered from it. */
const unaskedRecoveryMsMax = 60 * 60 * 1000

function wantedVerdicts(
  context: ReadContext,
  change: ChangeRow,
  { reports }: Activation,
): DeliveredChange['wants'] {
  const { state } = context
  if (change.state === 'ROLLED_BACK') {
    if (hasEnded(change)) return []
    const isRecent = state.logTime - (change.closed?.at ?? 0) <= unaskedRecoveryMsMax
    const isWatched =
      reports !== undefined || (isRecent && !predates(state.governance, 'unitReports'))
    return isWatched && change.recovery === undefined ? ['recovered'] : []
  }
  if (!isRollingOut(change) || reports === undefined) return []
  if (holdsOnDelivery(context, change).length > 0) return []
  return [
    ...(selectsReplicas(context, change) ? (['select'] as const) : []),
    ...(holdForReports(context, change) === null ? [] : (['pass'] as const)),
  ]
}
