// @integration
/** Comments (feature level 14): who may write them, how many, and that they decide nothing. */
import fc from 'fast-check'
import t from 'tap'
import { limits } from '../../../src/core/approval/index.js'
import { composeComment, openComment, sign } from '../../../src/client/api/index.js'
import { detachedDigest, verifyStrict } from '../../../src/core/signing/index.js'
import { LogReplay } from '../../../src/domain/queries/audit/log-replay.js'
import { restoreMachine } from '../../../src/domain/queries/machine.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import { changesMethods } from '../../../src/wire/index.js'
import { casesOf } from '../../support/property-seed.js'
import { AuditHarness, quorum } from '../../support/state-machine/audit-harness.js'
import { setBack } from '../../support/state-machine/clock-jumps.js'
import {
  comment,
  commentCommand,
  discuss,
  type CommentFields,
} from '../../support/state-machine/comments.js'
import {
  day,
  exampleAgent,
  json,
  keyOf,
  minute,
  outcome,
  person,
  signerOf,
  type HarnessOptions,
} from '../../support/state-machine/harness.js'
import { begun, restored } from '../../support/state-machine/restores.js'
import { storedCopyOf } from './stored-copy.js'

const humans = ['alice', 'bob', 'carol', 'dave']

function opened(options: HarnessOptions = {}, level = 14): { harness: AuditHarness; id: string } {
  const harness = new AuditHarness({ humans, ...options }, level)
  harness.tick(minute)
  return { harness, id: harness.propose({ by: 'alice', set: { '/prod/a': 1 } }).changeId }
}

await t.test('below level 14 a comment is refused, and leaves no leaf', async (t) => {
  for (const level of [3, 11, 13]) {
    const { harness, id } = opened({}, level)
    const applied = comment(harness, 'bob', id)
    t.strictSame([outcome(applied), applied.leaves.length], ['FEATURE_LEVEL', 0], `level ${level}`)
  }
})

await t.test('a comment must be a text about a revision and one of its paths', async (t) => {
  const { harness, id } = opened()
  const first = { revision: 1, contentDigest: harness.change(id).contentDigest }
  harness.revise(id, { by: 'alice', set: { '/prod/b': 1 } })
  const rows: readonly (readonly [string, CommentFields, string])[] = [
    ['the whole change', {}, 'OPEN'],
    ['one of its paths', { body: { path: '/prod/b' } }, 'OPEN'],
    ['a path of another revision', { body: { path: '/prod/a' } }, 'BODY_INVALID'],
    ['an earlier revision', { body: { ...first, path: '/prod/a' } }, 'OPEN'],
    ['an earlier revision by a later digest', { body: { revision: 1 } }, 'CONTENT_MISMATCH'],
    ['a later revision', { body: { revision: 3 } }, 'WRONG_REVISION'],
    ['no change', { body: { changeId: 'ab'.repeat(16) } }, 'UNKNOWN_CHANGE'],
    ['a used number', { body: { seq: 1 } }, 'REPLAYED'],
    ['a decision in it', { body: { decision: 'approve' } }, 'BODY_INVALID'],
    ['no text', { text: '' }, 'BODY_INVALID'],
    ['a list', { text: ['a'] }, 'BODY_INVALID'],
    ['the longest text', { text: 'x'.repeat(limits.commentBytesMax) }, 'OPEN'],
    ['a longer text', { text: 'x'.repeat(limits.commentBytesMax + 1) }, 'TOO_LARGE'],
  ]
  for (const [name, fields, expected] of rows) {
    t.equal(outcome(comment(harness, 'bob', id, fields)), expected, name)
  }
  harness.withdraw('alice', id)
  t.equal(outcome(comment(harness, 'bob', id)), 'WITHDRAWN', 'a closed change')
})

await t.test('humans and agents comment, if they may read every revision', async (t) => {
  const courier = person('courier', { kind: 'service' })
  const proposers = ['agent', 'courier'].map((id) => keyOf(id, { uses: ['propose'] }))
  const { harness, id } = opened({
    people: [exampleAgent, courier, ...humans.map((name) => person(name))],
    keys: [...proposers, ...humans.map((name) => keyOf(name))],
  })
  const outcomes = (changeId: string): string[] =>
    ['bob', 'dave', 'agent', 'courier'].map((by) => outcome(comment(harness, by, changeId)))
  t.strictSame(outcomes(id), ['OPEN', 'OPEN', 'OPEN', 'KEY_USE'])

  const set = { '/sys/readers/a': { paths: ['/**/a'], people: ['alice', 'bob'], groups: [] } }
  const restriction = harness.carry({ by: 'alice', kind: 'policy', set }, quorum)
  harness.revise(id, { by: 'alice', set: { '/prod/b': 1 } })
  t.strictSame(outcomes(id), ['OPEN', 'NOT_A_READER', 'NOT_A_READER', 'KEY_USE'])
  const guess = comment(harness, 'dave', id, { body: { path: '/prod/guess' } })
  t.equal(outcome(guess), 'NOT_A_READER', 'the refusal does not tell which paths it has')
  t.equal(outcome(comment(harness, 'dave', restriction.changeId)), 'ACTIVE', '/sys/ is public')
})

await t.test('a person who floods a change uses up only their own share', async (t) => {
  const { harness, id } = opened()
  const flood = (by: string, text: string): number => {
    let sent = 0
    while (outcome(comment(harness, by, id, { text })) === 'OPEN') sent++
    t.equal(outcome(comment(harness, by, id, { text })), 'QUOTA_EXCEEDED')
    return sent
  }
  t.equal(flood('bob', 'x'), limits.commentsPerPersonMax)
  t.equal(flood('carol', '\0'.repeat(limits.commentBytesMax)), 2, 'escapes count as bytes')
  comment(harness, 'agent', id, { body: { seq: Number.MAX_SAFE_INTEGER - 1 } })
  harness.revise(id, { by: 'alice', set: { '/prod/a': 2 } })
  t.equal(outcome(comment(harness, 'bob', id)), 'QUOTA_EXCEEDED', 'a revision gives no new share')
  t.equal(outcome(comment(harness, 'dave', id)), 'OPEN')
  t.ok(harness.change(id).comments?.every(({ detached }) => detached.length === 1))
  t.strictSame(
    quorum.map((by) => outcome(harness.approve(by, id))),
    ['OPEN', 'ACTIVE'],
  )
})

await t.test('an approval that was signed before a comment still counts after it', async (t) => {
  const { harness, id } = opened()
  const approval = harness.decisionCommand('approve', 'bob', id)
  comment(harness, 'bob', id, { body: { seq: 100 } })
  harness.apply(approval)
  comment(harness, 'bob', id)
  t.equal(outcome(harness.approve('carol', id)), 'ACTIVE')
})

await t.test('comments change no outcome, and no other part of the view', async (t) => {
  const by = fc.constantFrom(...humans)
  const word = fc.constantFrom(...(['approve', 'reject', 'revoke', 'revise', 'tick'] as const))
  const step = fc.record({ word, by, talker: fc.option(by) })
  const prod = { veto: [{ count: 2, group: 'operators' }], open: '3h' }
  const property = fc.property(fc.array(step, { minLength: 3, maxLength: 10 }), (steps) => {
    const [silent, talkative] = [false, true].map((talks) => {
      const { harness, id } = opened({ prod })
      const play = ({ word, by }: (typeof steps)[number]): Applied => {
        if (word === 'tick') return harness.tick(60 * minute)
        if (word === 'revise') return harness.revise(id, { by: 'alice', set: { '/prod/a': 2 } })
        return harness.decide(word, by, id)
      }
      return steps.map((each) => {
        // A no-op takes the place of the comment, so that both logs have the same indexes.
        if (!talks || each.talker === null) harness.skip()
        else if (comment(harness, each.talker, id).result?.kind !== 'accepted') return 'refused'
        const result = outcome(play(each))
        // The challenge of a later revision follows from the audit log, which has the comments.
        const { comments: _, commentedIndex: _at, challenge, ...view } = harness.change(id)
        return JSON.stringify([result, view, view.revision === 1 && challenge])
      })
    })
    return JSON.stringify(silent) === JSON.stringify(talkative)
  })
  t.doesNotThrow(() => {
    fc.assert(property, { numRuns: casesOf(30) })
  })
})

await t.test('the authors owe an answer to questions and rejections', async (t) => {
  const rows: readonly (readonly [steps: string, askedBy: string, rejectedBy: string])[] = [
    ['comment:bob comment:bob comment:agent', 'agent bob', ''],
    ['comment:alice', '', ''],
    ['remark:bob approve:carol remark:carol', '', ''],
    ['comment:bob remark:bob', 'bob', ''],
    ['comment:bob remark:alice', '', ''],
    ['chinese:bob', 'bob', ''],
    ['comment:bob comment:alice', '', ''],
    ['comment:bob comment:alice comment:carol', 'carol', ''],
    ['comment:bob revise:alice', '', ''],
    ['comment:bob comment:carol approve:bob', 'carol', ''],
    ['approve:bob comment:bob', 'bob', ''],
    ['comment:bob reject:bob', 'bob', 'bob'],
    ['reject:bob comment:alice', '', 'bob'],
    ['reject:bob revise:alice', '', ''],
    ['reject:bob approve:bob', '', ''],
    ['comment:dave reject:dave suspend:dave', '', ''],
    ['comment:bob withdraw:alice', '', ''],
  ]
  const remark = 'Looks good: https://graphs.example/d?from=now-1h'
  for (const [steps, askedBy, rejectedBy] of rows) {
    const { harness, id } = opened()
    for (const [word, by = ''] of steps.split(' ').map((step) => step.split(':'))) {
      const suspended = { [`/sys/people/${by}`]: json(person(by, { status: 'suspended' })) }
      if (word === 'comment') comment(harness, by, id)
      else if (word === 'remark') comment(harness, by, id, { text: remark })
      else if (word === 'chinese') comment(harness, by, id, { text: '为什么？' })
      else if (word === 'revise') harness.revise(id, { by, set: { '/prod/a': 2 } })
      else if (word === 'withdraw') harness.withdraw(by, id)
      else if (word === 'suspend') harness.carry({ by: 'alice', set: suspended }, quorum)
      else harness.decide(word as 'approve' | 'reject', by, id)
    }
    const [waiting] = harness.machine.reads.waiting({ limit: 10 }).changes
    const lists = [waiting?.askedBy, waiting?.rejectedBy, waiting?.answerFrom]
    const marked = harness.change(id).comments?.filter(({ unanswered }) => unanswered)
    t.strictSame(
      [...lists, marked?.map(({ person }) => person)].map((people) =>
        [...new Set(people)].sort().join(' '),
      ),
      [askedBy, rejectedBy, askedBy + rejectedBy === '' ? '' : 'alice', askedBy],
      steps,
    )
  }
})

await t.test('a comment has one effect, also after log time was set back', async (t) => {
  const { harness, id } = opened()
  const { now } = harness
  const accepted = commentCommand(harness, 'bob', id)
  const { result } = harness.apply(accepted)
  const refused = commentCommand(harness, 'carol', id, { body: { revision: 2 } })
  harness.apply(refused)
  harness.revise(id, { by: 'alice', set: { '/prod/a': 2 } })
  harness.tick(2 * day)
  setBack(harness, now)
  harness.tick(minute)
  t.ok(harness.machine.logTime < now + day)
  t.strictSame(harness.apply(accepted).result, { ...result, repeated: true })
  t.match(harness.apply(refused).result, { kind: 'refused', repeated: true })
  t.equal(outcome(comment(harness, 'bob', id)), 'OPEN')
})

await t.test(
  'comments and tickets survive a replay, a snapshot, a restart and a restore',
  async (t) => {
    const { harness } = opened()
    const id = discuss(harness)
    const { genesis, clusterId, leaves } = harness
    const view = harness.change(id)
    const texts = ['Why?', 'It was too low.', 'Why?', 'It works.']
    t.strictSame([view.state, view.comments?.map(openComment)], ['ACTIVE', texts])
    t.strictSame(harness.fields.filter(({ type }) => type === 'commented').length, texts.length)

    const parts = new Map(
      leaves.flatMap((leaf) => leaf.parts).map((one) => [detachedDigest(one), one]),
    )
    const part = (digest: string): Uint8Array | undefined => parts.get(digest)
    const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
    t.strictSame(
      leaves.flatMap(({ bytes }) => replay.take(bytes) ?? []),
      [],
    )

    const copy = restoreMachine(genesis, clusterId, harness.machine.records())
    t.same(copy.reads.change(id), view)
    t.same((await storedCopyOf(harness)).machine.reads.change(id), view)

    restored(harness, begun(harness))
    harness.tick(minute)
    t.equal(outcome(comment(harness, 'bob', id, { text: 'Still here.' })), 'ACTIVE')
    t.strictSame(harness.change(id).comments?.map(openComment), [...texts, 'Still here.'])
  },
)

await t.test('the client numbers its comments, and verifies those that it gets', async (t) => {
  const { harness, id } = opened()
  const signer = signerOf('bob')
  const head = { clusterId: harness.clusterId, person: 'bob', keyId: signer.keyId }
  const compose = (fields: { comment: string; path?: string }) =>
    composeComment({ ...head, notAfter: harness.now + day, change: harness.change(id), ...fields })
  for (const fields of [{ comment: 'One' }, { comment: 'Two', path: '/prod/a' }]) {
    const { envelope, detached } = sign(compose(fields), signer)
    harness.submit(envelope, detached)
  }
  const { response } = changesMethods.get
  const { change } = response.decode(response.encode({ change: harness.change(id), revision: 1 }))
  const [one, two] = change.comments ?? []
  t.strictSame(change.comments?.map(openComment), ['One', 'Two'])
  t.equal(change.commentedIndex, harness.index)
  t.equal(openComment({ ...one!, detached: two!.detached }), undefined, 'another text')
  for (const lie of [{ person: 'carol' }, { revision: 2 }, { path: '/prod/a' }]) {
    t.throws(() => openComment({ ...one!, ...lie }), /does not match the signed message/)
  }
  t.throws(() => compose({ comment: ' \n' }), /The comment is empty/)
  t.throws(() => compose({ comment: 'é'.repeat(2049) }), /4098 bytes, and the limit is 4096/)
  t.throws(() => compose({ comment: 'x', path: '/prod/b' }), /does not write \/prod\/b/)
})
