/** The rows that read, over gRPC and HTTP. Each asks for the largest possible response. */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Client, credentials } from '@grpc/grpc-js'
import type { WatchEvent } from '../../../src/client/api/index.js'
import { composeReadToken } from '../../../src/client/api/read-token.js'
import { ignoring } from '../../../src/base/failures.js'
import { backupAudienceOf, courierAudienceOf } from '../../../src/wire/index.js'
import { busyPath, largePath, largePrefix, oldPath, smallPath } from './large-state.js'
import type { Row, ClusterDriver } from './cluster-driver.js'

const times = (length: number, ask: (n: number) => Promise<unknown>): Promise<unknown> =>
  Promise.all(Array.from({ length }, (_, n) => ask(n)))

const changeOf = async (driver: ClusterDriver, at: string): Promise<string> =>
  (await driver.client.get(at)).value.changeId

async function incident(driver: ClusterDriver): Promise<string> {
  const [newest] = (await driver.client.listIncidents({ limit: 1 })).value
  if (newest === undefined) throw new Error('there is no incident: run the rollbacks first')
  return newest.changeId
}

/** Watches from the beginning of the log until `isEnough` returns true. */
async function replay(
  driver: ClusterDriver,
  prefix: string,
  isEnough: (event: WatchEvent, count: number) => boolean,
): Promise<void> {
  let count = 0
  for await (const event of driver.connect().watch({ prefix, afterRevision: 1 })) {
    if (event.kind === 'batch') count += 1
    if (event.kind === 'snapshot' || isEnough(event, count)) return
  }
}

async function proving(driver: ClusterDriver) {
  const genesis = await readFile(path.join(driver.cluster.running.file.directory, 'genesis.json'))
  return driver.connect({ trust: { genesis } })
}

/** Calls a standard gRPC service and waits for the first response. `request` is encoded protobuf. */
async function standardCall(driver: ClusterDriver, method: string, request = Buffer.alloc(0)) {
  const tls = credentials.createSsl(Buffer.from(driver.cluster.running.file.ca))
  // TLS does not accept an IP address as a server name.
  const name = { 'grpc.ssl_target_name_override': `${driver.leader.id}.node` }
  const client = new Client(driver.leader.client, tls, name)
  const asIs = (bytes: Buffer): Buffer => bytes
  const call = client.makeBidiStreamRequest(method, asIs, asIs)
  try {
    await once(call.end(request), 'data')
  } finally {
    call.on('error', () => undefined).cancel()
    client.close()
  }
}

function rpc(method: string, what: string, run: Row['run']): Row {
  return { name: `${method}: ${what}`, covers: [method], run }
}

export const rpcRows: readonly Row[] = [
  rpc('Config.Get', 'a large value', ({ client }) => client.get(largePath(20))),
  {
    name: 'Config.Get: 100 large values at once',
    covers: ['Calls.Stream', 'api'],
    run: ({ client }) => times(100, (n) => client.get(largePath(n))),
  },
  rpc('Config.List', 'all small values', ({ client }) => client.list('/prod/teams/')),
  rpc('Config.List', 'all large values', ({ client }) => client.list(largePrefix)),
  rpc('Config.List', '20 services at once', (driver) =>
    times(20, (n) => driver.connect().list(`/prod/teams/t${n % 10}/`)),
  ),
  rpc('Config.List', 'old values, with proof', async (driver) =>
    (await proving(driver)).list('/prod/old/'),
  ),
  rpc('Config.History', 'a busy path', ({ client }) => client.history(busyPath)),
  rpc('Config.History', 'a large value', ({ client }) => client.history(largePath(0))),
  rpc('Config.Watch', 'old values, from the beginning', (driver) =>
    replay(driver, '/prod/old/', (event, count) => event.kind === 'progress' && count > 0),
  ),
  rpc('Config.Watch', 'large values, from the beginning', (driver) =>
    replay(driver, largePrefix, (_event, count) => count >= driver.cluster.size.largeValues / 10),
  ),
  rpc('Config.Watch', 'everything, from the beginning', (driver) =>
    replay(driver, '/prod/', (_event, count) => count >= 2000),
  ),
  rpc('Changes.Get', 'of 200 values, and of ten large ones', async (driver) => {
    for (const at of [smallPath(1000), largePath(0)]) {
      await driver.client.getChange(await changeOf(driver, at))
    }
  }),
  rpc('Changes.GetReview', 'of 200 values, and of ten large ones', async (driver) => {
    for (const at of [smallPath(1000), largePath(0)]) {
      const idPrefix = (await changeOf(driver, at)).slice(0, 8)
      const forget = await driver.client.prefetchReview?.({ idPrefix, withReceipts: true })
      forget?.()
    }
  }),
  rpc('Changes.List', 'the newest 10,000', ({ client }) => client.listChanges({ limit: 10_000 })),
  rpc('Changes.List', 'with the differences of small and large values', async ({ client }) => {
    await client.listChanges({ limit: 1000, withDifference: true })
    await client.listChanges({ prefix: largePrefix, withDifference: true })
  }),
  rpc('Changes.ListWaiting', 'for one person', ({ client }) =>
    client.listWaiting({ person: 'bob', limit: 1000 }),
  ),
  rpc('Changes.ListRelated', 'of all paths', ({ client }) => client.listRelated({ path: '/' })),
  rpc('Secrets.ListExposures', 'of all paths', ({ client }) =>
    client.listExposures('/', { withKeyFolders: true }),
  ),
  rpc('Secrets.FindCopies', 'of ten large values, among others', async (driver) => {
    const { changeId, modRevision } = (await driver.client.get(largePath(50))).value
    await driver.client.findCopies(changeId, { before: modRevision })
  }),
  rpc('Changes.ListStanding', 'all', ({ client }) => client.listStanding()),
  rpc('Changes.List', 'filters that match few', async ({ client }) => {
    await client.listChanges({ prefix: oldPath })
    await client.listChanges({ author: 'carol' })
    await client.listChanges({ states: ['EXPIRED'] })
    await client.listChanges({ idPrefix: 'abcd' })
  }),
  rpc('Changes.List', 'of large values', ({ client }) =>
    client.listChanges({ prefix: largePrefix }),
  ),
  rpc('Audit.GetReceipt', 'old and large changes, with lineage', async (driver) => {
    for (const at of [oldPath, smallPath(1000), largePath(20)]) {
      await driver.client.receipt(await changeOf(driver, at), { lineage: true })
    }
  }),
  {
    name: 'Audit.GetCheckpoint: with a proof of consistency',
    covers: ['Audit.GetCheckpoint', 'certification'],
    run: ({ client, leader }) => client.checkpoint(leader.client, { known: 3 }),
  },
  rpc('Incidents.Timeline', 'the latest 200', ({ client }) =>
    client.timeline({ from: 0, limit: 200 }),
  ),
  rpc('Incidents.List', 'all', ({ client }) => client.listIncidents()),
  rpc('Incidents.Get', 'one', async (driver) => driver.client.getIncident(await incident(driver))),
  rpc('Signals.List', 'with samples', ({ client, leader }) =>
    client.signals(leader.client, { name: 'errors', samples: 720 }),
  ),
  rpc('Cluster.Status', 'of the leader', ({ client, leader }) => client.status(leader.client)),
  rpc(
    'Cluster.ReportCourier',
    'for a cluster that is not followed',
    ({ client, leader, people }) => {
      const report = { source: 'eu', failure: '' }
      const token = composeReadToken({
        clusterId: people.clusterId,
        person: 'alice',
        signer: people.signers.alice,
        audience: courierAudienceOf(report),
      })
      return client
        .reportCourier(leader.client, { ...report, token })
        .catch(ignoring('MALFORMED_REQUEST'))
    },
  ),
  {
    name: 'Cluster.ReportBackup: one, and a round of maintenance',
    covers: ['Cluster.ReportBackup', 'maintenance'],
    async run(driver) {
      const { client, leader, follower, people } = driver
      const report = { outcome: 'copied', tookMs: 0, maxAgeMs: 0, failure: '' } as const
      const token = composeReadToken({
        clusterId: people.clusterId,
        person: 'alice',
        signer: people.signers.alice,
        audience: backupAudienceOf(report),
      })
      await Promise.all(
        [leader, follower].map((node) => client.reportBackup(node.client, { ...report, token })),
      )
      // The background work runs every five seconds.
      await delay(5000)
    },
  },
  rpc('Cluster.GetHealing', 'all', ({ client }) => client.getHealing()),
  ...['Check', 'List', 'Watch'].map((method) =>
    rpc(`Health.${method}`, 'of the server', (driver) =>
      standardCall(driver, `/grpc.health.v1.Health/${method}`),
    ),
  ),
  rpc('ServerReflection.ServerReflectionInfo', 'the services', (driver) => {
    const listServices = Buffer.from([0x3a, 0])
    const method = '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo'
    return standardCall(driver, method, listServices)
  }),
]

type Address = string | ((driver: ClusterDriver) => Promise<string>)

/** Returns a row that fetches the addresses, or the pattern itself if none is given. */
function route(pattern: string, what = '', ...addresses: readonly Address[]): Row {
  return {
    name: `GET ${pattern}${what && `: ${what}`}`,
    covers: [`GET ${pattern}`],
    run: async (driver) => {
      for (const address of addresses.length > 0 ? addresses : [pattern]) {
        await driver.get(typeof address === 'string' ? address : await address(driver))
      }
    },
  }
}

/** Reads an event stream until `length` bytes have arrived. */
async function events(driver: ClusterDriver, address: string, length: number): Promise<void> {
  const { body } = await driver.fetch(address, {
    headers: { accept: 'text/event-stream' },
    signal: AbortSignal.timeout(120_000),
  })
  let read = 0
  for await (const part of body ?? []) {
    read += (part as Uint8Array).length
    if (read >= length) return
  }
  throw new Error(`the events of ${address} have ended early`)
}

const ofChange = (start: string, at: string) => async (driver: ClusterDriver) =>
  `${start}/${await changeOf(driver, at)}`
const tiles = ['tile/0/000', 'tile/entries/000', 'tile/entries/001']

export const routeRows: readonly Row[] = [
  ...['/', '/verify', '/healthz', '/readyz', '/status', '/genesis'].map((one) => route(one)),
  route('/example'),
  route('/page/*', 'the script', '/page/main.js'),
  { ...route('/metrics'), covers: ['GET /metrics', 'status'] },
  route('/config/*', 'a large value', `/config${largePath(30)}`),
  route('/config/*', 'large values', `/config${largePrefix}`),
  route('/config/*', 'small values', '/config/prod/teams/'),
  route('/config/*', 'a tree', '/config/prod/teams/t0/?tree'),
  {
    name: 'GET /config/*: large values, 20 readers at once',
    covers: [],
    run: (driver) => times(20, () => driver.get(`/config${largePrefix}`)),
  },
  {
    name: 'GET /config/*: events, from the beginning',
    covers: [],
    run: async (driver) => {
      await events(driver, '/config/prod/teams/?since=1', 500_000)
      await events(driver, `/config${largePrefix}?since=1`, 1_000_000)
    },
  },
  {
    name: 'GET /events: the live view',
    covers: ['GET /events'],
    run: (driver) => events(driver, '/events', 1000),
  },
  route('/values', 'folders', '/values', '/values?prefix=/prod/teams/&limit=200'),
  route('/values', 'large values', `/values?prefix=${largePrefix}&limit=200`),
  route('/values', 'searches', '/values?q=nowhere', '/values?q=nowhere&in=values'),
  route('/flags', 'among all values', '/flags'),
  route('/values/entries', 'a full page', '/values/entries?limit=200'),
  route('/values/current', 'a large value', `/values/current?path=${largePath(40)}`),
  route(
    '/values/history',
    'a busy path, and a large value',
    ...[busyPath, largePath(0)].map((at) => `/values/history?path=${at}&limit=100`),
  ),
  route('/changes', 'a page', '/changes?limit=200'),
  route('/changes', 'of large values', `/changes?limit=200&prefix=${largePrefix}`),
  route(
    '/changes',
    'filters that match few',
    ...[`prefix=${oldPath}`, 'author=carol', 'state=expired', 'id=abcd'].map(
      (q) => `/changes?${q}`,
    ),
  ),
  route(
    '/changes/:changeId',
    'of 200 values, and of ten large ones',
    ...[smallPath(1000), largePath(0)].map((at) => ofChange('/changes', at)),
  ),
  route('/search', 'a word', '/search?q=nowhere', '/search?q=set&limit=200&order=decided'),
  route('/search', 'of large values', `/search?prefix=${largePrefix}&limit=200`),
  route('/waiting', 'for one person', '/waiting?person=bob&limit=200'),
  route('/standing', 'all', '/standing'),
  route('/rollbacks', 'all, and of a path', '/rollbacks', `/rollbacks?path=${oldPath}`),
  route('/related', 'all, and of a path', '/related', `/related?path=${oldPath}`),
  route('/timeline', 'the last hour, and all time', '/timeline', '/timeline?from=0'),
  route('/secrets/exposures'),
  route(
    '/secrets/copies',
    'of a small change',
    async (driver) => `/secrets/copies?changeId=${await changeOf(driver, oldPath)}`,
  ),
  route('/freezes'),
  route('/deployments'),
  route('/incidents'),
  route('/incidents/:changeId', 'one', async (driver) => `/incidents/${await incident(driver)}`),
  route(
    '/incidents/:changeId/signals',
    'of one',
    async (driver) => `/incidents/${await incident(driver)}/signals`,
  ),
  route('/receipts/:changeId', 'of ten large values', ofChange('/receipts', largePath(50))),
  route('/tlog/checkpoint'),
  route('/tlog/*', 'tiles and bundles', ...tiles.map((tile) => `/tlog/${tile}`)),
  route('/tlog/witnessed/*', 'the same', ...tiles.map((tile) => `/tlog/witnessed/${tile}`)),
]
