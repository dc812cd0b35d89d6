/** One change from its notice to its rollback, on three real nodes: the approver has a phone, the author a laptop. */
import { readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import type { TimelineAnswer } from '../../src/server/api/status-port/index.js'
import { chatMock } from '../support/chat-mock.js'
import { faultsOf, picture, visit } from './browser.js'
import { openKey } from './signing-harness.js'

const timeout = '/prod/payments/timeout_ms'
const title = 'Wait longer for the bank'

const shop = { errors: '0.2' }
const prometheus = createServer((request, response) => {
  const value = [Date.now() / 1000, request.url?.includes('errors') === true ? shop.errors : '80']
  const data = { resultType: 'vector', result: [{ metric: {}, value }] }
  response.setHeader('content-type', 'application/json')
  response.end(JSON.stringify({ status: 'success', data }))
})
await new Promise<void>((resolve) => prometheus.listen(0, '127.0.0.1', resolve))
t.teardown(() => prometheus.close())
const chat = await chatMock()
t.teardown(() => chat.close())

const stage = await ProcessCluster.open({
  prepare: async (directory) => {
    const url = `http://127.0.0.1:${(prometheus.address() as AddressInfo).port}`
    const mentions = { alice: 'U0ALICE', bob: 'U0BOB' }
    const more = {
      signals: [{ source: 'prom', url }],
      webhooks: [{ url: chat.url('slack'), format: 'slack', mentions, values: true }],
    }
    for (const node of ['node-1', 'node-2', 'node-3']) {
      const file = path.join(directory, 'nodes', node, 'node.json')
      const config = JSON.parse(await readFile(file, 'utf8')) as object
      await writeFile(file, JSON.stringify({ ...config, ...more }))
    }
  },
})
t.teardown(() => stage.close())

const metric = (name: string, unit: string, query: string, milli: number) => ({
  name,
  unit,
  direction: 'up',
  critical: 'no',
  interval: '1s',
  sources: [{ id: 'prom', kind: 'prometheus', query }],
  threshold: { milli, of: 2, samples: 3 },
})

t.before(async () => {
  await stage.carry('First settings', { [timeout]: 1500 })
  await stage.carry('People decide', { '/sys/cluster/automation': 'off' })
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] }
  await stage.carry('Watch payments', {
    '/sys/signals/checkout-errors': metric('checkout-errors', '1/s', 'sum(errors)', 500),
    '/sys/signals/latency': metric('latency', 'ms', 'max(latency)', 200_000),
    '/sys/policies/payments': {
      format: 1,
      rules: [{ id: 'watched', paths: ['/prod/payments/**'], bake: { for: '1h' }, rollback }],
    },
  })
})

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()
const keyOf = (person: string): string => path.join(stage.directory, 'people', `${person}.key.pem`)

/** Checks the view as its reader has it. Pictures are taken at both widths and in both colour schemes. */
async function look(t: Test, page: Page, name: string): Promise<void> {
  // In a tall window no sticky bar covers a button, so the result does not depend on how far the page has scrolled.
  const own = page.viewportSize()!
  await page.setViewportSize({ ...own, height: 3000 })
  t.strictSame(await faultsOf(page), [], name)
  t.equal(await page.evaluate<number>('document.documentElement.scrollWidth'), own.width, name)
  const schemes = process.env['SCREENSHOTS'] === undefined ? [] : (['dark', 'light'] as const)
  for (const colorScheme of schemes) {
    for (const width of [390, 1280]) {
      await page.setViewportSize({ ...own, width })
      await page.emulateMedia({ colorScheme })
      await picture(page, `story-${name}-${width}-${colorScheme}`)
    }
  }
  await page.setViewportSize(own)
}

await t.test('notice, question, revision, approval, bad signal, rollback', async (t) => {
  const proposal = ['--set', `${timeout}=2500`, '--title', title, '--reason', 'The bank is slow.']
  const ticket = ['--ticket', 'https://tickets.example/browse/PAY-42']
  t.match(await stage.countersign('propose', '--as', 'alice', ...proposal, ...ticket), { ok: true })

  // Bob is told, and can read the change before he opens his key.
  const notice = await chat.until(/alice asks for approval .*Wait longer/)
  t.match(notice.text, /timeout_ms 1500 -> 2500.*Risk: .*Needs: 2 approvals/s)
  t.strictSame(notice.mentions, ['U0BOB'])
  const [link = ''] = notice.links
  const changeId = link.slice(-32)
  const { page: bob } = await visit(t, link, { width: 390, dark: true })
  await bob.getByRole('heading', { name: title, level: 1 }).waitFor()
  await look(t, bob, '1-link')
  await bob.getByRole('link', { name: 'Open your key' }).first().click()
  await bob.getByLabel('Key file').setInputFiles(keyOf('bob'))
  await bob.getByLabel('Keep it in this browser').check()
  await click(bob, 'Open')

  // The page returns to the change, and he asks.
  await click(bob, `Comment on ${timeout}`)
  await bob.getByLabel(`About ${timeout}`).fill('Why 2500? The gateway gives up at 2000.')
  await look(t, bob, '2-asking')
  await bob.locator('.differences').getByRole('button', { name: 'Sign and send' }).click()
  t.match(await chat.until(/comment from bob/), { text: /Why 2500\?/, mentions: ['U0ALICE'] })

  // Alice finds it on her overview, answers and revises.
  const { page: alice } = await visit(t, new URL('/#/key', link).href, { width: 1280 })
  await openKey(alice, keyOf('alice'))
  await alice.getByText('This browser signs as alice').waitFor()
  await alice.getByRole('link', { name: 'Overview' }).click()
  const waiting = alice.getByRole('table', { name: 'Waiting for you' })
  await waiting.getByText('question from bob').waitFor()
  await look(t, alice, '3-waiting')
  await waiting.getByRole('link', { name: title }).click()
  await alice.getByLabel('Ask or answer').fill('You are right. I will stay below that.')
  await click(alice, 'Sign and send')
  await bob.locator('.said').getByText('You are right.').waitFor()
  t.match(await chat.until(/comment from alice/), { mentions: ['U0BOB'] })
  await look(t, alice, '4-answered')
  await alice.getByRole('link', { name: 'Revise' }).click()
  await alice.getByLabel('New value').fill('1900')
  await click(alice, 'Preview')
  await alice.getByRole('button', { name: 'Sign revision 2' }).waitFor()
  await look(t, alice, '5-revising')
  await click(alice, 'Sign revision 2')
  t.match((await chat.until(/alice has revised/)).text, /timeout_ms 1500 -> 1900/)

  // Carol approves in her terminal, and Bob on his phone. A late risk report would interrupt his dialog.
  t.match(await stage.countersign('approve', changeId, '--as', 'carol'), { ok: true })
  await stage.until(
    'the risk report of revision 2',
    () => stage.client.getChange(changeId),
    ({ value }) => value.reports.some(({ revision, counts }) => revision === 2 && counts),
  )
  await stage.settled()
  await bob.reload()
  await click(bob, 'Approve')
  await look(t, bob, '6-approving')
  await click(bob, 'Sign: approve')
  await chat.until(/Wait longer.* is active/)
  t.match((await stage.client.get(timeout)).value.content, { value: 1900 })

  // No rule watches the metric, so no change is blamed. The timeline still leads to the cause.
  await alice.getByRole('link', { name: 'Overview' }).click()
  await stage.until(
    'a good sample after the activation',
    async () => (await (await fetch(new URL('/timeline', link))).json()) as TimelineAnswer,
    ({ events: [last], series }) =>
      last?.changeId === changeId && series.every(({ times }) => (times.at(-1) ?? 0) > last.at),
  )
  shop.errors = '7'
  await alice.locator('.connection').getByText('checkout-errors is above its threshold.').waitFor()
  const alarm = alice
    .getByRole('alert')
    .getByRole('listitem')
    .filter({ hasText: 'checkout-errors' })
  await alarm.getByRole('link', { name: 'What changed before?' }).click()
  const latest = alice.getByRole('list', { name: 'Changes before' }).getByRole('listitem').first()
  await latest.getByText(title).waitFor()
  t.match(await latest.innerText(), /1500\s→\s1900/)
  await look(t, alice, '7-timeline')
  await latest.getByRole('link', { name: `Roll back ${title}` }).click()
  await alice.getByRole('button', { name: 'Sign and roll back' }).waitFor()
  await look(t, alice, '8-rollback')
  await click(alice, 'Sign and roll back')
  await alice.getByText('This change is rolled back.').waitFor()
  await look(t, alice, '9-rolled-back')
  await chat.until(/Wait longer.* rolled back/)
  t.match((await stage.client.get(timeout)).value.content, { value: 1500 })
  t.strictSame(chat.refused, [])
})
