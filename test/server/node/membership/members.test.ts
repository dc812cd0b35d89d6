import t from 'tap'
import { Members } from '../../../../src/server/node/membership/members.js'
import { configurationOf } from '../../../../src/core/raft/index.js'

const member = (id: string, incarnation = '11'.repeat(16)) => ({
  id,
  address: `${id}:7100`,
  incarnation,
})
const genesisNode = (id: string) => ({ ...member(id), nodeKey: 'key', roles: [] })

/** The members as node-1 sees them; what it sees is the test's. */
function setup(ids: readonly string[]) {
  const harness = {
    nodes: ids,
    removed: [] as readonly string[],
    departed: [] as readonly ReturnType<typeof member>[],
    inForce: configurationOf(ids),
    isLost: false,
  }
  const members = new Members({
    nodeId: 'node-1',
    known: ids.map((id) => member(id)),
    addresses: {},
    membership: () =>
      ({
        nodes: harness.nodes.map((id) => genesisNode(id)) as never,
        removed: harness.removed,
        departed: harness.departed,
      }) as never,
    configuration: () => harness.inForce,
    isLost: () => harness.isLost,
  })
  const knownIds = (): readonly string[] => members.known().members.map(({ id }) => id)
  return { harness, members, knownIds }
}

await t.test('a member that hears no leader for long lets anybody in, and joins nothing', (t) => {
  const { harness, members } = setup(['node-1', 'node-2'])
  t.match(members.known(), { anyone: false, joins: false, ownAddress: 'node-1:7100' })
  harness.isLost = true
  t.match(members.known(), { anyone: true, joins: false })
  harness.removed = ['node-1']
  t.match(members.known(), { anyone: false, joins: false }, 'not one that was removed')
  t.end()
})

await t.test(
  'a voter that is given up is no removed one before the configuration is rid of it',
  (t) => {
    const { harness, members } = setup(['node-1', 'node-2'])
    harness.removed = ['node-1']
    harness.nodes = ['node-2']
    t.equal(members.isRemoved, false, 'its vote is needed until the newcomers have caught up')
    harness.inForce = configurationOf(['node-2'])
    t.equal(members.isRemoved, true)
    t.end()
  },
)

await t.test('a node that is not in the state yet joins, and lets anybody in', (t) => {
  const { harness, members } = setup(['node-1', 'node-2'])
  harness.nodes = ['node-2']
  harness.inForce = configurationOf(['node-2'])
  t.match(members.known(), { anyone: true, joins: true })
  t.end()
})

await t.test('who was introduced stays known until the state names it, or its end', (t) => {
  const { harness, members, knownIds } = setup(['node-1', 'node-2'])
  members.introduced(member('node-8'))
  members.introduced(member('node-9'))
  t.same(knownIds(), ['node-2', 'node-8', 'node-9'])
  t.equal(members.addressOf('node-8'), 'node-8:7100')
  harness.removed = ['node-9']
  t.same(knownIds(), ['node-2', 'node-8'])
  harness.nodes = ['node-1', 'node-8']
  harness.inForce = configurationOf(['node-1', 'node-8'])
  t.same(knownIds(), ['node-8'])
  harness.nodes = ['node-1']
  harness.inForce = configurationOf(['node-1'])
  t.same(knownIds(), [], 'the state has the last word from then on')
  t.end()
})

await t.test('an introduction gives a known node no other name or life', (t) => {
  const { members } = setup(['node-1', 'node-2'])
  members.introduced(member('node-2', '99'.repeat(16)))
  t.match(members.known().members, [member('node-2')])
  t.end()
})

await t.test('more strangers than a cluster has nodes are not kept', (t) => {
  const { members, knownIds } = setup(['node-1', 'node-2'])
  for (let at = 10; at < 100; at += 1) members.introduced(member(`node-${at}`))
  t.equal(knownIds().length, 1 + 16)
  t.end()
})

await t.test(
  'a voter that the state has given up is found while it counts, after a start too',
  (t) => {
    const { harness, knownIds, members } = setup(['node-1', 'node-2'])
    harness.removed = ['node-7']
    harness.departed = [member('node-7')]
    t.same(knownIds(), ['node-2'])
    harness.inForce = configurationOf(['node-1', 'node-7'])
    t.same(knownIds(), ['node-2', 'node-7'])
    t.same(members.known().removed, [], 'its streams are no streams of a removed node yet')
    t.end()
  },
)
