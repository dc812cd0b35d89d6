/** Every place that signs asks here first, and shows the obstacle instead of its button. */
import { outageText } from '../nodes/majority.js'
import { Notice } from '../parts/layout.js'
import { linkTo } from '../routes.js'
import { useLive } from '../store.js'
import { useIsUnanswered } from './deliver.js'
import { keyLink } from './key-link.js'
import { useKeyStatus } from './key-status.js'
import {
  actObstacle,
  keyObstacle,
  type SigningAct,
  type SigningObstacle,
  type SignedChange,
} from './obstacles.js'
import { useSigner } from './signer.js'

/** A second signature could repeat the first. */
const unanswered: SigningObstacle = {
  kind: 'cluster',
  text: 'You can sign again once this page has found out whether your last signature counts.',
}

/** Returns a function that tells why an act cannot be signed now. It returns null if the act can be signed. */
export function useObstacles(): (act: SigningAct, change?: SignedChange) => SigningObstacle | null {
  const outage = useLive(outageText)
  const status = useKeyStatus()
  const ofKey = useKeyObstacle()
  const isUnanswered = useIsUnanswered()
  return (act, change) => {
    if (outage !== null) return { kind: 'cluster', text: `You cannot sign now. ${outage}` }
    if (isUnanswered) return unanswered
    return ofKey ?? (status.kind === 'registered' ? actObstacle(status, act, change) : null)
  }
}

/** Returns why the open key can sign nothing, whatever the state of the nodes. */
export function useKeyObstacle(): SigningObstacle | null {
  const signer = useSigner()
  const status = useKeyStatus()
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  if (signer === null) return { kind: 'no key', text: '' }
  if (clusterId !== undefined && clusterId !== signer.clusterId) {
    const text = 'Your key was opened for another cluster. Remove it here and open it again.'
    return { kind: 'key', text, link: { label: 'Go to your key' } }
  }
  return keyObstacle(status, signer.person)
}

/** Reports whether a signature is on its way, and its answer is lost or late. */
export const isStuckBy = (obstacle: SigningObstacle | null, isSending: boolean): boolean =>
  isSending && obstacle?.kind === 'cluster'

/** Stands in for the answer while `isStuckBy` holds. */
export function Unconfirmed() {
  return (
    <Notice tone="warn">
      It may have been signed, but the answer has not arrived. This page is finding out, so do not
      sign it again elsewhere.
    </Notice>
  )
}

/** `to` completes "Open your key to …". Renders nothing without an obstacle. */
export function CannotSign({
  obstacle,
  to = 'sign here',
}: {
  readonly obstacle: SigningObstacle | null
  readonly to?: string
}) {
  if (obstacle === null || obstacle.kind === 'checking') return null
  if (obstacle.kind === 'no key') {
    return (
      <Notice>
        <a href={keyLink()}>Open your key</a> to {to}.
      </Notice>
    )
  }
  const { text, link } = obstacle
  if (obstacle.kind === 'too new') return <p class="quiet">{text}</p>
  return (
    <Notice tone="warn">
      {text}{' '}
      {link && (
        <a href={link.changeId === undefined ? keyLink() : linkTo(['changes', link.changeId])}>
          {link.label}
        </a>
      )}
    </Notice>
  )
}
