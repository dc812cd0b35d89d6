/** Flags on the page: their words in a review, their steps as buttons, and malformed ones. */
import t from 'tap'
import { customers, flagPath, onOff, share } from '../domain/flags/examples.js'
import { hour } from '../support/state-machine/harness.js'
import { diffVerified } from './browser.js'
import { allow, button, checkOnPhone, go, onPhone, shop } from './routine-harness.js'

const steps = [...[0, 10, 50].map((percent) => onOff(share(percent), customers('acme'))), false]
const withGlobex = onOff(share(50), customers('acme', 'globex'))

function shopWithFlag(): ReturnType<typeof shop> {
  const harness = shop()
  harness.carry({ by: 'alice', set: { [flagPath]: steps[1] ?? null } }, ['bob', 'carol'])
  harness.tick()
  harness.tick(hour)
  allow(harness, 'checkout', { choices: [[{ path: flagPath, values: steps }]] })
  return harness
}

await t.test(
  'a review says what changes, and warns of what an older client has proposed',
  async (t) => {
    const harness = shopWithFlag()
    const set = { [flagPath]: withGlobex, '/prod/shop/flags/search': onOff(share(5, 'of')) }
    const { changeId } = harness.propose({ by: 'alice', title: 'More users', set })
    const { page } = await onPhone(t, harness, `/changes/${changeId}`)
    await diffVerified(page)
    await page
      .getByText('Flag checkout: 10 % to 50 % of users; adds the customer globex.')
      .waitFor()
    await page.getByText('The flag /prod/shop/flags/search is malformed.').waitFor()
    await page.getByText('The steps of the standing approval checkout keep other rules').waitFor()
    await checkOnPhone(t, page, 'flag-review')
  },
)

await t.test('a step is a button, until the rules of its flag change', async (t) => {
  const harness = shopWithFlag()
  const { page } = await onPhone(t, harness, '/standing')
  await page.getByText('0 %, 10 % or 50 % of users, or false').waitFor()
  await page.getByText('users with customer acme get on').waitFor()
  await button(page, 'Set to 50 % of users').click()
  await page.getByText(`${flagPath} is 50 % of users`).waitFor()
  t.same(harness.value(flagPath), steps[2])
  await checkOnPhone(t, page, 'flag-steps')

  harness.carry({ by: 'alice', set: { [flagPath]: withGlobex } }, ['bob', 'carol'])
  await go(page, `/value?path=${flagPath}`)
  await page.getByText('Flag checkout: adds the customer globex.').waitFor()
  await go(page, '/standing')
  await button(page, 'Set to 10 % of users').click()
  await page.getByText('so they need renewing').waitFor()
  t.same(harness.value(flagPath), withGlobex)
})

await t.test('the form refuses a malformed flag', async (t) => {
  const { page } = await onPhone(t, shop(), `/propose?path=${flagPath}`)
  await page.getByLabel('New value').fill(JSON.stringify(onOff(share(101))))
  await page.getByLabel('Title').fill('More than all')
  await button(page, 'Preview').click()
  await page.getByText(`The flag ${flagPath} is malformed.`).waitFor()
  await page.getByLabel('New value').fill(JSON.stringify(onOff(share(100))))
  await button(page, 'Preview').click()
  await page.getByText('Flag checkout: is new; 100 % of users get on').waitFor()
  t.pass()
})
