// @integration
/** What authors, approvers and models see of a change's trials. */
import { writeFile } from 'node:fs/promises'
import { Readable } from 'node:stream'
import t from 'tap'
import { changeReport } from '../../../src/cli/settings/pull-request-report.js'
import { quotableTrials } from '../../../src/tasks/pull-requests/quotable-trials.js'
import { awaitTrials } from '../../../src/client/changes/index.js'
import { compareWithCurrent, openChange } from '../../../src/domain/review/index.js'
import { shownTrials } from '../../../src/domain/trials/index.js'
import { checkedCluster } from '../checked-cluster.js'
import { tryingServices } from '../trying-services.js'

const { at, client, cs, csWith, signed, propose, approve, put, change, rule } =
  await checkedCluster(t)
const many = ['a1', 'a2', 'a3', 'a4', 'a5']
const { answer, answerNext, runners, calls } = await tryingServices(client, at('.'), {
  web: '/prod/web/**',
  ...Object.fromEntries(many.map((name) => [name, '/prod/all/**'])),
})

const passed = 'web starts with this.\nTried: the validator.'
const failed = 'web does not start with this.\nerror: no such port'
const warned = 'web starts with this.\nwarning: GET / answers 500, and 200 today.'
const asAlice = ['--title', 'A change', '--as', 'alice', '--yes']
const show = async (id: string, ...more: string[]): Promise<string> =>
  (await cs('show', id, ...more)).stdout
const proposeOne = (): Promise<string> => propose('--set', '/prod/web/port=1')

t.afterEach(async () => {
  runners.clear()
  for (const { changeId, author } of (await client.listChanges({ states: ['OPEN', 'APPROVED'] }))
    .value)
    await signed('withdraw', changeId, '--as', author)
})

await t.test(
  'the author gets the verdict, and asks for approvals only if it has not failed',
  async (t) => {
    answerNext('web', 'fail', failed)
    const first = await cs('propose', '--set', '/prod/web/port=x', ...asAlice)
    t.equal(first.exit, 0)
    t.match(
      first.stderr,
      /Trial of web failed: "web does not start with this."\n {2}! "error: no such port".*countersign withdraw/s,
    )
    t.notMatch(first.stderr, 'countersign approve')

    const [, advised = ''] = /countersign (revise .*) PATH=VALUE/.exec(first.stderr) ?? []
    answerNext('web', 'pass', passed)
    const second = await cs(...advised.split(' '), '/prod/web/port=80', ...asAlice)
    t.match(second.stderr, /Trial of web passed: "web starts with this.".*countersign approve/s)
  },
)

await t.test('the wait goes on past an interim result, and --json has the last', async (t) => {
  answerNext('web', 'inconclusive', 'Cannot tell: web is not healthy after 5 s.')
  answerNext('web', 'pass', warned)
  const { json } = await cs('propose', '--set', '/prod/web/port=2', ...asAlice, '--json')
  t.match(json.result['trials'], [
    { service: 'web', state: 'warned', results: [{ findings: [{ level: 'warning' }] }] },
  ])
})

await t.test(
  'an import waits too, and importing corrected files replaces the change',
  async (t) => {
    const importFile = async (text: string) => {
      await writeFile(at('web.env'), text)
      return cs('import', 'web.env', '--below', '/prod/web/env', ...asAlice)
    }
    answerNext('web', 'fail', 'No.\nerror at /prod/web/env/PORT: not a number')
    const first = await importFile('PORT=x\nSIZE=2\n')
    t.match(first.stderr, /Trial of web failed.*import them again/s)
    t.notMatch(first.stderr, 'countersign approve')
    t.match(
      await show(/change (\w+)/.exec(first.stdout)?.[1] ?? ''),
      /"x"\n +! trial of web, error: "not a number"/,
    )
    answerNext('web', 'pass', passed)
    const second = await importFile('PORT=80\nSIZE=2\n')
    t.match(second, { stdout: /WITHDRAWN/, stderr: /Trial of web passed.*countersign approve/s })
  },
)

await t.test('a model gets the verdict with its proposal', async (t) => {
  const _meta = {
    'io.modelcontextprotocol/protocolVersion': '2026-07-28',
    'io.modelcontextprotocol/clientCapabilities': {},
  }
  const given = {
    title: 'A change',
    reason: 'Why not',
    prompt: 'Do it',
    model: 'a-model',
    set: { '/prod/web/port': 3 },
  }
  const call = {
    id: 1,
    method: 'tools/call',
    params: { _meta, name: 'propose_change', arguments: given },
  }
  answerNext('web', 'fail', failed)
  const input = Readable.from([Buffer.from(`${JSON.stringify(call)}\n`)])
  const { json, stdout } = await csWith({ input }, 'mcp', '--as', 'agent')
  t.match(json.result, {
    structuredContent: {
      trials: [{ state: 'failed', untrustedText: failed.split('\n') }],
      next: /new revision/,
    },
  })
  t.notMatch(stdout, 'countersign approve')
})

await t.test(
  'only an ordinary open change with a ready unit is awaited, and not for ever',
  async (t) => {
    const id = await proposeOne()
    const untried = await change(id)
    runners.set('web', 'ready')
    const running = await change(id)
    const before = calls.getChange
    await awaitTrials(client, [
      untried,
      { ...running, kind: 'emergency' },
      { ...running, state: 'ACTIVE' },
    ])
    await awaitTrials(client, [running], { signal: AbortSignal.abort() })
    t.equal(calls.getChange, before)
    t.same(await awaitTrials(client, [running], { waitMs: 20 }), [running])
    t.match(await show(id), 'Trial of web is running.')
    const away = { getChange: () => Promise.reject(new Error('away')) }
    t.same(await awaitTrials(away, [running]), [running])

    runners.clear()
    await signed('revise', id, '--set', '/prod/web/port=9', '--as', 'alice')
    t.same(await awaitTrials(client, [running]), [running], 'another revision is not its verdict')
  },
)

await t.test(
  'an approver waits, reads the message at its line, and is warned in the question',
  async (t) => {
    const id = await propose('--set', '/prod/web/conf="one\\ntwo\\nthree\\n"')
    answerNext('web', 'fail', 'All is well.\u001b[2K\nerror at /prod/web/conf line 2: unknown word')
    const { stderr, asked } = await csWith({ answers: ['n'] }, 'approve', id, '--as', 'bob')
    t.match(stderr, /two.*\n +! trial of web, error: "unknown word"\n.*three/)
    t.match(stderr, 'Trial of web failed: "All is well.\\u{1b}[2K"')
    t.match(asked, [/^The trial of web failed\. Approve "A change" anyway\?/])
    for (const list of ['inbox', 'changes'])
      t.match((await cs(list, '--as', 'bob')).stdout, `${id.slice(0, 8)} trial of web failed`)
    await approve(id)
    t.match(await show(id), /ACTIVE.*Trial of web failed/s, 'it only advises, and stays on record')
  },
)

await t.test('bad news during the question asks again, and good news does not', async (t) => {
  const id = await proposeOne()
  const meanwhile = (text: string) => async (): Promise<string> => {
    await answer(id, 'web', 'pass', text)
    return 'y'
  }
  t.equal((await csWith({ answers: [meanwhile(passed)] }, 'approve', id, '--as', 'bob')).exit, 0)
  const { asked } = await csWith(
    { answers: [meanwhile(warned), 'n'] },
    'approve',
    id,
    '--as',
    'carol',
  )
  t.match(asked, [/^Approve/, /^The trial of web passed with warnings\./])
  const { json } = await cs('approve', '--all', '--as', 'carol', '--yes', '--json')
  t.same(json.result['leftOut'], [{ changeId: id, why: 'The trial of web passed with warnings.' }])
  t.equal((await change(id)).state, 'OPEN')
})

await t.test('the pass of one program is no verdict while another is still trying', async (t) => {
  const id = await proposeOne()
  await answer(id, 'web', 'pass', passed)
  runners.set('web', 'ready')
  t.match(await show(id), 'Trial of web is running')
})

await t.test('the last line of an approval repeats that a trial has failed', async (t) => {
  const one = await propose('--set', '/prod/web/one=1')
  const two = await propose('--set', '/prod/web/two=1')
  for (const id of [one, two]) await answer(id, 'web', 'fail', failed)
  const last = /The trial of web failed, and you have approved \w{8} all the same\..*\n$/
  t.match((await cs('approve', one, two, '--as', 'bob', '--yes')).stderr, last)
  t.match((await cs('approve', one, '--as', 'carol', '--yes')).stderr, last)
})

await t.test('approvers are to be asked only after a running trial', async (t) => {
  const id = await propose('--set', '/prod/web/port=7')
  runners.set('web', 'ready')
  t.match(await show(id), /To see its verdict later.*If the trial passes, ask .* to run: /s)
})

await t.test('many services are folded, and a failure comes first', async (t) => {
  const id = await propose('--set', '/prod/all/x=1')
  runners.set('a5', 'no-isolation')
  t.match(
    await show(id),
    'Not tried by a1, a2, a3, a4. No replica offers to try it.\nNot tried by a5. No replica can isolate a trial.\n',
  )
  for (const name of many) await answer(id, name, name === 'a5' ? 'fail' : 'pass', `By ${name}`)
  t.match(await show(id), /a5 failed.*By a2"\nTrial of a3, a4 passed\.\n.*--verbose/s)
  t.match(await show(id, '--verbose'), 'By a4')
  await answer(id, 'a5', 'fail', `No.${'\nerror: again'.repeat(20)}`)
  t.match(await show(id), '... 13 more lines', 'one service cannot fill the screen')
  t.notMatch(await show(id, '--verbose'), 'more lines')
})

await t.test('a node can neither improve a result, nor move it', async (t) => {
  const id = await proposeOne()
  const other = await proposeOne()
  await answer(id, 'web', 'fail', failed)
  const view = await change(id)
  const trialsWith = (fields: object) =>
    (view.trials ?? []).map((trial) => ({ ...trial, ...fields }))
  t.match(shownTrials({ ...view, trials: trialsWith({ state: 'passed' }) }), [{ state: 'failed' }])
  t.match(shownTrials({ ...view, trials: trialsWith({ results: [] }) }), [
    { state: 'failed', note: /not available/ },
  ])
  for (const forged of [
    { ...view, trials: trialsWith({ service: 'a1' }) },
    { ...(await change(other)), trials: trialsWith({}) },
  ])
    t.throws(() => shownTrials(forged), { code: 'CONTENT_MISMATCH' })
})

await t.test('a pull request quotes nothing about values outside its files', async (t) => {
  const changeId = await proposeOne()
  const text = `${failed}\nerror at /prod/web/port: mine\nerror at /prod/web/other: theirs`
  await answer(changeId, 'web', 'fail', text, ['/prod/web/port', '/prod/web/other'])
  const found = openChange(await change(changeId), {
    changeId,
    clusterId: client.machine.status().clusterId,
  })
  const { diff, writers } = compareWithCurrent(found, new Map()).claimed
  const reviewed = { ...found.opened, diff, rollbackDiff: [] }
  const { summary, comment } = changeReport({
    ...found,
    reviewed,
    writers,
    moved: [],
    objections: [],
    revision: 0,
  })
  t.match(summary, '(trial of web failed) needs')
  t.match(comment, /only countersign show lists: 2.*mine/s)
  t.notMatch(comment, /theirs|no such port/)
  t.same(
    quotableTrials(found.change, () => true, true)[0]?.results,
    [],
    'nor beside a masked secret',
  )
})

await t.test('a required trial is shown once in each state, with its own advice', async (t) => {
  const checks = [{ name: 'trial', by: ['web'] }]
  await put('/sys/policies/web', {
    format: 1,
    rules: [{ ...rule, paths: ['/prod/web/port'], checks }],
  })
  const id = await proposeOne()
  t.match(
    await show(id),
    /Not tried by web, though a rule requires it.*CHECK_PENDING.*turn trials on/s,
  )
  await answer(id, 'web', 'inconclusive', 'Cannot tell.')
  t.match(await show(id), /Required trial of web cannot tell.*--recheck/s)
  await answer(id, 'web', 'fail', failed)
  t.match(await show(id), /Required trial of web failed.*CHECK_FAILED.*countersign revise/s)
  t.notMatch(await show(id), '!! trial')
  t.notMatch((await cs('changes')).stdout, 'checks:')
  await answer(id, 'web', 'pass', passed, ['/prod/web'])
  await approve(await propose('--set', '/prod/web/other=1'))
  t.match(await show(id), 'Required trial of web is outdated. Other values have changed')
})
