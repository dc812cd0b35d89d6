// @slow
/** What the terminal says of a real `exec` whose program dies, and of replicas whose requests fail in a stage. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { programPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { composeReport, sign } from '../../../src/client/api/index.js'

const cluster = await ProcessCluster.open()
t.teardown(() => cluster.close())
const { client, directory } = cluster

async function typed(...words: readonly string[]): Promise<string> {
  const { stdout, stderr } = await runProgram([...words, '--dir', directory])
  return stdout + stderr
}

await cluster.carry('First', { '/prod/shop/A': 'old', '/prod/cart/A': 'old' })

await t.test('a replica whose program has died stays failing, with its reason', async (t) => {
  const words = ['exec', '/prod/cart/', '--service=cart', '--replica=cart-1', '--as=alice']
  const program = ['--', 'sh', '-c', 'read line; exit 3']
  const child = spawn(process.execPath, [programPath, ...words, `--dir=${directory}`, ...program], {
    cwd: directory,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  const ended = once(child, 'close')
  t.teardown(async () => {
    child.stdin.end()
    await ended
  })
  const until = (state: string) =>
    cluster.until(
      `cart-1 to be ${state}`,
      () => client.getService({ name: 'cart' }).catch(() => undefined),
      (found) => found?.value.units[0]?.state === state,
      120_000,
    )
  await until('healthy')
  const previewed = () => typed('preview', '--set=/prod/cart/A=new', '--as=alice')
  await cluster.until('a forecast', previewed, (text) =>
    text.includes('Watched: cart has no health check, so only crashes would be noticed.'),
  )
  child.stdin.end()
  await ended
  t.equal((await until('died'))?.value.health, 'failing')
  t.match(await typed('status'), /cart-1 died .*the program ended with exit code 3/)
})

await t.test('a stage shows both groups, and its rollback quotes their counts', async (t) => {
  const rule = {
    id: 'shop',
    paths: ['/prod/shop/**'],
    need: [{ count: 2, group: 'operators' }],
    bake: { for: '15m', overlap: 'allow', reports: { from: ['operators'] } },
    rollback: {
      plan: 'inverse',
      by: [
        { count: 1, group: 'operators' },
        { count: 2, group: 'detectors' },
      ],
    },
  }
  await cluster.carry('Rules', { '/sys/policies/shop': { format: 1, rules: [rule] } })
  const signer = await cluster.signerOf('alice')
  const { clusterId } = cluster.cluster.file
  const head = { clusterId, person: 'alice', keyId: signer.keyId, source: 'ab'.repeat(16) }
  let { revision } = await client.get('/prod/shop/A')
  let isBroken = false
  const counts = { total: 0, errors: 0 }
  const reporting = setInterval(() => {
    counts.total += 10
    if (isBroken) counts.errors += 5
    const units = ['first', 'other'].map((host) => ({
      unit: host,
      labels: [{ name: 'host', value: host }],
      reads: ['/prod/shop/'],
      readMode: { kind: 'library', service: 'shop', hasIdentity: false } as const,
      revision,
      requests: { total: counts.total, errors: host === 'first' ? counts.errors : 0 },
    }))
    const report = composeReport({ ...head, at: Date.now(), everyMs: 10_000, units })
    // The next report makes up for one that fails.
    client.report({ envelope: sign(report, signer).envelope }).catch(() => undefined)
  }, 1000)
  t.teardown(() => clearInterval(reporting))

  const stages = ['--stage=host=first:10m', '--stage=100%:15m']
  const proposed = await cluster.countersign(
    'propose',
    '--set=/prod/shop/A=new',
    '--title=New',
    '--as=alice',
    ...stages,
  )
  if (!proposed.ok) throw new Error(proposed.error.message)
  const id = String(proposed.result['changeId'])
  const until = (what: string, read: () => Promise<boolean>) =>
    cluster.until(what, read, Boolean, 180_000)
  await until(
    'traffic',
    async () => (await client.getChange(id)).value.forecast?.services[0]?.noticedMs !== undefined,
  )
  t.match(
    await typed('show', id),
    /Watched: shop has \d+ requests a second, so the first stage would/,
  )
  for (const who of ['bob', 'carol']) await cluster.countersign('approve', id, `--as=${who}`)
  revision = (await client.getChange(id)).revision

  await until('both groups', async () => {
    const [adoption] = (await client.adoption({ changeIds: [id] })).value
    return adoption?.requests?.[0]?.finding === 'no-harm'
  })
  const groups =
    /waiting +its replicas have applied it[^]*requests +shop: [^]*with the change +\d+ +0 \(0 %\).*\n +without it +\d+/
  t.match(await typed('show', id), groups)
  t.match(await typed('status'), groups)

  isBroken = true
  await until(
    'the rollback',
    async () => (await client.getChange(id)).value.state === 'ROLLED_BACK',
  )
  const quoted = /with the change, \d+ of \d+ requests failed .*; without it, 0 of \d+/
  t.match(await typed('show', id), new RegExp(`cause +${quoted.source}`))
  t.match(await typed('incident', 'show', id), quoted)
})
