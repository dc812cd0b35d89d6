// @integration
/** Mistakes of somebody who has never used it: each answer says what is wrong and what to do next. */
import { mkdir, rename } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loneMachine } from './lone-machine.js'
import { run, type Ran, type TerminalOptions } from './terminal.js'

const workingDirectory = t.testdir({ new: {} })
await run(['init', '--example'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, '.countersign'))

async function cs(line: string, more: Partial<TerminalOptions> = {}): Promise<Ran> {
  return run(line.split(' '), { workingDirectory, client, ...more })
}

await t.test('answering no is not an error', async (t) => {
  const ran = await cs('propose --as alice --set /prod/a=1 --title a', { answers: ['n'] })
  t.equal(ran.exit, 130)
  t.match(ran.stderr, /\nCancelled\. Nothing was sent\.\n$/)
})

await t.test('a path without a policy', async (t) => {
  const line = 'propose --as alice --set /prd/a=1 --title a --yes'
  const { stderr } = await cs(line)
  t.match(
    stderr,
    /AUTHOR_NOT_ALLOWED: No policy covers \/prd\/a\.\n.*typo.*countersign policy show/,
  )
  const { error } = (await cs(`${line} --json`)).json
  t.match(
    error,
    { message: 'no rule lets anybody propose on /prd/a' },
    'programs read what they did',
  )
})

await t.test('what a change still needs, and how long it waits', async (t) => {
  const { stderr, stdout } = await cs('propose --as alice --set /prod/b=1 --title b --yes')
  t.match(
    stderr,
    /Needs 2 more approvals from operators\. \(NOT_APPROVED\) Ask bob, carol to run: countersign approve [0-9a-f]{8}\n/,
  )
  const id = stdout.split(' ')[1] ?? ''
  t.match(
    (await cs(`approve ${id} --as alice --yes`)).stderr,
    /alice cannot approve this: they wrote it/,
  )
  const manual = await cs('propose --as alice --set /prod/m=1 --title m --manual --yes')
  const early = await cs(`activate ${manual.stdout.split(' ')[1] ?? ''} --as alice --yes`)
  t.match(early.stderr, /NOT_APPROVED: Needs 2 more approvals from operators\.\n/)
})

await t.test('a path with a typo leads to its neighbours', async (t) => {
  t.match((await cs('get /prod/payments/timeot')).stderr, /countersign list \/prod\/payments\n/)
  t.match(
    (await cs('propose --as alice --title x --set /prod/npm/@acme/*/access=all')).stderr,
    '@ as ~40. See the paths: countersign list /prod/npm/\n',
  )
  t.match((await cs('get prod/a')).stderr, /"prod\/a" is not a path\.\n.*Did you mean \/prod\/a\?/)
})

await t.test('a name that cannot be an id', async (t) => {
  const { stderr } = await cs('key new Bob', {
    workingDirectory: path.join(workingDirectory, 'new'),
  })
  t.match(stderr, /"Bob" is not a valid id\.\n.*For example: bob\n/)
})

await t.test('a key that nobody has registered', async (t) => {
  const made = await cs('key new dora')
  t.match(
    made.stderr,
    /send the request to .*\n {2}countersign person add dora --group <group> --key-file dora\.key-request\.json\n/,
  )
  const { stderr } = await cs('propose --as dora --set /prod/c=1 --title c --yes')
  t.match(
    stderr,
    /The key [0-9a-f]{8} is not registered in this cluster\.\n.*countersign key request/,
  )
})

await t.test('a newcomer without a group can do nothing: that is said first', async (t) => {
  const file = '.countersign/people/dora.key-request.json'
  const alone = await cs(`person add dora --as alice --key-file ${file} --yes`)
  t.match(alone.stderr, /warning: dora will not be in any group.*--group/)
  const joins = await cs(`person add dora --as alice --group operators --key-file ${file} --yes`)
  t.notMatch(joins.stderr, 'will not be in any group')
})

await t.test('nobody is named: where the key is, and once who signs', async (t) => {
  const people = path.join(workingDirectory, '.countersign', 'people')
  const away = path.join(workingDirectory, 'away')
  await rename(people, away)
  const line = 'propose --set /prod/d=1 --title d --yes'
  t.match((await cs(line)).stderr, /countersign key new <person>/)
  await rename(path.join(away, 'bob.key.pem'), path.join(workingDirectory, 'bob.key.pem'))
  t.match(
    (await cs(line)).stderr,
    /next: bob\.key\.pem is in the current folder\. .*: `mkdir -p \.countersign\/people && mv bob\.key\.pem \.countersign\/people\/bob\.key\.pem`\n/,
  )
  await mkdir(people)
  await rename(path.join(workingDirectory, 'bob.key.pem'), path.join(people, 'bob.key.pem'))
  const { stderr } = await cs(line)
  t.equal(stderr.split('Signing as bob, who has the only key in .countersign/people\n').length, 2)
})

await t.test('no command at all', async (t) => {
  const ran = await cs('')
  t.equal(ran.exit, 2)
})
