// @slow
/**
 * Certificates on three running nodes. The CA is replaced by the steps of docs/operating/founding.md while
 * changes and reads continue. A node whose certificate has expired is repaired without a restart.
 */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { ProcessCluster, type Outcome } from '../../../cluster/testing/harness/process-cluster.js'
import { startServer } from '../../../cluster/testing/harness/server-process.js'
import { connect, readClusterDirectory } from '../../../src/client/api/index.js'
import { openConfig } from '../../../src/client/library/index.js'
import { authorityOf } from '../../../src/tasks/provisioning/authority.js'
import { identityOf } from '../../base/certificate-pairs.js'
import { isThorough } from '../../support/thorough.js'

function resultOf(outcome: Outcome): Readonly<Record<string, unknown>> {
  if (outcome.ok) return outcome.result
  throw new Error(`${outcome.error.code}: ${outcome.error.message}`)
}

const setting = '/prod/payments/timeout_ms'

await t.test('the CA is replaced, and nobody notices', async (t) => {
  const stage = await ProcessCluster.open()
  t.teardown(() => stage.close())
  const { directory } = stage
  const before = await readClusterDirectory(directory)
  const addresses = before.nodes.map(({ client }) => client)
  const processes = () => stage.cluster.nodes.map(({ pid }) => pid)
  const started = processes()

  // A service that has read its folder once, and a program that writes all the time.
  await stage.carry('first', { [setting]: 0 })
  const service = await openConfig({ cluster: directory, startWithinMs: 60_000 })
  t.teardown(() => service.close())
  let written = 0
  const stop = new AbortController()
  const writer = (async () => {
    while (!stop.signal.aborted) {
      await stage.carry(`write ${written + 1}`, { [setting]: written + 1 })
      written += 1
      // Nodes take seconds to look at their files: without a pause it would keep all cores busy meanwhile.
      await delay(100)
    }
  })()
  const writes = async (): Promise<void> => {
    const from = written
    await Promise.race([writer, until(() => written > from)])
  }

  await writes()
  const early = await stage.countersign('certificate', 'drop-ca')
  t.match(early, { ok: false, error: { code: 'INPUT_INVALID', message: /only one CA/ } })

  const made = resultOf(await stage.countersign('certificate', 'new-ca'))
  t.match(made['nodes'], [{ state: 'done' }, { state: 'done' }, { state: 'done' }])
  await writes()
  t.match(
    await stage.countersign('certificate', 'drop-ca'),
    { ok: false, error: { code: 'INPUT_INVALID', message: /certificate from the old CA/ } },
    'not before all are renewed',
  )

  const { renewed } = resultOf(await stage.countersign('certificate', 'renew'))
  t.match(renewed, [{ inUse: true }, { inUse: true }, { inUse: true }])
  await writes()

  const dropped = resultOf(await stage.countersign('certificate', 'drop-ca'))
  t.match(dropped['nodes'], [{ state: 'done' }, { state: 'done' }, { state: 'done' }])
  await writes()
  stop.abort()
  await writer
  t.ok(written >= 4, 'changes were made all the time')
  await until(() => service.get(setting) === written)

  const now = await readClusterDirectory(directory)
  t.not(now.ca, before.ca)
  const late = connect({ addresses, ca: before.ca })
  t.teardown(() => {
    late.close()
  })
  await t.rejects(late.get(setting), { code: 'CERTIFICATE_MISFIT' }, 'the old CA is gone')
  t.match(JSON.stringify(resultOf(await stage.countersign('get', setting))), String(written))
  t.same(processes(), started, 'no node was restarted')
})

await t.test('the old CA is not dropped while an edge needs it', async (t) => {
  const stage = await ProcessCluster.open()
  t.teardown(() => stage.close())
  const { directory } = stage
  const own = path.join(directory, 'edge')
  resultOf(await stage.countersign('edge', 'certificate', '127.0.0.1', '--out', own))
  const edge = await startServer([
    'edge',
    `--dir=${directory}`,
    '--http=127.0.0.1:0',
    '--grpc=127.0.0.1:0',
    `--certificate=${own}.pem`,
    `--certificate-key=${own}.key.pem`,
  ])
  t.teardown(() => edge.kill('SIGKILL'))
  const untilNamed = (isNamed: boolean) =>
    stage.until(
      `the edge is ${isNamed ? '' : 'not '}named`,
      () => Promise.all(stage.client.addresses.map((address) => stage.client.status(address))),
      (all) => JSON.stringify(all).includes('old-ca') === isNamed,
    )

  resultOf(await stage.countersign('certificate', 'new-ca'))
  resultOf(await stage.countersign('certificate', 'renew'))
  await untilNamed(true)
  t.match(await stage.countersign('certificate', 'drop-ca'), {
    ok: false,
    error: { code: 'INPUT_INVALID', message: /edge at .* still needs the old CA/ },
  })
  resultOf(await stage.countersign('certificate', 'renew', `${own}.pem`))
  await untilNamed(false)
  t.match(await stage.countersign('certificate', 'drop-ca'), { ok: true })
})

await t.test('a node whose certificate has ended is mended while it runs', async (t) => {
  const stage = await ProcessCluster.open()
  t.teardown(() => stage.close())
  const { directory } = stage
  const cluster = await readClusterDirectory(directory)
  const [first, , third] = cluster.nodes
  const authority = await authorityOf(cluster, path.join(directory, 'ca.key.pem'))
  for (const [id, days] of [
    ['node-2', 12],
    ['node-3', -1],
  ] as const) {
    const process = stage.cluster.node(id)
    await process.stop()
    const node = cluster.nodes.find((each) => each.id === id)
    const names = [(node?.client ?? '').split(':')[0] ?? '']
    const made = await identityOf(authority, Date.now(), { id, days, names })
    const folder = path.join(directory, 'nodes', id)
    await writeFile(path.join(folder, 'certificate.pem'), made.certificate)
    await writeFile(path.join(folder, 'certificate.key.pem'), made.key)
    process.start()
  }
  const linksOfFirst = async (): Promise<string> => {
    const answer = await fetch(`http://${first?.status ?? ''}/status`)
    const { certificates, peers } = (await answer.json()) as Readonly<Record<string, unknown>>
    return JSON.stringify({ certificates, peers })
  }

  await until(async () => /node-3 has expired\. Renew it/.test(await linksOfFirst()))
  // Both start at once, and either may be seen first.
  await until(async () => (await linksOfFirst()).includes('node-2 expires'))
  t.match(await linksOfFirst(), /node-2 expires in 1[12] days/, 'as a neighbour sees it')
  await t.rejects(
    stage.client.status(third?.client ?? ''),
    { code: 'CERTIFICATE_MISFIT', message: /node at .* has expired.*certificate renew/ },
    'a client says what to do',
  )
  const { renewed } = resultOf(await stage.countersign('certificate', 'renew', 'node-3', 'node-2'))
  t.match(renewed, [
    { node: 'node-3', inUse: true },
    { node: 'node-2', inUse: true },
  ])
  t.equal((await stage.client.status(third?.client ?? '')).nodeId, 'node-3')
  await until(async () => !(await linksOfFirst()).includes('expired'))
  // Over a stream that stands, a neighbour looks at the certificate once a minute.
  if (isThorough) await until(async () => !/expires in|expired/.test(await linksOfFirst()))
  const kept = path.join(directory, 'nodes', 'node-3', 'certificate.pem.old')
  t.match(await readFile(kept, 'utf8'), /BEGIN CERTIFICATE/, 'what was there is kept')
})

async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  const endAtMs = performance.now() + 120_000
  while (!(await holds())) {
    if (performance.now() > endAtMs) throw new Error('It does not come to that.')
    await delay(50)
  }
}
