/** The part of the cluster's verdict that is about incidents (docs/reference/detectors.md#while-it-lasts). */
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import { ongoingText } from '../incidents/index.js'
import type { OngoingIncident, StatusView } from '../queries/index.js'
import type { HealthReason } from './reader-verdict.js'

/** A node that has just started, or is older, knows of none. One that is cut off would call every replica silent. */
export function ongoingIncidentsIn(known: readonly StatusView[]): readonly OngoingIncident[] {
  const inTouch = known.filter(({ leaderId }) => leaderId !== null)
  const all = (inTouch.length > 0 ? inTouch : known)
    .filter(({ removed }) => !removed)
    .sort((a, b) => b.appliedIndex - a.appliedIndex)
    .flatMap(({ ongoingIncidents = [] }) => ongoingIncidents)
  return all.filter((one, at) => all.findIndex(({ changeId }) => changeId === one.changeId) === at)
}

export function describeIncident(incident: OngoingIncident): HealthReason {
  const id = shortId(incident.changeId)
  const command = incident.state === 'unblamed' ? 'show' : 'incident show'
  return {
    kind: 'incident',
    text: `Change ${id} ${ongoingText(incident)}.`,
    detail: `It began at ${timeText(incident.since)}. See \`countersign ${command} ${id}\`.`,
  }
}
