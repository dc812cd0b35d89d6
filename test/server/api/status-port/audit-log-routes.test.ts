// @integration
/** The audit log over HTTP: what a client of static tiles asks for, and what a hostile one tries. */
import net from 'node:net'
import { once } from 'node:events'
import t, { type Test } from 'tap'
import type { FastifyInstance } from 'fastify'
import { AuditView } from '../../../../src/server/node/certification/audit-view.js'
import { systemClock } from '../../../../src/server/node/clock.js'
import type { AuditFacts } from '../../../../src/core/state-machine/index.js'
import { detachedDigest } from '../../../../src/core/signing/index.js'
import { MemoryAuditLogDisk } from '../../../support/memory-stores.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import { leafAt, leavesOf, partOf } from '../../storage/audit-log/audit-log-store-contract.js'
import { FakeNode, openedAt } from '../../../support/fake-admin-node.js'

const note = 'example/c1\n300\nnot checked here\n\n— key signature\n'

/** 310 leaves, of which 300 are certified, unless told otherwise. */
async function setup(
  t: Test,
  certified: number | null = 300,
  witnessed: string | null = null,
  removed = 0,
): Promise<FastifyInstance> {
  const auditLog = new MemoryAuditLogDisk().open()
  await auditLog.startAt({ size: 0, frontier: [] })
  await auditLog.append(leavesOf(0, 280))
  await auditLog.flush()
  await auditLog.append(leavesOf(280, 310))
  await auditLog.removeEntries(removed, [])
  const facts = {
    origin: 'example/c1',
    certified: certified === null ? null : { size: certified, root: new Uint8Array(32), note },
  } as unknown as AuditFacts
  const node = new FakeNode()
  const machine = { audit: () => facts }
  const witnesses = {
    joined: (text: string) => `${text}— witness signature\n`,
    latest: () => witnessed,
  }
  node.audit = new AuditView({
    machine,
    auditLog,
    clock: systemClock,
    witnesses,
    nodeAudit: {
      note: { of: (certified) => certified.note },
      checkpointWait: { wait: () => Promise.resolve() },
      differing: [],
    },
  })
  const server = createStatusServer({
    node,
    isLogOpen: true,
    listen: '127.0.0.1:0',
    wallMs: () => openedAt,
  })
  t.teardown(() => server.close())
  return server
}

await t.test('the checkpoint is the note that was certified', async (t) => {
  const server = await setup(t)
  const answer = await server.inject('/tlog/checkpoint')
  t.equal(answer.statusCode, 200)
  t.equal(answer.headers['content-type'], 'text/plain; charset=utf-8')
  t.equal(answer.headers['cache-control'], 'public, max-age=5')
  t.equal(answer.payload, `${note}— witness signature\n`, 'with what witnesses have cosigned')
})

await t.test('below another prefix, the log as far as witnesses have cosigned it', async (t) => {
  const without = await (await setup(t)).inject('/tlog/witnessed/checkpoint')
  t.match([without.statusCode, without.json()], [503, { error: { code: 'UNWITNESSED' } }])
  const server = await setup(t, 300, 'an earlier note')
  const answer = await server.inject('/tlog/witnessed/checkpoint')
  t.equal(answer.payload, 'an earlier note')
  t.equal(answer.headers['cache-control'], 'public, max-age=5')
  const tile = await server.inject('/tlog/witnessed/tile/0/000')
  t.equal(tile.rawPayload.length, 8192)
  t.equal((await server.inject('/tlog/witnessed/tile/0/%30%30%30')).statusCode, 404)
})

await t.test('what was removed by decision is said to be, and its hashes are there', async (t) => {
  const server = await setup(t, 300, null, 270)
  const gone = await server.inject('/tlog/tile/entries/000')
  const error = { code: 'UNKNOWN_TILE', details: { entriesFrom: 256 } }
  t.match([gone.statusCode, gone.json()], [404, { error }])
  t.match(gone.json(), { error: { message: /keeps them from 256 on/ } })
  t.equal((await server.inject('/tlog/tile/0/000')).statusCode, 200)
  t.equal((await server.inject('/tlog/tile/entries/001.p/44')).statusCode, 200)
  const never = await server.inject('/tlog/tile/entries/007')
  t.match(never.json(), { error: { code: 'UNKNOWN_TILE', details: {} } })
})

await t.test('before there is one, that is said, and no tile is public', async (t) => {
  const server = await setup(t, null)
  const answer = await server.inject('/tlog/checkpoint')
  t.equal(answer.statusCode, 404)
  t.match(answer.json(), { error: { code: 'NOT_CERTIFIED', retryable: true } })
  const tile = await server.inject('/tlog/tile/0/000')
  t.match([tile.statusCode, tile.json()], [404, { error: { code: 'UNKNOWN_TILE' } }])
  t.equal(tile.headers['cache-control'], 'no-store')
})

await t.test(
  'tiles and bundles of the certified tree, also of leaves that are pending',
  async (t) => {
    const server = await setup(t)
    const full = await server.inject('/tlog/tile/0/000')
    t.equal(full.statusCode, 200)
    t.equal(full.headers['content-type'], 'application/octet-stream')
    t.equal(full.headers['cache-control'], 'public, max-age=31536000, immutable')
    t.equal(full.rawPayload.length, 8192)
    const partial = await server.inject('/tlog/tile/0/001.p/44')
    t.equal(partial.rawPayload.length, 44 * 32)
    t.equal(partial.headers['cache-control'], 'public, max-age=3600')
    t.equal((await server.inject('/tlog/tile/0/001.p/43')).statusCode, 200, 'a smaller tree has it')
    t.equal((await server.inject('/tlog/tile/0/001.p/45')).statusCode, 404, 'not certified')
    t.equal((await server.inject('/tlog/tile/1/000.p/1')).rawPayload.length, 32)
    const bundle = await server.inject('/tlog/tile/entries/001.p/44')
    const first = leafAt(256).bytes
    t.equal(bundle.rawPayload.readUInt16BE(0), first.length)
    t.ok(bundle.rawPayload.subarray(2, 2 + first.length).equals(first))
  },
)

await t.test('detached parts by their digest', async (t) => {
  const server = await setup(t)
  const url = `/tlog/parts/${detachedDigest(partOf(0))}`
  const answer = await server.inject(url)
  t.ok(answer.rawPayload.equals(partOf(0)))
  t.equal(answer.headers['cache-control'], 'public, max-age=31536000, immutable')
  t.equal((await server.inject(url.toUpperCase())).statusCode, 404)
  t.equal((await server.inject(`/tlog/parts/${'0'.repeat(64)}`)).statusCode, 404)
})

await t.test('a client may escape the slashes, as generated ones do', async (t) => {
  const server = await setup(t)
  const read = async (url: string): Promise<unknown> => {
    const { statusCode, headers, rawPayload } = await server.inject(url)
    return [statusCode, headers['cache-control'], rawPayload.toString('hex')]
  }
  const tiles = ['000', '001.p/44'].flatMap((at) => [`tile/0/${at}`, `tile/entries/${at}`])
  for (const path of [...tiles, `parts/${detachedDigest(partOf(0))}`]) {
    for (const base of ['/tlog/', '/tlog/witnessed/'])
      t.strictSame(await read(base + encodeURIComponent(path)), await read(base + path), path)
  }
})

await t.test('it may also escape those of an index above 999', async (t) => {
  // Such a log has a quarter of a million leaves, so the store only says what it is asked for.
  t.capture(AuditView.prototype, 'resource', (path) => Promise.resolve(Buffer.from(path)))
  const server = await setup(t)
  for (const path of ['tile/0/x001/234', 'tile/entries/x001/x234/567.p/8'])
    t.equal((await server.inject(`/tlog/${encodeURIComponent(path)}`)).payload, path)
})

const hostile = [
  '',
  'tile',
  'tile/',
  'tile/0',
  'tile/0/',
  'tile/0/0',
  'tile/0/0000',
  'tile/0/000/',
  'head',
  'tile/00/000',
  'tile/0/x000/000',
  'tile/0/000.p/0',
  'tile/0/000.p/256',
  'tile/0/000.p/01',

  'tile/64/000',
  'tile/-1/000',
  'tile/0/%30%30%30',
  'tile/0/000%00',
  'tile//0/000',
  '//etc/passwd',
  '../identity',
  '%2e%2e/identity',
  '..%2fidentity',
  'tile%2F..%2F..%2Fidentity',
  'parts%2F..%2Fhead',
  'tile%252F0%252F000',
  '%2Ftile%2F0%2F000',
  'tile/../../identity',
  'pending/000',
  'tile/0/000?x=1',
  'tile/0/x999/x999/x999/x999/x999/x999/999',
  'parts',
  'parts/',
  'parts/..',
  `parts/${'g'.repeat(64)}`,
  `parts/${'0'.repeat(65)}`,
]

await t.test('what is no path of the log is not found, and nothing else happens', async (t) => {
  const server = await setup(t)
  for (const path of hostile) {
    const { statusCode } = await server.inject(`/tlog/${path}`)
    t.ok(statusCode === 404 || statusCode === 400, `${path}: ${statusCode}`)
  }
  const address = await server.listen({ host: '127.0.0.1', port: 0 })
  for (const path of ['/tlog/../../../etc/passwd', '/tlog/tile/0/000/../../../head']) {
    t.match(await rawGet(Number(new URL(address).port), path), /^HTTP\/1\.1 404 /u, path)
  }
  for (const method of ['POST', 'PUT', 'DELETE'] as const) {
    t.equal((await server.inject({ method, url: '/tlog/tile/0/000' })).statusCode, 404)
  }
})

/** A client that does not tidy up the address. */
async function rawGet(port: number, path: string): Promise<string> {
  const socket = net.connect(port, '127.0.0.1')
  await once(socket, 'connect')
  socket.write(`GET ${path} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n`)
  let answer = ''
  for await (const bytes of socket) answer += String(bytes)
  return answer
}

await t.test('status and metrics tell what the witnesses say', async (t) => {
  const node = new FakeNode()
  const alarm = { kind: 'roll-back', found: 'f', timeMs: 1, own: 'o', seen: null } as const
  const known = { url: 'http://w', problem: null }
  node.witnesses = [
    { ...known, name: 'a', cosigned: { size: 7, ageMs: 2500 }, alarm: null },
    { ...known, name: 'b', cosigned: null, alarm },
  ]
  const server = createStatusServer({
    node,
    isLogOpen: true,
    listen: '127.0.0.1:0',
    wallMs: () => openedAt,
  })
  t.teardown(() => server.close())
  t.match((await server.inject('/status')).json(), { witnesses: node.witnesses })
  const metrics = (await server.inject('/metrics')).payload
  t.match(metrics, /^countersign_witnessed_size\{witness="a"\} 7$/mu)
  t.match(metrics, /^countersign_witnessed_age_seconds\{witness="a"\} 2.5$/mu)
  t.notMatch(metrics, /^countersign_witnessed_size\{witness="b"\}/mu)
  t.match(metrics, /^countersign_witness_alarm\{witness="a"\} 0$/mu)
  t.match(metrics, /^countersign_witness_alarm\{witness="b"\} 1$/mu)
})

await t.test('status and metrics tell how far the log is', async (t) => {
  const node = new FakeNode()
  const server = createStatusServer({
    node,
    isLogOpen: true,
    listen: '127.0.0.1:0',
    wallMs: () => openedAt,
  })
  t.teardown(() => server.close())
  t.equal((await server.inject('/status')).json<{ audit: unknown }>().audit, null)
  node.auditFacts = {
    size: 310,
    flushed: 280,
    missing: { from: 10, to: 30 },
    certified: { size: 300, ageMs: 1500 },
    differing: [{ node: 'node-2', size: 290 }],
  }
  t.match((await server.inject('/status')).json(), { audit: node.auditFacts })
  const metrics = (await server.inject('/metrics')).payload
  t.match(metrics, /^countersign_audit_size 310$/mu)
  t.match(metrics, /^countersign_audit_flushed 280$/mu)
  t.match(metrics, /^countersign_audit_missing 20$/mu)
  t.match(metrics, /^countersign_audit_certified_size 300$/mu)
  t.match(metrics, /^countersign_audit_certified_age_seconds 1.5$/mu)
  t.match(metrics, /^countersign_audit_differing_nodes 1$/mu)
})
