// @integration
/** Which way a command takes to the nodes: that of `--via`, of COUNTERSIGN_VIA, or the one that it has remembered. */
import path from 'node:path'
import t, { type Test } from 'tap'
import { rememberCluster } from '../../src/cli/known-clusters.js'
import { loneMachine } from './lone-machine.js'
import { run } from './terminal.js'

async function twoClusters(t: Test) {
  const workingDirectory = t.testdir()
  const home = { HOME: workingDirectory }
  const eu = await create('eu', 7100)
  const us = await create('us', 8100)
  async function create(name: string, basePort: number) {
    const words = ['init', '--example', '--dir', name, '--base-port', String(basePort)]
    await run(words, { workingDirectory })
    rememberCluster({ variables: home, workingDirectory }, name, name, 'alice')
    const client = await loneMachine(path.join(workingDirectory, name))
    return { name, client, address: `127.0.0.1:${basePort + 101}` }
  }
  const clients = new Map([eu, us].map(({ address, client }) => [address, client]))
  /** Returns the result, and the ways by which the command has connected. */
  return async function cs(line: string, variable = '') {
    const ways = new Set<string>()
    const ran = await run(line.split(' '), {
      workingDirectory,
      environment: { ...home, COUNTERSIGN_VIA: variable },
      clients,
      client: eu.client,
      connected: ({ addresses, via = 'direct' }) => {
        const cluster = [eu, us].find(({ address }) => address === addresses[0])
        ways.add(`${cluster?.name ?? 'edge'} ${via}`)
      },
    })
    return { ran, ways: [...ways].sort() }
  }
}

await t.test('--via goes before the variable, and that before the remembered way', async (t) => {
  const cs = await twoClusters(t)
  const waysOf = async (options: string, variable?: string) =>
    (await cs(`changes --cluster eu${options}`, variable)).ways
  t.same(await waysOf('', 'variable:1'), ['eu variable:1'])
  t.same(await waysOf(''), ['eu direct'], 'the variable is not remembered')
  t.same(await waysOf(' --via given:1', 'variable:1'), ['eu given:1'])
  t.same(await waysOf(''), ['eu given:1'])
  t.same(await waysOf('', 'variable:1'), ['eu variable:1'])
  t.same(await waysOf('', 'none'), ['eu direct'])
  t.same(await waysOf(' --address 127.0.0.1:9', 'variable:1'), ['edge direct'])
  t.match((await cs('changes --cluster eu --json', 'no-port')).ran.json.error, {
    code: 'USAGE',
    message: 'COUNTERSIGN_VIA must be host:port, not "no-port".',
  })
})

await t.test('the variable leads to one cluster, and never to the others', async (t) => {
  const cs = await twoClusters(t)
  await cs('changes --cluster us --via remembered:1')
  t.same((await cs('inbox --as bob', 'variable:1')).ways, ['eu direct', 'us remembered:1'])
  t.same((await cs('person remove pipeline --cluster eu --yes', 'variable:1')).ways, [
    'eu variable:1',
    'us remembered:1',
  ])
})
