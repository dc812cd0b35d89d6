import type { HealingView } from '../../../../domain/queries/index.js'
import { nodeNotice, type Notice, type NoticeScan, type NoticeType } from '../notice.js'

/** Reports only the autopilot's actions, not those of operators. */
export function ofUnhealthyNode(
  scan: NoticeScan,
  episode: HealingView['episodes'][number],
): readonly Notice[] {
  const { node, action, by, symptoms, standby, released } = episode
  if (by === 'people') return []
  const data = { node, symptoms, standby: standby ?? null }
  const noticeFor = (
    type: NoticeType,
    { index, at }: { readonly index: number; readonly at: number },
    text: string,
  ) => nodeNotice(scan, { type, index, at, key: node }, { sentence: [text], data })
  if (action === 'replace') {
    const text = `The node ${node} is down. ${standby ?? ''} has replaced it. Add a new standby.`
    return noticeFor('node.replaced', episode, text)
  }
  const why = symptoms.join(', ')
  const text = `The node ${node} is isolated because of ${why}. It votes, but serves no clients. Run "countersign status".`
  const isolated = noticeFor('node.isolated', episode, text)
  if (released === undefined) return isolated
  const again = `The node ${node} serves clients again. It was isolated because of ${why}.`
  return [...isolated, ...noticeFor('node.released', released, again)]
}
