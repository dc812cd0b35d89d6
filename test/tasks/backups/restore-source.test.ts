// @integration
/** What the signer of a restore verifies before signing. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { stateOldCluster } from '../../../src/core/approval/index.js'
import {
  readRestoreFile,
  unsigned,
  writeRestoreFile,
} from '../../../src/tasks/backups/restore-file.js'
import { replaySurvivor } from '../../../src/tasks/backups/verify-source.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { planned } from '../../support/state-machine/restores.js'
import { minute } from '../../support/state-machine/harness.js'
import { run } from '../../cli/terminal.js'

function harnessWith(limit: number): ReceiptHarness {
  const harness = new ReceiptHarness({}, 8)
  harness.tick(minute)
  harness.activated({ '/prod/limit': limit, '/prod/large': 'x'.repeat(20_000) })
  harness.tick(minute)
  return harness
}

await t.test('a survivor counts only if its audit log leads to its state', (t) => {
  const harness = harnessWith(5)
  const { leaves, machine, genesis, clusterId } = harness
  const survivor = { nodeId: 'node-1', leaves, machine }
  const cluster = { genesis, clusterId, restores: [] }
  t.doesNotThrow(() => replaySurvivor(survivor, cluster))
  const edited = { ...survivor, machine: harnessWith(5000).machine }
  t.throws(() => replaySurvivor(edited, cluster), { code: 'REPLAY_DIFFERS' })
  const pruned = { ...survivor, leaves: null }
  t.throws(() => replaySurvivor(pruned, cluster), { code: 'REPLAY_UNDECIDED' })
  harness.restore()
  const restored = { ...survivor, machine: harness.machine }
  t.throws(() => replaySurvivor(restored, cluster), /add "restores": \["[0-9a-f]{64}"\]/)
  t.doesNotThrow(() => replaySurvivor(restored, { ...cluster, restores: harness.restores }))
  t.end()
})

await t.test('a real restore is not signed unverified, unless the signer says so', async (t) => {
  const workingDirectory = t.testdir()
  const cs = (line: string) => run([...line.split(' '), '--dir', 'c'], { workingDirectory })
  await cs('init --example')
  const folder = path.join(workingDirectory, 'c')
  const clusterFile = path.join(folder, 'cluster.json')
  const cluster = JSON.parse(await readFile(clusterFile, 'utf8')) as { readonly clusterId: string }
  const file = path.join(folder, 'restore.json')
  const body = planned(harnessWith(5), stateOldCluster('Just a drill, honestly', 'silent'))
  await writeRestoreFile(file, unsigned({ ...body, clusterId: cluster.clusterId }))

  t.match(await cs('restore sign --as bob --yes'), { exit: 2, stderr: /Add --backup/ })
  t.same((await readRestoreFile(file)).signed.signatures, [])
  const { exit, stderr } = await cs('restore sign --as bob --yes --unverified')
  t.equal(exit, 0)
  t.match(stderr, /REAL, not a drill.*NOT VERIFIED/s)

  for (const field of ['at', 'logTime']) {
    const ahead = { ...body, clusterId: cluster.clusterId, [field]: Date.now() + 60 * minute }
    await writeRestoreFile(file, unsigned(ahead))
    t.match(await cs('restore sign --as bob --yes --unverified'), {
      exit: 2,
      stderr: /in the future/,
    })
  }

  await writeFile(clusterFile, JSON.stringify({ ...cluster, restores: [1] }))
  t.match(await cs('restore sign --as bob --yes'), { exit: 2, stderr: /"restores" in .* must be/ })
})

await t.test('a damaged survivor is refused with advice that needs no running node', async (t) => {
  const workingDirectory = t.testdir()
  const cs = (line: string) => run([...line.split(' '), '--dir', 'c'], { workingDirectory })
  const [lost = '', fresh = ''] = loopbackHosts(2)
  await cs(`init --example --node node-1=${lost}`)
  const snapshots = path.join(workingDirectory, 'c/nodes/node-1/data/snapshots')
  await mkdir(snapshots, { recursive: true })
  await writeFile(path.join(snapshots, '0000000000000002.increment'), 'torn')
  const { stderr } = await cs(
    `restore prepare --survivor c/nodes/node-1/node.json --node node-2=${fresh} --reason Fire`,
  )
  t.match(stderr, /STORE_DAMAGED: node-1 .*2\.increment.*another --survivor, or from a --backup/s)
  t.notMatch(stderr, 'other nodes')
})
