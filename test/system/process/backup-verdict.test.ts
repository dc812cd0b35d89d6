// @slow
/** What `status` says of the backups of a real cluster. */
import { appendFile, readdir, rm } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import type { ClusterVerdict } from '../../../src/domain/cluster-health/index.js'
import { lockBackup } from '../../../src/tasks/backups/index.js'

const stage = await ProcessCluster.open()
t.teardown(() => stage.close())
const { directory, cluster } = stage
const root = path.dirname(directory)
const backUp = (name: string, ...words: string[]) =>
  stage.countersign('backup', path.join(root, name), ...words)
const status = (...words: string[]) => runProgram(['status', '--dir', directory, ...words])
const getAtLast = (route: string) =>
  fetch(`http://${cluster.file.nodes.at(-1)?.status ?? ''}${route}`)
const verdictAtLast = (holds: (text: string) => boolean): Promise<unknown> =>
  stage.until(
    'the verdict',
    () =>
      getAtLast('/status')
        .then(async (answer) => ((await answer.json()) as { verdict: ClusterVerdict }).verdict)
        .catch(() => null),
    (verdict) =>
      verdict !== null && verdict.state !== 'unavailable' && holds(JSON.stringify(verdict)),
  )
await stage.carry('One', { '/prod/a': 'x'.repeat(100_000) })

await t.test('a backup by hand shows if it is made with a key', async (t) => {
  t.match(await backUp('a'), { result: { recordedBy: 0 } })
  t.match((await status()).stdout, 'last backup: none reported')
  t.match(await backUp('a', '--as=bob'), { result: { isVerified: false } })
  t.match((await status()).stdout, /last backup: .* ago by bob, only copied/)
})

await t.test('a schedule needs a key, a sensible age and the nodes as its source', async (t) => {
  for (const words of [
    ['--max-age=1h'],
    ['--as=bob', '--max-age=36d'],
    ['--as=bob', '--max-age=1h', '--from=http://127.0.0.1:1/tlog'],
  ])
    t.match(await backUp('a', ...words), { error: { code: 'USAGE' } }, words.join(' '))
})

await t.test(
  'a stopped schedule shows after restarts, also at a node that has lost its record',
  async (t) => {
    t.match(await backUp('a', '--as=bob', '--max-age=1s'), { result: { isVerified: true } })
    await Promise.all(cluster.nodes.map((node) => node.kill()))
    await rm(path.join(directory, 'nodes/node-3/data/backups.json'), { force: true })
    for (const node of cluster.nodes) node.start()
    await verdictAtLast((text) => text.includes('backup-overdue'))
    t.match(await status('--check'), {
      code: 1,
      stdout: /The last verified backup by bob is .* old/,
    })
    t.equal((await status()).code, 0)
    const metrics = await (await getAtLast('/metrics')).text()
    t.match(metrics, 'countersign_backup_overdue{by="bob"} 1')
    t.match(metrics, /countersign_backup_age_seconds\{by="bob"\} [1-9]/)
    await backUp('a', '--as=bob', '--max-age=1h')
    t.match(await verdictAtLast((text) => !text.includes('backup-overdue')), {
      lastBackup: { by: 'bob', isVerified: true },
    })
  },
)

await t.test('a run that overlaps another does not count as a failure', async (t) => {
  const lock = await lockBackup(path.join(root, 'a'))
  t.match(await backUp('a', '--as=bob', '--max-age=1h'), {
    error: { code: 'STORE_LOCKED', message: 'still running' },
  })
  await lock.close()
  t.notMatch((await status()).stdout, 'failed')
})

await t.test('a damaged backup shows at once, and a new folder cures it', async (t) => {
  const parts = path.join(root, 'a/log/parts')
  for (const name of await readdir(parts)) await appendFile(path.join(parts, name), 'x')
  t.match(await backUp('a'), { ok: true }, 'only a replay reads old values again')
  t.match(await backUp('a', '--as=bob', '--max-age=1h'), { ok: false })
  t.match((await status()).stdout, /last backup by bob has failed.*\n.*failed with [A-Z]/)
  await backUp('a/ca.pem/below', '--as=bob', '--max-age=1h')
  t.match((await status()).stdout, 'failed with ENOTDIR')
  await backUp('b', '--as=bob', '--max-age=1h')
  t.notMatch((await status()).stdout, 'failed')
})

await t.test('a schedule that loses its read access shows, and can be ended', async (t) => {
  await stage.carry('Restrict', {
    '/sys/readers/bank': { paths: ['/prod/bank/**'], people: ['carol'], groups: [] },
  })
  await stage.settled()
  t.match(await backUp('b', '--as=bob', '--max-age=1h'), { error: { code: 'NOT_A_READER' } })
  t.match((await status()).stdout, 'failed with NOT_A_READER')
  t.match(await backUp('b', '--as=carol', '--max-age=1h'), { ok: true })
  await backUp('b', '--as=bob', '--max-age=off')
  t.notMatch((await status()).stdout, /\bbob\b/)
})
