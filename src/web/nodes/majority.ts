/** Whether a message that is sent to this node can reach the log. */
import type { LiveState, HttpStatusView } from '../store.js'
import { mayShareAddress } from './other-pages.js'

/** Returns what is wrong and the next step if this node reaches no majority, else null. */
export function lostMajorityText({ verdict }: HttpStatusView): string | null {
  const lost = verdict.reasons.find(({ kind }) => kind === 'no-majority')
  return lost === undefined ? null : `${lost.text} ${lost.detail}`
}

/** Returns why nothing can be signed on this node's page now, or null. */
export function outageText({ connection, nodeState }: LiveState): string | null {
  if (nodeState === null) return null
  const { node, verdict } = nodeState.status
  const next = mayShareAddress(nodeState.status)
    ? 'The page keeps trying.'
    : 'Use the page of another node.'
  if (connection === 'lost') return `${node.id} does not answer. ${next}`
  if (verdict.state !== 'unavailable') return null
  return `${verdict.summary} ${verdict.reasons[0]?.detail ?? ''}`
}
