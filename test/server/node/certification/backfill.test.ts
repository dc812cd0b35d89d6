// @slow
/** Leaves that a node lacks come from its peers, and nothing wrong is ever kept. */
import { isDeepStrictEqual } from 'node:util'
import { pino } from 'pino'
import t from 'tap'
import { CountersignError } from '../../../../src/base/errors.js'
import { leafAnswers } from '../../../../src/server/node/recovery/peer-answers.js'
import { Backfill } from '../../../../src/server/node/certification/backfill.js'
import { systemClock } from '../../../../src/server/node/clock.js'
import type { Clock, Peers } from '../../../../src/server/node/ports/index.js'
import { encodeDetached } from '../../../../src/core/signing/index.js'
import type { AuditLogStore } from '../../../../src/server/storage/index.js'
import { MemoryAuditLogDisk } from '../../../support/memory-stores.js'
import type { FetchAnswer, FetchQuery } from '../../../../src/wire/index.js'
import { auditHarness, holderOf, replay, treeIn } from './audited-log.js'
import { InProcessCluster, until } from '../../../support/in-process-cluster.js'
import { allAgree, write } from '../engine/write-changes.js'

/** Pauses that take no time. */
const hurried: Clock = {
  ...systemClock,
  after: (_ms, callback) => {
    const turn = setImmediate(callback)
    return () => {
      clearImmediate(turn)
    }
  },
}

const log = pino({ level: 'silent' })

/** Some hundred leaves, one of which names a detached part. */
const harness = auditHarness()
const long = encodeDetached({ long: 'x'.repeat(200) }, '11'.repeat(16))
harness.propose({
  by: 'bob',
  ops: [{ action: 'put', path: '/prod/b', detached: { digest: long.digest, size: long.size } }],
  detached: [long.bytes],
})
for (let at = 0; at < 280; at += 1) harness.propose({ by: 'alice', set: { '/prod/a': at } })
const told = replay(harness)
const holder = await holderOf(told)
const { machine } = told
const whole = treeIn(machine)

type Answers = (wanted: Extract<FetchQuery, { kind: 'leaves' }>) => AsyncIterable<FetchAnswer>

const honest: Answers = (wanted) => leafAnswers(holder, wanted)

function peersOf(answers: Readonly<Record<string, Answers>>): {
  readonly peers: Pick<Peers, 'fetch' | 'links'>
  readonly asked: string[]
} {
  const asked: string[] = []
  const link = { address: '', connected: true, hello: null, lastError: null }
  const peers = {
    links: () => Object.keys(answers).map((id) => ({ id, ...link })),
    fetch: (from: string, wanted: FetchQuery) => {
      asked.push(from)
      const answer = answers[from]
      if (wanted.kind !== 'leaves' || answer === undefined) throw new Error('no such question')
      return answer(wanted)
    },
  }
  return { peers, asked }
}

/** Holds the first leaves, and a gap behind them. */
async function lacking(held: number): Promise<AuditLogStore> {
  const store = new MemoryAuditLogDisk().open()
  await store.continueAt({ size: 0, frontier: [] })
  await store.append(told.leaves.slice(0, held))
  await store.startAt(whole)
  return store
}

/** It can tell a peer all that the whole log tells. */
async function isWhole(store: AuditLogStore): Promise<boolean> {
  const wanted = { from: 0, size: whole.size }
  const found = await collected(leafAnswers({ ...holder, store }, wanted))
  return isDeepStrictEqual(found, await everything)
}

async function collected(answers: AsyncIterable<FetchAnswer>): Promise<readonly FetchAnswer[]> {
  const all: FetchAnswer[] = []
  for await (const answer of answers) all.push(answer)
  return all
}

const everything = collected(leafAnswers(holder, { from: 0, size: whole.size }))

/** The answers of an honest peer, one of them changed. */
const changing = (change: (answer: FetchAnswer, at: number) => FetchAnswer | null): Answers =>
  async function* (wanted) {
    let at = 0
    for await (const answer of honest(wanted)) {
      const changed = change(answer, at)
      at += 1
      if (changed === null) return
      yield changed
    }
  }

const lies: Readonly<Record<string, Answers>> = {
  'a leaf has another byte': changing((answer, at) => {
    if (answer.kind !== 'leaf' || at !== 7) return answer
    const bytes = Uint8Array.from(answer.leaf.bytes)
    bytes[20] = (bytes[20] ?? 0) ^ 1
    return { kind: 'leaf', leaf: { ...answer.leaf, bytes } }
  }),
  'a leaf comes twice': changing((answer, at) =>
    answer.kind === 'leaf' && at === 8
      ? { kind: 'leaf', leaf: { bytes: told.leaves[7]?.bytes ?? answer.leaf.bytes, parts: [] } }
      : answer,
  ),
  'a part lacks': changing((answer) =>
    answer.kind === 'leaf' ? { kind: 'leaf', leaf: { ...answer.leaf, parts: [] } } : answer,
  ),
  'a part is another one': changing((answer) =>
    answer.kind === 'leaf' && answer.leaf.parts.length > 0
      ? { kind: 'leaf', leaf: { ...answer.leaf, parts: [Uint8Array.of(1)] } }
      : answer,
  ),
  'the proof has another hash': changing((answer) =>
    answer.kind === 'leavesProof'
      ? { kind: 'leavesProof', path: answer.path.map(() => new Uint8Array(32)) }
      : answer,
  ),
  'a proof of nothing': async function* () {
    yield await Promise.resolve({ kind: 'leavesProof', path: [] } as const)
  },
  'leaves without an end': async function* () {
    const [leaf] = told.leaves
    while (leaf !== undefined) yield await Promise.resolve({ kind: 'leaf', leaf } as const)
  },
  'answers of another question': async function* () {
    yield await Promise.resolve({ kind: 'holding', holding: 'held' } as const)
  },
}

await t.test('a gap is filled, wherever it begins', async (t) => {
  for (const held of [0, 2, 255, 256, 270]) {
    const auditLog = await lacking(held)
    t.same(auditLog.gap, { from: held, to: whole })
    const backfill = new Backfill({
      auditLog,
      ...peersOf({ a: honest }),
      clock: hurried,
      machine,
      log,
    })
    backfill.start()
    await until(() => auditLog.gap === null)
    t.ok(await isWhole(auditLog), `${held} were held`)
    await backfill.stop()
  }
})

await t.test('a node that joins a restored cluster replaces its first leaf', async (t) => {
  const auditLog = new MemoryAuditLogDisk().open()
  await auditLog.continueAt({ size: 0, frontier: [] })
  await auditLog.append(told.leaves.slice(5, 6))
  await auditLog.startAt(whole)
  t.same(auditLog.gap, { from: 0, to: whole })
  const backfill = new Backfill({ auditLog, ...peersOf({ honest }), clock: hurried, machine, log })
  t.teardown(() => backfill.stop())
  backfill.start()
  await until(() => auditLog.gap === null)
  t.ok(await isWhole(auditLog))
})

await t.test('a peer that lies is left, and the next one asked', async (t) => {
  for (const [name, lie] of Object.entries(lies)) {
    const auditLog = await lacking(0)
    const { peers, asked } = peersOf({ liar: lie, honest })
    const backfill = new Backfill({ auditLog, peers, clock: hurried, machine, log })
    backfill.start()
    await until(() => auditLog.gap === null)
    t.ok(await isWhole(auditLog), name)
    t.same(asked, ['liar', 'honest'], name)
    await backfill.stop()
  }
})

await t.test('what one peer lacks is asked of another, and again later', async (t) => {
  const auditLog = await lacking(3)
  let isBack = false
  const cutShort = changing((answer, at) => (at < 260 ? answer : null))
  const short: Answers = (wanted) => {
    if (wanted.from >= 256) throw new CountersignError('UNREACHABLE', 'Gone.')
    return cutShort(wanted)
  }
  const away: Answers = (wanted) => {
    if (!isBack) throw new CountersignError('FETCH_GONE', 'Not held.')
    return honest(wanted)
  }
  const { peers, asked } = peersOf({ short, away })
  const backfill = new Backfill({ auditLog, peers, clock: hurried, machine, log })
  backfill.start()
  await until(() => asked.length > 6)
  t.ok((auditLog.gap?.from ?? 0) >= 256, 'what was proved is kept')
  isBack = true
  await until(() => auditLog.gap === null)
  t.ok(await isWhole(auditLog))
  await backfill.stop()
})

await t.test('of what the cluster has removed the hashes come, and of nothing else', async (t) => {
  const store = (await holderOf(told)).store
  await store.flush()
  await store.removeEntries(256, [])
  const pruned: Answers = (wanted) => leafAnswers({ ...holder, store }, wanted)
  const forged: Answers = async function* (wanted) {
    for await (const answer of pruned(wanted)) {
      if (answer.kind === 'leafHashes') answer.hashes[0] = (answer.hashes[0] ?? 0) ^ 1
      yield answer
    }
  }
  let from = 0
  const decided = { retention: () => ({ from, members: [] }) }
  for (const held of [0, 100]) {
    from = 255
    const auditLog = await lacking(held)
    const { peers, asked } = peersOf({ forged, pruned })
    const backfill = new Backfill({ auditLog, peers, clock: hurried, machine: decided, log })
    backfill.start()
    await until(() => asked.length > 4)
    t.equal(auditLog.gap?.from, held, 'a leaf that must be kept is waited for')
    from = 256
    await until(() => auditLog.gap === null)
    t.equal(auditLog.entriesFrom, 256)
    t.equal(await auditLog.entry(255), null)
    t.same(await auditLog.entry(256), told.leaves[256]?.bytes)
    t.same(await auditLog.inclusion(5, whole.size), await holder.store.inclusion(5, whole.size))
    await backfill.stop()
  }
})

await t.test('a record edited on the disk is found, and fetched again', async (t) => {
  const rest = () => Promise.resolve()
  const partial = `p/${whole.size % 256}`
  const files = ['entries/000', '0/000', `entries/001.${partial}`, `0/001.${partial}`, `1/000.p/1`]
  for (const file of files) {
    const disk = new MemoryAuditLogDisk()
    const auditLog = disk.open()
    await auditLog.continueAt({ size: 0, frontier: [] })
    await auditLog.append(told.leaves)
    await auditLog.flush()
    t.equal(await auditLog.verify(rest), null)
    const bytes = disk.synced.contents.get(`/log/tlog/tile/${file}`)
    if (bytes === undefined) throw new Error(`there is no ${file}`)
    bytes[30] = (bytes[30] ?? 0) ^ 1
    t.match(await auditLog.verify(rest), { code: 'TILES_DAMAGED' }, file)
    t.same(auditLog.gap?.to, whole)
    const backfill = new Backfill({
      auditLog,
      ...peersOf({ honest }),
      clock: hurried,
      machine,
      log,
    })
    backfill.start()
    await until(() => auditLog.gap === null)
    t.equal(await auditLog.verify(rest), null)
    t.ok(await isWhole(auditLog))
    await backfill.stop()
    await auditLog.close()
    t.equal(await disk.open().continueAt(whole), 'ready', 'also after a restart')
  }
})

await t.test('a damaged full tile is found by any read, and fetched again', async (t) => {
  const leaves = Array.from({ length: 1100 }, (_, at) => ({
    bytes: Buffer.from(`entry ${at}`),
    parts: [],
  }))
  // All are written at once, so the log has no partial tiles of a smaller size.
  const written = async (disk: MemoryAuditLogDisk) => {
    const store = disk.open()
    await store.continueAt({ size: 0, frontier: [] })
    await store.append(leaves)
    await store.flush()
    return store
  }
  const store = await written(new MemoryAuditLogDisk())
  const honest: Answers = (wanted) => leafAnswers({ ...holder, store }, wanted)
  for (const file of ['0/002', 'entries/002']) {
    const disk = new MemoryAuditLogDisk()
    const auditLog = await written(disk)
    let damaged = 0
    auditLog.onDamaged(() => (damaged += 1))
    const bytes = disk.synced.contents.get(`/log/tlog/tile/${file}`)
    if (bytes === undefined) throw new Error(`there is no ${file}`)
    bytes[30] = (bytes[30] ?? 0) ^ 1
    await t.rejects(auditLog.resource(`tile/${file}`), { code: 'TILES_DAMAGED' }, file)
    t.equal(damaged, 1)
    if (file === '0/002')
      await t.rejects(auditLog.consistency(600, 1100), { code: 'TILES_DAMAGED' })

    t.match(await auditLog.verify(() => Promise.resolve()), { code: 'TILES_DAMAGED' })
    t.equal(auditLog.gap?.from, 512)
    const backfill = new Backfill({
      auditLog,
      ...peersOf({ honest }),
      clock: hurried,
      machine,
      log,
    })
    backfill.start()
    await until(() => auditLog.gap === null)
    await backfill.stop()
    t.equal(await auditLog.verify(() => Promise.resolve()), null)
    t.same(await auditLog.consistency(600, 1100), await store.consistency(600, 1100))
    await auditLog.close()
  }
  await store.close()
})

await t.test('a hash that has rotted never passes for another history', async (t) => {
  const rest = () => Promise.resolve()
  const disk = new MemoryAuditLogDisk()
  const auditLog = disk.open()
  await auditLog.continueAt({ size: 0, frontier: [] })
  await auditLog.append(told.leaves)
  await auditLog.flush()
  const right = await auditLog.rootAt(100)
  let damaged = 0
  // Another life remembers nothing of what was written.
  const later = disk.open()
  await later.continueAt(whole)
  later.onDamaged(() => (damaged += 1))
  t.same(await later.rootAt(100), right)
  const bytes = disk.synced.contents.get('/log/tlog/tile/0/000') ?? new Uint8Array()
  bytes[30] = (bytes[30] ?? 0) ^ 1
  t.same(await auditLog.rootAt(100), right, 'what was written a moment ago needs no disk')
  t.same(await later.rootAt(100), right, 'nor does what was read before')
  for (const size of [1, 255]) {
    await t.rejects(later.rootAt(size), { code: 'TILES_DAMAGED' }, `the root at ${size}`)
  }
  t.equal(damaged, 2)
  t.match(await later.verify(rest), { code: 'TILES_DAMAGED' })
  t.equal(await later.rootAt(100), null, 'then it is missing, and fetched')
  await later.close()
})

await t.test('a log that is being written is not taken for damaged', async (t) => {
  const auditLog = new MemoryAuditLogDisk().open()
  await auditLog.continueAt({ size: 0, frontier: [] })
  const found: Promise<unknown>[] = []
  for (let at = 0; at < 100; at += 20) {
    await auditLog.append(told.leaves.slice(at, at + 20))
    const flushed = auditLog.flush()
    // At each step of the write.
    for (let step = 0; step < 100; step += 1) {
      found.push(auditLog.verify(() => Promise.resolve()))
      await Promise.resolve()
    }
    await flushed
  }
  t.same(new Set(await Promise.all(found)), new Set([null]))
  await auditLog.close()
})

await t.test('a node that took over a snapshot ends up with every leaf', async (t) => {
  const cluster = new InProcessCluster({ snapshotEntries: 20, keptEntries: 4 })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = (await cluster.leader()).status().nodeId
  const behind = cluster.ids.find((id) => id !== leader) ?? ''
  await write(cluster, 0, 2)
  cluster.network.isolate(behind)
  await write(cluster, 2, 12)
  await until(() => cluster.node(leader).status().raft.firstIndex > 10)
  cluster.network.heal()
  cluster.network.reconnect(behind)
  await until(() => allAgree(cluster))
  const missing = () => cluster.node(behind).status().audit?.missing
  await until(() => missing() === null)
  t.ok(
    cluster.network.fetches.some(({ by, wanted }) => by === behind && wanted.kind === 'leaves'),
    'they came from a peer',
  )
  const { size = 0 } = cluster.node(behind).status().audit ?? {}
  t.same(await leavesOf(cluster, behind, size), await leavesOf(cluster, leader, size))
  t.same([...cluster.failures], [])
})

/** With proofs, as a peer gets them. */
function leavesOf(
  { network, clusterId }: InProcessCluster,
  id: string,
  size: number,
): Promise<readonly FetchAnswer[]> {
  return collected(network.peers('asker', clusterId).fetch(id, { kind: 'leaves', from: 0, size }))
}
