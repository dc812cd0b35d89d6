// @integration
import path from 'node:path'
import t from 'tap'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir({})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

async function cs(...argv: string[]): Promise<Ran> {
  return run([...argv, '--dir', 'c'], { workingDirectory, client })
}

const json = async (...argv: string[]): Promise<Ran['json']> =>
  (await cs(...argv, '--json', '--yes')).json

const add = (...more: string[]) => json('freeze', 'add', '/prod/', '--as', 'alice', ...more)

async function approved(result: Ran['json']['result']): Promise<string> {
  const id = String(result['changeId'])
  for (const person of ['bob', 'carol']) await json('approve', id, '--as', person)
  return (await client.getChange(id)).value.state
}

await t.test('a freeze holds changes back until it is lifted', async (t) => {
  await tick(client, path.join(workingDirectory, 'c'))
  const { result } = await add('--for', '3 days', '--reason', 'Holidays')
  t.match(result, { paths: ['/prod/**'], reason: 'Holidays' })
  t.equal(Number(result['until']) - Number(result['from']), 3 * 86_400_000)
  t.equal(await approved(result), 'ACTIVE')
  await tick(client, path.join(workingDirectory, 'c'))

  const change = await json('propose', '--as', 'alice', '--set', '/prod/a=1', '--title', 'a')
  t.equal(await approved(change.result), 'APPROVED', 'it waits')
  const name = String(result['freeze'])
  t.match((await json('freeze', 'list')).result, { freezes: [{ id: name, state: 'active' }] })
  const sheet = (
    await cs(
      'freeze',
      'add',
      '/prod/',
      '--as',
      'alice',
      '--until',
      '2099-01-01 8:00 UTC',
      '--reason',
      'x',
      '--yes',
    )
  ).stderr
  t.match(sheet, /until {2}.*2099-01-01 .*08:00 UTC\n/, 'the zone is said')
  t.match(sheet, / {2}blocks [0-9a-f]{8} a\n/)
  t.match(sheet, /frozen from {0,2}.*UTC\n/, 'approvers read no milliseconds')

  const lifted = await json('freeze', 'lift', name, '--as', 'alice')
  t.equal(await approved(lifted.result), 'ACTIVE', 'no freeze stops what lifts one')
  await tick(client, path.join(workingDirectory, 'c'))
  t.equal((await client.getChange(String(change.result['changeId']))).value.state, 'ACTIVE')
  t.match((await cs('freeze', 'list')).stdout, 'Nothing is frozen.')
})

await t.test('what is not clear is refused before anything is signed', async (t) => {
  const cases: readonly (readonly [string[], RegExp])[] = [
    [['--for', '3 days'], /needs a reason/],
    [['--reason', 'x'], /needs either --until or --for/],
    [['--reason', 'x', '--for', '1h', '--until', 'in 2h'], /needs either --until or --for/],
    [['--reason', 'x', '--until', '2020-01-01 8:00'], /is in the past/],
    [
      ['--reason', 'x', '--from', '2098-01-02 8:00', '--until', '2098-01-01 8:00'],
      /before it starts/,
    ],
    [['--reason', 'x', '--until', '3/4/2099 8:00'], /the month written first, or the day/],
    [
      ['--reason', 'x', '--for', '1h', '--stops', 'everything'],
      /"everything" is not a kind of change/,
    ],
  ]
  for (const [options, message] of cases)
    t.match((await add(...options)).error, { message }, options.join(' '))
  t.match((await json('freeze', 'lift', 'none', '--as', 'alice')).error, {
    message: /no freeze none/,
  })
})

await t.test('"monday 8:00" is the monday after the beginning', async (t) => {
  const { result } = await add(
    '--reason',
    'x',
    '--from',
    '2098-01-03 18:00 UTC',
    '--until',
    'monday 8:00',
  )
  const until = Number(result['until'])
  t.ok(until > Date.UTC(2098, 0, 3, 18) && until < Date.UTC(2098, 0, 10, 18))
})
