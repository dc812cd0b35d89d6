/** Puts a verdict into words. The terminal, the page and notifications all print these. */
import type { Hex16 } from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import { requestCountsText } from '../requests/explain.js'
import type { RequestHarm, ServiceRequests } from '../requests/types.js'
import type {
  HealthCounts,
  RollbackObstacle,
  RolloutVerdict,
  VerdictKind,
  VerdictRow,
} from '../types.js'
import { isBlaming } from './decide.js'

const findings: Readonly<Record<VerdictKind, string>> = {
  harmful: 'The failures came with this change.',
  confirmed:
    'A replica recovered with the earlier values, and a restart with this change did not help. So the change is the cause.',
  forward:
    'Only replicas that lack this change fail, so they need it. A rollback would harm the healthy ones.',
  needed:
    'The replicas that still have this change are healthy, and those with the old values fail.',
  outweighed:
    'Only one service reports failures, and this change mostly concerns others, so it is not rolled back. People must decide whether to undo it.',
  lasting:
    'Most replicas with this change have failed for a minute, and none can try the earlier values.',
  unproven: 'Undoing a later change has not helped, and no replica has run this one well.',
  comparing:
    'One failing replica is trying the earlier values, and counts as failing meanwhile. The change is rolled back only if that helps, and a restart does not.',
  untested: 'The cause is unknown.',
  alike:
    'Replicas with and without this change fail alike, so the cause is unknown, and it is not rolled back. Look at the services that they call, and whether the change overloads one.',
  protected:
    'The cause is unknown. This change is a secret, a switch or an emergency, and it has run well. Reports never roll that back, because the old values may be worse.',
  unknown: 'It is unknown whether this change is the cause.',
  new: 'The failing service was never seen running without this change, so it is not rolled back.',
  few: 'The replicas that are down are silent or a minority. That is no evidence against this change, so it is not rolled back. Look at their hosts.',
  early: 'The failures have only just begun, so it is too early to tell their cause.',
  unhelped:
    'Replicas still fail after the rollback. Either the cause lies elsewhere, or the old values no longer work.',
  cleared:
    'A failing replica tried the earlier values, and that did not help. So the change is not rolled back, and all replicas keep it. Look at the services that they call, and whether the change overloads one, which a single replica cannot show.',
  restarted:
    'A failing replica tried the earlier values, but a restart with this change helped as well. So it is not rolled back. Restart the replicas that still fail.',
  unrelated: 'The replicas that are down do not have this change.',
  healthy: '',
}

const harms: Readonly<Record<RequestHarm, string>> = {
  errors: 'More requests fail since this change.',
  slowness: 'Requests take longer since this change.',
}

/** What follows one of `harms`, where `findings` speaks of replicas that fail. */
const requestFindings: Readonly<Partial<Record<VerdictKind, string>>> = {
  harmful: 'The replicas without it do better.',
  alike:
    'The replicas without it do no better, so it is not rolled back. Look at the services that they call, and whether the change overloads one.',
  untested: 'No replica answers requests without it, so the cause is unknown.',
  comparing:
    'One replica is trying the earlier values. The change is rolled back only if that helps, and a restart does not.',
  cleared:
    'One replica tried the earlier values, and that did not help. So the change is not rolled back. Look at the services that they call, and whether the change overloads one.',
  restarted:
    'One replica tried the earlier values, but a restart with this change helped as well. So it is not rolled back. Restart the other replicas.',
}

const obstacles: Readonly<Record<Extract<RollbackObstacle, string>, string>> = {
  'no-rollback': 'it has no pre-approved rollback, or the time for that is over',
  'no-reports': 'reports of replicas cannot undo this change',
  'no-detectors': 'its rule needs more than the detectors for that',
  'turned-off': 'automatic rollbacks are turned off',
  blocked: 'a freeze or a later change blocks its rollback',
}

/** Returns a clause without its full stop. Names of rules are ids, so it is safe to print. */
export function rollbackObstacleText(obstacle: RollbackObstacle): string {
  if (typeof obstacle === 'string') return obstacles[obstacle]
  const rules = obstacle.withoutReports.map(({ policy, rule }) => `${policy}/${rule}`).join(' or ')
  return `\`bake.reports\` was not set in its rule ${rules}. To add that for later changes, see docs/guides/rollback.md#roll-back-without-stages`
}

/** `isVisible` says whether the asker may see a change. */
export function explainVerdict(
  { rows, suspects, obstacle }: RolloutVerdict,
  isVisible: (changeId: Hex16) => boolean,
): readonly string[] {
  const lines = rows.map((row) => {
    const service = rows.length > 1 ? `For ${row.service}: ` : ''
    const { kind, requests } = row
    const sentences = requests
      ? [...requestSentences(row, requests, obstacle), `Counts: ${requestCountsText(requests)}.`]
      : [findings[kind], ...outlookOf(row, obstacle), tableText(row)]
    return service + sentences.join(' ')
  })
  const ids = suspects.filter(isVisible).map(shortId)
  if (ids.length < suspects.length) ids.push('a restricted one')
  return ids.length === 0
    ? lines
    : [...lines, `Other changes that could be the cause: ${ids.join(', ')}.`]
}

function requestSentences(
  row: VerdictRow,
  { harm = 'errors' }: ServiceRequests,
  obstacle: RolloutVerdict['obstacle'],
): readonly string[] {
  const { kind, canCompare } = row
  const finding = [harms[harm], requestFindings[kind] ?? findings[kind]]
  if (isBlaming(kind)) return [...finding, ...outlookOf(row, obstacle)]
  if (kind !== 'untested') return finding
  return [
    ...finding,
    canCompare && obstacle === undefined
      ? 'One replica will try the earlier values.'
      : 'Unless a replica can try the earlier values, people must decide.',
  ]
}

function outlookOf(
  { kind, canCompare, with: { healthy } }: VerdictRow,
  obstacle: RolloutVerdict['obstacle'],
): readonly string[] {
  if (kind === 'comparing' && healthy > 0)
    return ['If a restart has helped so far, you can restart the other failing replicas meanwhile.']
  if (!isBlaming(kind) && kind !== 'untested' && kind !== 'unknown') return []
  if (obstacle !== undefined)
    return [`The nodes will not roll it back, because ${rollbackObstacleText(obstacle)}.`]
  if (kind === 'unknown') return []
  if (kind !== 'untested') return ['The detectors ask for its rollback.']
  return [
    canCompare
      ? 'If the failures last, one failing replica tries the earlier values.'
      : 'If the failures last, one failing replica tries the earlier values. If none can, and most of those that ran it well fail for a minute, it is rolled back.',
  ]
}

function tableText(row: VerdictRow): string {
  const sides = (['with', 'without'] as const).flatMap((side) => {
    const counts = countsText(row[side])
    return counts === '' ? [] : `${side} the change: ${counts}`
  })
  return sides.length === 0 ? '' : `Replicas ${sides.join('; ')}.`
}

function countsText(counts: HealthCounts): string {
  return (['healthy', 'failing', 'silent'] as const)
    .flatMap((state) => (counts[state] === 0 ? [] : `${counts[state]} ${state}`))
    .join(', ')
}
