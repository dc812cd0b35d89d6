// @integration
/** Everybody who reaches the status port can list changes, but only some may read values there. */
import { once } from 'node:events'
import http from 'node:http'
import t from 'tap'
import { startStatus } from '../../../../src/server/api/status-port/index.js'
import { FakeNode } from '../../../support/fake-admin-node.js'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'

const harness = new StateMachineHarness()
harness.carry({ by: 'alice', set: { '/prod/timeout_ms': 1500 } }, ['bob', 'carol'])
harness.propose({ by: 'alice', set: { '/prod/timeout_ms': 2500 } })
const node = new FakeNode()
node.read = (_consistency, query) =>
  Promise.resolve({ value: query(harness.machine.reads), revision: 1 })
const server = await startStatus({ node, listen: '127.0.0.1:0' })
t.teardown(() => server.close())

/** Returns the answer up to the end of its rows, because the stream of events has no end. */
async function rowsAt(route: string, headers: Readonly<Record<string, string>>): Promise<string> {
  const request = http.get(server.url + route, { agent: false, headers })
  const [response] = (await once(request, 'response')) as [http.IncomingMessage]
  let text = ''
  for await (const chunk of response.setEncoding('utf8')) {
    text += String(chunk)
    if (/"changes":.*\n\n/.test(text)) break
  }
  return text
}

for (const route of ['/changes', '/search', '/waiting?person=bob', '/events']) {
  await t.test(`${route} has values only for callers that http.config admits`, async (t) => {
    t.match(await rowsAt(route, {}), '"difference":"timeout_ms 1500 -> 2500"')
    const proxied = await rowsAt(route, { via: '1.1 proxy' })
    t.match(proxied, '"difference":""')
    t.notMatch(proxied, /"difference":"[^"]/)
  })
}
