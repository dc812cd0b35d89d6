import type { HealingView } from '../../../../domain/queries/index.js'
import { counted } from '../../../../base/wording.js'
import { spareVoters } from '../../../../domain/cluster-health/index.js'
import { silencePatienceMs } from '../limits.js'
import {
  nodeNotification,
  type Notification,
  type NotificationScan,
  type NotificationType,
} from '../notification.js'

/** Reports only the autopilot's actions, not those of operators. */
export function ofUnhealthyNode(
  scan: NotificationScan,
  episode: HealingView['episodes'][number],
): readonly Notification[] {
  const { node, action, by, symptoms, standby, released } = episode
  if (by === 'people') return []
  const data = { node, symptoms, standby: standby ?? null }
  const notificationFor = (
    type: NotificationType,
    { index, at }: { readonly index: number; readonly at: number },
    text: string,
  ) => nodeNotification(scan, { type, index, at, key: node }, { sentence: [text], data })
  if (action === 'replace') {
    const text = `The node ${node} is down. ${standby ?? ''} has replaced it. Add a new standby with "countersign node add NEW-ID --learner".`
    return notificationFor('node.replaced', episode, text)
  }
  const why = symptoms.join(', ')
  const text = `The node ${node} is isolated because of ${why}. It votes, but serves no clients. Run "countersign status".`
  const isolated = notificationFor('node.isolated', episode, text)
  if (released === undefined) return isolated
  const again = `The node ${node} serves clients again. It was isolated because of ${why}.`
  return [...isolated, ...notificationFor('node.released', released, again)]
}

/** The nodes date a silence a little differently, so a notification's id has that time only roughly. */
const sameSilenceMs = 5 * 60 * 1000

/** It needs no autopilot. An isolated node is left out: that was told, or people did it for maintenance. */
export function ofSilentNodes(scan: NotificationScan): readonly Notification[] {
  const { contact, reads, nowMs } = scan
  if (contact === undefined) return []
  const { silent, voters, configurationIndex: index } = contact
  const up = voters.filter((id) => silent.every(({ node }) => node !== id))
  const canLose = spareVoters(up.length, voters.length)
  const left =
    canLose === 0
      ? 'One more failure stops all changes.'
      : `The cluster can lose ${counted(canLose, 'more node')}.`
  return silent.flatMap(({ node, since }) => {
    const at = since + silencePatienceMs
    if (nowMs < at || reads.healing().isolated.some((one) => one.node === node)) return []
    const key = `${node}-${Math.floor(since / sameSilenceMs)}`
    const sentence = [`The node ${node} is down or cut off. ${left} Run "countersign status".`]
    const event = { type: 'node.down', index, at, key } as const
    return nodeNotification(scan, event, { sentence, data: { node, canLose } })
  })
}
