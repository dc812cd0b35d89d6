import t from 'tap'
import { hiddenFaultLines } from '../../../src/tasks/file-sync/secrets/seal-secrets.js'
import type { Json } from '../../../src/core/signing/index.js'

await t.test('an import tells its author what exec would refuse inside a sealed mapping', (t) => {
  const path = '/prod/shop/NODE'
  const remarksOn = (value: Json): string =>
    hiddenFaultLines(
      { path, modRevision: 0, after: { kind: 'value', value } },
      '/prod/shop/',
    ).join()
  t.equal(remarksOn({ TOKEN: 'x' }), '')
  t.match(remarksOn({ TOKEN: null }), 'no null')
  t.match(remarksOn({ OPTIONS: 'x' }), 'NODE_OPTIONS can make a program run other code')
  t.end()
})
