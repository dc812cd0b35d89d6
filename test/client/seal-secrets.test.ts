import t from 'tap'
import { sealSecrets } from '../../src/client/import/seal-secrets.js'
import { generateIdentity } from '../../src/client/index.js'
import type { Json } from '../../src/signing/index.js'

await t.test(
  'an import tells its author what exec would refuse inside a sealed mapping',
  async (t) => {
    const path = '/prod/shop/NODE'
    const { recipient } = await generateIdentity()
    const sealing = {
      sealFor: () => Promise.resolve([{ name: 'shop', recipient }]),
      secret: new Set([path]),
    }
    async function remarksOn(value: Json): Promise<string> {
      const diff = [{ path, modRevision: 0, after: { kind: 'value', value } }] as const
      return (await sealSecrets(diff, [], [], sealing, '/prod/shop/')).remarks.join()
    }
    t.equal(await remarksOn({ TOKEN: 'x' }), '')
    t.match(await remarksOn({ TOKEN: null }), 'no null')
    t.match(await remarksOn({ OPTIONS: 'x' }), 'NODE_OPTIONS can make a program run other code')
  },
)
