import { HeldKey } from '../keys/held-key.js'
import { MakeKey } from '../keys/make-key.js'
import { OpenKeyFile } from '../keys/open-key-file.js'
import { UsePasskey } from '../keys/passkey-form.js'
import { useSigner } from '../keys/signer.js'
import { Notice, PageHeader } from '../parts/layout.js'
import { useLive } from '../store.js'

export function Key() {
  const signer = useSigner()
  const clusterId = useLive(({ nodeState }) => nodeState?.status.cluster.id)
  return (
    <>
      <PageHeader title="Your key" />
      {!isSecureContext && (
        <Notice>
          Browsers can only sign on a secure page. Open this page over HTTPS, or at a local address
          such as http://127.0.0.1:7301.
        </Notice>
      )}
      {signer !== null && <HeldKey signer={signer} />}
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
