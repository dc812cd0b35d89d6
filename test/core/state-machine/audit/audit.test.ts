// @integration
/** The leaves that apply makes, the tree and the state map below them, and the log told again. */
import t from 'tap'
import {
  appendLeaf,
  emptyFrontier,
  leafHash,
  computeRoot,
  verifyAbsence,
  verifyPresence,
  type LeafFields,
} from '../../../../src/core/audit/index.js'
import { EntryReplay, type Replayed } from '../../../../src/domain/queries/audit/entry-replay.js'
import { createMachine, restoreMachine } from '../../../../src/domain/queries/machine.js'
import { recordHash } from '../../../../src/core/state-machine/index.js'
import {
  encodeCanonical,
  encodeDetached,
  fromHex,
  toHex,
  verifyStrict,
  type Json,
} from '../../../../src/core/signing/index.js'
import {
  AuditHarness,
  factsOf,
  fieldsOf,
  quorum,
  story,
} from '../../../support/state-machine/audit-harness.js'
import {
  json,
  minute,
  nodeAt,
  type StateMachineHarness,
} from '../../../support/state-machine/harness.js'

await t.test('every entry with an effect makes leaves, and no other', (t) => {
  const harness = new AuditHarness()
  story(harness)
  const { fields } = harness
  const types = new Set(fields.map(({ type }) => type))
  for (const type of ['log_start', 'proposed', 'decided', 'state', 'activated', 'tick'] as const) {
    t.ok(types.has(type), type)
  }
  t.ok(types.has('refused'))
  t.ok(types.has('superseded'))
  t.ok(types.has('checkpoint'))
  const [start] = fields
  t.match(start, { type: 'log_start', ri: 0, body: { clusterId: harness.clusterId, index: 0 } })
  t.equal(harness.skip().leaves.length, 0, 'a no-op')
  const before = harness.leaves.length
  harness.tick(minute)
  t.equal(harness.leaves.length, before, 'time alone')
  t.equal(harness.apply({ kind: 'undecodable', reason: 'x' }).leaves.length, 0, 'noise')
  t.end()
})

await t.test(
  'the tree in the state is the tree of the leaves, and post the root of the map',
  (t) => {
    const harness = new AuditHarness()
    const check = (): void => {
      let frontier = emptyFrontier
      for (const { bytes } of harness.leaves) frontier = appendLeaf(frontier, leafHash(bytes))
      const facts = factsOf(harness.machine)
      t.equal(facts.size, harness.leaves.length)
      t.equal(toHex(facts.root), toHex(computeRoot(frontier)))
      t.equal(toHex(facts.post), harness.fields.at(-1)?.post)
    }
    check()
    story(harness)
    check()
    const seqs = new Map<string, number>()
    for (const { subj, subjSeq } of harness.fields) {
      t.equal(subjSeq, (seqs.get(subj) ?? 0) + 1, subj)
      seqs.set(subj, subjSeq)
    }
    for (const [subj, leaves] of seqs) {
      if (subj === 'checkpoint') continue
      t.equal(rowIn(harness, `subject/${subj}`)['leaves'], leaves, `the state counts ${subj}`)
    }
    t.end()
  },
)

function rowIn(harness: AuditHarness, key: string): Record<string, Json> {
  return JSON.parse(new TextDecoder().decode(harness.records.get(key))) as Record<string, Json>
}

await t.test('two machines make the same leaves, also one that was restored in the middle', (t) => {
  const one = new AuditHarness()
  const other = new AuditHarness()
  story(one)
  story(other)
  t.same(one.leaves, other.leaves)
  const restored = restoreMachine(one.genesis, one.clusterId, one.records)
  t.equal(restored.status().stateDigest, one.machine.status().stateDigest)
  t.same(restored.audit(), one.machine.audit())
  one.machine = restored
  one.propose({ by: 'alice', set: { '/prod/after': 1 } })
  other.propose({ by: 'alice', set: { '/prod/after': 1 } })
  t.same(one.leaves, other.leaves)
  t.end()
})

await t.test('what stands in the state has a proof, and what does not has one too', (t) => {
  const harness = new AuditHarness()
  story(harness)
  const { post } = factsOf(harness.machine)
  for (const [key, value] of harness.records) {
    const proof = harness.machine.proveRecord(key)
    if (proof === null) throw new Error('no audit log')
    const hash = fromHex(recordHash(key, value).toString(16).padStart(64, '0')) ?? new Uint8Array()
    const isProven = !/^(meta|tree|checkpoint|seen)\//.test(key)
    t.equal(verifyPresence(post, key, hash, proof), isProven, key)
  }
  const absent = harness.machine.proveRecord('entry//prod/none')
  t.ok(absent !== null && verifyAbsence(post, 'entry//prod/none', absent))
  t.end()
})

await t.test('a cluster that is raised begins its log there', (t) => {
  const harness = new AuditHarness({}, 2)
  t.equal(harness.machine.audit(), null)
  t.same(harness.machine.genesisLeaves(), [])
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/old': 1 } }, quorum)
  t.equal(harness.leaves.length, 0)
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 3 } }, quorum)
  t.same(
    harness.fields.map(({ type }) => type),
    ['log_start', 'stood'],
    'and with what older entries have made',
  )
  t.match(harness.fields[0], {
    type: 'log_start',
    ri: harness.index,
    body: { index: harness.index },
  })
  t.equal(harness.fields[0]?.post, toHex(factsOf(harness.machine).post))
  t.equal(factsOf(harness.machine).keys.length, 3)
  story(harness)
  t.ok(harness.leaves.length > 20)
  t.end()
})

await t.test('a checkpoint counts with a log key, enough voters and a size that is next', (t) => {
  const harness = new AuditHarness()
  harness.tick(minute)
  harness.propose({ by: 'alice', set: { '/prod/a': 1 } })
  const { size } = factsOf(harness.machine)
  const refused: readonly [
    string,
    Parameters<StateMachineHarness['checkpointCommand']>[0],
    RegExp,
  ][] = [
    ['one cosigner', { cosigners: ['node-1'] }, /1 nodes have cosigned it, 2 must/],
    ['one cosigner twice', { cosigners: ['node-1', 'node-1'] }, /1 nodes have cosigned/],
    ['strangers', { cosigners: ['node-8', 'node-9'] }, /no known key has signed/],
    ['no log key', { log: 'node-9' }, /no known key has signed/],
    ['another log', { origin: 'other/log' }, /another log/],
    ['a size to come', { size: size + 1 }, /this state has made/],
    ['no size', { size: 0 }, /not above/],
  ]
  for (const [name, fields, why] of refused) {
    const command = harness.checkpointCommand(fields)
    const check = harness.machine.check(command, verifyStrict)
    t.equal(check.kind, 'noise', name)
    const applied = harness.apply(command)
    t.match(applied.result, { kind: 'refused', refusal: { message: why } }, name)
    t.same(applied.leaves, [], `${name}: no leaf`)
  }
  t.equal(factsOf(harness.machine).certified, null)
  t.equal(factsOf(harness.machine).wantsCheckpoint, true)
  const accepted = harness.apply(harness.checkpointCommand())
  t.equal(accepted.result?.kind, 'accepted')
  t.equal(factsOf(harness.machine).certified?.size, size)
  t.equal(factsOf(harness.machine).wantsCheckpoint, false, 'a checkpoint asks for no checkpoint')
  t.match(fieldsOf(accepted.leaves[0]?.bytes ?? new Uint8Array()), { type: 'checkpoint' })
  t.equal(
    harness.fields.at(-1)?.post,
    harness.fields.at(-2)?.post,
    'it moves nothing that it certifies',
  )
  const again = harness.apply(harness.checkpointCommand({ size }))
  t.equal(again.result?.kind, 'refused', 'the same size again')
  t.end()
})

await t.test('the key of a node counts while it is one', (t) => {
  const harness = new AuditHarness()
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/sys/nodes/node-4': json(nodeAt('node-4', 7104)) } }, quorum)
  const joinedBy = harness.fields.findIndex(({ ri }) => ri === harness.index)
  const joined = factsOf(harness.machine).size
  harness.carry({ by: 'alice', set: { '/sys/nodes/node-1': null } }, quorum)
  const left = factsOf(harness.machine)
  t.equal(left.keys.find(({ node }) => node === 'node-4')?.fromSize, joinedBy)
  const gone = left.keys.find(({ node }) => node === 'node-1')
  t.ok(gone?.toSize !== undefined && gone.toSize >= joined)
  const stolen = harness.checkpointCommand({ log: 'node-1', cosigners: ['node-2', 'node-3'] })
  t.equal(
    harness.machine.check(stolen, verifyStrict).kind,
    'noise',
    'its log key after the removal',
  )
  const cosigned = harness.checkpointCommand({ log: 'node-2', cosigners: ['node-1', 'node-2'] })
  t.equal(harness.machine.check(cosigned, verifyStrict).kind, 'noise', 'its cosignature')
  const good = harness.checkpointCommand({ log: 'node-4', cosigners: ['node-2', 'node-4'] })
  t.equal(harness.machine.check(good, verifyStrict).kind, 'append')
  t.end()
})

/** Tells leaves to a new machine; the first that does not fit. */
function retold(harness: AuditHarness, leaves: readonly Uint8Array[]): Replayed {
  const machine = createMachine(harness.genesis, harness.clusterId)
  const parts = new Map(
    harness.leaves.flatMap((leaf) => leaf.parts).map((part) => [digest(part), part]),
  )
  const retell = new EntryReplay({
    machine,
    verify: verifyStrict,
    made: machine.genesisLeaves(),
    part: (name) => parts.get(name),
  })
  for (const leaf of leaves) {
    const told = retell.take(leaf)
    if (told.kind !== 'fits') return told
  }
  return { kind: 'fits' }
}

function digest(part: Uint8Array): string {
  const { salt, value } = JSON.parse(new TextDecoder().decode(part)) as {
    salt: string
    value: Json
  }
  return encodeDetached(value, salt).digest
}

await t.test('the log told again by its leaves gives the same leaves', (t) => {
  const harness = new AuditHarness()
  story(harness)
  t.same(
    retold(
      harness,
      harness.leaves.map(({ bytes }) => bytes),
    ),
    { kind: 'fits' },
  )
  t.end()
})

await t.test(
  'whatever is changed in the log, the telling stops at that leaf or at its entry',
  (t) => {
    const harness = new AuditHarness()
    story(harness)
    const all = harness.leaves.map(({ bytes }) => bytes)
    const entryOf = (index: number): number => index - fieldsOf(all[index] as Uint8Array).k
    const lastOf = (index: number): number =>
      entryOf(index) + fieldsOf(all[index] as Uint8Array).n - 1
    for (const [index, bytes] of all.entries()) {
      const fields = fieldsOf(bytes)
      const changes: readonly [string, Uint8Array][] = [
        ['another post', encode({ ...fields, post: 'ab'.repeat(32) })],
        ['another actor', encode({ ...fields, actor: 'mallory' })],
        ['another time', encode({ ...fields, ts: fields.ts + 1 })],
        [
          'another body',
          encode({ ...fields, body: { ...fields.body, title: 'forged', to: 'ACTIVE' } }),
        ],
      ]
      // One in each leaf: every change meets every fourth, and the log is told from its start for each.
      const [what, changed] = changes[index % changes.length]!
      const told = retold(harness, all.with(index, changed))
      const isNamed =
        told.kind === 'differs' && told.index >= entryOf(index) && told.index <= lastOf(index)
      if (!isNamed) t.fail(`${what} in leaf ${index}: ${JSON.stringify(told)}`)
      const without = retold(harness, all.toSpliced(index, 1))
      if (index < all.length - 1 && without.kind !== 'differs') t.fail(`without leaf ${index}`)
    }
    t.pass(`${all.length} leaves`)
    t.end()
  },
)

await t.test('a forged approval is named, also by a whole log that is made to fit it', (t) => {
  const harness = new AuditHarness()
  story(harness)
  const index = harness.fields.findIndex(
    ({ type, actor }) => type === 'decided' && actor === 'carol',
  )
  const fields = harness.fields[index] as LeafFields
  const [signature] = fields.sigs
  const forged = encode({
    ...fields,
    sigs: [{ keyId: signature?.keyId ?? '', sig: fields.sigs[0]?.sig.replace(/^../, 'AA') ?? '' }],
  })
  const told = retold(harness, harness.leaves.map(({ bytes }) => bytes).with(index, forged))
  t.match(told, { kind: 'differs', index })
  t.end()
})

await t.test('without a detached part the telling says so, and calls nothing wrong', (t) => {
  const harness = new AuditHarness()
  story(harness)
  const machine = createMachine(harness.genesis, harness.clusterId)
  const retell = new EntryReplay({
    machine,
    verify: verifyStrict,
    made: machine.genesisLeaves(),
    part: () => undefined,
  })
  const told = harness.leaves
    .map(({ bytes }) => retell.take(bytes))
    .find(({ kind }) => kind !== 'fits')
  t.match(told, { kind: 'unchecked', why: /detached part/ })
  t.end()
})

function encode(fields: LeafFields): Uint8Array {
  return encodeCanonical(fields as unknown as Json)
}

await t.test('a node that was restored tells a refusal in the same words', (t) => {
  const harness = new AuditHarness()
  harness.tick(minute)
  // Known last, and by name before others.
  const late = json(nodeAt('node-12', 7104))
  harness.carry({ by: 'alice', set: { '/sys/nodes/node-12': late } }, quorum)
  const restored = restoreMachine(harness.genesis, harness.clusterId, harness.records)
  const ids = ['node-1', 'node-12', 'node-2']
  const set = Object.fromEntries(ids.map((id) => [`/sys/nodes/${id}`, json(nodeAt(id, 7999))]))
  const { command, result, leaves } = harness.propose({ by: 'alice', set })
  t.match(result, { kind: 'refused', refusal: { message: /is the address of node-12/ } })
  const again = restored.apply({ index: harness.index, term: 1, command }, verifyStrict)
  t.same(again.leaves, leaves)
  t.end()
})
