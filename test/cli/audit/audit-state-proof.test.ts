// @integration
/** Proves from a mirror what value a path had after a leaf, and verifies the proof from its file alone. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { AuditHarness, quorum } from '../../support/state-machine/audit-harness.js'
import { minute } from '../../support/state-machine/harness.js'
import { StaticLog } from '../static-log.js'
import { run } from '../terminal.js'

const harness = new AuditHarness()
harness.tick(minute)
const before = harness.leaves.length - 1
harness.carry({ by: 'alice', set: { '/prod/a': 17 } }, quorum)
const first = harness.leaves.length - 1
harness.carry({ by: 'alice', set: { '/prod/a': 18 } }, quorum)
const second = harness.leaves.length - 1
harness.carry({ by: 'alice', set: { '/prod/a': null } }, quorum)
const last = harness.leaves.length - 1

const workingDirectory = t.testdir({
  policy: harness.trustPolicy(),
  'genesis.json': Buffer.from(encodeCanonical(harness.genesis as unknown as Json)),
})
const cli = (...argv: readonly string[]) => run(['audit', ...argv], { workingDirectory })

const log = new StaticLog(harness.leaves.map(({ bytes }) => bytes))
log.checkpoint = new TextDecoder().decode(harness.checkpointCommand().note)
const url = await log.listen()
await cli('monitor', url, '--policy', 'policy', '--mirror', 'mirror', '--once')
await log.close()

const prove = (index: number, at = '/prod/a', out = 'proof.json') =>
  cli(
    'proof',
    'mirror',
    '--state',
    at,
    '--index',
    String(index),
    '--genesis',
    'genesis.json',
    '--out',
    out,
  )

await t.test('a value, an older one, and none', async (t) => {
  const stood = [
    [before, null],
    [first, 17],
    [second - 1, 18],
    [second, 18],
    [last, null],
  ] as const
  for (const [index, value] of stood) {
    const proved = await prove(index)
    t.equal(proved.exit, 0, proved.stderr)
    const { json, exit, stderr } = await cli('verify', 'proof.json', '--policy', 'policy', '--json')
    t.equal(exit, 0, stderr)
    t.match(json.result, { verdict: 'valid', index: String(index), path: '/prod/a' })
    const record = json.result['record'] as { readonly content: { readonly value: Json } } | null
    t.equal(record?.content.value ?? null, value, `after leaf ${index}`)
  }
  const said = await cli('verify', 'proof.json', '--policy', 'policy')
  t.match(said.stdout, /\/prod\/a {2}did not exist/)
})

await t.test('what a key of genesis is has a proof too, without its standing', async (t) => {
  const keyId = harness.genesis.keys[0]?.keyId ?? ''
  t.equal((await prove(last, `/sys/keys/${keyId}`)).exit, 0)
  t.equal((await cli('verify', 'proof.json', '--policy', 'policy')).exit, 0)
})

await t.test('whatever is changed in the file, it proves nothing', async (t) => {
  await prove(first)
  const file = path.join(workingDirectory, 'proof.json')
  const text = await readFile(file, 'utf8')
  const other = JSON.parse(text) as Record<string, unknown>
  const changes: readonly [string, string][] = [
    ['another value', text.replace('"value": 17', '"value": 18')],
    ['another path', text.replaceAll('/prod/a', '/prod/b')],
    ['no value', JSON.stringify({ ...other, record: undefined }, null, 2)],
    ['no record', text.replace(/"content": \{[^}]*\},/, '')],
    ['another place', text.replace(`index ${first}`, `index ${first - 1}`)],
  ]
  for (const [what, changed] of changes) {
    t.not(changed, text, what)
    await writeFile(file, changed)
    const { exit, stderr } = await cli('verify', 'proof.json', '--policy', 'policy')
    t.equal(exit, 9, `${what}: ${stderr}`)
  }
  await writeFile(file, text.replace('"levels"', '"level"'))
  t.equal((await cli('verify', 'proof.json', '--policy', 'policy')).exit, 3)
})

await t.test('what cannot be proved is said', async (t) => {
  t.match(await prove(last + 1), { exit: 2, stderr: /has no entry/ })
  t.match(await prove(last, 'no path'), { exit: 2, stderr: /is not a valid path/ })
  const without = await cli('proof', 'mirror', '--state', '/prod/a', '--index', '1')
  t.match(without, { exit: 2, stderr: /--genesis/ })
})
