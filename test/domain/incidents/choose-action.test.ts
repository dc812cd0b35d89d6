import t from 'tap'
import { chooseAction, provenShare } from '../../../src/domain/incidents/find-culprit.js'

const none = { right: 0, wrong: 0 }

await t.test('what a node may sign', (t) => {
  const table = [
    // A rule of people needs no record.
    { isSignedRule: true, record: none, isConflict: false, mayFreeze: true, action: 'rollback' },
    { isSignedRule: true, record: none, isConflict: true, mayFreeze: true, action: 'freeze' },
    { isSignedRule: true, record: none, isConflict: true, mayFreeze: false, action: null },
    { isSignedRule: false, record: none, isConflict: false, mayFreeze: true, action: 'freeze' },
    { isSignedRule: false, record: none, isConflict: false, mayFreeze: false, action: null },
    ...[
      { record: { right: 34, wrong: 0 }, action: 'freeze' },
      { record: { right: 35, wrong: 0 }, action: 'rollback' },
      { record: { right: 50, wrong: 2 }, action: 'freeze' },
      { record: { right: 100, wrong: 3 }, action: 'rollback' },
    ].map((row) => ({ isSignedRule: false, isConflict: false, mayFreeze: true, ...row })),
  ]
  for (const { action, ...occasion } of table) {
    t.equal(chooseAction({ isBlamed: true, ...occasion }), action, JSON.stringify(occasion))
  }
  const suspected = { isBlamed: false, isSignedRule: true, record: none, isConflict: false }
  t.equal(chooseAction({ ...suspected, mayFreeze: true }), 'freeze')
  t.equal(chooseAction({ ...suspected, mayFreeze: false }), null)
  t.end()
})

await t.test('the interval of Wilson', (t) => {
  t.equal(provenShare(none), 0)
  // 8 of 10: .4902 to .9433, without a correction for continuity.
  t.equal(provenShare({ right: 8, wrong: 2 }).toFixed(4), '0.4902')
  t.end()
})
