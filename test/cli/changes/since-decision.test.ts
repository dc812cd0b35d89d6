// @integration
/** A person who decided on an earlier revision sees what has changed since. */
import path from 'node:path'
import t from 'tap'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

async function cs(line: string, ...more: readonly string[]): Promise<Ran> {
  return run([...line.split(' '), ...more, '--dir', 'c', '--yes'], { workingDirectory, client })
}

async function json(line: string, ...more: readonly string[]): Promise<Ran['json']> {
  return (await cs(line, ...more, '--json')).json
}

const text = Array.from({ length: 30 }, (_, at) => `line ${at}`)
const page = (last: string) => `/prod/page=${[...text, last].join('\n')}`

const made = await json(
  'propose --as alice --title Timeouts --set /prod/timeout=60 --set /prod/old=1 --set-string',
  page('end'),
)
const id = String(made.result['changeId'])
await json(`approve ${id} --as bob`)

await t.test('nothing is said about the revision that they approved', async (t) => {
  t.notMatch((await cs(`show ${id} --as bob`)).stdout, 'You approved')
  t.notOk('sinceDecision' in (await json(`show ${id} --as bob`)).result)
  t.end()
})

await t.test('show and approve say what differs from it', async (t) => {
  await json(
    `revise ${id} --as alice --open 24h --set /prod/timeout=525600 --set /prod/new=2 --set-string`,
    page('fin'),
  )
  const told = [
    'You approved revision 1. Since then:',
    '  /prod/new: 2 (added)',
    '  /prod/old: no longer changed',
    '  /prod/page:',
  ]
  const { stdout } = await cs(`show ${id} --as bob`)
  t.ok(stdout.includes(told.join('\n')), stdout)
  t.match(stdout, /\n {4}- end\n {4}\+ fin\n {2}\/prod\/timeout: 60 -> 525600\n/)
  t.match(stdout, '\n  open for: (none) -> 24h\n')
  const { result } = await json(`show ${id} --as bob`)
  t.match(result, {
    sinceDecision: {
      decision: 'approve',
      revision: 1,
      difference: { writes: [{ path: '/prod/new' }, {}, {}, {}], terms: [{ name: 'open for' }] },
    },
  })
  t.notMatch((await cs(`show ${id} --as carol`)).stdout, 'You approved')
  t.ok((await cs(`approve ${id} --as bob`)).stderr.includes(told.join('\n')))
  t.notMatch((await cs(`show ${id} --as bob`)).stdout, 'You approved')
})

await t.test('the same content on a newer base', async (t) => {
  await json(`revise ${id} --as alice`)
  t.match(
    (await cs(`show ${id} --as bob`)).stdout,
    'You approved revision 2. This revision has the same content',
  )
})

await t.test('the author is warned of dropped paths, and a commenter sees them', async (t) => {
  await json(`comment ${id} --as carol`, 'Why so long?')
  const revised = await cs(`revise ${id} --as alice --set /prod/timeout=90`)
  t.match(revised.stderr, 'warning: this revision no longer changes /prod/new, /prod/page.')
  const told = 'You commented on revision 3. Since then:\n  /prod/new: no longer changed\n'
  t.match((await cs(`show ${id} --as carol`)).stdout, told)
  t.notOk('sinceDecision' in (await json(`show ${id} --as carol`)).result)
  t.match((await cs(`approve ${id} --as carol`)).stderr, told)
  t.notMatch((await cs(`show ${id} --as carol`)).stdout, 'You commented')
  t.notMatch(
    (await cs(`revise ${id} --as alice --set /prod/timeout=80`)).stderr,
    'no longer changes',
  )
})
