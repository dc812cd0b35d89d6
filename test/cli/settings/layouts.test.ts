// @integration
/** Files go in as paths and a layout, and come back as they were: docs/guides/files.md#layouts. */
import { Readable } from 'node:stream'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { treeOf } from '../../../src/domain/formats/index.js'
import {
  isRawMap,
  PlainValue,
  type RawValue,
} from '../../../src/domain/formats/settings/raw-value.js'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

function write(name: string, text: string): void {
  const file = path.join(workingDirectory, name)
  mkdirSync(path.dirname(file), { recursive: true })
  writeFileSync(file, text)
}

const plainly = (line: string) =>
  run([...line.split(' '), '--dir', 'c'], { workingDirectory, client })
const cli = (line: string) => plainly(`${line} --json`)

/** Imports and approves. Returns the paths that were written, with "-" before those that were deleted. */
async function imported(line: string): Promise<readonly string[]> {
  const { json } = await cli(`import ${line} --as alice --yes`)
  for (const { changeId } of json.result['changes'] as { changeId: string }[]) {
    for (const person of ['bob', 'carol']) await cli(`approve ${changeId} --as ${person} --yes`)
  }
  const differences = json.result['differences'] as { path: string; after?: unknown }[]
  return differences.map((each) => (each.after ? '' : '-') + each.path)
}

/** Approves a change, and returns what its first approver was shown. */
async function sheetOf(changeId: unknown): Promise<string> {
  const { stdout, stderr } = await plainly(`approve ${String(changeId)} --as bob --yes`)
  await cli(`approve ${String(changeId)} --as carol --yes`)
  return stderr + stdout
}

const approved = async (writes: string): Promise<string> =>
  sheetOf((await cli(`propose --title t ${writes} --as alice --yes`)).json.result['changeId'])

const drifts = async (line: string): Promise<number> => (await cli(`drift ${line}`)).exit

function shown(tree: RawValue): string {
  if (tree instanceof PlainValue) return tree.text
  if (typeof tree !== 'object' || tree === null) return JSON.stringify(tree)
  if (!isRawMap(tree)) return `[${tree.map(shown).join(', ')}]`
  const members = [...tree].map(([name, item]) => `${JSON.stringify(name)}: ${shown(item)}`)
  return `{${members.join(', ')}}`
}

async function active(prefix: string): Promise<string> {
  const { value } = await client.list(prefix)
  const values = value.map(
    ({ path: at, content }) => [at, 'value' in content ? content.value : null] as const,
  )
  return shown(treeOf(prefix, values))
}

await t.test('names, order and bare scalars come back, at any number of levels', async (t) => {
  const text =
    `{"z": no, "$schema": "no", "a.io/b": 1.10, "a~20b": 1, "": {"${'語'.repeat(30)}": 1, "10": 2, "2": 3}, ` +
    '"list[0]": [{"to": 1, "by": on}, {"to": 1, "if": 2, "by": "on"}, {"by": 1, "to": 2}], "__proto__": {}}'
  write('all.yaml', text)
  for (const levels of [0, 1, 32]) {
    const line = `all.yaml --below /prod/all${levels}/f/ --levels ${levels}`
    await imported(line)
    t.equal(await active(`/prod/all${levels}/`), `{"f": ${text}}`)
    t.equal(await drifts(line), 0)
    t.strictSame(await imported(line), [])
  }
})

await t.test('another order is drift, and approvers read it in words', async (t) => {
  const line = 'order.yaml --below /prod/order/'
  write('order.yaml', 'a: 1\nb: 2\n')
  t.strictSame(
    await imported(line),
    ['/prod/order/a', '/prod/order/b'],
    'a sorted file needs no layout',
  )
  write('order.yaml', 'b: 2\na: 1\n')
  t.equal(await drifts(line), 1)
  t.equal(await drifts(`${line} --no-keep-order`), 0)
  t.strictSame(await imported(line), ['/prod/order/~layout'])
  write('order.yaml', 'b: 2\na: 1\nc: 3\n')
  t.strictSame(await imported(line), ['/prod/order/c'], 'a new last name leaves the layout alone')
  write('order.yaml', 'c: 3\na: 1\nb: 2\n')
  t.match(
    (await plainly(`drift ${line}`)).stderr,
    /- b: 2\n.*\+ b: 2\n.*The order of names changes/s,
  )
  write('order.yaml', 'a: 1\nb: 2\nc: 3\n')
  t.strictSame(await imported(line), ['-/prod/order/~layout'])
})

await t.test('other quotes alone are drift', async (t) => {
  for (const [format, one, other] of [
    ['yaml', 'on:\n  push: 1\n', '"on":\n  push: 1\n'],
    ['ini', 'a = "x"\n\n[empty]\n', 'a = x\n\n[empty]\n'],
  ] as const) {
    const prefix = `/prod/quotes-${format}/`
    const line = `quotes.${format} --below ${prefix}`
    for (const text of [one, other]) {
      write(`quotes.${format}`, text)
      t.equal(await drifts(line), 1)
      await imported(line)
      t.equal((await plainly(`get ${prefix} --format ${format}`)).stdout, text)
    }
  }
})

await t.test('two files under one prefix keep the order of both', async (t) => {
  write('one.env', 'B=1\nA=1\n')
  write('two.env', 'D=1\nC=1\n')
  await imported('one.env --below /prod/two/')
  await imported('two.env --below /prod/two/')
  t.equal(await active('/prod/two/'), '{"D": 1, "C": 1, "B": 1, "A": 1}')
  t.strictSame(await imported('one.env --below /prod/two/'), [])
})

await t.test('a value that became a mapping is replaced, and the reverse', async (t) => {
  const line = 'shape.yaml --below /prod/shape/'
  write('shape.yaml', 'a: 1\nb: {c: 1}\nkept: 1\n')
  await imported(line)
  write('shape.yaml', 'a: {c: 1}\nb: 1\n')
  t.match(
    (await plainly(`import ${line} --as alice --dry-run --no-keep-order`)).stderr,
    '/prod/shape/a stays',
  )
  await imported(line)
  t.equal(await active('/prod/shape/'), '{"a": {"c": 1}, "b": 1, "kept": 1}')
})

await t.test('the layout of a removed file is pruned with its values', async (t) => {
  write('many/a.yaml', 'x: 1\n')
  write('many/b c.yaml', 'z: 1\nx: 1\n')
  await imported('many --below /prod/many/')
  rmSync(path.join(workingDirectory, 'many/b c.yaml'))
  t.strictSame(await imported('many --below /prod/many/'), [])
  t.strictSame(
    await imported('many --below /prod/many/ --prune'),
    ['x', 'z', '~layout'].map((name) => `-/prod/many/b~20c/${name}`),
  )
})

await t.test('any other file is one text, byte for byte', async (t) => {
  const text = '\ufeffdeny all; \r\n\n'
  write('texts/acl.conf', text)
  write('texts/empty.yaml', '')
  t.strictSame(await imported('texts/acl.conf --below /prod/texts/'), ['/prod/texts/acl.conf'])
  t.strictSame(await imported('texts --below /prod/texts/ --format text'), [
    '/prod/texts/empty.yaml',
  ])
  t.equal(await active('/prod/texts/'), `{"acl.conf": ${JSON.stringify(text)}, "empty.yaml": ""}`)
  write('texts/acl.conf', text.trimEnd())
  t.equal(await drifts('texts --below /prod/texts/ --format text'), 1)
})

await t.test('standard input is read in the given format', async (t) => {
  write('piped.toml', 'b = 1.0\na = 1979-05-27\n')
  await imported('piped.toml --below /prod/piped/')
  t.equal(await active('/prod/piped/'), '{"b": 1.0, "a": 1979-05-27}')
  const input = Readable.from([Buffer.from('b = 1.0\na = 1979-05-27\n')])
  const line = 'drift - --format toml --below /prod/piped/ --dir c'
  t.equal((await run(line.split(' '), { workingDirectory, client, input })).exit, 0)
})

await t.test('names with the same path are refused', async (t) => {
  write('twice.json', '{"a b": 1, "a~20b": 2}')
  const { stderr } = await plainly('drift twice.json --below /prod/twice/')
  t.match(stderr, '"a b" and "a~20b" would both be at /prod/twice/a~20b')
})

await t.test('a narrower rule binds a layout, and its approvers read why', async (t) => {
  const need = [{ count: 2, group: 'operators' }]
  const rules = [
    { id: 'table', paths: ['/prod/ruled/access/**'], need },
    { id: 'closed', paths: ['/prod/closed/access/**'], need, propose: { groups: ['owners'] } },
  ]
  write('groups/owners.json', JSON.stringify({ name: 'owners', purpose: 'Own', members: ['bob'] }))
  await imported('groups --below /sys/groups/ --levels 0')
  write('policies/narrow.json', JSON.stringify({ format: 1, rules }))
  await imported('policies --below /sys/policies/ --levels 0')
  write('ruled.yaml', 'z: 1\nb: 2\n')
  const { json } = await cli('import ruled.yaml --below /prod/ruled/ --as alice --yes')
  const [change] = json.result['changes'] as { changeId: string }[]
  t.match(await sheetOf(change?.changeId), /narrow\/table applies because \/prod\/ruled\/~layout/)
  const closed = 'import ruled.yaml --below /prod/closed/ --as alice --yes'
  t.match((await plainly(closed)).stderr, /Only the layout is refused.*--no-keep-order/s)
  t.equal((await plainly(`${closed} --no-keep-order`)).exit, 0)
  write('ruled.yaml', 'z: 1\naccess: {a: 1}\n')
  const refused = await plainly(closed)
  t.match(refused.stderr, 'AUTHOR_NOT_ALLOWED')
  t.notMatch(refused.stderr, 'Only the layout')
})

await t.test('a mark holds only for the value that was imported', async (t) => {
  write('bound.json', '{"ids": [12345678901234567890], "weight": 1.0}')
  await imported('bound.json --below /prod/bound/')
  t.equal(await active('/prod/bound/'), '{"ids": [12345678901234567890], "weight": 1.0}')
  t.match(
    JSON.stringify(await client.get('/prod/bound/~layout')),
    /"\/weight",\s*"\/weight\/=1"/,
    'for older readers too',
  )
  await approved('--set /prod/bound/ids=["7"] --set /prod/bound/weight=2')
  t.equal(await active('/prod/bound/'), '{"ids": ["7"], "weight": 2}')
})

await t.test('approvers read what an older layout does to a plain write', async (t) => {
  const layout = '{"bare":["/zone"],"order":{"":["any","db/ssl"]}}'
  const first = await approved(`--set /prod/old/~layout=${layout} --set /prod/old/m=1`)
  t.match(first, /come later.*without quotes.*"\/zone"/s)
  t.match(await approved('--set-string /prod/old/zone=2.10'), /"2.10".*without quotes/s)
  t.match(await approved('--set /prod/old/db/ssl=true'), /other names.*old > db\/ssl"/s)
  t.match(await approved('--set /prod/old/any/x=1'), /in front of others/)
  t.notMatch(await approved('--set /prod/old/any/y=1 --set /prod/old/m=2'), /^ {2}\* /m)
  t.match(await approved('--set /prod/old/~layout=broken'), /"broken".*moves or renames/s)
})

await t.test('a mark does not show a secret that the diff hides', async (t) => {
  write('pin.yaml', 'password: 0918273645\n')
  const { stderr } = await plainly('drift pin.yaml --below /prod/pin/')
  t.match(stderr, '/password/=(secret)')
  t.notMatch(stderr, '918273645')
})

await t.test('an active layout under a later rule still drifts', async (t) => {
  const line = 'late.yaml --below /prod/late/'
  write('late.yaml', 'access: {b: 1, a: 2}\n')
  await imported(line)
  const rules = [
    { id: 'late', paths: ['/prod/late/access/**'], need: [{ count: 2, group: 'operators' }] },
  ]
  write('later/late.json', JSON.stringify({ format: 1, rules }))
  await imported('later --below /sys/policies/ --levels 0')
  t.equal(await drifts(line), 0)
  write('late.yaml', 'access: {a: 2, b: 1}\n')
  t.equal(await drifts(line), 1)
})

await t.test('false after off is a boolean, and the string "false" keeps its quotes', async (t) => {
  const line = 'switch.yaml --below /prod/switch/'
  write('switch.yaml', 'a: off\nb: NO\n')
  await imported(line)
  write('switch.yaml', 'a: false\nb: "false"\n')
  await imported(`${line} --no-keep-order`)
  t.match((await client.get('/prod/switch/a')).value, { content: { value: false } })
  t.equal(await active('/prod/switch/'), '{"a": false, "b": "false"}')
})

await t.test(
  'import names what stays without --prune, and what a shell reads differently',
  async (t) => {
    write('some.env', 'A=1\nB=2\n')
    await imported('some.env --below /prod/some/')
    write('some.env', "A=`id`\nD=a\\ b\nE='~/`'\n")
    const { stderr } = await plainly('import some.env --below /prod/some/ --as alice --dry-run')
    t.match(stderr, /without --prune: \/prod\/some\/B/)
    t.strictSame(stderr.match(/\w(?= has a `)/g), ['A', 'D'])
  },
)
