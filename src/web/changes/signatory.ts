/** The signer, cluster and expiry of a message. They are shown first, and then signed as shown. */
import { useMemo } from 'preact/hooks'
import { clocksDifferMs, notAfterBy } from '../../client/api/in-browser.js'
import { signatoryText, type ShownSignatory, type Signatory } from '../../domain/review/index.js'
import type { PageSigner } from '../keys/signer.js'
import { momentText } from '../parts/moments.js'
import { useLive } from '../store.js'

/** Returns the sentence about the signer. The node's cluster name is used only if the message is for that cluster. */
export function useSignatoryText(signatory: ShownSignatory): string {
  const name = useLive(({ nodeState }) =>
    nodeState?.status.cluster.id === signatory.clusterId
      ? nodeState.status.cluster.name
      : undefined,
  )
  return `You sign as ${signatoryText(signatory, name, momentText)}.`
}

/**
 * The expiry stays fixed while the person reads. It is renewed when `attempt` changes, since the page may have slept.
 */
export function useSignatory(
  { clusterId, person, keyId }: PageSigner,
  attempt: unknown,
): Signatory {
  const logTimeMs = useLive(({ nodeState }) => nodeState?.status.logTimeMs ?? 0)
  const isAhead = logTimeMs > Date.now() + clocksDifferMs
  const notAfter = useMemo(() => notAfterBy(Date.now(), logTimeMs), [isAhead, attempt])
  return { clusterId, person, keyId, notAfter }
}
