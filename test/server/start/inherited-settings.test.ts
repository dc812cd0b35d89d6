import t from 'tap'
import { agreedSettings } from '../../../src/server/start/inherited-settings.js'

const chat = { url: 'https://chat.example/a', format: 'slack' }
const other = { url: 'https://other.example/', format: 'slack' }

await t.test('a new node takes only what enough members give alike', async (t) => {
  const agreed = agreedSettings(
    [
      { webhooks: [other, other, chat], tunnel: true, 'http.config': 'open' },
      { webhooks: [{ format: chat.format, url: chat.url }], tunnel: true, 'http.config': 'off' },
      { webhooks: 'no list' },
    ],
    2,
  )
  t.strictSame(Object.fromEntries(agreed), { tunnel: true, webhooks: [chat] })
})

await t.test('it takes nothing that says who or where it is', async (t) => {
  const offer = { nodeKeyFile: 'x', 'listen.page': '0.0.0.0:80', 'test.admitForged': true, new: 1 }
  t.equal(agreedSettings([offer, offer], 2).size, 0)
})
