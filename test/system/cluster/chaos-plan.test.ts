// @integration
/** What the chaos program decides without a cluster: places, clocks, and which lines of a log count. */
import t from 'tap'
import { parseOptions, UsageError } from '../../../cluster/testing/chaos/arguments.js'
import { checkHealing } from '../../../cluster/testing/chaos/first-write.js'
import { reportsExpiry } from '../../../cluster/testing/chaos/nemeses/certificates.js'
import { aheadOf } from '../../../cluster/testing/chaos/nemeses/clocks.js'
import { reportsSetBack } from '../../../cluster/testing/chaos/nemeses/copies.js'
import { nodeOption, AddressPool } from '../../../cluster/testing/harness/address-pool.js'
import { tryToReserve } from '../../../cluster/testing/harness/ports.js'
import { SeededRandom } from '../../../cluster/testing/chaos/seeded-random.js'

const ids = ['node-1', 'node-2', 'node-3', 'node-4', 'node-5']
const dayMs = 86_400_000

await t.test(
  'clocks of one node, a majority and all are ahead, by minutes, days and a year',
  (t) => {
    const random = new SeededRandom(7)
    const strikes = Array.from({ length: 9 }, (_, number) => aheadOf(number, ids, random))
    const scopes = strikes.map((strike) => strike.ids.length)
    t.same(scopes, [1, 3, 5, 1, 3, 5, 1, 3, 5])
    const spanOf = (ms: number) => (ms < dayMs ? 'minutes' : ms < 30 * dayMs ? 'days' : 'a year')
    const pairs = strikes.map(({ aheadMs }, at) => `${String(scopes[at])} by ${spanOf(aheadMs)}`)
    t.equal(new Set(pairs).size, 9, 'each of them by each span')
    const again = new SeededRandom(7)
    t.same(
      strikes,
      strikes.map((_, number) => aheadOf(number, ids, again)),
      'a seed repeats the plan',
    )
    t.end()
  },
)

await t.test('with a base port all is on 127.0.0.1, and no port is given twice', async (t) => {
  const addressPool = new AddressPool(23_000)
  const nodes = [await addressPool.node(), await addressPool.node()]
  t.equal(
    nodeOption('node-1', await addressPool.node()),
    '--node=node-1=127.0.0.1:23003:23103:23203',
  )
  const proxies = [await addressPool.proxy(), await addressPool.proxy()]
  t.ok([...nodes, ...proxies].every(({ host }) => host === '127.0.0.1'))
  const ports = [
    ...nodes.flatMap(({ peerPort, clientPort, statusPort }) => [peerPort, clientPort, statusPort]),
    ...proxies.map(({ port }) => port),
  ]
  t.equal(new Set(ports).size, ports.length)
})

await t.test('without one all is on 127.0.0.1 too, and every port is reserved', async (t) => {
  const addressPool = new AddressPool()
  const node = await addressPool.node()
  const proxy = await addressPool.proxy()
  t.same([node.host, proxy.host], ['127.0.0.1', '127.0.0.1'])
  for (const port of [node.peerPort, node.clientPort, node.statusPort, proxy.port]) {
    t.notOk(await tryToReserve([port]))
  }
})

await t.test('--base-port is a port, with room above it', (t) => {
  t.equal(parseOptions(['--base-port', '23000']).basePort, 23_000)
  t.equal(parseOptions([]).basePort, undefined)
  for (const text of ['80', '65001', 'x']) {
    t.throws(() => parseOptions(['--base-port', text]), UsageError)
  }
  t.end()
})

await t.test('a log tells of a fault only when one line names the node and the fault', (t) => {
  const setBack = '{"peer":"node-2","code":"MEMBER_SET_BACK"}'
  t.ok(reportsSetBack(`{"msg":"other"}\n${setBack}\n`, 'node-2'))
  t.notOk(reportsSetBack(`{"peer":"node-3"}\n${setBack}\n`, 'node-3'))
  const ended = '{"peer":"node-2","reason":"certificate has expired"}'
  t.ok(reportsExpiry(ended, 'node-2'))
  t.notOk(reportsExpiry(`${ended}\n{"peer":"node-3"}`, 'node-3'))
  t.notOk(reportsExpiry('{"peer":"node-2","reason":"refused"}', 'node-2'))
  t.end()
})

await t.test('a long silence after the faults fails, unless the machine explains it', async (t) => {
  const usual = { tookMs: 14_000, electionMs: 1500, starvedMs: 200 }
  t.match(checkHealing(usual), { holds: false, fact: 'none for 14000 ms, 13200 allowed' })
  t.ok(checkHealing({ ...usual, tookMs: 2000 }).holds)
  t.ok(checkHealing({ ...usual, starvedMs: 9000 }).holds, 'a busy machine')
  t.ok(checkHealing({ ...usual, electionMs: 8000 }).holds, 'timeouts that have adapted')
  t.notOk(checkHealing({ ...usual, tookMs: 120_001, starvedMs: 400_000 }).holds, 'never')
})
