// @integration
/** `policy what-if` accounts for every field of a rule. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { policyDocument } from '../../../src/core/approval/documents/policy.js'
import { listLeafFields } from '../../../src/core/approval/forms/shape.js'
import type { Rule } from '../../../src/core/approval/index.js'
import { ruleFieldsInWhatIf } from '../../../src/domain/queries/what-if/outlook.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example'], { workingDirectory })
const directory = path.join(workingDirectory, '.countersign')
const client = await loneMachine(directory)
const cs = (line: string) => run(line.split(' '), { workingDirectory, client })

/** Each change takes a minute. */
async function carry(what: string, approvers = ['bob', 'carol']): Promise<void> {
  const { json } = await cs(`propose --as alice --title t --json --yes ${what}`)
  await tick(client, directory, Math.max(Date.now(), client.machine.logTime) + 60_000)
  for (const by of approvers)
    await cs(`approve ${String(json.result['changeId'])} --as ${by} --yes`)
}

async function whatIf(fields: Partial<Rule>, more = '--past 1'): Promise<string> {
  const rules = [{ id: 'new', paths: ['/lab/b/**'], ...fields }]
  await writeFile(path.join(workingDirectory, 'new.json'), JSON.stringify({ format: 1, rules }))
  const { stdout, stderr } = await cs(`policy what-if new.json ${more}`)
  return stdout + stderr
}

const operators = (count: number) => [{ count, group: 'operators' }]
const lab = {
  id: 'lab',
  paths: ['/lab/**'],
  propose: { groups: ['operators'] },
  need: operators(2),
  notSecret: ['/lab/*/password'],
}
await carry(`--set /sys/policies/lab=${JSON.stringify({ format: 1, rules: [lab] })}`)
await carry('--set /lab/a/db=1 --set /lab/a/password=Xk29fjq1-Zp0 --set /lab/b/db={"port":1}')
await carry('--set /lab/b/db=1 --set /lab/b/password=Xk29fjq1-Zp0')

const promote = { from: '/lab/a/', to: '/lab/b/', stood: '30s' }
const passes = /would still pass/

await t.test('no field of a rule is forgotten', async (t) => {
  const fields = listLeafFields(policyDocument).flatMap(
    ([field]) => /^\.rules\[\]\.(\w+)/.exec(field)?.[1] ?? [],
  )
  t.same([...new Set(fields)].sort(), Object.keys(ruleFieldsInWhatIf).sort())
})

await t.test('a past change passes, fails, or is said not to be evaluated', async (t) => {
  const day = new Date(client.machine.logTime).getUTCDay() === 1 ? 'thu' : 'mon'
  const cases: readonly (readonly [Partial<Rule>, RegExp])[] = [
    [{ note: 'x', notify: ['ops'], open: '1h' }, passes],
    [{ propose: { groups: ['detectors'] } }, /would not pass .*alice/],
    [{ need: operators(3) }, /Needs \d more approval/],
    [{ need: operators(1), distinct: 'global' }, /Needs \d more approval/],
    [{ need: operators(3), paths: ['/lab/b/db/port'] }, /Needs \d more approval/],
    [{ risk: { high: { need: operators(3) } } }, /Needs \d more approval/],
    [{ keys: 'device-bound' }, /Needs \d more approval/],
    [{ windows: [{ days: [day], from: '9h', to: '10h' }] }, /window/],
    [{ checks: [{ name: 'lint', by: ['agent'] }] }, /checks: lint/],
    [
      {
        stages: [
          { share: 10, bake: '5m' },
          { share: 100, bake: '5m' },
        ],
      },
      /requires stages/,
    ],
    [{ ticket: 'required' }, /ticket/],
    [{ secrets: 'sealed' }, /plain text at \/lab\/b\/password/],
    [{ secrets: 'sealed', notSecret: ['/lab/b/password'] }, passes],
    [{ promote }, passes],
    [{ promote: { ...promote, stood: '2m' } }, /That time is not over yet/],
    [{ promote: { ...promote, from: '/lab/c/' } }, /\/lab\/c\/db has no value/],
    [{ promote: { ...promote, from: '/lab/c/', except: ['/lab/b/*'] } }, passes],
    [
      { promote, bake: { for: '1m', reports: { from: ['operators'] } } },
      /Not evaluated: promote, bake/,
    ],
    [{ open: '10s', use: '10s' }, /Not evaluated: open, use/],
  ]
  for (const [fields, expected] of cases) {
    const said = await whatIf(fields)
    t.match(said, expected, JSON.stringify(fields))
    if (expected !== passes) t.notMatch(said, passes)
  }
})

await t.test(
  'a source is judged as it was then, and as it is now for an open change',
  async (t) => {
    await carry('--set /lab/a/db=2')
    await carry('--set /lab/b/db=3', [])
    t.match(
      await whatIf({ promote }, '--past 2'),
      /OPEN +blocked .* has another value.*\nBoth past changes would still pass/,
    )
  },
)

await t.test("what today's rules would stop is not said to pass", async (t) => {
  const rules = [{ ...lab, ticket: 'required' }]
  await carry(`--set /sys/policies/lab=${JSON.stringify({ format: 1, rules })}`)
  t.match(await whatIf({}, '--past 2'), /1 of 2 past changes would not pass, with or without/)
})
