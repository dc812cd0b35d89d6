// @slow
/**
 * Nobody reads what is closed to him, by whatever route: each answer is searched for the values themselves, in
 * clear, in base64 and in signed bytes.
 */
import fc from 'fast-check'
import t from 'tap'
import { startApi } from '../../../../src/server/api/grpc/index.js'
import { globMatches, isSystemPath, type Readers } from '../../../../src/core/approval/index.js'
import {
  composeReadToken,
  connect,
  type CountersignClient,
} from '../../../../src/client/api/index.js'
import type { NodePort } from '../../../../src/server/node/ports/index.js'
import { toBase64, type Json } from '../../../../src/core/signing/index.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import {
  auditMethods,
  changesMethods,
  clusterMethods,
  configMethods,
  incidentsMethods,
  secretsMethods,
} from '../../../../src/wire/index.js'
import { FakeCluster } from '../../../support/fake-cluster.js'
import { proposal } from '../../../support/grpc-harness.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { json, signerOf } from '../../../support/state-machine/harness.js'
import { casesOf } from '../../../support/property-seed.js'

const quorum = ['bob', 'carol']
const paths = ['/prod/a', '/prod/secret/b', '/prod/secret/deep/c', '/prod/web/d', '/prod/web/e']
const globs = ['/prod/**', '/prod/secret/**', '/prod/*', '/prod/web/d', '/**', '/prod/*/d']
const askers = [null, 'alice', 'bob', 'carol'] as const
type Asker = (typeof askers)[number]

const valueOf = (path: string): string => `value of ${path.replaceAll('/', ' ')}, and only that`

/** Every call that reads, by the names of the tables of methods: one that is new has to be put here. */
function readsOf(client: CountersignClient, changeIds: readonly string[], message: () => unknown) {
  const each = <T>(all: readonly string[], call: (one: string) => Promise<T>) =>
    Promise.allSettled(all.map(call))
  return {
    'config.get': () => each(paths, (path) => client.get(path)),
    'config.list': () => each(['/', '/prod/', '/prod/secret/', ...paths], (at) => client.list(at)),
    'config.history': () => each(paths, (path) => client.history(path)),
    'config.watch': () => each(['/', '/prod/', ...paths], (prefix) => firstOf(client, prefix)),
    'config.adoption': () => each(changeIds, (id) => client.adoption({ changeIds: [id] })),
    'config.turn': () =>
      each(paths, (path) =>
        client.turn({
          person: '',
          relay: '',
          unit: 'one',
          reads: [path],
          running: 1,
          revision: 1,
          waitedMs: 0,
          isInPlace: false,
        }),
      ),
    'changes.get': () => each(changeIds, (id) => client.getChange(id)),
    'changes.getReview': () =>
      each(changeIds, async (idPrefix) => {
        const forget = await client.prefetchReview?.({ idPrefix, withReceipts: true })
        const answers = await Promise.all([
          each(changeIds, (id) => client.getChange(id)),
          each(changeIds, (id) => client.receipt(id)),
          each(paths, (path) => client.get(path, { reader: 'tree' })),
        ])
        forget?.()
        return answers
      }),
    'changes.list': () =>
      each(['/', ...paths], (prefix) => client.listChanges({ prefix, withDifference: true })),
    'changes.listWaiting': () => client.listWaiting({ person: 'bob' }),
    'changes.listRelated': async () => [
      await each(changeIds, (changeId) => client.listRelated({ changeId })),
      await each(['/', ...paths], (path) => client.listRelated({ path })),
    ],
    'changes.listStanding': () => client.listStanding(),
    'changes.preview': message,
    'audit.getReceipt': () => each(changeIds, (id) => client.receipt(id)),
    'incidents.get': () => each(changeIds, (id) => client.getIncident(id)),
    'incidents.list': () => client.listIncidents(),
    'incidents.timeline': () =>
      each(['/', ...paths], (prefix) => client.timeline({ prefix, from: 0, limit: 100 })),
    'secrets.listExposures': () =>
      each(['/', ...paths], (prefix) => client.listExposures(prefix, { withKeyFolders: true })),
    'secrets.findCopies': () => each(changeIds, (id) => client.findCopies(id)),
    'cluster.status': () => client.status(),
    'cluster.getHealing': () => client.getHealing(),
  }
}

/** They write, or hold nothing of the configuration. */
const others = [
  'propose',
  'proposeStream',
  'decide',
  'withdraw',
  'activate',
  'rollback',
  'stage',
  'acknowledge',
  'attachRisk',
  'reportCheck',
  'comment',
  'report',
  'reportBackup',
  'reportCourier',
  'getCheckpoint',
]

async function firstOf(client: CountersignClient, prefix: string): Promise<unknown> {
  const seen: unknown[] = []
  const signal = AbortSignal.timeout(60)
  for await (const event of client.watch({ prefix, afterRevision: 0, signal })) seen.push(event)
  return seen
}

/** Whatever text an answer holds, also inside of bytes and of base64. */
function textIn(answer: unknown): string {
  if (typeof answer === 'string') {
    const isBase64 = /^[A-Za-z0-9+/]{20,}={0,2}$/.test(answer)
    return isBase64 ? `${answer} ${Buffer.from(answer, 'base64').toString()}` : answer
  }
  if (answer instanceof Uint8Array) return Buffer.from(answer).toString()
  if (answer instanceof Error) return `${answer.message} ${textIn(Object.values(answer))}`
  if (typeof answer !== 'object' || answer === null) return ''
  return Object.values(answer).map(textIn).join(' ')
}

const nobody: readonly string[] = []

async function setup(documents: readonly Readers[]) {
  const harness = new AuditHarness({}, 8)
  harness.tickTo(Date.now())
  const changeIds = paths.map(
    (path) => harness.carry({ by: 'alice', set: { [path]: valueOf(path) } }, quorum).changeId,
  )
  for (const path of paths) harness.propose({ by: 'alice', set: { [path]: `${valueOf(path)}!` } })
  for (const [i, document] of documents.entries()) {
    const set = { [`/sys/readers/r${i}`]: json(document) }
    harness.carry({ by: 'alice', set, kind: 'policy' }, quorum)
  }
  const cluster = new FakeCluster({ harness, size: 1 })
  const node: NodePort = Object.assign(cluster.first, {
    // As a receipt has it: the signed bytes of the whole change.
    receipt: (id: string) =>
      Promise.resolve(Buffer.from(textIn(harness.machine.reads.change(id)?.revisions))),
    onApplied: () => ({ close: () => undefined }),
    onLatency: () => ({ close: () => undefined }),
  })
  const audit = { checkpoint: () => null, witnessed: () => null }
  Object.defineProperty(node, 'audit', { value: audit })
  return { harness, cluster, node, changeIds }
}

function mayRead(documents: readonly Readers[], person: Asker, path: string): boolean {
  return documents.every(({ paths: closed, people, groups }) => {
    const isNamed = person !== null && (people.includes(person) || groups.includes('operators'))
    return isNamed || isSystemPath(path) || !closed.some((glob) => globMatches(glob, path))
  })
}

const documents = fc.array(
  fc.record({
    paths: fc.uniqueArray(fc.constantFrom(...globs), { minLength: 1, maxLength: 2 }),
    people: fc.uniqueArray(fc.constantFrom('alice', 'bob'), { maxLength: 2 }),
    groups: fc.constantFrom(nobody, nobody, ['operators']),
  }),
  { maxLength: 3 },
)

await t.test('each call that reads is tried below', (t) => {
  const tables = { config: configMethods, changes: changesMethods, audit: auditMethods }
  const all = Object.entries({
    ...tables,
    incidents: incidentsMethods,
    secrets: secretsMethods,
    cluster: clusterMethods,
  })
  const names = all.flatMap(([service, methods]) =>
    Object.keys(methods)
      .filter((name) => !others.includes(name))
      .map((name) => `${service}.${name}`),
  )
  const tried = readsOf({} as CountersignClient, [], () => undefined)
  t.same(Object.keys(tried).sort(), names.sort())
  t.end()
})

await t.test('property: no answer over gRPC holds what is closed to its reader', async (t) => {
  await fc.assert(
    fc.asyncProperty(documents, fc.constantFrom(...askers), async (closed, person) => {
      const { cluster, node, changeIds } = await setup(closed)
      const api = await startApi({
        node,
        listen: '127.0.0.1:0',
        tls: 'plaintext',
        limits: { stopGraceMs: 10, watchProgressMs: 20 },
      })
      cluster.first.clientAddress = api.address
      const { clusterId } = cluster.harness
      const client = connect({
        addresses: [api.address],
        plaintext: true,
        deadlineMs: 5000,
        ...(person !== null && { readAs: { clusterId, person, signer: signerOf(person) } }),
      })
      try {
        const open = paths.filter((path) => mayRead(closed, person, path))
        const preview = async () => {
          const ops = paths.map((path): { action: 'put'; path: string; value: Json } => ({
            action: 'put',
            path,
            value: 1,
          }))
          const own = connect({
            addresses: [api.address],
            plaintext: true,
            readAs: { clusterId, person: 'alice', signer: signerOf('alice') },
          })
          const messages = await Promise.allSettled(
            ops.map((op) => proposal(own, cluster, 'alice', [op])),
          )
          own.close()
          return Promise.allSettled(
            messages.flatMap((one) =>
              one.status === 'fulfilled' ? [client.preview(one.value)] : [],
            ),
          )
        }
        const reads = Object.entries(readsOf(client, changeIds, preview))
        for (const [name, read] of reads) {
          const text = textIn(await Promise.resolve(read()).catch((error: unknown) => error))
          for (const path of paths) {
            if (!open.includes(path) && text.includes(valueOf(path))) {
              throw new Error(`${name} tells ${String(person)} what stands at ${path}`)
            }
          }
          const isWhole = ['config.get', 'config.history', 'changes.get'].includes(name)
          if (isWhole && !open.every((path) => text.includes(valueOf(path)))) {
            throw new Error(`${name} keeps from ${String(person)} what is open`)
          }
        }
      } finally {
        client.close()
        await api.stop()
      }
    }),
    { numRuns: casesOf(18) },
  )
  t.pass('no value was told')
})

await t.test('property: nor does one over HTTP', async (t) => {
  await fc.assert(
    fc.asyncProperty(documents, fc.constantFrom(...askers), async (closed, person) => {
      const { harness, node, changeIds } = await setup(closed)
      const server = createStatusServer({ node, listen: '' })
      const { clusterId } = harness
      const authorization =
        person === null
          ? undefined
          : `Bearer ${composeReadToken({ clusterId, person, signer: signerOf(person) })}`
      const urls = [
        '/changes',
        '/incidents',
        '/config/',
        '/config/prod/',
        '/config/prod/secret/',
        '/config/prod/?tree',
        '/config/prod/secret/?tree',
        '/config/prod/web/?tree',
        ...paths.map((path) => `/config${path}`),
        ...changeIds.flatMap((id) => [`/receipts/${id}`, `/incidents/${id}`]),
      ]
      for (const url of urls) {
        const headers = authorization === undefined ? {} : { authorization }
        const { body } = await server.inject({ url, headers })
        for (const path of paths) {
          const isClosed = !mayRead(closed, person, path)
          if (isClosed && body.includes(valueOf(path))) throw new Error(`${url} tells ${path}`)
          const isAsked = url === `/config${path}`
          if (isAsked && !isClosed && !body.includes(valueOf(path)))
            throw new Error(`${url}: ${body}`)
        }
      }
      await server.close()
    }),
    { numRuns: casesOf(24) },
  )
  t.pass('no value was told')
})

await t.test('open values keep their order if a restriction matches their layout', async (t) => {
  const { node, harness, cluster } = await setup([
    { paths: ['/prod/*'], people: ['alice'], groups: [] },
  ])
  const set = {
    '/prod/~layout': { order: { '/m/n': ['e', 'd'] } },
    '/prod/m/n/d': 1,
    '/prod/m/n/e': 2,
  }
  harness.carry({ by: 'alice', set }, quorum)
  cluster.deliver()
  const server = createStatusServer({ node, listen: '' })
  t.teardown(() => server.close())
  const { clusterId } = harness
  const namesFor = async (person: Asker) => {
    const token = person && composeReadToken({ clusterId, person, signer: signerOf(person) })
    const headers = token === null ? {} : { authorization: `Bearer ${token}` }
    const answer = await server.inject({ url: '/config/prod/m/n/?tree', headers })
    return Object.keys(answer.json<object>())
  }
  t.same(await namesFor('alice'), ['e', 'd'])
  t.same(await namesFor('bob'), ['e', 'd'])
  t.same(await namesFor(null), ['e', 'd'])
})

await t.test('a refusal is the same whether anything stands there or not', async (t) => {
  const closed = { paths: ['/prod/secret/**'], people: ['alice'], groups: [] }
  const { node, harness } = await setup([closed])
  const server = createStatusServer({ node, listen: '' })
  t.teardown(() => server.close())
  const ask = async (path: string, headers = {}) => {
    const { statusCode, body } = await server.inject({ url: `/config${path}`, headers })
    return `${statusCode} ${body.replaceAll(path, 'PATH')}`
  }
  t.match(await ask('/prod/secret/b'), /^401 .*TOKEN_NEEDED/)
  t.equal(await ask('/prod/secret/nothing'), await ask('/prod/secret/b'))
  const { clusterId } = harness
  const tokenOf = (person: string, more = {}, nowMs = Date.now()) => ({
    authorization: `Bearer ${composeReadToken({ clusterId, person, signer: signerOf(person), ...more }, nowMs)}`,
  })
  t.match(await ask('/prod/secret/b', tokenOf('bob')), /^403 .*NOT_A_READER/)
  t.match(await ask('/prod/secret/b', tokenOf('alice')), /^200 "value of/)
  const refused = [
    tokenOf('alice', { signer: signerOf('bob') }),
    tokenOf('alice', { audience: 'edge' }),
    tokenOf('alice', { clusterId: '0'.repeat(64) }),
    tokenOf('alice', {}, Date.now() - 301_000),
    tokenOf('alice', {}, Date.now() + 400_000),
    { authorization: `Bearer ${toBase64(Buffer.from('{}'))}` },
    { authorization: 'Basic YTpi' },
  ]
  for (const headers of refused) t.match(await ask('/prod/a', headers), /^401 .*TOKEN_REFUSED/)
})
