/** The timeline and the freezes, in a real browser and of a real state machine. */
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { deploymentPath, deploymentValue } from '../../src/domain/deployments/index.js'
import { fakeMetrics } from '../support/fake-metrics.js'
import { hour, json, minute, second } from '../support/state-machine/harness.js'
import { resize } from './browser.js'
import { looksRight } from './lists.js'
import { busyHarness } from './many-changes.js'
import { oncall, openKey, pageHarnessOf } from './signing-harness.js'

/** A few minutes ago, a change made the errors rise, and no detector has blamed it. */
async function night(t: Test, view: string) {
  const { harness, propose, fieldsOf } = busyHarness()
  const deployment = { artifact: 'shop', digest: `sha256:${'a'.repeat(64)}`, target: 'prod' }
  const release = { [deploymentPath(deployment)]: deploymentValue(deployment) }
  propose(fieldsOf('erin', 'Deploy shop 4.2', release), ['bob', 'dave'])
  harness.tick(minute)
  const freeze = {
    paths: ['/prod/routing/**'],
    from: 0,
    until: harness.now + 3 * hour,
    reason: 'Winter sale',
  }
  propose(fieldsOf('bob', 'Freeze routing', { '/sys/freezes/sale': json(freeze) }), [
    'alice',
    'dave',
  ])
  harness.tick(minute)
  const culprit = propose(fieldsOf('alice', 'Retry nine times', { '/prod/api/retries': 9 }), [
    'bob',
    'dave',
  ])
  const badSince = harness.now + 20 * second
  harness.tick(2 * minute)
  propose(fieldsOf('erin', 'Log more', { '/prod/api/log': 'debug' }), ['bob', 'dave'])
  const nowMs = Date.now()
  harness.tick(nowMs - harness.now)
  const samples = Array.from({ length: 540 }, (_, n) => badSince + (n - 400) * 5000)
    .filter((at) => at <= nowMs && (at < badSince - 12 * minute || at > badSince - 9 * minute))
    .map((at, n) => ({ at, value: (at >= badSince ? 5 : 0.2) * (1 + Math.sin(n) / 10) }))
  const signals = fakeMetrics([
    { name: 'checkout-errors', samples, badSince },
    { name: 'latency', samples: [] },
  ])
  const here = await pageHarnessOf(t, harness, view, 'loopback', { signals })
  here.node.failures = [
    { node: 'node-3', from: nowMs - 30 * minute, until: nowMs - 26 * minute, symptoms: ['silent'] },
  ]
  return { ...here, culprit, badSince }
}

const titlesBefore = (page: Page) =>
  page.getByRole('list', { name: 'Changes before' }).locator('.about > a')

await t.test('from a spike, one click to what changed and one to roll it back', async (t) => {
  const { page, harness, culprit, badSince, complaints } = await night(t, '/key')
  await openKey(page, oncall)
  await page.getByText('This browser signs as dave').waitFor()
  await page.getByRole('link', { name: 'Overview' }).click()
  await page.getByRole('link', { name: 'Timeline' }).click()
  t.match(
    await page.locator('.connection').innerText(),
    /^checkout-errors is above its threshold\. /,
  )
  const errors = page.getByRole('figure').first()
  const latency = page.getByRole('figure').last()
  t.match(
    await errors.innerText(),
    /threshold 0\.5\/s\. Went above it at [^]*node-1 has no samples before [^]*No samples from/,
  )
  t.match(await latency.innerText(), 'node-1 has had no sample of it since it started.')
  await errors.locator('canvas').waitFor()
  await looksRight(t, page, 'timeline')

  await errors.locator('.timeline-spike').click()
  await titlesBefore(page).first().waitFor()
  t.match(page.url(), `at=${badSince}`, 'the start of the spike, wherever it was clicked')
  t.strictSame((await titlesBefore(page).allInnerTexts()).slice(0, 3), [
    'Retry nine times',
    'Freeze routing',
    'Deploy shop 4.2',
  ])
  await page.getByText(/^\d+ events$/).click()
  await page
    .getByRole('list', { name: 'Events' })
    .getByText('had no contact with a majority')
    .waitFor()
  await looksRight(t, page, 'timeline-before')
  await page.getByRole('link', { name: 'Roll back Retry nine times' }).first().click()
  await page.getByRole('button', { name: 'Sign and roll back' }).click()
  await page.getByText('This change is rolled back.').waitFor()
  t.equal(harness.state(culprit), 'ROLLED_BACK')
  await page.goBack()
  await page
    .getByRole('list', { name: 'Changes before' })
    .getByText('no longer active')
    .first()
    .waitFor()
  t.strictSame(complaints, [])
})

await t.test('the keyboard does the same, and the range is kept in the address', async (t) => {
  const { page, complaints } = await night(t, '/timeline?range=nonsense&from=9&to=1')
  // The view has to be taller than the window, or it could not lose its place.
  await resize(page, 1200, 400)
  const focused = () => page.evaluate<string>('document.activeElement.innerText')
  await page.getByRole('link', { name: /^What changed before checkout-errors at/ }).press('Enter')
  await titlesBefore(page).first().waitFor()
  t.match(await focused(), /^What changed before/)
  for (let n = 0; n < 3; n++) await page.keyboard.press('Tab')
  t.equal(await focused(), 'Roll back')
  await page.getByRole('button', { name: 'Close' }).press('Enter')
  await titlesBefore(page).first().waitFor({ state: 'detached' })
  t.ok(await page.evaluate<boolean>('scrollY > 0'), 'the page stays where it is')

  await page.getByRole('link', { name: '7 d' }).press('Enter')
  await page.reload()
  await page.locator('[aria-current]', { hasText: '7 d' }).waitFor()
  await page.getByText(/^\d+ events$/).press('Enter')
  await page
    .getByRole('list', { name: 'Events' })
    .getByRole('link', { name: 'Set the checkout timeout', exact: true })
    .waitFor()

  await page.getByRole('button', { name: 'Set range' }).click()
  await page.getByLabel('From', { exact: true }).fill('2020-03-02T10:00')
  await page.getByLabel('To', { exact: true }).fill('2020-03-01T10:00')
  await page.getByText('Choose an end that is after the start.').waitFor()
  await page.getByLabel('To', { exact: true }).fill('2020-03-03T10:00')
  await page.keyboard.press('Enter')
  await page.getByText('No events in this range.').waitFor()
  t.match(
    await page.getByRole('figure').first().innerText(),
    /^checkout-errors node-1 has no samples before/,
  )

  const lane = page.locator('.timeline-lane > div').first()
  await lane.dragTo(lane, { sourcePosition: { x: 100, y: 5 }, targetPosition: { x: 200, y: 5 } })
  await page.waitForURL(({ hash }) => {
    const query = new URLSearchParams(hash.split('?')[1])
    return query.has('to') && Number(query.get('to')) - Number(query.get('from')) < 6 * hour
  })
  t.strictSame(complaints, [])
})

await t.test('a freeze shows on the overview and on the values that it covers', async (t) => {
  const { page } = await night(t, '/')
  const notice = page.getByRole('list', { name: 'Freezes' })
  const text =
    /^Frozen until .*: \/prod\/routing\/\*\* \(Winter sale\)\. It stops ordinary changes\.$/
  t.match(await notice.innerText(), text)
  await page.goto(new URL('/#/values?prefix=/prod/', page.url()).href)
  const frozen = page.getByRole('row').filter({ hasText: 'frozen' })
  await frozen.first().waitFor()
  t.strictSame(await frozen.getByRole('link', { name: /weight$/ }).count(), 3)
  t.equal(await frozen.count(), 3)
  await looksRight(t, page, 'frozen-values')
  await frozen.getByRole('link').first().click()
  await page.getByRole('heading', { name: 'Current value' }).waitFor()
  t.match(await notice.innerText(), text)
  await looksRight(t, page, 'frozen-value')
})

await t.test('close events are counted in one mark, and a click takes them apart', async (t) => {
  const { page, complaints } = await night(t, '/timeline?range=24h')
  const marks = page.locator('[data-row="Changes"] :is(.timeline-mark, .timeline-group)')
  const groups = page.locator('[data-row="Changes"] .timeline-group')
  await groups.first().waitFor()
  const totals = new Set<number>()
  for (const width of [390, 1280]) {
    await resize(page, width)
    let end = 0
    for (const mark of await marks.all()) {
      const box = (await mark.boundingBox())!
      t.ok(box.x >= end, `no mark covers another at ${width}`)
      end = box.x + box.width
    }
    totals.add((await marks.allInnerTexts()).reduce((sum, text) => sum + Number(text || 1), 0))
  }
  t.equal(totals.size, 1, 'each width accounts for the same events')
  t.equal(await page.locator('.timeline-lane .rollback').count(), 1)
  await groups.last().click()
  t.equal(await titlesBefore(page).first().innerText(), 'Log more')
  await page.locator('[data-row="Changes"] .timeline-mark:last-child').waitFor()
  t.strictSame(complaints, [])
})

await t.test('what waits for the user stands above rollbacks and freezes', async (t) => {
  const { page } = await night(t, '/')
  const top = async (role: 'list' | 'heading', name: string): Promise<number> =>
    (await page.getByRole(role, { name }).boundingBox())!.y
  t.ok((await top('heading', 'Waiting changes')) < (await top('list', 'Rollbacks')))
  await openKey(page, oncall)
  await page.getByText('This browser signs as dave').waitFor()
  await page.getByRole('link', { name: 'Overview' }).click()
  for (const name of ['Rollbacks', 'Freezes']) {
    t.ok((await top('heading', 'Waiting for you')) < (await top('list', name)), name)
  }
})
