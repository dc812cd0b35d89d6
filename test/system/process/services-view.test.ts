// @slow
/** Three real replicas under `exec`, one of them behind an edge, are shown with the values that their programs have. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import type { ServiceDetail } from '../../../src/domain/queries/index.js'

const cluster = await ProcessCluster.open()
t.teardown(() => cluster.close())
const { client, directory } = cluster
const at = (name: string): string => path.join(directory, name)
const read = (name: string): string =>
  existsSync(at(name)) ? readFileSync(at(name), 'utf8').trim() : ''

function start(command: string, ...words: readonly string[]): () => Promise<unknown> {
  const child = spawn(
    process.execPath,
    [programPath, command, `--dir=${directory}`, '--timeout=2m', ...words],
    {
      cwd: directory,
      stdio: ['pipe', 'ignore', 'ignore'],
    },
  )
  const ended = once(child, 'close')
  t.teardown(async () => {
    child.stdin.end()
    child.kill('SIGKILL')
    await ended
  })
  return () => {
    child.kill('SIGTERM')
    return ended
  }
}

async function countersign(...words: readonly string[]): Promise<string> {
  const outcome = await cluster.countersign(...words)
  if (!outcome.ok) throw new Error(outcome.error.message)
  return String(outcome.result['changeId'])
}

async function canary(replica: string, name: string): Promise<string> {
  const stages = [`--stage=host=${replica}:1h`, '--stage=100%:1h']
  const id = await countersign(
    'propose',
    `--set=/prod/shop/${name}=new`,
    `--title=${name}`,
    '--as=alice',
    ...stages,
  )
  for (const who of ['bob', 'carol']) await countersign('approve', id, `--as=${who}`)
  return id
}

const replicas = ['shop-1', 'shop-2', 'shop-3']

/** Waits until the programs have these values, and the view has this health and these titles for them. */
async function shown(values: string, health: string, titles: string): Promise<ServiceDetail> {
  await cluster.until(
    values,
    () => Promise.resolve(replicas.map(read).join()),
    (text) => text === values,
  )
  const { value } = await cluster.until(
    `the view to show ${titles}`,
    () => client.getService({ name: 'shop' }),
    ({ value: found }) =>
      found.health === health &&
      Object.keys(found.cells[0]?.states ?? {}).length === 1 &&
      found.units.map(({ runs }) => runs?.title).join() === titles,
  )
  return value
}

await cluster.carry('First', { '/prod/shop/A': 'old', '/prod/shop/B': 'old' })
const rule = {
  id: 'shop',
  paths: ['/prod/shop/**'],
  need: [{ count: 2, group: 'operators' }],
  bake: { for: '15m', overlap: 'allow' },
}
await cluster.carry('Describe', {
  '/sys/policies/shop': { format: 1, rules: [rule] },
  '/sys/services/shop': { name: 'shop', reads: rule.paths, calls: [] },
})
const edgeHost = loopbackHosts(1).join()
await countersign('edge', 'certificate', edgeHost, `--out=${at('edge')}`)
start(
  'edge',
  '--data=edge',
  `--http=${edgeHost}:7500`,
  `--grpc=${edgeHost}:7600`,
  '--certificate=edge.pem',
  '--certificate-key=edge.key.pem',
)
for (const replica of replicas) {
  const edge = replica === 'shop-2' ? [`--address=${edgeHost}:7600`] : []
  const program = ['sh', '-c', `echo $A $B >${replica}; read line`]
  start(
    'exec',
    '/prod/shop/',
    '--as=alice',
    `--unit=${replica}`,
    `--label=host=${replica}`,
    ...edge,
    '--',
    ...program,
  )
}

await t.test('two rollouts make three configurations, and their rollbacks one', async (t) => {
  await shown('old old,old old,old old', 'healthy', 'First,First,First')
  const a = await canary('shop-1', 'A')
  const b = await canary('shop-2', 'B')
  const { cells } = await shown('new old,old new,old old', 'updating', 'A,B,First')
  const running = [
    { changeId: b, without: [a], units: 1 },
    { changeId: a, units: 1 },
    { title: 'First', units: 1 },
  ]
  t.hasStrict(cells[0], { running, rollouts: [{ changeId: a }, { changeId: b }] })
  t.has(await cluster.countersign('services'), {
    result: { services: [{ name: 'shop', cells: [{ running }] }] },
  })
  for (const { id, status } of cluster.cluster.file.nodes) {
    await cluster.until(
      `${id} to show them over HTTP`,
      async () =>
        (await (await fetch(`http://${status}/service?name=shop`)).json()) as ServiceDetail,
      (found) => found.cells[0]?.running.length === 3,
    )
  }
  for (const id of [a, b]) await countersign('rollback', id, '--as=bob')
  await cluster.until(
    'one group',
    () => client.getService({ name: 'shop' }),
    ({ value }) => value.cells[0]?.running.length === 1,
  )
  const after = await shown('old old,old old,old old', 'healthy', 'B,B,B')
  t.hasStrict(after.cells[0]?.running, [{ changeId: b, of: 'rollback', units: 3, isLatest: true }])
})

await t.test('a change that the replicas hold back is not shown as running', async (t) => {
  const held = await cluster.carry('Null', { '/prod/shop/A': null })
  await cluster.carry('Later', { '/prod/shop/B': 'later' })
  const { cells } = await shown('old later,old later,old later', 'degraded', 'Later,Later,Later')
  t.hasStrict(cells[0]?.running, [{ without: [held], units: 3, isLatest: false }])
})

await t.test('a wrong name is refused with the right one', async (t) => {
  const error = { code: 'UNKNOWN_SERVICE', message: 'There is no service shap. Did you mean shop?' }
  t.has(await cluster.countersign('services', 'shap'), { error })
})

await t.test('an edited file is shown until a restart or a change replaces it', async (t) => {
  await cluster.carry('Web', { '/prod/web/page': 'first' })
  writeFileSync(at('web.yaml'), 'service: web\nfiles: [{from: /prod/web/page, to: page}]')
  const agent = ['web.yaml', '--as=alice', '--unit=web-1', `--address=${edgeHost}:7600`]
  const until = (health: string, content: string) =>
    cluster.until(
      `web to be ${health} with ${content}`,
      () => client.getService({ name: 'web' }).catch(() => undefined),
      (found) => found?.value.health === health && read('page') === content,
    )
  const stop = start('agent', ...agent)
  await until('healthy', 'first')
  writeFileSync(at('page'), 'by hand')
  t.hasStrict((await until('drifted', 'by hand'))?.value.units, [
    { unit: 'web-1', state: 'drifted', runs: { title: 'Web', isDrifted: true } },
  ])
  await stop()
  start('agent', ...agent)
  await until('healthy', 'first')
  writeFileSync(at('page'), 'kept')
  await until('drifted', 'kept')
  await cluster.carry('Keep the edit', { '/prod/web/page': 'kept' })
  await until('healthy', 'kept')
})
