// @integration
import { access, readFile, readdir, rm, stat } from 'node:fs/promises'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import { createServer } from 'node:tls'
import { X509Certificate } from 'node:crypto'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { dropClusterNode } from '../../../src/cli/nodes/node-change.js'
import type { StatusView } from '../../../src/client/api/index.js'
import { documentsIn } from '../../../src/core/approval/index.js'
import { loadNodeConfig } from '../../../src/server/node/config/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { toBase64 } from '../../../src/core/signing/index.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir({})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))
const inCluster = (...names: string[]): string => path.join(workingDirectory, 'c', ...names)

async function cs(line: string): Promise<Ran> {
  return run([...line.split(' '), '--dir', 'c'], { workingDirectory, client })
}

async function json(line: string): Promise<Ran['json']> {
  return (await cs(`${line} --json --yes`)).json
}

async function approved(changeId: unknown): Promise<void> {
  for (const by of ['bob', 'carol']) await json(`approve ${String(changeId)} --as ${by}`)
}

const members = () => client.machine.membership().nodes.map(({ id }) => id)
const nodesOfFile = async () =>
  (JSON.parse(await readFile(inCluster('cluster.json'), 'utf8')) as { nodes: { id: string }[] })
    .nodes

await t.test('node add makes a whole folder, proposes the node, and says what to do', async (t) => {
  const ran = await cs('node add node-4 --peer 127.0.0.1:7104 --as alice --yes')
  t.equal(ran.exit, 0, ran.stderr)
  t.match(ran.stdout, /change [0-9a-f]{32} {2}OPEN/)
  t.match(ran.stderr, /Add the node node-4 \(voter\)/)
  t.match(ran.stderr, /countersign node --config .*node-4.node\.json/)
  t.match(ran.stderr, /countersign approve/)
  t.match(ran.stderr, /countersign person add detector-node-4 .* --beside node-4 --group detectors/)
  const config = await loadNodeConfig({ file: inCluster('nodes', 'node-4', 'node.json') })
  t.match(config, { nodeId: 'node-4', join: true, listen: { peer: '127.0.0.1:7104' } })
  t.same(
    config.members.map(({ id }) => id),
    ['node-1', 'node-2', 'node-3', 'node-4'],
  )
  const key = await readKeyFile(config.nodeKeyFile)
  t.equal(config.members[3]?.nodeKey, toBase64(key.publicKeySpki))
  t.equal(config.members[3]?.incarnation, config.incarnation)
  const leaf = new X509Certificate(await readFile(config.tls.certificateFile))
  const ca = new X509Certificate(await readFile(inCluster('ca.pem')))
  t.ok(leaf.verify(ca.publicKey), 'signed by the CA of the cluster')
  t.match(leaf.subjectAltName, /DNS:node-4\.node/)
  t.equal((await stat(config.tls.keyFile)).mode & 0o777, 0o600)
  await access(path.join(config.dataDirectory, 'identity'))
  t.match((await nodesOfFile()).at(-1), {
    id: 'node-4',
    client: '127.0.0.1:7204',
    status: '127.0.0.1:7304',
    joined: true,
  })
  t.notOk((await readdir(inCluster('nodes'))).some((name) => name.includes('draft')))
})

await t.test('called again it goes on where it was', async (t) => {
  const first = await json('node add node-4 --peer 127.0.0.1:7104 --as alice')
  t.match(first.result, { state: 'OPEN', repeated: true, node: 'node-4' })
  const other = await json('node add node-4 --peer 127.0.0.1:9104 --as alice')
  t.match(other.error, { code: 'INPUT_INVALID', message: /An earlier run created/ })
  await json(`withdraw ${String(first.result['changeId'])} --as alice`)
  const second = await json('node add node-4 --peer 127.0.0.1:7104 --as alice')
  t.match(second.result, { state: 'OPEN', repeated: false })
  t.not(second.result['changeId'], first.result['changeId'])
  await approved(second.result['changeId'])
  t.same(members(), ['node-1', 'node-2', 'node-3', 'node-4'])
  const request = inCluster('nodes', 'node-4', 'detector.key-request.json')
  const detector = await json(
    `person add detector-node-4 --as alice --kind service --beside node-4 --group detectors --key-file ${request}`,
  )
  await approved(detector.result['changeId'])
  const documentAt = (at: string) => client.machine.reads.get(at)?.content
  t.match(documentAt('/sys/people/detector-node-4'), { value: { node: 'node-4' } })
  t.match(documentAt('/sys/groups/detectors'), { value: { members: { 3: 'detector-node-4' } } })
  const done = await json('node add node-4 --peer 127.0.0.1:7104 --as alice')
  t.match(done.result, { state: 'ACTIVE', repeated: true })
})

await t.test('node replace: a fresh id, its keys, and the end of the old ones', async (t) => {
  const same = await json('node replace node-4 --with node-4 --peer 127.0.0.1:7105 --as alice')
  t.match(same.error, { code: 'USAGE' })
  const nobody = await json('node replace node-9 --with node-5 --peer 127.0.0.1:7105 --as alice')
  t.match(nobody.error, { code: 'INPUT_INVALID', message: /no node node-9/ })
  // The same machine and port: the old node goes in the very change.
  const line = 'node replace node-4 --with node-5 --peer 127.0.0.1:7104 --as alice'
  const { result } = await json(line)
  t.match(result, { state: 'OPEN', node: 'node-5' })
  await approved(result['changeId'])
  await approved((result['keys'] as { changeId: string }).changeId)
  await approved((result['services'] as { changeId: string }).changeId)
  t.match((await client.get('/sys/people/detector-node-5')).value.content, {
    value: { status: 'active', node: 'node-5' },
  })
  t.match((await client.get('/sys/people/detector-node-4')).value.content, {
    value: { status: 'removed' },
  })
  t.same(members(), ['node-1', 'node-2', 'node-3', 'node-5'])
  t.same(client.machine.membership().removed, ['node-4'])
  t.match((await json(line)).result, { state: 'ACTIVE', repeated: true })
  t.same(
    (await nodesOfFile()).map(({ id }) => id),
    members(),
    'cluster.json forgets the old node',
  )
  const config = await loadNodeConfig({ file: inCluster('nodes', 'node-5', 'node.json') })
  t.notOk(config.members.some(({ id }) => id === 'node-4'))
  await rm(inCluster('nodes', 'node-4'), { recursive: true })
  const again = await json('node add node-4 --peer 127.0.0.1:7109 --as alice')
  t.match(again.error, { code: 'NODE_ID_USED' })
})

await t.test('node remove, and the tidying up after it', async (t) => {
  const { result } = await json('node remove node-5 --as alice')
  t.match(result, { state: 'OPEN', node: 'node-5' })
  t.match((await json('node remove node-5 --as alice')).result, { repeated: true })
  await approved(result['changeId'])
  await approved((result['keys'] as { changeId: string }).changeId)
  t.same(members(), ['node-1', 'node-2', 'node-3'])
  t.match((await json('node remove node-5')).result, { state: 'ACTIVE', node: 'node-5' })
  t.notOk((await nodesOfFile()).some(({ id }) => id === 'node-5'))
  t.match((await json('node remove node-5')).error, { code: 'INPUT_INVALID' })
})

await t.test('node list, and what cannot be', async (t) => {
  const list = await json('node list')
  t.match(list.result['nodes'], [
    { id: 'node-1', role: 'voter', owner: /^founder$/, answers: false },
    { id: 'node-2' },
    { id: 'node-3' },
  ])
  t.match((await cs('node list')).stdout, /node-1 +127\.0\.0\.1:7101 +voter +founder +no answer/)
  t.match((await json('node add node-6 --peer nowhere --as alice')).error, { code: 'USAGE' })
  t.match((await json('node add Node --peer h:1 --as alice')).error, { code: 'INPUT_INVALID' })
  const bare = await json('node add node-6 --peer h:7100 --as alice --ca-key none.pem')
  t.match(bare.error, { code: 'INPUT_INVALID', message: /CA's private key/ })
  t.notOk((await readdir(inCluster('nodes'))).includes('node-6'), 'nothing half made')
  t.match((await json('node')).error, { code: 'USAGE', message: /--config/ })
  t.match(
    (await run(['node', '--help'], { workingDirectory })).stdout,
    /--config <file>[^]*replace/,
  )
})

await t.test('node move looks at the certificate there, and proposes the address', async (t) => {
  const tlsFile = (name: string) => readFile(inCluster('nodes', 'node-2', name), 'utf8')
  const server = createServer({
    cert: await tlsFile('certificate.pem'),
    key: await tlsFile('certificate.key.pem'),
  })
  const [host = ''] = loopbackHosts(1)
  server.listen(0, host)
  await once(server, 'listening')
  t.teardown(() => server.close())
  const port = String((server.address() as AddressInfo).port)
  const move = `node move node-2 --as alice --yes --to`
  const ran = await cs(`${move} ${host}:${port}`)
  t.equal(ran.exit, 0, ran.stderr)
  t.match(ran.stderr, `is not valid for ${host}`)
  t.match(ran.stderr, `countersign certificate renew node-2 --also-name ${host}`)
  const again = await json(`${move.replace(' --yes', '')} ${host}:${port}`)
  t.match(again, { result: { repeated: true, certificateNamesIt: false } })
  const { changeId } = again['result'] as { readonly changeId: string }
  const other = await json(`${move.replace(' --yes', '')} ${host}:1`)
  t.match(
    other,
    {
      error: {
        code: 'INPUT_INVALID',
        message: `Change ${changeId.slice(0, 8)} for node-2 is still open`,
      },
    },
    'not taken for the same',
  )
  await approved(changeId)
  t.match(
    client.machine.membership().nodes.find(({ id }) => id === 'node-2'),
    { address: `${host}:${port}` },
  )
  t.match(
    (await nodesOfFile()).find(({ id }) => id === 'node-2'),
    { client: `${host}:7202`, status: `${host}:7302` },
    'the command line finds it there',
  )
  t.match(await json(`${move.replace(' --yes', '')} ${host}`), { result: { state: 'ACTIVE' } })
  t.match(await json(`${move.replace(' --yes', '')} ::1`), { error: { code: 'USAGE' } })
  t.match(await json('node move node-77 --to x --as alice'), { error: { code: 'INPUT_INVALID' } })
})

await t.test('certificate renew leaves out removed nodes, running or not', async (t) => {
  const hosts = loopbackHosts(3)
  const nodes = hosts.flatMap((host, at) => ['--node', `node-${at + 1}=${host}`])
  await run(['init', '--example', '--dir', 'd', ...nodes], { workingDirectory })
  const lone = await loneMachine(path.join(workingDirectory, 'd'))
  await dropClusterNode({ directory: path.join(workingDirectory, 'd'), isDryRun: false }, 'node-3')
  // Every address claims it, and only that of node-2 may be believed.
  const status = () => Promise.resolve({ nodeId: 'node-2', removed: true } as StatusView)
  const how = { workingDirectory, client: { ...lone, status } }
  const { stdout, stderr } = await run(['certificate', 'renew', '--dir', 'd'], how)
  t.same(stdout.match(/^node-\d/gm), ['node-1'])
  t.match(stderr, 'no longer in the cluster: node-2, node-3')
})

await t.test('a replacement ends no analyser key that a silent node may hold', async (t) => {
  const ran = await cs('node replace node-3 --with node-7 --peer 127.0.0.1:7107 --as alice --yes')
  t.match(ran.stderr.replace(/\s+/g, ' '), /node-2 did not say which of its keys is theirs/)
  const [, removal, keys] = /countersign approve (\w{8}) (\w{8})/.exec(ran.stderr) ?? []
  await approved(`${removal} ${keys}`)
  const { value } = await client.list('/sys/keys/')
  const revoked = documentsIn('key', value).filter(({ status }) => status === 'revoked')
  t.same(revoked.map(({ person }) => person).sort(), [
    'analyser-node-5',
    'detector-node-3',
    'detector-node-4',
    'detector-node-5',
  ])
})

await t.test('a standby replaces a node without a request or the key of the CA', async (t) => {
  await approved(
    (await json('node add spare --learner --peer 127.0.0.1:7108 --as alice')).result['changeId'],
  )
  const { result } = await json('node replace node-2 --with spare --as alice --ca-key none.pem')
  await approved(result['changeId'])
  t.same(
    client.machine.membership().nodes.map(({ id, role }) => `${id} ${role}`),
    ['node-1 voter', 'node-7 voter', 'spare voter'],
  )
})
