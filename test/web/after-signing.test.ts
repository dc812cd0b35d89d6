/** After signing, the page says what was signed. If the answer is lost, it finds out, and signs nothing twice. */
import type { Page, Route } from 'playwright-core'
import t from 'tap'
import { featureLevelMax } from '../../src/core/approval/index.js'
import { activeEmergency, harnessOf } from '../support/state-machine/emergencies.js'
import { minute } from '../support/state-machine/harness.js'
import { checkEveryScreen } from './every-screen.js'
import { allow, button, flag, go, onPhone, shop } from './routine-harness.js'
import { keyActive, openKey, pageHarnessOf, plain, signing } from './signing-harness.js'

const doubt = (page: Page) => page.getByText('It may have been signed').waitFor()

/** Hands each message to `lose` until `repair` is called. `bodies` gets the distinct ones. */
async function losing(page: Page, lose: (route: Route) => Promise<void>) {
  const bodies = new Set<string | null>()
  let isRepaired = false
  await page.route('**/messages', (route) => {
    bodies.add(route.request().postData())
    return isRepaired ? route.continue() : lose(route)
  })
  const repair = (): void => {
    isRepaired = true
  }
  return { bodies, repair }
}

async function dropAnswer(route: Route): Promise<void> {
  await route.fetch()
  await route.abort()
}

async function approving(...given: Parameters<typeof signing>) {
  const here = await signing(...given)
  await openKey(here.page, plain)
  await keyActive(here.page)
  await go(here.page, `/changes/${here.changeId}`)
  await button(here.page, 'Approve').click()
  return here
}

await t.test('the answer to the last approval is lost', async (t) => {
  const { page, harness, changeId } = await approving(t, () => '/key')
  const { bodies, repair } = await losing(page, dropAnswer)
  await button(page, 'Sign: approve').click()
  await doubt(page)
  t.notMatch(await page.getByRole('dialog').innerText(), /does not answer|Review it again/)
  t.ok(await button(page, 'Sign: approve').isDisabled())
  await checkEveryScreen(t, page, 'answer-lost')
  repair()
  await page.getByText('Signed. It took effect with your approval.').waitFor()
  t.equal(bodies.size, 1, 'every copy has the same signature')
  t.equal(harness.change(changeId).decisions.length, 2)
})

await t.test('the answer to a flip is lost behind a proxy', async (t) => {
  const harness = shop()
  allow(harness, 'checkout')
  const { page } = await onPhone(t, harness, '/standing')
  const { bodies, repair } = await losing(page, async (route) => {
    await route.fetch()
    await route.fulfill({ status: 504, body: 'Gateway Timeout' })
  })
  await button(page, 'Set to false').click()
  await doubt(page)
  t.ok(await button(page, 'Set to true').isDisabled())
  repair()
  await page.getByText('Signed and active.').waitFor()
  await page.getByText('19 changes left today').waitFor()
  t.equal(bodies.size, 1)
  t.equal(harness.value(flag), false)
})

for (const [what, lose, truth, state] of [
  ['answer', dropAnswer, 'Signed. It took effect with your approval.', 'ACTIVE'],
  ['message', (route: Route) => route.abort(), 'has no record of your signature', 'OPEN'],
] as const) {
  await t.test(`after a minute it reads what became of a lost ${what}`, async (t) => {
    const { page, harness, changeId } = await approving(t, () => '/key')
    await losing(page, lose)
    await button(page, 'Sign: approve').click()
    await doubt(page)
    await button(page, 'Close').click()
    await page.clock.setFixedTime(Date.now() + minute)
    await page.getByRole('status').getByText(truth).waitFor()
    t.equal(harness.change(changeId).state, state)
  })
}

await t.test('a rejection that is no veto says so', async (t) => {
  const { page, harness, changeId } = await approving(t, () => '/key')
  await button(page, 'Cancel').click()
  await button(page, 'Reject').click()
  await page.getByRole('dialog').getByLabel('Reason').fill('Too high')
  await button(page, 'Sign: reject').click()
  await page.getByText('Signed. Your rejection is recorded. It does not stop the change.').waitFor()
  t.equal(harness.change(changeId).state, 'OPEN')
})

await t.test('a ratification says whether it was the last', async (t) => {
  const harness = harnessOf({}, featureLevelMax)
  const [first, second] = ['/prod/x', '/prod/y'].map((at) => activeEmergency(harness, { [at]: 1 }))
  harness.decide('ratify', 'dave', second ?? '')
  const { page } = await pageHarnessOf(t, harness, '/key', 'loopback', {
    wallMs: () => harness.now,
  })
  await page.clock.setFixedTime(harness.now)
  await openKey(page, plain)
  await keyActive(page)
  for (const [changeId = '', said, state] of [
    [first, 'Your ratification is recorded. The emergency needs more.', 'open'],
    [second, 'Your ratification was the last one needed.', 'ratified'],
  ] as const) {
    await go(page, `/changes/${changeId}`)
    await page.locator(`article.change .id[title="${changeId}"]`).first().waitFor()
    await button(page, 'Ratify').click()
    await button(page, 'Sign: ratify').click()
    await page.getByText(`Signed. ${said}`).waitFor()
    t.equal(harness.change(changeId).review?.state, state)
  }
})
