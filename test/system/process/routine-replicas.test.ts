// @slow
/** Uses and ends reach real replicas of each kind, half of them through an edge, while the detectors watch. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { openConfig } from '../../../src/client/library/index.js'
import { approvalOf, listed } from '../../support/choices.js'

const cluster = await ProcessCluster.open()
t.teardown(() => cluster.close())
const { client, directory } = cluster
const at = (name: string): string => path.join(directory, name)
const read = (name: string): string =>
  existsSync(at(name)) ? readFileSync(at(name), 'utf8').trim() : ''
const prefix = '/prod/shop/'
const mode = '/prod/shop/MODE'

function start(command: string, ...words: readonly string[]): void {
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
}

async function countersign(...words: readonly string[]): Promise<string> {
  const outcome = await cluster.countersign(...words)
  if (!outcome.ok) throw new Error(outcome.error.message)
  return String(outcome.result['changeId'])
}

async function approved(value: string, ...words: readonly string[]): Promise<string> {
  const id = await countersign(
    'propose',
    `--set=${mode}=${value}`,
    '--title=Try',
    '--as=alice',
    ...words,
  )
  for (const who of ['bob', 'carol']) await countersign('approve', id, `--as=${who}`)
  return id
}

const use = (value: string, ...words: readonly string[]): Promise<string> =>
  countersign('propose', `--set=${mode}=${value}`, '--as=bob', ...words)

const replicas = ['exec', 'agent', 'library'].flatMap((kind) => [`${kind}-1`, `${kind}-2`])

async function allRun(value: string): Promise<void> {
  await cluster.until(
    `all replicas to run ${value}`,
    () => Promise.resolve(replicas.map(read)),
    (all) => all.every((one) => one === value),
  )
  const { changeId } = (await client.get(mode)).value
  await cluster.until(
    'their reports',
    () => client.adoption({ changeIds: [changeId] }),
    ({ value: [found] }) =>
      found?.of === 'rollback' ? found.isComplete : found?.applied === replicas.length,
  )
}

const allow = (): Promise<string> =>
  cluster.carry('Allow', {
    '/sys/standing/mode': approvalOf(Date.now(), [listed(mode, 'plain', 'debug', 'bad')]),
  })

const stateOf = async (id: string): Promise<string> => (await client.getChange(id)).value.state

await cluster.carry('First', { [mode]: 'first' })
const rule = {
  id: 'shop',
  paths: [`${prefix}**`],
  need: [{ count: 2, group: 'operators' }],
  bake: { for: '15m', overlap: 'allow', reports: { from: ['operators'] } },
}
await cluster.carry('Watch', { '/sys/policies/shop': { format: 1, rules: [rule] } })
await allow()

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
const upstreams = { 1: cluster.cluster.file.nodes[0]?.client ?? '', 2: `${edgeHost}:7600` }
// Each replica writes its value into a file with its name, and is unhealthy if that begins with "bad".
for (const [number, address] of Object.entries(upstreams)) {
  const exec = `exec-${number}`
  const agent = `agent-${number}`
  const library = `library-${number}`
  const shared = ['--as=alice', `--address=${address}`]
  start(
    'exec',
    prefix,
    ...shared,
    `--unit=${exec}`,
    '--health=echo $MODE | grep -qv bad',
    '--start-timeout=3s',
    '--',
    'sh',
    '-c',
    `echo $MODE >${exec}; read line`,
  )
  const plan = {
    service: 'agent',
    files: [{ from: mode, to: agent }],
    reload: ['true'],
    health: ['grep', '-qv', 'bad', agent],
    startTimeout: '3s',
  }
  writeFileSync(at(`${agent}.json`), JSON.stringify(plan))
  start('agent', `${agent}.json`, ...shared, `--unit=${agent}`)
  const config = await openConfig({
    cluster: { addresses: [address], ca: read('ca.pem') },
    trust: { genesis: readFileSync(at('genesis.json')) },
    prefix,
    service: 'library',
    reader: { unit: library },
    report: { keyFile: at('people/alice.key.pem') },
    startWithinMs: 120_000,
    health() {
      if (read(library).includes('bad')) throw new Error('bad mode')
    },
  })
  t.teardown(() => config.close())
  const write = (): void => {
    writeFileSync(at(library), config.get('MODE', ''))
  }
  write()
  config.on('change', write)
}
await allRun('first')

await t.test('a choice reaches all units, and so does its end, which is no incident', async (t) => {
  await use('plain')
  await allRun('plain')
  await use('debug', '--for=1h')
  await allRun('debug')
  await use('debug', '--for=1s')
  await allRun('plain')
  t.same((await client.listIncidents()).value, [])
})

await t.test('the rollback of a rollout does not bring back a value that has ended', async (t) => {
  const temporary = await use('debug', '--for=1h')
  await allRun('debug')
  const rollout = await approved('new', '--stage=10%:1h', '--stage=100%:1h')
  await cluster.until(
    'the first stage',
    () => Promise.resolve(replicas.map(read)),
    (all) => all.includes('new'),
  )
  await countersign('withdraw', temporary, '--as=bob')
  t.ok(replicas.map(read).includes('debug'))
  await countersign('rollback', rollout, '--as=bob')
  await allRun('plain')
})

await t.test('detectors roll back a harmful use, which suspends the approval', async (t) => {
  await allow()
  const harmful = await use('bad')
  await cluster.until(
    'the rollback',
    () => stateOf(harmful),
    (state) => state === 'ROLLED_BACK',
  )
  await allRun('plain')
  await t.rejects(use('bad'), /suspended/)
})

await t.test('a use that cures a failing rollout is not blamed', async (t) => {
  await allow()
  // Otherwise the detectors would race with the person.
  await cluster.carry('By hand', { '/sys/cluster/automation': 'off' })
  const failing = await approved('bad-too', '--stage=10%:1h', '--stage=100%:1h')
  const blamed = async () => (await client.listIncidents()).value.map(({ changeId }) => changeId)
  await cluster.until('the blame', blamed, (ids) => ids.includes(failing))
  const cure = await use('plain')
  await allRun('plain')
  t.notOk((await blamed()).includes(cure))
})
