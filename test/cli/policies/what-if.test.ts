// @integration
import path from 'node:path'
import t from 'tap'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir({
  // The same seats as before, but no agents any more.
  'prod.yaml': `
format: 1
rules:
  - id: prod-default
    paths: [/prod/**]
    propose: {groups: [operators]}
    need: [{count: 2, group: operators}]
`,
})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

const cs = (line: string): Promise<Ran> =>
  run([...line.split(' '), '--dir', 'c'], { workingDirectory, client })

const json = async (line: string): Promise<Ran['json']> => (await cs(`${line} --json --yes`)).json

async function propose(by: string, what: string, ...approvers: readonly string[]): Promise<string> {
  const id = String((await json(`propose --as ${by} --title t ${what}`)).result['changeId'])
  for (const person of approvers) await json(`approve ${id} --as ${person}`)
  return id
}

const stateOf = async (id: string) => (await client.getChange(id)).value

const passed = await propose('alice', '--set /prod/a=1', 'bob', 'carol')
const waiting = await propose('alice', '--set /prod/b=1', 'bob')
const agents = await propose('agent', '--set /prod/c=1 --model m')

await t.test('what it foresees is what then happens', async (t) => {
  const { result } = await json('policy what-if prod.yaml')
  t.match(result, {
    refused: null,
    open: {
      judged: 2,
      affected: [
        { changeId: agents, effect: 'voided', why: { code: 'AUTHOR_NOT_ALLOWED' }, lost: [] },
        { changeId: waiting, effect: 'approvals-lost', lost: ['bob'] },
      ],
    },
    past: { judged: 1, affected: [] },
  })
  t.match(await stateOf(waiting), { state: 'OPEN', approvals: 1 }, 'nothing moved')

  await propose('alice', '--set-file /sys/policies/prod=prod.yaml', 'bob', 'carol')
  t.match(await stateOf(agents), { state: 'VOIDED' })
  t.match(await stateOf(waiting), { state: 'OPEN', approvals: 0 })
  const again = (await json('policy what-if prod.yaml')).result
  t.match(again, { open: { affected: { length: 0 } } }, 'what is in force already changes nothing')
})

await t.test('somebody leaves', async (t) => {
  const { result } = await json('policy what-if --without carol')
  t.match(result, {
    refused: { code: 'WOULD_STRAND_QUORUM' },
    open: { affected: [{ changeId: waiting, effect: 'voided' }] },
    past: {
      judged: 2,
      affected: [{ state: 'ACTIVE' }, { changeId: passed, effect: 'not-passed' }],
    },
  })
  const { stdout, stderr } = await cs('policy what-if --without carol')
  t.match(
    stdout,
    /^1 of 1 open change would be affected:\n {2}CHANGE {4}NOW {3}THEN {4}TITLE {2}WHY\n/,
  )
  t.match(stdout, /2 of 2 past changes would not pass with the same approvals:\n/)
  t.match(stderr, /The cluster would refuse this edit: .* \(WOULD_STRAND_QUORUM\)/)
})

await t.test('invalid arguments', async (t) => {
  t.match((await json('policy what-if')).error, { message: /Give a policy file/ })
  t.match((await json('policy what-if --without zoe')).error, { code: 'UNKNOWN_PATH' })
  t.match((await json('policy what-if --delete zoe')).error, { code: 'UNKNOWN_PATH' })
  t.match((await cs('policy what-if --help')).stdout, /policy what-if --without alice/)
})
