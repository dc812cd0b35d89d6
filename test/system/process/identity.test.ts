// @slow
/** Disks that went back, and folders that were copied: what operators do at night, with real processes. */
import { spawn } from 'node:child_process'
import { cp, rm } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { inspectSurvivor } from '../../../src/server/start/index.js'
import { readPeerDisks } from '../../../src/server/storage/index.js'

const folderOf = (nodes: ProcessCluster, id: string): string =>
  path.dirname(nodes.cluster.node(id).config)

/** The disks of these nodes as they are now; resolves to what puts them back, once the nodes are stopped. */
async function imagesOf(
  nodes: ProcessCluster,
  ids: readonly string[],
): Promise<() => Promise<void>> {
  const places = ids.map((id) => ({
    data: path.join(folderOf(nodes, id), 'data'),
    image: path.join(nodes.directory, 'images', id),
  }))
  await Promise.all(ids.map((id) => nodes.cluster.node(id).stop()))
  for (const { data, image } of places) await cp(data, image, { recursive: true })
  await startAll(nodes, ids)
  return async () => {
    for (const { data, image } of places) {
      await rm(data, { recursive: true })
      await cp(image, data, { recursive: true })
    }
  }
}

async function startAll(nodes: ProcessCluster, ids: readonly string[]): Promise<void> {
  for (const id of ids) nodes.cluster.node(id).start()
  await Promise.all(ids.map((id) => nodes.cluster.node(id).ready()))
}

const killAll = (nodes: ProcessCluster, ids: readonly string[]) =>
  Promise.all(ids.map((id) => nodes.cluster.node(id).kill()))

/** Returns the term that the node has logged last. */
function termOf(nodes: ProcessCluster, id: string): number {
  const lines = nodes.cluster
    .node(id)
    .log()
    .matchAll(/"term":(\d+).*"msg":"leadership"/g)
  return Number([...lines].at(-1)?.[1] ?? 0)
}

async function metricsOf(nodes: ProcessCluster, id: string): Promise<string> {
  const status = nodes.cluster.file.nodes.find((node) => node.id === id)?.status ?? ''
  return (await fetch(`http://${status}/metrics`)).text()
}

await t.test('two of three nodes on older disks lose nothing that the third has', async (t) => {
  const nodes = await ProcessCluster.open()
  t.teardown(() => nodes.close())
  const back = ['node-2', 'node-3']
  const putBack = await imagesOf(nodes, back)
  await nodes.carry('Acknowledged', { '/prod/kept': 1 })
  await nodes.settled()
  await killAll(nodes, back)
  await putBack()
  await startAll(nodes, back)
  t.match(await nodes.client.get('/prod/kept'), { value: { content: { value: 1 } } })

  for (const round of ['whoever is asked', 'after all who noticed it were started again']) {
    for (const id of ['node-1', 'node-2']) {
      const seen = await nodes.until(
        'both to be known',
        () => metricsOf(nodes, id),
        (text) => back.every((peer) => text.includes(`member_set_back{peer="${peer}"} 1`)),
      )
      t.ok(seen, round)
    }
    await nodes.cluster.node('node-1').stop()
    await startAll(nodes, ['node-1'])
  }
})

await t.test('the last copy of what a majority has lost is kept for a person', async (t) => {
  const nodes = await ProcessCluster.open()
  t.teardown(() => nodes.close())
  const back = ['node-2', 'node-3']
  const putBack = await imagesOf(nodes, back)
  const auditLog = async () => (await nodes.client.status(nodes.client.addresses[0])).auditLog
  await nodes.settled()
  const sizeBefore = (await auditLog())?.size ?? 0
  await nodes.carry('Acknowledged', { '/prod/kept': 1 })
  // By the signatures of the others node-1 will know that its history was the first one.
  await nodes.until('a checkpoint', auditLog, (log) => (log?.certifiedSize ?? 0) > sizeBefore)
  const [{ appliedIndex } = { appliedIndex: 0 }] = await nodes.settled()
  await nodes.until(
    'node-1 to note what the others hold',
    () => readPeerDisks(path.join(folderOf(nodes, 'node-1'), 'data')),
    (disks) => disks.filter(({ lastIndex }) => lastIndex >= appliedIndex).length === 2,
    120_000,
  )
  await killAll(nodes, ['node-1', ...back])
  await putBack()
  await startAll(nodes, back)
  // A busy machine holds extra elections. With a later term than the majority's, node-1 would win the next one, and the
  // other two would stop instead of it.
  while (termOf(nodes, await nodes.leader()) <= termOf(nodes, 'node-1')) {
    await nodes.countersign('transfer')
  }
  await t.rejects(nodes.client.get('/prod/kept'), { code: 'UNKNOWN_PATH' })
  await nodes.carry('Other', { '/prod/other': 1 })

  const last = nodes.cluster.node('node-1')
  const startLast = (): (() => string) => {
    const before = last.log().length
    last.start()
    return () => last.log().slice(before)
  }
  const said = startLast()
  const ended = last.exited()
  // It shows at the latest when the next tree is certified.
  for (let n = 0; last.isRunning; n += 1) await nodes.carry('More', { '/prod/other': n + 2 })
  t.match(await ended, { code: 9 })
  // The audit log or Raft may notice it first.
  t.match(said(), /Set back to an older disk: .*This node may have the only copy/)
  for (const start of ['the next', 'each']) {
    const saidAgain = startLast()
    t.match(await last.exited(), { code: 9 }, `${start} start waits for a person`)
    t.match(saidAgain(), /DIVERGED.*Set back to an older disk/)
  }
  const { machine } = await inspectSurvivor(last.config)
  t.match(machine.reads.get('/prod/kept'), { content: { value: 1 } }, 'and can be restored from')
})

await t.test('a copied node stops, and the original does not notice more than that', async (t) => {
  const nodes = await ProcessCluster.open()
  t.teardown(() => nodes.close())
  const original = nodes.cluster.node('node-1')
  const copy = path.join(nodes.directory, 'copy')
  await original.stop()
  await cp(folderOf(nodes, 'node-1'), copy, { recursive: true })
  await startAll(nodes, ['node-1'])
  const before = original.log().length

  const [host = ''] = loopbackHosts(1)
  const elsewhere = {
    COUNTERSIGN_LISTEN_PEER: `${host}:7100`,
    COUNTERSIGN_LISTEN_CLIENT: `${host}:7200`,
    COUNTERSIGN_LISTEN_STATUS: `${host}:7300`,
  }
  for (const [where, environment] of Object.entries({ elsewhere, 'on the same ports': {} })) {
    const child = spawn(process.execPath, [programPath, 'node', '--config', `${copy}/node.json`], {
      env: { ...process.env, ...environment },
    })
    t.teardown(() => child.kill('SIGKILL'))
    let said = ''
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (part: Buffer) => (said += part.toString()))
    }
    const code = await new Promise((resolve) => child.once('close', resolve))
    t.equal(code, 4, where)
    t.match(said, /NODE_COPIED/, where)
  }
  t.ok(original.isRunning)
  t.match(original.log().slice(before), /NODE_COPIED/, 'it says that there is a copy')
  t.notMatch(original.log().slice(before), 'took over')
  t.match(await metricsOf(nodes, 'node-1'), /node_copied\{peer="node-1"\} 1/)
  await nodes.carry('Still', { '/prod/works': 1 })
})
