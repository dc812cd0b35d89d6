/** The rows of the view of services: 500 services in two environments, with 20 settings and 10 replicas in each. */
import { randomBytes } from 'node:crypto'
import { composeReport, sign } from '../../../src/client/api/index.js'
import { keyOfNode, many, poster } from './change-rows.js'
import type { ClusterDriver, Row } from './cluster-driver.js'

/** Everything is under `/prod/`, where the rules of the large cluster allow it. */
const from = '/prod/fleet/blue/'
const to = '/prod/fleet/green/'
const folders = [from, to].flatMap((prefix) => many(500, (n) => `${prefix}s${n}/`))

async function addServices(driver: ClusterDriver): Promise<void> {
  if ((await driver.client.list('/sys/policies/fleet')).value.length > 0) return
  for (let first = 0; first < folders.length; first += 10) {
    const paths = folders.slice(first, first + 10).flatMap((one) => many(20, (n) => `${one}k${n}`))
    await driver.carry(Object.fromEntries(paths.map((one) => [one, one.endsWith('0') ? one : 1])))
  }
  const rule = { id: 'fleet', paths: [`${to}**`], promote: { from, to, stood: '1s' } }
  await driver.carry({ '/sys/policies/fleet': { format: 1, rules: [rule] } })
}

async function reportReplicas(driver: ClusterDriver): Promise<void> {
  const key = await keyOfNode(driver, 'node-1', 'detector')
  const head = { clusterId: driver.people.clusterId, person: poster, keyId: key.keyId }
  const { revision } = await driver.client.list('/sys/policies/')
  for (let first = 0; first < folders.length; first += 50) {
    // One replica in a hundred is behind.
    const units = folders.slice(first, first + 50).flatMap((folder, at) =>
      many(10, (n) => ({
        unit: `s-${first + at}-${n}`,
        reads: [folder],
        revision: n + (at % 10) === 0 ? 1 : revision,
      })),
    )
    const source = { source: randomBytes(16).toString('hex'), at: Date.now(), everyMs: 60_000 }
    await driver.client.report(
      sign(composeReport({ ...head, ...source, relays: units.length, units }), key),
    )
  }
}

/** The table has only the longest turns, so the time and size of an answer go to stderr. */
async function timed(what: string, ask: () => Promise<string | object>): Promise<void> {
  const beganMs = performance.now()
  const answer = await ask()
  const ms = (performance.now() - beganMs).toFixed(0)
  const size = typeof answer === 'string' ? `, ${Math.round(answer.length / 1000)} kB` : ''
  console.error(`  ${what}: ${ms} ms${size}`)
}

export const serviceRows: readonly Row[] = [
  {
    name: 'view of 500 services with 10,000 units',
    covers: ['Services.List', 'Services.Get', 'GET /services', 'GET /service'],
    before: async (driver) => {
      await addServices(driver)
      await reportReplicas(driver)
    },
    run: async (driver) => {
      await timed('the first list', () => driver.get('/services'))
      for (let n = 0; n < 5; n += 1) await timed('the list again', () => driver.get('/services'))
      await timed('20 lists at once', () => Promise.all(many(20, () => driver.get('/services'))))
      await timed('one service', () => driver.get('/service?name=prod/fleet/s7'))
      const { value } = await driver.client.listServices()
      if (value.total < 500) throw new Error(`only ${value.total} services are listed`)
      await driver.client.getService({ name: 'prod/fleet/s7' })
    },
  },
]
