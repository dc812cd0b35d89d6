/**
 * A log judged again by whoever has its leaves and genesis: what colluding nodes did past the rules is
 * named with its leaf. Nodes collude here by a state that was altered behind the machine's back.
 */
import fc from 'fast-check'
import t from 'tap'
import { encodeLeaf, type LeafFields } from '../../../src/audit/index.js'
import { LogReplay, restoreMachine, type Difference } from '../../../src/state-machine/index.js'
import { detachedDigest, encodeCanonical, toHex, verifyStrict } from '../../../src/signing/index.js'
import { AuditedWorld, factsOf, fieldsOf, quorum, story } from '../../support/state-machine/audit-harness.js'
import { people, play, scripts } from '../script.js'
import { minute } from '../../support/state-machine/harness.js'
import { casesOf } from '../../support/property-seed.js'

interface Judged {
  readonly replay: LogReplay
  readonly difference: Difference | null
}

function judged(
  world: AuditedWorld,
  leaves: readonly Uint8Array[] = bytesOf(world),
  isKept: (part: Uint8Array) => boolean = () => true,
): Judged {
  const { genesis, clusterId } = world
  const parts = new Map(
    world.leaves
      .flatMap((leaf) => leaf.parts)
      .filter(isKept)
      .map((part) => [detachedDigest(part), part]),
  )
  const part = (digest: string) => parts.get(digest)
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
  for (const leaf of leaves) {
    const difference = replay.take(leaf)
    if (difference !== null) return { replay, difference }
  }
  return { replay, difference: null }
}

const bytesOf = (world: AuditedWorld): readonly Uint8Array[] =>
  world.leaves.map(({ bytes }) => bytes)

/** A record altered on all nodes, past the log. */
function alter(world: AuditedWorld, key: string, from: string, to: string): void {
  const text = new TextDecoder().decode(world.records.get(key))
  if (!text.includes(from)) throw new Error(`${key} has no ${from}`)
  world.records.set(key, new TextEncoder().encode(text.replace(from, to)))
  world.machine = restoreMachine(world.genesis, world.clusterId, world.records)
}

function begun(featureLevel = 3): AuditedWorld {
  const world = new AuditedWorld({}, featureLevel)
  world.tick(minute)
  world.carry({ by: 'alice', set: { '/prod/a': 17 } }, quorum)
  return world
}

await t.test('a value that was written past the log is named by the next leaf', (t) => {
  const world = begun()
  alter(world, 'entry//prod/a', '17', '18')
  const index = world.leaves.length
  world.propose({ by: 'alice', set: { '/prod/b': 1 } })
  world.propose({ by: 'alice', set: { '/prod/c': 1 } })
  t.match(judged(world).difference, {
    index,
    why: /^the state after it is [0-9a-f]{64}, but the replay gives/,
  })
  t.end()
})

await t.test('an activation without its approvals is named, with what the rules say', (t) => {
  const world = begun()
  const { changeId } = world.propose({ by: 'alice', set: { '/prod/b': 1 } })
  const missing = world.leaves.length
  for (const by of quorum) world.approve(by, changeId)
  const leaves = bytesOf(world).toSpliced(missing, 1)
  const { difference } = judged(world, leaves)
  const { index = 0, why = '' } = difference ?? {}
  t.equal(index, missing + 1, why)
  t.match(fieldsOf(leaves[index] as Uint8Array), { type: 'state', body: { to: 'APPROVED' } })
  t.match(
    why,
    /the log has "state" of change\/.*, but the replay gives nothing\. Missing: 1 of operators/,
  )
  t.end()
})

await t.test('a decision by another policy than that in force is named', (t) => {
  const world = begun()
  const { changeId } = world.propose({ by: 'alice', set: { '/prod/b': 1 } })
  alter(world, 'entry//sys/policies/prod', '"count":2', '"count":1')
  const index = world.leaves.length
  for (const by of quorum) world.approve(by, changeId)
  const { difference } = judged(world)
  t.match(difference, { index, stands: 'decided', judged: 'refused', why: /RULES/ })
  t.end()
})

await t.test(
  'an event of a change that was taken out is named by what stands in its place',
  (t) => {
    const world = begun()
    const { changeId } = world.propose({ by: 'alice', set: { '/prod/b': 1 } })
    const index = world.leaves.length
    world.reject('bob', changeId)
    const next = world.leaves.length
    world.revise(changeId, { by: 'alice', set: { '/prod/b': 2 } })
    const { difference } = judged(world, bytesOf(world).toSpliced(index, next - index))
    t.equal(difference?.index, index, difference?.why ?? '')
    t.end()
  },
)

await t.test('a leaf of another cluster is named', (t) => {
  const world = begun()
  const other = new AuditedWorld({ genesis: { name: 'other' } })
  story(other)
  const foreign = other.leaves[3]?.bytes ?? new Uint8Array()
  const { difference } = judged(world, bytesOf(world).with(3, foreign))
  t.match(difference, { index: 3 })
  const beginning = judged(world, bytesOf(other)).difference
  t.match(beginning, { index: 0, why: /^origin is other\/.*, but the replay gives example\// })
  t.end()
})

await t.test(
  'a tree that nodes have certified and that is not that of the leaves is named',
  (t) => {
    const world = begun()
    world.apply(world.checkpointCommand())
    world.propose({ by: 'alice', set: { '/prod/b': 1 } })
    t.equal(judged(world).difference, null)
    const index = world.leaves.length
    world.apply(world.checkpointCommand({ root: new Uint8Array(32) }))
    t.match(judged(world).difference, { index, why: /certified a different tree/ })
    t.end()
  },
)

await t.test('a long silence is passed over at once', (t) => {
  const world = begun()
  for (let i = 0; i < 50; i += 1) world.tick(minute)
  world.propose({ by: 'alice', set: { '/prod/b': 1 } })
  const { difference, replay } = judged(world)
  t.equal(difference, null)
  t.equal(replay.machine?.logTime, world.machine.logTime)
  t.equal(replay.machine?.status().appliedIndex, world.index)
  t.end()
})

/** Founded without a log, and raised to one. */
function raised(): AuditedWorld {
  const world = begun(2)
  world.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 3 } }, quorum)
  story(world)
  return world
}

await t.test(
  'of a cluster that was raised everything since is judged, by the state of then',
  (t) => {
    const world = raised()
    const { difference, replay } = judged(world)
    t.equal(difference, null)
    t.equal(replay.unjudged, null)
    t.same(replay.machine?.audit(), factsOf(world.machine))
    t.match(replay.older, { index: world.fields[0]?.ri })
    t.ok((replay.older?.records ?? 0) > 10)
    const at = world.fields.findIndex(({ type }) => type === 'activated')
    const without = judged(world, bytesOf(world).toSpliced(at, 1)).difference
    t.ok(without !== null && without.index >= at - 3 && without.index <= at, without?.why ?? '')
    t.end()
  },
)

await t.test('a state that is larger than a part stands beside several leaves', (t) => {
  const world = begun(2)
  for (let i = 0; i < 12; i += 1) {
    const value = String(i % 10).repeat(25_000)
    world.carry({ by: 'alice', set: { [`/prod/${i}`]: value } }, quorum)
  }
  world.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 3 } }, quorum)
  const last = world.leaves.length - 1
  t.ok(last > 1)
  t.ok(world.leaves.every(({ parts }) => parts.length <= 1))
  story(world)
  const { difference, replay } = judged(world)
  t.equal(difference, null)
  t.same(replay.machine?.audit(), factsOf(world.machine))
  t.equal(judged(world, bytesOf(world).toSpliced(last, 1)).difference?.index, last)
  t.end()
})

await t.test(
  'without the state of then nothing counts as judged, and signatures are checked',
  (t) => {
    const world = raised()
    const state = new Set(world.leaves[1]?.parts)
    t.ok(state.size > 0)
    const isKept = (part: Uint8Array) => !state.has(part)
    const { difference, replay } = judged(world, bytesOf(world), isKept)
    t.equal(difference, null)
    t.equal(replay.machine, null)
    const signed = world.fields.filter(({ body }) => body['cmd'] !== undefined)
    t.match(replay.unjudged, { from: 0, signatures: signed.length, unknownKeys: 0 })
    const { root, size, origin } = factsOf(world.machine)
    const checkpoint = { origin, root, size: BigInt(size) }
    t.match(replay.end(checkpoint, new Uint8Array()), { kind: 'undecided', why: /not available/ })
    const other = { ...checkpoint, root: new Uint8Array(32) }
    t.match(replay.end(other, new Uint8Array()), { kind: 'differs' })

    const index = world.fields.findIndex(({ type }) => type === 'decided')
    const fields = world.fields[index] as LeafFields
    const sigs = fields.sigs.map(({ keyId, sig }) => ({ keyId, sig: sig.replace(/^../, 'AA') }))
    const forged = encodeCanonical({ ...fields, sigs })
    t.match(judged(world, bytesOf(world).with(index, forged), isKept).difference, {
      index,
      why: /signature of .* does not match its command/,
    })
    const gap = world.fields.findIndex(({ subjSeq, type }) => subjSeq > 1 && type === 'decided')
    const torn = judged(world, bytesOf(world).toSpliced(gap, 1), isKept).difference
    t.match(torn, { why: /is leaf \d+ of .*, and the one before it was/ })
    t.end()
  },
)

await t.test('whatever happens in a cluster, its log comes out as it stands', (t) => {
  const options = { humans: [...people], genesis: { featureLevel: 2 } }
  fc.assert(
    fc.property(scripts, scripts, fc.boolean(), (older, script, isFounded) => {
      const world = new AuditedWorld(isFounded ? { humans: [...people] } : options)
      world.tick(minute)
      if (!isFounded) {
        const raise = world.propose({ by: 'alice', set: { '/sys/cluster/featureLevel': 3 } })
        play(world, older)
        for (const by of people) world.approve(by, raise.changeId)
        if (world.machine.audit() === null) return true
      }
      play(world, script)
      const { difference, replay } = judged(world)
      if (difference !== null) throw new Error(JSON.stringify(difference))
      const { root, post } = factsOf(world.machine)
      const same = replay.machine?.audit()
      return toHex(root) === toHex(same?.root ?? post) && toHex(post) === toHex(same?.post ?? root)
    }),
    { numRuns: casesOf(60) },
  )
  t.end()
})

await t.test('a state beside the first leaves that is another one is named', (t) => {
  const world = raised()
  const [part = new Uint8Array()] = world.leaves[1]?.parts ?? []
  const text = new TextDecoder().decode(part).replace('"value":17', '"value":18')
  const forged = new TextEncoder().encode(text)
  t.notSame(forged, part)
  const fields = world.fields[1] as LeafFields
  const body = { parts: [detachedDigest(forged)] }
  world.leaves[1] = { bytes: encodeLeaf({ ...fields, body }, fields), parts: [forged] }
  t.match(judged(world).difference, { index: 0, why: /^the state after it/ })
  t.end()
})
