import t from 'tap'
import type { CommandResult } from '../../../../src/core/state-machine/index.js'
import { logIndex, term } from '../../../../src/core/raft/index.js'
import { encodeCommand } from '../../../../src/wire/index.js'
import { command, submissionsOf } from './proposals.js'

const result = (index: number): CommandResult => ({ kind: 'accepted', index, repeated: false })

await t.test('no more commands wait than are allowed: BUSY, until one is answered', async (t) => {
  const { submissions, proposals } = submissionsOf(2)
  const first = submissions.propose(command)
  const second = submissions.propose(command)
  await t.rejects(submissions.propose(command), { code: 'BUSY' })
  const [{ id } = { id: 0 }] = proposals
  submissions.outcome({ kind: 'appended', id, index: logIndex(7), term: term(3) })
  await t.rejects(
    submissions.propose(command),
    { code: 'BUSY' },
    'what is in the log waits as well',
  )
  submissions.applied(7, 3, result(7))
  t.same(await first, result(7))
  const third = submissions.propose(command)
  t.equal(submissions.size, 2)
  submissions.close()
  await t.rejects(second, { code: 'NODE_STOPPING' })
  await t.rejects(third, { code: 'NODE_STOPPING' })
  t.same(submissions.refused, { notLeader: 0, bytesWaiting: 0, commandsWaiting: 2 })
})

await t.test(
  'too many bytes that are not committed: BUSY, and nothing is left behind',
  async (t) => {
    const { submissions, proposals } = submissionsOf(2)
    const refused = submissions.propose(command)
    const [{ id } = { id: 0 }] = proposals
    submissions.outcome({ kind: 'refused', id, code: 'BUSY', leader: null })
    await t.rejects(refused, { code: 'BUSY' })
    t.equal(submissions.size, 0)
  },
)

await t.test('an index that another term has filled is an unknown outcome', async (t) => {
  const { submissions, proposals } = submissionsOf(1)
  const waiting = submissions.propose(command)
  const [{ id } = { id: 0 }] = proposals
  submissions.outcome({ kind: 'appended', id, index: logIndex(7), term: term(3) })
  submissions.applied(7, 4, result(7))
  await t.rejects(waiting, { code: 'UNKNOWN_OUTCOME' })
})

await t.test('what was proposed here is given back as it is, once', (t) => {
  const { submissions, proposals } = submissionsOf(1)
  void submissions.propose(command)
  const [{ payload } = { payload: new Uint8Array() }] = proposals
  t.strictSame(payload, encodeCommand(command, 1))
  t.equal(submissions.commandIn(payload), command)
  const again = submissions.commandIn(payload)
  t.not(again, command)
  t.strictSame(again, command)
  t.end()
})

await t.test('the same bytes from elsewhere are decoded, and say the same', (t) => {
  const { submissions, proposals } = submissionsOf(1)
  void submissions.propose(command)
  const decoded = submissions.commandIn(new Uint8Array(proposals[0]?.payload ?? []))
  t.not(decoded, command)
  t.strictSame(decoded, command)
  t.end()
})
