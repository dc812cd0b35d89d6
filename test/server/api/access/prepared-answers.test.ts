// @integration
/** A prepared answer equals the one that is made afresh, for every caller and after every kind of change. */
import fc from 'fast-check'
import t, { type Test } from 'tap'
import { CountersignError } from '../../../../src/base/errors.js'
import type { Steps } from '../../../../src/base/steps.js'
import {
  connect,
  type CountersignClient,
  type WatchEvent,
} from '../../../../src/client/api/index.js'
import { inflateSet } from '../../../../src/client/api/inflate.js'
import type { AnswerVersions } from '../../../../src/server/node/ports/index.js'
import type { Machine, Viewer } from '../../../../src/domain/queries/index.js'
import { configFor, everybody } from '../../../../src/server/api/access/index.js'
import { startApi } from '../../../../src/server/api/grpc/index.js'
import { listPage } from '../../../../src/server/api/grpc/list-page.js'
import { receiptSet } from '../../../../src/server/api/grpc/more-receipts.js'
import { encodeCanonical, type Json } from '../../../../src/core/signing/index.js'
import { edgeBelow, upstream } from '../../../daemons/edge/upstream.js'
import { InProcessCluster, until, type PersonId } from '../../../support/in-process-cluster.js'
import { casesOf } from '../../../support/property-seed.js'
import { minute } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { play, scripts, viewers } from '../../../support/state-machine/rollout-stories.js'
import {
  approvers,
  stagedHarness,
  replicas,
} from '../../../support/state-machine/staged-changes.js'

const versionsOf = ({ reads }: Machine): AnswerVersions => ({
  ofList: (prefix, viewer) => reads.listVersion(prefix, viewer),
  ofReceipts: (ids) => reads.receiptsVersion(ids),
})

function pageSteps(
  machine: Machine,
  how: 'prepared' | 'afresh',
  viewer?: Viewer,
  prefix = '/prod/',
) {
  const query = { prefix, viewer, limit: 100, isLong: false, bytesMax: 1e6 }
  return listPage(how === 'prepared' ? versionsOf(machine) : undefined, query)(() => machine.reads)
}

function finish<T>(steps: Steps<T>): T {
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value
}

await t.test(
  'property: each viewer gets its own stage, through emergencies and rollbacks',
  async (t) => {
    const pages = new Set<object>()
    let asked = 0
    fc.assert(
      fc.property(scripts, fc.constantFrom('/prod/', '/prod', '/prod/a'), (script, prefix) => {
        const harness = stagedHarness()
        play(harness, script, () => {
          for (const viewer of viewers) {
            const page = finish(pageSteps(harness.machine, 'prepared', viewer, prefix))
            const { entries } = finish(pageSteps(harness.machine, 'afresh', viewer, prefix))
            if (Buffer.compare(page.entries, entries) !== 0) throw new Error(JSON.stringify(viewer))
            pages.add(page)
            asked += 1
          }
        })
      }),
      { numRuns: casesOf(25) },
    )
    t.ok(pages.size < asked / 2, 'most pages were shared')
  },
)

await t.test('a write during a pause is in the page', async (t) => {
  const harness = stagedHarness()
  const { machine } = harness
  finish(pageSteps(machine, 'prepared'))
  const paused = pageSteps(machine, 'prepared')
  paused.next()
  harness.carry({ by: 'alice', set: { '/prod/a': 7 } }, approvers)
  t.same(finish(paused), finish(pageSteps(machine, 'afresh')))
})

await t.test('only a list with keys depends on the time', async (t) => {
  const harness = stagedHarness()
  const versions = () =>
    ['/', '/sys/keys/', '/prod/'].map((prefix) =>
      harness.machine.reads.listVersion(prefix, undefined),
    )
  const before = versions()
  harness.tick(minute)
  t.same(
    versions().map((version, at) => version === before[at]),
    [false, false, true],
  )
})

/** Starts a real node with two ports, one of which prepares nothing. */
async function startNode(t: Test) {
  const cluster = new InProcessCluster({ nodes: 1, certifies: true })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const node = await cluster.leader()
  const unprepared = new Proxy(node, {
    get(target, name): unknown {
      const member: unknown = name === 'versions' ? undefined : Reflect.get(target, name)
      return typeof member === 'function' ? member.bind(target) : member
    },
  })
  const open = async (port: typeof node) => {
    const api = await startApi({ node: port, listen: '127.0.0.1:0', tls: 'plaintext' })
    t.teardown(() => api.stop())
    return (person?: PersonId): CountersignClient => {
      const { clusterId, genesis, people } = cluster
      return verifying(
        t,
        api.address,
        genesis,
        person && { readAs: { clusterId, person, signer: people[person] } },
      )
    }
  }
  const restrict = (glob: string, ...people: readonly PersonId[]) =>
    cluster.govern({ '/sys/readers/app': { paths: [glob], people, groups: ['operators'] } })
  return { cluster, node, restrict, prepared: await open(node), afresh: await open(unprepared) }
}

function verifying(t: Test, address: string, genesis: object, more = {}): CountersignClient {
  const trust = { genesis: encodeCanonical(genesis as Json) }
  const client = connect({ addresses: [address], plaintext: true, local: true, trust, ...more })
  t.teardown(() => client.close())
  return client
}

/** Returns the verified values, or the error's code. */
function listed(client: CountersignClient, reader?: Viewer): Promise<string> {
  return client.list('/prod/app/', { ...(reader && { reader }) }).then(
    ({ value }) =>
      value.map(({ content }) => JSON.stringify('value' in content && content.value)).join(),
    (thrown: unknown) => CountersignError.from(thrown).code,
  )
}

/** Returns the value of the first change after that revision, or the error's code. The watch stays open. */
async function watched(client: CountersignClient, afterRevision: number): Promise<unknown> {
  const watch = client.watch({ prefix: '/prod/app/', afterRevision })
  try {
    for (;;) {
      const event = (await watch.next()).value as WatchEvent
      const content = event.kind === 'batch' ? event.written[0]?.content : undefined
      if (content !== undefined) return 'value' in content && content.value
    }
  } catch (thrown) {
    return CountersignError.from(thrown).code
  }
}

await t.test('each caller gets what its rights allow at that moment', async (t) => {
  const { cluster, node, restrict, prepared, afresh } = await startNode(t)
  const clients = [prepared, prepared, afresh].map((as) => [as('alice'), as('agent'), as()])
  const expect = async (what: string, ...wanted: readonly string[]): Promise<void> => {
    for (const callers of clients)
      for (const [at, client] of callers.entries()) t.equal(await listed(client), wanted[at], what)
  }
  await cluster.govern({ '/prod/app/open': 1 })
  await cluster.govern({ '/prod/app/secret': 2 })
  await expect('all is open', '1,2', '1,2', '1,2')
  await cluster.govern({ '/prod/app/secret': 3 })
  await expect('after a change', '1,3', '1,3', '1,3')
  await restrict('/prod/app/**')
  await expect('the prefix is restricted', '1,3', 'NOT_A_READER', 'TOKEN_NEEDED')
  await restrict('/prod/app/secret')
  await expect('a value is restricted', '1,3', '1', '1')
  await cluster.govern({
    '/sys/readers/far': { paths: ['/prod/far/**'], people: [], groups: ['operators'] },
  })
  await restrict('/prod/app/secret', 'agent')
  await expect('two callers have different restrictions', '1,3', '1,3', '1')
  const keyPath = `/sys/keys/${cluster.people.agent.keyId}`
  const { value: key } = node.present.get(keyPath)?.content as { readonly value: object }
  await cluster.govern({ [keyPath]: { ...key, status: 'revoked' } })
  await expect('a key is revoked', '1,3', '1', '1')
})

await t.test(
  'writes elsewhere cost a starting reader no new receipt, but a single one is new',
  async (t) => {
    const { cluster, node, prepared } = await startNode(t)
    const client = prepared()
    await cluster.govern({ '/prod/app/a': 1 })
    const changeId = node.present.get('/prod/app/a')?.changeId ?? ''
    const made = t.capture(node, 'receipt', node.receipt)
    await listed(client)
    const before = await client.receipt(changeId)
    t.equal(made().length, 2)
    await cluster.govern({ '/prod/application': 1 })
    t.equal(await listed(prepared('bob')), '1')
    t.equal(made().length, 0)
    t.not(Buffer.compare(await client.receipt(changeId), before), 0)
  },
)

await t.test('a set is withheld from a key that is revoked while it waits', async (t) => {
  const { cluster, node, restrict } = await startNode(t)
  await cluster.govern({ '/prod/app/a': 1 })
  await restrict('/prod/app/**')
  const changeId = node.present.get('/prod/app/a')?.changeId ?? ''
  const wanted = { changeIds: [changeId], level: 'certified', lineage: false, local: true } as const
  let isRevoked = false
  const alice = configFor(node, {
    person: 'alice',
    notCounted: () => (isRevoked ? { why: 'revoked', next: '' } : null),
  })
  await alice.recentReceipt(changeId, { level: 'certified', consistency: 'local' })
  const deflated = await receiptSet({}, alice, { ...wanted, deflate: true })
  t.ok(deflated.isDeflated)
  t.same(await receiptSet({}, alice, wanted), inflateSet(deflated), 'older readers get it plain')
  t.same(await receiptSet({}, configFor(node, everybody), wanted), {})
  const waiting = receiptSet({}, alice, wanted)
  isRevoked = true
  t.same(await waiting, {})
})

await t.test('the watches of one key share their receipts, and other keys do not', async (t) => {
  const { cluster, node, restrict, afresh } = await startNode(t)
  await restrict('/prod/app/**')
  const before = node.present.revision()
  await cluster.govern({ '/prod/app/a': 1 })
  const receipt = node.receipt.bind(node)
  let made = 0
  t.capture(node, 'receipt', async (...given: Parameters<typeof receipt>) => {
    const bytes = await receipt(...given)
    made += 1
    return bytes
  })
  t.equal(await watched(afresh('alice'), before), 1)
  t.equal(await watched(afresh('alice'), before), 1)
  t.equal(made, 1)
  t.equal(await watched(afresh('bob'), before), 1)
  t.equal(made, 2)
  t.equal(await watched(afresh('agent'), before), 'NOT_A_READER')
})

await t.test('an edge checks a receipt again that it gave out before a restriction', async (t) => {
  const harness = new ReceiptHarness({}, 8)
  harness.tick(minute)
  const above = await upstream(t, harness)
  const before = above.write('/prod/first', 1)
  harness.activated({ '/prod/app/a': 1, '/prod/other': 1 })
  const revision = above.write('/prod/last', 1)
  const { edge } = await edgeBelow(t, harness, { join: [above.address], directory: t.testdir() })
  await until(() => edge.status().ready && edge.status().revision === revision)
  const client = verifying(t, edge.grpcAddress ?? '', harness.genesis)
  t.equal(await watched(client, before), 1)
  const readers = { paths: ['/prod/other'], people: ['alice', 'bob', 'carol'], groups: [] }
  harness.activated({ '/sys/readers/app': readers }, { kind: 'policy' })
  above.cluster.deliver()
  await until(() => edge.status().revision > revision)
  t.equal(await watched(client, before), 'UNPROVEN')
})

await t.test('a node and its edge follow the stages, the rollback and a restriction', async (t) => {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const harness = new ReceiptHarness({ prod: { bake: { for: '1m' }, rollback } }, 8)
  harness.tick(minute)
  harness.activated({ '/prod/app/a': 1 })
  for (let tick = 0; tick < 3; tick++) harness.tick(2 * minute)
  harness.certify()
  const above = await upstream(t, harness)
  Object.assign(above.node, { versions: versionsOf(harness.machine) })
  const { edge } = await edgeBelow(t, harness, { join: [above.address], directory: t.testdir() })
  const clients = [above.address, edge.grpcAddress ?? ''].map((address) =>
    verifying(t, address, harness.genesis),
  )
  const some = replicas.slice(0, 8)
  const seen = async (): Promise<readonly string[]> => {
    above.cluster.deliver()
    const last = [...harness.machine.writtenSince(0, '/', 'every-stage')].at(-1)?.revision
    await until(() => edge.status().ready && edge.status().revision === last)
    const [ofNode = [], ofEdge] = await Promise.all(
      clients.map((client) => Promise.all(some.map((replica) => listed(client, replica)))),
    )
    t.same(ofEdge, ofNode)
    return [...new Set(ofNode)].sort()
  }
  t.same(await seen(), ['1'])
  const stages = [30, 60, 100].map((share) => ({ share, bake: '5m' }))
  const changeId = harness.activated({ '/prod/app/a': 2 }, { stages })
  t.same(await seen(), ['1', '2'])
  harness.tick(minute)
  harness.tick(6 * minute)
  harness.certify()
  t.same(await seen(), ['1', '2'])
  harness.askRollback('bob', changeId)
  harness.certify()
  t.same(await seen(), ['1'])
  const readers = { paths: ['/prod/app/**'], people: ['alice', 'bob', 'carol'], groups: [] }
  harness.activated({ '/prod/app/a': 3, '/prod/other': 3 })
  t.same(await seen(), ['3'])
  harness.activated(
    { '/sys/readers/app': { ...readers, paths: ['/prod/other'] } },
    { kind: 'policy' },
  )
  t.same(await seen(), ['UNPROVEN'], 'the receipt shows a restricted path')
  harness.activated({ '/sys/readers/app': readers }, { kind: 'policy' })
  t.same(await seen(), ['TOKEN_NEEDED'])
})
