import { replicaReportsTrigger } from '../../../../core/approval/index.js'
import {
  endingText,
  quotedCounts,
  readEvidence,
  rollbackHarmText,
} from '../../../../domain/incidents/index.js'
import { keepsRunningText } from '../../../../domain/deployments/words/index.js'
import { triggerText } from '../../../../domain/wording/index.js'
import { shortId } from '../../../../base/short-id.js'
import type { IncidentSummary, IncidentView } from '../../../../domain/queries/index.js'
import { detachedIn, type ChangeFacts } from '../change-facts.js'
import { notificationLifeMs, patienceMs } from '../limits.js'
import {
  changeNotification,
  type Notification,
  type NotificationScan,
  type NotificationType,
} from '../notification.js'
import { say, unquoted, type NotificationPhrase } from '../phrase.js'
import { someReplicas } from './replicas.js'

export function ofIncident(
  scan: NotificationScan,
  incident: IncidentSummary,
): readonly Notification[] {
  const { reads, nowMs } = scan
  const { changeId, state, trigger, beganIndex, detectedAt, endedAt } = incident
  const cause = trigger === undefined ? undefined : triggerText(trigger)
  const because = cause === undefined ? '' : ` because of ${cause}`
  const problem = cause === undefined ? 'a problem' : `the problem with ${cause}`
  const look = `Run "countersign incident show ${shortId(changeId)}".`
  const notificationFor = (
    type: NotificationType,
    { index, at }: { readonly index: number; readonly at: number },
    sentence: (name: NotificationPhrase, facts: ChangeFacts) => NotificationPhrase,
  ) =>
    changeNotification(scan, { type, index, at, changeId, key: changeId }, (name, subject) => ({
      sentence: sentence(name, subject.facts),
      data: { state, signal: trigger ?? null },
      to: type === 'incident.recovered' ? [] : subject.authors,
    }))
  if (state === 'rolled-back') {
    const { recoveredAt } = incident
    const recovered =
      recoveredAt === undefined
        ? []
        : notificationFor('incident.recovered', { index: beganIndex, at: recoveredAt }, (name) =>
            recoverySentence(name, incident),
          )
    if (endedAt === undefined || endedAt < nowMs - notificationLifeMs) return recovered
    const { timeline = [], detections = [] } = reads.incident(changeId) ?? {}
    const back = timeline.find((step) => step.what === 'rolled-back')
    if (back === undefined) return recovered
    const rolledBack = notificationFor(
      'incident.rolled-back',
      back,
      (name, { isRestricted, paths }) => {
        const running = keepsRunningText(paths)
        const replicas = isRestricted ? [] : failedReplicas(detections)
        const hasLapsed =
          reads.change(changeId, undefined, 'latest')?.closed?.reason?.code === 'UNRATIFIED'
        const how = hasLapsed
          ? ' because it was not ratified in time'
          : `${because} by ${back.by.join(', ')}`
        const sentence = say`${name} was rolled back${how}.${replicas}`
        return running === undefined ? sentence : say`${sentence} ${running}`
      },
    )
    return [...rolledBack, ...recovered]
  }
  if (state === 'frozen') {
    const { timeline = [], detections = [] } = reads.incident(changeId) ?? {}
    const isBlamed = detections.some(({ scorePpm }) => scorePpm > 0)
    const why = isBlamed
      ? `probably causes ${problem} and could not be rolled back`
      : `is one of several that may cause ${problem}`
    const sentence = (name: NotificationPhrase): NotificationPhrase =>
      say`${name} ${why}. Its paths are frozen. ${look}`
    return timeline
      .filter((step) => step.what === 'frozen')
      .flatMap((step) => notificationFor('incident.frozen', step, sentence))
  }
  if (nowMs < detectedAt + patienceMs) return []
  return notificationFor(
    'incident.open',
    { index: beganIndex, at: detectedAt },
    (name) => say`${name} probably causes ${problem} and was not rolled back. ${look}`,
  )
}

function recoverySentence(name: NotificationPhrase, incident: IncidentSummary): NotificationPhrase {
  const { firstBadAt, timeToRecoverMs = 0 } = incident
  const seconds = (timeToRecoverMs / 1000).toFixed(1)
  const from = firstBadAt === undefined ? ', counted from the activation' : ''
  const ending = endingText(incident) ?? 'its replicas are healthy without it'
  const harm = rollbackHarmText(incident)
  const remark = harm === undefined ? '' : ` Note that ${harm}.`
  return say`${name} is undone. Its incident ended after ${seconds} s${from}: ${ending}.${remark}`
}

function failedReplicas(detections: IncidentView['detections']): NotificationPhrase {
  const detection = detections.find(({ trigger }) => trigger === replicaReportsTrigger)
  if (detection === undefined) return []
  const evidence = readEvidence(detachedIn(detection))
  const counts = quotedCounts(evidence)
  return counts === undefined
    ? someReplicas(evidence.stragglers)
    : say` Requests: ${unquoted(counts)}.`
}
