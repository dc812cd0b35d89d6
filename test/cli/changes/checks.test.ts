// @integration
/** What people and models see of a change's checks, and `countersign report-check`. */
import { Readable } from 'node:stream'
import t from 'tap'
import { checkedCluster } from '../checked-cluster.js'

const { client, cs, csWith, signed, propose, approve, put, change, checkOf, rule } =
  await checkedCluster(t)

const show = async (id: string): Promise<string> => (await cs('show', id)).stdout
const report = async (id: string, ...argv: string[]) => {
  const { contentDigest } = await change(id)
  return cs('report-check', id, 'lint', '--code', contentDigest, '--as', 'linter', ...argv)
}

async function explained(id: string): Promise<unknown> {
  const _meta = {
    'io.modelcontextprotocol/protocolVersion': '2026-07-28',
    'io.modelcontextprotocol/clientCapabilities': {},
  }
  const params = { _meta, name: 'explain_change', arguments: { change: id } }
  const input = Readable.from([
    Buffer.from(`${JSON.stringify({ id: 1, method: 'tools/call', params })}\n`),
  ])
  const { json } = await csWith({ input }, 'mcp', '--read-only')
  return json.result['structuredContent']
}

await t.test('the check is named before a proposal, and its absence blocks visibly', async (t) => {
  const set = ['--set', '/prod/shop/a=2', '--as', 'alice']
  t.match((await cs('preview', ...set)).stdout, '2 of operators, and the check lint by linter')
  t.match((await cs('policy', 'show', 'shop')).stdout, 'linter')
  t.match((await cs('propose', ...set, '--title', 't', '--yes')).stderr, '-- lint waits for linter')

  const id = await approve(await propose('--set', '/prod/shop/a=3'))
  t.match(
    await show(id),
    /\(CHECK_PENDING\)\n {2}-- lint waits for linter since \d{4}-.*\n {2}If no result comes, ask the owner of linter/,
  )
  t.match((await cs('changes')).stdout, `${id.slice(0, 8)} checks: lint waiting`)
  t.match((await cs('show', id, '--json')).json.result['checks'], [
    { name: 'lint', by: ['linter'], state: 'waiting', waitingSince: Number, results: [] },
  ])
  t.match(await explained(id), { checks: [{ state: 'waiting' }], next: /ask the owner of linter/ })
})

await t.test('a fail shows its text as text, and its link, also to an approver', async (t) => {
  const id = await propose('--set', '/prod/shop/a=4')
  const link = 'https://ci.example/runs/41'
  t.equal(
    (await report(id, 'fail', '--text', 'no\n\u001b[2Kok lint passed', '--link', link)).exit,
    0,
  )
  const lines =
    /!! lint failed\n {5}fail by linter, .*Z: "no\\n\\u\{1b\}\[2Kok lint passed"\n {5}https:\/\/ci\.example\/runs\/41\n/
  t.match(await show(id), lines)
  t.match(await show(id), `--recheck ${id.slice(0, 8)}`)
  t.match((await csWith({ answers: ['n'] }, 'approve', id, '--as', 'bob')).stderr, lines)
  t.match(await explained(id), { checks: [{ results: [{ link }] }], next: /A check has failed/ })

  await approve(id)
  t.match((await report(id, 'pass', '--json')).json.result, { state: 'ACTIVE', attempt: 2 })
  t.notMatch((await cs('rollback', id, '--propose', '--as', 'alice', '--yes')).stderr, 'lint')
  t.match(await show(id), /\nChecks\n {2}ok lint passed\n {5}pass by linter, .*, run 2\n/)
})

await t.test('a pass that names what it read is due again after a write there', async (t) => {
  const id = await propose('--set', '/prod/shop/b=2')
  const revision = String((await cs('show', id, '--json')).json.result['revision'])
  await report(id, 'pass', '--reads', '/prod/db/', '--based-on', revision)
  await approve(await propose('--set', '/prod/db/port=1'))
  t.match(
    await show(id),
    /-- lint waits for linter to run it again\n.*\n +Values that it read have changed/,
  )
})

await t.test('report-check signs only for the revision that was tried', async (t) => {
  const id = await propose('--set', '/prod/shop/b=3')
  const { contentDigest } = await change(id)
  await signed('revise', id, '--as', 'alice', '--set', '/prod/shop/b=4')
  const late = await cs(
    'report-check',
    id,
    'lint',
    'pass',
    '--code',
    contentDigest,
    '--as',
    'linter',
  )
  t.match(late.stderr, /CONTENT_MISMATCH[^]*alice changed it since[^]*Run the check again/)
  for (const [argv, expected] of [
    [['maybe'], /pass, fail/],
    [['pass', '--link', 'javascript:alert(1)'], /must be an http or https URL/],
    [['pass', '--reads', '/prod'], /--reads and --based-on together/],
  ] as const) {
    t.match((await report(id, ...argv)).stderr, expected)
  }
  t.match((await cs('report-check', id, 'lint', 'pass', '--as', 'linter')).stderr, /--fingerprint/)
  const code = ['--code', (await change(id)).contentDigest]
  const asBob = await cs('report-check', id, 'lint', 'pass', ...code, '--as', 'bob')
  t.match(asBob.stderr, /does not require the check lint from bob/)
  t.strictSame((await checkOf(id))?.results, [])
})

await t.test('a node cannot show the pass of another change', async (t) => {
  const passed = await propose('--set', '/prod/shop/c=1')
  const id = await propose('--set', '/prod/shop/c=2')
  await report(passed, 'pass')
  const value = { ...(await change(id)), checks: (await change(passed)).checks ?? [] }
  const lying = { ...client, getChange: () => Promise.resolve({ value, revision: 1 }) }
  t.match((await csWith({ client: lying }, 'show', id)).stderr, /result of another check/)
})

await t.test('a key that signs checks is for nothing else, and for a service', async (t) => {
  t.match((await cs('key', 'new', 'x', '--uses', 'check,approve')).stderr, /no other use/)
  t.match((await cs('key', 'new', 'x', '--uses', 'check')).stderr, 'person add x --kind service')
  t.match((await cs('person', 'add', 'x', '--as', 'alice', '--yes')).stderr, /only a service/)
})

await t.test('an emergency shows that it did not wait', async (t) => {
  const { paths, need } = rule
  const urgent = {
    id: 'urgent',
    kind: 'emergency',
    paths,
    propose: { groups: ['operators'] },

    need: [{ count: 1, group: 'operators' }],
    ttl: '1h',
    ratify: { need, within: '1h', else: 'inverse' },
  }
  await put('/sys/policies/shop', { format: 1, rules: [rule, urgent] })
  const id = await propose('--emergency', '--reason', 'Fire', '--set', '/prod/shop/b=0')
  await signed('approve', id, '--as', 'bob')
  t.equal((await change(id)).state, 'ACTIVE')
  t.match(await show(id), '-- lint was skipped. An emergency does not wait for checks.')
})
