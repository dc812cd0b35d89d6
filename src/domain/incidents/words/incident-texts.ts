/** The cause and the times of an incident in words, the same for the terminal, the page and MCP. */
import { replicaReportsTrigger } from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import { lengthText } from '../../../base/time-text.js'
import { endingText, rollbackHarmText } from '../index.js'
import type { IncidentSummary } from '../../queries/index.js'
import { escapeLine } from '../../wording/index.js'

export function triggerText(trigger: string): string {
  return trigger === replicaReportsTrigger ? 'replica reports' : escapeLine(trigger)
}

/**
 * Formats a length as `274ms`, `2.7s` or `3m`. Returns undefined for 0, which is no measurement: log time stands still
 * between Ticks, and a rollback by one person is also the first sign of its incident.
 */
export function measuredText(ms: number | undefined): string | undefined {
  if (ms === undefined || ms <= 0) return undefined
  if (ms < 1000) return `${Math.round(ms)}ms`
  return ms < 10_000 ? `${Number((ms / 1000).toFixed(1))}s` : lengthText(Math.round(ms / 1000))
}

export function tookText(ms: number | undefined): string {
  return measuredText(ms) ?? '-'
}

/** Returns undefined if no replicas report on the rollback. The nodes measure this time by their own clocks. */
export function recoveryTimeText({
  awaitsRecovery,
  timeToRecoverMs,
}: IncidentSummary): string | undefined {
  if (awaitsRecovery === true) return 'not yet'
  return timeToRecoverMs === undefined ? undefined : tookText(timeToRecoverMs)
}

/** Returns a phrase such as `after 2.7s`, with what ended it unless that is the rollback. Undefined until then. */
export function recoveredText(incident: IncidentSummary): string | undefined {
  const { activatedAt, recoveredAt = 0, timeToRecoverMs } = incident
  if (timeToRecoverMs === undefined) return undefined
  const text = `after ${measuredText(timeToRecoverMs) ?? 'no measurable time'}`
  // Without a first harm, this is how long the change was out, and not the length of an outage.
  const time =
    recoveredAt - timeToRecoverMs === activatedAt ? `${text}, counted from the activation` : text
  const ending = incident.endedBy === 'rollback' ? undefined : endingText(incident)
  return ending === undefined ? time : `${time}: ${escapeLine(ending)}`
}

/** Names what ended the incident in a few words, for a table. */
export function endedByText({ endedBy, endedByChange = '' }: IncidentSummary): string | undefined {
  const id = escapeLine(shortId(endedByChange))
  return new Map([
    ['rollback', 'the rollback'],
    ['change', `change ${id}`],
    ['emergency', `emergency ${id}`],
    ['other-rollback', `rollback of ${id}`],
    ['units', 'no change'],
    ['loss', 'loss of the replicas'],
  ]).get(endedBy ?? '')
}

/** True if the change is rolled back, and nothing says that this did harm or was no help. */
export function isCleanRollback(incident: IncidentSummary): boolean {
  const { state, awaitsRecovery = false, endedBy = 'rollback' } = incident
  const hasHelped = state === 'rolled-back' && !awaitsRecovery && endedBy === 'rollback'
  return hasHelped && rollbackHarmText(incident) === undefined
}
