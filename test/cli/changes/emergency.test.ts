// @integration
/** Break glass at the terminal: `propose --emergency`, and `ratify`. */
import path from 'node:path'
import t from 'tap'
import { exampleTeam } from '../example-team.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir({
  'break-glass.yaml': `format: 1
rules:
  - id: break-glass
    kind: emergency
    paths: [/prod/**]
    propose: {groups: [operators]}
    need: [{count: 1, group: operators}]
    ttl: 2h
    ratify: {need: [{count: 2, group: operators}], within: 24h, else: inverse}
`,
})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

async function cs(line: string): Promise<Ran> {
  return run([...line.split(' '), '--dir', 'c', '--yes'], { workingDirectory, client })
}

async function json(line: string): Promise<Ran['json']> {
  return (await cs(`${line} --json`)).json
}

await t.test('an emergency takes one yes, and then others ratify it', async (t) => {
  const rule = await json('policy check break-glass.yaml')
  t.same(rule.result['remarks'], [])
  const set = '--set-file /sys/policies/break-glass=break-glass.yaml'
  const made = await json(`propose --as alice --title x ${set}`)
  for (const by of ['bob', 'carol'])
    await json(`approve ${String(made.result['changeId'])} --as ${by}`)

  const change = 'propose --as alice --emergency --set /prod/enabled=false'
  t.match((await json(`${change} --title x`)).error, { message: /needs a reason/ })
  const { result } = await json(`${change} --reason Down`)
  const id = String(result['changeId'])
  const approved = await cs(`approve ${id} --as bob`)
  t.match(approved.stdout, /ACTIVE/)
  t.match(approved.stderr, /Emergency: must be ratified, or it will be rolled back/)

  const late = await cs(`approve ${id} --as carol`)
  t.match(late.stderr, `must still be ratified: countersign ratify ${id.slice(0, 8)}`)
  t.notMatch(late.stderr, 'nothing left to do')

  t.match((await cs('changes')).stdout, `${id.slice(0, 8)} must be ratified`)
  t.match((await cs(`show ${id}`)).stdout, /0 of 2 from operators.*can ratify: bob, carol/)
  t.match((await json(`ratify ${id} --as alice`)).error, { code: 'SELF_APPROVAL' })
  await json(`ratify ${id} --as bob`)
  t.match((await cs(`show ${id}`)).stdout, /1 of 2 from operators .*: bob; can ratify: carol/)
  const last = await cs(`ratify ${id} --as carol`)
  t.match(last.stderr, /Emergency: ratified by bob, carol/)
  t.match((await json(`show ${id}`)).result, { change: { review: { state: 'ratified' } } })
  const shown = (await cs(`show ${id}`)).stdout
  t.match(shown, /bob approves\n/)
  t.match(shown, /bob ratifies\n/)
  t.match((await json(`ratify ${id} --as carol`)).error, { code: 'NOTHING_TO_RATIFY' })
  t.match((await cs(`approve ${id} --as carol`)).stderr, 'nothing left to do')
})

await t.test('one that nobody ratifies is shown as rolled back', async (t) => {
  const change = 'propose --as alice --emergency --set /prod/speed=9 --reason Slow'
  const id = String((await json(change)).result['changeId'])
  await json(`approve ${id} --as bob`)
  const { machine } = client
  const pass = (ms: number): void => {
    machine.elapse(machine.status().appliedIndex + 1, machine.logTime + ms)
  }
  pass(1)
  t.match((await cs(`show ${id}`)).stdout, /must be ratified by .* or it will be rolled back/)
  pass(24 * 60 * 60 * 1000)
  t.match((await cs(`show ${id}`)).stdout, /closed: This emergency change was not ratified in time/)
  t.match(
    (await cs('history /prod/speed')).stdout,
    /Rolled back: Slow\n.*\n {2}rolled back automatically: it was not ratified/,
  )
  t.match(
    (await cs('history /prod/')).stdout,
    / rolled back, not ratified .* Slow.*\n.* emergency .* Slow/,
  )
})

await t.test('one that is overwritten for good threatens no rollback', async (t) => {
  const team = await exampleTeam(t)
  const said = async (line: string): Promise<string> => (await team.cs(line)).stdout
  const id = await team.carry('propose --emergency --set /prod/size=6 --reason Full')
  await team.pass(1000)
  t.match(await said('inbox --as bob'), 'rolls back in')
  await team.carry('propose --set /prod/size=8 --title Brief --for 2h')
  t.match(await said('inbox --as bob'), 'rolls back in')
  await team.carry('propose --set /prod/size=9 --title More')
  t.match(await said('inbox --as bob'), /due in[^]*nothing will be rolled back/)
  t.match(await said(`show ${id}`), 'was overwritten')
  await team.pass(24 * 60 * 60 * 1000)
  t.match(await said(`show ${id}`), 'UNRATIFIED')
  t.equal(await said('get /prod/size'), '9\n')
})
