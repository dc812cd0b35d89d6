// @integration
/** A request to a log that does not answer ends at its time limit. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import t from 'tap'
import { LogClient } from '../../../src/tasks/verify-log/log-client.js'

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

await t.test('the limit holds when garbage is collected during the wait', async (t) => {
  const silent = createServer(() => {
    collectGarbage()
  })
  t.teardown(() => {
    silent.close().closeAllConnections()
  })
  await once(silent.listen(0, '127.0.0.1'), 'listening')
  const client = new LogClient({
    url: `http://127.0.0.1:${(silent.address() as AddressInfo).port}`,
    signal: new AbortController().signal,
    wait: () => Promise.resolve(),
    timeoutMs: 500,
    isImpatient: true,
  })
  await t.rejects(client.checkpoint(true), { code: 'LOG_UNAVAILABLE', message: /timed out/ })
})
