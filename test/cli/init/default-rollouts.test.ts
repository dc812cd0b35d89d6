// @slow
/** What a new cluster lets one person undo, and what `--stages` adds. */
import { readdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { makeKeyRequest } from '../../../src/tasks/provisioning/key-request.js'
import { generateSigner, readKeyFile, writeKeyFile } from '../../../src/core/signing/key-file.js'
import { briefGenesisLines } from '../../../src/cli/init/summary.js'
import { readClusterDirectory } from '../../../src/client/api/index.js'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const founders = ['alice', 'bob', 'carol']
const people = founders.map((id) => `--person ${id}.key-request.json`).join(' ')

async function setup(t: Test) {
  const workingDirectory = t.testdir()
  for (const person of founders) {
    const signer = generateSigner()
    const holder = { clusterId: '0'.repeat(64), person, nowMs: Date.now() }
    const request = await makeKeyRequest(holder, signer, ['approve', 'propose'])
    await writeKeyFile(path.join(workingDirectory, `${person}.key.pem`), signer)
    await writeFile(
      path.join(workingDirectory, `${person}.key-request.json`),
      JSON.stringify(request),
    )
  }
  const init = (line: string) => run(['init', ...line.split(' '), '--yes'], { workingDirectory })
  return { init, workingDirectory, directory: path.join(workingDirectory, '.countersign') }
}

async function found(t: Test, options: string) {
  const { init, workingDirectory, directory } = await setup(t)
  const ran = await init(options)
  t.equal(ran.exit, 0, ran.stderr)
  const client = await loneMachine(directory)
  const as = async (person: string, line: string) => {
    const key = options.includes('--example') ? [] : ['--key', `${person}.key.pem`]
    const words = [...line.split(' '), '--as', person, ...key, '--yes', '--json']
    return (await run(words, { workingDirectory, client })).json
  }
  const activate = async (line: string) => {
    const id = String((await as('alice', `propose --title x ${line}`)).result['changeId'])
    await as('bob', `approve ${id}`)
    t.match(await as('carol', `approve ${id}`), { result: { state: 'ACTIVE' } }, line)
    return id
  }
  const undo = async (line: string) => as('bob', `rollback ${await activate(line)}`)
  return { ran, client, directory, activate, undo, as }
}

await t.test('init says which safe defaults a cluster lacks', async (t) => {
  const lacking = async (t: Test, options: string): Promise<readonly string[]> => {
    const { json } = await (await setup(t)).init(`${options} --json`)
    return (json.result['warnings'] as string[]).filter((text) => text.includes('#safe-defaults'))
  }
  for (const options of [
    '--example',
    '--example --stages',
    people,
    `${people} --path /**`,
    `${people} --low-risk /staging/** --pipelines --emergencies --stages`,
  ]) {
    await t.test(options, async (t) => t.strictSame(await lacking(t, options), []))
  }
})

await t.test('the summary says that failing replicas undo a change', async (t) => {
  const { init, directory } = await setup(t)
  await init(`${people} --low-risk /test/**`)
  const { genesis } = await readClusterDirectory(directory)
  t.match(briefGenesisLines(genesis).join('\n'), /fail with it\n/)
})

await t.test('without an option, staging takes changes and can be promoted', async (t) => {
  const { directory, client, as } = await found(t, people)
  const { genesis } = await readClusterDirectory(directory)
  t.match(briefGenesisLines(genesis).join('\n'), '/staging/**  2 approvals')
  const proposed = await as('alice', 'propose --title x --set /staging/shop/pool=20')
  const id = String(proposed.result['changeId'])
  t.match(await as('bob', `approve ${id}`), { result: { state: 'OPEN' } })
  t.match(await as('carol', `approve ${id}`), { result: { state: 'ACTIVE' } })
  t.match((await client.get('/staging/shop/pool')).value.content, { value: 20 })
  const promoted = await as('alice', `propose --promote ${id}`)
  const { value } = await client.getChange(String(promoted.result['changeId']))
  t.strictSame(value.paths, ['/prod/shop/pool'])
  t.match(await as('alice', 'propose --title x --set /prod/shop/other=1'), { ok: true })
  t.match(await as('alice', 'propose --safe-defaults'), {
    error: { message: 'safe defaults already' },
  })
})

await t.test('founders who name their own paths get no rule for staging', async (t) => {
  const { as } = await found(t, `${people} --path /live/**`)
  t.match(await as('alice', 'propose --title x --set /staging/a=1'), {
    error: { code: 'AUTHOR_NOT_ALLOWED' },
  })
})

const noGrant = { error: { code: 'NO_GRANT' } }
const group = '--set /sys/groups/oncall={"name":"oncall","purpose":"x","members":["bob"]}'

for (const options of ['--example', `${people} --path /**`]) {
  await t.test(`one person undoes values, and nothing else: init ${options}`, async (t) => {
    const { client, activate, undo } = await found(t, options)
    await activate('--set /prod/a=1')
    t.match(await undo('--set /prod/a=2'), { ok: true })
    t.match((await client.get('/prod/a')).value.content, { value: 1 })
    t.match(await undo(group), noGrant)
    t.match(await undo('--set /prod/b=1 --set /admission/x=1'), noGrant)
  })
}

await t.test('a majority of the detectors can roll back, and never one alone', async (t) => {
  for (const [nodes, count] of [
    [1, 2],
    [3, 2],
    [5, 3],
  ] as const) {
    await t.test(`${nodes} nodes`, async (t) => {
      const places = Array.from({ length: nodes }, (_, n) => `--node n${n}=127.0.0.${n + 1}`)
      const { client } = await found(t, `--example ${places.join(' ')}`)
      t.match((await client.get('/sys/policies/prod')).value.content, {
        value: { rules: [{ rollback: { by: [{ count: 1 }, { count, group: 'detectors' }] } }] },
      })
    })
  }
})

await t.test(
  'a new cluster requires stages, and makes the key with which units report',
  async (t) => {
    const { ran, client, directory, activate } = await found(t, people)
    t.match(ran.stderr, /Edges report as reporter with \S*reporter\.key\.pem/)
    const { keyId } = await readKeyFile(path.join(directory, 'reporter.key.pem'))
    const valueAt = async (at: string) => (await client.get(at)).value.content
    t.match(await valueAt(`/sys/keys/${keyId}`), { value: { person: 'reporter' } })
    t.match(await valueAt('/sys/groups/reporters'), { value: { members: ['reporter'] } })
    t.match(await valueAt('/sys/policies/config'), {
      value: { rules: [{ bake: { reports: { from: ['reporters'] } } }] },
    })
    const planOf = async (at: string) =>
      (await client.getChange(await activate(`--set ${at}=1`))).value.rollout?.plan
    await activate('--set /sys/services/shop={"name":"shop","reads":["/prod/shop/**"],"calls":[]}')
    t.match(await planOf('/prod/shop/a'), [{ share: 10 }, { share: 100 }])
    t.equal(await planOf('/prod/a'), undefined, 'no service reads it')
  },
)

await t.test('a draft with stages gets its reporter, and unfit options are refused', async (t) => {
  const { init, directory } = await setup(t)
  for (const [line, message] of [
    ['--example --draft founding.yaml', /Use --example or --draft, not both/],
    ['--example --approvals 3', /do not apply to --example/],
    ['--genesis-file x.yaml --name shop', /do not apply to --example or a genesis file/],
    ['--genesis-file x.yaml --cool-off 1h', /does not apply to a genesis file/],
    ['--genesis-file x.yaml --stages', /does not apply to a genesis file/],
    [`${people} --stages --path /**`, /cannot go out in stages/],
  ] as const) {
    t.match(await init(line), { exit: 2, stderr: message }, line)
  }
  await init(`${people} --stages --draft founding.yaml`)
  t.match(await init('--genesis-file founding.yaml --draft other.yaml'), {
    exit: 0,
    stderr: /--draft has no effect/,
  })
  t.ok((await readdir(directory)).includes('reporter.key.pem'))
})

await t.test('the example takes a cool-off', async (t) => {
  const { directory } = await found(t, '--example --cool-off 2h')
  t.equal((await readClusterDirectory(directory)).genesis.coolOff, '2h')
})

const emergency = 'propose --emergency --reason Down --set /prod/a=2'

for (const options of ['--example --stages', `${people} --stages`, `${people} --path /**`]) {
  await t.test(`three people can push and ratify an emergency: init ${options}`, async (t) => {
    const { client, activate, as } = await found(t, options)
    await activate('--set /prod/a=1')
    const { result } = await as('alice', emergency)
    const id = String(result['changeId'])
    t.equal(result['state'], 'OPEN')
    t.match(await as('alice', `approve ${id}`), { error: { code: 'SELF_APPROVAL' } })
    t.match(await as('bob', `approve ${id}`), { result: { state: 'ACTIVE' } })
    t.match((await client.get('/prod/a')).value.content, { value: 2 })
    for (const by of ['bob', 'carol']) await as(by, `ratify ${id}`)
    t.equal((await client.getChange(id)).value.review?.state, 'ratified')
    t.match(await as('alice', `propose --emergency --reason Down ${group}`), { ok: false })
  })
}

for (const options of [
  '--example --no-emergencies',
  `${people} --no-emergencies`,
  `${people} --low-risk /prod/**`,
]) {
  await t.test(`no emergency rule: init ${options}`, async (t) => {
    const { client } = await found(t, options)
    await t.rejects(client.get('/sys/policies/emergencies'), { code: 'UNKNOWN_PATH' })
  })
}
