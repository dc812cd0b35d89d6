/** Tells those who approved a standing approval that it needs a renewal. Its uses have the notifications of any change. */
import { renewalCommand, suspensionText } from '../../../../domain/wording/index.js'
import type { StandingView } from '../../../../domain/queries/index.js'
import { isStandingValid } from '../../../../domain/changes/index.js'
import { renewalNoticeMsMax } from '../limits.js'
import { changeNotification, type Notification, type NotificationScan } from '../notification.js'
import { say } from '../phrase.js'
import { detachedText } from './changes.js'

export function ofSuspension(
  scan: NotificationScan,
  standing: StandingView,
): readonly Notification[] {
  const { name, changeId, suspended, approvers } = standing
  if (suspended === undefined) return []
  const { at, why, by = null, changeId: cause = null } = suspended
  // A person can still suspend what a rollback has suspended in part.
  const event = { changeId, at, index: indexOf(scan, changeId), key: `${changeId}-${why}` }
  return changeNotification(
    scan,
    { ...event, type: 'standing.suspended' },
    (_change, { view, authors }) => ({
      sentence: say`The standing approval ${name} was suspended ${suspensionText(suspended)}. ${renewal(name)}`,
      data: { standing: name, why, by, cause },
      to: [...authors, ...approvers].filter((person) => person !== by),
      quote: detachedText(view.decisions.findLast(({ person }) => person === by)),
    }),
  )
}

export function ofComingExpiry(
  scan: NotificationScan,
  standing: StandingView,
): readonly Notification[] {
  const {
    name,
    changeId,
    approvers,
    document: { until },
  } = standing
  if (!isStandingValid(standing)) return []
  const { activatedAt = until } = scan.reads.milestones(changeId)
  const at = until - Math.min(renewalNoticeMsMax, Math.round((until - activatedAt) / 4))
  if (scan.nowMs < at) return []
  const expiresAt = new Date(until).toISOString()
  const event = { changeId, at, index: indexOf(scan, changeId), key: changeId }
  return changeNotification(
    scan,
    { ...event, type: 'standing.expiring' },
    (_change, { authors }) => ({
      sentence: say`The standing approval ${name} expires at ${expiresAt}. ${renewal(name)}`,
      data: { standing: name, expiresAt },
      to: [...authors, ...approvers],
    }),
  )
}

const renewal = (name: string): string => `To renew it, run "${renewalCommand(name)}".`

const indexOf = ({ reads }: NotificationScan, changeId: string): number =>
  reads.outline(changeId)?.openedIndex ?? 0
