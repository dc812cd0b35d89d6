/** Who signs, for which cluster and for how long: shown first, and then signed as shown. */
import { useMemo } from 'preact/hooks'
import { clocksDifferMs, notAfterBy } from '../../client/in-browser.js'
import { signatoryText, type ShownSignatory, type Signatory } from '../../client/review/index.js'
import type { Signer } from '../keys/signer.js'
import { momentText } from '../parts/moments.js'
import { useLive } from '../store.js'

/** A sentence. The name of the cluster is the node's, so it is given only for the cluster of the message. */
export function useSignatoryText(signatory: ShownSignatory): string {
  const name = useLive(({ heard }) =>
    heard?.status.cluster.id === signatory.clusterId ? heard.status.cluster.name : undefined,
  )
  return `You sign as ${signatoryText(signatory, name, momentText)}.`
}

/** The expiry stands still while a person reads. It is renewed when `attempt` changes, since a page may have slept. */
export function useSignatory({ clusterId, person, keyId }: Signer, attempt: unknown): Signatory {
  const logTimeMs = useLive(({ heard }) => heard?.status.logTimeMs ?? 0)
  const isAhead = logTimeMs > Date.now() + clocksDifferMs
  const notAfter = useMemo(() => notAfterBy(Date.now(), logTimeMs), [isAhead, attempt])
  return { clusterId, person, keyId, notAfter }
}
