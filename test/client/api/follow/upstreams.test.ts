import { readFileSync, writeFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import path from 'node:path'
import { mock } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { computeClusterId } from '../../../../src/core/approval/index.js'
import type { RestoreDocument } from '../../../../src/core/audit/receipt/index.js'
import { Upstreams, type UpstreamOptions } from '../../../../src/client/api/follow/index.js'
import { followAgainMs } from '../../../../src/client/api/follow/limits.js'
import {
  readClusterDirectory,
  type ClusterFile,
  type ClusterNode,
  type CountersignClient,
} from '../../../../src/client/api/index.js'
import { digestOfMembers } from '../../../../src/wire/index.js'
import { a, agreeing, b, c, connectTo, d, e, node, type Server } from './servers.js'

const addressesOf = (...nodes: ClusterNode[]): string[] => nodes.map(({ client }) => client)
const restore = 'a'.repeat(64)

function reader(options: UpstreamOptions) {
  let connect = connectTo([])
  const upstreams = new Upstreams({ ca: '', connect: (how) => connect(how), ...options })
  const members: CountersignClient['mailbox']['members'] = async (address = '', how = {}) =>
    (await connect({ addresses: [address] })).mailbox.members(address, how)
  const client = { mailbox: { members } } as CountersignClient
  return {
    upstreams,
    /** One round, in which the reader chooses whom to ask. */
    async asksAmong(servers: readonly Server[]): Promise<void> {
      connect = connectTo(servers)
      await upstreams.refresh({ client, trust: {} })
    },
    /** Lets the reader ask each of its upstreams, and returns those that it has then. */
    async among(servers: readonly Server[]): Promise<string[]> {
      connect = connectTo(servers)
      for (const address of upstreams.addresses) {
        upstreams.watching(address)
        await upstreams.refresh({ client, trust: {} })
      }
      return [...upstreams.addresses].sort()
    },
  }
}

async function folderOf(t: Test) {
  const directory = t.testdir({ 'genesis.json': '{}', 'ca.pem': '' })
  const write = (fields: Partial<ClusterFile>): void => {
    const clusterId = computeClusterId(readFileSync(path.join(directory, 'genesis.json')))
    const file = { format: 1, clusterId, name: 'shop', ca: 'ca.pem', ...fields }
    writeFileSync(path.join(directory, 'cluster.json'), JSON.stringify(file))
  }
  write({ nodes: [a, b, c] })
  const files = [path.join(directory, 'cache', 'nodes.json')]
  return { write, files, folder: await readClusterDirectory(directory) }
}

await t.test('a reader follows replaced nodes, and its next start knows them', async (t) => {
  const { folder, files } = await folderOf(t)
  for (const given of [{ folder }, { addresses: addressesOf(a, b, c) }]) {
    const one = reader({ ...given, files })
    t.same(await one.among(agreeing(a, b, c)), addressesOf(a, b, c))
    t.same(await one.among(agreeing(b, c, d)), addressesOf(b, c, d))
    t.same(await one.among(agreeing(d, e)), addressesOf(d, e))
    t.same(reader({ ...given, files }).upstreams.addresses.slice(0, 2), addressesOf(d, e))
  }
  t.same(reader({ addresses: ['edge:1'], files }).upstreams.addresses, ['edge:1'])
})

await t.test('the last known node is asked when it ends the watch', async (t) => {
  const one = reader({ folder: (await folderOf(t)).folder })
  one.upstreams.watching(c.client)
  one.upstreams.watching(null)
  await one.asksAmong([{ ...c, says: [d, e] }, ...agreeing(d, e)])
  t.same(one.upstreams.addresses.slice(-2), addressesOf(d, e))
})

await t.test('the node on which a watch resumes is asked without the long pause', async (t) => {
  mock.timers.enable({ apis: ['setTimeout'] })
  syncBuiltinESMExports()
  const upstreams = new Upstreams({ ca: '', addresses: addressesOf(a, b, c) })
  t.teardown(() => {
    upstreams.stop()
    mock.timers.reset()
    syncBuiltinESMExports()
  })
  const asked: string[] = []
  const members: CountersignClient['mailbox']['members'] = (address = '') => {
    asked.push(address)
    return Promise.reject(new Error('silent'))
  }
  upstreams.watching(null)
  upstreams.start({ client: { mailbox: { members } } as CountersignClient, trust: {} })
  await setImmediate()
  upstreams.watching(c.client)
  mock.timers.tick(followAgainMs)
  await setImmediate()
  t.same(asked, addressesOf(a, c))
})

await t.test(
  'a node is not asked for the members while its watch names the known ones',
  async (t) => {
    const one = reader({ addresses: addressesOf(a, b, c) })
    const { upstreams } = one
    await one.among(agreeing(a, b, c))
    upstreams.watching(a.client)
    const asks = async (): Promise<boolean> => {
      let isAsked = false
      const members: CountersignClient['mailbox']['members'] = () => {
        isAsked = true
        return Promise.reject(new Error('silent'))
      }
      await upstreams.refresh({ client: { mailbox: { members } } as CountersignClient, trust: {} })
      return isAsked
    }
    upstreams.heard(digestOfMembers([c, a, b]))
    t.equal(await asks(), false)
    t.equal(await asks(), true, 'the watch has said nothing since')
    upstreams.heard(digestOfMembers([a, b, c, d]))
    t.equal(await asks(), true, 'a node has joined')
    upstreams.heard(digestOfMembers([a, b, { ...c, client: 'moved:7200' }]))
    t.equal(await asks(), true, 'a node has moved')
    upstreams.heard(digestOfMembers([a, b, c]))
    upstreams.watching(null)
    t.equal(await asks(), true, 'the watch has broken')
  },
)

await t.test('a proxy or a pinned address stays the only way', async (t) => {
  const servers = [...agreeing(a, b, c), { ...node('a', 'proxy'), says: [a, b, c] }]
  t.same(await reader({ addresses: ['proxy:7200'] }).among(servers), ['proxy:7200'])
  t.same(await reader({ addresses: [a.client], isPinned: true }).among(servers), [a.client])
  t.same(await reader({ addresses: [a.client] }).among(servers), addressesOf(a, b, c))
})

await t.test('one node neither keeps a reader nor leads it away', async (t) => {
  const addresses = addressesOf(a, b, c)
  const renaming = { ...a, says: [a, node('x', 'b'), node('y', 'c')] }
  t.same(await reader({ addresses }).among([renaming, ...agreeing(a, b, c).slice(1)]), addresses)
  t.same(await reader({ addresses }).among([{ ...a, says: [a] }]), addresses)
  const removed = { ...a, says: [a, b, c] }
  t.same(await reader({ addresses }).among([removed, ...agreeing(b, c, d)]), addressesOf(b, c, d))
})

await t.test('a changed folder adds to what was learned, and a restore replaces it', async (t) => {
  const { folder, write } = await folderOf(t)
  const one = reader({ folder })
  const { trust } = one.upstreams
  const isTrusted = () => trust?.accepts({ name: restore } as RestoreDocument)
  await one.among(agreeing(a, b, c, d))
  write({ nodes: [a, b, e] })
  t.same([await one.among([]), isTrusted()], [addressesOf(a, b, d, e), false])
  write({ nodes: [c], restores: [restore] })
  t.same([await one.among([]), isTrusted()], [addressesOf(c), true])
})

await t.test('the folder of a drill or another cluster, or a broken one, is ignored', async (t) => {
  const { folder, write } = await folderOf(t)
  const one = reader({ folder })
  const edits: readonly Partial<ClusterFile>[] = [
    { nodes: [d], restores: [`drill-${restore}`] },
    { nodes: [] },
    { nodes: [{ ...d, client: 'no port' }] },
    {},
  ]
  for (const edit of edits) {
    write(edit)
    t.same(await one.among([]), addressesOf(a, b, c), JSON.stringify(edit))
    t.match(one.upstreams.folderFault, folder.directory)
  }
  writeFileSync(path.join(folder.directory, 'genesis.json'), '[]')
  write({ nodes: [d] })
  t.same(await one.among([]), addressesOf(a, b, c))
})
