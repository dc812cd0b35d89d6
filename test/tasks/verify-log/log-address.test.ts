import t from 'tap'
import { logAddress } from '../../../src/tasks/verify-log/index.js'

await t.test('the address of a log loses its trailing slashes', async (t) => {
  t.equal(logAddress('http://127.0.0.1:7301/tlog//'), 'http://127.0.0.1:7301/tlog')
  t.equal(logAddress('https://log.example'), 'https://log.example')
})

await t.test('an address to which no path can be added is refused', async (t) => {
  const refused = [
    'tlog',
    'ftp://log.example/',
    'https://log.example/?a=1',
    'https://log.example/#a',
    'https://bob@log.example/',
  ]
  for (const text of refused) t.throws(() => logAddress(text), { code: 'USAGE' }, text)
})
