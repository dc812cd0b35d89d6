// @integration
/** A person who has joined the clusters eu and us. */
import { cp, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { CountersignError } from '../../src/base/errors.js'
import { rememberCluster } from '../../src/cli/known-clusters.js'
import { nameCluster } from '../../src/cli/printed-commands.js'
import type { CountersignClient } from '../../src/client/api/index.js'
import { loneMachine } from './lone-machine.js'
import { run, type TerminalOptions } from './terminal.js'

async function twoClusters(t: Test) {
  const workingDirectory = t.testdir()
  const environment = { HOME: workingDirectory }
  const clients = new Map<string, CountersignClient>()
  const ids: Record<string, string> = {}
  const addresses = { eu: '127.0.0.1:1', us: '127.0.0.2:1' }
  for (const [name, client] of Object.entries(addresses)) {
    await run(['init', '--example', '--dir', name], { workingDirectory })
    const file = path.join(workingDirectory, name, 'cluster.json')
    const cluster = JSON.parse(await readFile(file, 'utf8')) as {
      clusterId: string
      nodes: readonly object[]
    }
    ids[name] = cluster.clusterId.slice(0, 8)
    const nodes = cluster.nodes.slice(0, 1).map((node) => ({ ...node, client }))
    await writeFile(file, JSON.stringify({ ...cluster, nodes }))
    rememberCluster({ variables: environment, workingDirectory }, name, name, 'alice')
    clients.set(client, await loneMachine(path.join(workingDirectory, name)))
  }
  const cs = (line: string, more: Partial<TerminalOptions> = {}) =>
    run(line.split(' '), { workingDirectory, environment, clients, ...more })
  return {
    cs,
    ids,
    workingDirectory,
    async carry(cluster: string, line: string): Promise<void> {
      const { result } = (await cs(`${line} --cluster ${cluster} --yes --json`)).json
      for (const person of ['bob', 'carol'])
        await cs(`approve ${String(result['changeId'])} --cluster ${cluster} --as ${person} --yes`)
    },
    stop: (cluster: keyof typeof addresses): void => {
      const silence = () => Promise.reject(new CountersignError('UNREACHABLE', 'No node answers.'))
      const client = clients.get(addresses[cluster]) as CountersignClient
      const calls = { get: silence, list: silence, listWaiting: silence, notAfter: silence }
      clients.set(addresses[cluster], { ...client, ...calls })
    },
  }
}

await t.test('only commands for this cluster get its name', (t) => {
  const named = (...lines: string[]) => nameCluster(lines, () => '--cluster eu').join('\n')
  t.equal(
    named('See `countersign changes`, or run: \u001b[36mcountersign show 1a\u001b[39m'),
    'See `countersign --cluster eu changes`, or run: \u001b[36mcountersign --cluster eu show 1a\u001b[39m',
  )
  for (const kept of [
    'countersign join cs1AQx7',
    '  Start it:     countersign node --config node.json',
    'To review: countersign approve 1a --dir eu',
    'Findings that only countersign show lists: 2.',
    'Change 1a "Docs: countersign show"',
    '/prod/motd: 1 -> "run countersign status"',
    '~ /prod/script\n    countersign status',
  ]) {
    t.equal(named(kept), kept)
  }
  t.end()
})

await t.test('printed commands work as they stand, and the inbox shows all', async (t) => {
  const { cs, ids, stop, workingDirectory } = await twoClusters(t)
  const proposed = await cs('propose --title Raise --set /prod/shop/pool=2 --yes', {
    environment: { HOME: workingDirectory, COUNTERSIGN_CLUSTER: 'us' },
  })
  const [, approve = ''] =
    /countersign (--cluster \w+ approve \w+)/.exec(proposed.stdout + proposed.stderr) ?? []
  t.match(await cs('inbox --as bob'), {
    exit: 0,
    stdout: /^Cluster us\nCHANGE .*\n.*Raise/,
    stderr: /^Cluster eu\nNothing waits for bob/,
  })
  t.match((await cs('inbox --as bob --json')).json.result, {
    clusters: [
      { cluster: 'eu', result: { count: 0 } },
      { cluster: 'us', result: { count: 1 } },
    ],
  })
  t.match((await cs('inbox --as bob --cluster us --json')).json.result, { count: 1 })
  t.match(await cs('inbox --as nobody --cluster eu'), {
    stderr: `countersign --cluster ${ids['eu']} people`,
  })
  stop('eu')
  t.match(await cs('inbox --as bob'), {
    stdout: /Raise/,
    stderr: /failed in eu\. It succeeded in us/,
  })
  t.equal((await cs(`${approve} --as bob --yes`)).exit, 0)
})

await t.test('a printed command means one cluster, in whichever order people joined', async (t) => {
  const { cs, workingDirectory } = await twoClusters(t)
  const joining = (person: string, ...folders: string[]) => {
    const environment = { HOME: path.join(workingDirectory, person) }
    for (const folder of folders)
      rememberCluster({ variables: environment, workingDirectory }, 'production', folder, person)
    return { environment }
  }
  const alice = joining('alice', 'eu', 'us')
  const bob = joining('bob', 'us', 'eu')
  for (const name of ['production', 'production-2']) {
    const line = `propose --title For-${name} --set /prod/shop/pool=2 --yes --cluster ${name}`
    const { stdout, stderr } = await cs(line, alice)
    const [, approve = ''] = /countersign (--cluster \S+ approve \w+)/.exec(stdout + stderr) ?? []
    t.match(await cs(`${approve} --yes`, bob), { exit: 0, stderr: `For-${name}` })
    t.match(await cs(`${approve} --yes`, joining(`none-${name}`)), {
      stderr: 'You have no cluster',
    })
  }
})

await t.test('an id finds a folder that is not listed, and never picks one of two', async (t) => {
  const { cs, ids, workingDirectory } = await twoClusters(t)
  const place = { variables: { HOME: workingDirectory }, workingDirectory }
  const { eu = '', us = '' } = ids
  const folderOf = async (id: string, environment: Record<string, string> = place.variables) => {
    const { json } = await cs(`whoami --as bob --cluster ${id} --json`, { environment })
    if (!json.ok) return json.error.message
    return path.basename((json.result['cluster'] as { directory: string }).directory)
  }
  t.equal(await folderOf(eu, { COUNTERSIGN_DIR: 'eu' }), 'eu')
  t.match(await folderOf(us, { COUNTERSIGN_DIR: 'eu' }), 'You have no cluster')
  t.match(await folderOf(eu.slice(0, 7)), 'You have no cluster')
  t.equal(await folderOf(eu, { ...place.variables, COUNTERSIGN_CLUSTER: 'gone' }), 'eu')

  const copy = path.join(workingDirectory, 'copy')
  await cp(path.join(workingDirectory, 'eu'), copy, { recursive: true })
  rememberCluster(place, 'copy', copy)
  t.match(await folderOf(eu), 'fits several of your clusters: copy, eu.')
  t.equal(await folderOf(eu, { ...place.variables, COUNTERSIGN_CLUSTER: 'copy' }), 'copy')

  const namesake = path.join(workingDirectory, 'namesake')
  await cp(copy, namesake, { recursive: true })
  rememberCluster(place, us, namesake)
  t.match(await folderOf(us), 'fits several', 'a name does not hide the id of another')
})

await t.test('a kill switch is used in each cluster, and each is reported', async (t) => {
  const team = await twoClusters(t)
  const { cs } = team
  const allow = 'allow off --by alice --set /prod/shop/on=true,false'
  const off = 'propose --all-clusters --set /prod/shop/on=false --reason Outage'
  await team.carry('us', allow)
  t.match((await cs(`${off} --yes --json`)).json.error, {
    code: 'NOT_COVERED',
    details: { clusters: [{ ok: false }, { cluster: 'us', result: { state: 'ACTIVE' } }] },
  })
  t.match((await cs('changes --open --cluster eu --json')).json.result, { changes: { length: 0 } })

  await team.carry('eu', allow)
  const on = await cs('propose --all-clusters --set /prod/shop/on=true', { answers: ['y', 'y'] })
  t.match([on.exit, on.asked.toSorted()], [0, [/^eu: /, /^us: /]])
  for (const cluster of ['eu', 'us']) {
    t.match(on.stdout, new RegExp(`Cluster ${cluster}\\n.*ACTIVE`))
    t.equal((await cs(`get /prod/shop/on --cluster ${cluster}`)).stdout, 'true\n')
  }

  team.stop('eu')
  t.match(await cs(`${off} --yes`), { stderr: /failed in eu\. It succeeded in us/ })
  t.equal((await cs('get /prod/shop/on --cluster us')).stdout, 'false\n')
  for (const option of ['--cluster eu', '--emergency'])
    t.equal((await cs(`${off} ${option} --json`)).json.error.code, 'USAGE')
})

await t.test('a removal names the clusters that still trust the key of the person', async (t) => {
  const team = await twoClusters(t)
  const { cs } = team
  await cs('key new --as erin --out erin.key.pem --cluster eu')
  await team.carry('eu', 'person add erin --group operators --key-file erin.key-request.json')
  await cs('key ack --as erin --key erin.key.pem --cluster eu')
  const removal = 'person remove erin --cluster eu --yes'
  t.notMatch((await cs(`${removal} --dry-run`)).stderr, /trusts/)
  const { result } = (await cs('federation describe --carry /prod/shop/ --cluster eu --json')).json
  await team.carry(
    'us',
    `propose --title Follow --set /sys/federation/first=${JSON.stringify(result)}`,
  )
  t.match(
    (await cs(removal)).stderr,
    new RegExp(
      `us follows this cluster, and still trusts the keys of erin.*countersign federation follow first --cluster ${team.ids['us']}\n`,
    ),
  )
})

await t.test('a removal names the clusters that the person is still in', async (t) => {
  const team = await twoClusters(t)
  const { cs } = team
  for (const cluster of ['eu', 'us']) {
    await cs(`key new --as erin --out erin-${cluster}.key.pem --cluster ${cluster}`)
    await team.carry(cluster, `person add erin --key-file erin-${cluster}.key-request.json`)
  }
  t.match(await cs('person remove erin --cluster eu --yes'), {
    stderr: new RegExp(
      `erin is still a member of us\\..*: countersign person remove erin --cluster ${team.ids['us']}\n`,
    ),
  })
  await team.carry('us', 'person remove erin')
  t.match(await cs('person remove erin --cluster us --yes'), { stderr: /still a member of eu/ })
  team.stop('eu')
  t.match(await cs('person remove erin --cluster us --yes'), {
    stderr: /not known whether erin is a member of eu\. No node answers/,
  })
})
