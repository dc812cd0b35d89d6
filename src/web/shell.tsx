import type { ComponentChildren, RefObject } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { addressOf } from './addresses.js'
import { forgetLog, useLog, type LogContradiction } from './audit-log/watched-log.js'
import { useExamplePeople } from './example/example-people.js'
import { Find } from './find/find.js'
import { useScrollPosition } from './scroll-position.js'
import { keyLink } from './keys/key-link.js'
import { FollowKey } from './keys/key-status.js'
import { useSigner } from './keys/signer.js'
import { useLogin } from './login/login.js'
import { Navigation } from './navigation.js'
import { HealthLine, StaleWarning } from './nodes/connection.js'
import { onDemand } from './parts/on-demand.js'
import { Time } from './parts/time.js'
import type { Route } from './routes.js'
import { useLive } from './store.js'

const ExampleBar = onDemand(async () => (await import('./example/example-bar.js')).ExampleBar)

export function Shell({
  route,
  children,
}: {
  readonly route: Route
  readonly children: ComponentChildren
}) {
  const cluster = useLive(({ nodeState }) => nodeState?.status.cluster.name)
  const node = useLive(({ nodeState }) => nodeState?.status.node.id)
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  const isExample = useExamplePeople().length > 0
  const signer = useSigner()
  const { email } = useLogin()
  const main = useRef<HTMLElement>(null)
  const isOld = useLive(({ lostSince, trouble }) => lostSince !== null || trouble !== null)
  useScrollPosition(main, 'id' in route ? `${route.view} ${route.id}` : route.view)
  useTitle(main, [cluster, node])
  return (
    <>
      <header class="top">
        <a class="name" href="#/">
          <img src={addressOf('/page/icon.svg')} alt="" />
          {cluster ?? 'Countersign'}
        </a>
        <Navigation view={route.view} />
        <HealthLine />
        <Find />
        <a
          class={signer === null ? 'signer' : 'signer known'}
          href={signer === null ? keyLink() : '#/key'}
          aria-current={route.view === 'key' ? 'page' : undefined}
        >
          {signer?.person ?? email?.replace(/@.*/, '') ?? 'Open your key'}
        </a>
      </header>
      {isExample && clusterId !== undefined && <ExampleBar {...{ route, clusterId }} />}
      <FollowKey />
      <LogAlarm />
      <StaleWarning />
      <main ref={main} tabIndex={-1} class={isOld && route.view !== 'verify' ? 'old' : undefined}>
        {children}
      </main>
      <Footer />
    </>
  )
}

/** Sets the document title from the view's heading, which may arrive late, so that tabs and history entries differ. */
function useTitle(
  main: RefObject<HTMLElement | null>,
  names: readonly (string | undefined)[],
): void {
  useEffect(() => {
    const view = main.current
    if (view === null) return
    const write = (): void => {
      const heading = view.querySelector('h1:not(.unseen)')?.textContent
      const title = [...new Set([heading, ...names])].filter(Boolean).join(' – ')
      if (title !== '' && title !== document.title) document.title = title
    }
    const changing = new MutationObserver(write)
    changing.observe(view, { childList: true, characterData: true, subtree: true })
    write()
    return () => changing.disconnect()
  }, names)
}

function Footer() {
  const version = useLive(({ nodeState }) => nodeState?.status.node.version)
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

/** Warns that two different histories of this cluster were signed. It stays above every view until it is dismissed. */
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
        The evidence is two signed checkpoints: one with {before.size.toLocaleString()} events, seen
        at <Time ms={before.atMs} />, and one with {seen.size.toLocaleString()} events.{' '}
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

function whatOf({ kind, before, seen }: LogContradiction): string {
  switch (kind) {
    case 'other-root':
      return `Two different logs of ${seen.size} events were signed.`
    case 'other-history':
      return `The log has ${seen.size} events now, but the first ${before.size} differ from those that were signed before.`
    case 'set-back':
      return `Nodes signed a log of ${before.size} events, and later one of only ${seen.size}.`
  }
}
