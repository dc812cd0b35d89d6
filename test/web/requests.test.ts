/** The requests with and without a change, and what will watch an open one. The test scripts the node's answers. */
import t from 'tap'
import type { WatchForecast, ServiceRequests } from '../../src/domain/rollouts/index.js'
import type { ChangeAnswer } from '../../src/server/api/status-port/index.js'
import { adoption, since } from '../support/adoptions.js'
import { faultsOf, picture, resize } from './browser.js'
import { checkOnPhone, go, onPhone, shop } from './routine-harness.js'

const calm = { total: 900, errors: 1, typicalMs: 32 }
const harmed: ServiceRequests = {
  service: '<img src=x>',
  finding: 'harmed',
  harm: 'errors',
  replicasWith: 1,
  replicasWithout: 9,
  with: { total: 400, errors: 22, typicalMs: 45 },
  without: { total: 3600, errors: 4, typicalMs: 32 },
  before: calm,
  intervals: [0, 1, 0, 4, 7, 5, 6].map((errors, at) => ({
    at: since + at * 10_000,
    with: { total: 100, errors, typicalMs: 32 + 3 * errors },
    without: calm,
  })),
}

await t.test('a change has both groups side by side, and draws them over time', async (t) => {
  const harness = shop()
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/try/a': 1 } }, ['bob', 'carol'])
  const { page, complaints } = await onPhone(t, harness, '/key')
  let json = adoption(10, [], { requests: [harmed] })
  await page.route(`**/changes/${changeId}/adoption`, (route) => route.fulfill({ json }))
  await go(page, `/changes/${changeId}`)
  const requests = page.locator('.requests')
  await requests
    .getByText('"<img src=x>": more requests fail with the change than without')
    .waitFor()
  t.match(await requests.getByRole('row').allInnerTexts(), {
    1: /with the change\s+400\s+22 \(5.5 %\)\s+up to 45 ms/,
    2: /without it\s+3600\s+4 \(0.11 %\)/,
    3: /before it\s+900/,
  })
  await requests.locator('canvas').nth(1).waitFor()
  t.match(await requests.locator('figcaption').allInnerTexts(), [
    /Errors in %\s*with the change\s*without it/,
    /Typical time/,
  ])
  await checkOnPhone(t, page, 'requests-phone')
  await resize(page, 1280)
  await picture(page, 'requests')
  t.strictSame(await faultsOf(page), [])

  json = adoption(10, [], { requests: [{ ...harmed, finding: 'too-few', intervals: [] }] })
  await requests.getByText('too little traffic to tell').waitFor()
  t.equal(await requests.locator('canvas').count(), 0)
  t.strictSame(complaints, [])
})

await t.test('a figure that moves changes nothing in a review, which can be signed', async (t) => {
  const harness = shop()
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/try/a': 1 } })
  const { page } = await onPhone(t, harness, '/key')
  let perSecond = 40
  await page.route(new RegExp(`/changes/${changeId}(\\?|$)`), async (route) => {
    const answer = (await (await route.fetch()).json()) as ChangeAnswer
    const forecast: WatchForecast = {
      services: [{ service: 'shop', sees: 'requests', perSecond, noticedMs: 50_000 }],
      servicesTotal: 1,
      hasMetrics: false,
    }
    perSecond *= 10
    await route.fulfill({ json: { ...answer, change: { ...answer.change, forecast } } })
  })
  await go(page, `/changes/${changeId}`)
  const line = page.locator('.change-forecast')
  const first = await line.innerText()
  t.match(first, /^shop has \d+ requests a second, so the first stage would notice 5 % errors/)
  await checkOnPhone(t, page, 'forecast-phone')
  await page.getByRole('button', { name: /^Approve/ }).click()
  const readAgain = page.waitForResponse((response) => response.url().includes(changeId))
  await page
    .getByRole('dialog')
    .getByRole('button', { name: /^(Sign|Approve)/ })
    .click()
  await readAgain
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  t.match(harness.machine.reads.change(changeId)?.decisions, [{ person: 'carol' }])
  t.equal(await line.innerText(), first)
})
