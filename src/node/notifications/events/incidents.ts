import { unitReportsTrigger } from '../../../approval/index.js'
import { keepsRunningText } from '../../../describe/index.js'
import { shortId } from '../../../base/short-id.js'
import { readEvidence } from '../../../incidents/index.js'
import type { IncidentSummary, IncidentView } from '../../../queries/index.js'
import { detachedIn, type ChangeFacts } from '../change-facts.js'
import { noticeLifeMs, patienceMs, unitsNamedMax } from '../limits.js'
import { changeNotice, type Notice, type NoticeScan, type NoticeType } from '../notice.js'
import { say, unquoted, type Phrase } from '../phrase.js'

export function ofIncident(scan: NoticeScan, incident: IncidentSummary): readonly Notice[] {
  const { reads, nowMs } = scan
  const { changeId, state, trigger, beganIndex, detectedAt, endedAt } = incident
  const cause = trigger === unitReportsTrigger ? 'failed units' : trigger
  const because = cause === undefined ? '' : ` because of ${cause}`
  const problem = cause === undefined ? 'a problem' : `the problem with ${cause}`
  const look = `Run "countersign incident show ${shortId(changeId)}".`
  const noticeFor = (
    type: NoticeType,
    { index, at }: { readonly index: number; readonly at: number },
    sentence: (name: Phrase, facts: ChangeFacts) => Phrase,
  ) =>
    changeNotice(scan, { type, index, at, changeId, key: changeId }, (name, subject) => ({
      sentence: sentence(name, subject.facts),
      data: { state, signal: trigger ?? null },
      to: type === 'incident.recovered' ? [] : subject.authors,
    }))
  if (state === 'rolled-back') {
    const { recoveredAt, timeToRecoverMs = 0 } = incident
    const seconds = (timeToRecoverMs / 1000).toFixed(1)
    const recovered =
      recoveredAt === undefined
        ? []
        : noticeFor(
            'incident.recovered',
            { index: beganIndex, at: recoveredAt },
            (name) =>
              say`${name} is undone: its units run the old values again, after ${seconds} s.`,
          )
    if (endedAt === undefined || endedAt < nowMs - noticeLifeMs) return recovered
    const { timeline = [], detections = [] } = reads.incident(changeId) ?? {}
    const back = timeline.find((step) => step.what === 'rolled-back')
    if (back === undefined) return recovered
    const rolledBack = noticeFor('incident.rolled-back', back, (name, { isRestricted, paths }) => {
      const running = keepsRunningText(paths)
      const units = isRestricted ? [] : failedUnits(detections)
      const sentence = say`${name} was rolled back${because} by ${back.by.join(', ')}.${units}`
      return running === undefined ? sentence : say`${sentence} ${running}`
    })
    return [...rolledBack, ...recovered]
  }
  if (state === 'frozen') {
    const { timeline = [], detections = [] } = reads.incident(changeId) ?? {}
    const isBlamed = detections.some(({ scorePpm }) => scorePpm > 0)
    const why = isBlamed
      ? `probably causes ${problem} and could not be rolled back`
      : `is one of several that may cause ${problem}`
    const sentence = (name: Phrase): Phrase => say`${name} ${why}. Its paths are frozen. ${look}`
    return timeline
      .filter((step) => step.what === 'frozen')
      .flatMap((step) => noticeFor('incident.frozen', step, sentence))
  }
  if (nowMs < detectedAt + patienceMs) return []
  return noticeFor(
    'incident.open',
    { index: beganIndex, at: detectedAt },
    (name) => say`${name} probably causes ${problem} and was not rolled back. ${look}`,
  )
}

/** Leaves out the units' reasons, which may quote values, and names that a chat program could read as markup. */
function failedUnits(detections: IncidentView['detections']): Phrase {
  const detection = detections.find(({ trigger }) => trigger === unitReportsTrigger)
  if (detection === undefined) return []
  const named = readEvidence(detachedIn(detection))
    .stragglers.filter(({ unit }) => /^[\w.-]{1,64}$/.test(unit))
    .slice(0, unitsNamedMax)
    .map(({ unit, state }) => `${unit} (${state})`)
  return named.length === 0 ? [] : say` Among the units: ${unquoted(named.join(', '))}.`
}
