// @slow
/** Clusters that are lost and made again, by the commands that docs/operating/backup.md names, some of them killed. */
import { spawn } from 'node:child_process'
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { launch } from '../../../src/tasks/provisioning/launcher/launch.js'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { programPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { ProcessCluster, type Outcome } from '../../../cluster/testing/harness/process-cluster.js'
import {
  readRestoreFile,
  unsigned,
  writeRestoreFile,
} from '../../../src/tasks/backups/restore-file.js'
import { connect } from '../../../src/client/api/index.js'
import { CacheFile } from '../../../src/client/library/cache-file.js'
import { onlyThorough } from '../../support/thorough.js'

/** A second cluster on the material of the first one. */
async function restored(
  t: Test,
  stage: ProcessCluster,
  source: readonly string[],
  found: object = {},
) {
  const { directory } = stage
  const say = (...words: readonly string[]) => stage.countersign(...words)
  const hosts = loopbackHosts(3)
  const nodes = hosts.flatMap((host, n) => ['--node', `new-${n + 1}=${host}`])
  const prepared = await say('restore', 'prepare', ...source, ...nodes, '--reason', 'Fire')
  t.match(prepared, { ok: true, result: found })
  const { body } = await readRestoreFile(path.join(directory, 'restore.json'))
  const swapped = path.join(directory, 'swapped.json')
  await writeRestoreFile(swapped, unsigned({ ...body, post: 'ab'.repeat(32) }))
  const refused = await say('restore', 'sign', swapped, '--as', 'alice')
  t.match(refused, { error: { code: 'CONTENT_MISMATCH' } }, 'nobody signs another state')
  t.match(await say('restore', 'sign', '--as', 'alice'), { ok: true })
  const early = await say('restore', 'finish', ...source)
  t.match(early, { ok: false, error: { code: 'NOT_APPROVED' } }, 'nobody restores alone')
  t.match(await say('restore', 'sign', '--as', 'bob'), { ok: true })
  for (const afterMs of [300, 900]) {
    const argv = ['restore', 'finish', ...source, '--dir', directory]
    const child = spawn(process.execPath, [programPath, ...argv], { stdio: 'ignore' })
    const ended = new Promise((resolve) => child.once('exit', resolve))
    await delay(afterMs)
    child.kill('SIGKILL')
    await ended
  }
  const finished = await say('restore', 'finish', ...source)
  t.match(
    finished,
    { ok: true, result: { epoch: 1, signers: ['alice', 'bob'] } },
    JSON.stringify(finished),
  )
  t.same(await say('restore', 'finish', ...source), finished, 'also when it had done its work')
  const cluster = await launch({ directory })
  t.teardown(() => cluster.stop())
  return cluster
}

const resultOf = (outcome: Outcome) => (outcome.ok ? outcome.result : outcome.error)

await t.test('from a backup: everything up to it, and nothing of the time after', async (t) => {
  const stage = await ProcessCluster.open()
  t.teardown(() => stage.close())
  const backup = path.join(t.testdir(), 'backup')
  const kept = await stage.carry('Kept', { '/prod/kept': 'x'.repeat(20_000), '/prod/both': 1 })
  t.match(await stage.countersign('backup', backup), { ok: true })
  const asked = ['--node', `new-1=${loopbackHosts(1)[0] ?? ''}`, '--reason', 'Fire']
  t.match(await stage.countersign('restore', 'prepare', '--backup', backup, ...asked), {
    ok: false,
    error: { code: 'OLD_CLUSTER_ANSWERS', message: /node-1 at .*node-2 at .*node-3 at / },
  })
  await stage.carry('Lost', { '/prod/lost': 1, '/prod/both': 2 })
  const { revision: seen } = await stage.client.get('/prod/lost')
  await Promise.all(stage.cluster.nodes.map((node) => node.kill()))

  const cache = path.join(stage.directory, 'cache', 'shop')
  await new CacheFile(cache, ['/prod/'], { service: [], unit: [] }).write({
    revision: seen,
    confirmedAt: 0,
    values: [['/prod/both', { value: 2, revision: seen }]],
  })
  const lostValues = [{ path: '/prod/both', held: 2, restored: 1 }, { path: '/prod/kept' }]
  const cluster = await restored(t, stage, ['--backup', backup], { lostValues })
  const client = connect({
    addresses: cluster.file.nodes.map((node) => node.client),
    ca: cluster.file.ca,
  })
  t.teardown(() => client.close())
  t.match(await client.get('/prod/both'), { value: { content: { value: 1 } } })
  await t.rejects(client.get('/prod/lost'), { code: 'UNKNOWN_PATH' })

  const proven = await stage.countersign('get', '/prod/both', '--proven')
  t.match(resultOf(proven), { entry: { path: '/prod/both' } }, 'people have signed what stood')
  for await (const event of client.watch({ prefix: '/prod/', afterRevision: seen })) {
    if (event.kind === 'started') continue
    t.match(event, { kind: 'snapshot', reason: { code: 'COMPACTED' } }, 'who saw it looks again')
    break
  }

  const set = ['--set', '/prod/both=3', '--title', 'After the fire']
  const proposed = await stage.countersign('propose', '--as', 'alice', ...set)
  const changeId = String(resultOf(proposed)['changeId' as never])
  for (const by of ['bob', 'carol']) {
    t.match(await stage.countersign('approve', changeId, '--as', by), { ok: true })
  }
  const genesis = path.join(stage.directory, 'genesis.json')
  for (const id of [changeId, kept]) {
    const receipt = path.join(t.testdirName, `${id}.json`)
    t.match(await stage.countersign('receipt', id, '--out', receipt), { ok: true })
    const verify = ['audit', 'verify', receipt, '--genesis', genesis]
    const unnamed = await runProgram(verify)
    t.equal(unnamed.code, 10, 'genesis alone cannot tell whether the signers had been revoked')
    const addition = /--restore [0-9a-f]{64}/.exec(unnamed.stderr)?.[0].split(' ') ?? []
    const verified = await runProgram([...verify, ...addition])
    t.equal(verified.code, 0, verified.stderr)
    t.match(verified.stdout, /epoch\/1, restored by alice, bob/)
  }
  t.match(await stage.countersign('audit', 'replay'), { ok: true }, 'the folder names its restore')
  const trust = ['--genesis', genesis, '--restore', path.join(stage.directory, 'restore.json')]
  const policy = await runProgram(['audit', 'policy', ...trust])
  t.match(policy.stdout, /witness new-1 .*\/epoch\/1\/node\/new-1/, 'for those who follow the log')
  t.match(
    await stage.countersign('backup', backup, '--as=bob', '--max-age=1h'),
    { ok: true },
    'into the same folder',
  )
  t.match(await stage.countersign('status'), {
    result: { verdict: { lastBackup: { by: 'bob', isVerified: true } } },
  })
  t.match(await stage.countersign('backup', 'verify', backup), {
    ok: true,
    result: { nodes: ['new-1', 'new-2', 'new-3'], epoch: { signers: ['alice', 'bob'] } },
  })

  const majority = stage.cluster.nodes.slice(0, 2)
  for (const node of majority) node.start()
  const ends = await Promise.all(majority.map((node) => node.exited()))
  t.match(ends, [{ code: 4 }, { code: 4 }], 'an old majority that comes back ends by itself')
  const config = stage.cluster.file.nodes[0]?.config ?? ''
  const other = ['--survivor', config, '--node', 'other-1=127.0.0.1', '--reason', 'Again']
  const second = await stage.countersign('restore', 'prepare', ...other)
  t.match(second, { error: { code: 'EPOCH_ENDED' } }, 'no other cluster is made of it')
  const again = await runProgram(['node', '--config', config])
  t.match(again.stderr, /EPOCH_ENDED.*now runs on new-1 at /, 'and says where the cluster is')
})

await t.test('from the one node that survives: all that it had', onlyThorough, async (t) => {
  const stage = await ProcessCluster.open()
  t.teardown(() => stage.close())
  await stage.carry('Before', { '/prod/a': 1 })
  await stage.settled()
  await Promise.all(stage.cluster.nodes.map((node) => node.kill()))
  const [survivor, ...others] = stage.cluster.file.nodes.toReversed()
  for (const lost of others) {
    await rm(path.join(path.dirname(lost.config), 'data'), { recursive: true })
  }
  const config = survivor?.config ?? ''
  const cluster = await restored(t, stage, ['--survivor', config])
  const client = connect({
    addresses: cluster.file.nodes.map((node) => node.client),
    ca: cluster.file.ca,
  })
  t.teardown(() => client.close())
  t.match(await client.get('/prod/a'), { value: { content: { value: 1 } } })
  const again = await runProgram(['node', '--config', config])
  t.not(again.code, 0)
  t.match(again.stderr, 'EPOCH_ENDED', 'the old one does not come back by itself')
})
