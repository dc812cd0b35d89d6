// @slow
/** What happens every month: somebody joins, leaves, has a new laptop, lost a key, is called otherwise. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir({ elsewhere: {} })
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

async function cs(line: string, ...more: string[]): Promise<Ran> {
  return run([...line.split(' '), ...more, '--dir', 'c'], { workingDirectory, client })
}

async function json(line: string, ...more: string[]): Promise<Ran['json']> {
  return (await cs(line, ...more, '--json', '--yes')).json
}

/** Proposes by this line, approves by two, and hands back what the proposal said. */
async function carried(line: string, approvers: readonly string[], ...more: string[]) {
  const { ok, result, error } = await json(line, ...more)
  if (!ok) throw new Error(`${line}: ${error.code} ${error.message}`)
  const id = String(result['changeId'])
  for (const person of approvers) await json(`approve ${id} --as ${person}`)
  const { value } = await client.getChange(id)
  await tick(client, path.join(workingDirectory, 'c'))
  if (value.state !== 'ACTIVE') throw new Error(`${line}: ${value.state}`)
  return result
}

interface Listed {
  readonly id: string
  readonly status: string
  readonly displayName: string
  readonly groups: readonly string[]
  readonly sponsor?: string
  readonly keys: readonly { readonly keyId: string; readonly status: string }[]
}

async function personCalled(id: string): Promise<Listed> {
  const people = (await json('people')).result['people'] as readonly Listed[]
  const found = people.find((each) => each.id === id)
  if (found === undefined) throw new Error(`There is no ${id}.`)
  return found
}

const keyOf = async (id: string): Promise<string> => (await personCalled(id)).keys[0]?.keyId ?? ''

await t.test(
  'key new works without a cluster, and its request is good for a founding only',
  async (t) => {
    const elsewhere = path.join(workingDirectory, 'elsewhere')
    const there = (...argv: string[]): Promise<Ran> => run(argv, { workingDirectory: elsewhere })
    const made = await there('key', 'new', 'dave')
    t.equal(made.exit, 0, made.stderr)
    t.match(
      made.stderr,
      /To found a cluster: send the request to the person who runs `countersign init`/,
    )
    t.match(made.stderr, '  countersign key request --as dave --key dave.key.pem --dir <folder>\n')
    const before = await readFile(path.join(elsewhere, 'dave.key.pem'), 'utf8')
    const again = await there('key', 'new', 'dave', '--json')
    t.match(again.json.error, {
      code: 'KEY_FILE',
      message: /already exists\. It was not changed/,
    })
    t.equal(await readFile(path.join(elsewhere, 'dave.key.pem'), 'utf8'), before)

    const file = path.join('elsewhere', 'dave.key-request.json')
    const early = await json('person add dave --as alice --group operators --key-file', file)
    t.match(early.error, {
      message: /created without a cluster/,
      details: { next: /key request --as dave --cluster-id/ },
    })
    const asked = await json('key request dave --key', path.join('elsewhere', 'dave.key.pem'))
    t.match(asked.result, {
      person: 'dave',
      requestFile: path.join(elsewhere, 'dave.key-request.json'),
    })
    await carried('person add dave --as alice --group operators --key-file', ['bob', 'carol'], file)
    t.match(await json('key ack --as dave --key', path.join('elsewhere', 'dave.key.pem')), {
      ok: true,
    })
  },
)

await t.test('a passphrase is asked for at a terminal, and may be left out', async (t) => {
  const ask = async (name: string, ...answers: string[]): Promise<Ran> =>
    run(['key', 'new', name, '--out', `${name}.pem`, '--dir', 'c'], {
      workingDirectory,
      client,
      answers,
    })
  const open = await ask('open', '')
  t.equal(open.exit, 0, open.stderr)
  t.notMatch(open.stdout, /passphrase/)
  const sealed = await ask('sealed', 'one two', 'one two')
  t.match(sealed.stdout, /protected by a passphrase/)
  t.match(
    (await ask('typo', 'one', 'two')).stderr,
    /The two passphrases differ\. No key was created/,
  )
  t.match((await ask('gone')).stderr, /No passphrase was given/)
})

await t.test('person add shows the short code that key new showed', async (t) => {
  const [, code = 'none'] = /fingerprint +(\S+)/.exec((await cs('key new fred')).stdout) ?? []
  const asked = await run('person add fred --as alice --group operators --dir c'.split(' '), {
    workingDirectory,
    client,
    answers: ['n'],
  })
  t.match(asked.stderr, `Ask fred whether \`key new\` showed the fingerprint ${code} for the key.`)
  t.match(asked.stdout + asked.stderr, /fingerprint +\S+ \(of this change\)/)
})

await t.test('--key names the file of a new key, too', async (t) => {
  const { result } = await json('key new named --key named.pem')
  const keyFile = path.join(workingDirectory, 'named.pem')
  t.match(result, { keyFile })
  t.match(await readFile(keyFile, 'utf8'), /PRIVATE KEY/)
})

await t.test('the next step that key new names fits whoever it is', async (t) => {
  const known = await cs('key new bob --out bob-laptop.key.pem')
  t.match(known.stderr, /countersign key add bob --key-file .*bob-laptop\.key-request\.json/)
  t.notMatch(known.stderr, /person add/)
  t.match((await cs('key new zoe')).stderr, /countersign person add zoe --group <group> /)
  const joined = await cs('key new dave --out dave-2.key.pem')
  t.match(joined.stderr, /key add dave/, 'who joined after the founding is known, too')
})

await t.test('a second key, and a new one in the place of the old', async (t) => {
  const first = await keyOf('bob')
  const added = await carried('key add bob --as alice --key-file bob-laptop.key-request.json', [
    'bob',
    'carol',
  ])
  t.match(added, { person: 'bob', revokedKeys: [] })
  t.match(await json('key ack --as bob --key bob-laptop.key.pem'), { ok: true })
  t.match((await json('key add bob --as alice --key-file bob-laptop.key-request.json')).error, {
    message: /is already registered/,
  })
  await cs('key new bob --out bob-3.key.pem')
  const unclear = await json('key replace bob --as alice --key-file bob-3.key-request.json')
  t.match(unclear.error, { message: /bob has 2 keys/, details: { next: /--old <key>/ } })
  const replaced = await carried(
    `key replace bob --as alice --old ${first.slice(0, 8)} --key-file bob-3.key-request.json`,
    ['bob', 'carol'],
  )
  t.match(replaced, { revokedKeys: [first] })
  const { keys } = await personCalled('bob')
  t.same(keys.filter(({ status }) => status === 'active').length, 2)

  await t.test('a revoked key does not come back, and a key is of one person', async (t) => {
    const back = await json('key add bob --as alice --key-file c/people/bob.key.pem')
    t.match(back.error, {
      message: /was revoked and cannot be used again/,
      details: { next: /key new --as bob/ },
    })
    const stolen = await json('key add carol --as alice --key-file c/people/alice.key.pem')
    t.match(stolen.error, { message: /already belongs to alice/ })
    const others = await json('key add carol --as alice --key-file bob-3.key-request.json')
    t.match(others.error, { message: /is the key request of bob, not of carol/ })
  })
})

await t.test('a lost key is revoked by others, the last one with a warning', async (t) => {
  await json('key ack --as bob --key bob-3.key.pem')
  const [lost] = (await personCalled('dave')).keys
  const sheet = await cs('key revoke dave --as alice --yes')
  t.match(sheet.stderr, /This is the last key of dave\. Without a new key, dave cannot sign/)
  t.match((await json('key revoke 00000000 --as alice')).error, {
    message: /There is no key 00000000/,
  })
  const id = /change ([0-9a-f]{32})/.exec(sheet.stdout)?.[1] ?? ''
  await json(`approve ${id} --as carol`)
  await run(['approve', id, '--as', 'bob', '--key', 'bob-3.key.pem', '--yes', '--dir', 'c'], {
    workingDirectory,
    client,
  })
  t.match((await personCalled('dave')).keys, [{ keyId: lost?.keyId, status: 'revoked' }])
  t.match((await json('key revoke dave --as alice')).error, { message: /dave has no active key/ })
})

await t.test('names and groups', async (t) => {
  const approvers = ['carol']
  const approve = async (result: Ran['json']['result']): Promise<void> => {
    const id = String(result['changeId'])
    for (const person of approvers) await json(`approve ${id} --as ${person}`)
    const { state } = (await json(`approve ${id} --as bob --key bob-3.key.pem`)).result
    t.equal(state, 'ACTIVE')
    await tick(client, path.join(workingDirectory, 'c'))
  }
  await approve((await json('person rename dave --as alice', 'Dave Miller')).result)
  t.match(await personCalled('dave'), { displayName: 'Dave Miller' })
  await approve((await json('person groups --as alice --leave operators', 'dave miller')).result)
  t.match(await personCalled('dave'), { groups: [] })
  await approve((await json('person sponsor agent carol --as alice')).result)
  t.match(await personCalled('agent'), { sponsor: 'carol' })
  await approve((await json('person suspend dave --as alice')).result)
  t.match(await personCalled('dave'), { status: 'suspended' })
  await approve((await json('person resume dave --as alice')).result)
  t.match(await personCalled('dave'), { status: 'active' })
  for (const [line, message] of [
    ['person groups dave --as alice', /The group is missing/],
    ['person groups dave --as alice --join operator', /There is no group operator/],
    ['person groups dave --as alice --leave operators', /is not in operators/],
    ['person groups bob --as alice --join operators', /is already in operators/],
    ['person groups bobb --as alice --join operators', /There is no person bobb/],
    [
      'person sponsor bob carol --as alice',
      /bob is a human\. Only a pipeline or AI agent has a sponsor/,
    ],
    ['person suspend bob --as alice', /Too few people would be left to approve/],
  ] as const) {
    t.match((await json(line)).error, { message }, line)
  }
  const near = (await json('person groups dave --as alice --join operator')).error
  t.match(near.details, { next: /Did you mean operators\?/ })
})

await t.test('somebody leaves: one change, and open changes are named', async (t) => {
  const stuck = await json('person remove carol --as alice')
  t.match(stuck.error, {
    code: 'WOULD_STRAND_QUORUM',
    message:
      'Too few people would be left to approve: deployments/admission needs one more person from operators when alice proposes.',
  })
  await cs('key new erin')
  const bob = ['--key', 'bob-3.key.pem']
  const added = await json('person add erin --as alice --group operators')
  const id = String(added.result['changeId'])
  await json(`approve ${id} --as carol`)
  await json(`approve ${id} --as bob`, ...bob)
  await tick(client, path.join(workingDirectory, 'c'))
  t.match(await json('key ack --as erin'), { ok: true })
  const waiting = String(
    (await json('propose --as alice --set /prod/x=1 --title x')).result['changeId'],
  )
  await json(`approve ${waiting} --as carol`)
  const own = String(
    (await json('propose --as carol --set /prod/y=1 --title y')).result['changeId'],
  )

  const remove = await json('person remove carol --as alice')
  t.match(remove.result, {
    person: 'carol',
    leftGroups: ['operators'],
    revokedKeys: { length: 1 },
    agents: ['agent'],
    approvals: [{ ruleId: 'people.approvals-tight' }],
    openChanges: [
      { changeId: own, effect: 'voided' },
      { changeId: waiting, effect: 'approvals-lost', lost: ['carol'] },
    ],
  })
  const change = String(remove.result['changeId'])
  await json(`approve ${change} --as erin`)
  await json(`approve ${change} --as bob`, ...bob)
  t.match(await personCalled('carol'), {
    status: 'removed',
    groups: [],
    keys: [{ status: 'revoked' }],
  })
  t.match((await client.getChange(own)).value.state, 'VOIDED')
  t.match((await client.getChange(waiting)).value, { state: 'OPEN', approvals: 0 })
  t.match((await json('person remove carol --as alice')).error, { message: /was already removed/ })
  t.match((await json('person add carol --as alice --key-file c/people/carol.key.pem')).error, {
    message: /was removed, and an id cannot be used again/,
  })
})

await t.test('people and key ack say what a new key waits for', async (t) => {
  const here = { workingDirectory: t.testdir() }
  await run(['init', '--example'], here)
  const directory = path.join(here.workingDirectory, '.countersign')
  const client = await loneMachine(directory)
  const typed = (line: string) => run(line.split(' '), { ...here, client })
  await typed('key new erin')
  const added = await typed('person add erin --as alice --group operators --yes --json')
  const id = String(added.json.result['changeId'])
  for (const person of ['bob', 'carol']) await typed(`approve ${id} --as ${person} --yes`)
  await tick(client, directory)

  const { stdout } = await typed('people')
  t.match(stdout, /^erin .* pending: waits for `key ack`$/m)
  t.match(stdout, /^agent +Alice's agent; sponsor alice/m)
  t.match(stdout, /^SERVICE .*\nanalyser .*Risk reports of the nodes\n +\w{8} \(analyse\)$/m)
  t.notMatch(stdout.slice(0, stdout.indexOf('SERVICE')), /analyser|detector/)
  const narrow = await run(['people'], { ...here, client, isTerminal: true })
  t.match(narrow.stdout, /^PERSON +KIND.*^SERVICE +STATUS/ms, 'still tables at 80 columns')

  t.match(
    (await typed('key ack --as erin')).stdout,
    /is acknowledged\nYou can propose now, and approve changes proposed after \d{4}-.*\.\n$/,
  )
})

await t.test('person add warns of an agent that no rule lets propose', async (t) => {
  await cs('key new idle --uses propose')
  const add = 'person add idle --as alice --kind agent --sponsor alice --yes --scope'
  t.match(await cs(add, '/elsewhere/**'), { exit: 0, stderr: 'no rule lets idle propose' })
})

await t.test('a key that only proposes stays so in every suggested command', async (t) => {
  const elsewhere = path.join(workingDirectory, 'elsewhere')
  const make = (): Promise<Ran> =>
    run(['key', 'new', 'builder', '--uses', 'propose'], { workingDirectory: elsewhere })
  t.match((await make()).stderr, '--key builder.key.pem --uses propose --dir <folder>')
  t.match((await make()).stderr, /key request --as builder --key \S+ --uses propose`/)
  const add =
    'person add builder --as alice --kind agent --sponsor alice --scope /app/** --key-file'
  const file = path.join('elsewhere', 'builder.key-request.json')
  t.match((await json(add, file)).error, { details: { next: /--cluster-id \S+ --uses propose`/ } })
  const key = path.join('elsewhere', 'builder.key.pem')
  const asked = await cs('key request builder --uses propose --key', key)
  t.match(asked.stderr, 'person add builder --kind agent --sponsor <person> --scope <paths>')
})
