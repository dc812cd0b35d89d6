// @integration
/** Who gets the keys of an example cluster, from the folders that `init` writes to the answer of the route. */
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { InjectOptions } from 'fastify'
import t from 'tap'
import { runProgram } from '../../../../cluster/testing/harness/program.js'
import { decodeGenesis } from '../../../../src/core/approval/index.js'
import { loadNodeConfig } from '../../../../src/server/node/config/index.js'
import { makeKeyRequest, noCluster } from '../../../../src/tasks/provisioning/key-request.js'
import type { ExampleAnswer } from '../../../../src/server/api/status-port/index.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import { readExampleKeys } from '../../../../src/server/start/example.js'
import { readKeyFile } from '../../../../src/core/signing/key-file.js'
import { FakeNode } from '../../../support/fake-admin-node.js'

const root = t.testdir()
const nodeIn = (cluster: string, id = 'node-1'): string => path.join(root, cluster, 'nodes', id)

async function run(...words: readonly string[]): Promise<void> {
  const { code, stderr } = await runProgram(words, { cwd: root })
  if (code !== 0) throw new Error(stderr)
}

/** Answers the request as the node of this folder would. Nothing listens. */
async function served(
  folder: string,
  request: InjectOptions = {},
  { listen = '127.0.0.1:7301', page }: { listen?: string; page?: string } = {},
): Promise<ExampleAnswer['people']> {
  const loaded = await loadNodeConfig({ file: path.join(folder, 'node.json'), environment: {} })
  const config = { ...loaded, advertise: { ...loaded.advertise, ...(page && { page }) } }
  const decoded = decodeGenesis(readFileSync(config.genesisFile))
  if (decoded.kind === 'refused') throw new Error(decoded.refusal.message)
  const exampleKeys = await readExampleKeys({ config, ...decoded })
  // Opening the configuration to everybody does not open the keys.
  const server = createStatusServer({ node: new FakeNode(), listen, exampleKeys, config: 'open' })
  const answer = await server.inject({ url: '/example', ...request })
  await server.close()
  t.notOk(answer.headers['access-control-allow-origin'])
  t.match(answer.headers, {
    'cache-control': 'no-store',
    'cross-origin-resource-policy': 'same-origin',
  })
  return answer.json<ExampleAnswer>().people
}

await run(
  'init',
  '--example',
  '--dir',
  'example',
  '--place',
  'node-3=volume',
  '--node=node-1=127.0.0.1',
  '--node=node-2=192.0.2.2',
  '--node=node-3=127.0.0.3',
)
const example = nodeIn('example')

await t.test('the page of an example on loopback gets the keys of its humans', async (t) => {
  const host = 'localhost:7301'
  const headers = { host, origin: `http://${host}`, 'sec-fetch-site': 'same-origin' }
  t.strictSame(
    await served(example, { headers }),
    ['alice', 'bob', 'carol'].map((id) => ({
      id,
      keyFile: readFileSync(path.join(root, 'example/people', `${id}.key.pem`), 'utf8'),
    })),
  )
})

await t.test('no other caller gets a key', async (t) => {
  t.strictSame(await served(example, { remoteAddress: '192.0.2.7' }), [], 'another machine')
  for (const headers of [
    { host: 'rebound.example:7301' },
    { host: '127.0.0.1.rebound.example' },
    { forwarded: 'for=192.0.2.7' },
    { via: '1.1 proxy' },
    { 'x-forwarded-for': '127.0.0.1' },
    { 'x-forwarded-host': 'ops.example' },
    { 'x-real-ip': '192.0.2.7' },
    { 'sec-fetch-site': 'cross-site' },
    { 'sec-fetch-site': 'same-site' },
    { host: 'localhost:7301', origin: 'http://localhost:3000' },
    { origin: 'null' },
  ]) {
    t.strictSame(await served(example, { headers }), [], JSON.stringify(headers))
  }
})

await t.test('a node that others can reach serves no key, even to its own machine', async (t) => {
  for (const listen of ['0.0.0.0:7301', '[::]:7301', '192.0.2.1:7301']) {
    t.strictSame(await served(example, {}, { listen }), [], listen)
  }
  t.strictSame(await served(example, {}, { page: 'https://ops.example/' }), [], 'behind a proxy')
  for (const folder of [nodeIn('example', 'node-2'), path.join(root, 'volume')]) {
    t.ok(existsSync(path.join(folder, 'node.json')))
    t.notOk(existsSync(path.join(folder, 'example-keys')), 'a folder for elsewhere has no keys')
  }
})

await t.test('a real cluster serves no key, even with the same name and people', async (t) => {
  const people: string[] = []
  for (const id of ['alice', 'bob', 'carol']) {
    const signer = await readKeyFile(path.join(root, 'example/people', `${id}.key.pem`))
    const holder = { clusterId: noCluster, person: id, nowMs: Date.now() }
    const request = await makeKeyRequest(holder, signer, ['approve', 'propose'])
    writeFileSync(path.join(root, `${id}.json`), JSON.stringify(request))
    people.push(`--person=${id}.json`)
  }
  await run('init', '--dir', 'real', '--name', 'example', ...people)
  cpSync(path.join(root, 'example/people'), path.join(root, 'real/people'), { recursive: true })
  const mark = path.join(nodeIn('real'), 'example-keys')
  t.notOk(existsSync(mark))
  t.strictSame(await served(nodeIn('real')), [])
  cpSync(path.join(example, 'example-keys'), mark, { recursive: true })
  t.strictSame(await served(nodeIn('real')), [], 'the mark of another cluster does not count')
})
