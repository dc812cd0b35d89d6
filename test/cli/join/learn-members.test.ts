import t from 'tap'
import { agreedOn } from '../../../src/cli/join/learn-members.js'
import { nodeOf } from '../../core/approval/example.js'

const one = nodeOf('node-1')
const two = nodeOf('node-2')
const stranger = nodeOf('stranger')
const members = [one, two]

await t.test('one node can neither add a member nor change or hide one', (t) => {
  const lie = [stranger, stranger, { ...one, nodeKey: stranger.nodeKey }]
  t.same(agreedOn([members, lie, members]), members)
  t.same(agreedOn([members, [], members]), members, 'a node may be down')
  t.throws(() => agreedOn([members, lie, []]), { code: 'NO_QUORUM' })
  t.throws(() => agreedOn([members, []]), { code: 'NO_QUORUM' })
  t.end()
})
