// @integration
/** Changes that add different settings to one file: docs/reference/file-formats.md#added-settings. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()

async function foundCluster() {
  const dir = 'c'
  await run(['init', '--example', '--dir', dir], { workingDirectory })
  const client = await loneMachine(path.join(workingDirectory, dir))
  const cli = (line: string) =>
    run([...line.split(' '), '--dir', dir], { workingDirectory, client })
  function placed(person: string, name: string, text: string): string {
    const file = `${dir}-${person}-${name}`
    writeFileSync(path.join(workingDirectory, file), text)
    return `${file} --below /prod/${path.parse(name).name}/`
  }
  /** Returns the id of the new change, or "" if there is none. */
  async function propose(person: string, name: string, text: string, more = ''): Promise<string> {
    const { json } = await cli(
      `import ${placed(person, name, text)} --as ${person} --yes --json${more}`,
    )
    return (json.result['changes'] as { changeId: string }[])[0]?.changeId ?? ''
  }
  const stateOf = async (id: string): Promise<string> => (await client.getChange(id)).value.state
  /** Returns what the approvers read. */
  async function approve(id: string): Promise<string> {
    const { author } = (await client.getChange(id)).value
    let sheets = ''
    for (const person of ['alice', 'bob', 'carol'].filter((one) => one !== author)) {
      const { stdout, stderr } = await cli(`approve ${id} --as ${person} --yes`)
      sheets += stderr + stdout
    }
    return sheets
  }
  const change = async (writes: string): Promise<string> =>
    approve(
      String(
        (await cli(`propose --title t ${writes} --as alice --yes --json`)).json.result['changeId'],
      ),
    )
  const get = async (place: string, format = 'yaml'): Promise<string> =>
    (await cli(`get /prod/${place} --format ${format}`)).stdout
  return { client, cli, placed, propose, approve, change, stateOf, get }
}

const { client, cli, placed, propose, approve, change, stateOf, get } = await foundCluster()

await t.test('both changes become active, and one is rolled back alone', async (t) => {
  const file = (hers: string, his: string): string =>
    `port: 1\n${hers}db:\n  user: a\n${his}  host: b\nlevel: 2\n`
  const hers = 'on: no\n'
  const his = '  share: 1.0\n'
  await approve(await propose('alice', 'both.yaml', file('', '')))
  const first = await propose('alice', 'both.yaml', file(hers, ''))
  const second = await propose('bob', 'both.yaml', file('', his))
  await approve(second)
  const sheet = await approve(first)
  t.match(sheet, /port: 1\n +\+ on: no\n +db:/)
  t.notMatch(sheet, /~position|file of its own|come later/)
  t.equal(await get('both/'), file(hers, his))
  t.equal(await get('both/db/'), 'user: a\nshare: 1.0\nhost: b\n')
  t.equal(await get('both/db/share'), '1.0\n')
  t.equal((await cli(`drift ${placed('carol', 'both.yaml', file(hers, his))}`)).exit, 0)
  await cli(`rollback ${second} --reason wrong --as bob --yes`)
  t.equal(await get('both/'), file(hers, ''))
  await approve(await propose('alice', 'both.yaml', file('', ''), ' --prune'))
  t.equal(
    (await client.list('/prod/both/')).value.length,
    5,
    'small layouts go with their settings',
  )
})

await t.test(
  'two people add one section to a file without a layout, and import again',
  async (t) => {
    const file = (lines: string): string => `[a]\nx = 1\n\n[new]\n${lines}\n[b]\nx = 1\n`
    await approve(await propose('alice', 'same.ini', '[a]\nx = 1\n\n[b]\nx = 1\n'))
    const first = await propose('alice', 'same.ini', file('ttl = 1\n'))
    const second = await propose('bob', 'same.ini', file('size = "big"\n'))
    await approve(first)
    t.equal(await propose('bob', 'same.ini', file('size = "big"\n')), '')
    t.equal(await stateOf(second), 'OPEN')
    await approve(second)
    t.equal(await get('same/', 'ini'), file('size = "big"\nttl = 1\n'))
  },
)

await t.test('a section that is imported by itself keeps the layout above it', async (t) => {
  await approve(await propose('alice', 'part.yaml', 'db:\n  user: no\n  host: b\n'))
  const section = (text: string): string => `${placed('bob', 'part.yaml', text)}db/`
  t.equal((await cli(`drift ${section('user: no\nhost: b\n')}`)).exit, 0)
  t.equal((await cli(`drift ${section('host: b\nuser: "no"\n')}`)).exit, 1)
  const { json } = await cli(`import ${section('user: no\nhost: c\n')} --as bob --dry-run --json`)
  t.match(json.result['differences'], { length: 1 })
})

await t.test('a review shows a position that has outlasted its setting', async (t) => {
  await approve(await propose('alice', 'left.yaml', 'a: 1\nb: 1\n'))
  await approve(await propose('alice', 'left.yaml', 'z: 1\na: 1\nb: 1\n'))
  await change('--delete /prod/left/z')
  t.equal((await cli(`drift ${placed('carol', 'left.yaml', 'a: 1\nb: 1\n')}`)).exit, 0)
  t.match(await change('--set /prod/left/z=2'), /in front of others/)
})

await t.test('the rule of a neighbour binds a position', async (t) => {
  await approve(await propose('alice', 'ruled.yaml', 'deny: 1\nall: 1\n'))
  const rules = [
    { id: 'deny', paths: ['/prod/ruled/deny'], need: [{ count: 2, group: 'operators' }] },
  ]
  await change(`--set /sys/policies/narrow=${JSON.stringify({ format: 1, rules })}`)
  const id = await propose('alice', 'ruled.yaml', 'pass: 1\ndeny: 1\nall: 1\n')
  t.match(await approve(id), /narrow\/deny applies because \S+~position/)
})

await t.test('no position names a setting with other readers', async (t) => {
  await approve(await propose('alice', 'hid.yaml', 'a: 1\nmerger: 1\np: 1\n'))
  await approve(await propose('alice', 'hid.yaml', 'a: 1\nmerger: 1\nz: 1\np: 1\n'))
  const { json } = await cli(
    'propose --rewrite /prod/hid/ --rewrite /prod/hid/merger --as alice --yes --json',
  )
  for (const { changeId } of json.result['changes'] as { changeId: string }[])
    await approve(changeId)
  const readers = {
    paths: ['/prod/hid/merger'],
    people: ['alice', 'bob', 'carol'],
    groups: [],
  }
  await change(`--set /sys/readers/hid=${JSON.stringify(readers)}`)
  await approve(await propose('alice', 'hid.yaml', 'a: 1\nmerger: 1\nw: 1\np: 1\nz: 1\n'))
  const { value } = await client.list('/prod/hid/')
  t.notMatch(JSON.stringify(value.map(({ content }) => content)), 'merger')
  t.match(await get('hid/'), /w: 1\np: 1/)
  const position =
    '/prod/hid/DEFAULT/~position/1/~layout={"order":{"":["b"]},"bareNames":["/merger/=previous"]}'
  t.match(
    (await cli(`propose --title t --set ${position} --as alice --yes`)).stderr,
    /different readers/,
  )
})
