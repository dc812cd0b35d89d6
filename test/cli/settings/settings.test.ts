// @slow
/** `countersign import` and `countersign drift`: files beside what is in effect. */
import { mkdir, rename, symlink, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { mayHold, type LeftOutFile } from '../../../src/tasks/file-sync/read/read-folder.js'
import { readSettings } from '../../../src/tasks/file-sync/read/read-settings.js'
import { CountersignError } from '../../../src/base/errors.js'
import { generateIdentity, openSealed } from '../../../src/client/api/index.js'
import { loneMachine } from '../lone-machine.js'
import { run, type TerminalOptions } from '../terminal.js'

const workingDirectory = t.testdir({
  config: {
    shop: {
      '.env': '# of the shop\nPORT=8080\nexport VERSION=1.10\nNAME="Tea & more"\nDEBUG=false\n',
      'web.yaml': 'limits: {rate: 5, by: [ip]}\nempty: {}\n',
      'notes.txt': 'nobody reads this',
    },
    '.git': { 'config.yaml': 'a: 1' },
  },
})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))
const at = (name: string) => path.join(workingDirectory, name)

async function cli(line: string, more: Partial<TerminalOptions> = {}) {
  return run([...line.split(' '), '--dir', 'c', '--json'], { workingDirectory, client, ...more })
}

async function approve(changeId: unknown): Promise<void> {
  for (const person of ['bob', 'carol']) {
    t.equal((await cli(`approve ${String(changeId)} --as ${person} --yes`)).exit, 0)
  }
}

await t.test('names of folders, files and settings make the path', async (t) => {
  const read = async (levels: number) =>
    Object.fromEntries(
      (await readSettings(at('config'), { below: '/prod/', levels })).map((each) => [
        each.path,
        each.value,
      ]),
    )
  t.same(await read(32), {
    '/prod/shop/PORT': 8080,
    '/prod/shop/VERSION': '1.10',
    '/prod/shop/NAME': 'Tea & more',
    '/prod/shop/DEBUG': false,
    '/prod/shop/web/limits/rate': 5,
    '/prod/shop/web/limits/by': ['ip'],
    '/prod/shop/web/empty': {},
  })
  t.match(await read(1), { '/prod/shop/web/limits': { rate: 5, by: ['ip'] } })
  t.match(await read(0), { '/prod/shop/web': { limits: { rate: 5 }, empty: {} } })
})

await t.test('what files say is proposed, takes effect, and is no drift then', async (t) => {
  t.equal((await cli('drift config --below /prod')).exit, 1)
  const shown = await cli('import config --below /prod --as alice --dry-run')
  t.match(shown.json.result, { changes: [], differences: { length: 9 } }, '7 values and 2 layouts')
  t.same((await client.listChanges()).value, [], 'nothing was sent')

  const { json } = await cli('import config --below /prod --as alice --yes --per-change 4')
  const changes = json.result['changes'] as { changeId: string; paths: number }[]
  t.same(
    changes.map(({ paths }) => paths),
    [4, 4, 1],
  )
  const again = await cli('import config --below /prod --as alice --yes')
  t.match(again.json.result, { waiting: 9, changes: [] }, 'they wait already')
  for (const { changeId } of changes) await approve(changeId)
  t.match((await cli('drift config --below /prod')).json.result, { same: 7, differences: [] })
  t.match((await cli('import config --below /prod --as alice --yes')).json.result, { same: 7 })
})

await t.test('drift names what differs, and who has it', async (t) => {
  await mkdir(at('other'))
  await writeFile(at('other/shop.json'), '{"PORT": 8081, "NEW": 1}')
  const ran = await cli('drift other --below /prod')
  t.equal(ran.exit, 1)
  t.equal(ran.json.error.code, 'DRIFTED')
  const differences = ran.json.error.details['differences'] as Record<string, unknown>[]
  const of = (name: string) => differences.find((each) => each['path'] === `/prod/shop/${name}`)
  t.match(of('PORT'), { before: { value: 8080 }, after: { value: 8081 } })
  t.notOk(of('NEW')?.['before'])
  t.notOk(of('NAME')?.['after'])

  const kept = await cli('import other --below /prod --as alice --dry-run')
  t.match(kept.json.result, { differences: { length: 2 } }, 'nothing is deleted unasked')
  const pruned = await cli('import other --below /prod --as alice --yes --prune')
  const changeId = (pruned.json.result['changes'] as { changeId: string }[])[0]?.changeId ?? ''
  t.match((await client.getChange(changeId)).value.title, /^Import other and delete \d+ values?$/)
  await approve(changeId)
  t.equal((await cli('drift other --below /prod')).exit, 0)
})

await t.test(
  'a refusal in the middle says how far it came, and the next call goes on',
  async (t) => {
    await writeFile(at('many.json'), JSON.stringify({ a: 1, b: 2, c: 3 }))
    let sent = 0
    const propose: typeof client.propose = (message) => {
      sent += 1
      return sent === 2
        ? Promise.reject(new CountersignError('UNREACHABLE', 'nobody answers'))
        : client.propose(message)
    }
    const line = 'import many.json --below /prod/many --as alice --yes --per-change 1'
    const ran = await cli(line, { client: { ...client, propose } })
    t.equal(ran.exit, 8)
    t.match(ran.json.error.message, /1 of 3 changes are proposed/)
    t.match((await cli(line)).json.result, { waiting: 1, changes: { length: 2 } })
  },
)

await t.test('what would be refused is refused before anything is sent', async (t) => {
  const before = client.machine.recomputeDigest()
  const ran = await cli('import many.json --below /staging --as alice --yes --per-change 1')
  t.equal(ran.json.error.code, 'AUTHOR_NOT_ALLOWED')
  t.equal(client.machine.recomputeDigest(), before)
})

await t.test('a mistake in a file is named with its place', async (t) => {
  for (const [name, text, message] of [
    ['bad.yaml', 'a/b: 1\na: {b: 2}', /bad\.yaml: "a\/b" and "a"\."b" would both be at/],
    ['list.json', '[1]', /list\.json has no names/],
    ['none.env', '# nothing', /has no/],
  ] as const) {
    await writeFile(at(name), text)
    const ran = await cli(`drift ${name} --below /x`)
    t.equal(ran.exit, 2, name)
    t.match(ran.json.error.message, message)
  }
  await mkdir(at('twice/a'), { recursive: true })
  await writeFile(at('twice/a.yaml'), 'b: 1')
  await writeFile(at('twice/a/.env'), 'b=2')
  t.match(
    (await cli('drift twice --below /x')).json.error.message,
    /\/x\/a\/b is set in both .* and /,
  )
})

async function below(name: string, line = ''): Promise<Record<string, unknown>> {
  const ran = await cli(
    `import ${name} --below /prod/${name.split(/[./]/)[0] ?? ''} --as alice --yes${line}`,
  )
  t.equal(ran.exit, 0, ran.stderr)
  return ran.json.result
}

async function openBelow(prefix: string): Promise<readonly string[]> {
  const { value } = await client.listChanges({ states: ['OPEN', 'APPROVED'], prefix })
  return value.map(({ changeId }) => changeId)
}

await t.test('an empty file and nearly-JSON are not proposed in silence', async (t) => {
  const preview = (...words: string[]) =>
    run(['preview', ...words, '--as', 'alice', '--dir', 'c'], { workingDirectory, client })
  for (const [name, text] of Object.entries({ 'void.json': '', 'void.yaml': '# later\n' })) {
    await writeFile(at(name), text)
    const ran = await preview('--set-file', `/prod/void=${name}`)
    t.not(ran.exit, 0)
    t.match(ran.stderr, /is empty/)
  }
  await writeFile(at('null.json'), 'null\n')
  t.equal((await preview('--set-file', '/prod/void=null.json')).exit, 0)
  await writeFile(at('windows.conf'), 'a\r\nb\r\n')
  t.match((await preview('--set-file', '/prod/a=windows.conf')).stderr, /--format text/)
  t.match((await preview('--set', '/prod/a={"b":1,}')).stderr, /not valid JSON/)
  t.notMatch((await preview('--set', '/prod/a={"b":1}')).stderr, /not valid JSON/)
})

await t.test('a folder is read through its links, and what is left out is named', async (t) => {
  await mkdir(at('mounted/..2026_01'), { recursive: true })
  await writeFile(at('mounted/..2026_01/web.yaml'), 'port: 80')
  await writeFile(at('mounted/..2026_01/tea.conf'), 'kind = "green"')
  await symlink('..2026_01', at('mounted/..data'))
  await symlink('..data/web.yaml', at('mounted/web.yaml'))
  await symlink('..data/tea.conf', at('mounted/tea.conf'))
  await symlink('..', at('mounted/up'))
  await symlink('gone.yaml', at('mounted/lost.yaml'))
  await writeFile(at('mounted/.env.production'), 'A=1')
  const leftOut: LeftOutFile[] = []
  const settings = await readSettings(at('mounted'), { below: '/x/', levels: 32 }, leftOut)
  t.same(
    settings.map(({ path }) => path),
    ['/x/web/port'],
  )
  t.same(
    leftOut.map(({ file, why }) => [file, why.replace(/;.*/, '')]),
    [
      ['.env.production', 'a hidden file'],
      ['lost.yaml', 'a broken link'],
      ['tea.conf', 'files with this extension are not read'],
      ['up', 'a link to a parent folder'],
    ],
  )
  const holding = (path: string) => leftOut.filter((each) => mayHold(each, path)).length
  t.same(['/x/A', '/x/tea/kind', '/x/web/port', '/x/lost'].map(holding), [1, 1, 0, 2])
})

await t.test('--prune keeps what stands in files that were left out', async (t) => {
  await mkdir(at('pruned'))
  await writeFile(at('pruned/a.yaml'), 'one: 1\ntwo: 2')
  await writeFile(at('pruned/b.yaml'), 'three: 3')
  const [change] = (await below('pruned'))['changes'] as { changeId: string }[]
  await approve(change?.changeId)
  await rename(at('pruned/b.yaml'), at('pruned/b.yaml.gpg'))
  await writeFile(at('pruned/a.yaml'), 'one: 1')
  await writeFile(at('pruned/a.yaml~'), 'an editor keeps it: no reason to keep the value')
  t.match(await below('pruned', ' --prune --dry-run'), {
    differences: [{ path: '/prod/pruned/a/two' }],
    kept: ['/prod/pruned/b/three'],
  })
})

await t.test('an import follows its file: what it has overtaken is withdrawn', async (t) => {
  const changesOf = async (text: string, line = '') => {
    await writeFile(at('moving.env'), text)
    const { waiting, changes, overtaken } = await below('moving.env', line)
    return [waiting, (changes as unknown[]).length, (overtaken as unknown[]).length]
  }
  t.same(await changesOf('RATE=5'), [0, 1, 0])
  t.same(await changesOf('RATE=6\nNEW=1', ' --dry-run'), [0, 0, 1])
  t.same(await changesOf('RATE=6\nNEW=1'), [0, 1, 1])
  t.same(await changesOf('RATE=6\nNEW=1'), [3, 0, 0], 'called again, with the layout')
  t.same(await changesOf('RATE=6'), [0, 1, 1], 'a line has gone')
  t.same(await changesOf('RATE=5'), [0, 1, 1], 'the same content as once before')
  const [open = '', ...others] = await openBelow('/prod/moving')
  t.same(others, [])
  await approve(open)
  t.same(await changesOf('RATE=500'), [0, 1, 0])
  t.same(await changesOf('RATE=5'), [0, 0, 1], 'reverted before anybody approved')
  t.same(await openBelow('/prod/moving'), [])
})

await t.test('what others import or propose by hand stays open', async (t) => {
  const byHand = 'propose --set /prod/shared/A=1 --title mine --as alice --yes'
  t.equal((await cli(byHand)).exit, 0)
  await writeFile(at('b.env'), 'B=1')
  await writeFile(at('c.env'), 'A=2\nC=1')
  for (const name of ['b.env', 'c.env']) {
    const ran = await cli(`import ${name} --below /prod/shared --as alice --yes`)
    t.match(ran.json.result, { overtaken: [], changes: { length: 1 } }, name)
  }
  t.equal((await openBelow('/prod/shared')).length, 3)
})

await t.test('several runs at the same time propose once', async (t) => {
  await writeFile(at('racing.json'), JSON.stringify({ a: 1, b: 2, c: 3 }))
  const runs = await Promise.all([1, 2, 3].map(() => below('racing.json', ' --per-change 2')))
  t.equal(runs.flatMap(({ changes }) => changes as unknown[]).length, 2)
  t.equal((await openBelow('/prod/racing')).length, 2)
})

await t.test('of two runs with two states of a file, the later one counts', async (t) => {
  await writeFile(at('late.env'), 'A=2')
  let isFirst = true
  const propose: typeof client.propose = async (message) => {
    if (isFirst) {
      isFirst = false
      await writeFile(at('late.env'), 'A=1')
      await below('late.env')
    }
    return client.propose(message)
  }
  const line = 'import late.env --below /prod/late --as alice --yes'
  const ran = await cli(line, { client: { ...client, propose } })
  t.match(ran.json.result, { changes: { length: 1 }, overtaken: { length: 1 } })
  const [change] = ran.json.result['changes'] as { changeId: string }[]
  t.same(await openBelow('/prod/late'), [change?.changeId])
})

await t.test(
  'a path that moves while somebody reads is compared and asked for again',
  async (t) => {
    await writeFile(at('read.env'), 'A=1')
    const whileReading = async () => {
      const quicker = await cli('propose --set /prod/read/A=7 --title quicker --as alice --yes')
      await approve(quicker.json.result['changeId'])
      return 'y'
    }
    const ran = await run('import read.env --below /prod/read --as alice --dir c'.split(' '), {
      workingDirectory,
      client,
      answers: [whileReading, 'y'],
    })
    t.equal(ran.exit, 0, ran.stderr)
    t.equal(ran.asked.length, 2)
    t.match(ran.stderr, /~ \/prod\/read\/A/)
  },
)

await t.test('secrets are noticed, masked, and sealed on request', async (t) => {
  const secrets = {
    DB_PASSWORD: 'correct-horse-battery',
    URL: 'postgres://tea:green-leaves@db/shop',
    PEM: '-----BEGIN PRIVATE KEY-----\nMC4CAQ\n-----END PRIVATE KEY-----',
    ADMIN_PASSWORD: 20261224,
  }
  await writeFile(
    at('keys.json'),
    JSON.stringify({ ...secrets, PORT: 80, PASSWORD_FILE: '/run/pw' }),
  )
  const plain = await cli('import keys.json --below /prod/keys --as alice --dry-run')
  t.same(
    plain.json.result['secrets'],
    Object.keys(secrets)
      .sort()
      .map((name) => `/prod/keys/${name}`),
  )
  const line = 'import keys.json --below /prod/keys --as alice --yes'
  const asked = await run([...line.split(' '), '--dry-run', '--dir', 'c'], {
    workingDirectory,
    client,
  })
  const previewed = await cli(
    'preview --set /prod/keys/DB_PASSWORD=correct-horse-battery --as alice',
  )
  for (const text of [plain.stdout, asked.stdout, asked.stderr, previewed.stdout]) {
    t.notMatch(text, /correct-horse|green-leaves|MC4CAQ|20261224/)
  }
  t.match(asked.stdout, /--seal-secrets/)

  t.match((await cli(`${line} --seal-secrets shop`)).json.error.message, /no service shop/)
  const { secret, recipient } = await generateIdentity()
  await writeFile(
    at('service.json'),
    JSON.stringify({ name: 'shop', reads: [], calls: [], recipient }),
  )
  const added = await cli(
    'propose --set-file /sys/services/shop=service.json --title s --as alice --yes',
  )
  await approve(added.json.result['changeId'])
  const sealed = await cli(`${line} --seal-secrets shop`)
  t.match(sealed.json.result, { secrets: [], changes: { length: 1 } })
  t.match((await cli(line)).json.result, { waiting: 7, overtaken: [] }, 'no plain text instead')
  await approve((sealed.json.result['changes'] as { changeId: string }[])[0]?.changeId)
  for (const [name, value] of Object.entries(secrets)) {
    const { content } = (await client.get(`/prod/keys/${name}`)).value
    if (content.kind !== 'sealed') t.fail(`${name} is not sealed`)
    else {
      const opened = await openSealed(`/prod/keys/${name}`, content, secret)
      t.equal(Buffer.from(opened).toString(), String(value))
    }
  }
  t.match((await cli(`${line} --seal-secrets shop`)).json.result, { changes: [], same: 2 })
  t.equal((await cli('drift keys.json --below /prod/keys --as alice')).exit, 0)
  await writeFile(at('keys.json'), '{"PORT": 80}')
  const pruned = await cli(`${line} --prune --dry-run`)
  t.match(pruned.json.result, { differences: [{ path: '/prod/keys/PASSWORD_FILE' }] })
  t.equal((pruned.json.result['differences'] as unknown[]).length, 1)
})

const importAs = async (person: string, name: string, more = '') => {
  const ran = await cli(
    `import ${name} --below /prod/${name.split('.')[0] ?? ''} --as ${person} --yes${more}`,
  )
  t.equal(ran.exit, 0, ran.stderr)
  return ran.json.result as Record<string, unknown> & {
    readonly changes: readonly { readonly changeId: string }[]
  }
}

await t.test('several people can import the same file, also at the same time', async (t) => {
  await writeFile(at('common.env'), 'A=1')
  const all = await Promise.all(['alice', 'bob'].map((person) => importAs(person, 'common.env')))
  t.same(
    all.map(({ changes }) => changes.length),
    [1, 1],
  )
  t.match(await importAs('bob', 'common.env'), { waiting: 1, changes: [] })
  t.match(await importAs('carol', 'common.env', ' --dry-run'), { differences: { length: 1 } })
})

await t.test('an import goes on after somebody revised its change', async (t) => {
  await writeFile(at('revised.env'), 'A=1')
  const [change] = (await importAs('alice', 'revised.env')).changes
  const revise = `revise ${change?.changeId ?? ''} --set /prod/revised/A=2 --as alice --yes`
  t.equal((await cli(revise)).exit, 0)
  t.match(await importAs('alice', 'revised.env'), { overtaken: [], changes: { length: 1 } })
})

await t.test('what people have begun to approve stays, and is named', async (t) => {
  await writeFile(at('begun.env'), 'A=1\nB=1')
  const [change] = (await importAs('alice', 'begun.env')).changes
  t.equal((await cli(`approve ${change?.changeId ?? ''} --as bob --yes`)).exit, 0)
  for (const text of ['A=2\nB=1', 'B=1']) {
    await writeFile(at('begun.env'), text)
    const ran = await cli('import begun.env --below /prod/begun --as alice --dry-run')
    t.match(ran.json.result, { overtaken: [], rivals: [{ title: 'Import begun.env' }] }, text)
  }
})

await t.test('a file does not withdraw what another one proposes', async (t) => {
  await mkdir(at('two'))
  await writeFile(at('two/a.env'), 'A=1')
  await writeFile(at('two/b.env'), 'A=2')
  for (const name of ['two/a.env', 'two/b.env']) {
    const ran = await cli(`import ${name} --below /prod/two --as alice --yes`)
    t.match(ran.json.result, { overtaken: [], changes: { length: 1 } }, name)
  }
})

await t.test('a remark never repeats a secret', async (t) => {
  const values = {
    DB_PASSWORD: '0012345678',
    SMTP_PASS: 'Summer2024!',
    PGPASSWORD: 'tiger',
    API_TOKEN: '1234567890',
    clientSecret: '0x12',
    DB_PASSWORD_2: '4711',
  }
  const lines = Object.entries(values).map(([name, value]) => `${name}=${value}`)
  await writeFile(
    at('quiet.env'),
    [...lines, 'BROWSER=off', 'VERSION=1.10', 'MAX_TOKEN=4096'].join('\n'),
  )
  const sets = lines.flatMap((line) => ['--set', `/prod/quiet/${line}`])
  const options = { workingDirectory, client }
  const who = ['--as', 'alice', '--dir', 'c']
  const place = ['quiet.env', '--below', '/prod/quiet']
  const runs = [
    await run(['import', ...place, '--dry-run', ...who], options),
    await run(['drift', ...place, '--dir', 'c'], options),
    await run(['preview', ...sets, ...who], options),
  ]
  for (const { stdout, stderr } of runs) {
    for (const value of Object.values(values)) t.notOk((stdout + stderr).includes(value), value)
  }
  const [imported] = runs
  t.match(imported?.stderr, /VERSION: 1\.10 is kept as a string/)
  t.notMatch(imported?.stderr, /For a boolean/, 'a .env file has only text')
  t.match(imported?.stdout, /MAX_TOKEN=4096/)
})

await t.test('a secret that waits is named, and replaced when it is edited', async (t) => {
  await writeFile(at('rotated.env'), 'DB_PASSWORD=first-of-them')
  const line = ' --seal-secrets shop'
  t.match(await importAs('alice', 'rotated.env', line), { changes: { length: 1 } })
  const ran = await cli(`import rotated.env --below /prod/rotated --as alice --yes${line}`)
  t.match(ran.json.result, { waiting: 1, sealedWaiting: ['/prod/rotated/DB_PASSWORD'] })
  await writeFile(at('rotated.env'), 'DB_PASSWORD=third-of-them')
  t.match(await importAs('alice', 'rotated.env', line), {
    changes: { length: 1 },
    overtaken: { length: 1 },
  })
})

await t.test(
  'a file that is left out may hold what each part of its name stands for',
  async (t) => {
    await mkdir(at('dotted'))
    for (const name of ['pay.v2.conf', 'web.yaml.gpg', 'README.md']) {
      await writeFile(at(`dotted/${name}`), 'a')
    }
    await writeFile(at('dotted/a.yaml'), 'b: 1')
    const leftOut: LeftOutFile[] = []
    await readSettings(at('dotted'), { below: '/x/', levels: 32 }, leftOut)
    const isKept = (path: string) => leftOut.some((each) => mayHold(each, path))
    t.same(['/x/pay/a', '/x/pay.v2/url', '/x/pay.v2', '/x/web/a'].filter(isKept).length, 4)
    t.same(['/x/payments/a', '/x/pay.v3/a', '/x/README/a', '/x/a/c'].filter(isKept), [])
  },
)

await t.test('a file of comments is left out of a folder, and named', async (t) => {
  await mkdir(at('sparse'))
  for (const [name, text] of Object.entries({
    'a.yaml': 'b: 1',
    'empty.yaml': '# later',
    '.env': '# A=1\n',
    'none.json': '{}',
    LOG_LEVEL: 'info',
  })) {
    await writeFile(at(`sparse/${name}`), text)
  }
  const leftOut: LeftOutFile[] = []
  const settings = await readSettings(at('sparse'), { below: '/x/', levels: 32 }, leftOut)
  t.same(
    settings.map(({ path }) => path),
    ['/x/a/b'],
  )
  t.same(leftOut.map(({ file }) => file).sort(), ['.env', 'LOG_LEVEL', 'empty.yaml', 'none.json'])
  t.match(leftOut.find(({ file }) => file === 'LOG_LEVEL')?.why, /without an extension/)
  t.ok(leftOut.some((each) => mayHold(each, '/x/empty/c')))
  await writeFile(at('sparse/list.yaml'), '- 1')
  await t.rejects(readSettings(at('sparse'), { below: '/x/', levels: 32 }), /list\.yaml has no/)
})

await t.test('a large value keeps the type that it has in effect', async (t) => {
  const text = 'x'.repeat(9000)
  await writeFile(at('large.json'), JSON.stringify({ a: { ver: '2', text } }))
  const [change] = (await importAs('alice', 'large.json', ' --levels 1')).changes
  await approve(change?.changeId)
  await writeFile(at('large.yaml'), `a:\n  ver: 2\n  text: ${text}`)
  t.match(await importAs('alice', 'large.yaml', ' --levels 1'), { same: 1, differences: [] })
})

await t.test('a long place is shortened in the title, from its start', async (t) => {
  const folder = 'a-rather-long-földer-name/'.repeat(9)
  await mkdir(at(folder), { recursive: true })
  await writeFile(at(`${folder}a.yaml`), 'a: 1\nb: 2\n')
  const ran = await cli(`import ${folder}a.yaml --below /prod/long --as alice --yes --per-change 1`)
  const [first] = ran.json.result['changes'] as { changeId: string }[]
  const { title } = (await client.getChange(first?.changeId ?? '')).value
  t.match(title, /^Import \.\.\..*-name\/a\.yaml \(1 of 2\)$/)
})

await t.test('--secret seals what was missed, and again what was edited', async (t) => {
  const line = 'import door.yaml --below /prod/door --as alice --yes'
  const named = `${line} --secret door.code --seal-secrets shop`
  const said = async (words: string): Promise<string> => {
    const { stdout, stderr } = await run([...words.split(' '), '--dir', 'c'], {
      workingDirectory,
      client,
    })
    return stdout + stderr
  }
  const write = (code: string) =>
    writeFile(
      at('door.yaml'),
      `HASH_SALT: be8ce3bd41\ndoor:\n  code: ${code}\nusers: ['ann:$2y$05$${'ab'.repeat(26)}']\n`,
    )
  const sealedPaths = async () => {
    const { changes, differences } = (await cli(named)).json.result as {
      changes: { changeId: string }[]
      differences: { path: string; after: { kind: string } }[]
    }
    await approve(changes[0]?.changeId)
    return differences
      .filter(({ after }) => after.kind === 'sealed')
      .map((item) => path.basename(item.path))
  }
  await write('04711')
  t.match(await said(`${line} --secret cod`), 'names no setting')
  t.match(await said(`${line} --secret door.code`), 'nothing can be sealed')
  const preview = await said(`${named} --dry-run`)
  t.match(preview, '/prod/door/users/~sealed/0')
  t.match(
    await said(`${named} --secret users --dry-run`),
    /users is a list with a secret.*sorted order/,
  )
  t.notMatch(preview, /\b04711\b/)
  t.same(await sealedPaths(), ['HASH_SALT', 'code', '0~~07202437'])
  t.match(await said(line), 'nothing to propose')
  await write('0471112')
  for (const command of [`${line} --dry-run`, 'drift door.yaml --below /prod/door']) {
    const text = await said(command)
    t.match(text, /\bcode\b/)
    t.notMatch(text, /\b0471112\b/)
  }
  t.same(await sealedPaths(), ['code'])
})

await t.test('what was approved as no secret is sealed only on request', async (t) => {
  await writeFile(at('maps.yaml'), 'maps:\n  api_key: public-1\n  passwordKey: redis-password\n')
  const { json } = await cli(
    'import maps.yaml --below /prod/open --as alice --yes --not-secret maps.api_key',
  )
  t.same(json.result['secrets'], [])
  await approve((json.result['changes'] as { changeId: string }[])[0]?.changeId)
  const again = 'import maps.yaml --below /prod/open --as alice --dry-run'
  t.same((await cli(again)).json.result['differences'], [])
  t.match((await cli(`${again} --seal-secrets shop --secret maps.api_key`)).json.result, {
    differences: [{ path: '/prod/open/maps/api_key', after: { kind: 'sealed' } }],
  })
})

await t.test('a marked text stays readable while its new lines hold no secret', async (t) => {
  const line = 'import proxy.json --below /prod/proxy --as alice --yes --seal-secrets shop'
  const write = (last: string) =>
    writeFile(at('proxy.json'), JSON.stringify({ conf: `password: not-set-1\n${last}\n` }))
  await write('sockets: 1')
  const { json } = await cli(`${line} --not-secret conf`)
  await approve((json.result['changes'] as { changeId: string }[])[0]?.changeId)
  await write('sockets: 2')
  t.match((await cli(`${line} --dry-run`)).stdout, 'sockets: 2')
  t.match((await cli('drift proxy.json --below /prod/proxy')).stdout, 'sockets: 2')
  await write('token: green-leaves-7')
  t.match((await cli(`${line} --dry-run`)).json.result, {
    differences: [{ after: { kind: 'sealed' } }],
  })
})
