/** Checks the outcome that the caller of a command gets when the leader steps down. */
import assert from 'node:assert/strict'
import { outcomeOfRejection } from '../../../../src/client/api/client.js'
import { logIndex, term } from '../../../../src/core/raft/index.js'
import { command, submissionsOf } from '../../../server/node/engine/proposals.js'
import type { CodedScenario } from './scenario.js'

async function outcomeOf(command: Promise<unknown>): Promise<string> {
  try {
    await command
    return 'committed'
  } catch (thrown) {
    return outcomeOfRejection(thrown)
  }
}

export const unknownIsTold: CodedScenario = {
  number: 63,
  name: '63-unknown-is-told',
  title: 'a leader steps down with one command appended, and refuses another',
  source: 'old-raft-rs#115, fluree#1839, rabbitmq/ra#145',
  proves:
    'the caller of the first is told that nobody can say, never that nothing was written; the other one that it was refused',
  run: async () => {
    const { submissions, proposals } = submissionsOf(10)
    const [appended, refused] = [1, 2].map(() => outcomeOf(submissions.propose(command)))
    const [first = 0, second = 0] = proposals.map(({ id }) => id)
    submissions.outcome({ id: first, kind: 'appended', index: logIndex(2), term: term(1) })
    submissions.leadershipLost()
    submissions.outcome({ id: second, kind: 'refused', code: 'NOT_LEADER', leader: null })
    assert.deepEqual([await appended, await refused], ['unknown', 'refused'])
  },
}
