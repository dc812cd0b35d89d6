// @integration
/** `countersign gate` up to the receipt: which change it finds, and each way in which it ends without one. */
import { createHash } from 'node:crypto'
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { changeIdFor } from '../../../src/tasks/pipeline-gate/proposal.js'
import { titleFor } from '../../../src/tasks/pipeline-gate/titles.js'
import { timeText } from '../../../src/base/time-text.js'
import { DeploymentProgress } from '../../../src/cli/deployments/progress.js'
import type { Output } from '../../../src/cli/output.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { deploymentPath } from '../../../src/domain/deployments/index.js'
import { composePropose, openRevision, sign } from '../../../src/client/api/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'

const digestOf = (text: string) => `sha256:${createHash('sha256').update(text).digest('hex')}`
const workingDirectory = t.testdir({
  'app.tar': 'bytes',
  folder: {},
  [`app@${digestOf('a')}`]: 'other bytes',
  [digestOf('a')]: {},
})
const directory = path.join(workingDirectory, '.countersign')
await run(['init', '--example'], { workingDirectory })
const client = await loneMachine(directory, { certifies: false })
const { clusterId } = client.machine.status()
await tick(client, directory)

const target = 'prod/payments'
const pathOf = (build: string) => deploymentPath({ target, digest: digestOf(build) })
const valueOf = (build: string) => ({ artifact: 'payments', digest: digestOf(build), target })

const cs = (...argv: string[]) => run([...argv, '--json', '--yes'], { workingDirectory, client })

function gate(build: string, more: string[] = [], how: Partial<TerminalOptions> = {}) {
  const argv = ['gate', `payments@${digestOf(build)}`, '--for', target, '--as', 'pipeline']
  const wait = more.includes('--wait') ? [] : ['--wait', '0']
  return run([...argv, ...wait, '--json', ...more], { workingDirectory, client, ...how })
}

const idOf = ({ json }: Ran) => String((json.ok ? json.result : json.error.details)['changeId'])
const changesOf = async (build: string) =>
  (await client.listChanges({ prefix: pathOf(build) })).value
const signedOf = async (changeId: string) =>
  openRevision((await client.getChange(changeId)).value, { clusterId })

async function approve(changeId: string): Promise<void> {
  for (const person of ['bob', 'carol']) await cs('approve', changeId, '--as', person)
}

async function daysPass(days: number): Promise<void> {
  await tick(client, directory)
  await tick(client, directory, client.machine.logTime + days * 86_400_000)
}

/** A gate that waits, while `happens` is done to its change between two of its looks. */
function waiting(build: string, happens: (changeId: string) => Promise<unknown>): Promise<Ran> {
  let done: Promise<unknown> | undefined
  const getChange: typeof client.getChange = async (changeId, options) => {
    const read = await client.getChange(changeId, options)
    if (read.value.paths.includes(pathOf(build))) await (done ??= happens(changeId))
    return read
  }
  return gate(build, ['--wait', '1h'], { client: { ...client, getChange } })
}

await t.test('it proposes once, and says who has to approve and where', async (t) => {
  const first = await gate('a')
  const changeId = idOf(first)
  t.match(first, { exit: 15, json: { error: { code: 'DEPLOYMENT_PENDING', retryable: true } } })
  t.equal(first.json.error.details['url'], `http://127.0.0.1:7301/#/changes/${changeId}`)
  t.match(first.stderr, /0 of 2 from operators .*can approve: bob, carol\n/, 'also beside --json')
  t.match(
    first.stderr,
    /author +pipeline, sponsored by alice, through countersign gate \(as pipeline claims\)\n/,
  )
  t.same((await signedOf(changeId)).body.ops, [
    { action: 'put', path: pathOf('a'), value: valueOf('a') },
  ])
  const retry = await gate('a', ['--page', 'https://ops.example/countersign/'])
  t.equal(idOf(retry), changeId)
  t.match(retry.stderr, `Review it at https://ops.example/countersign/#/changes/${changeId}`)
  t.equal((await changesOf('a')).length, 1)
  const own = await cs('approve', changeId, '--as', 'pipeline')
  t.equal(own.exit, 5, 'the pipeline cannot approve')
  const policy = ['--set', '/admission/default=1', '--title', 'x', '--model', 'none']
  t.equal((await cs('propose', '--as', 'pipeline', ...policy)).exit, 5, 'nor change the webhook')
})

await t.test('jobs that start at once get one change', async (t) => {
  const jobs = await Promise.all([gate('b'), gate('b'), gate('b')])
  t.same(jobs.map(idOf), Array(3).fill((await changesOf('b'))[0]?.changeId))
  t.equal((await changesOf('b')).length, 1)
  const commits = await Promise.all(['1', '2'].map((commit) => gate('b2', ['--commit', commit])))
  t.equal(new Set([...commits, await gate('b2')].map(idOf)).size, 1, 'also from other commits')
})

await t.test('a change on another path that holds the id is passed over', async (t) => {
  const changeId = changeIdFor(clusterId, { path: pathOf('c'), name: 'payments', newest: null }, 0)
  const alice = await readKeyFile(path.join(directory, 'people', 'alice.key.pem'))
  const other = composePropose({
    clusterId,
    person: 'alice',
    keyId: alice.keyId,
    changeId,
    title: 'Other',
    ops: [{ action: 'put', path: '/prod/other', value: 1 }],
    base: [{ path: '/prod/other', modRevision: 0 }],
  })
  await client.propose(sign(other, alice))
  const ran = await gate('c')
  t.equal(ran.exit, 15)
  t.not(idOf(ran), changeId)
})

await t.test("somebody else's change counts only if it says exactly this", async (t) => {
  const propose = (build: string, value: object, ...more: string[]) =>
    cs(
      'propose',
      '--as',
      'alice',
      '--title',
      'By hand',
      '--set',
      `${pathOf(build)}=${JSON.stringify(value)}`,
      ...more,
    )
  const same = await propose('d', valueOf('d'))
  t.equal(idOf(await gate('d')), idOf(same))
  const renamed = await propose('e', { ...valueOf('e'), artifact: 'harmless' })
  const withMore = await propose('e', valueOf('e'), '--set', '/prod/auth=false')
  t.notOk([idOf(renamed), idOf(withMore)].includes(idOf(await gate('e'))))
  t.equal((await changesOf('e')).length, 3)
})

await t.test('a rejection holds until somebody asks again by its id', async (t) => {
  const reject = (id: string) => cs('reject', id, '--as', 'bob', '--reason', 'Not\nbefore Monday')
  const ran = await waiting('f', reject)
  const first = idOf(ran).slice(0, 8)
  const message = `Change ${first} was rejected by bob ("Not before Monday").`
  t.match(ran, { exit: 12, json: { error: { code: 'DEPLOYMENT_REJECTED', message } } })
  for (const more of [[], ['--name', 'other'], ['--commit', 'c0ffee'], ['--again', '']]) {
    t.match(await gate('f', more), { exit: 12, json: { error: { message } } }, more.join(' '))
  }
  t.equal((await gate('f', ['--again', first])).exit, 2, 'it needs a reason')
  t.equal((await gate('f', ['--again', '0'.repeat(8), '--reason', 'x'])).exit, 12)
  t.equal((await changesOf('f')).length, 1)

  const again = ['--again', first, '--reason', 'It is Monday']
  const second = idOf(await gate('f', again))
  const caveat = 'The job does not say who started it, so that person can approve this change.'
  t.equal((await signedOf(second)).rationale, `Asked again. ${message}\nIt is Monday\n${caveat}`)
  t.same([idOf(await gate('f', again)), idOf(await gate('f'))], [second, second])
  await reject(second)
  t.match(await gate('f', again), { exit: 12, json: { error: { details: { changeId: second } } } })
})

await t.test('so does a withdrawal', async (t) => {
  const ran = await waiting('g', (id) => cs('withdraw', id, '--as', 'alice'))
  t.match(ran, { exit: 12, json: { error: { code: 'DEPLOYMENT_WITHDRAWN', message: /by alice/ } } })
  t.equal((await gate('g')).exit, 12)

  const set = ['--set', `${pathOf('g2')}=${JSON.stringify(valueOf('g2'))}`, '--title', 'x']
  await cs('withdraw', idOf(await cs('propose', '--as', 'carol', ...set)), '--as', 'carol')
  t.equal((await gate('g2')).exit, 15, "but not that of somebody else's change")
})

await t.test('a change that is revised to something else is stale', async (t) => {
  const other = `${pathOf('h')}=${JSON.stringify({ ...valueOf('h'), artifact: 'other' })}`
  const ran = await waiting('h', (id) => cs('revise', id, '--as', 'alice', '--set', other))
  t.match(ran, { exit: 14, json: { error: { code: 'DEPLOYMENT_STALE', message: /by alice/ } } })
})

await t.test('so is one whose path is written first; that value approves nothing', async (t) => {
  const ran = await waiting('i', async () => {
    const set = ['--set', `${pathOf('i')}=false`, '--title', 'No']
    await approve(idOf(await cs('propose', '--as', 'alice', ...set)))
  })
  t.match(ran, { exit: 14, json: { error: { code: 'DEPLOYMENT_STALE', message: /is stale/ } } })
  t.match(await gate('i'), { exit: 16, json: { error: { message: /not an approval/ } } })
})

await t.test('an approval that is rolled back or deleted is revoked', async (t) => {
  const ran = await waiting('j', async (id) => {
    await approve(id)
    await cs('rollback', id, '--as', 'carol')
  })
  const revoked = { exit: 16, json: { error: { code: 'DEPLOYMENT_REVOKED' } } }
  t.match(ran, revoked)
  t.match(ran.json.error.message, /was rolled back by carol/)
  t.match(await gate('j'), revoked)
  t.equal((await gate('j', ['--again', idOf(ran), '--reason', 'False alarm'])).exit, 15)

  await approve(idOf(await gate('k')))
  await daysPass(1)
  const deletion = await cs('propose', '--as', 'alice', '--delete', pathOf('k'), '--title', 'x')
  await approve(idOf(deletion))
  t.match(await gate('k'), {
    ...revoked,
    json: { error: { details: { changeId: idOf(deletion) } } },
  })
})

await t.test('an active change is not enough: its receipt must be verified', async (t) => {
  await approve(idOf(await gate('l')))
  t.match(await gate('l'), {
    exit: 8,
    json: { error: { code: 'DEPLOYMENT_UNANSWERED', message: /NOT_CERTIFIED/ } },
  })
  const elsewhere = new ReceiptHarness()
  const foreign = await elsewhere.receiptBytes(elsewhere.activated({ '/prod/a': 1 }))
  const receipt = () => Promise.resolve(foreign)
  const ran = await gate('l', [], { client: { ...client, receipt } })
  t.match(ran, { exit: 9, json: { error: { code: 'PROOF_INVALID' } } })
})

await t.test('a proposal whose answer is lost is found, and an outage is waited out', async (t) => {
  let failures = 0
  const propose: typeof client.propose = async (message) => {
    await client.propose(message)
    throw new CountersignError('UNKNOWN_OUTCOME', 'No answer came.')
  }
  const getChange: typeof client.getChange = async (id) => {
    if (++failures < 3) throw new CountersignError('NO_QUORUM', 'No leader.')
    if (failures === 5) await cs('withdraw', id, '--as', 'alice')
    return client.getChange(id)
  }
  const ran = await gate('m', ['--wait', '1h'], { client: { ...client, propose, getChange } })
  t.equal(ran.json.error.code, 'DEPLOYMENT_WITHDRAWN')
  t.equal(ran.stderr.match(/Trying again/g)?.length, 1)
  t.match(ran.stderr, 'The cluster answers again.')
  t.equal((await changesOf('m')).length, 1)
})

await t.test('after an expiry a retry asks again, unless somebody had rejected it', async (t) => {
  const expired = await waiting('n', () => daysPass(4))
  t.match(expired, { exit: 13, json: { error: { code: 'DEPLOYMENT_EXPIRED' } } })
  const retry = await gate('n')
  t.equal(retry.exit, 15)
  t.not(idOf(retry), idOf(expired))

  const rule = { id: 'all', paths: ['/deployments/**'], need: [{ count: 2, group: 'operators' }] }
  const rules = [{ ...rule, propose: { groups: ['operators'], agents: 'sponsored' } }]
  const withoutVeto = `/sys/policies/deployments=${JSON.stringify({ format: 1, rules })}`
  await approve(idOf(await cs('propose', '--as', 'alice', '--set', withoutVeto, '--title', 'x')))
  await cs('reject', idOf(retry), '--as', 'bob', '--reason', 'No')
  t.match(await gate('n'), { exit: 15, stderr: /bob rejected: "No"/ }, 'others may still approve')
  t.equal((await gate('n', ['--name', 'other'])).exit, 12)
  await daysPass(4)
  t.equal((await changesOf('n'))[0]?.state, 'EXPIRED')
  t.equal((await gate('n')).exit, 12)
})

await t.test('the CI system gives the source, and its run goes into the reason', async (t) => {
  const systems = [
    {
      GITHUB_ACTIONS: 'true',
      GITHUB_SERVER_URL: 'https://git.example',
      GITHUB_SHA: 'c0ffee',
      GITHUB_REPOSITORY: 'shop',
      GITHUB_RUN_ID: '7',
      GITHUB_ACTOR: 'dave',
    },
    {
      GITLAB_CI: 'true',
      CI_PROJECT_URL: 'https://git.example/shop',
      CI_COMMIT_SHA: 'c0ffee',
      CI_JOB_URL: 'https://git.example/shop/-/jobs/7',
      GITLAB_USER_LOGIN: 'dave',
    },
    {
      JENKINS_URL: 'x',
      GIT_URL: 'https://me:t@ken@git.example/shop',
      GIT_COMMIT: 'c0ffee',
      BUILD_URL: 'https://ci.example/job/7',
      BUILD_USER_ID: 'dave',
    },
  ]
  for (const [at, environment] of systems.entries()) {
    const changeId = idOf(await gate(`ci ${at}`, [], { environment }))
    const { body, rationale } = await signedOf(changeId)
    const source = { repository: 'https://git.example/shop', commit: 'c0ffee' }
    t.match(body.ops, [{ value: { source } }])
    t.match(
      rationale,
      /^Started by dave in [\w ]+: https:\S+\/7\nNo person has the account \w+:dave,/,
    )
    const later = { ...environment, GITHUB_RUN_ID: '8', CI_JOB_URL: '8', BUILD_URL: '8' }
    t.equal(idOf(await gate(`ci ${at}`, [], { environment: later })), changeId)
  }
})

await t.test('a file is hashed, and a person is asked before they sign', async (t) => {
  const argv = ['gate', 'app.tar', '--for', target, '--as', 'alice', '--wait', '0']
  t.equal((await run(argv, { workingDirectory, client, answers: ['n'] })).exit, 130)
  t.same(await changesOf('bytes'), [])
  const ran = await run(argv, { workingDirectory, client, answers: ['y'] })
  const title = `Deploy app.tar (${digestOf('bytes').slice(0, 19)}) to ${target}`
  t.match(ran, { exit: 15, asked: [`Propose "${title}"?`] })
  const longest = { digest: digestOf(''), artifact: 'ü'.repeat(200), target: 'a'.repeat(400) }
  t.ok(Buffer.byteLength(titleFor('Revoke', longest)) <= 200)
})

await t.test('bad input is refused before anything is proposed', async (t) => {
  const before = (await client.listChanges()).value.length
  const digest = digestOf('z')
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [['payments:1.4'], /A tag cannot be approved.*\n.*crane digest payments:1\.4/],
    [[''], /variable/],
    [['payments@sha256:abc'], /no valid digest/],
    [[digest.slice(7)], /no valid digest/],
    [['./missing.tar'], /no file/],
    [[`evil:latest #@${digest}`], /not an image reference/],
    [[`app@${digestOf('a')}`], /is also a file with another digest/],
    [[path.join(workingDirectory, `app@${digestOf('a')}`)], /is also a file with another digest/],
    [[digestOf('a')], /not a file/],
    [[digest, '--for', 'prod', '--for', 'test'], /--for is given twice/],
    [['folder'], /not a file/],
    [[digest, '--for', '/prod'], /not a target/],
    [[digest, '--name', 'a\nb'], /artifact must be one line/],
    [[digest, '--wait', 'long'], /not a duration/],
    [[digest, '--again', 'yes', '--reason', 'x'], /not a change id/],
    [[digest, '--level', 'promised'], /certified, witnessed/],
    [[digest, '--level', 'witnessed'], /needs a trust policy/],
    [[digest, '--receipt', 'missing/receipt.json'], /cannot be written/],
    [['app.tar', '--receipt', 'app.tar'], /overwrite the artifact/],
  ]
  for (const [words, stderr] of cases) {
    const usual = Object.entries({ '--for': target, '--as': 'pipeline', '--wait': '0' })
    const argv = ['gate', ...usual.filter(([name]) => !words.includes(name)).flat(), ...words]
    t.match(await run(argv, { workingDirectory, client }), { exit: 2, stderr }, words.join(' '))
  }
  const argv = ['gate', digest, '--for', target, '--as', 'agent']
  t.match(await run(argv, { workingDirectory, client }), { exit: 5, stderr: /#set-it-up/ })
  t.equal((await client.listChanges()).value.length, before)
})

await t.test('a long wait is never silent for more than five minutes', async (t) => {
  const { value: change } = await client.getChange(idOf(await gate('o')))
  const minutes: number[] = []
  let nowMs = 0
  const log = { remarkStyle: plainStyle, note: () => minutes.push(nowMs / 60_000) }
  const progress = new DeploymentProgress(log as unknown as Output, () => nowMs)
  for (; nowMs <= 20 * 60_000; nowMs += 1000) progress.seen(change)
  t.same(minutes, [0, 1, 3, 7, 12, 17])
})

await t.test('a decision is logged with its own time, and not with that of the job', async (t) => {
  const changeId = idOf(await gate('rerun'))
  await cs('approve', changeId, '--as', 'bob')
  const { value: change } = await client.getChange(changeId)
  const at = change.decisions[0]?.at ?? 0
  const lines: string[] = []
  const log = { remarkStyle: plainStyle, note: (said: string[]) => lines.push(said.join()) }
  new DeploymentProgress(log as unknown as Output, () => at + 5 * 60_000).seen(change)
  t.equal(lines[0], `${timeText(at)}  bob approved`)
})
