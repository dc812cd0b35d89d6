// @slow
/** A snapshot is taken when the cluster has certified it, or when everybody else knows it too. */
import { pino } from 'pino'
import t from 'tap'
import { timeSlices } from '../../../../src/base/time-slices.js'
import { checkTree, type TreeEvidence } from '../../../../src/core/audit/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import type { Machine } from '../../../../src/domain/queries/machine.js'
import { MultisetDigest, recordHash } from '../../../../src/core/state-machine/index.js'
import { treeAnswer } from '../../../../src/server/node/recovery/peer-answers.js'
import { treeOf } from '../../../../src/server/node/engine/apply-loop.js'
import { systemClock } from '../../../../src/server/node/clock.js'
import type { Clock, Peers } from '../../../../src/server/node/ports/index.js'
import { SnapshotTrust } from '../../../../src/server/node/snapshots/snapshot-trust.js'
import type { SnapshotInfo } from '../../../../src/server/storage/index.js'
import { MemoryAuditLogDisk } from '../../../support/memory-stores.js'
import { json, nodeAt, StateMachineHarness } from '../../../support/state-machine/harness.js'
import { auditHarness, holderOf, replay, type ReplayedLog } from '../certification/audited-log.js'
import { command, InProcessCluster, until } from '../../../support/in-process-cluster.js'
import { allAgree, write } from '../engine/write-changes.js'

const log = pino({ level: 'silent' })
const encoder = new TextEncoder()

/** What a peer shows when it is asked for a tree; null: its log has not grown so far. */
type Shown = (size: number) => Promise<TreeEvidence | null>

const showing =
  (told: ReplayedLog): Shown =>
  async (size) =>
    treeAnswer(await holderOf(told), size)

const lacking: Shown = () => Promise.reject(new CountersignError('FETCH_GONE', 'Not held.'))
const removed: Shown = () => Promise.reject(new CountersignError('NODE_REMOVED', 'No member.'))

interface Offered {
  readonly records: ReadonlyMap<string, Uint8Array>
  /** What the nodes in contact show; the first one has sent the snapshot. */
  readonly shown: readonly Shown[]
  /** What the receiving node knows itself. */
  readonly machine: Machine
}

/** The code of the refusal, or `taken`, or that one word is all there is. */
async function verdictFor({ records, shown, machine }: Offered): Promise<string> {
  const digest = new MultisetDigest()
  for (const [key, value] of records) digest.add(recordHash(key, value))
  const peers: Pick<Peers, 'fetch' | 'links'> = {
    links: () =>
      shown.map((_, at) => ({
        id: `node-${at}`,
        address: '',
        connected: true,
        hello: null,
        lastError: null,
      })),
    fetch: async function* (from, wanted) {
      if (wanted.kind !== 'tree') throw new Error('no such question')
      const tree = await shown[Number(from.slice(5))]?.(wanted.size)
      if (tree !== undefined) yield { kind: 'tree', tree }
    },
  }
  let word = 'taken'
  const trust = new SnapshotTrust({
    nodeId: 'node-3',
    machine,
    peers,
    clock: hurried,
    timeSlices,
    log,
    relied: ({ on }) => {
      word = `taken on the word of ${on}`
      return Promise.resolve()
    },
  })
  const info = { stateDigest: digest.hex() } as SnapshotInfo
  const portions = async function* () {
    yield await Promise.resolve([...records])
  }
  try {
    const holds = await trust.checkOf('node-0', () => true)(info, portions())
    return holds ? word : 'another digest'
  } catch (thrown) {
    return CountersignError.from(thrown).code
  }
}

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

const quorum = ['bob', 'carol']
const harness = auditHarness()
const fresh = new StateMachineHarness({ genesis: harness.genesis }).machine
harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
harness.apply(harness.checkpointCommand())
const early = replay(harness)
harness.carry({ by: 'alice', set: { '/prod/a': 2 } }, quorum)
const middle = replay(harness)
harness.carry({ by: 'alice', set: { '/prod/a': 3 } }, quorum)
harness.apply(harness.checkpointCommand())
const late = replay(harness)
const silent: readonly Shown[] = [lacking, lacking]

await t.test('what is certified needs nobody else', async (t) => {
  const offered = { records: middle.records, machine: fresh }
  t.equal(await verdictFor({ ...offered, shown: [showing(late), ...silent] }), 'taken')
  const contradicted = [showing(late), () => Promise.reject(new Error('never asked'))]
  t.equal(await verdictFor({ ...offered, shown: contradicted }), 'taken')
})

const flipped = (bytes: Uint8Array, at = bytes.length >> 1): Uint8Array =>
  Uint8Array.from(bytes, (byte, index) => (index === at ? byte ^ 1 : byte))

const firstFlipped = (path: readonly Uint8Array[]): readonly Uint8Array[] =>
  path.map((hash, at) => (at === 0 ? flipped(hash) : hash))

type Certified = NonNullable<TreeEvidence['certified']>
const inCertified =
  (change: (certified: Certified) => Partial<Certified>) =>
  (evidence: TreeEvidence): TreeEvidence => ({
    ...evidence,
    certified: evidence.certified && { ...evidence.certified, ...change(evidence.certified) },
  })

const inNote = (change: (note: string) => string) =>
  inCertified(({ note }) => ({ note: encoder.encode(change(new TextDecoder().decode(note))) }))

/** Changes the last character but one in the base64 of the signature whose name ends so. */
const signatureFlipped = (name: string) =>
  inNote((note) =>
    note.replace(new RegExp(`(${name} [^\\n]{40})(.)`), (_all, before: string, one: string) =>
      before.concat(one === 'A' ? 'B' : 'A'),
    ),
  )

const withoutNode2 = inNote((note) => note.replace(/\u2014 [^ ]+node-2 [^\n]+\n/, ''))

const forgeries: Readonly<Record<string, (evidence: TreeEvidence) => TreeEvidence>> = {
  'another root': (evidence) => ({ ...evidence, root: flipped(evidence.root) }),
  'another last leaf': (evidence) => ({
    ...evidence,
    last: { ...evidence.last, bytes: flipped(evidence.last.bytes) },
  }),
  'another way to the root': (evidence) => ({
    ...evidence,
    last: { ...evidence.last, inclusion: firstFlipped(evidence.last.inclusion) },
  }),
  'another size in the checkpoint': inNote((note) => note.replace(/\n(\d+)\n/, '\n1$1\n')),
  'another origin in the checkpoint': inNote((note) => note.replace(/^example/, 'exemple')),
  'another root in the checkpoint': inNote((note) =>
    note.replace(/\n(.{43}=)\n/, `\n${'A'.repeat(43)}=\n`),
  ),
  'a bad signature of the log': signatureFlipped(harness.clusterId),
  'a bad cosignature': signatureFlipped('node/node-2'),
  'no checkpoint at all, but a text': inCertified(() => ({ note: encoder.encode('none') })),
  'another last leaf of the checkpoint': inCertified(({ last }) => ({
    last: { ...last, bytes: flipped(last.bytes) },
  })),
  'another way between the trees': inCertified(({ consistency }) => ({
    consistency: firstFlipped(consistency),
  })),
}

await t.test('one forged field refuses it', async (t) => {
  for (const [name, forge] of Object.entries(forgeries)) {
    const forged: Shown = async (size) => {
      const evidence = await showing(late)(size)
      return evidence && forge(evidence)
    }
    const offered = { records: middle.records, shown: [forged, ...silent], machine: fresh }
    t.equal(await verdictFor(offered), 'SNAPSHOT_REFUSED', name)
  }
})

await t.test('a state with one other record is refused', async (t) => {
  const { records } = middle
  const changed = (key: string, value: Uint8Array | null): ReadonlyMap<string, Uint8Array> => {
    const all = new Map(records)
    if (value === null) all.delete(key)
    else all.set(key, value)
    return all
  }
  const entry = [...records.keys()].find((key) => key.startsWith('entry//prod/a')) ?? ''
  const tree = new TextDecoder().decode(records.get('tree/state'))
  const { size } = JSON.parse(tree) as { readonly size: number }
  const states: Readonly<Record<string, ReadonlyMap<string, Uint8Array>>> = {
    'a value is another one': changed(entry, flipped(records.get(entry) ?? new Uint8Array())),
    'a record is gone': changed(entry, null),
    'a record is new': changed('entry//prod/new', Uint8Array.of(1)),
    'the tree is gone': changed('tree/state', null),
    'the tree is none': changed('tree/state', Uint8Array.of(1)),
    'the tree has another size': changed(
      'tree/state',
      encoder.encode(tree.replace(`"size":${size}`, `"size":${size + 1}`)),
    ),
    'the tree has another root': changed(
      'tree/state',
      encoder.encode(tree.replace(/("frontier":\[")../, '$100')),
    ),
  }
  for (const [name, forged] of Object.entries(states)) {
    const offered = { records: forged, shown: [showing(late), ...silent], machine: fresh }
    t.equal(await verdictFor(offered), 'SNAPSHOT_REFUSED', name)
  }
})

await t.test('what is newer than the checkpoint must be known to all in contact', async (t) => {
  const offered = { records: middle.records, machine: fresh }
  const sender = showing(middle)
  const onOneWord = 'taken on the word of node-0'
  t.equal(await verdictFor({ ...offered, shown: [sender] }), onOneWord, 'nobody else is there')
  t.equal(await verdictFor({ ...offered, shown: [sender, lacking] }), onOneWord, 'nobody can tell')
  t.equal(await verdictFor({ ...offered, shown: [sender, sender, lacking] }), 'taken')
  t.equal(await verdictFor({ ...offered, shown: [sender, removed] }), onOneWord, 'one was removed')
  const behind = showing(early)
  t.equal(await verdictFor({ ...offered, shown: [sender, behind] }), 'SNAPSHOT_UNCERTIFIED')
  const byFewer: Shown = async (size) => {
    const evidence = await showing(late)(size)
    return evidence && withoutNode2(evidence)
  }
  const afterRemovals = 'fewer than a majority of those known here may be enough by now'
  t.equal(await verdictFor({ ...offered, shown: [byFewer, sender] }), 'taken', afterRemovals)
  t.equal(await verdictFor({ ...offered, shown: [byFewer, behind] }), 'SNAPSHOT_UNCERTIFIED')
  let asked = 0
  const catchingUp: Shown = (size) => (++asked < 5 ? behind(size) : sender(size))
  t.equal(await verdictFor({ ...offered, shown: [sender, catchingUp] }), 'taken')
  const soonCertified: Shown = (size) => (++asked < 12 ? sender(size) : showing(late)(size))
  t.equal(await verdictFor({ ...offered, shown: [soonCertified, behind] }), 'taken')

  const fork = auditHarness()
  while (replay(fork).leaves.length < middle.leaves.length) {
    fork.propose({ by: 'carol', set: { '/prod/other': fork.index } })
  }
  t.equal(
    await verdictFor({ ...offered, shown: [sender, showing(replay(fork))] }),
    'SNAPSHOT_REFUSED',
  )
})

await t.test(
  'a cluster that has certified nothing, or has other members, keeps nobody out',
  async (t) => {
    const young = auditHarness()
    young.carry({ by: 'alice', set: { '/prod/a': 7 } }, quorum)
    const told = replay(young)
    const offered = {
      records: told.records,
      machine: new StateMachineHarness({ genesis: young.genesis }).machine,
    }
    t.equal(await verdictFor({ ...offered, shown: [showing(told), showing(told)] }), 'taken')
    t.equal(
      await verdictFor({ ...offered, shown: [showing(told), showing(early)] }),
      'SNAPSHOT_REFUSED',
    )

    for (const id of ['node-4', 'node-5', 'node-6']) {
      const document = json(nodeAt(id, 7100 + Number(id.slice(5))))
      young.carry({ by: 'alice', set: { [`/sys/nodes/${id}`]: document } }, quorum)
    }
    const cosigners = ['node-3', 'node-4', 'node-5', 'node-6']
    young.apply(young.checkpointCommand({ log: 'node-4', cosigners }))
    const grown = replay(young)
    t.ok(grown.machine.audit()?.certified, 'its nodes have certified it')
    const later = { records: grown.records, machine: offered.machine }
    t.equal(await verdictFor({ ...later, shown: [showing(grown), showing(grown)] }), 'taken')
    t.equal(
      await verdictFor({ ...later, shown: [showing(grown), showing(told)] }),
      'SNAPSHOT_UNCERTIFIED',
    )
  },
)

await t.test('below the feature level of the audit log the digest is all', async (t) => {
  const old = new StateMachineHarness()
  old.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  const { records, machine } = replay(old)
  t.equal(await verdictFor({ records, machine, shown: [lacking] }), 'taken')
})

await t.test('a leader that forges is avoided, and another peer asked', async (t) => {
  const cluster = new InProcessCluster({ snapshotEntries: 20, keptEntries: 4 })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = (await cluster.leader()).status().nodeId
  const behind = cluster.ids.find((id) => id !== leader) ?? ''
  const other = cluster.ids.find((id) => id !== leader && id !== behind) ?? ''
  cluster.network.isolate(behind)
  const saved = (id: string) => cluster.node(id).status().snapshot.index
  const held = () => cluster.node(leader).status().raft
  // Each node makes its snapshots at indexes of its own. The other's must do for the leader's, whose next is not due.
  const isReady = () =>
    held().firstIndex > 10 && saved(other) >= saved(leader) && held().lastIndex - saved(leader) < 15
  for (let at = 0; !isReady(); at++) await write(cluster, at, 1)
  cluster.network.lies.set(leader, (answer) =>
    answer.kind === 'tree' && answer.tree !== null
      ? { kind: 'tree', tree: { ...answer.tree, root: new Uint8Array(32) } }
      : answer,
  )
  cluster.network.heal()
  cluster.network.reconnect(behind)
  await until(() =>
    cluster.network.fetches.some(({ by, from, wanted }) => {
      return by === behind && from === other && wanted.kind === 'snapshot'
    }),
  )
  cluster.network.lies.clear()
  await until(() => allAgree(cluster))
  t.same([...cluster.failures], [])
})

await t.test('a node that hears no leader keeps nobody else from the snapshot', async (t) => {
  const cluster = new InProcessCluster({ nodes: 5, snapshotEntries: 20, keptEntries: 4 })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  const leader = (await cluster.leader()).status().nodeId
  const [behind = '', deaf = '', lost = '', last = ''] = cluster.ids.filter((id) => id !== leader)
  cluster.network.isolate(behind)
  cluster.network.isolate(deaf)
  await write(cluster, 0, 14)
  await until(() => cluster.node(leader).status().raft.firstIndex > 10)
  await cluster.kill(lost)
  // The deaf one hears only the one that needs the snapshot, and without that one nothing is committed.
  cluster.network.heal()
  for (const id of [leader, last]) cluster.network.separate(id, deaf)
  cluster.network.reconnect(behind)
  const { message } = cluster.propose('alice', '/prod/after', 1)
  t.match(await cluster.node(leader).submit(command(message)), { kind: 'accepted' })
  t.same([...cluster.failures], [])
})

await t.test(
  'a state that was taken on one word is confirmed by the next node that comes back',
  async (t) => {
    // Without its keys the log is not certified while another node is away.
    const keyless = new Set<string>()
    const cluster = new InProcessCluster({
      certifies: true,
      keyless,
      snapshotEntries: 20,
      keptEntries: 4,
    })
    const [sender = '', behind = '', other = ''] = cluster.ids
    keyless.add(other)
    await cluster.startAll()
    t.teardown(() => cluster.stopAll())
    if ((await cluster.leader()).status().nodeId !== sender) {
      await (await cluster.leader()).transferLeadership(sender)
    }
    await write(cluster, 0, 1)
    const certified = (id: string) => cluster.node(id).status().audit?.certified?.size ?? 0
    await until(() => certified(other) > 0)
    await cluster.kill(behind)
    await write(cluster, 1, 14)
    await until(() => cluster.node(sender).status().raft.firstIndex > 20)
    const before = certified(sender)
    await cluster.kill(other)

    await cluster.start(behind)
    await write(cluster, 15, 1)
    const relies = async () => (await cluster.disk(behind).signedTrees.open()).reliance
    t.match(await relies(), { on: sender })
    await cluster.kill(behind)
    await cluster.start(behind)
    await write(cluster, 16, 1)
    t.match(await relies(), { on: sender }, 'the next process knows it, too')
    await cluster.start(other)
    await until(() => certified(sender) > before)
    t.equal(await relies(), null)
    t.same([...cluster.failures], [])
  },
)

for (const where of ['in', 'after']) {
  await t.test(`a node whose checkpoint lies ${where} a gap still shows its tree`, async (t) => {
    const harness = auditHarness()
    harness.apply(harness.checkpointCommand({ cosigners: ['node-1', 'node-2', 'node-3'] }))
    const installed = treeOf(replay(harness).machine)
    harness.propose({ by: 'bob', set: { '/prod/a': 1 } })
    if (where === 'after') harness.apply(harness.checkpointCommand())
    const { machine, leaves } = replay(harness)
    const store = new MemoryAuditLogDisk().open()
    await store.startAt(installed)
    await store.append(leaves.slice(installed.size))
    const facts = machine.audit()!
    t.equal(facts.certified!.size > installed.size, where === 'after')
    const held = { store, certified: () => facts.certified, follows: () => true }
    const evidence = (await treeAnswer(held, facts.size))!
    t.equal(evidence.certified, null)
    t.not(checkTree(facts, evidence, null).kind, 'refused')
    t.equal(checkTree({ ...facts, post: new Uint8Array(32) }, evidence, null).kind, 'refused')
  })
}
