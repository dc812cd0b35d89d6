import fc from 'fast-check'
import t from 'tap'
import { decodeBody, rulesDigest } from '../../../src/core/approval/index.js'
import {
  composeAck,
  composeAction,
  composeDecision,
  composePropose,
  composeStage,
  diffOps,
  diffWayBack,
  kindOfPaths,
  nextRevisionOf,
  openComment,
  openRevision,
  sign,
} from '../../../src/client/api/index.js'
import type { ChangeView } from '../../../src/domain/queries/views.js'
import {
  encodeDetached,
  messageDigest,
  sha256Hex,
  verifyStrict,
} from '../../../src/core/signing/index.js'
import { decodePublicKey, toBase64, verifyEnvelope } from '../../../src/core/signing/index.js'
import { signerOf, StateMachineHarness } from '../../support/state-machine/harness.js'
import { manySettings } from '../../support/state-machine/many-settings.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import '../../support/property-seed.js'

const alice = signerOf('alice')
const bob = signerOf('bob')

function setup(): { harness: StateMachineHarness; change: ChangeView; changeId: string } {
  const harness = new StateMachineHarness()
  harness.tick()
  const head = { clusterId: harness.clusterId, person: 'alice', keyId: alice.keyId }
  const composed = composePropose({
    ...head,
    title: 'Raise the timeout',
    ops: [
      { action: 'put', path: '/prod/z', value: { big: 'x'.repeat(9000) } },
      { action: 'put', path: '/prod/a', value: 2500 },
    ],
    base: [
      { path: '/prod/z', modRevision: 0 },
      { path: '/prod/a', modRevision: 0 },
    ],
    rationale: 'It times out.\nOften.',
    notAfter: harness.now + 60_000,
  })
  const { envelope, detached } = sign(composed, alice)
  const { result } = harness.submit(envelope, detached)
  if (result?.kind !== 'accepted') throw new Error(JSON.stringify(result))
  const changeId = composed.body.changeId
  const change = harness.machine.reads.change(changeId, 'bob')
  if (change === undefined) throw new Error('no change')
  return { harness, change, changeId }
}

await t.test('a proposal is sorted, complete, and passes the nodes’ own decoder', (t) => {
  const { harness, change } = setup()
  const opened = openRevision(change, { clusterId: harness.clusterId })
  t.same(
    opened.body.ops.map(({ path }) => path),
    ['/prod/a', '/prod/z'],
  )
  t.equal(opened.body.kind, 'config')
  t.equal(opened.rationale, 'It times out.\nOften.')
  t.same(opened.missing, [])
  t.equal(opened.contentDigest, change.contentDigest)
  const diff = diffOps({ ops: opened.body.ops, values: opened.values }, { entries: new Map() })
  t.same(diff[0], { path: '/prod/a', modRevision: 0, after: { kind: 'value', value: 2500 } })
  t.match(diff[1], { after: { kind: 'detached', value: { big: /^x+$/ } } })
  t.same(nextRevisionOf(change, { clusterId: harness.clusterId }), {
    changeId: change.changeId,
    revision: 2,
    previousDigest: change.contentDigest,
  })
  t.end()
})

await t.test(
  'what a change names for its way back is opened too, and missed when it is not there',
  (t) => {
    const harness = new StateMachineHarness()
    harness.tick()
    const { bytes, digest, size } = encodeDetached('later', '11'.repeat(16))
    const ops = [{ action: 'put', path: '/prod/a', detached: { digest, size } }] as const
    const { changeId } = harness.propose({
      by: 'alice',
      set: { '/prod/a': 1 },
      detached: [bytes],
      rollback: { plan: 'ops', ops },
    })
    const change = harness.change(changeId)
    const { clusterId } = harness
    t.match(diffWayBack(openRevision(change, { clusterId })), [{ after: { value: 'later' } }])
    const revisions = change.revisions.map((one) => ({ ...one, detached: [] }))
    t.same(openRevision({ ...change, revisions }, { clusterId }).missing, [digest])
    t.end()
  },
)

await t.test('editing an opened revision does not change what is shown next', (t) => {
  const harness = new ReceiptHarness({}, 15)
  harness.tick(60_000)
  // Only a body of this size is cached.
  const { changeId } = harness.propose({ by: 'alice', set: manySettings(1000, 1) })
  const open = () => openRevision(harness.change(changeId), { clusterId: harness.clusterId })
  const signed = JSON.stringify(open().body.ops[0])
  Object.assign(open().body.ops[0]!, { value: 'edited' })
  t.equal(JSON.stringify(open().body.ops[0]), signed)
  t.end()
})

await t.test('a decision pins digests of raw data and the genesis head', (t) => {
  const { harness, change } = setup()
  const composed = composeDecision({
    clusterId: harness.clusterId,
    person: 'bob',
    keyId: bob.keyId,
    decision: 'reject',
    change,
    comment: 'Too high',
    notAfter: harness.now + 60_000,
  })
  t.match(composed.body, {
    contentDigest: change.contentDigest,
    rulesDigest: rulesDigest(change.rules),
    riskDigest: 'none',
    seen: { size: 0, root: sha256Hex(new Uint8Array()) },
    seq: change.nextSeq,
  })
  const { envelope, detached } = sign(composed, bob)
  t.equal(composed.digest, messageDigest(envelope.type, envelope.body))
  const key = decodePublicKey(toBase64(bob.publicKeySpki))
  t.ok(key.kind === 'ok' && verifyEnvelope(envelope, key.publicKey, verifyStrict))
  const { result } = harness.submit(envelope, detached)
  t.match(result, { kind: 'accepted' })
  const [decision] = harness.machine.reads.change(change.changeId)?.decisions ?? []
  t.equal(decision && openComment(decision), 'Too high')
  t.throws(
    () =>
      composeDecision({
        clusterId: harness.clusterId,
        person: 'bob',
        keyId: bob.keyId,
        decision: 'reject',
        change,
      }),
    { code: 'INPUT_INVALID' },
  )
  t.end()
})

await t.test('who says what was read signs no other revision', (t) => {
  const { harness, change } = setup()
  const { clusterId } = harness
  const compose = (contentDigest: string): readonly (() => unknown)[] => {
    const input = { clusterId, person: 'bob', keyId: bob.keyId, change, contentDigest }
    return [
      () => composeDecision({ ...input, decision: 'approve' }),
      () => composeAction({ ...input, action: 'withdraw' }),
      () => composeStage({ ...input, action: 'pause' }),
    ]
  }
  const refusal = { code: 'CONTENT_MISMATCH', message: /^alice has changed this since it was read/ }
  for (const sameAsRead of compose(change.contentDigest)) t.doesNotThrow(sameAsRead)
  for (const other of compose('11'.repeat(32))) t.throws(other, refusal)
  t.end()
})

await t.test('nothing is signed when the server lies', (t) => {
  const { harness, change } = setup()
  const other = '11'.repeat(32)
  const [revision] = change.revisions
  const [rule] = change.rules
  if (revision === undefined || rule === undefined) throw new Error('no revision')
  const text = new TextDecoder().decode(revision.envelope.body).replace('2500', '9999')
  const swapped = { ...revision, envelope: { ...revision.envelope, body: encode(text) } }
  const lies: Record<string, { change: ChangeView; code: string }> = {
    'another content digest': {
      change: { ...change, contentDigest: other },
      code: 'CONTENT_MISMATCH',
    },
    'another digest of the revision': {
      change: { ...change, revisions: [{ ...revision, contentDigest: other }] },
      code: 'CONTENT_MISMATCH',
    },
    'another body under the same digest': {
      change: { ...change, revisions: [swapped] },
      code: 'CONTENT_MISMATCH',
    },
    'another title': { change: { ...change, title: 'harmless' }, code: 'CONTENT_MISMATCH' },
    'another path': { change: { ...change, paths: ['/dev/a'] }, code: 'CONTENT_MISMATCH' },
    'another author': {
      change: { ...change, revisions: [{ ...revision, author: 'carol' }] },
      code: 'CONTENT_MISMATCH',
    },
    'a revision that is not there': {
      change: { ...change, revision: 2 },
      code: 'CONTENT_MISMATCH',
    },
    'no detached value': {
      change: { ...change, revisions: [{ ...revision, detached: [] }] },
      code: 'CONTENT_MISMATCH',
    },
    'another detached value': {
      change: {
        ...change,
        revisions: [
          { ...revision, detached: [new TextEncoder().encode('{"salt":"00","value":1}')] },
        ],
      },
      code: 'CONTENT_MISMATCH',
    },
    'rules that ask for less': {
      change: {
        ...change,
        rules: [{ ...rule, rule: { ...rule.rule, need: [{ count: 1, group: 'operators' }] } }],
      },
      code: 'RULES_CHANGED',
    },
    'another rules digest': { change: { ...change, rulesDigest: other }, code: 'RULES_CHANGED' },
    'a risk report': { change: { ...change, riskDigest: other }, code: 'RISK_CHANGED' },
  }
  const decide = (shown: ChangeView, clusterId = harness.clusterId): unknown =>
    composeDecision({
      clusterId,
      person: 'bob',
      keyId: bob.keyId,
      decision: 'approve',
      change: shown,
    })
  t.doesNotThrow(() => decide(change))
  for (const [lie, { change: shown, code }] of Object.entries(lies)) {
    t.throws(() => decide(shown), { code }, lie)
  }
  t.throws(() => decide(change, other), { code: 'WRONG_CLUSTER' })
  t.end()
})

function encode(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

await t.test('what cannot be composed is refused before anybody signs', (t) => {
  const head = { clusterId: '00'.repeat(32), person: 'alice', keyId: alice.keyId, title: 'x' }
  const put = { action: 'put', path: '/prod/a', value: 1 } as const
  const base = [{ path: '/prod/a', modRevision: 0 }]
  t.throws(() => composePropose({ ...head, ops: [put], base: [] }), { code: 'INPUT_INVALID' })
  t.throws(() => composePropose({ ...head, ops: [put, put], base }), { code: 'INPUT_INVALID' })
  t.throws(() => composePropose({ ...head, ops: [{ ...put, value: 2 ** 60 }], base }), {
    code: 'VALUE_NOT_CANONICAL',
  })
  t.throws(() => sign(composeAck(head), bob), { code: 'KEY_USE' })
  t.throws(() => kindOfPaths(['/prod/a', '/sys/groups/x']), { code: 'KIND_MISMATCH' })
  t.throws(() => kindOfPaths(['/sys/other/x']), { code: 'KIND_MISMATCH' })
  t.equal(kindOfPaths(['/sys/people/x', '/sys/groups/x']), 'identity')
  t.end()
})

await t.test('any set of ops composes to a body that every node decodes', (t) => {
  const segment = fc.stringMatching(/^[a-z][a-z0-9]{0,8}$/)
  fc.assert(
    fc.property(
      fc.uniqueArray(segment, { minLength: 1, maxLength: 20 }),
      fc.jsonValue({ maxDepth: 3 }).filter(isIJson),
      fc.option(fc.string({ minLength: 1, maxLength: 50, unit: 'grapheme' }), { nil: undefined }),
      (names, value, rationale) => {
        const composed = composePropose({
          clusterId: '00'.repeat(32),
          person: 'alice',
          keyId: alice.keyId,
          title: 'x',
          ops: names.map((name) => ({
            action: 'put',
            path: `/prod/${name}`,
            value: value as never,
          })),
          base: names.map((name) => ({ path: `/prod/${name}`, modRevision: 0 })),
          ...(rationale === undefined ? {} : { rationale }),
        })
        const { envelope } = sign(composed, alice)
        const decoded = decodeBody(envelope, 1)
        return decoded.kind === 'ok'
      },
    ),
  )
  t.end()
})

function isIJson(value: unknown): boolean {
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER
  if (typeof value !== 'object' || value === null) return true
  return !Object.hasOwn(value, '__proto__') && Object.values(value).every(isIJson)
}
