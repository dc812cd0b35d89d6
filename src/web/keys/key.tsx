import { useEffect, useRef } from 'preact/hooks'
import { useKeyObstacle } from './can-sign.js'
import { BrowserKey } from './browser-key.js'
import { returnLink } from './key-link.js'
import { MakeKey } from './make-key.js'
import { OpenKeyFile } from './open-key-file.js'
import { UsePasskey } from './passkey-form.js'
import { useSigner } from './signer.js'
import { LoginPanel } from '../login/login-button.js'
import { Notice, PageHeader } from '../parts/layout.js'
import type { Query } from '../routes.js'
import { useLive } from '../store.js'

export function Key({ query }: { readonly query: Query }) {
  const back = returnLink(query)
  useReturn(back)
  const signer = useSigner()
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  return (
    <>
      <PageHeader title="Your key">
        {back === null ? undefined : (
          <span>
            {signer === null ? 'With your key open, the page returns to ' : 'Back to '}
            <a href={back}>where you were</a>.
          </span>
        )}
      </PageHeader>
      {!isSecureContext && (
        <Notice>
          Browsers can only sign on a secure page. Open this page over HTTPS, or at a local address
          such as http://127.0.0.1:7301.
        </Notice>
      )}
      <LoginPanel />
      {signer !== null && <BrowserKey signer={signer} />}
      {isSecureContext && signer === null && clusterId !== undefined && (
        <div class="key-ways">
          <OpenKeyFile clusterId={clusterId} />
          <UsePasskey />
          <MakeKey clusterId={clusterId} />
        </div>
      )}
    </>
  )
}

/** Returns when the key becomes ready. A key that was ready on arrival stays: its owner came to exchange it. */
function useReturn(back: string | null): void {
  const kind = useKeyObstacle()?.kind
  const wasUnready = useRef(false)
  if (kind === 'no key' || kind === 'key') wasUnready.current = true
  useEffect(() => {
    if (back !== null && kind === undefined && wasUnready.current) location.replace(back)
  }, [back, kind])
}
