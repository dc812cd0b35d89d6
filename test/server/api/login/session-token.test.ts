import t from 'tap'
import { toBase64 } from '../../../../src/core/signing/index.js'
import { generateSigner } from '../../../../src/core/signing/key-file.js'
import { openSession, signSession } from '../../../../src/server/api/login/session-token.js'

await t.test('a session that was in use ends with the key of its node', (t) => {
  const own = generateSigner()
  const other = generateSigner()
  const login = { issuer: 'https://login.example.com', clientId: 'countersign', groups: [] }
  const body = { clusterId: 'c', node: 'node-1', notAfter: 1, email: 'dana@example.com', login }
  const token = signSession(body, own)
  const openWith = (signer?: typeof own) =>
    openSession(token, () => signer && toBase64(signer.publicKeySpki))
  t.strictSame(openWith(own), body)
  t.strictSame(openWith(own), body)
  t.equal(openWith(other), undefined, 'the node has another key')
  t.equal(openWith(), undefined, 'the node is removed')
  t.end()
})
