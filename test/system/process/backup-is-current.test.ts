// @slow
/** A backup does not rest on the first node, and can still be begun when the cluster has removed old leaves. */
import { cp, rm, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { localHost, reservePort } from '../../../cluster/testing/harness/ports.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { openConfig } from '../../../src/client/library/index.js'
import { openSnapshotStore, systemDisk } from '../../../src/server/storage/index.js'

const patient = ['--timeout', '60s']

async function verified(backup: string): Promise<unknown> {
  return JSON.parse((await runProgram(['backup', 'verify', backup, '--json'])).stdout)
}

await t.test('it has all that a majority has, or it fails', async (t) => {
  const stage = await ProcessCluster.open()
  t.teardown(() => stage.close())
  const backup = path.join(t.testdir(), 'backup')
  const [first, second, third] = stage.cluster.file.nodes
  await stage.carry('Before', { '/prod/a': 1 })
  t.match(await stage.countersign('backup', backup, ...patient), { ok: true })
  for (const name of ['', 'log', 'log/checkpoint']) {
    t.equal((await stat(path.join(backup, name))).mode & 0o077, 0, `only the owner reads /${name}`)
  }

  const cutOff = stage.cluster.node('node-1')
  await cutOff.stop()
  const unused = async (): Promise<string> => `${localHost}:${await reservePort()}`
  cutOff.start({
    COUNTERSIGN_LISTEN_PEER: await unused(),
    COUNTERSIGN_PEERS: `node-2=${await unused()},node-3=${await unused()}`,
  })
  await stage.until(
    'the node that is cut off',
    () =>
      fetch(`http://${first?.status ?? ''}/tlog/checkpoint`).then(
        ({ ok }) => ok,
        () => false,
      ),
    (isServing) => isServing,
  )
  const { status: own = '' } = first ?? {}
  const rest = ['--address', second?.client ?? '', '--address', third?.client ?? '', ...patient]
  const proposed = await stage.countersign(
    'propose',
    '--as',
    'alice',
    '--set',
    '/prod/b=2',
    '--title',
    'After',
    '--yes',
    ...rest,
  )
  t.match(proposed, { ok: true })
  for (const time of ['with the first node cut off', 'and when that node is behind the backup']) {
    t.match(await stage.countersign('backup', backup, ...patient), { ok: true }, time)
    t.match(await verified(backup), { result: { changesByState: { ACTIVE: 1, OPEN: 1 } } })
  }
  const stale = await stage.countersign(
    'backup',
    `${backup}-stale`,
    '--from',
    `http://${own}/tlog`,
    ...patient,
  )
  t.match(stale, { ok: true }, 'who names a source gets what it has')

  await stage.cluster.node('node-2').stop()
  await stage.cluster.node('node-3').stop()
  const alone = await stage.countersign('backup', `${backup}-alone`, '--timeout', '3s')
  t.match(
    alone,
    { ok: false, error: { code: /^(NO_QUORUM|UNREACHABLE)$/ } },
    'one node is not enough',
  )
})

await t.test('after old leaves were removed, services start and backups begin', async (t) => {
  const environment = { COUNTERSIGN_RAFT_SNAPSHOT_ENTRIES: '40' }
  const stage = await ProcessCluster.open({ nodes: 1, environment })
  t.teardown(() => stage.close())
  const folder = t.testdir()
  const early = path.join(folder, 'early')
  const late = path.join(folder, 'late')
  const tlog = `http://${stage.cluster.file.nodes[0]?.status ?? ''}/tlog`
  await stage.carry('Set once', { '/prod/shop/currency': 'EUR' })
  t.match(await stage.countersign('backup', early, ...patient), { ok: true })
  t.equal((await fetch(`${tlog}/snapshot/latest`)).status, 404, 'nobody needs a snapshot yet')
  let changes = 0
  const more = (): Promise<string> => stage.carry('More', { '/prod/other': (changes += 1) })
  const certified = async (): Promise<number> =>
    Number((await (await fetch(`${tlog}/checkpoint`)).text()).split('\n')[1])
  while ((await certified()) < 270) await more()
  await stage.carry('Remove old leaves', { '/sys/cluster/auditFrom': 260 })
  while ((await fetch(`${tlog}/tile/entries/000`, { method: 'HEAD' })).ok) await more()

  const config = await openConfig({
    cluster: stage.directory,
    prefix: '/prod/shop/',
    startWithinMs: 60_000,
  })
  t.equal(config.get('currency'), 'EUR')
  await config.close()

  t.match(await stage.countersign('backup', early, ...patient), {
    error: { code: 'UNKNOWN_TILE', details: { next: /new one/ } },
  })
  t.match(await verified(early), { ok: true }, 'the backup that fell behind stays as it was')
  t.match(await stage.countersign('backup', late, ...patient), { result: { entriesFrom: '256' } })
  await more()
  t.match(await stage.countersign('backup', late, ...patient), { ok: true })
  t.match(await verified(late), { ok: true, result: { older: { index: Number } } })

  const forged = path.join(folder, 'forged')
  await cp(late, forged, { recursive: true })
  await forgeCurrency(path.join(forged, 'log', 'snapshots'), stage.cluster.file.clusterId)
  t.match(await verified(forged), { error: { code: 'REPLAY_DIFFERS', message: /not the state/ } })
  await writeFile(path.join(forged, 'log', 'receipt.json'), '{}')
  t.match(await verified(forged), { error: { code: 'REPLAY_DIFFERS', message: /no receipt/ } })

  await stage.cluster.stop()
  const from = ['--backup', late]
  const node = `node-2=${tlog.slice('http://'.length, tlog.lastIndexOf(':'))}`
  t.match(
    await stage.countersign('restore', 'prepare', ...from, '--node', node, '--reason', 'Fire'),
    { ok: true },
  )
  const document = path.join(stage.directory, 'restore.json')
  for (const person of ['alice', 'bob']) {
    t.match(
      await stage.countersign('restore', 'sign', document, '--as', person, '--yes', ...from),
      { ok: true },
    )
  }
  t.match(await stage.countersign('restore', 'finish', ...from), { ok: true })
})

/** Writes the snapshot again with another value, as a dishonest node would serve it. */
async function forgeCurrency(directory: string, clusterId: string): Promise<void> {
  const open = () => openSnapshotStore({ files: systemDisk.files, directory, clusterId })
  const { snapshots } = await open()
  const info = snapshots.latest()
  if (info === null) throw new Error('The backup has no snapshot.')
  const records: (readonly [string, Uint8Array])[] = []
  for await (const portion of snapshots.records(info.index)) records.push(...portion)
  await rm(directory, { recursive: true })
  async function* forged(): AsyncGenerator<readonly [string, Uint8Array]> {
    for (const [key, value] of await Promise.resolve(records)) {
      const text = Buffer.from(value).toString()
      yield [
        key,
        key === 'entry//prod/shop/currency' ? Buffer.from(text.replace('EUR', 'USD')) : value,
      ]
    }
  }
  await (await open()).snapshots.save(info, forged())
}
