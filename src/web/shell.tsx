/** The frame around every view: cluster name, navigation, connection and signer. */
import type { ComponentChildren } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { addressOf } from './addresses.js'
import { forgetLog, useLog, type Alarm } from './audit-log/watched-log.js'
import { useSigner } from './keys/signer.js'
import { Badge } from './parts/badge.js'
import { Time } from './parts/time.js'
import type { Route } from './routes.js'
import { useLive } from './store.js'

const places = [
  { href: '#/', name: 'Cluster', views: ['overview', 'node'] },
  { href: '#/changes', name: 'Changes', views: ['changes', 'change'] },
  { href: '#/incidents', name: 'Incidents', views: ['incidents', 'incident'] },
  { href: '#/audit', name: 'Audit', views: ['audit', 'verify'] },
]

export function Shell({
  route,
  children,
}: {
  readonly route: Route
  readonly children: ComponentChildren
}) {
  const cluster = useLive(({ heard }) => heard?.status.cluster.name)
  const node = useLive(({ heard }) => heard?.status.node.id)
  const signer = useSigner()
  const main = useRef<HTMLElement>(null)
  const place = 'id' in route ? `${route.view} ${route.id}` : route.view
  const first = useRef(place)
  useEffect(() => {
    // After following a link, keyboard users continue in the new view and not in the header.
    if (first.current !== place) main.current?.focus({ preventScroll: true })
    first.current = ''
    scrollTo(0, 0)
  }, [place])
  useEffect(() => {
    if (cluster !== undefined) document.title = `${cluster} – ${node ?? ''}`
  }, [cluster, node])
  return (
    <>
      <header class="top">
        <a class="name" href="#/">
          {cluster ?? 'Countersign'}
        </a>
        <nav aria-label="Views">
          {places.map(({ href, name, views }) => (
            <a
              key={href}
              href={href}
              aria-current={views.includes(route.view) ? 'page' : undefined}
            >
              {name}
            </a>
          ))}
        </nav>
        <Connection />
        <a class="signer" href="#/key" aria-current={route.view === 'key' ? 'page' : undefined}>
          {signer === null ? 'Open your key' : signer.person}
        </a>
      </header>
      <LogAlarm />
      <Silence />
      <main ref={main} tabIndex={-1}>
        {children}
      </main>
      <Footer />
    </>
  )
}

function Connection() {
  const connection = useLive((live) => live.connection)
  const isReady = useLive(({ heard }) => heard?.status.node.ready) ?? true
  const node = useLive(({ heard }) => heard?.status.node.id) ?? 'this node'
  return (
    <p class="connection" role="status" data-connection={connection}>
      {connection === 'waiting' && <Badge>connecting</Badge>}
      {connection === 'live' && (
        <Badge tone={isReady ? 'good' : 'wait'}>{isReady ? node : `${node}, not ready`}</Badge>
      )}
      {connection === 'lost' && <Badge tone="bad">{node} does not answer</Badge>}
    </p>
  )
}

/** What is shown may be old: that must not be overlooked. */
function Silence() {
  const lostSince = useLive((live) => live.lostSince)
  const trouble = useLive((live) => live.trouble)
  if (lostSince !== null) {
    return (
      <p class="silence" role="alert">
        This node has not answered since <Time ms={lostSince} />. What you see may be out of date.
        The page keeps trying. You can also open the page of another node.
      </p>
    )
  }
  if (trouble === null) return null
  return (
    <p class="silence" role="alert">
      The node answers, but cannot show its state: {trouble}
    </p>
  )
}

function Footer() {
  const version = useLive(({ heard }) => heard?.status.node.version)
  return (
    <footer>
      <span>Countersign {version}</span>
      <nav aria-label="More links">
        <a href={addressOf('/status')}>status</a>
        <a href={addressOf('/changes')}>changes</a>
        <a href={addressOf('/metrics')}>metrics</a>
        <a href="#/verify">verify a receipt</a>
      </nav>
    </footer>
  )
}

/** Above every view, until it is dismissed: two different histories of this cluster were signed. */
function LogAlarm() {
  const { alarm } = useLog()
  if (alarm === null) return null
  const { before, seen, origin, atMs } = alarm
  return (
    <section class="alarm" role="alert" aria-labelledby="log-alarm">
      <h2 id="log-alarm">The audit log of this cluster contradicts itself</h2>
      <p>
        {whatOf(alarm)} This browser noticed it at <Time ms={atMs} /> in <code>{origin}</code>. Do
        not trust this page until the cause is known.
      </p>
      <p>
        The evidence is two signed checkpoints: one with {before.size.toLocaleString()} leaves, seen
        at <Time ms={before.atMs} />, and one with {seen.size.toLocaleString()} leaves.{' '}
        <a
          download="countersign-contradiction.json"
          href={`data:application/json,${encodeURIComponent(JSON.stringify(alarm, null, 2))}`}
        >
          Save the evidence
        </a>{' '}
        <button
          type="button"
          onClick={() => {
            if (confirm(question)) void forgetLog()
          }}
        >
          Dismiss
        </button>
      </p>
    </section>
  )
}

const question = 'Dismiss the alarm? This deletes the evidence from this browser, so save it first.'

function whatOf({ kind, before, seen }: Alarm): string {
  switch (kind) {
    case 'other-root':
      return `Two different logs of ${String(seen.size)} leaves were signed.`
    case 'other-history':
      return `The log has ${String(seen.size)} leaves now, but the first ${String(before.size)} differ from those that were signed before.`
    case 'set-back':
      return `Nodes signed a log of ${String(before.size)} leaves, and later one of only ${String(seen.size)}.`
  }
}
