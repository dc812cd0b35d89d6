import t from 'tap'
import { Downtime } from '../../../cluster/testing/outages/debian/downtime.js'

/** Each sign is the request of one second: `.` is answered, `E` gets an error, and `-` gets no answer. */
function after(requests: string, excusedUntilMs = 0): Downtime {
  const downtime = new Downtime()
  downtime.restartMsMax = 3000
  downtime.excusedUntilMs = excusedUntilMs
  for (const [n, sign] of requests.split('').entries()) {
    const failure = sign === 'E' ? 'error' : 'none'
    downtime.note(sign === '.' ? 'good' : failure, n * 1000, (n + 1) * 1000)
  }
  return downtime
}

await t.test(
  'a restart is harm only if it takes too long or has an error, and then as a whole',
  async (t) => {
    t.equal(after('.---.---.').harmedMs, 0)
    t.equal(after('.----.').harmedMs, 4000)
    t.equal(after('.-E-..E.').harmedMs, 4000)
  },
)

await t.test('of an accident, only the failures that outlast it are harm', async (t) => {
  t.equal(after('.EEEE..', 5000).harmedMs, 0)
  t.equal(after('.EEEEEE', 5000).harmedMs, 2000)
})

await t.test('harm lasts until a good answer', async (t) => {
  t.equal(after('.E-').isHarmed, true)
  t.equal(after('.E.-').isHarmed, false)
})
