/** Creating and renewing switches on the page, before a real state machine. */
import t from 'tap'
import { colours, customers, flagPath, onOff, share } from '../domain/flags/examples.js'
import type { Json } from '../../src/core/signing/index.js'
import { hour } from '../support/state-machine/harness.js'
import { checkEveryScreen } from './every-screen.js'
import type { ReviewHarness } from './review-harness.js'
import { allow, button, go, level, onPhone, replicas, shop } from './routine-harness.js'
import { propose } from './changes-steps.js'
import { createKillSwitch, createSwitch, openFlag, renewSwitch, stepFlag } from './flags-steps.js'

function setFlag(harness: ReviewHarness, value: Json): void {
  harness.carry({ by: 'alice', set: { [flagPath]: value } }, ['bob', 'carol'])
  harness.tick()
  harness.tick(hour)
}

function approve(harness: ReviewHarness, changeId: string): void {
  for (const person of ['alice', 'bob']) harness.approve(person, changeId)
}

await t.test('a switch for a value is created from the empty view, by keyboard', async (t) => {
  const harness = shop()
  const { page, complaints } = await onPhone(t, harness, '/standing')
  await page.getByRole('link', { name: 'Create the first one' }).press('Enter')
  await page.getByLabel('Path of the value').fill(replicas)
  await page.keyboard.press('Enter')
  await page.getByLabel('Allowed values').fill('20..2')
  await page.keyboard.press('Enter')
  await page.getByText('Choose who may use the switch.').waitFor()
  await page.getByLabel('Add a person').selectOption('carol')
  await page.getByLabel('Allowed values').press('Enter')
  await page.getByText('the range runs backwards').waitFor()
  await page.getByLabel('Allowed values').fill('2..20')
  await page.keyboard.press('Enter')
  await page.getByText(`carol may alone set ${replicas} to a whole number from 2 to 20`).waitFor()
  await page.getByLabel('Reason').fill('The queue grows at night')
  await button(page, 'Back to its terms').press('Enter')
  await page.getByLabel('Allowed values').fill('2..9')
  await page.keyboard.press('Enter')
  approve(harness, await propose(page))
  t.match(
    harness.value('/sys/standing/prod-shop-replicas'),
    { people: ['carol'], choices: [[{ path: replicas, min: 2, max: 9, type: 'text' }]] },
    'the earlier draft does not bring its terms back',
  )
  approve(harness, await createSwitch(page, level, 'security', 'info, debug'))
  t.match(harness.value('/sys/standing/prod-shop-log-level'), {
    groups: ['security'],
    choices: [[{ values: ['info', 'debug'] }]],
  })
  await go(page, '/switch?path=/sys/people/bob')
  await page.getByText('never covers people').waitFor()
  t.same(complaints, [])
})

await t.test(
  'a flag gets a kill switch and steps, which follow its rules and can be renewed',
  async (t) => {
    const harness = shop()
    setFlag(harness, onOff(share(10)))
    const { page, complaints } = await onPhone(t, harness, `/switch?path=${flagPath}`)
    await page.getByLabel('Percentages', { exact: true }).waitFor()
    await checkEveryScreen(t, page, 'switch-form')
    const kill = await createKillSwitch(page, flagPath, 'security')
    await openFlag(page, flagPath)
    await page.getByText('None is in force yet').waitFor()
    t.equal(
      await page.locator(`main a[href$="${kill}"]`).count(),
      2,
      'at the top, and in its place',
    )
    t.equal(await page.getByRole('link', { name: 'Create a kill switch' }).count(), 0)
    await checkEveryScreen(t, page, 'kill-switch-waits')
    approve(harness, kill)
    t.match(harness.value('/sys/standing/prod-shop-checkout-kill'), {
      choices: [[{ values: [false] }]],
    })
    approve(harness, await createSwitch(page, flagPath, 'operators'))

    setFlag(harness, onOff(share(10), customers('acme')))
    await stepFlag(page, flagPath, 100)
    t.same(harness.value(flagPath), onOff(share(100), customers('acme')))
    const renewal = await renewSwitch(page, 'prod-shop-checkout')
    await page.getByRole('heading', { name: 'Renew the switch prod-shop-checkout' }).waitFor()
    const needed = await page
      .locator('.seats')
      .getByText(/^0 of \d from/)
      .allTextContents()
    t.same(needed, ['0 of 2 from operators'], 'two rules that ask for the same are one line')
    await go(page, '/standing')
    const card = page.getByRole('region', { name: 'prod-shop-checkout', exact: true })
    await card.locator(`.related a[href$="${renewal}"]`).waitFor()
    t.equal(await card.getByRole('link', { name: 'Renew …' }).count(), 0, 'not a second time')
    approve(harness, renewal)
    await card.getByRole('link', { name: 'Renew …' }).waitFor()
    await stepFlag(page, flagPath, 50)
    t.same(harness.value(flagPath), onOff(share(50), customers('acme')))
    t.same(complaints, [])
  },
)

await t.test('no button is labelled with a whole flag', async (t) => {
  const harness = shop()
  const values = [colours(share(10, 'red')), colours(share(10, 'green'))]
  allow(harness, 'colours', { choices: [[{ path: flagPath, values }]] })
  const { page } = await onPhone(t, harness, '/standing')
  await button(page, 'Set to value 2').waitFor()
  await checkEveryScreen(t, page, 'switches')
  await button(page, 'Set to value 2').click()
  await page.getByText('Signed and active').waitFor()
  t.same(harness.value(flagPath), values[1])
})

await t.test('a switch is removed once that is approved', async (t) => {
  const harness = shop()
  allow(harness, 'quiet', { choices: [[{ path: level, values: ['error'] }]] })
  const { page, complaints } = await onPhone(t, harness, '/standing')
  await page.getByRole('link', { name: 'Remove …' }).click()
  await page.getByText('It can be used until this is approved').waitFor()
  await checkEveryScreen(t, page, 'switch-removal')
  approve(harness, await propose(page))
  t.equal(harness.value('/sys/standing/quiet'), undefined)
  await go(page, '/switch?remove=quiet')
  await page.getByText('There is no switch quiet').waitFor()
  t.same(complaints, [])
})
