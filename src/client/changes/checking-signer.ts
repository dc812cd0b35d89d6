import type { AsyncSigner } from '../../core/signing/index.js'

/** `check` throws to stop a signature. It gets the parts of the bytes to sign (DSSE's PAE), and no type for other bytes. */
export function checkingSigner(
  signer: AsyncSigner,
  check: (type: string | undefined, body: string) => void,
): AsyncSigner {
  const { keyId, publicKeySpki, mayAskOwner, description } = signer
  return {
    keyId,
    publicKeySpki,
    ...(mayAskOwner !== undefined && { mayAskOwner }),
    ...(description !== undefined && { description }),
    sign(message) {
      const text = new TextDecoder().decode(message)
      const [head = '', type] = /^DSSEv1 \d+ (\S+) \d+ /.exec(text) ?? []
      check(type, text.slice(head.length))
      return signer.sign(message)
    },
  }
}
