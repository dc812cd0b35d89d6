import t from 'tap'
import { pageUrlOf } from '../../../../src/server/node/config/index.js'

await t.test('the address of the page is the one that was set, or where it listens', async (t) => {
  const cases = [
    ['127.0.0.1:7301', 'a.example:7200', undefined, 'http://127.0.0.1:7301/'],
    ['0.0.0.0:7300', 'a.example:7200', undefined, 'http://a.example:7300/'],
    ['[::]:7300', '[fd00::1]:7200', undefined, 'http://[fd00::1]:7300/'],
    ['127.0.0.1:0', 'a.example:7200', undefined, undefined],
    ['127.0.0.1:7300', 'a.example:7200', 'https://ops.example/a', 'https://ops.example/a/'],
    ['127.0.0.1:7300', 'a.example:7200', 'https://ops.example/a/', 'https://ops.example/a/'],
  ] as const
  for (const [status, client, page, expected] of cases) {
    const advertise = { client, ...(page && { page }) }
    t.equal(pageUrlOf({ listen: { status, client, peer: client }, advertise }), expected)
  }
})
