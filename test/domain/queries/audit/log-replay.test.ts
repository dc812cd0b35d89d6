// @integration
/**
 * Replays a log from its leaves and genesis. If colluding nodes broke the rules, the replay names the leaf. The tests
 * simulate collusion by altering the state from outside the state machine.
 */
import fc from 'fast-check'
import t from 'tap'
import { encodeLeaf, type LeafFields } from '../../../../src/core/audit/index.js'
import type { ReplayDifference } from '../../../../src/domain/queries/audit/entry-replay.js'
import { LogReplay } from '../../../../src/domain/queries/audit/log-replay.js'
import { restoreMachine } from '../../../../src/domain/queries/machine.js'
import {
  detachedDigest,
  encodeCanonical,
  toHex,
  verifyStrict,
} from '../../../../src/core/signing/index.js'
import {
  AuditHarness,
  factsOf,
  fieldsOf,
  quorum,
  story,
} from '../../../support/state-machine/audit-harness.js'
import { people, play, scripts } from '../../../core/state-machine/script.js'
import { minute } from '../../../support/state-machine/harness.js'
import { casesOf } from '../../../support/property-seed.js'

interface Replayed {
  readonly replay: LogReplay
  readonly difference: ReplayDifference | null
}

function replayed(
  harness: AuditHarness,
  leaves: readonly Uint8Array[] = bytesOf(harness),
  isKept: (part: Uint8Array) => boolean = () => true,
): Replayed {
  const { genesis, clusterId } = harness
  const parts = new Map(
    harness.leaves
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

const bytesOf = (harness: AuditHarness): readonly Uint8Array[] =>
  harness.leaves.map(({ bytes }) => bytes)

/** A record altered on all nodes, past the log. */
function alter(harness: AuditHarness, key: string, from: string, to: string): void {
  const text = new TextDecoder().decode(harness.records.get(key))
  if (!text.includes(from)) throw new Error(`${key} has no ${from}`)
  harness.records.set(key, new TextEncoder().encode(text.replace(from, to)))
  harness.machine = restoreMachine(harness.genesis, harness.clusterId, harness.records)
}

function begun(featureLevel = 3): AuditHarness {
  const harness = new AuditHarness({}, featureLevel)
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/a': 17 } }, quorum)
  return harness
}

await t.test('a value that was written past the log is named by the next leaf', (t) => {
  const harness = begun()
  alter(harness, 'entry//prod/a', '17', '18')
  const index = harness.leaves.length
  harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
  harness.propose({ by: 'alice', set: { '/prod/c': 1 } })
  t.match(replayed(harness).difference, {
    index,
    why: /^the state after it is [0-9a-f]{64}, but the replay gives/,
  })
  t.end()
})

await t.test('an activation without its approvals is named, with what the rules say', (t) => {
  const harness = begun()
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
  const missing = harness.leaves.length
  for (const by of quorum) harness.approve(by, changeId)
  const leaves = bytesOf(harness).toSpliced(missing, 1)
  const { difference } = replayed(harness, leaves)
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
  const harness = begun()
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
  alter(harness, 'entry//sys/policies/prod', '"count":2', '"count":1')
  const index = harness.leaves.length
  for (const by of quorum) harness.approve(by, changeId)
  const { difference } = replayed(harness)
  t.match(difference, { index, stands: 'decided', judged: 'refused', why: /RULES/ })
  t.end()
})

await t.test(
  'an event of a change that was taken out is named by what stands in its place',
  (t) => {
    const harness = begun()
    const { changeId } = harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
    const index = harness.leaves.length
    harness.reject('bob', changeId)
    const next = harness.leaves.length
    harness.revise(changeId, { by: 'alice', set: { '/prod/b': 2 } })
    const { difference } = replayed(harness, bytesOf(harness).toSpliced(index, next - index))
    t.equal(difference?.index, index, difference?.why ?? '')
    t.end()
  },
)

await t.test('a leaf of another cluster is named', (t) => {
  const harness = begun()
  const other = new AuditHarness({ genesis: { name: 'other' } })
  story(other)
  const foreign = other.leaves[3]?.bytes ?? new Uint8Array()
  const { difference } = replayed(harness, bytesOf(harness).with(3, foreign))
  t.match(difference, { index: 3 })
  const beginning = replayed(harness, bytesOf(other)).difference
  t.match(beginning, { index: 0, why: /^origin is other\/.*, but the replay gives example\// })
  t.end()
})

await t.test(
  'a tree that nodes have certified and that is not that of the leaves is named',
  (t) => {
    const harness = begun()
    harness.apply(harness.checkpointCommand())
    harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
    t.equal(replayed(harness).difference, null)
    const index = harness.leaves.length
    harness.apply(harness.checkpointCommand({ root: new Uint8Array(32) }))
    t.match(replayed(harness).difference, { index, why: /certified a different tree/ })
    t.end()
  },
)

await t.test('a long silence is passed over at once', (t) => {
  const harness = begun()
  for (let i = 0; i < 50; i += 1) harness.tick(minute)
  harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
  const { difference, replay } = replayed(harness)
  t.equal(difference, null)
  t.equal(replay.machine?.logTime, harness.machine.logTime)
  t.equal(replay.machine?.status().appliedIndex, harness.index)
  t.end()
})

/** Founded without a log, and raised to one. */
function raised(): AuditHarness {
  const harness = begun(2)
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 3 } }, quorum)
  story(harness)
  return harness
}

await t.test(
  'of a cluster that was raised everything since is judged, by the state of then',
  (t) => {
    const harness = raised()
    const { difference, replay } = replayed(harness)
    t.equal(difference, null)
    t.equal(replay.unchecked, null)
    t.same(replay.machine?.audit(), factsOf(harness.machine))
    t.match(replay.older, { index: harness.fields[0]?.ri })
    t.ok((replay.older?.records ?? 0) > 10)
    const at = harness.fields.findIndex(({ type }) => type === 'activated')
    const without = replayed(harness, bytesOf(harness).toSpliced(at, 1)).difference
    t.ok(without !== null && without.index >= at - 3 && without.index <= at, without?.why ?? '')
    t.end()
  },
)

await t.test('a state that is larger than a part stands beside several leaves', (t) => {
  const harness = begun(2)
  for (let i = 0; i < 12; i += 1) {
    const value = String(i % 10).repeat(25_000)
    harness.carry({ by: 'alice', set: { [`/prod/${i}`]: value } }, quorum)
  }
  harness.carry({ by: 'alice', set: { '/sys/cluster/featureLevel': 3 } }, quorum)
  const last = harness.leaves.length - 1
  t.ok(last > 1)
  t.ok(harness.leaves.every(({ parts }) => parts.length <= 1))
  story(harness)
  const { difference, replay } = replayed(harness)
  t.equal(difference, null)
  t.same(replay.machine?.audit(), factsOf(harness.machine))
  t.equal(replayed(harness, bytesOf(harness).toSpliced(last, 1)).difference?.index, last)
  t.end()
})

await t.test(
  'without the state of then nothing counts as judged, and signatures are checked',
  (t) => {
    const harness = raised()
    const state = new Set(harness.leaves[1]?.parts)
    t.ok(state.size > 0)
    const isKept = (part: Uint8Array) => !state.has(part)
    const { difference, replay } = replayed(harness, bytesOf(harness), isKept)
    t.equal(difference, null)
    t.equal(replay.machine, null)
    const signed = harness.fields.filter(({ body }) => body['cmd'] !== undefined)
    t.match(replay.unchecked, { from: 0, signatures: signed.length, unknownKeys: 0 })
    const { root, size, origin } = factsOf(harness.machine)
    const checkpoint = { origin, root, size: BigInt(size) }
    t.match(replay.end(checkpoint, new Uint8Array()), { kind: 'undecided', why: /not available/ })
    const other = { ...checkpoint, root: new Uint8Array(32) }
    t.match(replay.end(other, new Uint8Array()), { kind: 'differs' })

    const index = harness.fields.findIndex(({ type }) => type === 'decided')
    const fields = harness.fields[index] as LeafFields
    const sigs = fields.sigs.map(({ keyId, sig }) => ({ keyId, sig: sig.replace(/^../, 'AA') }))
    const forged = encodeCanonical({ ...fields, sigs })
    t.match(replayed(harness, bytesOf(harness).with(index, forged), isKept).difference, {
      index,
      why: /signature of .* does not match its command/,
    })
    const gap = harness.fields.findIndex(({ subjSeq, type }) => subjSeq > 1 && type === 'decided')
    const torn = replayed(harness, bytesOf(harness).toSpliced(gap, 1), isKept).difference
    t.match(torn, { why: /is leaf \d+ of .*, and the one before it was/ })
    t.end()
  },
)

await t.test('whatever happens in a cluster, its log comes out as it stands', (t) => {
  const options = { humans: [...people], genesis: { featureLevel: 2 } }
  fc.assert(
    fc.property(scripts, scripts, fc.boolean(), (older, script, isFounded) => {
      const harness = new AuditHarness(isFounded ? { humans: [...people] } : options)
      harness.tick(minute)
      if (!isFounded) {
        const raise = harness.propose({ by: 'alice', set: { '/sys/cluster/featureLevel': 3 } })
        play(harness, older)
        for (const by of people) harness.approve(by, raise.changeId)
        if (harness.machine.audit() === null) return true
      }
      play(harness, script)
      const { difference, replay } = replayed(harness)
      if (difference !== null) throw new Error(JSON.stringify(difference))
      const { root, post } = factsOf(harness.machine)
      const same = replay.machine?.audit()
      return toHex(root) === toHex(same?.root ?? post) && toHex(post) === toHex(same?.post ?? root)
    }),
    { numRuns: casesOf(60) },
  )
  t.end()
})

await t.test('a state beside the first leaves that is another one is named', (t) => {
  const harness = raised()
  const [part = new Uint8Array()] = harness.leaves[1]?.parts ?? []
  const text = new TextDecoder().decode(part).replace('"value":17', '"value":18')
  const forged = new TextEncoder().encode(text)
  t.notSame(forged, part)
  const fields = harness.fields[1] as LeafFields
  const body = { parts: [detachedDigest(forged)] }
  harness.leaves[1] = { bytes: encodeLeaf({ ...fields, body }, fields), parts: [forged] }
  t.match(replayed(harness).difference, { index: 0, why: /^the state after it/ })
  t.end()
})
