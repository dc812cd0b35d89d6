/** What commands and readers learn about the nodes, from honest ones and from one that lies. */
import t from 'tap'
import { learnNodes } from '../../../../src/client/api/follow/index.js'
import type { ClusterNode } from '../../../../src/client/api/index.js'
import { a, agreeing, b, c, connectTo, d, e, node, type Server } from './servers.js'

function learn(
  nodes: readonly ClusterNode[],
  servers: readonly Server[],
  approved?: string,
): Promise<readonly ClusterNode[]> {
  const { signal } = new AbortController()
  const connect = connectTo(servers, approved)
  return learnNodes(nodes, { ca: '', trust: {}, connect, deadlineMs: 1, signal })
}

await t.test('nodes that were replaced or moved are learned from any that is left', async (t) => {
  t.same(await learn([a, b, c], agreeing(a, b, d)), [a, b, d])
  t.same(await learn([a, b, c], agreeing(c, d, e)), [c, d, e])
  t.same(await learn([a, b, c], agreeing(a, b, node('c', 'new'))), [a, b, node('c', 'new')])
})

await t.test(
  'a node stays listed while it is down, frozen, still running or not yet approved',
  async (t) => {
    const all = agreeing(a, b, c)
    t.same(await learn([a, b, c], all.slice(1)), [a, b, c])
    t.same(await learn([a, b, c], [{ ...a, says: [], isFrozen: true }, ...all.slice(1)]), [a, b, c])
    t.same(await learn([a, b, c, d], [...all, { ...d, says: [a, b, c] }]), [a, b, c, d])
    const listed = [a, b, c, { ...d, joined: true } as const]
    t.same(await learn(listed, all, 'abc'), listed)
    t.same(await learn(listed, all), [a, b, c], 'but not once it has come and gone')
  },
)

await t.test('one lying node adds, moves and drops no node', async (t) => {
  const known = [a, b, c]
  const lying = (...says: ClusterNode[]): Server => ({ ...a, says })
  const elsewhere = node('b', 'other')
  const cases: Readonly<Record<string, readonly Server[]>> = {
    'it says that the silent ones have left': [lying(a)],
    'it names a node that was never approved': [lying(a, e), ...agreeing(e)],
    'it answers for an approved node itself': [lying(a, d), { ...d, id: 'a', says: [a, d] }],
    'it answers for a silent node itself': [
      lying(a, elsewhere),
      { ...elsewhere, id: 'a', says: [a, b] },
    ],
    'it names the node of a drill': [lying(a, d), { ...d, says: [d], incarnation: 'drill' }],
    'it names a removed node': [lying(a, d), { ...d, says: known }],
    'it moves a node that answers': [
      lying(a, elsewhere),
      { ...b, says: known },
      ...agreeing(elsewhere),
    ],
  }
  for (const [name, servers] of Object.entries(cases))
    t.same(await learn(known, servers, 'abcd'), known, name)
  const honest = agreeing(a, b, c, d).slice(1)
  t.same(await learn(known, [lying(...known), ...honest]), [...known, d], 'nor does it hide one')
})
