// @slow
/** In a private cluster with stages, replicas run proposed flags over their users, without any option for that. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { OpenFeature } from '@openfeature/server-sdk'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { invite } from '../../../cluster/testing/outages/debian/operators.js'
import { approve, run } from '../../../cluster/testing/outages/shop-cluster.js'
import { openConfig } from '../../../src/client/library/index.js'
import { CountersignProvider } from '../../../src/client/library/openfeature/index.js'
import { startProgram, type StartedProgram } from '../../support/started-program.js'

const stage = await ProcessCluster.open({
  initOptions: () => Promise.resolve(['--example', '--private', '--stages']),
  readAs: 'alice',
})
t.teardown(() => stage.close())
const beside = (...names: readonly string[]): string => path.join(stage.directory, '..', ...names)
mkdirSync(beside('work'))
for (const name of ['shop', 'cart', 'door']) {
  await invite(stage, name, `/prod/${name}/`, beside(name))
  const first = `--set=/prod/${name}/flags/blue=false`
  await approve(stage, await run(stage, 'propose', '--title=First', '--as=alice', first))
}

const users = Array.from({ length: 600 }, (_, at) => ({
  targetingKey: `customer-${at}`,
  country: at % 2 === 0 ? 'DE' : 'FR',
}))

async function visit(url: string, token: string): Promise<void> {
  for (const context of users) {
    const request = { method: 'POST', headers: { 'x-api-key': token } }
    const body = JSON.stringify({ context })
    await (await fetch(`${url}/ofrep/v1/evaluate/flags/blue`, { ...request, body })).text()
  }
}

function start(...words: readonly string[]): StartedProgram {
  const started = startProgram(t, words, { cwd: beside('work') })
  t.teardown(async () => {
    started.child.kill('SIGTERM')
    await started.ended
  })
  return started
}

async function propose(service: string, match: object): Promise<string> {
  const rules = [{ match, variant: 'on' }]
  const flag = JSON.stringify({ variants: { on: true, off: false }, otherwise: 'off', rules })
  const set = `--set=/prod/${service}/flags/blue=${flag}`
  return String((await run(stage, 'propose', '--title=Blue', '--as=alice', set))['changeId'])
}

/** Returns the line of `show`, once every node has the result. */
async function simulationOf(changeId: string): Promise<string> {
  for (const address of stage.cluster.file.nodes.map(({ client }) => client)) {
    const from = { local: true, address }
    await stage.until(
      'the simulation to end',
      () => stage.client.getChange(changeId, from),
      ({ value }) => value.simulations?.some(({ isRunning }) => isRunning !== true) === true,
      120_000,
    )
  }
  const { stdout } = await runProgram(['show', changeId, '--as=bob', `--dir=${stage.directory}`])
  return /^Simulation .*(\n .*)*/m.exec(stdout)?.[0].replace(/\s+/g, ' ') ?? stdout
}

await t.test(
  'under exec, a misspelt attribute is named, also after the leader has ended',
  async (t) => {
    const program = `console.log('port', process.env.OFREP_ENDPOINT, process.env.COUNTERSIGN_SERVE_TOKEN, '.'); setInterval(() => {}, 1000)`
    const words = ['exec', `--dir=${beside('shop')}`, '--timeout=2m', '--serve=127.0.0.1:0']
    const replica = start(...words, '--', process.execPath, '-e', program)
    const port = /^port (\S+) (\S+) \./m
    await replica.printed(port)
    const [, url = '', token = ''] = port.exec(replica.output()) ?? []
    await visit(url, token)
    const changeId = await propose('shop', { contry: 'DE' })
    const line = await simulationOf(changeId)
    // The noise is real here. It lifts a count of zero over the threshold once in 2,000 times, so a second flag may be needed.
    const again = line.includes('contry')
      ? line
      : await simulationOf(await propose('shop', { contry: 'FR' }))
    t.match(again, /^Simulation of blue in shop: .* Few or none have the attribute "contry"\./)
    t.notMatch(replica.output(), 'customer-')

    const leader = await stage.leader()
    await stage.cluster.node(leader).kill()
    stage.cluster.node(leader).start()
    await stage.cluster.node(leader).ready()
    t.equal(await simulationOf(changeId), line)
    t.match(
      await simulationOf(await propose('shop', { country: 'DE' })),
      /Rule 1 matches about [23]\d0/,
    )
  },
)

await t.test('with the library, a wrong case is named', async (t) => {
  const config = await openConfig({ cluster: beside('cart'), prefix: '/prod/cart/' })
  t.teardown(() => Promise.all([OpenFeature.close(), config.close()]))
  await OpenFeature.setProviderAndWait(new CountersignProvider(config))
  for (const user of users) await OpenFeature.getClient().getBooleanValue('blue', false, user)
  const line = await simulationOf(await propose('cart', { country: 'de' }))
  const again = line.includes('case')
    ? line
    : await simulationOf(await propose('cart', { country: 'fr' }))
  t.match(again, /It would match about [23]\d0 if case were ignored\./)
})

await t.test('the port of a file agent has a sample too', async (t) => {
  const listen = `${loopbackHosts(1).join()}:7600`
  const plan = { service: 'door', serve: { listen, tokenFile: 'token', from: '/prod/door/' } }
  writeFileSync(beside('work', 'door.json'), JSON.stringify(plan))
  start('agent', 'door.json', `--dir=${beside('door')}`, '--timeout=2m')
  const isReady = (): Promise<boolean> =>
    fetch(`http://${listen}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    )
  await stage.until('the port to have values', isReady, (ok) => ok, 120_000)
  await visit(`http://${listen}`, readFileSync(beside('work', 'token'), 'utf8'))
  t.match(
    await simulationOf(await propose('door', { country: 'FR' })),
    /About [23]\d0 of \d+ recent/,
  )
})
