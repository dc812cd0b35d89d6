// @slow
/** A node whose log is damaged: real stores, real streams, three nodes in this process. */
import { readdir, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { pino } from 'pino'
import { loopbackHosts } from '../../../../cluster/testing/harness/loopback.js'
import { exampleGenesisPlan, examplePeople } from '../../../../src/tasks/provisioning/genesis.js'
import {
  createCluster,
  genesisKey,
  type CreatedCluster,
} from '../../../../src/tasks/provisioning/cluster-folder.js'
import { loadNodeConfig } from '../../../../src/server/node/config/index.js'
import { logIndex } from '../../../../src/core/raft/index.js'
import { composeNode, type RunningNode } from '../../../../src/server/start/compose.js'
import { generateSigner } from '../../../../src/core/signing/key-file.js'
import { openStores, type OpenOptions } from '../../../../src/server/storage/index.js'

const log = pino({ level: process.env['TEST_LOG'] ?? 'silent' })

async function found(directory: string): Promise<CreatedCluster> {
  const peopleKeys = new Map(examplePeople.map(({ id }) => [id, generateSigner()]))
  const keys = examplePeople.flatMap(({ id, uses }) => {
    const signer = peopleKeys.get(id)
    return signer === undefined ? [] : [genesisKey(id, signer, uses)]
  })
  return createCluster({
    directory,
    places: loopbackHosts(3).map((host, at) => ({
      id: `node-${at + 1}`,
      host,
      peerPort: 7100,
      clientPort: 7200,
      statusPort: 7300,
    })),
    alsoNames: [],
    elsewhere: new Map(),
    founding: exampleGenesisPlan(keys),
    peopleKeys,
    wallMs: Date.now(),
    progress: () => undefined,
  })
}

async function start(folder: string, stop = new AbortController()): Promise<RunningNode> {
  const config = await loadNodeConfig({ file: path.join(folder, 'node.json') })
  return composeNode({
    logLinesLost: () => 0,
    config,
    log: log.child({ node: config.nodeId }),
    failed: (thrown) => {
      throw thrown
    },
    stop: stop.signal,
  })
}

async function statusUrl(folder: string): Promise<string> {
  const { listen } = await loadNodeConfig({ file: path.join(folder, 'node.json') })
  return `http://${listen.status}`
}

async function ask(url: string): Promise<{ status: number; body: Record<string, unknown> } | null> {
  try {
    const response = await fetch(url)
    return { status: response.status, body: (await response.json()) as Record<string, unknown> }
  } catch {
    return null
  }
}

/** Asks until the answer fits; the test's own time limit ends a wait in vain. */
async function until(url: string, fits: (body: Record<string, unknown>) => boolean): Promise<void> {
  for (;;) {
    const answer = await ask(url)
    if (answer !== null && fits(answer.body)) return
    await new Promise((next) => setTimeout(next, 20))
  }
}

async function loseRaftStore(data: string): Promise<void> {
  for (const name of await readdir(path.join(data, 'raft'))) await rm(path.join(data, 'raft', name))
}

/** As a leader that stops before it has sent its last entry. */
async function appendUnsent(directory: string, identity: OpenOptions['identity']): Promise<void> {
  const { recovered, ...stores } = await openStores({ directory, identity })
  const last = recovered.entries.at(-1)!
  await stores.logStore.write({
    install: null,
    purgeTo: null,
    hardState: null,
    truncateAfter: null,
    entries: [
      { ...last, index: logIndex(last.index + 1), kind: 'noop', payload: new Uint8Array() },
    ],
  })
  for (const store of Object.values(stores)) await store.close()
}

type Damage = (data: string, identity: OpenOptions['identity']) => Promise<void>

const damages: Readonly<Record<string, Damage>> = {
  'the whole Raft store is gone': loseRaftStore,
  'it is gone with an entry that no other node has': async (data, identity) => {
    await appendUnsent(data, identity)
    await loseRaftStore(data)
  },
  'the list of its files is rotten': (data) =>
    writeFile(path.join(data, 'raft', 'CURRENT'), 'MANIFEST-999999\n'),
}

for (const [name, damage] of Object.entries(damages)) {
  await t.test(`${name}: it says so, fetches what it lacks, and serves`, async (t) => {
    const { nodes, genesis, clusterId } = await found(path.join(t.testdir({}), 'cluster'))
    const folders = nodes.map(({ folder }) => folder)
    const last = folders[2] ?? ''
    const before = await Promise.all(folders.map((folder) => start(folder)))
    const url = await statusUrl(last)
    // Ready is not enough: a follower is that before the first entry, and an empty log needs no repair.
    await until(`${url}/status`, ({ indexes }) => {
      const { durable, applied } = indexes as { durable: number; applied: number }
      return durable > 0 && applied > 0
    })
    await Promise.all(before.map((node) => node.stop()))

    const { id: nodeId, incarnation } = genesis.nodes[2]!
    await damage(path.join(last, 'data'), { clusterId, nodeId, incarnation })
    const stop = new AbortController()
    const inVain = start(last, stop)
    await until(`${url}/status`, ({ missing }) => missing !== null && missing !== undefined)
    stop.abort()
    await t.rejects(inVain, { code: 'CANCELLED' }, 'nobody helps, and it can be stopped')

    const repairing = start(last)
    await until(`${url}/status`, ({ state }) => state === 'repairing')
    const told = await ask(`${url}/status`)
    t.match(told?.body, { node: { id: 'node-3', ready: false }, damages: [{ file: /raft/ }] })
    t.match(await ask(`${url}/readyz`), { status: 503, body: { error: { code: 'NODE_STARTING' } } })

    const others = await Promise.all(folders.slice(0, 2).map((folder) => start(folder)))
    const repaired = await repairing
    await until(`${url}/readyz`, ({ ready }) => ready === true)
    t.match((await ask(`${url}/status`))?.body, { node: { ready: true } })
    // Not in a teardown: the folder would be gone before, under nodes that still write.
    await Promise.all([...others, repaired].map((node) => node.stop()))
  })
}
