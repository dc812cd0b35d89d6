/** Two people, each with a browser and a key of their own, on three real nodes. */
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import t, { type Test } from 'tap'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { readReport } from '../../src/domain/risk/index.js'
import { downloaded, faultsOf, picture, visit } from './browser.js'
import { openKey } from './signing-harness.js'

const timeout = '/prod/payments/timeout_ms'

/** The shop as its metrics show it: checkouts fail while it waits too briefly for payments. */
const shop = { timeoutMs: 2500 }
const prometheus = createServer((_request, response) => {
  const value = [Date.now() / 1000, shop.timeoutMs < 100 ? '7' : '0.2']
  const data = { resultType: 'vector', result: [{ metric: {}, value }] }
  response.setHeader('content-type', 'application/json')
  response.end(JSON.stringify({ status: 'success', data }))
})
await new Promise<void>((resolve) => prometheus.listen(0, '127.0.0.1', resolve))
t.teardown(() => prometheus.close())

const stage = await ProcessCluster.open({
  prepare: async (directory) => {
    const url = `http://127.0.0.1:${(prometheus.address() as AddressInfo).port}`
    for (const node of ['node-1', 'node-2', 'node-3']) {
      const file = path.join(directory, 'nodes', node, 'node.json')
      const config = JSON.parse(await readFile(file, 'utf8')) as object
      await writeFile(file, JSON.stringify({ ...config, signals: [{ source: 'prom', url }] }))
    }
  },
})
t.teardown(() => stage.close())

const operators = (count: number) => [{ count, group: 'operators' }]
const paths = ['/prod/payments/**']

t.before(async () => {
  await stage.carry('First settings', { [timeout]: 2500, '/prod/payments/retries': 2 })
  // Detectors name the culprit, and leave the rest to people.
  await stage.carry('People decide', { '/sys/cluster/automation': 'off' })
  await stage.carry('Watch payments', {
    '/sys/signals/checkout-errors': {
      name: 'checkout-errors',
      unit: '1/s',
      direction: 'up',
      critical: 'no',
      interval: '1s',
      sources: [{ id: 'prom', kind: 'prometheus', query: 'sum(rate(errors[10s]))' }],
      threshold: { milli: 500, of: 2, samples: 3 },
    },
    '/sys/policies/payments': {
      format: 1,
      rules: [
        {
          id: 'watched',
          paths,
          bake: { for: '10m', watch: ['checkout-errors'] },
          rollback: { plan: 'inverse', by: [{ count: 2, group: 'detectors' }, ...operators(2)] },
        },
      ],
    },
  })
  runShop().catch((error: unknown) => {
    if (!stopShop.signal.aborted) t.error(error)
  })
})

/** The shop follows the configuration, as a service does. */
const stopShop = new AbortController()
t.teardown(() => stopShop.abort())
async function runShop(): Promise<void> {
  for await (const _event of stage.client.watch({ prefix: timeout, signal: stopShop.signal })) {
    const { content } = (await stage.client.get(timeout)).value
    if (content.kind === 'value') shop.timeoutMs = Number(content.value)
  }
}
/** On the page of a node that does not lead, each on another one. */
async function arrive(t: Test, person: 'alice' | 'bob') {
  const leader = await stage.leader()
  const followers = stage.cluster.file.nodes.filter(({ id }) => id !== leader)
  const { status } = followers[person === 'alice' ? 0 : 1]!
  const { page } = await visit(t, `http://${status}/`, { width: 1280, dark: true })
  await openKey(page, path.join(stage.directory, 'people', `${person}.key.pem`))
  await page.getByText(`This browser signs as ${person}`).waitFor()
  await page.getByRole('link', { name: 'Overview' }).click()
  return page
}

await t.test(
  'on call at night: see it, find the cause, propose, get it approved, see it live',
  async (t) => {
    const alice = await arrive(t, 'alice')
    const bob = await arrive(t, 'bob')
    await stage.until(
      'every node to know what is usual',
      () => Promise.all(stage.cluster.file.nodes.map((node) => stage.client.signals(node.client))),
      (answers) => answers.every(({ signals }) => signals[0]?.state === 'fresh'),
    )
    await stage.carry('Fail faster', { [timeout]: 25 })

    // She sees it.
    const alarm = alice.getByRole('alert').filter({ hasText: 'blamed for checkout-errors' })
    await alarm.waitFor()
    await alice
      .locator('.connection')
      .getByText('checkout-errors is above its threshold.')
      .waitFor()
    await alarm.getByRole('link', { name: 'What changed before?' }).click()
    const before = alice.getByRole('list', { name: 'Changes before' }).getByRole('listitem')
    t.match(await before.first().innerText(), /Fail faster\s.*2500\s→\s25/s)
    t.match(await stage.countersign('status'), {
      result: { badSignals: [{ name: 'checkout-errors' }] },
    })
    await alice.goBack()
    await alice.locator('.trouble').getByText('automatic rollbacks are turned off').waitFor()
    await alice.locator('[data-section="with-others"]').getByText('1 more request').waitFor()
    await picture(alice, 'night-1-overview')

    // She finds the cause.
    await alarm.getByRole('link', { name: 'Fail faster' }).click()
    await alice
      .getByText(/blames it for checkout-errors/)
      .first()
      .waitFor()
    await alice.getByRole('link', { name: /^Open change/ }).click()
    await alice.getByRole('link', { name: timeout }).click()
    const writes = alice.locator('.value-history > li')
    t.match(await writes.first().innerText(), /Fail faster.*2500 → 25\s+Approved by\s+bob\s+carol/s)

    // She proposes. An ordinary change would have to wait, so she breaks the glass.
    await alice.getByRole('link', { name: 'Propose a change' }).click()
    await alice.getByLabel('New value').fill('2000')
    await alice.getByLabel('Title').fill('Wait for payments again')
    await alice.getByLabel('Reason').fill('Checkouts fail since the timeout is 25 ms.')
    await alice.getByRole('button', { name: 'Preview' }).click()
    await alice.getByText(/still in its bake time/).waitFor()
    await alice.getByLabel('Emergency').check()
    await alice.getByRole('button', { name: 'Preview' }).click()
    await alice.getByText('1 of operators').waitFor()
    await alice.getByRole('heading', { name: 'Risk' }).click()
    const shown = await alice.locator('.propose-result').innerText()
    const told = await stage.countersign(
      'preview',
      '--as',
      'alice',
      '--emergency',
      '--set',
      `${timeout}=2000`,
      '--reason',
      'Why',
    )
    const report = readReport(told.ok ? (told.result['risk'] as never) : null)!
    t.ok(report.findings.length > 0, 'there is a finding to compare')
    for (const { message } of report.findings)
      t.match(shown, message, 'the command line sees the same risk')
    await picture(alice, 'night-2-preview')
    t.strictSame(await faultsOf(alice), [])
    await alice.getByRole('button', { name: 'Sign and propose' }).click()
    await alice.getByRole('heading', { name: 'Wait for payments again', level: 1 }).waitFor()
    await alice.getByRole('link', { name: timeout }).click()
    await alice.getByText('It is not active yet.').waitFor()
    t.equal(shop.timeoutMs, 25, 'her signature alone changes nothing')

    // He approves what she has seen.
    await bob.getByRole('link', { name: 'Wait for payments again' }).first().click()
    await bob.getByText('Checkouts fail since the timeout is 25 ms.').waitFor()
    await bob.getByRole('button', { name: 'Approve', exact: true }).click()
    t.match(
      shown,
      await bob
        .getByRole('dialog')
        .getByText(/^(\w{4}-){3}\w{4}$/)
        .innerText(),
    )
    await bob.getByRole('button', { name: 'Sign: approve' }).click()
    await bob.getByText(/^Signed\. It took effect/).waitFor()

    // She sees it live, and so does the shop.
    await alice.getByLabel('Current value').getByText('2000').waitFor()
    t.match(
      await writes.first().innerText(),
      /Wait for payments again.*by alice.*Approved by\s+bob/s,
    )
    await stage.until(
      'the shop to have the value',
      () => Promise.resolve(shop.timeoutMs),
      (ms) => ms === 2000,
    )
    await picture(alice, 'night-3-live')
    const receipt = await downloaded(alice, 'Download receipt', t.testdir())
    const genesis = path.join(stage.directory, 'genesis.json')
    t.match(await stage.countersign('audit', 'verify', receipt, '--genesis', genesis), { ok: true })
  },
)

await t.test('a change that waits becomes an emergency without its stages', async (t) => {
  const words =
    '--as=alice --yes --title=Retries --set=/prod/payments/attempts=5 --stage=10%:5m --stage=100%:10m'
  const waiting = await stage.countersign('propose', ...words.split(' '))
  if (!waiting.ok) throw new Error(JSON.stringify(waiting))
  const bob = await arrive(t, 'bob')
  await bob.goto(new URL(`#/propose?like=${String(waiting.result['changeId'])}`, bob.url()).href)
  await bob.getByLabel('Title').fill('Retries, now')
  await bob.getByLabel('Reason').fill('Payments time out.')
  await bob.getByLabel('Emergency').check()
  await bob.getByRole('button', { name: 'Preview' }).click()
  await bob.getByRole('button', { name: 'Sign and propose' }).click()
  await bob.getByRole('heading', { name: 'Retries, now', level: 1 }).waitFor()
  const copy = bob.url().slice(-32)
  await stage.countersign('approve', copy, '--as=carol', '--yes')
  const { kind, state, rollout } = (await stage.client.getChange(copy)).value
  t.strictSame([kind, state, rollout], ['emergency', 'ACTIVE', undefined])
})

await t.test(
  'a restricted value is read and changed by its reader, and by nobody else',
  async (t) => {
    const limit = '/prod/treasury/limit'
    await stage.carry('A limit', { [limit]: 4711 })
    await stage.carry('Restrict the treasury', {
      '/sys/readers/treasury': { paths: ['/prod/treasury/**'], people: ['alice'], groups: [] },
    })
    await stage.settled()
    const bob = await arrive(t, 'bob')
    await bob.getByRole('link', { name: 'Configuration' }).click()
    await bob.getByRole('link', { name: 'Values', exact: true }).click()
    await bob.getByRole('link', { name: timeout }).waitFor()
    t.notMatch(await bob.getByRole('main').innerText(), /treasury|\b4711\b/)
    await bob.goto(new URL(`/#/value?path=${limit}`, bob.url()).href)
    await bob.getByText(`bob is not allowed to read ${limit}.`).waitFor()

    const alice = await arrive(t, 'alice')
    const { changeId: written } = (await stage.client.get('/sys/readers/treasury')).value
    for (const [page, outcome] of [
      [bob, /bob is not allowed to read the entries of the audit log/],
      [alice, /Listed so far under \/prod\/none\//],
    ] as const) {
      await stage.until(
        'a checkpoint with the restricted change',
        async () => (await fetch(new URL(`/receipts/${written}`, page.url()))).status,
        (status) => status === 200,
      )
      await page.goto(new URL('/#/evidence?prefix=/prod/none/', page.url()).href)
      await page.getByRole('button', { name: 'Make the evidence' }).click()
      await page.getByText(outcome).waitFor()
    }
    for (const page of [bob, alice]) await page.goto(new URL('/#/audit', page.url()).href)
    await bob.getByText(/bob is not allowed to read the entries/).waitFor()
    await alice.getByText(/This browser has verified that these/).waitFor()
    await alice.getByRole('link', { name: 'Configuration' }).click()
    await alice.getByRole('link', { name: 'Values', exact: true }).click()
    await alice.getByRole('link', { name: limit }).waitFor()
    await picture(alice, 'night-4-values')
    await alice.getByRole('link', { name: limit }).click()
    t.match(await readFile(await downloaded(alice, 'Download receipt', t.testdir()), 'utf8'), /^\{/)
    await alice.getByRole('link', { name: 'Propose a change' }).click()
    await alice.getByLabel('New value').fill('4712')
    await alice.getByLabel('Title').fill('One more')
    await alice.getByRole('button', { name: 'Preview' }).click()
    await alice.getByRole('heading', { name: 'Risk' }).waitFor()
    await alice.getByRole('button', { name: 'Sign and propose' }).click()
    await alice.getByRole('heading', { name: 'One more', level: 1 }).waitFor()
    // The live stream says nothing of this change, and the view still follows it.
    const changeId = /[0-9a-f]{32}/.exec(alice.url())?.[0] ?? ''
    const withdrawn = ['withdraw', changeId, '--as', 'alice', '--comment', 'Not tonight']
    t.match(await stage.countersign(...withdrawn), { ok: true })
    await alice.getByText('Not tonight').first().waitFor()
  },
)
