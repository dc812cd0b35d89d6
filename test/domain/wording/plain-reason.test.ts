/** Messages that the state machine may record keep their wording, and the command line shows them in plain words. */
import t from 'tap'
import { decodeLeaf, parseCheckpoint } from '../../../src/core/audit/index.js'
import { decodeExcerpt } from '../../../src/core/audit/frozen/fields.js'
import { findingLine } from '../../../src/tasks/verify-log/checkpoint.js'
import { plainReason } from '../../../src/domain/wording/index.js'
import { utf8 } from '../../support/example-log.js'

await t.test('a recorded reason is reworded only where it is shown', async (t) => {
  const cases = [
    [
      parseCheckpoint('log\nfive\n'),
      'the size of a checkpoint is no decimal below 2^64',
      'the size of a checkpoint is not a decimal number below 2^64',
    ],
    [parseCheckpoint('log\n'), 'a checkpoint has a size line', 'the checkpoint has no size line'],
    [decodeLeaf(utf8('[]')), 'it is no object', 'it is not an object'],
    [
      decodeExcerpt({ more: 1 }),
      'the proof has a field more',
      'the proof has an unknown field more',
    ],
  ] as const
  for (const [refused, recorded, plain] of cases) {
    t.same(refused, { kind: 'refused', why: recorded })
    t.equal(plainReason(recorded), plain)
  }
})

await t.test('a refusal that a finding quotes is reworded too', async (t) => {
  t.equal(
    plainReason('the approval of bot does not count: bot is of kind agent; only humans approve'),
    'the approval of bot does not count: bot is not a human. Only humans can approve',
  )
  t.equal(
    plainReason('the replay gives "state" of change/1 (BASE_MOVED: The base has moved: /a.)'),
    'the replay gives "state" of change/1 (BASE_MOVED: Somebody changed /a first.)',
  )
})

await t.test('a title in a valid finding is shown as it was signed', async (t) => {
  const found = 'change 00000000, revision 1: "It is no text"'
  t.equal(findingLine({ step: 'content', verdict: 'valid', found }).endsWith(found), true)
})

await t.test('the step way-back is shown as rollback', async (t) => {
  t.match(findingLine({ step: 'way-back', verdict: 'valid', found: '' }), /^ {2}rollback +good/)
})
