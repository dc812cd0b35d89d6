// @integration
import path from 'node:path'
import t, { type Test } from 'tap'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import { shortCode } from '../../../src/core/signing/index.js'
import { writeKeyFile } from '../../../src/core/signing/key-file.js'
import {
  group,
  json,
  person,
  policy,
  rule,
  signerOf,
  StateMachineHarness,
} from '../../support/state-machine/harness.js'
import { harnessTerminal } from '../harness-terminal.js'

const one = (name: string) => [{ count: 1, group: name }]

function office(): StateMachineHarness {
  const database = rule('db', ['/prod/db/**'], { propose: { groups: ['dba'] }, veto: one('dba') })
  return new StateMachineHarness({
    humans: ['alice', 'bob', 'carol', 'dave'],
    groups: [group('dba', ['alice', 'bob'])],
    prod: { bake: { for: '1h' }, rollback: { plan: 'inverse', by: one('operators') } },
    policies: [{ name: 'db', document: policy(database) }],
    genesis: { featureLevel: featureLevelMax, coolOff: '24h' },
  })
}

/** Runs `whoami` for `as`, with the key of `keyOf` in the folder. */
async function whoami(
  t: Test,
  harness: StateMachineHarness,
  as: string,
  keyOf: string | null = as,
) {
  const { cs, directory } = await harnessTerminal(harness, t.testdir())
  if (keyOf !== null && as !== 'carol') {
    await writeKeyFile(path.join(directory, 'people', `${as}.key.pem`), signerOf(keyOf))
  }
  const { stdout, exit } = await cs(['whoami', '--as', as])
  t.equal(exit, 0)
  return { stdout, result: (await cs(['whoami', '--as', as, '--json'])).json.result }
}

await t.test('it takes all rules over a path together, as the nodes do', async (t) => {
  const harness = office()
  const { stdout } = await whoami(t, harness, 'carol')
  t.same(stdout.split('\n'), [
    'carol',
    '  groups      operators',
    `  key         ${signerOf('carol').keyId.slice(0, 8)} (approve, propose)`,
    `  fingerprint ${shortCode(signerOf('carol').keyId)} (of the key)`,
    `  cluster     example (${harness.clusterId.slice(0, 8)})`,
    '  folder      .countersign (this folder)',
    '',
    'PATHS        PROPOSE  APPROVE  VETO  ROLL BACK',
    '/prod/**     yes      yes      no    yes',
    '/prod/db/**  no       yes      no    yes',
    '/sys/**      yes      yes      no    no',
    '',
  ])
  t.equal(harness.propose({ by: 'carol', set: { '/prod/db/a': 1 } }).result?.kind, 'refused')
  t.match((await whoami(t, harness, 'bob')).stdout, /\/prod\/db\/\*\* +yes +yes +yes +yes/)
})

await t.test('an AI agent may only propose', async (t) => {
  const { result } = await whoami(t, office(), 'agent')
  t.same(result['obstacles'], [])
  t.same(result['rights'], [
    { paths: '/prod/**', may: ['propose'], notYet: [] },
    { paths: '/prod/db/**', may: [], notYet: [] },
    { paths: '/sys/**', may: [], notYet: [] },
  ])
})

await t.test('it follows a new key until it can approve', async (t) => {
  const harness = office()
  const laptop = signerOf('laptop')
  const shown = async () => (await whoami(t, harness, 'dave', 'laptop')).stdout
  t.match(await shown(), /\/prod\/\*\* +not yet +not yet +no +not yet\n[^]*is not registered/)
  const set = { [`/sys/keys/${laptop.keyId}`]: json(harness.newKey('dave', laptop)) }
  harness.carry({ by: 'alice', kind: 'identity', set }, ['bob', 'carol'])
  harness.tick()
  t.match(await shown(), 'until you run `countersign key ack`')
  harness.acknowledge('dave', laptop)
  t.match(await shown(), /\/prod\/\*\* +yes +not yet +no +yes\n[^]*proposed from 2026-01-06/)
})

await t.test('`people` names the cool-off only for a key that approves', async (t) => {
  const harness = office()
  for (const uses of [['propose'], ['approve', 'propose']] as const) {
    const signer = signerOf(uses.join())
    const key = { ...harness.newKey('dave', signer), uses }
    const set = { [`/sys/keys/${signer.keyId}`]: json(key) }
    harness.carry({ by: 'alice', kind: 'identity', set }, ['bob', 'carol'])
    harness.tick()
    harness.acknowledge('dave', signer)
  }
  const { cs } = await harnessTerminal(harness, t.testdir())
  const { stdout } = await cs(['people'])
  t.match(stdout, '(approve, propose) can approve from')
  t.match(stdout, `${signerOf('propose').keyId.slice(0, 8)} (propose)`)
  t.notMatch(stdout, '(propose) can approve')
})

await t.test('it says why somebody cannot sign', async (t) => {
  const harness = office()
  const shown = async (as: string, keyOf?: string | null) =>
    (await whoami(t, harness, as, keyOf)).stdout
  t.match(await shown('zoe'), 'There is no person zoe in this cluster.')
  t.match(await shown('bob', null), /key +none here[^]*There is no key of bob here/)
  t.match(await shown('bob', 'alice'), 'This key is registered for alice, not for bob.')
  const set = { '/sys/people/dave': json(person('dave', { status: 'suspended' })) }
  harness.carry({ by: 'alice', kind: 'identity', set }, ['bob', 'carol'])
  t.match(await shown('dave'), 'dave is suspended.')
})

await t.test('without an answer it still names the person and the cluster', async (t) => {
  const { cs, client } = await harnessTerminal(office(), t.testdir())
  const list = () => Promise.reject(new CountersignError('UNREACHABLE', 'No node answers.'))
  const ran = await cs(['whoami'], { client: { ...client, list } })
  t.match(ran, { exit: 8, stderr: /^carol\n {2}cluster +example[^]*UNREACHABLE/ })
})
