// @integration
/** Nodes that make their keys on their own machines. Each machine is a folder. */
import { X509Certificate } from 'node:crypto'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { identityProblem } from '../../../src/base/certificates.js'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { loadNodeConfig } from '../../../src/server/node/config/index.js'
import { encodeCanonical, toBase64, type Json } from '../../../src/core/signing/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { loneMachine, type LoneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const [host = '', otherHost = ''] = loopbackHosts(2)
const requestOf = (id: string, machine = 'machine'): string =>
  `../${machine}/${id}/${id}.node-request.json`
const enrolmentOf = (id: string): string =>
  `../founder/.countersign/enrolments/${id}.enrolment.json`

async function setup(t: Test) {
  const root = t.testdir({ founder: {}, machine: {}, other: {} })
  const on =
    (where: string) =>
    (line: string, client?: LoneMachine): Promise<Ran> =>
      run(line.split(' '), { workingDirectory: path.join(root, where), ...(client && { client }) })
  const at = (file: string): string => path.join(root, 'machine', file)
  const machine = on('machine')
  const made = await machine(`key new --node a=${host} --listen 0.0.0.0 --json`)
  return {
    root,
    at,
    machine,
    founder: on('founder'),
    other: on('other'),
    code: String(made.json.result['shortCode']),
    read: (file: string): Promise<string> => readFile(at(file), 'utf8'),
  }
}

async function privateKeysIn(folder: string): Promise<string[]> {
  const found: string[] = []
  for (const name of await readdir(folder, { recursive: true })) {
    const text = await readFile(path.join(folder, name), 'utf8').catch(() => '')
    if (text.includes('PRIVATE KEY') && !name.includes('people')) found.push(path.basename(name))
  }
  return found
}

await t.test('the founder gets no key of the node, also not by a renewal', async (t) => {
  const { root, at, read, machine, founder, code } = await setup(t)
  const init = await founder(`init --example --node ${requestOf('a')} --also-name shop.example`)
  t.match(init, { exit: 0, stdout: code, stderr: 'key ack --node' })
  t.match((await founder('genesis')).stdout, code)
  const { shortCode } = (await founder('genesis --json')).json.result
  t.match(await machine(`key ack --node ${enrolmentOf('a')}`), { exit: 0, stdout: shortCode })
  const config = await loadNodeConfig({ file: at('a/node.json') })
  t.match(config, { nodeId: 'a', join: false, listen: { peer: '0.0.0.0:7100' } })

  t.notMatch((await founder('certificate renew')).stdout, 'certificate.key.pem')
  const certificate = await read('../founder/.countersign/renewed/a/certificate.pem')
  const identity = {
    certificate,
    ca: await read('a/ca.pem'),
    key: await read('a/certificate.key.pem'),
  }
  t.equal(identityProblem(identity, { nowMs: Date.now(), name: 'shop.example' }), null)
  t.same(await privateKeysIn(path.join(root, 'founder')), ['ca.key.pem'])

  await rm(at('a/data'), { recursive: true })
  const again = await machine(`key ack --node ${enrolmentOf('a')} --json`)
  t.equal(again.json.error.code, 'ALREADY_INITIALISED')
  t.notOk(existsSync(at('a/data')), 'a node that has lost its votes gets no new data')
})

await t.test('a request counts only as all its keys have signed it', async (t) => {
  const { root, at, read, founder, other } = await setup(t)
  await other(`key new --node a=${otherHost}`)
  type Request = Record<string, Json> & Record<'keys' | 'proofs', Record<string, string>>
  const own = JSON.parse(await read(requestOf('a'))) as Request
  const foreign = JSON.parse(await read(requestOf('a', 'other'))) as Request
  const forged = [
    ...['node', 'incarnation', 'listen'].map((field) => ({ ...own, [field]: foreign[field] })),
    ...Object.keys(own.keys).flatMap((name) =>
      (['keys', 'proofs'] as const).map((part) => ({
        ...own,
        [part]: { ...own[part], [name]: foreign[part][name] },
      })),
    ),
  ]
  t.equal(forged.length, 15)
  for (const request of forged) {
    await writeFile(at('forged.json'), JSON.stringify(request))
    t.match(
      (await founder('init --example --node ../machine/forged.json')).stderr,
      'is not signed by its',
    )
  }
  await other('key new --node b=a.NODE')
  t.match(
    (await founder(`init --example --node ${requestOf('b', 'other')}`)).stderr,
    'ends in .node',
  )
  t.same(await readdir(path.join(root, 'founder')), [])
})

await t.test('the node refuses a genesis or certificate with other keys', async (t) => {
  const { at, read, machine, founder } = await setup(t)
  await founder(`init --example --node ${requestOf('a')} --node b=${otherHost}`)
  const honest = JSON.parse(await read(enrolmentOf('a'))) as { genesis: string }
  const genesis = JSON.parse(honest.genesis) as {
    nodes: [Record<string, string>, Json]
    keys: { person: string; keyId: string }[]
  }
  const withGenesis = (edit: object) => ({
    genesis: Buffer.from(encodeCanonical({ ...genesis, ...edit })).toString(),
  })
  const { keyId, publicKeySpki } = generateSigner()
  const publicKey = toBase64(publicKeySpki)
  const [a, b] = genesis.nodes
  const keys = genesis.keys
    .map((key) => (key.person === 'detector-a' ? { ...key, keyId, publicKey } : key))
    .sort((x, y) => (x.keyId < y.keyId ? -1 : 1))
  const before = await readdir(at('a'))
  for (const [said, edit] of [
    ...['nodeKey', 'logKey', 'cosignerKey'].map(
      (field) =>
        [`another ${field}`, withGenesis({ nodes: [{ ...a, [field]: publicKey }, b] })] as const,
    ),
    ['another key for detector-a', withGenesis({ keys })],
    [
      'does not match the certificate',
      { certificate: await read('../founder/.countersign/nodes/b/certificate.pem') },
    ],
  ] as const) {
    await writeFile(at('forged.json'), JSON.stringify({ ...honest, ...edit }))
    t.match((await machine('key ack --node forged.json')).stderr, said)
  }
  t.same(await readdir(at('a')), before)
})

await t.test('node add and node replace take a request, and show approvers its code', async (t) => {
  const { root, at, read, machine, founder, other, code } = await setup(t)
  await other(`key new --node a=${otherHost}`)
  await other(`key new --node first=${otherHost}`)
  await founder(`init --example --node ${requestOf('first', 'other')}`)
  const client = await loneMachine(path.join(root, 'founder', '.countersign'))
  const sign = (line: string) => founder(`${line} --yes --json`, client)
  const add = `node add a --as alice --key-file ${requestOf('a')}`
  t.equal((await sign(`${add} --peer ${host}:1`)).json.error.code, 'USAGE')
  t.match((await sign(add.replace('add a', 'add b'))).json.error.message, 'not of b')
  const changeId = String((await sign(`${add} --learner`)).json.result['changeId'])
  t.match((await founder(`approve ${changeId} --as bob --yes`, client)).stderr, code)
  await sign(`approve ${changeId} --as carol`)
  t.match(await machine(`key ack --node ${enrolmentOf('a')}`), {
    exit: 0,
    stderr: 'person add detector-a',
  })
  t.match(await loadNodeConfig({ file: at('a/node.json') }), {
    join: true,
    members: [{ id: 'first' }, { id: 'a' }],
  })
  t.ok(new X509Certificate(await read('a/certificate.pem')).checkIP(host))
  const service =
    'person add analyser-a --as alice --kind service --key-file ../machine/a/analyser.key-request.json'
  t.match((await sign(service)).json.result, { state: 'OPEN' })

  const swapped = await sign(`node add a --as alice --key-file ${requestOf('a', 'other')}`)
  t.match(swapped.json.error.message, 'with other keys')
  await mkdir(at('volume'))
  await machine(`key new --node c=${host}:1:2:3 --place volume`)
  const replace = await sign(
    'node replace a --with c --learner --as alice --key-file ../machine/volume/c.node-request.json',
  )
  t.match(replace.json.result, { state: 'OPEN' })
  t.match((await machine(`key ack --node ${enrolmentOf('c')}`)).stderr, '--place')
  t.equal((await machine(`key ack --node ${enrolmentOf('c')} --place volume`)).exit, 0)
  t.same(await privateKeysIn(path.join(root, 'founder')), ['ca.key.pem'])
})
