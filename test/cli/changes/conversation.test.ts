// @integration
/** Questions, answers, tickets and what waits for whom, with a real state machine. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { limits } from '../../../src/core/approval/index.js'
import { commandGroups } from '../../../src/cli/command-table.js'
import { openRevision } from '../../../src/client/api/index.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

function cs(
  line: string,
  more: readonly string[] = [],
  how: Partial<TerminalOptions> = {},
): Promise<Ran> {
  const argv = [...line.split(' '), ...more, '--dir', 'c', '--yes']
  return run(argv, { workingDirectory, client, ...how })
}

async function proposed(line: string): Promise<string> {
  const { json } = await cs(`${line} --as alice --json`)
  if (!json.ok) throw new Error(`${line}: ${json.error.message}`)
  return String(json.result['changeId']).slice(0, 8)
}

async function carried(line: string): Promise<string> {
  const id = await proposed(line)
  for (const person of ['bob', 'carol']) await cs(`approve ${id} --as ${person}`)
  return id
}

async function inbox(person: string): Promise<readonly string[]> {
  const { result } = (await cs(`inbox --as ${person} --json`)).json
  const rows = result['changes'] as readonly { title: string; needs: string }[]
  return rows.map(({ title, needs }) => `${needs} ${title}`)
}

const timeout = '/prod/pay/timeout_ms'
await carried(`propose --title First --set ${timeout}=1500`)
const id = await proposed(`propose --title Slow --set ${timeout}=2500`)

await t.test('a change waits for its approvers, and its row says what it does', async (t) => {
  t.same(await inbox('bob'), ['approval Slow'])
  t.same(await inbox('alice'), [])
  const { stdout } = await cs('changes --waiting --as bob')
  t.match(stdout, /approve .* alice +Slow +timeout_ms 1500 -> 2500\n/)
  t.equal((await cs('inbox --as bob')).stdout, stdout)
  t.match(
    (await cs('changes')).stdout,
    /Slow +timeout_ms 1500 -> 2500\n.*First +\+ timeout_ms 1500/,
  )
  const narrow = { isTerminal: true, environment: { NO_COLOR: '1' } }
  t.match((await cs('changes', [], narrow)).stdout, /Slow\n +timeout_ms 1500 -> 2500\n/)
  t.match((await cs('inbox --as bbo')).stderr, 'There is no person bbo')
  t.equal((await cs('changes --waiting --author alice --as bob')).exit, 2)
})

await t.test('a question waits for the author until it is answered', async (t) => {
  const asked = await cs(`comment ${id} --as bob --path ${timeout}`, ['Why?\nDecisions\u001b[2J'])
  t.equal(asked.exit, 0)
  t.match(asked.stderr, /about +\/prod\/pay\/timeout_ms\n +comment +Why\?\n/)
  t.same(await inbox('alice'), ['answer Slow'])
  t.same(await inbox('bob'), ['approval Slow'])
  t.match((await cs('inbox --as carol')).stdout, `${id} unanswered question from bob`)
  t.match(
    (await cs(`show ${id}`)).stdout,
    `bob on ${timeout} (unanswered)\n    > Why?\n    > Decisions\\u{1b}[2J\n`,
  )
  await cs(`comment ${id} --as alice`, ['The bank is slow.'])
  t.same(await inbox('alice'), [])
  t.match((await cs(`show ${id} --json`)).json.result['comments'], [
    { person: 'bob', path: timeout, unanswered: false },
    { person: 'alice', text: 'The bank is slow.' },
  ])
})

await t.test('a comment that would be refused is not sent', async (t) => {
  const before = client.machine.status().appliedIndex
  const refusal = async (...more: string[]) => (await cs(`comment ${id} --as bob`, more)).stderr
  t.match(await refusal(' '), 'The comment is empty.')
  t.match(await refusal('x'.repeat(limits.commentBytesMax + 1)), 'Shorten it')
  t.match(await refusal('Why?', '--path', '/prod/other'), `or none: ${timeout}.`)
  t.equal(client.machine.status().appliedIndex, before)
})

await t.test('a signer sees the conversation, but not a flood of it', async (t) => {
  await cs(`comment ${id} --as carol`, ['?\n'.repeat(1000)])
  await cs(`comment ${id} --as bob`, ['Fine.'])
  const { stderr } = await cs(`approve ${id} --as bob`)
  t.match(
    stderr,
    /Comments \(1 more: countersign show\)\n.*alice\n.*slow\.\n.*carol \(unanswered\)\n.*…[^\n]*\n.*bob/,
  )
  t.same(await inbox('bob'), [])
  await cs(`approve ${id} --as carol`)
  t.match((await cs(`history ${timeout} --limit 1`)).stdout, /Slow\n {2}1500 -> 2500\n[^\n]*\n$/)
})

await t.test('a rejection without a reason points to comments', async (t) => {
  const other = await proposed('propose --title Other --set /prod/other=1')
  t.match((await cs(`reject ${other} --as bob`)).stderr, 'countersign comment')
  await cs(`withdraw ${other} --as alice`)
})

const ticket = 'https://tickets.example/OPS-7'

await t.test('every way of proposing signs the ticket', async (t) => {
  await writeFile(
    path.join(workingDirectory, 'a.yaml'),
    `{title: F, ticket: "${ticket}", set: {/prod/f: 1}}`,
  )
  await writeFile(path.join(workingDirectory, 'a.env'), 'RATE=5\n')
  const plain = await proposed('propose --title Plain --set /prod/plain=1')
  const newest = async () => {
    const changeId = (await client.listChanges({ limit: 1 })).value[0]?.changeId ?? ''
    return openRevision((await client.getChange(changeId)).value, client.machine.status()).body
  }
  const seen = new Set<string>()
  for (const line of [
    `revise ${plain} --ticket ${ticket}`,
    `revise ${plain} --set /prod/plain=2`,
    'propose --file a.yaml',
    ...[
      'propose --title T --set /prod/t=1',
      `rollback ${id} --propose`,
      'import a.env --below /prod/env/',
      'freeze add /prod/frozen/ --for 1h --reason Launch',
      'person rename bob Robert',
      `gate sha256:${'a'.repeat(64)} --for prod/shop --wait 0`,
    ].map((line) => `${line} --ticket ${ticket}`),
  ]) {
    const { stderr } = await cs(`${line} --as alice`)
    const body = await newest()
    t.notOk(seen.has(`${body.changeId} ${body.revision}`), `${line} has proposed`, { stderr })
    seen.add(`${body.changeId} ${body.revision}`)
    t.equal(body.ticket, ticket, line)
    t.match(stderr, new RegExp(`ticket +${ticket}`), 'it is shown before it is signed')
  }
  t.match((await cs(`show ${plain}`)).stdout, `ticket      ${ticket}`)
  const bad = await cs('propose --as alice --title T --set /prod/u=1 --ticket OPS-7')
  t.equal(bad.exit, 2)
  t.match(bad.stderr, 'must be an https URL')
})

await t.test('each command that takes a title takes a ticket', async (t) => {
  const names = commandGroups.flatMap(({ commands }) =>
    Object.entries(commands).flatMap(([name, { commands: inner = {} }]) => [
      [name],
      ...Object.keys(inner).map((word) => [name, word]),
    ]),
  )
  for (const words of names) {
    const { stdout } = await run([...words, '--help'], { workingDirectory })
    if (stdout.includes('  --title <')) t.match(stdout, '  --ticket <', words.join(' '))
  }
})
