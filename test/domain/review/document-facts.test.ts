/** Facts replace the JSON of a document only where they leave nothing out. */
import t from 'tap'
import { deploymentPath } from '../../../src/domain/deployments/index.js'
import { deploymentFacts, newKeyCheck } from '../../../src/domain/review/index.js'
import type { Fact } from '../../../src/domain/wording/index.js'
import { shortCode } from '../../../src/core/signing/index.js'
import { json, keyOf } from '../../support/state-machine/harness.js'

const value = (document: object) => ({ kind: 'value', value: json(document) }) as const
const lines = (facts?: readonly Fact[]) => facts?.map(({ name, text }) => `${name}: ${text}`)

await t.test('a key', async (t) => {
  const key = keyOf('erin')
  const path = `/sys/keys/${key.keyId}`
  t.match(newKeyCheck(path, value(key)), { owner: 'erin', code: shortCode(key.keyId) })
  const swapped = { ...key, publicKey: keyOf('mallory').publicKey }
  t.equal(newKeyCheck(path, value(swapped)), undefined, 'another public key under this id')
  t.equal(newKeyCheck('/prod/key', value(key)), undefined, 'a value that only looks like a key')
  t.equal(newKeyCheck(path, value({ ...key, uses: 'approve' })), undefined)
})

await t.test('a deployment', async (t) => {
  const wanted = { target: 'prod/shop', digest: `sha256:${'ab'.repeat(32)}` } as const
  const path = deploymentPath(wanted)
  const deployment = { ...wanted, artifact: 'shop', source: { commit: 'c0ffee' } }
  t.same(lines(deploymentFacts(path, value(deployment))), [
    'artifact: shop',
    'target: prod/shop',
    `digest: ${wanted.digest}`,
    'commit: c0ffee',
  ])
  t.equal(deploymentFacts(path, value({ ...deployment, target: 'test/shop' })), undefined)
  t.equal(deploymentFacts(path, value({ ...deployment, until: 'noon' })), undefined)
})
