// @integration
/** Two processes with the certificate, the id and the incarnation of one node. */
import t, { type Test } from 'tap'
import { OwnRun } from '../../../../src/server/node/transport/one-identity.js'
import { createPeers, type PeersOptions } from '../../../../src/server/node/transport/index.js'
import { at, freshHost, group, heartbeat, Recorder, startPeers } from './nodes.js'

const aged = (ms: number): Pick<PeersOptions, 'process'> => ({ process: new OwnRun(() => ms) })

/** On another machine, with what was copied. */
const copyOf = (options: PeersOptions, ageMs: number): PeersOptions => ({
  ...options,
  ...aged(ageMs),
  listen: `${freshHost()}:7100`,
})

await t.test(
  'the younger of the two is told to stop, and the other is not disturbed',
  async (t) => {
    const [own, peer] = await group(2)
    if (own === undefined || peer === undefined) throw new Error('two nodes')
    const listener = await startPeers(t, { ...peer, ...aged(50_000) })
    const original = await startPeers(t, { ...own, ...aged(60_000) })
    await original.seen.until(() => original.seen.count('connected node-2') === 1)

    const copy = await startPeers(t, copyOf(own, 10))
    await copy.seen.until(() => copy.seen.count('displaced NODE_COPIED') === 1)
    copy.peers.send('node-2', [heartbeat('node-1', 'node-2', 66)])
    original.peers.send('node-2', [heartbeat('node-1', 'node-2', 7)])
    await listener.seen.until(() => listener.seen.received.length > 0)
    t.match(listener.seen.received, [{ readToken: 7 }], 'nothing of the copy is heard')
    t.equal(copy.seen.count('connected node-2'), 0)
    t.equal(original.seen.count('disconnected node-2'), 0)
    t.equal(original.seen.count('copy of node-1'), 1, 'it hears of its copy')
    t.equal(listener.seen.count('copy of node-1'), 1)
  },
)

await t.test('the younger one goes too when it was there first', async (t) => {
  const [own, peer] = await group(2)
  if (own === undefined || peer === undefined) throw new Error('two nodes')
  await startPeers(t, peer)
  const copy = await startPeers(t, copyOf(own, 10))
  await copy.seen.until(() => copy.seen.count('connected node-2') === 1)
  const original = await startPeers(t, { ...own, ...aged(60_000) })
  await copy.seen.until(() => copy.seen.count('displaced NODE_COPIED') === 1)
  await original.seen.until(() => original.seen.count('connected node-2') === 1)
  t.equal(original.seen.count('displaced NODE_COPIED'), 0, 'the elder one stays')
})

await t.test('no copy is', async (t) => {
  const replaced = async (t: Test, leave: 'stops' | 'is being stopped') => {
    const [own, peer] = await group(2)
    if (own === undefined || peer === undefined) throw new Error('two nodes')
    const listener = await startPeers(t, peer)
    const before = await startPeers(t, { ...own, ...aged(60_000) })
    await before.seen.until(() => before.seen.count('connected node-2') === 1)
    if (leave === 'stops') await before.peers.stop()
    else before.peers.leave()
    const next = await startPeers(t, copyOf(own, 10))
    await next.seen.until(() => next.seen.count('connected node-2') === 1)
    for (const { seen } of [listener, before, next]) {
      t.equal(seen.count('copy of node-1'), 0)
      t.equal(seen.count('displaced NODE_COPIED'), 0)
    }
  }
  await t.test('the next process after a restart', (t) => replaced(t, 'stops'))
  await t.test('a new container, while the old one goes down', (t) =>
    replaced(t, 'is being stopped'),
  )
})

await t.test('alone in its cluster, a copy finds the node at the address of the two', async (t) => {
  const [own] = await group(1)
  if (own === undefined) throw new Error('one node')
  const known = {
    members: [],
    removed: [],
    joins: false,
    anyone: false,
    ownAddress: own.listen,
  }
  const original = createPeers({ ...own, ...aged(60_000) })
  t.teardown(() => original.stop())
  const seen = new Recorder()
  original.setMembers(known)
  await original.start(seen)
  for (const options of [copyOf(own, 10), { ...own, ...aged(10) }]) {
    const copy = createPeers(options)
    t.teardown(() => copy.stop())
    copy.setMembers(known)
    await t.rejects(copy.start(new Recorder()), { code: 'NODE_COPIED' }, 'before it opens a port')
  }
  t.equal(seen.count('copy of node-1'), 2)
  t.equal(at(seen.happened, 0), 'copy of node-1')
})
