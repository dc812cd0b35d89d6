// @integration
/** `countersign agent --check`, with a real state machine, real files and a real command. */
import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { Checks, type CheckEvent } from '../../../src/daemons/check/index.js'
import { readPlan } from '../../../src/daemons/file-agent/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { checkedCluster } from '../../cli/checked-cluster.js'
import { approvalOf, listed, range } from '../../support/choices.js'
import type { JsonObject } from '../../../src/core/signing/index.js'

const cluster = await checkedCluster(t)
const { at, client, cs, csWith, signed, propose, approve, put, change, checkOf } = cluster

/** A validator that refuses "bad" and the sum 5, quotes the file, and waits while the file says "slow". It logs proposals. */
const validator = `#!/bin/sh
case $CHECK_CHANGE in *[!0]*) cat shop.conf ;; esac >> '${at('seen')}'
{ pwd; ls -ld .; ls; env; } > '${at('place')}'
while grep -q slow shop.conf && [ ! -e '${at('go')}' ]; do echo $$ > '${at('slow')}'; sleep 0.05; done
if grep -q -e bad -e 'a=2 b=3' shop.conf; then echo "$PWD/shop.conf: cannot use $(cat shop.conf)" >&2; exit 1; fi
`
await writeFile(at('validate'), validator, { mode: 0o755 })
await writeFile(at('extra.conf'), '')

async function plan({ run = '[./validate]', template = '', more = '' } = {}): Promise<void> {
  await writeFile(at('shop.template'), `a={{ /prod/shop/a }} b={{ /prod/shop/b }}${template}\n`)
  await writeFile(at('seen'), '')
  await writeFile(
    at('shop.yaml'),
    `service: shop
files: [{template: shop.template, to: live/shop.conf}]
reload: [touch, reloaded]
check: {name: lint, run: ${run}, copy: [extra.conf], timeout: 5m, parallel: 2, link: "https://ci.example/{change}"}
${more}`,
  )
}

const environment = { PATH: process.env['PATH'] ?? '', SSH_AUTH_SOCK: '/agent', TOKEN: 'hunter2' }
const agent = (given: CountersignClient, ...argv: string[]) =>
  csWith({ environment, client: given }, 'agent', 'shop.yaml', '--as', 'linter', ...argv)
const once = (given: CountersignClient = client) => agent(given, '--check', '--once')
const resultOf = async (id: string) => (await checkOf(id))?.results[0]
const seen = async () => (await readFile(at('seen'), 'utf8')).split('\n').slice(0, -1)
const revise = (id: string, value: string) =>
  signed('revise', id, '--as', 'alice', '--set', `/prod/shop/a=${value}`)

async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await holds())) await delay(20)
}

t.beforeEach(async () => {
  await plan()
  const { value: open } = await client.listChanges({ states: ['OPEN', 'APPROVED'] })
  for (const { changeId, author } of open) await signed('withdraw', changeId, '--as', author)
})

await t.test(
  'a fail blocks, a corrected revision passes, and the service is left alone',
  async (t) => {
    const id = await approve(await propose('--set', '/prod/shop/a=bad $(touch x)'))
    const text = 'validate failed with exit code 1: shop.conf: cannot use a=bad $(touch x) b=1'
    t.has(await once(), { exit: 0, stdout: `fail ${id.slice(0, 8)} revision 1: ${text}\n` })
    t.has(await resultOf(id), { outcome: 'fail', text, link: `https://ci.example/${id}` })
    t.equal((await once()).stdout, 'no change waits for lint\n', 'a restart repeats nothing')

    await approve(await revise(id, '7'))
    t.equal((await change(id)).state, 'APPROVED')
    await once()
    t.equal((await change(id)).state, 'ACTIVE')
    t.strictSame(await seen(), ['a=bad $(touch x) b=1', 'a=7 b=1'])
    for (const name of ['live', 'reloaded', 'shop.yaml.memory']) t.notOk(existsSync(at(name)), name)

    const [folder = '', mode, ...rest] = (await readFile(at('place'), 'utf8')).split('\n')
    t.match(mode, /^drwx------/)
    t.notOk(existsSync(folder))
    t.strictSame(rest.slice(0, 2), ['extra.conf', 'shop.conf'])
    t.ok(rest.includes(`CHECK_CHANGE=${id}`))
    t.notMatch(rest.join(), /SSH_AUTH_SOCK|hunter2/)
  },
)

await t.test('two changes that pass alone are checked together after the first', async (t) => {
  const a = await propose('--set', '/prod/shop/a=2')
  const b = await propose('--set', '/prod/shop/b=3')
  await once()
  await approve(a)
  await approve(b)
  t.has(await checkOf(b), { state: 'waiting', results: [{ outcome: 'pass' }] })
  await once()
  t.has(await resultOf(b), { outcome: 'fail', attempt: 2 })
})

await t.test('a change is tried on top of the open changes that it depends on', async (t) => {
  const first = await propose('--set', '/prod/shop/a=8')
  const second = await propose('--set', '/prod/shop/b=3', '--depends-on', first)
  await once()
  t.strictSame((await seen()).sort(), ['a=8 b=1', 'a=8 b=3'])
  t.equal((await checkOf(second))?.state, 'passed')
})

await t.test('no value gets the key or another local file into a result', async (t) => {
  const key = at('c/people/linter.key.pem')
  await writeFile(at('local.txt'), 'opensesame')
  const withheld = `sh failed with exit code 1. Its output is withheld, because it may quote a file of the runner's machine.`
  const id = await propose('--set', '/prod/shop/a=include')
  for (const [script, text] of [
    [`sed -n 2p '${key}' | cut -c 30-45 | fold -w 3`, withheld],
    [`sed -n 2p '${key}' | base64 -d | od -An -tx1`, withheld],
    [`echo "unknown directive $(cat '${at('local.txt')}') in ${at('local.txt')}:1"`, withheld],
    ['echo ./shop.conf:1: no /no/file', 'sh failed with exit code 1: ./shop.conf:1: no /no/file'],
  ] as const) {
    await plan({
      run: JSON.stringify([
        'sh',
        '-c',
        `touch '${at('cache')}' || exit 1; grep -q include shop.conf || exit 0; ${script}; exit 1`,
      ]),
    })
    const { stdout } = await agent(client, '--recheck', id)
    t.equal((await resultOf(id))?.text, text, script)
    t.equal(stdout, `fail ${id.slice(0, 8)} revision 1: ${text}\n`)
  }
})

await t.test('files that cannot be rendered fail, without a run', async (t) => {
  const id = await propose('--delete', '/prod/shop/a')
  await once()
  const text = 'The files cannot be rendered: shop.template, line 1: /prod/shop/a is not set.'
  t.has(await resultOf(id), { outcome: 'fail', text })
  t.strictSame(await seen(), [])
})

await t.test('a rollback plan with its own values has to pass too', async (t) => {
  const withPlan = async (value: string) => {
    const rollback = { plan: 'ops', ops: [{ action: 'put', path: '/prod/shop/a', value }] }
    await writeFile(at('change.json'), JSON.stringify({ set: { '/prod/shop/a': 9 }, rollback }))
    return propose('--file', 'change.json')
  }
  const good = await withPlan('fine')
  const bad = await withPlan('bad')
  await once()
  t.has(await resultOf(good), { text: 'validate passed. So did its rollback plan.' })
  t.match(await resultOf(bad), { outcome: 'fail', text: /^After its rollback plan: .*a=bad/ })
})

await t.test('a change has to pass after the ends that are pending', async (t) => {
  const set = (edit: string, ...more: string[]) => propose('--set', `/prod/shop/${edit}`, ...more)
  const checked = async (id: string) => {
    await once()
    return resultOf(id)
  }
  const carry = async (id: string): Promise<void> => {
    await once()
    await approve(id)
  }
  const [a, b] = await Promise.all(
    ['a', 'b'].map(async (name) => (await cs('get', `/prod/shop/${name}`)).stdout.trim()),
  )
  await carry(await set('a=8', '--set', '/prod/shop/b=3'))
  const sale = await set('b=7', '--for', '2h')
  const after = /fails after the temporary change \w{8} ends/
  t.match(await checked(await set('a=2', '--depends-on', sale)), { outcome: 'fail', text: after })
  await carry(sale)
  t.match(await checked(await set('a=2')), { outcome: 'fail', text: after })
  t.match(await checked(await set('a=2', '--for', '3h')), { outcome: 'fail', text: after })
  t.match(await checked(await set('a=2', '--for', '1h')), { outcome: 'pass', text: after })
  t.has(await checked(await set('a=2', '--set', '/prod/shop/b=7')), { text: 'validate passed.' })
  t.has(await checked(await set('a=4')), { text: 'validate passed.' })
  const brief = await set('a=2', '--for', '1h')
  await carry(brief)
  t.has(await checked(await set('b=7', '--set', '/prod/shop/a=4', '--for', '1m')), {
    text: 'validate passed.',
  })
  t.match(await checked(await propose('--extend', sale, '--for', '1m')), {
    outcome: 'fail',
    text: /its own end/,
  })
  t.match(await checked(await propose('--extend', sale, '--for', '90m')), { outcome: 'pass' })
  t.match(
    (await cs('withdraw', sale, '--as', 'bob')).stderr,
    `without its values: ${brief.slice(0, 8)}`,
  )
  await carry(await set(`a=${a}`, '--set', `/prod/shop/b=${b}`))
})

await t.test('each choice of a standing approval has to pass', async (t) => {
  const allowing = (...choice: JsonObject[]) =>
    propose('--set', `/sys/standing/shop=${JSON.stringify(approvalOf(Date.now(), choice))}`)
  const bad = await allowing(range('/prod/shop/a', 2, 9), range('/prod/shop/b', 1, 3))
  const large = await allowing(
    ...'a b c d e f g h'.split(' ').map((name) => range(`/prod/shop/${name}`, 6, 7)),
  )
  const good = await approve(await allowing(listed('/prod/shop/a', 5, 6)))
  for (const id of [bad, large]) await agent(client, '--recheck', id)
  t.match(await resultOf(bad), {
    outcome: 'fail',
    text: 'With the choice /prod/shop/a=2, /prod/shop/b=3: validate failed',
  })
  t.match(await resultOf(large), { outcome: 'fail', text: 'Split it' })

  const byHand = [
    'report-check',
    bad,
    'lint',
    'pass',
    '--as',
    'linter',
    '--code',
    (await change(bad)).contentDigest,
  ]
  t.match(await cs(...byHand), { exit: 2, stderr: '--choices-checked' })
  t.has(await cs(...byHand, '--choices-checked'), { exit: 0 })

  t.equal((await change(good)).state, 'APPROVED')
  t.match((await once()).stdout, 'validate passed with 2 alternatives.')
  t.equal((await change(good)).state, 'ACTIVE')
  await approve(await propose('--delete', '/sys/standing/shop'))
})

await t.test("the runner's own trouble is reported, and nothing is signed", async (t) => {
  const id = await propose('--set', '/prod/shop/a=10')
  for (const [run, expected] of [
    ['[no-such-program]', /no-such-program could not be started: .*ENOENT/],
    ['[env, no-such-program]', /env could not run \(exit code 127\)/],
    ['[sh, -c, "echo staging is down; exit 75"]', /\(exit code 75\): staging is down/],
  ] as const) {
    await plan({ run })
    t.match(await once(), { exit: 2, stderr: expected })
  }
  await plan()
  const listChanges = () => Promise.reject(new CountersignError('UNREACHABLE', 'Nobody answers.'))
  t.equal((await once({ ...client, listChanges })).exit, 8)
  t.equal(await resultOf(id), undefined)
})

await t.test('a node that swaps the content gets no run and no signature', async (t) => {
  const id = await propose('--set', '/prod/shop/a=bad')
  const other = await propose('--set', '/prod/x=1')
  const { revisions } = await change(other)
  const getChange = async () => ({ value: { ...(await change(id)), revisions }, revision: 1 })
  t.match((await once({ ...client, getChange })).stderr, /CONTENT_MISMATCH/)
  t.strictSame([await seen(), await resultOf(id)], [[], undefined])
})

await t.test('a change that cannot be read does not hold up the others', async (t) => {
  const lost = await propose('--set', '/prod/shop/a=20')
  const id = await propose('--set', '/prod/shop/a=21')
  const getChange: CountersignClient['getChange'] = (asked) =>
    asked === lost
      ? Promise.reject(new CountersignError('UNKNOWN_CHANGE', 'It is gone.'))
      : client.getChange(asked)
  t.match((await once({ ...client, getChange })).stderr, `Nothing signed for ${lost.slice(0, 8)}`)
  t.equal((await checkOf(id))?.state, 'passed')
})

await t.test('an interrupt ends the command, and signs nothing', async (t) => {
  const id = await propose('--set', '/prod/shop/a=22')
  await plan({ run: '[sleep, "600"]' })
  const argv = ['agent', 'shop.yaml', '--as', 'linter', '--check', '--once']
  t.match((await csWith({ environment, isInterrupted: true }, ...argv)).stderr, /Interrupted/)
  t.equal(await resultOf(id), undefined)
})

await t.test('--recheck replaces a result, and refuses a change that needs none', async (t) => {
  const id = await propose('--set', '/prod/shop/a=11')
  await plan({ run: '["false"]' })
  await once()
  await plan()
  t.match((await agent(client, '--recheck', id, '--json')).json.result, { outcome: 'pass' })
  t.has(await resultOf(id), { outcome: 'pass', attempt: 2 })
  const other = await propose('--set', '/prod/x=1')
  t.match((await agent(client, '--recheck', other)).stderr, /does not require the check lint/)
})

await t.test('when two runners with one key disagree, the fail stands', async (t) => {
  for (const [value, theirs] of [
    ['bad', 'pass'],
    ['12', 'fail'],
  ] as const) {
    const id = await propose('--set', `/prod/shop/a=${value}`)
    const { contentDigest } = await change(id)
    let isFirst = true
    const reportCheck: CountersignClient['reportCheck'] = async (message) => {
      if (isFirst)
        await signed('report-check', id, 'lint', theirs, '--code', contentDigest, '--as', 'linter')
      isFirst = false
      return client.reportCheck(message)
    }
    t.equal((await once({ ...client, reportCheck })).exit, 0)
    t.equal((await checkOf(id))?.state, 'failed')
  }
})

await t.test('it follows through an outage, past a slow change, to a new revision', async (t) => {
  const { check, ...rest } = await readPlan(at('shop.yaml'))
  const signer = await readKeyFile(at('c/people/linter.key.pem'))
  const { clusterId } = client.machine.status()
  const events: CheckEvent[] = []
  const stop = new AbortController()
  const listChanges: CountersignClient['listChanges'] = (query) =>
    events.length === 0
      ? Promise.reject(new CountersignError('UNREACHABLE', 'Nobody answers.'))
      : client.listChanges(query)
  const slow = await propose('--set', '/prod/shop/a=slow')
  const quick = await signed('propose', '--title', 't', '--as', 'bob', '--set', '/prod/shop/a=13')
  const following = new Checks({
    signer,
    variables: environment,
    signal: stop.signal,
    client: { ...client, listChanges },
    plan: { ...rest, check: check! },
    author: { clusterId, person: 'linter', keyId: signer.keyId },
    report: (event) => events.push(event),
  }).follow()
  await until(async () => existsSync(at('slow')) && (await checkOf(quick))?.state === 'passed')
  t.equal(await resultOf(slow), undefined)
  await revise(slow, '14')
  await until(() => events.length === 3)
  stop.abort()
  await following
  t.match(events, [
    { kind: 'away' },
    { kind: 'signed', change: { changeId: quick } },
    { kind: 'signed', change: { changeId: slow, revision: 2 } },
  ])
})

await t.test('output that may quote a sealed value reaches neither log', async (t) => {
  await cs('sealed', 'key', 'shop')
  await approve(await propose('--set-file', '/sys/services/shop=shop.service.json'))
  await writeFile(at('token'), 'open sesame')
  await approve(await propose('--seal', '/prod/token=token', '--for', 'shop'))
  await plan({ template: ' {{ /prod/token }}', more: 'identity: shop.identity' })
  const id = await propose('--set', '/prod/shop/a=bad')
  const ran = await agent(client, '--check', '--once', '--json')
  t.strictSame(await seen(), ['a=bad b=1 open sesame'])
  t.match(await resultOf(id), { outcome: 'fail', text: /exit code 1\. Its output is withheld/ })
  t.notMatch(ran.stdout + ran.stderr + (await cs('show', id, '--json')).stdout, 'sesame')
})

await t.test('values that are hidden from the runner do not count as not set', async (t) => {
  await put('/sys/readers/vault', { paths: ['/prod/vault/**'], people: ['alice'], groups: [] })
  await plan({ template: ' {{ /prod/vault/pin or 0 }}' })
  const id = await propose('--set', '/prod/shop/a=15')
  t.match((await once()).stderr, /Add linter to \/sys\/readers\/vault/)
  t.equal(await resultOf(id), undefined)
})

await t.test('a mistake in the plan or in a name is said at the start', async (t) => {
  const text = await readFile(at('shop.yaml'), 'utf8')
  for (const [from, to, expected] of [
    ['[./validate]', 'nginx -t', /check\.run must be a list/],
    ['parallel: 2', 'parallel: 0', /check\.parallel must be between 1 and 64/],
    ['https://', 'javascript:', /check\.link must be an http or https URL/],
    [/check: .*/, '', /The plan has no check/],
    ['name: lint', 'name: lnit', /No rule requires the check lnit from linter/],
  ] as const) {
    await writeFile(at('shop.yaml'), text.replace(from, to))
    t.match((await once()).stderr, expected)
  }
  const asBob = await cs('agent', 'shop.yaml', '--check', '--once', '--as', 'bob')
  t.match(asBob.stderr, /from bob/)
})
