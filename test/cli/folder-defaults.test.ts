// @integration
/** What the cluster's folder answers need not be said, and is said by the command instead. */
import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import type { CountersignClient } from '../../src/client/api/index.js'
import { CountersignError } from '../../src/base/errors.js'
import { detachedDigest, encodeCanonical, type Json } from '../../src/core/signing/index.js'
import { AuditHarness, story } from '../support/state-machine/audit-harness.js'
import { loneMachine } from './lone-machine.js'
import { StaticLog } from './static-log.js'
import { run } from './terminal.js'

const away = () => Promise.reject(new CountersignError('UNREACHABLE', 'nobody answers'))
const nobody = { get: away, list: away, close: () => undefined } as unknown as CountersignClient

await t.test('the audit commands find log, mirror and whom to trust', async (t) => {
  const harness = new AuditHarness()
  story(harness)
  const log = new StaticLog(harness.leaves.map(({ bytes }) => bytes))
  const cosigners = ['node-1', 'node-2', 'node-3']
  log.checkpoint = new TextDecoder().decode(harness.checkpointCommand({ cosigners }).note)
  for (const part of harness.leaves.flatMap(({ parts }) => parts)) {
    log.parts.set(detachedDigest(part), part)
  }
  const { host } = new URL(await log.listen())
  t.teardown(() => log.close())
  const { clusterId, genesis } = harness
  const nodes = [
    { id: 'node-1', client: '127.0.0.1:1', status: '127.0.0.1:1' },
    { id: 'node-2', client: '127.0.0.1:1', status: host },
  ]
  const workingDirectory = t.testdir({
    '.countersign': {
      'cluster.json': JSON.stringify({ format: 1, clusterId, name: 'x', ca: 'ca.pem', nodes }),
      'genesis.json': Buffer.from(encodeCanonical(genesis as unknown as Json)),
      'ca.pem': '',
    },
  })
  const cs = async (line: string) => {
    const ran = await run(['audit', ...line.split(' ')], { workingDirectory, client: nobody })
    t.equal(ran.exit, 0, `${line}: ${ran.stderr}`)
    return ran
  }
  const policy = await cs('policy')
  t.equal(policy.stdout, harness.trustPolicy())
  t.match(policy.stderr, /Trusting .*\.countersign\/genesis\.json/)
  const monitor = await cs('monitor --once')
  t.match(monitor.stdout, `following http://${host}/tlog`, 'the first node is away')
  t.match(monitor.stderr, /Trusting a majority of the founding nodes/)
  t.match((await cs('fsck')).stdout, /^intact/)
  t.match((await cs('replay')).stdout, /all \d+ leaves verified/)
  t.match((await cs('export')).stdout, /"index":0/)
  await cs('proof --index 0 --out first.tlog-proof')
  await writeFile(path.join(workingDirectory, 'leaf'), harness.leaves[0]?.bytes ?? '')
  t.match((await cs('verify first.tlog-proof --leaf leaf')).stdout, /^valid/)
})

await t.test('without a folder it is said what is missing', async (t) => {
  const workingDirectory = t.testdir({ file: 'text' })
  const cases: readonly (readonly [line: string, next: RegExp])[] = [
    ['audit policy', /--genesis <file>/],
    ['audit monitor', /--policy <file>/],
    ['audit fsck', /--policy <file>/],
    ['audit replay', /--genesis <file>/],
    ['audit export --out lines', /address of a log/],
    ['edge', /--data <dir>/],
    ['node', /--config <folder of the node>/],
    ['witness', /--config <file>/],
  ]
  for (const [line, next] of cases) {
    const { json, exit } = await run([...line.split(' '), '--json'], { workingDirectory })
    t.equal(exit, 2, line)
    t.match(json.error, { code: 'USAGE', details: { next } }, line)
  }
})

await t.test('the only key in the folder signs; among several nobody guesses', async (t) => {
  const workingDirectory = t.testdir()
  await run(['init', '--example'], { workingDirectory })
  const directory = path.join(workingDirectory, '.countersign')
  const client = await loneMachine(directory)
  const propose = () =>
    run(['propose', '--set', '/prod/x=1', '--title', 'x', '--yes'], { workingDirectory, client })
  t.match((await propose()).stderr, /USAGE: It is not clear who signs/)
  const elsewhere = path.join(workingDirectory, 'others')
  await mkdir(elsewhere)
  for (const id of ['alice', 'carol', 'agent', 'pipeline']) {
    const name = `${id}.key.pem`
    await rename(path.join(directory, 'people', name), path.join(elsewhere, name))
  }
  const ran = await propose()
  t.equal(ran.exit, 0, ran.stderr)
  t.match(ran.stderr, /Signing as bob, who has the only key in/)
})

await t.test('several nodes in a folder are not guessed among', async (t) => {
  const workingDirectory = t.testdir()
  await run(['init', '--example'], { workingDirectory })
  const ran = await run(['node'], { workingDirectory })
  t.match(ran.stderr, /node-1, node-2, node-3\. Choose one with --config/)
})

await t.test('a missing cluster is reported before a missing person', async (t) => {
  const lost = await run(['approve', 'b634', '--dir', 'none'], { workingDirectory: t.testdir() })
  t.match(lost.stderr, /no cluster files/, 'and not that nobody is named')
})

await t.test('a key that is not in place, or a wrong name, is said so', async (t) => {
  const workingDirectory = t.testdir({ 'dora.key.pem': '' })
  await run(['init', '--example'], { workingDirectory })
  const as = (person: string) =>
    run(['propose', '--set', '/prod/x=1', '--title', 'x', '--as', person], { workingDirectory })
  t.match(
    (await as('dora')).stderr,
    /next: dora\.key\.pem is in the current folder\. .*: `mv dora\.key\.pem /,
  )
  t.match((await as('bop')).stderr, /next: There are keys for agent, alice, bob, carol, pipeline\./)
})

await t.test('a folder without nodes runs none', async (t) => {
  const workingDirectory = t.testdir()
  await run(['init', '--example'], { workingDirectory })
  await rm(path.join(workingDirectory, '.countersign/nodes'), { recursive: true })
  const ran = await run(['up'], { workingDirectory })
  t.match(
    ran.stderr,
    /No node of this cluster is in .*\n.*`countersign node` in the folder of its node/,
  )
  const again = await run(['init', '--example'], { workingDirectory })
  t.match(again.stderr, /ALREADY_INITIALISED.*\n.*see `countersign status`/)
})
