import type { Composed } from '../../client/api/in-browser.js'
import { previewBytes } from '../../core/signing/index.js'
import type { PreviewAnswer } from '../../server/api/status-port/index.js'
import { postJson, type Settled } from '../http.js'
import { unlocking } from './read-token.js'
import { signed, withSigned, type PageSigner } from './signer.js'

/** The person has not confirmed yet, so the signature is one that nodes accept only for a preview. */
export function preview(
  message: Composed<object>,
  signer: PageSigner,
): Promise<Settled<PreviewAnswer>> {
  const signing = signed(message, signer, previewBytes)
  return unlocking(signer, () =>
    withSigned(signing, message, (body) => postJson<PreviewAnswer>('/previews', body)),
  )
}
