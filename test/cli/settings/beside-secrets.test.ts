// @integration
/** A setting is pulled or named, and is imported alone, wherever it stands beside a secret. */
import t from 'tap'
import { parse, stringify } from 'yaml'
import { isThorough } from '../../support/thorough.js'
import { Shop, succeeded, type Copy } from './two-copies.js'

const shop = await Shop.open(t.testdir())
const identity = `--identity ${shop.identityFile}`
const secret = (mark: string): string => `Zk3-uW8p-r41T${mark}`

type Item = Readonly<Record<string, string | readonly Item[]>>
interface Settings {
  readonly host: string
  readonly password: string
  readonly peers: readonly Item[]
}

const bank = { name: 'bank', host: 'b1', password: secret('b') }
const post = { name: 'post', host: 'p1', password: secret('p') }
const open = { name: 'open', host: 'o1' }
const mail = { name: 'mail', host: 'm1', password: secret('m') }
const hub = (...links: Item[]): Item => ({ name: 'hub', links })
const unnamed = ({ host, password }: typeof bank): Item => ({ host, password })
const usual: Settings = { host: 'h1', password: secret('h'), peers: [bank, post, open] }

function flatLines(value: unknown, at: string): readonly string[] {
  if (typeof value === 'string') return [`${at.slice(1)}=${value}\n`]
  return Object.entries(value as object).flatMap(([name, one]) =>
    flatLines(one, Array.isArray(value) ? `${at}[${name}]` : `${at}.${name}`),
  )
}

const tomlOf = (value: unknown): string =>
  Array.isArray(value)
    ? `[${value.map(tomlOf).join(', ')}]`
    : typeof value === 'string'
      ? `"${value}"`
      : `{ ${tomlLines(value as object).join(', ')} }`
const tomlLines = (mapping: object): readonly string[] =>
  Object.entries(mapping).map(([name, one]) => `${name} = ${tomlOf(one)}`)

const formats: Readonly<Record<string, (settings: Settings) => string>> = {
  yaml: (settings) => stringify(settings, { aliasDuplicateObjects: false }),
  json: (settings) => `${JSON.stringify(settings, null, 2)}\n`,
  toml: (settings) => `${tomlLines(settings).join('\n')}\n`,
  properties: (settings) => flatLines(settings, '').join(''),
  env: ({ host, password, peers }) =>
    `host=${host}\npassword=${password}\npeers='${JSON.stringify(peers)}'\n`,
}

interface Team {
  readonly below: string
  readonly alice: Copy
  /** He has no identity. */
  readonly bob: Copy
  readonly write: (copy: Copy, edit: Partial<Settings>) => Promise<void>
  /** Alice imports this version, and it takes effect. */
  readonly activate: (edit: Partial<Settings>, options?: string) => Promise<string>
}

let teams = 0

/** A flat file has a list only if the cluster has one, so the first import is always of YAML. */
async function teamOf(format: string, start: Partial<Settings>, options = ''): Promise<Team> {
  const below = `/prod/t${(teams += 1)}/`
  const first = await shop.copy('alice', below, 'app.yaml')
  const alice = await shop.copy('alice', below, `app.${format}`)
  const bob = await shop.copy('bob', below, `app.${format}`)
  const write: Team['write'] = (copy, edit) =>
    copy.write(formats[format]?.({ ...usual, ...start, ...edit }) ?? '')
  await first.write(stringify({ ...usual, ...start }))
  await shop.approve(await first.propose(options))
  for (const copy of [alice, bob]) await write(copy, {})
  await alice.run('drift')
  const activate: Team['activate'] = async (edit, more) => {
    await write(alice, edit)
    return shop.approve(await alice.propose(more))
  }
  return { below, alice, bob, write, activate }
}

type Lists = Readonly<Record<string, readonly string[] | undefined>>

async function resultOf(copy: Copy, line: string): Promise<Lists> {
  const { json, exit } = await copy.run(`${line} --json`)
  return (exit === 0 ? json.result : json.error.details) as Lists
}

const differencesOf = async (copy: Copy, options = ''): Promise<readonly string[]> =>
  ((await resultOf(copy, `drift ${options}`))['differences'] as unknown as { path: string }[]).map(
    ({ path }) => path,
  )

const writtenBy = async (changeId: string, below: string): Promise<readonly string[]> =>
  (await shop.client.getChange(changeId)).value.paths
    .filter((path) => !path.endsWith('~layout'))
    .map((path) => path.slice(below.length))

interface Position {
  readonly start?: readonly Item[]
  readonly peers: readonly Item[]
  /** Set if the file has no secret for an item of the new list. */
  readonly staysBehind?: true
}

const positions: Readonly<Record<string, Position>> = {
  'the same item': { peers: [{ ...bank, host: 'b2' }, post, open] },
  'an item whose secret changes': {
    peers: [{ ...bank, host: 'b2', password: secret('c') }, post, open],
  },
  'another item': { peers: [bank, post, { ...open, host: 'o2' }] },
  'a new plain item': { peers: [{ name: 'new', host: 'n1' }, bank, post, open] },
  'a removed plain item': { peers: [bank, post] },
  'moved items': { peers: [open, post, bank] },
  'a nested list': { start: [hub(bank, open)], peers: [hub(bank, { ...open, host: 'o2' })] },
  'an item beside one without a name': {
    start: [unnamed(bank), { host: 'o1' }],
    peers: [unnamed(bank), { host: 'o2' }],
  },
  'a new item with a secret': { peers: [{ ...bank, host: 'b2' }, post, mail], staysBehind: true },
  'an item without a name': {
    start: [unnamed(bank), unnamed(post)],
    peers: [unnamed({ ...bank, host: 'b2' }), unnamed(post)],
    staysBehind: true,
  },
}

const ofEachFormat = ['the same item', 'a new item with a secret']

for (const [format, textOf] of Object.entries(formats)) {
  for (const [name, { start = usual.peers, peers, staysBehind }] of Object.entries(positions)) {
    if (!isThorough && format !== 'yaml' && !ofEachFormat.includes(name)) continue
    await t.test(`pull brings in or names an edit of ${name} in ${format}`, async (t) => {
      const { below, bob, write, activate } = await teamOf(format, { peers: start })
      const fresh = await shop.copy('bob', below, `app.${format}`, { machine: 'fresh' })
      await write(fresh, {})
      await bob.run('pull')
      const written = await writtenBy(await activate({ host: 'h2', peers }), below)
      if (!staysBehind && !name.includes('secret changes'))
        t.same(written, ['host', 'peers'], `no secret is sealed again for ${name}`)

      for (const copy of [bob, fresh]) {
        const result = await resultOf(copy, 'pull')
        const { pulled = [], notCompared = [], notPulled = [] } = result
        t.same(pulled, [`${below}host`, ...(staysBehind ? [] : [`${below}peers`])], name)
        const named = [...notCompared, ...notPulled]
        const differing = await differencesOf(copy)
        t.same(
          [differing.filter((path) => !named.includes(path)), differing.includes(`${below}peers`)],
          [[], staysBehind === true],
          'drift finds only what pull has named',
        )
        const secretsIn = (text: string): unknown => text.match(/Zk3-uW8p[\w-]+/g)?.sort()
        t.same(secretsIn(await copy.read()), secretsIn(textOf({ ...usual, peers: start })))
      }
      if (staysBehind) t.match((await bob.run('pull')).stderr, /not pulled.*\/peers\b(?!\/)/)
      succeeded(await bob.run(`pull ${identity}`))
      t.same(await differencesOf(bob), [], 'an identity brings in the rest')
    })
  }
}

await t.test('pull asks before an item goes whose secret cannot be compared', async (t) => {
  const { bob, activate } = await teamOf('yaml', {})
  await bob.run('pull')
  await activate({ peers: [post, open] })
  t.match((await bob.run('pull')).stderr, /EDIT_CONFLICT.*only copy/)
  await bob.run('pull', { answers: ['cluster'] })
  t.same(parse(await bob.read()), { ...usual, peers: [post, open] })
})

await t.test('a mapping stays until the secret that replaces it can be written', async (t) => {
  const copy = await shop.copy('bob', '/prod/shape/', 'app.yaml')
  const text = `a: 1\npassword: ${secret('a')}\ndb:\n  host: x\n`
  await copy.write(text)
  await shop.approve(await copy.propose())
  await shop.seal('/prod/shape/db', secret('d'), '--for shop --delete /prod/shape/db/host')
  t.match(await resultOf(copy, 'pull'), { notPulled: ['/prod/shape/db/host'] })
  t.equal(await copy.read(), text)
})

await t.test('pull asks before it replaces a list that is sealed whole', async (t) => {
  const { bob, activate } = await teamOf('yaml', {}, '--secret peers')
  succeeded(await bob.run(`pull ${identity}`))
  const text = await bob.read()
  await activate({ peers: [post, open] })
  for (const command of ['pull', 'drift'])
    t.match((await bob.run(command)).stderr, /peers/, `${command} names it`)
  t.match((await bob.run('pull')).stderr, /sealed whole.*plain fields/)
  const { stderr } = await bob.run(`pull ${identity}`)
  t.match(stderr, /EDIT_CONFLICT.*sealed whole.*only copy/)
  t.equal(await bob.read(), text)
  const asked = succeeded(await bob.run(`pull ${identity}`, { answers: ['cluster'] }))
  t.notMatch(stderr + asked.stderr + asked.stdout, secret(''))
  t.same(parse(await bob.read()), { ...usual, peers: [post, open] })
})

const edited = [{ ...bank, host: 'b2' }, post, open]
const sealings: Readonly<Record<string, readonly [before: string, after: string]>> = {
  'whole to parts': ['--secret peers', '--secret peers.bank.password --secret peers.post.password'],
  'parts to whole': ['', '--secret peers'],
  'one more part': ['', '--secret peers.open.host'],
  'one part less': ['--secret peers.open.host', '--not-secret peers.open.host'],
}

for (const [name, [before, after]] of Object.entries(sealings)) {
  await t.test(`a list that goes from ${name} is no edit of the file`, async (t) => {
    const { below, bob, write, activate } = await teamOf('yaml', {}, before)
    const editor = await shop.copy('bob', below, 'app.yaml', { machine: 'editor' })
    await write(editor, {})
    for (const copy of [bob, editor]) succeeded(await copy.run(`pull ${identity}`))
    await write(editor, { peers: [bank, { ...post, password: secret('q') }, open] })
    await activate({ peers: edited }, after)
    for (const options of ['', identity])
      t.notMatch((await bob.run(`drift ${options}`)).stderr, /in both|in the files/)
    t.equal(await bob.propose(), '')
    const ran = await bob.run(`pull ${identity}`, { answers: ['cluster'] })
    t.notMatch(ran.stderr, 'changed both')
    t.equal(ran.stderr.includes('only copy'), name.includes('whole'))
    t.same(parse(await bob.read()), { ...usual, peers: edited })
    await editor.run(`pull ${identity}`)
    t.match(await editor.read(), secret('q'), 'a real edit stays')
  })
}

await t.test('an item comes or goes without the secrets of its neighbours', async (t) => {
  for (const [peers, part] of [
    [[bank, post, open, mail], 'mail'],
    [[bank, open], 'post'],
  ] as const) {
    const { below, bob, write, activate } = await teamOf('yaml', {})
    succeeded(await bob.run(`pull ${identity}`))
    await activate({ peers: [{ ...bank, password: secret('c') }, post, open] })
    await write(bob, { peers })
    t.same(await writtenBy(await bob.propose(), below), ['peers', `peers/~sealed/${part}/password`])
  }
})

await t.test('a pipeline skips no secret of a list that it cannot compare', async (t) => {
  const { below, bob, write } = await teamOf('yaml', {})
  await write(bob, { peers: [bank, post, open, mail] })
  const job = { environment: { CI: 'true', HOME: bob.home } }
  t.equal((await bob.run('import --yes --json', job)).json.error.code, 'EDIT_CONFLICT')
  const ran = await bob.run('import --yes --json --use-file peers --use-cluster password', job)
  const [change] = succeeded(ran).json.result['changes'] as { changeId: string }[]
  t.same(await writtenBy(change?.changeId ?? '', below), [
    'peers',
    ...['bank', 'mail', 'post'].map((name) => `peers/~sealed/${name}/password`),
  ])
})

await t.test('a false alarm stays readable when its list is edited', async (t) => {
  const alarm = { ...open, token: 'word-piece' }
  for (const rest of [[bank], []]) {
    const start = { peers: [alarm, ...rest] }
    const { below, bob, activate } = await teamOf('yaml', start, '--not-secret peers.open.token')
    succeeded(await bob.run(`pull ${identity}`))
    for (const host of ['o2', 'o3']) {
      const peers = [{ ...alarm, host }, ...rest]
      t.same(await writtenBy(await activate({ peers }), below), ['peers'])
      succeeded(await bob.run(`pull ${identity}`))
      t.same(parse(await bob.read()), { ...usual, peers })
    }
    const peers = [{ ...alarm, token: secret('t') }, { ...mail }, ...rest]
    await activate({ peers })
    t.notMatch(
      JSON.stringify((await shop.client.list(below)).value),
      secret(''),
      'a new secret is sealed',
    )
  }
})

await t.test(
  'approvers are told why the secret of an item without a name is sealed again',
  async (t) => {
    const { activate } = await teamOf('yaml', { peers: [unnamed(bank), unnamed(post)] })
    const reasonOf = async (...peers: Item[]): Promise<string> =>
      (await shop.cli(`show ${await activate({ peers })}`)).stdout
    t.match(
      await reasonOf(unnamed({ ...bank, host: 'b2' }), unnamed(post)),
      /0~~\w+\/password again/,
    )
    t.notMatch(await reasonOf(unnamed(mail), unnamed(post)), /password again/)
  },
)
