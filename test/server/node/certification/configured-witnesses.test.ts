import t from 'tap'
import { configuredWitnesses } from '../../../../src/server/node/certification/witness-link.js'
import { ExampleLog, exampleCosigner, vkeyOf } from '../../../support/example-log.js'

const url = 'https://w.example'
const key = vkeyOf(exampleCosigner(1))

await t.test('a witness has the key and the address of the configuration', async (t) => {
  const [link] = configuredWitnesses({ witnesses: [{ key, url }] })
  t.match(link, { key: { name: 'witness.example/w1' }, url })
})

await t.test('what is no key of a witness, or is there twice, is refused', async (t) => {
  for (const [why, ...keys] of [
    [/a verifier key is/, 'w'],
    [/must have type 0x04/, new ExampleLog(1).vkey],
    [/listed twice/, key, key],
    [/listed twice/, key, vkeyOf(exampleCosigner(1, 'another'))],
    [/listed twice/, key, vkeyOf(exampleCosigner(2, 'witness.example/w1'))],
  ] as const) {
    const witnesses = keys.map((each) => ({ key: each, url }))
    t.throws(() => configuredWitnesses({ witnesses }), { code: 'CONFIG_INVALID', message: why })
  }
})
