/** The sentences about trial keys, and about rules that require trials. */
import t from 'tap'
import { describeDocuments } from '../../../src/domain/governance/index.js'
import { toBase64 } from '../../../src/core/signing/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { describe, line, lines } from './examples.js'

await t.test('a trial key is a finding of its own, unless its service is new too', (t) => {
  const { keyId, publicKeySpki } = generateSigner()
  const path = `/sys/keys/${keyId}`
  const key = {
    keyId,
    person: 'shop',
    algorithm: 'ed25519',
    publicKey: toBase64(publicKeySpki),
    uses: ['check'],
    status: 'active',
  }
  const shop = {
    id: 'shop',
    kind: 'service',
    displayName: 'shop',
    status: 'active',
    scope: ['/prod/shop/**'],
  }
  const linesAfter = (before: typeof shop | undefined): readonly string[] => {
    const edits = [
      { path, before: undefined, after: key },
      { path: '/sys/people/shop', before, after: shop },
    ]
    return lines(describeDocuments(edits, { timeText: String }).get(path))
  }
  t.match(linesAfter(undefined), { length: 1, 0: /^Key .* is its trial key/ })
  t.match(linesAfter({ ...shop, displayName: 'Shop' }).join(), '[access]')
  t.end()
})

await t.test('each named service must pass its trial, so dropping one loses a safeguard', (t) => {
  const rule = { id: 'prod', paths: ['/prod/**'], need: [line(2, 'operators')] }
  const triedBy = (...by: string[]): object => ({
    format: 1,
    rules: [{ ...rule, checks: [{ name: 'trial', by }] }],
  })
  const said = (before: object, after: object): string =>
    lines(describe('/sys/policies/prod', before, after)).join()
  t.match(said({ format: 1, rules: [rule] }, triedBy('cart', 'shop')), 'cart, shop (each service')
  t.match(said(triedBy('cart', 'shop'), triedBy('shop')), /\[safeguard].* the trial of cart/)
  t.end()
})
