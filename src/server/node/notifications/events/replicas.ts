/** Notifications about what replicas have not done in time: pass a stage, or recover. */
import { replicaReportsTrigger } from '../../../../core/approval/index.js'
import { shortId } from '../../../../base/short-id.js'
import type { Adoption, Straggler } from '../../../../domain/rollouts/index.js'
import { ongoingText } from '../../../../domain/incidents/index.js'
import { stageNumberText } from '../../../../domain/wording/index.js'
import type {
  IncidentSummary,
  OngoingIncident,
  RunningRollout,
} from '../../../../domain/queries/index.js'
import type { ConfigReads } from '../../ports/index.js'
import {
  notificationLifeMs,
  patienceMs,
  reportsPatienceMs,
  scannedMax,
  replicasNamedMax,
} from '../limits.js'
import {
  changeNotification,
  notificationIdOf,
  type NotificationEvent,
  type Notification,
  type NotificationScan,
} from '../notification.js'
import { say, unquoted, type NotificationPhrase } from '../phrase.js'

const isDue = (at: number, nowMs: number): boolean =>
  at <= nowMs && at >= nowMs - notificationLifeMs

const reportsDueAt = ({ until = Infinity }: RunningRollout): number => until + reportsPatienceMs

const recoveryKeyOf = (changeId: string): string => `${changeId}-units`

function recoveryDueAt({ state, recoveredAt, endedAt = Infinity }: IncidentSummary): number {
  return state === 'rolled-back' && recoveredAt === undefined ? endedAt + patienceMs : Infinity
}

/** Returns the changes whose replicas must be looked at before a scan, since that takes several time slices. */
export function overdueChanges(reads: ConfigReads, nowMs: number): readonly string[] {
  return [
    ...reads.status().rollouts.filter((one) => isDue(reportsDueAt(one), nowMs)),
    ...reads.incidents({ limit: scannedMax }).filter((one) => isDue(recoveryDueAt(one), nowMs)),
  ].map(({ changeId }) => changeId)
}

export function ofMissingReports(
  scan: NotificationScan,
  rollout: RunningRollout,
): readonly Notification[] {
  const { changeId, stage, stages } = rollout
  const at = reportsDueAt(rollout)
  if (!isDue(at, scan.nowMs)) return []
  const change = scan.reads.change(changeId, undefined, 'latest')
  const holds = change?.explanation.blocked ?? []
  if (!holds.some(({ details }) => details?.['waitsFor'] === 'reports')) return []
  const index = change?.rollout?.moves.at(-1)?.index ?? 0
  const event = { changeId, at, index, key: `${changeId}-${stage}` }
  const adoption = scan.adoptions?.get(changeId)
  const why = adoption?.waitsFor === undefined ? '' : say`: ${unquoted(adoption.waitsFor)}`
  return changeNotification(scan, { ...event, type: 'rollout.overdue' }, (name, { authors }) => ({
    sentence: say`${name} still waits in ${stageNumberText(rollout)}${why}. ${advice(adoption, `show ${shortId(changeId)}`)}`,
    data: { stage, stages },
    to: authors,
  }))
}

export function ofMissingRecovery(
  scan: NotificationScan,
  incident: IncidentSummary,
): readonly Notification[] {
  const { changeId, state, trigger, beganIndex: index } = incident
  const at = recoveryDueAt(incident)
  const adoption = scan.adoptions?.get(changeId)
  if (adoption === undefined || adoption.applied === adoption.reached || !isDue(at, scan.nowMs))
    return []
  const { applied, reached } = adoption
  const event = { changeId, at, index, key: recoveryKeyOf(changeId) }
  return changeNotification(scan, { ...event, type: 'incident.open' }, (name, { authors }) => ({
    sentence: say`${name} was rolled back, but ${reached - applied} of ${reached} replicas have not recovered. ${advice(adoption, `incident show ${shortId(changeId)}`)}`,
    data: { state, signal: trigger ?? null },
    to: authors,
  }))
}

/** The nodes date a harm a little differently, so a notification's id has that time only roughly. */
const sameHarmMs = 15 * 60 * 1000

/** Returns null if another notice tells of it: the change was blamed, or the recovery from its rollback is awaited. */
function unwellEvent(
  reads: ConfigReads,
  { changeId, state, since, failing, hasEnded = false, verdict, requestHarm }: OngoingIncident,
): NotificationEvent | null {
  const change = reads.delivered(changeId)
  // The list of incidents is up to two seconds older than the state.
  if (
    change === undefined ||
    (change.rollback !== undefined && state !== 'rolled-back' && !hasEnded)
  )
    return null
  if (state !== 'unblamed') {
    const incident = reads.incident(changeId)
    if (incident === undefined || change.rollback === undefined) return null
    const { recoveredAt, beganIndex: index } = incident
    if (recoveredAt === undefined) {
      // A rollback that harms is told at once, in place of the notification of a missing recovery.
      const hasHarmed = since > change.rollback.at && incident.trigger === undefined
      return hasHarmed
        ? { type: 'incident.open', index, key: recoveryKeyOf(changeId), at: since }
        : null
    }
    if (failing === 0 && since < recoveredAt) return null
  }
  const index = change.rollback?.index ?? change.delivery.moves[0]?.index ?? 0
  const period = Math.max(0, Math.floor((since - change.at) / sameHarmMs))
  // The notification of a lost host must not use up that of a service that fails afterwards.
  const trouble = failing > 0 ? 'failing' : (requestHarm ?? 'silent')
  // People who wait for the outcome of a comparison are told when no rollback follows.
  const isTested = verdict === 'cleared' || verdict === 'restarted'
  const key = `${changeId}-${isTested ? 'tested' : trouble}-${period}`
  return { type: 'incident.open', index, key, at: since }
}

/** Leaves out those that need no notification any more, so that a long outage costs no further look at the replicas. */
export function untoldOf(
  unwell: readonly OngoingIncident[],
  { reads, nowMs, isNew }: Pick<NotificationScan, 'reads' | 'nowMs' | 'isNew'>,
): readonly OngoingIncident[] {
  return unwell.filter((one) => {
    const event = unwellEvent(reads, one)
    return (
      event !== null && isDue(event.at, nowMs) && isNew(notificationIdOf(reads, event), event.type)
    )
  })
}

export function ofUnwellReplicas(
  scan: NotificationScan,
  unwell: OngoingIncident,
): readonly Notification[] {
  const { changeId, state } = unwell
  const event = unwellEvent(scan.reads, unwell)
  if (event === null) return []
  const adoption = scan.adoptions?.get(changeId)
  const failed = adoption?.stragglers.filter(
    (one) => one.state !== 'pending' && one.state !== 'unreporting',
  )
  return changeNotification(scan, { ...event, changeId }, (name, { authors }) => ({
    sentence: say`${name} ${ongoingText(unwell)}.${someReplicas(failed ?? [])} ${advice(adoption, `show ${shortId(changeId)}`)}`,
    data: { state: state === 'unblamed' ? 'open' : state, signal: replicaReportsTrigger },
    to: authors,
  }))
}

/** Leaves out the replicas' reasons, which may quote values, and names that a chat program could read as markup. */
export function someReplicas(stragglers: readonly Straggler[]): NotificationPhrase {
  const named = stragglers
    .filter(({ unit }) => /^[\w.-]{1,64}$/.test(unit))
    .slice(0, replicasNamedMax)
    .map(({ unit, state }) => `${unit} (${state})`)
  return named.length === 0 ? [] : say` Among the replicas: ${unquoted(named.join(', '))}.`
}

/** The steps are our own words and ids. */
function advice(adoption: Adoption | undefined, command: string): NotificationPhrase {
  const steps = (adoption?.nextSteps ?? []).map((step) => step.replace(/\.?$/, '. '))
  return say`${steps.join('')}Run "countersign ${command}" for more.`
}
