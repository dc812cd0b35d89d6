// @integration
/** "Is it live?" at the terminal: `show`, `get`, `incident show` and `--wait`. The test scripts what replicas report. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { CountersignClient } from '../../../src/client/api/index.js'
import type { Adoption } from '../../../src/domain/rollouts/index.js'
import { adoption, straggler } from '../../support/adoptions.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir({
  'prod.yaml': `format: 1
rules:
  - id: prod-default
    paths: [/prod/**]
    propose: {groups: [operators]}
    need: [{count: 2, group: operators}]
    bake: {for: 15m}
    rollback: {plan: inverse, by: [{count: 1, group: operators}]}
`,
  'shop.env': 'POOL=3\n',
  'more.env': 'POOL=4\n',
})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const lone = await loneMachine(path.join(workingDirectory, 'c'))

/** Each read takes the next answer, and the last one stays. */
function cs(line: string, ...answers: (Adoption | CountersignError)[]): Promise<Ran> {
  const client: CountersignClient = {
    ...lone,
    adoption: () => {
      const next = (answers.length > 1 ? answers.shift() : answers[0]) ?? adoption(0)
      return next instanceof CountersignError
        ? Promise.reject(next)
        : Promise.resolve({ value: [next], revision: 1 })
    },
  }
  return run([...line.split(' '), '--dir', 'c', '--yes'], { workingDirectory, client })
}

async function propose(what: string): Promise<string> {
  return String((await cs(`propose --as alice --title x ${what} --json`)).json.result['changeId'])
}

async function activate(what: string): Promise<string> {
  const id = await propose(what)
  for (const by of ['bob', 'carol']) await cs(`approve ${id} --as ${by}`)
  return id
}

await activate('--set-file /sys/policies/prod=prod.yaml')
const id = await activate('--set /prod/pool=2')
const partly = adoption(3, [straggler('shop-7', 'refused', '<b>no\u001b pool')])
const sentence = 'applied by 2 of 3; shop-7 refused: "<b>no\\u{1b} pool"'

await t.test('show and get say who runs it, and the value stays bare', async (t) => {
  const { stdout } = await cs(`show ${id}`, { ...partly, waitsFor: 'more replicas' })
  t.match(stdout, `replicas    ${sentence}\n  waiting     more replicas\n`)
  t.match(stdout, /shop-7 +refused .* shop +<b>no\\u\{1b\} pool\n/)
  const got = await cs('get /prod/pool', partly)
  t.equal(got.stdout, '2\n')
  t.match(got.stderr, sentence)
  for (const line of [`show ${id}`, 'get /prod/pool']) {
    t.strictSame((await cs(`${line} --json`, partly)).json.result['adoption'], partly)
  }
})

await t.test('without reports, or from an edge, nothing is said of units', async (t) => {
  for (const answer of [adoption(0), new CountersignError('MALFORMED_REQUEST', 'no such call')]) {
    const shown = await cs(`show ${id}`, answer)
    t.equal(shown.exit, 0)
    t.notMatch(shown.stdout, /replica/)
    const { exit, stdout, stderr } = await cs('get /prod/pool', answer)
    t.strictSame([exit, stdout, stderr], [0, '2\n', ''])
  }
})

await t.test('a wait prints each difference once, and outlasts an election', async (t) => {
  const election = new CountersignError('NO_QUORUM', 'No leader.')
  const { exit, stderr } = await cs(`show ${id} --wait 1d`, partly, partly, election, adoption(3))
  t.equal(exit, 0)
  const lines = stderr.trimEnd().split('\n')
  t.equal(lines.length, 3)
  t.match(lines, [sentence, /Trying again/, /is live: applied by 3 of 3$/])
})

await t.test('a wait that ends says who is missing, and no reports are not "live"', async (t) => {
  const late = await cs(`show ${id} --wait 0`, partly)
  t.equal(late.exit, 18)
  t.match(late.stderr, sentence)
  t.match(await cs(`show ${id} --wait 0`), { exit: 18, stderr: /no replica reports/ })
  t.equal((await cs(`show ${id} --wait soon`)).exit, 2)
})

await t.test('show and a wait give the way on, once', async (t) => {
  const stuck = { ...partly, nextSteps: ['Start\u001b a replica.'] }
  t.match((await cs(`show ${id}`, stuck)).stdout, '  next        Start\\u{1b} a replica.\n')
  const { stderr } = await cs(`show ${id} --wait 1d`, stuck, stuck, adoption(3))
  t.equal(stderr.match(/ a replica/g)?.length, 1)
  const live = adoption(3, [], { nextSteps: ['A host is lost.'] })
  t.match(await cs(`show ${id} --wait 1d`, live), { exit: 0, stderr: /A host is lost/ })
  t.match((await cs(`show ${id}`, { ...live, ...adoption(0) })).stdout, 'A host is lost.')
  const undone = await activate('--set /prod/stopped=1')
  const stopped = { ...partly, of: 'rollback', nextSteps: ['It has stopped.'] } as const
  for (const line of [
    `rollback ${undone} --as bob --wait 0`,
    `show ${undone} --wait 1d`,
    `show ${undone}`,
    `incident show ${undone}`,
  ]) {
    const ran = await cs(line, stopped)
    t.match(ran.stdout + ran.stderr, 'It has stopped', line)
  }
})

await t.test('signing commands wait, and --json stays one line', async (t) => {
  const { error } = (await cs('propose --as alice --title x --set /prod/b=1 --wait 0 --json')).json
  t.match(error, { code: 'NOT_LIVE', details: { state: 'OPEN' } })
  const changeId = String(error.details['changeId'])
  await cs(`approve ${changeId} --as bob`)
  const { result } = (await cs(`approve ${changeId} --as carol --wait 1d --json`, adoption(3))).json
  t.match(result, { changeId, state: 'ACTIVE', adoptions: [{ isComplete: true }] })
  const withdrawn = await propose('--set /prod/c=1')
  await cs(`withdraw ${withdrawn} --as alice`)
  t.match(await cs(`show ${withdrawn} --wait 1d`), { exit: 4, stderr: /is withdrawn/ })
})

await t.test('an import that is run again waits for the change of its first run', async (t) => {
  const line = 'import shop.env --below /prod/shop/ --as alice --wait 0 --json'
  const changeId = String((await cs(line)).json.error.details['changeId'])
  t.match((await cs(line)).json.error, { code: 'NOT_LIVE', details: { changeId } })
  for (const by of ['bob', 'carol']) await cs(`approve ${changeId} --as ${by}`)
  t.equal((await cs(line, partly)).exit, 18)
  t.equal((await cs(line, adoption(3))).exit, 0)
})

await t.test('an import fails if its active change is rolled back while it waits', async (t) => {
  const changeId = await activate('--set /prod/cart/POOL=4')
  const rolledBack = adoption(3, [], { of: 'rollback' })
  const line = 'import more.env --below /prod/cart/ --as alice --wait 0 --json'
  const { exit, json } = await cs(line, rolledBack)
  t.equal(exit, 17)
  t.match(json.error.details, { changeId, state: 'ROLLED_BACK' })
})

await t.test('a rollback is finished when the units have the old values', async (t) => {
  const some = { ...partly, of: 'rollback' } as const
  const all = adoption(3, [], { of: 'rollback' })
  const back = await cs(`rollback ${id} --as bob`, some)
  t.match(back.stderr, /old values on 2 of 3.*\n.*incident show \w+ --wait/)
  t.equal((await cs(`show ${id} --wait 1d`, all)).exit, 17)
  t.equal((await cs(`incident show ${id} --wait 0`, some)).exit, 18)
  const done = await cs(`incident show ${id} --wait 1d`, some, all)
  t.match(done.stderr, /The rollback of change \w+ is finished: old values on 3 of 3/)
  t.notMatch(done.stdout, 'after 0ms')
  await cs(`incident show ${id} --html out.html`, some)
  const page = await readFile(path.join(workingDirectory, 'out.html'), 'utf8')
  t.match(page, '<td>&lt;b&gt;no\\u{1b} pool')
  t.notMatch(page, '<b>')
})

await t.test('an import of the values that a rollback restored waits for that', async (t) => {
  await activate('--set /prod/till/POOL=3')
  lone.machine.elapse(lone.machine.status().appliedIndex + 1, lone.machine.logTime + 1)
  lone.machine.elapse(lone.machine.status().appliedIndex + 1, lone.machine.logTime + 16 * 60_000)
  await cs(`rollback ${await activate('--set /prod/till/POOL=4')} --as bob`)
  const line = 'import shop.env --below /prod/till/ --as alice --wait 0'
  const { exit, stderr } = await cs(line, adoption(3, [], { of: 'rollback' }))
  t.equal(exit, 0)
  t.match(stderr, /The rollback of change \w+ is finished/)
})

await t.test('a private cluster waits for no report on a path that no service reads', async (t) => {
  await run(['init', '--example', '--private', '--dir', 'closed'], { workingDirectory })
  const closed = await loneMachine(path.join(workingDirectory, 'closed'))
  const client = {
    ...closed,
    adoption: () => Promise.resolve({ value: [adoption(0)], revision: 1 }),
  }
  const there = (line: string): Promise<Ran> =>
    run([...line.split(' '), '--dir', 'closed', '--yes'], { workingDirectory, client })
  const proposed = await there('propose --as alice --title x --set /prod/nobody/a=1 --json')
  const unread = String(proposed.json.result['changeId'])
  await there(`approve ${unread} --as bob`)
  t.match(await there(`approve ${unread} --as carol --wait 1m`), {
    exit: 18,
    stderr: /No service reads the paths/,
  })
})
