/** The forms of `trial` in a plan, and what is said about a wrong one. */
import t from 'tap'
import { readTrial } from '../../../src/daemons/file-agent/read-trial.js'

const around = {
  planFolder: '/plans',
  targets: ['/etc/web/conf.d/shop.conf', '/etc/web/web.conf'],
  hasCheck: false,
  timeoutMs: 1000,
}

await t.test(
  'a list starts the service, true only validates, and a mapping says more',
  async (t) => {
    t.match(readTrial(['./run', '-f'], around), {
      start: { program: '/plans/run', parameters: ['-f'] },
      folder: /^\/etc\/web$/,
    })
    t.hasStrict(readTrial(true, { ...around, hasCheck: true }), { start: undefined, requests: [] })
    t.equal(readTrial(false, around), undefined)
    const whole = {
      start: ['web'],
      requests: ['http://127.0.0.1/a', ['smoke']],
      copy: ['data'],
      memory: '512MiB',
    }
    t.match(readTrial(whole, around), {
      requests: [{ pathname: '/a' }, { program: 'smoke', folder: '/plans' }],
      copies: ['/plans/data'],
      memoryBytes: 2 ** 29,
    })
  },
)

await t.test('a wrong one is refused by name', async (t) => {
  const start = ['web']
  const rows = [
    ['web -f', /trial must be a list/],
    [[], /trial.start must be a list/],
    [true, /needs the command that starts the service, or a check/],
    [{ start, requests: ['curl localhost'] }, /trial.requests must be a list/],
    [{ start, memory: '2 bananas' }, /trial.memory is not a size/],
    [{ start, request: [] }, /request/],
  ] as const
  for (const [given, message] of rows) t.throws(() => readTrial(given, around), message)
})
