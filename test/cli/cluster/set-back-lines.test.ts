import t from 'tap'
import { identityLines } from '../../../src/cli/present/node-health.js'

function said(...ids: readonly string[]): string {
  const setBack = ids.map((nodeId) => ({ nodeId, hadIndex: 9, noticed: 1 }))
  return identityLines([{ setBack, copies: [], voters: ['a', 'b', 'c'] }]).join('\n')
}

await t.test('status advises replacing a minority on older disks, never a majority', (t) => {
  t.equal(said(), '')
  t.match(said('b'), 'countersign node replace b')
  t.match(said('b', 'learner'), 'countersign node replace b')
  t.match(said('c', 'b'), /set back to older disks: b, c.*\n.*Only a may still have them/)
  t.notMatch(said('b', 'c'), 'node replace')
  t.match(said('a', 'b', 'c'), 'Only a backup')
  t.end()
})
