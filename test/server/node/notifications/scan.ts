/** Builds notices from a state machine, without a notifier. */
import { atOnce, type Steps } from '../../../../src/base/steps.js'
import { Conversations } from '../../../../src/server/node/notifications/events/conversation.js'
import type {
  Notification,
  NotificationType,
} from '../../../../src/server/node/notifications/notification.js'
import { notificationsIn } from '../../../../src/server/node/notifications/notifications.js'
import type { PeerNotices } from '../../../../src/server/node/ports/index.js'
import { notificationSources } from '../../../../src/server/start/notification-sources.js'
import type { StateMachineHarness } from '../../../support/state-machine/harness.js'

export function notificationsOf(...what: Parameters<typeof scanOf>): readonly Notification[] {
  return atOnce(scanOf(...what))
}

export function scanOf(
  { machine }: Pick<StateMachineHarness, 'machine'>,
  wanted: NotificationType,
  nowMs = machine.logTime + 10_000,
  awaitsTrial = (): boolean => false,
): Steps<readonly Notification[]> {
  // Like the notifier, this takes each notification only once.
  const taken = new Set<string>()
  return notificationsIn({
    reads: machine.reads,
    sources: notificationSources,
    nowMs,
    awaitsTrial,
    others: new Set<string>(),
    conversations: new Conversations(),
    mayRead: () => true,
    isNew: (id, type) => {
      const isNew = type === wanted && !taken.has(id)
      taken.add(id)
      return isNew
    },
  })
}

export const noPeers: PeerNotices = { ids: () => [], send: () => false, listen: () => undefined }
