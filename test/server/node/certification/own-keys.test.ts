import { join } from 'node:path'
import t from 'tap'
import { readAuditKeys, requireKnownKeys } from '../../../../src/server/node/membership/identity.js'
import { generateSigner, writeKeyFile } from '../../../../src/core/signing/key-file.js'
import { factsOf } from './facts.js'

await t.test('the keys lie beside the node key, or where it is said', async (t) => {
  const folder = t.testdir()
  const nodeKeyFile = join(folder, 'node.key.pem')
  t.equal((await readAuditKeys({ nodeKeyFile })).keys, null, 'of an earlier build')
  const log = generateSigner()
  const cosigner = generateSigner()
  await writeKeyFile(join(folder, 'log.key.pem'), log)
  t.equal((await readAuditKeys({ nodeKeyFile })).keys, null)
  await writeKeyFile(join(folder, 'other.pem'), cosigner)
  const cosignerKeyFile = join(folder, 'other.pem')
  const read = await readAuditKeys({ nodeKeyFile, cosignerKeyFile })
  t.match(read.keys, { log: { keyId: log.keyId }, cosigner: { keyId: cosigner.keyId } })
  const missing = join(folder, 'missing.pem')
  await t.rejects(readAuditKeys({ nodeKeyFile, logKeyFile: missing }), { code: 'KEY_FILE' })

  const known = factsOf(new Map([['a', { log, cosigner }]]))
  requireKnownKeys(read, 'a', known)
  requireKnownKeys(read, 'b', known)
  requireKnownKeys(read, 'a', null)
  const others = factsOf(new Map([['a', { log, cosigner: generateSigner() }]]))
  t.throws(() => requireKnownKeys(read, 'a', others), {
    code: 'KEY_FILE',
    message: /other\.pem is not the cosigner key registered for a\./,
  })
})
