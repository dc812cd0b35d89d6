// @integration
/** The chaos program's check that logs are compacted, against mocks of `/status`. */
import Fastify from 'fastify'
import t, { type Test } from 'tap'
import { logBound } from '../../../cluster/testing/chaos/bounds.js'
import { raftSettings } from '../../../cluster/testing/chaos/chaos-cluster.js'

/** With this many entries in the log, a snapshot is due. */
const due = raftSettings.snapshotEntries + raftSettings.keptEntries

/** The node reports these lengths of its log in order, and then repeats the last. */
async function nodeHolding(t: Test, id: string, ...lengths: readonly number[]) {
  const server = Fastify()
  let asked = 0
  server.get('/status', () => {
    const held = lengths[Math.min(asked++, lengths.length - 1)]!
    return { indexes: { first: 5000 - held + 1, last: 5000 } }
  })
  t.teardown(() => server.close())
  return { id, status: new URL(await server.listen({ host: '127.0.0.1', port: 0 })).host }
}

await t.test('a node that still writes its snapshot is waited for', async (t) => {
  const nodes = [await nodeHolding(t, 'a', due - 1), await nodeHolding(t, 'b', 4 * due, 120)]
  t.match(await logBound(nodes, 60_000), { holds: true, fact: `${due - 1}, 120 entries held` })
})

await t.test('a node that never saves a snapshot that is due fails', async (t) => {
  t.match(await logBound([await nodeHolding(t, 'a', due)], 200), { holds: false, fact: /^a / })
})
