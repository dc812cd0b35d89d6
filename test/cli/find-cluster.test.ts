// @integration
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import t from 'tap'
import { listCluster } from '../../src/cli/join/cluster-files.js'
import {
  folderForNewCluster,
  knownClusters,
  rememberCluster,
} from '../../src/cli/known-clusters.js'
import type { Session } from '../../src/cli/session.js'
import { readClusterDirectory } from '../../src/client/api/index.js'
import { loneMachine } from './lone-machine.js'
import { run } from './terminal.js'

// Outside the repository, where `npm start` may have left a cluster in a parent folder.
const root = realpathSync(mkdtempSync(path.join(os.tmpdir(), 'find-cluster-')))
t.teardown(() => {
  rmSync(root, { recursive: true })
})
const folder = (name: string): string => {
  mkdirSync(path.join(root, name), { recursive: true })
  return path.join(root, name)
}

async function example(name: string) {
  const { json } = await run(['init', '--example', '--json'], { workingDirectory: folder(name) })
  return { directory: path.join(root, name, '.countersign'), id: String(json.result['clusterId']) }
}
const shop = await example('shop')
const bank = await example('bank')

/** A user with an empty home folder. */
function user(name: string) {
  const home = { HOME: folder(`homes/${name}`) }
  const place = { variables: home, workingDirectory: root }
  const cs = (at: string, line: string, more: Readonly<Record<string, string>> = {}) =>
    run([...line.split(' '), '--json'], {
      workingDirectory: folder(at),
      environment: { ...home, ...more },
    })
  const found = async (at: string, options = '', more: Readonly<Record<string, string>> = {}) => {
    const { json } = await cs(at, `genesis ${options}`.trim(), more)
    return json.ok ? json.result['clusterId'] : json.error.message
  }
  return { place, cs, found }
}

await t.test('`join` names its cluster where a nearer folder would be used instead', async (t) => {
  const { place, found } = user('joined')
  const cluster = await readClusterDirectory(bank.directory)
  for (const [at, option] of [
    ['elsewhere', ''],
    ['shop/service', ' --cluster example'],
  ] as const) {
    const environment = { ...place, workingDirectory: folder(at) }
    const printed = listCluster(
      { environment, isFolderNamed: false } as unknown as Session,
      cluster,
    )
    t.equal(printed, option)
    t.equal(await found(at, printed.trim()), bank.id)
  }
})

await t.test('a cluster in a parent folder is used only if it is the user’s own', async (t) => {
  const { place, found } = user('parent')
  rememberCluster(place, 'bank', bank.directory)
  t.equal(await found('shop/a/b'), shop.id)
  t.equal(await found('shop/a/b', '', { COUNTERSIGN_CEILING: folder('shop') }), bank.id)
  const other = (process.getuid?.() ?? 0) + 1
  t.intercept(process, 'getuid', { value: () => other })
  t.match(await found('shop/a/b'), 'is not known to be yours', 'and the list is no substitute')
  t.equal(await found('shop'), shop.id)
})

await t.test('the only listed cluster is the default, and several need a name', async (t) => {
  const { place, found, cs } = user('list')
  t.match(await found('empty'), 'There are no cluster files')
  rememberCluster(place, 'shop', shop.directory)
  t.equal(await found('empty'), shop.id)
  t.equal(await found('bank'), bank.id, 'the working directory comes first')
  rememberCluster(place, 'bank', bank.directory)
  t.equal(await found('empty'), 'You have several clusters: bank, shop.')
  t.equal((await cs('empty', 'version', { COUNTERSIGN_CLUSTER: 'gone' })).exit, 0)
  t.equal(await found('shop', '--cluster bank', { COUNTERSIGN_DIR: shop.directory }), bank.id)
  t.equal(await found('shop', '', { COUNTERSIGN_CLUSTER: 'bank' }), bank.id)
  const both = { COUNTERSIGN_CLUSTER: 'bank', COUNTERSIGN_DIR: shop.directory }
  t.equal(await found('empty', '', both), shop.id)
  t.equal(await found('shop', '--cluster shpo'), 'You have no cluster named "shpo".')
  t.match(await found('shop', '--cluster bank --dir x'), 'cannot be used with')
  const { stdout } = await run(['complete', '--', 'get', '--cluster', 'b'], {
    workingDirectory: root,
    environment: place.variables,
  })
  t.equal(stdout, `bank\t${bank.directory}\n`)
})

await t.test('commands that work without a cluster do not search for one', async (t) => {
  const { place, cs } = user('new')
  rememberCluster(place, 'bank', bank.directory)
  t.has((await cs('shop/keys', 'key new dave')).json.result, { clusterId: null })
  t.has((await cs('empty', 'key new dave --cluster bank')).json.result, { clusterId: bank.id })
  t.equal((await cs('shop/second', 'init --example', { COUNTERSIGN_CLUSTER: 'bank' })).exit, 0)
  t.ok(existsSync(path.join(root, 'shop/second/.countersign/cluster.json')))
  t.equal(knownClusters(place).length, 1, 'an example is not listed')
})

await t.test('the person in the list signs, unless another is named', async (t) => {
  const { place } = user('person')
  rememberCluster(place, 'shop', shop.directory, 'bob')
  const client = await loneMachine(shop.directory)
  const here = { workingDirectory: folder('empty'), environment: place.variables, client }
  t.has((await run(['whoami', '--json'], here)).json.result, { person: 'bob' })
  t.has((await run(['inbox', '--json'], here)).json.result, { person: 'bob' })
  t.has((await run(['whoami', '--json', '--as', 'carol'], here)).json.result, { person: 'carol' })
})

await t.test('the list keeps clusters of one name apart, and survives damage', (t) => {
  const { place } = user('names')
  const list = path.join(place.variables.HOME, '.config/countersign')
  t.equal(rememberCluster(place, 'prod', shop.directory, 'bob'), 'prod')
  t.equal(rememberCluster(place, 'prod', bank.directory), 'prod-2')
  t.equal(rememberCluster(place, 'prod', shop.directory), 'prod')
  writeFileSync(path.join(list, 'broken.json'), '{')
  writeFileSync(path.join(list, 'gone.json'), JSON.stringify({ folder: path.join(root, 'gone') }))
  t.strictSame(knownClusters(place), [
    { name: 'prod', folder: shop.directory, person: 'bob' },
    { name: 'prod-2', folder: bank.directory },
  ])
  t.equal(folderForNewCluster(place, 'prod', bank.id), bank.directory)
  t.equal(folderForNewCluster(place, '../../Eu West'), path.join(list, 'eu-west'))
  mkdirSync(path.join(list, 'eu'))
  writeFileSync(path.join(list, 'eu/cluster.json'), '{"clusterId":"a"}')
  t.equal(folderForNewCluster(place, 'eu', 'a'), path.join(list, 'eu'))
  t.equal(folderForNewCluster(place, 'eu', 'b'), path.join(list, 'eu-2'))
  const unwritable = { ...place, variables: { XDG_CONFIG_HOME: path.join(list, 'broken.json') } }
  t.equal(rememberCluster(unwritable, 'prod', shop.directory), undefined)
  t.end()
})
