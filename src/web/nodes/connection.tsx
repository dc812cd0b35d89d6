import { isFullyHealthy } from '../../domain/cluster-health/index.js'
import { Badge } from '../parts/badge.js'
import { Time } from '../parts/time.js'
import { linkTo } from '../routes.js'
import { isAboutReplicas } from '../services/links.js'
import { useLive, type HttpStatusView } from '../store.js'
import { lostMajorityText } from './majority.js'
import { mayShareAddress, pageOf } from './other-pages.js'

export function HealthLine() {
  const connection = useLive((live) => live.connection)
  const node = useLive(({ nodeState }) => nodeState?.status.node.id) ?? 'This node'
  // Select strings, because the status is a new object every second.
  const tone = useLive(({ nodeState }) => nodeState && toneOf(nodeState.status))
  const sentence = useLive(({ nodeState }) => nodeState?.status.verdict.summary)
  const view = useLive(({ nodeState }) =>
    isAboutReplicas(nodeState?.status.verdict.reasons[0]) ? 'services' : 'nodes',
  )
  const isTroubled = useLive(({ trouble }) => trouble !== null)
  return (
    <p class="connection" role="status" data-connection={connection}>
      {connection === 'waiting' && <Badge>Connecting …</Badge>}
      {connection === 'lost' && <Badge tone="bad">{node} does not answer.</Badge>}
      {connection === 'live' && isTroubled && <Badge tone="bad">Health unknown.</Badge>}
      {connection === 'live' && !isTroubled && tone !== null && (
        <a href={linkTo([view])}>
          <Badge tone={tone}>{sentence}</Badge>
        </a>
      )}
    </p>
  )
}

function toneOf({ verdict, badSignals }: HttpStatusView): 'good' | 'warn' | 'bad' {
  if (isFullyHealthy(verdict)) return 'good'
  return verdict.state === 'unavailable' || badSignals.length > 0 ? 'bad' : 'warn'
}

/** A prominent warning that the data on the page may be out of date, because this node or the majority is gone. */
export function StaleWarning() {
  const lostSince = useLive((live) => live.lostSince)
  const trouble = useLive((live) => live.trouble)
  const hasData = useLive(({ nodeState }) => nodeState !== null)
  const noMajority = useLive(({ nodeState }) => nodeState && lostMajorityText(nodeState.status))
  if (lostSince === null && trouble === null) {
    return noMajority === null ? null : (
      <div class="silence" role="alert">
        <p>
          <strong>{noMajority}</strong> If they are running, this page may be out of date.
        </p>
        <OtherPages />
      </div>
    )
  }
  return (
    <div class="silence" role="alert">
      {lostSince === null && <p>The node answers, but cannot show its state: {trouble}</p>}
      {lostSince !== null && hasData && (
        <p>
          <strong>What you see may be out of date.</strong> No answer since <Time ms={lostSince} />.
          The page keeps trying.
        </p>
      )}
      {lostSince !== null && !hasData && (
        <p>
          <strong>No live data arrive.</strong> The page keeps trying. If a proxy stands in front of
          this node, it must pass <code>/events</code> on without buffering.
        </p>
      )}
      <OtherPages />
    </div>
  )
}

function OtherPages() {
  const peers = useLive(({ nodeState }) => nodeState?.status.peers) ?? []
  const isShared = useLive(({ nodeState }) => nodeState && mayShareAddress(nodeState.status))
  if (peers.length === 0) return null
  if (isShared === true)
    return <p>If other nodes answer at this address, a reload may reach one of them.</p>
  const here = new URL(location.href)
  const pages = peers.flatMap((peer) => {
    const href = pageOf(peer, here)
    return href === null ? [] : [{ id: peer.id, href }]
  })
  if (pages.length === 0) {
    return (
      <p>
        Open the page of {peers.map(({ id }) => id).join(' or ')}. To get links here, set{' '}
        <code>advertise.page</code> on each node.
      </p>
    )
  }
  return (
    <p class="buttons">
      {pages.map(({ id, href }) => (
        <a key={id} class="button" href={href}>
          Open on {id}
        </a>
      ))}
    </p>
  )
}
