/** The first step of joining: a passkey where one can work, otherwise a key that stays in this browser. */
import { CountersignError } from '../../base/errors.js'
import type { InvitationTerms } from '../../client/api/invitations/index.js'
import { makeKey } from '../keys/key-files.js'
import { passkeyObstacle } from '../keys/passkey-form.js'
import { otherOrigins, scopeOf } from '../keys/passkey-origins.js'
import { createPasskey, decoded } from '../keys/passkey.js'
import { keepSigner, takeSigner, type PageSigner } from '../keys/signer.js'
import { pageOf } from '../nodes/other-pages.js'
import { Notice, Panel } from '../parts/layout.js'
import type { HttpStatusView } from '../store.js'
import { useAttempt } from '../settled.js'

interface NewKeyProps {
  readonly terms: Pick<InvitationTerms, 'id' | 'clusterId'>
  readonly status: HttpStatusView
  /** Runs once the key is stored, and before the page uses it. */
  readonly onKept?: (signer: PageSigner) => Promise<void>
}

export function NewKey({ terms, status, onKept }: NewKeyProps) {
  const { attempt, isBusy, failure } = useAttempt()
  const holder = { person: terms.id, clusterId: terms.clusterId }
  const withPasskey = async (): Promise<PageSigner> => {
    const here = new URL(location.href)
    const pages = status.peers.flatMap((peer) => pageOf(peer, here) ?? [])
    const scope = scopeOf(here, otherOrigins(here, pages))
    if (scope.kind === 'refused') throw new CountersignError('INPUT_INVALID', scope.why)
    const clusterName = status.cluster.name
    const passkey = await createPasskey({ person: terms.id, clusterName, ...scope.value })
    return { ...holder, keyId: decoded(passkey).keyId, passkey }
  }
  const withBrowserKey = async (): Promise<PageSigner> => {
    const key = await makeKey(null).catch(() => {
      const message = 'This browser cannot create an Ed25519 key. Update it, or use another.'
      throw new CountersignError('KEY_USE', message)
    })
    return { ...holder, ...key, isMadeHere: true }
  }
  const create = (make: () => Promise<PageSigner>) => (): void => {
    attempt(async () => {
      const signer = await make()
      await keepSigner(signer)
      await onKept?.(signer)
      takeSigner(signer)
    })
  }
  const obstacle = passkeyObstacle()
  const offersBrowserKey = obstacle !== null || failure !== null
  return (
    <Panel title="Create your key">
      <div class="stack">
        {obstacle ?? <p>Your device asks twice: to create the passkey, and to sign the request.</p>}
        {failure !== null && <Notice tone="bad">{failure.message}</Notice>}
        {offersBrowserKey && (
          <p class="quiet">
            A browser key works without a passkey. It cannot leave this browser, and is lost with
            the browser's data.
          </p>
        )}
        <p class="buttons">
          {obstacle === null && (
            <button type="button" class="first" disabled={isBusy} onClick={create(withPasskey)}>
              Join with a passkey
            </button>
          )}
          {offersBrowserKey && (
            <button
              type="button"
              class={obstacle === null ? undefined : 'first'}
              disabled={isBusy}
              onClick={create(withBrowserKey)}
            >
              Join with a browser key
            </button>
          )}
        </p>
      </div>
    </Panel>
  )
}
