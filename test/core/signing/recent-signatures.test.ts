/** A signature that is remembered as good counts for its own key and text alone. */
import t from 'tap'
import { rawPublicKey } from '../../../src/core/signing/index.js'
import { verifyText } from '../../../src/core/signing/recent-signatures.js'
import { signerFromSeed } from '../../../src/core/signing/key-file.js'

await t.test('another key, text or signature is refused after the right ones were taken', (t) => {
  const [signer, other] = [1, 2].map((n) => signerFromSeed(new Uint8Array(32).fill(n)))
  const key = rawPublicKey(signer!.publicKeySpki)!
  const signature = signer!.sign(new TextEncoder().encode('a text'))
  for (const time of ['first', 'second']) {
    t.ok(verifyText(key, 'a text', signature), time)
    t.notOk(verifyText(rawPublicKey(other!.publicKeySpki)!, 'a text', signature))
    t.notOk(verifyText(key, 'a text ', signature))
    t.notOk(verifyText(key, 'a text', signature.with(40, signature[40]! ^ 1)))
  }
  signature[0] = signature[0]! ^ 1
  t.notOk(verifyText(key, 'a text', signature), 'also the same bytes, changed in place')
  t.end()
})
