/**
 * The Python client, installed as its README says, against the shared vectors and a real cluster. It needs Python with
 * gRPC, so `npm test` leaves it out: `npm test -- test/system/python`. PYTHON chooses the interpreter.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { computeKeyId, encodeSpki } from '../../../src/core/signing/index.js'
import { signerFromSeed } from '../../../src/core/signing/key-file.js'
import { sealKey } from '../../../src/core/signing/sealed-key.js'
import {
  copyClient,
  exampleOutput,
  run,
  staleMessages,
  vectorsIn,
} from '../clients/client-folder.js'
import { startTestCluster } from '../clients/test-cluster.js'
import { readRepositoryFile } from '../../support/repository.js'

/** Debian's packages are for /usr/bin/python3, which need not be the first one on the PATH. */
function findPython(): string {
  const chosen = process.env['PYTHON']
  const needed = 'import bcrypt, cryptography, google.protobuf, grpc, setuptools, wheel, pip'
  const found = (chosen === undefined ? ['python3', '/usr/bin/python3'] : [chosen]).find(
    (one) => spawnSync(one, ['-c', needed]).status === 0,
  )
  if (found !== undefined) return found
  throw new Error('This test needs the packages of proto/clients/python/README.md#tests.')
}

const interpreter = findPython()
const folder = t.testdir()
const client = copyClient(folder, 'python')
const installed = path.join(folder, 'installed')
const directory = path.join(folder, '.countersign')
const [shortExample = '', leaderChannel = '', byHand = ''] = [
  ...['docs/reference/protocol.md', 'docs/reference/signing.md']
    .map(readRepositoryFile)
    .join('')
    .matchAll(/^```python\n(.*?)^```$/gms),
].map(([, code]) => code)

const python = (parameters: readonly string[], environment = {}) =>
  run([interpreter, ...parameters], folder, { PYTHONPATH: installed, ...environment })

async function passes(t: Test, file: string, environment: Record<string, string>): Promise<void> {
  const { isOk, output } = await python([path.join(client, 'tests', file)], environment)
  t.ok(isOk && /^Ran [1-9].*\n\nOK\n$/m.test(output), 'all pass, and none is skipped', { output })
}

await t.test('its messages are those that proto/clients/generate.sh makes', async (t) => {
  t.same(await staleMessages(client, 'countersign/v1'), [])
})

await t.test('pip installs it', async (t) => {
  const offline = ['--no-index', '--no-deps', '--no-build-isolation']
  const { isOk, output } = await python([
    '-m',
    'pip',
    'install',
    ...offline,
    '--target',
    installed,
    client,
  ])
  t.ok(isOk, 'pip succeeds', { output })
  const licence =
    "from importlib.metadata import metadata; print(metadata('countersign')['License'])"
  t.equal((await python(['-c', licence])).output, 'Apache-2.0\n')
})

await t.test('it agrees with the vectors, and with verify.mjs about receipts', async (t) => {
  await passes(t, 'test_offline.py', await vectorsIn(folder))
})

await t.test('it opens a key file with a passphrase', async (t) => {
  const der = Buffer.from(`302e020100300506032b657004220420${'07'.repeat(32)}`, 'hex')
  const sealed = await sealKey(der, 'größe', { log2N: 14, r: 8, p: 1 })
  writeFileSync(path.join(folder, 'sealed.pem'), sealed, { mode: 0o600 })
  const open = async (passphrase: string): Promise<string> => {
    const code = `import countersign as c; print(c.Signer.from_file('a', 'sealed.pem', ${passphrase}).key_id)`
    return (await python(['-c', code])).output
  }
  t.equal(await open("'größe'"), `${signerFromSeed(Buffer.alloc(32, 7)).keyId}\n`)
  t.match(await open("'other'"), 'The passphrase does not open sealed.pem. (KEY_FILE)')
  t.match(await open('None'), 'it needs a passphrase. (KEY_FILE)')
})

await t.test('it opens the keys of ssh-keygen, and says why it refuses one', async (t) => {
  const make = (name: string, type: string, passphrase: string): string => {
    const file = path.join(folder, name)
    spawnSync('ssh-keygen', ['-q', '-t', type, '-a', '1', '-N', passphrase, '-f', file])
    const [, blob = ''] = readFileSync(`${file}.pub`, 'utf8').split(' ')
    return `${computeKeyId(encodeSpki(Buffer.from(blob, 'base64').subarray(-32)))}\n`
  }
  const open = async (name: string, passphrase = 'None'): Promise<string> => {
    const code = `import countersign as c; print(c.Signer.from_file('a', '${name}', ${passphrase}).key_id)`
    return (await python(['-c', code])).output
  }
  const plain = make('plain', 'ed25519', '')
  const locked = make('locked', 'ed25519', 'größe')
  make('ecdsa', 'ecdsa', '')
  const lines = readFileSync(path.join(folder, 'plain'), 'utf8').split('\n')
  writeFileSync(path.join(folder, 'cut'), lines.toSpliced(2, 4).join('\n'), { mode: 0o600 })
  writeFileSync(path.join(folder, 'public'), readFileSync(path.join(folder, 'plain.pub')), {
    mode: 0o600,
  })

  t.equal(await open('plain'), plain)
  t.equal(await open('locked', "'größe'"), locked)
  t.match(await open('locked', "'other'"), 'The passphrase does not open locked. (KEY_FILE)')
  t.match(await open('locked'), 'it needs a passphrase. (KEY_FILE)')
  t.match(await open('ecdsa'), 'Make one with `ssh-keygen -t ed25519`. (KEY_FILE)')
  t.match(await open('public'), 'Use the file without `.pub`. (KEY_FILE)')
  t.match(await open('cut'), /cut cannot be read as a private key: .* \(KEY_FILE\)/)

  const openText = (content: string | Buffer): Promise<string> => {
    writeFileSync(path.join(folder, 'saved'), content, { mode: 0o600 })
    return open('saved')
  }
  t.equal(await openText(Buffer.from(`\ufeff  ${lines.join('\r\n  ')}`, 'utf16le')), plain)
  t.match(await openText(''), 'it is empty. (KEY_FILE)')
  t.match(await openText('PuTTY-User-Key-File-3: ssh-ed25519'), 'Export OpenSSH key. (KEY_FILE)')
  const bytes = Buffer.from(lines.slice(1, -2).join(''), 'base64')
  // In an Ed25519 key without a passphrase, the secret begins at this byte.
  bytes.writeUInt8(bytes.readUInt8(161) ^ 1, 161)
  const changed = [lines[0], bytes.toString('base64'), ...lines.slice(-2)].join('\n')
  t.match(await openText(changed), 'it is damaged. (KEY_FILE)')
})

const started = await startTestCluster(directory)
t.teardown(() => started.stop())

await t.test('the example prints what the README says', async (t) => {
  t.equal((await python([path.join(client, 'example.py')])).output, exampleOutput(client))
  const read = await runProgram(['get', '/prod/payments/timeout_ms', '--dir', directory])
  t.equal(read.stdout, '2500\n')
})

await t.test('the programs of the protocol page run', async (t) => {
  t.match((await python(['-c', shortExample])).output, /^[0-9a-f]{32} OPEN\n$/)
  const { message } = JSON.parse(readRepositoryFile('test/fixtures/signing.json')) as {
    readonly message: { readonly signature: string }
  }
  t.equal((await python(['-c', byHand])).output, `${message.signature}\n`)
})

await t.test('it proposes, approves, reads and watches, also while nodes fail', async (t) => {
  await passes(t, 'test_cluster.py', started.environment)
})

await t.test('the channel of the protocol page finds the leader when one is killed', async (t) => {
  const { cluster } = started
  const addresses = cluster.file.nodes.map((node) => node.client).join(',')
  const code = [
    'import grpc, json',
    'from countersign.v1.config_pb2 import GetEntryRequest, GetEntryResponse',
    leaderChannel.replace(/ipv4:[^']*/, `ipv4:${addresses}`),
    "request = GetEntryRequest(path='/prod/payments/timeout_ms').SerializeToString()",
    "answer = channel.unary_unary('/countersign.v1.Config/Get')(request, timeout=60)",
    'print(GetEntryResponse.FromString(answer).entry.content.value_json.decode())',
  ].join('\n')
  t.equal((await python(['-c', code])).stdout, '2500\n')
  await cluster.node((await cluster.leader()) ?? '').kill()
  t.equal((await python(['-c', code])).stdout, '2500\n')
})

// Inside a test: otherwise tap may end, and remove the folder, while the nodes still write to it.
await t.test('the cluster stops', () => started.stop())
