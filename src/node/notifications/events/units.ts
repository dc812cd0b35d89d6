/** Notices about what units have not done in time: pass a stage, or recover from a rollback. */
import { shortId } from '../../../base/short-id.js'
import type { Adoption } from '../../../incidents/index.js'
import type { IncidentSummary, RunningRollout } from '../../../queries/index.js'
import type { ConfigReads } from '../../ports/index.js'
import { noticeLifeMs, patienceMs, reportsPatienceMs, scannedMax } from '../limits.js'
import { changeNotice, type Notice, type NoticeScan } from '../notice.js'
import { say, unquoted, type Phrase } from '../phrase.js'

const isDue = (at: number, nowMs: number): boolean => at <= nowMs && at >= nowMs - noticeLifeMs

const reportsDueAt = ({ until = Infinity }: RunningRollout): number => until + reportsPatienceMs

function recoveryDueAt({ state, recoveredAt, endedAt = Infinity }: IncidentSummary): number {
  return state === 'rolled-back' && recoveredAt === undefined ? endedAt + patienceMs : Infinity
}

/** Returns the changes whose units must be looked at before a scan, since that takes several turns. */
export function overdueChanges(reads: ConfigReads, nowMs: number): readonly string[] {
  return [
    ...reads.status().rollouts.filter((one) => isDue(reportsDueAt(one), nowMs)),
    ...reads.incidents({ limit: scannedMax }).filter((one) => isDue(recoveryDueAt(one), nowMs)),
  ].map(({ changeId }) => changeId)
}

export function ofMissingReports(scan: NoticeScan, rollout: RunningRollout): readonly Notice[] {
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
  return changeNotice(scan, { ...event, type: 'rollout.overdue' }, (name, { authors }) => ({
    sentence: say`${name} still waits in stage ${stage + 1} of ${stages}${why}. ${advice(adoption, `show ${shortId(changeId)}`)}`,
    data: { stage, stages },
    to: authors,
  }))
}

export function ofMissingRecovery(scan: NoticeScan, incident: IncidentSummary): readonly Notice[] {
  const { changeId, state, trigger, beganIndex: index } = incident
  const at = recoveryDueAt(incident)
  const adoption = scan.adoptions?.get(changeId)
  if (adoption === undefined || adoption.applied === adoption.reached || !isDue(at, scan.nowMs))
    return []
  const { applied, reached } = adoption
  const event = { changeId, at, index, key: `${changeId}-units` }
  return changeNotice(scan, { ...event, type: 'incident.open' }, (name, { authors }) => ({
    sentence: say`${name} was rolled back, but ${reached - applied} of ${reached} units have not recovered. ${advice(adoption, `incident show ${shortId(changeId)}`)}`,
    data: { state, signal: trigger ?? null },
    to: authors,
  }))
}

/** The steps are our own words and ids. */
function advice(adoption: Adoption | undefined, command: string): Phrase {
  const steps = (adoption?.nextSteps ?? []).map((step) => step.replace(/\.?$/, '. '))
  return say`${steps.join('')}Run "countersign ${command}" for more.`
}
