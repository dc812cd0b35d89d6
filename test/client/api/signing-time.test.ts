import t from 'tap'
import { trustedAheadMs, messageLifeMs, SigningTime } from '../../../src/client/api/signing-time.js'
import type { CountersignClient } from '../../../src/client/api/index.js'

const own = Date.UTC(2026, 0, 1)
const hour = 3_600_000
const day = 24 * hour
const year = 365 * day

/** What each node says the cluster's time is, from the own clock on; null: it does not answer. */
const cases: readonly {
  readonly name: string
  readonly nodes: readonly (number | null)[]
  readonly now: number
  readonly told: readonly number[]
}[] = [
  { name: 'clocks agree', nodes: [-1000, -1000, -1000], now: 0, told: [] },
  { name: 'a cluster that was idle', nodes: [-40 * day, -40 * day, -40 * day], now: 0, told: [] },
  { name: 'the own clock is a little behind', nodes: [60_000, 60_000], now: 60_000, told: [] },
  {
    name: 'the own clock is hours behind',
    nodes: [5 * hour, 5 * hour, 0],
    now: 5 * hour,
    told: [5 * hour],
  },
  { name: 'the cluster was ahead by a year', nodes: [year, year, year], now: year, told: [year] },
  { name: 'one node lies', nodes: [9 * year, 0, 0], now: 0, told: [] },
  { name: 'one node lies and one is down', nodes: [9 * year, null, 0], now: 0, told: [] },
  { name: 'one of three is down', nodes: [3 * day, null, 3 * day], now: 3 * day, told: [3 * day] },
  { name: 'a cluster of one', nodes: [year], now: year, told: [year] },
  { name: 'one node alone', nodes: [9 * year], now: trustedAheadMs, told: [trustedAheadMs] },
  { name: 'nobody answers', nodes: [null, null, null], now: 0, told: [] },
]

for (const { name, nodes, now, told } of cases) {
  await t.test(name, async (t) => {
    const heard: number[] = []
    const addresses = nodes.map((_, i) => `node-${i}:1`)
    const status = (address = addresses[0] ?? '') => {
      const ahead = nodes[addresses.indexOf(address)] ?? null
      if (ahead === null) return Promise.reject(new Error('it is down'))
      return Promise.resolve({ logTime: own + ahead })
    }
    const time = new SigningTime({
      addressesNow: () => addresses,
      wallMs: () => own,
      clusterAhead: (ms) => heard.push(ms),
      status: status as unknown as CountersignClient['status'],
    })
    t.equal((await time.now()) - own, now)
    t.equal((await time.now()) - own, now, 'and again')
    t.same(heard, told)
    t.equal(messageLifeMs, day)
  })
}
