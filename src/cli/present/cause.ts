/** Why the nodes rolled a change back. */
import { shortId } from '../../base/short-id.js'
import { openEvidence } from '../../client/api/index.js'
import { replicaReportsTrigger } from '../../core/approval/index.js'
import { quotedCounts, readEvidence } from '../../domain/incidents/index.js'
import type { IncidentView } from '../../domain/queries/index.js'
import { escapeLine } from '../terminal-text.js'

/** Returns the counts of requests on which the rollback rests, if it rests on any. */
export function countsText({ trigger, detections }: IncidentView): string | undefined {
  if (trigger !== replicaReportsTrigger) return undefined
  const detection = detections.find((one) => one.trigger === trigger)
  const counts = detection && quotedCounts(readEvidence(openEvidence(detection)))
  return counts === undefined ? undefined : escapeLine(counts)
}

export function causeText(incident: IncidentView, changeId: string): string {
  const { trigger = '' } = incident
  const cause =
    trigger === replicaReportsTrigger
      ? (countsText(incident) ?? 'replicas failed with it')
      : `the metric ${escapeLine(trigger)} went bad`
  return `${cause}: countersign incident show ${shortId(changeId)}`
}
