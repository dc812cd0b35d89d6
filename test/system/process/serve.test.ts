// @slow
/** Real programs get flags and values from the local port of `exec` and of the file agent. */
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { invite } from '../../../cluster/testing/outages/debian/operators.js'
import { approve, run } from '../../../cluster/testing/outages/shop-cluster.js'
import { skipWithoutBubblewrap } from '../../support/bubblewrap.js'
import { startProgram, type StartedProgram } from '../../support/started-program.js'

/** It prints what it gets whenever that changes, and is healthy unless its flag is "bad". */
const shop = `
const { OFREP_ENDPOINT, OFREP_HEADERS, COUNTERSIGN_SERVE_URL, COUNTERSIGN_SERVE_TOKEN } = process.env
const ask = async (url, init) => (await fetch(url, init)).json()
const mode = async () => (await ask(OFREP_ENDPOINT + '/ofrep/v1/evaluate/flags/mode', { method: 'POST', headers: [OFREP_HEADERS.split('=')] })).value
if (process.argv[2] === 'check') process.exit((await mode()) === 'bad' ? 1 : 0)
console.log('started', process.env.POOL, Object.keys(process.env).filter((name) => /^flags/.test(name)).length)
for (let last; ; await new Promise((resolve) => setTimeout(resolve, 100))) {
  const { POOL, PASSWORD } = await ask(COUNTERSIGN_SERVE_URL + '/config/prod/shop/?tree', { headers: { authorization: 'Bearer ' + COUNTERSIGN_SERVE_TOKEN } })
  const line = ['has', await mode(), POOL, PASSWORD ?? 'closed'].join(' ')
  if (line !== last) console.log((last = line) + '.')
}`

const stage = await ProcessCluster.open()
t.teardown(() => stage.close())
const beside = (...names: readonly string[]): string => path.join(stage.directory, '..', ...names)
const cwd = beside('work')
mkdirSync(cwd)
writeFileSync(beside('work', 'shop.mjs'), shop)
writeFileSync(beside('password'), 'opened')
await invite(stage, 'shop', '/prod/shop/', beside('joined'))

const propose = (...words: readonly string[]) =>
  run(stage, 'propose', '--title=Set', '--as=alice', ...words)
const carry = async (...words: readonly string[]) => approve(stage, await propose(...words))
const mode = (value: string): string => `--set=/prod/shop/flags/mode=${value}`
await carry(
  mode('a'),
  '--set=/prod/shop/POOL=1',
  `--seal=/prod/shop/PASSWORD=${beside('password')}`,
)

const program = ['--serve=127.0.0.1:0', '--', process.execPath, 'shop.mjs']
const health = `--health=${process.execPath} shop.mjs check`
const joined = [`--dir=${beside('joined')}`, '--timeout=2m']

function start(owner: Test, ...words: readonly string[]): StartedProgram {
  const started = startProgram(owner, words, { cwd })
  // The program of a killed `exec` would run on.
  owner.teardown(async () => {
    started.child.kill('SIGTERM')
    await started.ended
  })
  return started
}

const startsOf = (replica: StartedProgram): readonly string[] =>
  replica.output().match(/^started .*/gm) ?? []

await t.test('a flag restarts nothing, and a variable only where that is wanted', async (t) => {
  const usual = start(t, 'exec', ...joined, '--replica=usual', ...program)
  const live = start(t, 'exec', ...joined, '--replica=live', '--on-change=none', ...program)
  const dev = start(
    t,
    'exec',
    '--dev',
    '--service=shop',
    '--as=alice',
    `--dir=${stage.directory}`,
    ...program,
  )
  const allHave = (text: string) =>
    Promise.all([
      usual.printed(`has ${text} opened.`),
      live.printed(`has ${text} opened.`),
      dev.printed(`has ${text} closed.`),
    ])
  await allHave('a 1')
  await carry(mode('b'))
  await allHave('b 1')
  await carry('--set=/prod/shop/POOL=2')
  await allHave('b 2')
  t.strictSame(startsOf(usual), ['started 1 0', 'started 2 0'])
  for (const replica of [live, dev]) t.strictSame(startsOf(replica), ['started 1 0'])
})

await t.test('a flag that does harm reaches one stage, and is rolled back', async (t) => {
  const rule = {
    id: 'prod',
    paths: ['/prod/**'],
    propose: { groups: ['operators'] },
    need: [{ count: 2, group: 'operators' }],
    bake: { for: '15m', overlap: 'allow', reports: { from: ['replicas'] } },
    rollback: {
      plan: 'inverse',
      by: [
        { count: 2, group: 'detectors' },
        { count: 1, group: 'operators' },
      ],
    },
  }
  const group = { name: 'replicas', purpose: 'Report', members: ['shop'] }
  await stage.carry('Replicas', { '/sys/groups/replicas': group })
  await stage.carry('Believe them', { '/sys/policies/prod': { format: 1, rules: [rule] } })
  const [canary, other] = ['yes', 'no'].map((label) =>
    start(
      t,
      'exec',
      ...joined,
      `--replica=canary-${label}`,
      `--label=canary=${label}`,
      health,
      ...program,
    ),
  ) as [StartedProgram, StartedProgram]
  await stage.until(
    'both replicas to be healthy',
    () => stage.client.getService({ name: 'shop' }),
    ({ value }) =>
      value.health === 'healthy' && [canary, other].every((one) => one.output().includes('has b')),
    120_000,
  )
  await carry(mode('bad'), '--stage=canary=yes:1h', '--stage=100%:15m')
  await canary.printed(/has bad[^]*has b 2[^]*healthy again/)
  t.notMatch(other.output(), 'has bad')
  t.equal(startsOf(canary).length + startsOf(other).length, 2)
})

await t.test('a trial has a port of its own', { skip: skipWithoutBubblewrap }, async (t) => {
  const replica = start(t, 'exec', ...joined, '--trial', '--start-timeout=15s', health, ...program)
  await replica.printed('has b 2')
  for (const [value, expected] of [
    ['c', 'passed'],
    ['bad', 'failed'],
  ] as const) {
    const changeId = String((await propose(mode(value)))['changeId'])
    const { value: change } = await stage.until(
      'the trial to end',
      () => stage.client.getChange(changeId),
      ({ value: { trials = [] } }) =>
        trials.some(({ results, isInterim }) => results.length > 0 && isInterim !== true),
      180_000,
    )
    t.match(change.trials, [{ state: expected }])
    await run(stage, 'withdraw', changeId, '--as=alice')
  }
  t.notMatch(replica.output(), /has (c|bad) /)
})

const listen = `${loopbackHosts(1).join()}:7600`
const serve = { listen, tokenFile: 'token', from: '/prod/shop/' }
writeFileSync(beside('work', 'sidecar.json'), JSON.stringify({ service: 'shop', serve }))

async function untilServed(name: string, expected: unknown): Promise<unknown> {
  const read = async (): Promise<unknown> => {
    const headers = { 'x-api-key': readFileSync(beside('work', 'token'), 'utf8') }
    const answer = await fetch(`http://${listen}/config/prod/shop/${name}`, { headers })
    return answer.ok ? answer.json() : answer.status
  }
  const attempt = () => read().catch(() => undefined)
  return stage.until(`${name} to be served`, attempt, (value) => value === expected, 120_000)
}

await t.test('a sidecar needs no files, and an init container makes its token', async (t) => {
  t.equal(await start(t, 'agent', 'sidecar.json', '--once', ...joined).ended, 0)
  t.equal(statSync(beside('work', 'token')).mode & 0o777, 0o600)
  const token = readFileSync(beside('work', 'token'), 'utf8')
  start(t, 'agent', 'sidecar.json', ...joined)
  await untilServed('PASSWORD', 'opened')
  await carry(mode('d'))
  await untilServed('flags/mode', 'd')
  t.equal(readFileSync(beside('work', 'token'), 'utf8'), token)
})

await t.test('a sidecar loses its only flag when that is rolled back', async (t) => {
  const only = { service: 'shop', serve: { ...serve, from: '/prod/shop/only/' } }
  writeFileSync(beside('work', 'only.json'), JSON.stringify(only))
  await start(t, 'agent', 'only.json', ...joined).printed('The port has no values')
  const changeId = await carry('--set=/prod/shop/only/flags/x=true')
  await untilServed('only/flags/x', true)
  await run(stage, 'rollback', changeId, '--as=bob')
  t.equal(await untilServed('only/flags/x', 404), 404)
})

await t.test('beside files, the port has what the service has loaded', async (t) => {
  const files = [
    { from: '/prod/shop/POOL', to: 'pool.txt' },
    { from: '/prod/shop/', to: 'shop.json', flags: false },
  ]
  const reload = ['sh', '-c', 'cat pool.txt >>reloads; ! grep -q 3 pool.txt']
  writeFileSync(
    beside('work', 'files.json'),
    JSON.stringify({ service: 'shop', serve, files, reload }),
  )
  const agent = start(t, 'agent', 'files.json', ...joined)
  await untilServed('POOL', 2)
  await carry(mode('e'))
  await untilServed('flags/mode', 'e')
  t.equal(readFileSync(beside('work', 'reloads'), 'utf8'), '2', 'a flag needs no reload')
  t.notMatch(readFileSync(beside('work', 'shop.json'), 'utf8'), 'flags', 'and is in no file')
  await carry('--set=/prod/shop/POOL=3')
  await agent.printed('RELOAD_FAILED')
  await carry(mode('f'))
  await untilServed('flags/mode', 'f')
  t.equal(await untilServed('POOL', 2), 2, 'it has rejected the 3')
})

await t.test('a plan says whether the file of a served prefix has the flags', async (t) => {
  const once = (more: object) => {
    const files = [{ from: '/prod/shop/', to: 'own.json', ...more }]
    writeFileSync(
      beside('work', 'own-plan.json'),
      JSON.stringify({ service: 'shop', serve, files }),
    )
    return start(t, 'agent', 'own-plan.json', '--once', ...joined)
  }
  const silent = once({})
  t.not(await silent.ended, 0)
  t.match(silent.output(), 'files[0].flags is missing')
  t.equal(await once({ flags: true }).ended, 0)
  t.match(JSON.parse(readFileSync(beside('work', 'own.json'), 'utf8')), { flags: { mode: 'f' } })
})

await t.test('both start while the cluster is down', async (t) => {
  await stage.cluster.stop()
  const soon = [`--dir=${beside('joined')}`, '--timeout=2s']
  start(t, 'agent', 'sidecar.json', ...joined)
  await start(t, 'exec', ...soon, ...program).printed('has b 2 opened.')
  t.equal(await untilServed('flags/mode', 'd'), 'd')
})

await t.test('a program that could never get its values is not started', async (t) => {
  for (const option of ['--on-change=none', '--serve=0.0.0.0:7600']) {
    const replica = start(
      t,
      'exec',
      ...joined.slice(0, 1),
      '--timeout=2s',
      option,
      '--',
      'touch',
      'ran',
    )
    t.not(await replica.ended, 0)
    t.match(replica.output(), /--serve/)
  }
  t.notOk(existsSync(beside('work', 'ran')))
})
