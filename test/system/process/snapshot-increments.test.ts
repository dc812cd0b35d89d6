// @slow
/** Real nodes with a state that is large enough for increments: killed, rebuilt and repaired. */
import { randomBytes } from 'node:crypto'
import { readdir, rm } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { ProcessCluster, sameDigest } from '../../../cluster/testing/harness/process-cluster.js'

const stage = await ProcessCluster.open({
  environment: { COUNTERSIGN_RAFT_SNAPSHOT_ENTRIES: '8', COUNTERSIGN_RAFT_KEPT_ENTRIES: '0' },
})
t.teardown(() => stage.close())
const node = stage.cluster.node('node-3')
const inData = (...names: string[]): string =>
  path.join(path.dirname(node.config), 'data', ...names)
const filesOf = async (kind: string): Promise<string[]> =>
  (await readdir(inData('snapshots'))).filter((name) => name.endsWith(kind)).sort()

let changes = 0
async function changeUntilIncrements(count: number, valueBytes = 1): Promise<void> {
  while ((await filesOf('.increment')).length < count) {
    if ((changes += 1) > 60) throw new Error('no increment is written')
    const values = [1, 2, 3, 4, 5, 6].map(
      (n) => [`/prod/v${changes}/${n}`, randomBytes(valueBytes).join(' ')] as const,
    )
    await stage.carry('Grow', Object.fromEntries(values))
  }
}

async function restartAfter(damage?: () => Promise<void>): Promise<boolean> {
  await node.kill()
  await damage?.()
  node.start()
  await node.ready(120_000)
  return sameDigest(await stage.settled())
}

await t.test('the state is rebuilt from a chain that spans a kill', async (t) => {
  await changeUntilIncrements(1, 25_000)
  t.ok(await restartAfter())
  await changeUntilIncrements(3)
  t.ok(await restartAfter(() => rm(inData('state'), { recursive: true })))
})

await t.test('a lost increment is repaired from the chain of a peer', async (t) => {
  await changeUntilIncrements(2)
  const [lost = ''] = await filesOf('.increment')
  t.ok(await restartAfter(() => rm(inData('snapshots', lost))))
  t.ok(((await filesOf('.snapshot')).at(-1) ?? '') > lost, 'a later whole file has arrived')
})

await t.test('a backup begins with the chain of a node that has removed old leaves', async (t) => {
  const tlog = `http://${stage.cluster.file.nodes[2]?.status ?? ''}/tlog`
  const certified = async (): Promise<number> =>
    Number((await (await fetch(`${tlog}/checkpoint`)).text()).split('\n')[1])
  const more = (): Promise<string> => stage.carry('More', { '/prod/more': (changes += 1) })
  while ((await certified()) < 260) await more()
  await stage.carry('Remove old leaves', { '/sys/cluster/auditFrom': 256 })
  for (const { status } of stage.cluster.file.nodes) {
    const firstLeaves = `http://${status}/tlog/tile/entries/000`
    while ((await fetch(firstLeaves, { method: 'HEAD' })).ok) await more()
  }
  const newest = Number.parseInt((await filesOf('.increment')).at(-1) ?? '')
  t.ok((await filesOf('.snapshot')).every((name) => Number.parseInt(name) < newest))

  const folder = path.join(stage.directory, 'backup')
  t.match(await stage.countersign('backup', folder, '--timeout=2m'), { ok: true })
  await more()
  t.match(await stage.countersign('backup', folder, '--timeout=2m'), { ok: true }, 'it goes on')
  t.match(await stage.countersign('backup', 'verify', folder), {
    ok: true,
    result: { older: { index: Number }, changesByState: { ACTIVE: changes + 1 } },
  })
})
