/** The view of all flags and the page of one, before a real state machine. */
import t from 'tap'
import { colours, customers, flagPath, keeper, onOff, share } from '../domain/flags/examples.js'
import type { Json } from '../../src/core/signing/index.js'
import { hour, json, policy, rule } from '../support/state-machine/harness.js'
import { checkEveryScreen } from './every-screen.js'
import type { ReviewHarness } from './review-harness.js'
import { allow, button, go, onPhone, shop } from './routine-harness.js'
import { pageHarnessOf } from './signing-harness.js'
import { propose } from './changes-steps.js'
import {
  cellOf,
  createFlag,
  openFlag,
  proposePercentage,
  proposeRule,
  stepFlag,
  toggleFlag,
  tryUser,
  useKillSwitch,
} from './flags-steps.js'

const stepAt = (percent: number): Json => onOff(customers('acme'), share(percent))
const staged = '/staging/shop/flags/checkout'
const search = '/prod/shop/flags/search'

function shopWith(set: Record<string, Json>): ReviewHarness {
  const harness = shop()
  const staging = { '/sys/policies/staging': json(policy(rule('staging', ['/staging/**']))) }
  harness.carry({ by: 'alice', kind: 'policy', set: staging }, ['bob', 'carol'])
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  harness.tick()
  harness.tick(hour)
  return harness
}

function approve(harness: ReviewHarness, changeId: string): void {
  for (const person of ['alice', 'bob']) harness.approve(person, changeId)
  harness.tick()
  harness.tick(hour)
}

await t.test('a first flag is created, waits, and then gets a percentage', async (t) => {
  const harness = shop()
  const { page, complaints } = await onPhone(t, harness, '/flags')
  await page.getByText('There are no flags yet').waitFor()
  const created = await createFlag(page, '/prod/shop', 'checkout')
  await go(page, '/flags')
  await cellOf(page, flagPath)
    .getByRole('link', { name: `Add the flag ${flagPath}` })
    .waitFor()
  await go(page, '/flag?folder=/prod/shop/&name=two words')
  await button(page, 'Continue').click()
  await page.getByText('A name has letters').waitFor()
  approve(harness, created)
  t.equal(harness.value(flagPath), false)
  await page.getByLabel('Name').fill('checkout')
  await button(page, 'Continue').click()
  await page.getByText('has such a flag already').waitFor()
  approve(harness, await proposePercentage(page, flagPath, 25))
  t.same(harness.value(flagPath), onOff(share(25)))
  t.same(complaints, [])
})

await t.test('a switch makes a step or a toggle one signature, and keeps the rules', async (t) => {
  const harness = shopWith({
    [flagPath]: stepAt(10),
    [staged]: true,
    [search]: false,
    '/prod/shop/flags/banner': colours(share(20, 'red')),
    '/prod/mail/flags/digest/variants/on': true,
    '/prod/mail/flags/digest/variants/off': false,
    '/prod/mail/flags/digest/otherwise': 'off',
    '/prod/mail/flags/digest/rules': [share(5)],
  })
  allow(harness, 'checkout', {
    choices: [[{ path: flagPath, values: [stepAt(10), stepAt(50), false] }]],
  })
  harness.propose({ by: 'alice', title: 'Try the new search', set: { [search]: true } })
  const { page, complaints } = await onPhone(t, harness, '/flags')
  await cellOf(page, search).getByRole('link', { name: 'Try the new search' }).waitFor()
  await cellOf(page, staged).getByText('On for all users').waitFor()
  await cellOf(page, '/prod/mail/flags/digest').getByText('5 % of users have it on').waitFor()
  await button(cellOf(page, flagPath), '50 %').waitFor()
  t.same(await page.getByRole('columnheader').allTextContents(), ['Flag', 'staging', 'prod'])
  await checkEveryScreen(t, page, 'flags')

  await stepFlag(page, flagPath, 50)
  await cellOf(page, flagPath).getByText('50 % of users have it on').waitFor()
  await toggleFlag(page, flagPath)
  await cellOf(page, flagPath).getByText('Off for all users').waitFor()
  t.equal(harness.value(flagPath), false)

  await cellOf(page, flagPath).getByRole('switch').press('Space')
  await page.getByRole('dialog').getByText('50 % of users have it on').waitFor()
  await checkEveryScreen(t, page, 'flag-confirm')
  await page.keyboard.press('Escape')
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  t.equal(harness.value(flagPath), false, 'nothing is signed without the question')
  await page.keyboard.press('Space')
  await button(page, 'Sign and apply').press('Enter')
  await page.getByRole('link', { name: 'Signed and active' }).waitFor()
  t.same(harness.value(flagPath), stepAt(50), 'on means as before, and not for all')

  await useKillSwitch(page, flagPath)
  await page.getByText('A switch has set these rules aside').waitFor()
  t.equal(harness.value(flagPath), false)

  await go(page, '/flags')
  await cellOf(page, '/prod/mail/flags/digest').getByRole('switch').click()
  approve(harness, await propose(page))
  t.same(harness.value('/prod/mail/flags/digest/rules'), [{ variant: 'off' }])
  t.same(complaints, [])
})

await t.test('a step signs nothing if the flag has changed since it was shown', async (t) => {
  const harness = shopWith({ [flagPath]: stepAt(10) })
  allow(harness, 'checkout', { choices: [[{ path: flagPath, values: [stepAt(50)] }]] })
  const { page } = await onPhone(t, harness, '/flags')
  await button(cellOf(page, flagPath), '50 %').click()
  await button(page, 'Sign and apply').waitFor()
  harness.carry({ by: 'alice', set: { [flagPath]: stepAt(0) } }, ['bob', 'carol'])
  await button(page, 'Sign and apply').click()
  await page.getByText('has changed since it was shown').waitFor()
  t.same(harness.value(flagPath), stepAt(0))
})

await t.test('targeting keeps what it cannot show, and hostile names stay text', async (t) => {
  const odd = {
    match: { customer: ['Smith, Jones', '\u202eevil', 'x'.repeat(300)] },
    variant: 'on',
  }
  const rules = [odd, { match: { '<img src=x>': 4711 }, variant: 'on' }, share(10)]
  const harness = shopWith({ [flagPath]: onOff(...rules), [staged]: true })
  const { page, complaints } = await onPhone(t, harness, '/flags')
  await openFlag(page, flagPath)
  await page.getByText('this rule is kept as it is').waitFor()
  const answer = await tryUser(page, { '<img src=x>': ' 4711 ' })
  await answer.getByText('Rule 2 decides').waitFor()
  await checkEveryScreen(t, page, 'flag')
  t.equal(await page.locator('main img').count(), 0)
  t.notMatch(await page.locator('main').textContent(), /\u202e/)
  await tryUser(page, { '<img src=x>': '' })
  await answer.getByText('Enter a user id').waitFor()

  await button(page, 'Add a rule').click()
  await button(page, 'Continue').click()
  await page.getByText('Name the attribute').waitFor()
  await page.getByText('without your edits').waitFor()
  await page.getByLabel('Users whose').last().fill('plan')
  await page.getByLabel('Values').last().fill('pro')
  await page.getByLabel('Percent of them').nth(1).fill('0')
  await page.getByText('by your edited rules').waitFor()
  await tryUser(page, { 'User id': 'u1', plan: 'pro' })
  await answer.getByText('Rule 4 decides').waitFor()
  approve(harness, await proposeRule(page, flagPath, 'customer', 'globex, initech'))
  t.same(harness.value(flagPath), onOff(...rules, customers('globex', 'initech')))

  await openFlag(page, staged)
  t.equal(await page.getByLabel('All users get').inputValue(), 'on', 'a rule turns nobody off')
  t.same(complaints, [])
})

await t.test('a range for the staff is added in front of a test, whose users stay', async (t) => {
  const harness = shopWith({ [flagPath]: colours(share(20, 'red'), share(20, 'green')) })
  const { page, complaints } = await onPhone(t, harness, '/flags')
  await openFlag(page, flagPath)
  await button(page, 'Add a rule').click()
  const added = page.getByRole('group', { name: 'Rule 3' })
  await added.getByLabel('Users whose').fill('app')
  await added.getByLabel('Values').fill('>=2.1.0')
  await button(page, 'Continue').click()
  await page.getByText('Choose another comparison').waitFor()
  await added.getByLabel('Comparison').selectOption('version is at least')
  await added.getByLabel('Value').fill('2.1.0')
  await added.getByLabel('Percent of them').fill('50')
  await added.getByLabel('They get').selectOption('green')
  await checkEveryScreen(t, page, 'flag-conditions')
  for (const name of ['Rule 3', 'Rule 2'])
    await page.getByRole('group', { name }).getByRole('button', { name: 'Move up' }).click()
  await button(page, 'Continue').click()
  await page
    .getByText('30 % of users with app at least version "2.1.0" move from grey to green.')
    .first()
    .waitFor()
  approve(harness, await propose(page))
  const match = [{ attribute: 'app', version: { atLeast: '2.1.0' } }]
  const rules = [{ match, ...share(50, 'green') }, share(20, 'red'), share(20, 'green')]
  t.same(harness.value(flagPath), colours(keeper('red'), ...rules))
  t.same(complaints, [])
})

await t.test('a reader without a key sees one page of many flags, and finds one', async (t) => {
  const set = Object.fromEntries(
    Array.from({ length: 60 }, (_, n) => [`/prod/shop/flags/f${100 + n}`, n % 2 === 0]),
  )
  const { page } = await pageHarnessOf(t, shopWith(set), '/flags')
  await page.getByText('to change a flag').waitFor()
  await page.getByText('1 to 25 of 60').waitFor()
  t.equal(await page.getByRole('switch', { disabled: true }).count(), 25)
  await page.getByRole('link', { name: 'Next' }).click()
  await cellOf(page, '/prod/shop/flags/f125').waitFor()
  await page.getByRole('searchbox', { name: 'Search flags' }).fill('F159')
  await cellOf(page, '/prod/shop/flags/f159').getByText('Off for all users').waitFor()
  t.equal(await page.getByRole('switch').count(), 1)
})

await t.test('a flag is added to another environment with its variants, and off', async (t) => {
  const harness = shopWith({ [staged]: colours(share(20, 'red')) })
  const { page } = await onPhone(t, harness, '/flags')
  await cellOf(page, flagPath).getByRole('link', { name: 'Add it here' }).click()
  await page.getByLabel('With steps and a kill switch').uncheck()
  await button(page, 'Continue').click()
  await page.getByText('All users get grey').waitFor()
  approve(harness, await propose(page))
  t.same(harness.value(flagPath), { variants: colours()['variants'], otherwise: 'grey' })
})

await t.test('a missing flag can be promoted where a rule does that', async (t) => {
  const harness = shopWith({ [staged]: stepAt(10) })
  const promote = { from: '/staging/', to: '/prod/', stood: '1m' }
  const set = {
    '/sys/policies/promoted': json(policy(rule('promoted', ['/prod/**'], { promote }))),
  }
  harness.carry({ by: 'alice', kind: 'policy', set }, ['bob', 'carol'])
  const { page, complaints } = await onPhone(t, harness, '/flags')
  await cellOf(page, flagPath).getByRole('link', { name: 'Promote it to here' }).click()
  await page.getByRole('checkbox', { name: flagPath, checked: true }).waitFor()
  t.same(complaints, [])
})

await t.test('variants have plain fields, and their rules follow a new name', async (t) => {
  const harness = shopWith({ [flagPath]: onOff(share(10)) })
  const { page, complaints } = await onPhone(t, harness, `/flag?path=${flagPath}`)
  const variant = (number: number) => page.getByRole('group', { name: `Variant ${number}` })
  await page.getByText('Variants', { exact: true }).click()
  await variant(2).getByLabel('Name').fill('few')
  await variant(2).getByLabel('Kind').selectOption('Number')
  await button(page, 'Add a variant').click()
  await variant(3).getByLabel('Name').fill('many')
  await variant(3).getByLabel('Kind').selectOption('Text')
  await variant(3).getByLabel('Value').fill('007')
  await button(page, 'Continue').click()
  await variant(2).getByText('Enter a number').waitFor()
  await variant(2).getByLabel('Value').fill('2.5')
  t.equal(await button(page, 'Remove the variant').count(), 1, 'the others are in use')
  await checkEveryScreen(t, page, 'flag-variants')
  await button(page, 'Continue').click()
  approve(harness, await propose(page))
  t.strictSame(harness.value(flagPath), {
    ...onOff(share(10, 'few')),
    variants: { off: false, few: 2.5, many: '007' },
  })
  t.same(complaints, [])
})

await t.test('a flag that is proposed again opens in its fields', async (t) => {
  const harness = shopWith({ [flagPath]: stepAt(10) })
  const { changeId } = harness.propose({ by: 'alice', set: { [flagPath]: stepAt(50) } })
  harness.carry({ by: 'alice', set: { [flagPath]: false } }, ['bob', 'carol'])
  harness.tick(hour)
  const { page, complaints } = await onPhone(t, harness, `/changes/${changeId}`)
  await page.getByRole('link', { name: 'Propose again' }).click()
  const percent = page.getByLabel('Percent of them').last()
  t.equal(await percent.inputValue(), '50')
  await percent.fill('200')
  await button(page, 'Preview').click()
  await page.getByText('A percentage is a number').waitFor()
  await percent.fill('20')
  await checkEveryScreen(t, page, 'flag-again')
  approve(harness, await propose(page))
  t.same(harness.value(flagPath), stepAt(20))
  await go(page, `/flag?path=${flagPath}`)
  await page.getByRole('link', { name: 'Edit as JSON' }).click()
  t.same(JSON.parse(await page.getByLabel('New value').inputValue()), stepAt(20))
  t.same(complaints, [])
})
