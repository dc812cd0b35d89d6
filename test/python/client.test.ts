/**
 * The Python client of docs/protocol.md, taken from the page and run against a real cluster. It needs Python with the
 * packages that the page names, so `npm test` leaves it out: `npm run test:python`. PYTHON chooses the interpreter.
 */
import { spawn, spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { createInterface } from 'node:readline'
import t from 'tap'
import { launch } from '../../cluster/launch.js'
import { loopbackHosts } from '../../cluster/loopback.js'
import { runProgram } from '../../cluster/program.js'
import { canonicalText, type Json } from '../../src/signing/index.js'
import { readRepositoryFile, repositoryRoot } from '../house/repository.js'

const page = readRepositoryFile('docs/protocol.md')
const [client = '', withdraw = '', watch = '', leaderChannel = ''] = [
  ...page.matchAll(/^```python\n(.*?)^```$/gms),
].map(([, code]) => code)
/** One command for the packages of pip, one for those of Debian. */
const generators = page.match(/^.*protoc -I .*$/gm) ?? []

/** Debian's packages are for /usr/bin/python3, which need not be the first one on the PATH. */
function findPython(): string {
  const chosen = process.env['PYTHON']
  const found = (chosen === undefined ? ['python3', '/usr/bin/python3'] : [chosen]).find(
    (one) => spawnSync(one, ['-c', 'import cryptography, google.protobuf, grpc']).status === 0,
  )
  if (found !== undefined) return found
  throw new Error('This test needs Python 3 with the packages of docs/protocol.md#python-client.')
}

const interpreter = findPython()
const folder = t.testdir({
  'client.py': client,
  'withdraw.py': withdraw,
  'watch.py': watch,
  proto: t.fixture('symlink', path.join(repositoryRoot, 'proto')),
})
const directory = path.join(folder, '.countersign')
const env = { ...process.env, COUNTERSIGN_DIR: directory }

interface Ran {
  readonly status: number | null
  readonly stdout: string
  readonly stderr: string
}

function python(parameters: readonly string[], input = ''): Ran {
  const { status, stdout, stderr } = spawnSync(interpreter, parameters, {
    cwd: folder,
    env,
    input,
    encoding: 'utf8',
  })
  return { status, stdout, stderr }
}

/** What it printed; it has to succeed. */
function output(parameters: readonly string[], input = ''): string {
  const { status, stdout, stderr } = python(parameters, input)
  if (status !== 0) throw new Error(`${parameters.join(' ')}: ${stderr}`)
  return stdout
}

function propose(where: string, value: string, title = 'Try it'): string {
  const printed = output(['client.py', 'propose', 'alice', where, value, title])
  const changeId = /^([0-9a-f]{32}) OPEN\n$/.exec(printed)?.[1]
  if (changeId === undefined) throw new Error(`It printed ${printed}`)
  return changeId
}

const approve = (person: string, changeId: string): string =>
  output(['client.py', 'approve', person, changeId], 'y\n')

async function countersign(...parameters: readonly string[]): Promise<Record<string, unknown>> {
  const ran = await runProgram([...parameters, '--dir', directory, '--json', '--yes'])
  if (ran.code !== 0) throw new Error(ran.stdout + ran.stderr)
  return (JSON.parse(ran.stdout) as { readonly result: Record<string, unknown> }).result
}

const generated = spawnSync(
  'sh',
  ['-c', generators.join(' || ').replace('python3', '"$0"'), interpreter],
  {
    cwd: folder,
    encoding: 'utf8',
  },
)
t.equal(generated.status, 0, 'a command of the page generates the code', {
  stderr: generated.stderr,
})
t.notMatch(generated.stderr, /\.proto.*warning/, 'protoc does not warn')

const hosts = loopbackHosts(3)
const places = hosts.map((host, n) => `--node=node-${String(n + 1)}=${host}`)
const made = await runProgram([
  'init',
  '--example',
  '--dir',
  directory,
  '--also-name',
  '127.0.0.1',
  ...places,
])
t.equal(made.code, 0, 'init succeeds', { stderr: made.stderr })
const cluster = await launch({ directory })
t.teardown(() => cluster.stop())

const timeout = '/prod/payments/timeout_ms'

await t.test('it proposes, two others approve, and the value is active', async (t) => {
  const changeId = propose(timeout, '2500', 'Raise the payment timeout')
  t.match(
    approve('bob', changeId),
    `alice proposes "Raise the payment timeout"\n  put ${timeout} 2500\n`,
  )
  t.match(approve('carol', changeId), `${changeId} ACTIVE\n`)
  t.equal(output(['client.py', 'get', timeout]), '2500\n')
  t.equal((await runProgram(['get', timeout, '--dir', directory])).stdout, '2500\n')
})

await t.test('the watch prints the current values, then a change', async (t) => {
  const watching = spawn(interpreter, ['watch.py'], {
    cwd: folder,
    env,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  t.teardown(() => watching.kill())
  const lines = createInterface({ input: watching.stdout })[Symbol.asyncIterator]()
  t.equal((await lines.next()).value, `${timeout} 2500`)
  const changeId = propose('/prod/greeting', '"hello"')
  approve('bob', changeId)
  approve('carol', changeId)
  t.equal((await lines.next()).value, '/prod/greeting "hello"')
})

await t.test(
  'it shows rejections, sends a reason, and does not ask about a closed change',
  async (t) => {
    const changeId = propose(timeout, '9000')
    await countersign('reject', changeId, '--as', 'bob', '--reason', 'Too high')
    const asked = python(['client.py', 'approve', 'carol', changeId], '\n')
    t.match(asked.stdout, '  state: OPEN\n  rejected by bob: "Too high"\nApprove?')

    const withdrawn = output(['withdraw.py', 'alice', changeId, 'Bob is right'])
    t.equal(withdrawn, `${changeId} WITHDRAWN\n`)
    t.match((await runProgram(['show', changeId, '--dir', directory])).stdout, 'Bob is right')

    const closed = python(['client.py', 'approve', 'carol', changeId], 'y\n')
    t.match(closed, {
      status: 1,
      stdout: '  state: WITHDRAWN\n',
      stderr: /^The change is WITHDRAWN/,
    })
    t.notMatch(closed.stdout, 'Approve?')
  },
)

await t.test('it encodes values as the nodes do', (t) => {
  const values: readonly Json[] = [
    { '10': 1, '9': 2, a: null, '\u{1f600}': true, '\ufb33': 'é\n\u001f\u007f"\\' },
    [0.5, -1.25, 0.00001, 1e-6, 1e-7, 1.5e-10, 123456.789, 2 ** 53 - 1],
  ]
  const encode =
    'import client, json, sys; sys.stdout.buffer.write(client.canonical(json.loads(sys.stdin.buffer.read())))'
  for (const value of values)
    t.equal(output(['-c', encode], JSON.stringify(value)), canonicalText(value))
  t.equal(output(['-c', encode], '[2.0, -0.0, 1e3]'), '[2,0,1000]')
  t.end()
})

await t.test('it shows and approves a detached value that the command line proposed', async (t) => {
  const long = 'x'.repeat(10_000)
  const { changeId } = await countersign(
    'propose',
    '--as',
    'alice',
    '--set',
    `/prod/long=${long}`,
    '--title',
    'Long',
  )
  t.match(approve('bob', String(changeId)), `put /prod/long "${long}"`)
  t.match(approve('carol', String(changeId)), 'ACTIVE')
  t.equal(output(['client.py', 'get', '/prod/long']), `"${long}"\n`)
})

await t.test('it says why it is refused, and sends nothing without a yes', async (t) => {
  const changeId = propose(timeout, '3000')
  t.match(python(['client.py', 'approve', 'alice', changeId], 'y\n'), {
    status: 1,
    stderr: /^SELF_APPROVAL: /,
  })
  t.match(python(['client.py', 'approve', 'bob', changeId], '\n'), {
    status: 1,
    stderr: /^Cancelled/,
  })
  t.match(python(['client.py', 'approve', 'bob']), { status: 1, stderr: /^client\.py get PATH/ })
  t.match(approve('carol', changeId), `${changeId} OPEN\n`, 'bob has not approved')
  await countersign('withdraw', changeId, '--as', 'alice')
})

await t.test('both ways to find the leader work when it is killed', async (t) => {
  const addresses = cluster.file.nodes.map((node) => node.client).join(',')
  const read = [
    `request = config_pb2.GetEntryRequest(path='${timeout}').SerializeToString()`,
    "answer = channel.unary_unary('/countersign.v1.Config/Get')(request, timeout=60)",
    'print(config_pb2.GetEntryResponse.FromString(answer).entry.content.value_json.decode())',
  ].join('\n')
  const channel = leaderChannel.replace(/ipv4:[^']*/, `ipv4:${addresses}`)
  writeFileSync(path.join(folder, 'channel.py'), `from client import *\n${channel}${read}\n`)
  t.equal(output(['channel.py']), '2500\n')

  await cluster.node((await cluster.leader()) ?? '').kill()
  t.equal(output(['channel.py']), '2500\n')
  const changeId = propose('/prod/payments/retries', '3')
  approve('bob', changeId)
  t.match(approve('carol', changeId), 'ACTIVE')
})

// Inside a test: otherwise tap may end, and remove the folder, while the nodes still write to it.
await t.test('the cluster stops', () => cluster.stop())
