// @slow
/** `countersign show` says why a change is blocked or closed, and who can help (docs/guides/policies.md). */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { explain } from '../../../src/cli/failure-text.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const hourMs = 3_600_000

/** An example cluster of its own. Ids have the eight digits that people see. */
async function cluster(t: Test) {
  const workingDirectory = t.testdir({})
  const directory = path.join(workingDirectory, 'c')
  await run(['init', '--example', '--dir', 'c'], { workingDirectory })
  const client = await loneMachine(directory)
  const cs = (...argv: string[]): Promise<Ran> =>
    run([...argv, '--dir', 'c'], { workingDirectory, client })
  const pass = (ms = 0): Promise<void> => tick(client, directory, Date.now() + ms)
  const idOf = async (...argv: string[]): Promise<string> => {
    const { json } = await cs(...argv, '--as', 'alice', '--json', '--yes')
    await pass()
    return String(json.result['changeId']).slice(0, 8)
  }
  const propose = (...argv: string[]): Promise<string> => idOf('propose', '--title', 't', ...argv)
  const approve = async (id: string): Promise<string> => {
    for (const person of ['bob', 'carol']) await cs('approve', id, '--as', person, '--yes')
    await pass()
    return id
  }
  const put = async (at: string, document: object): Promise<void> => {
    await writeFile(path.join(workingDirectory, 'document.json'), JSON.stringify(document))
    await approve(await propose('--set-file', `${at}=document.json`))
  }
  const show = async (id: string): Promise<string> => (await cs('show', id)).stdout
  await pass()
  return { cs, pass, idOf, propose, approve, put, show }
}

await t.test('each obstacle is followed by who can help, or by when it ends', async (t) => {
  const { cs, idOf, propose, approve } = await cluster(t)
  await approve(await idOf('freeze', 'add', '/prod/', '--for', '2 days', '--reason', 'Holidays'))
  const first = await propose('--set', '/prod/a=1')
  const id = await propose('--set', '/prod/b=1', '--depends-on', first)
  await cs('approve', id, '--as', 'bob', '--yes')

  const shown = (await cs('show', id, '--verbose')).stdout
  t.match(
    shown,
    [
      'blocked: Needs 1 more approval from operators. (NOT_APPROVED)',
      '  -- 1 of 2 from operators (prod/prod-default): bob; can approve: carol',
      `  Ask them to run: countersign approve ${id}`,
    ].join('\n'),
  )
  t.match(shown, /\(FROZEN\)\n {2}The freeze ends in (2d|1d 23h) /)
  t.notMatch(shown, 'before that')
  t.match(shown, `(DEP_NOT_READY)\n  Change ${first} is OPEN. See: countersign show ${first}\n`)
  t.match(shown, /\nExpires in (3d|2d 23h) unless it is approved /)
})

await t.test('an approved change that waits says when it activates, once', async (t) => {
  const { propose, approve, show } = await cluster(t)
  const shown = await show(
    await approve(await propose('--set', '/prod/a=1', '--not-before', '+2h')),
  )
  t.match(shown, /approved by bob, carol: [^]*state +APPROVED\n/)
  t.match(shown, /\(OUTSIDE_WINDOW\)\nActivates in (2h|1h 59m) /)
})

await t.test('a value that fails a newer schema has to be revised', async (t) => {
  const { propose, put, show } = await cluster(t)
  const id = await propose('--set', '/prod/a=100')
  await put('/sys/schemas/small', { paths: ['/prod/a'], schema: { maximum: 10 } })
  t.match(
    await show(id),
    `(SCHEMA_INVALID)\n  To correct the change: countersign revise ${id} --set PATH=VALUE\n`,
  )
})

await t.test('a stale change names the change that came first', async (t) => {
  const { cs, propose, approve, show } = await cluster(t)
  const id = await propose('--set', '/prod/a=1', '--set', '/prod/b=1')
  const first = await approve(await propose('--set', '/prod/a=2'))
  const why = `Change ${first} has changed /prod/a since.`
  const again = `Propose it again: countersign propose --like ${id}\n`
  t.match(await show(id), `closed: ${why} (STALE_BASE)\n  ${again}`)
  t.match((await cs('approve', id, '--as', 'bob', '--yes')).stderr, `${why} ${again}`)

  await approve(await propose('--delete', '/prod/a'))
  t.match(await show(id), /closed: .*\/prod\/a.*\(STALE_BASE\)\n/, 'also when the path is gone')
})

await t.test('an expired change says how to propose it again', async (t) => {
  const { pass, propose, show } = await cluster(t)
  const id = await propose('--set', '/prod/a=1', '--open', '1h')
  await pass(2 * hourMs)
  t.match(await show(id), `(EXPIRED)\n  Propose it again: countersign propose --like ${id}\n`)
})

await t.test('a rejection that does not close the change says what would', async (t) => {
  const { cs, propose, put } = await cluster(t)
  const reject = async (at: string): Promise<string> => {
    const id = await propose('--set', `${at}=1`)
    return (await cs('reject', id, '--as', 'bob', '--reason', 'no', '--yes')).stderr
  }
  const veto = [{ count: 2, group: 'operators' }]
  await put('/sys/policies/veto', { format: 1, rules: [{ id: 'b', paths: ['/prod/b'], veto }] })
  t.match(await reject('/prod/a'), 'This policy has no veto, so others can still approve it.')
  t.match(await reject('/prod/b'), 'Rejections needed for a veto: 2 from operators.')
})

await t.test('a rejection is marked, and a veto is followed by the next step', async (t) => {
  const { cs, propose, put, show } = await cluster(t)
  const veto = [{ count: 2, group: 'operators' }]
  await put('/sys/policies/veto', { format: 1, rules: [{ id: 'b', paths: ['/prod/b'], veto }] })
  const reject = (id: string, person: string): Promise<Ran> =>
    cs('reject', id, '--as', person, '--reason', 'no', '--yes')
  const open = await propose('--set', '/prod/a=1', '--rollback', 'none')
  t.notMatch((await reject(open, 'bob')).stderr, 'To undo this')
  t.match(await show(open), 'can approve: bob (has rejected it), carol\n')
  await cs('approve', open, '--as', 'bob', '--yes')
  t.notMatch(await show(open), 'has rejected it')

  const id = await propose('--set', '/prod/b=1')
  await reject(id, 'bob')
  const again = `(NOT_APPROVED)\n  Propose it again: countersign propose --like ${id}\n`
  t.match((await reject(id, 'carol')).stderr, again)
  t.match(await show(id), again)
  const late = await cs('approve', id, '--as', 'bob', '--yes')
  t.match(late.stderr, 'NOT_OPEN')
  t.notMatch(late.stderr, 'closedIndex')
})

await t.test('a change outside its window says when the next one opens', async (t) => {
  const { cs, propose, put, show } = await cluster(t)
  const inTwoDays = new Date(Date.now() + 48 * hourMs).getUTCDay()
  const days = [['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'][inTwoDays]]
  const windows = [{ days, from: '9h', to: '16h' }]
  await put('/sys/policies/win', { format: 1, rules: [{ id: 'w', paths: ['/prod/w'], windows }] })
  const shown = await show(await propose('--set', '/prod/w=1', '--open', '1h'))
  t.match(shown, /\(OUTSIDE_WINDOW\)\n {2}The next window opens in /)
  t.notMatch(shown, 'before that', 'once approved, it waits for its window')

  const urgent = 'propose --emergency --set /admission/w=1 --reason Down --as alice --yes'
  const { stderr } = await cs(...urgent.split(' '))
  t.match(
    stderr,
    /No emergency rule covers \/admission\/w\.\n.*next: Propose it without --emergency/,
  )
})

await t.test('a change that expires during a freeze says so', async (t) => {
  const { cs, idOf, propose, approve, show } = await cluster(t)
  await approve(await idOf('freeze', 'add', '/prod/', '--for', '20 days', '--reason', 'Holidays'))
  const id = await propose('--set', '/prod/a=1')
  const again = `countersign propose --like ${id}\n`
  t.match(await show(id), `may expire before that. If it does, propose it again: ${again}`)
  const shown = await show(await approve(id))
  t.match(shown, `The change expires before that. Propose it again closer to that time: ${again}`)

  const [freeze = ''] = /\/sys\/freezes\/[\w-]+/.exec(shown) ?? []
  await approve(await idOf('freeze', 'lift', freeze))
  t.match((await cs('freeze', 'list')).stdout, 'Nothing is frozen.', 'lifted by its path')
})

await t.test('approvers of a new key see the code that `key new` showed', async (t) => {
  const { cs, idOf } = await cluster(t)
  const { stdout } = await cs('key', 'new', 'erin')
  const [, code = 'none'] = / fingerprint +(\w{4}-\S+)/.exec(stdout) ?? []
  const id = await idOf('person', 'add', 'erin', '--group', 'operators')
  const { stderr } = await cs('approve', id, '--as', 'bob', '--yes')
  t.match(stderr, `  ! weakens Key ${code} of erin: can approve and propose.\n`)
  t.notMatch(stderr, /publicKey|payload/, 'and no JSON of the key')
  t.match(
    stderr,
    `New key of erin: its fingerprint is ${code}. Ask erin whether they were shown the same.\n`,
  )
})

await t.test('a key in its cool-off says from when it can approve', async (t) => {
  const details = { openedAt: 1, coolOffMs: hourMs, registeredAt: 0, countsFrom: hourMs }
  t.match(explain(new CountersignError('KEY_TOO_NEW', 'Too new.', { details })), {
    next: /^Your key can approve changes proposed after 1970-01-01 01:00:00Z\./,
    showsDetails: false,
  })
})

await t.test('nobody is asked to approve a change that they may not read', async (t) => {
  const { propose, put, show } = await cluster(t)
  await put('/sys/readers/vault', {
    paths: ['/prod/vault/**'],
    people: ['alice', 'bob'],
    groups: [],
  })
  t.match(
    await show(await propose('--set', '/prod/vault/a=1')),
    '; can approve: bob\n  Cannot read it, and so cannot approve: carol.',
  )
  t.match(await show(await propose('--set', '/prod/a=1')), 'Ask bob, carol to run')
})

await t.test('a rollback plan that no rule grants is said to have no effect', async (t) => {
  const { cs, put, propose, show } = await cluster(t)
  const need = [{ count: 2, group: 'operators' }]
  const rule = { id: 'lab', paths: ['/lab/**'], propose: { groups: ['operators'] }, need }
  await put('/sys/policies/lab', { format: 1, rules: [rule] })
  const warning = 'The rollback plan of this change (inverse) has no effect. Its rules grant no'
  const asked = ['--set', '/lab/a=1', '--rollback', 'inverse']
  const id = await propose(...asked)
  t.match(await show(id), warning)
  t.match((await cs('approve', id, '--as', 'bob', '--yes')).stderr, warning)
  t.match((await cs('preview', ...asked, '--as', 'alice')).stdout, warning)
  t.match((await cs('propose', ...asked, '--title', 't', '--as', 'alice', '--yes')).stderr, warning)
  t.notMatch(await show(await propose('--set', '/lab/b=1')), 'no effect')
})

await t.test('a revision that does not exist is a slip, and no sign of a lying node', async (t) => {
  const { cs, propose } = await cluster(t)
  const { stderr } = await cs('diff', await propose('--set', '/prod/a=1'), '--revision', '2')
  t.match(stderr, /has no revision 2\.[^]*Its latest revision is 1\./)
  t.notMatch(stderr, 'CONTENT_MISMATCH')
})
