/** Standing approvals and temporary changes on a phone, before a real state machine. */
import type { Page } from 'playwright-core'
import t from 'tap'
import { json, minute, policy, rule } from '../support/state-machine/harness.js'
import { diffVerified } from './browser.js'
import {
  allow,
  button,
  checkOnPhone,
  flag,
  go,
  level,
  onPhone,
  proposeStanding,
  replicas,
  shop,
} from './routine-harness.js'
import { oncall } from './signing-harness.js'

const card = (page: Page, name: string) => page.getByRole('region', { name, exact: true })
const debugging = { lasts: '20m', choices: [[{ path: level, values: ['debug'] }]] }

await t.test('a named person sets a value with one click', async (t) => {
  const harness = shop()
  allow(harness, 'checkout')
  allow(harness, 'scale', { choices: [[{ path: replicas, min: 2, max: 20, type: 'text' }]] })
  allow(harness, 'failover', {
    choices: [
      [
        { path: '/prod/db/host', values: ['db.us.example'] },
        { path: '/prod/db/zone', values: ['a', '<b>'] },
      ],
    ],
  })
  allow(harness, 'of-bob', { ...debugging, people: ['bob'] })
  const { page } = await onPhone(t, harness, '/standing')

  const checkout = card(page, 'checkout')
  await checkout.getByText(`carol may alone set ${flag} to true or false`).waitFor()
  t.ok(await button(checkout, 'Set to true').isDisabled(), 'the current value is not offered')
  await checkout.getByText('is not known').waitFor()
  let applied = 1
  await page.route('**/adoption', (route) =>
    route.fulfill({ json: { of: 'change', units: 3, applied } }),
  )
  await button(checkout, 'Set to false').click()
  await checkout.getByText('Applied by 1 of 3').waitFor()
  applied = 3
  await checkout.getByText('Applied by 3 of 3').waitFor()
  await page.unroute('**/adoption')
  await checkout.getByText(`${flag} is false`).waitFor()
  await checkout.getByText('19 changes left today').waitFor()
  t.equal(harness.value(flag), false)

  const scale = card(page, 'scale')
  const { index } = harness
  for (const typed of ['21', '3', '', '3', '2.5']) {
    await scale.getByRole('spinbutton').fill(typed)
    await button(scale, 'Set').click()
    await scale
      .getByText(typed === '3' ? 'That is set already.' : 'Enter a whole number from 2 to 20')
      .waitFor()
  }
  t.equal(harness.index, index, 'bad input sends nothing')
  await scale.getByRole('spinbutton').fill('12')
  await button(scale, 'Set').click()
  await scale.getByText('Signed and active.').waitFor()
  t.equal(harness.value(replicas), '12')

  const failover = card(page, 'failover')
  await failover.getByRole('combobox').selectOption({ label: '"<b>"' })
  await button(failover, 'Set together').click()
  await failover.getByText('Signed and active.').waitFor()
  t.same([harness.value('/prod/db/host'), harness.value('/prod/db/zone')], ['db.us.example', '<b>'])

  await card(page, 'of-bob').getByText(`${level} is "info"`).waitFor()
  t.equal(await card(page, 'of-bob').getByRole('button', { name: /^Set/ }).count(), 0)
  await checkOnPhone(t, page, 'standing')

  await go(page, `/value?path=${flag}`)
  await page.getByText('by carol under the standing approval checkout').waitFor()
  await page.getByRole('link', { name: `Set ${flag} to false` }).click()
  await page.getByText('It took effect under the standing approval checkout').waitFor()
  await page.locator('[data-proof="valid"]').waitFor()
  await checkOnPhone(t, page, 'standing-use')
  await button(page, 'Roll back').click()
  await page
    .getByRole('dialog')
    .getByText('It suspends these standing approvals: checkout.')
    .waitFor()
})

await t.test('a click replaces only the value that was shown', async (t) => {
  const harness = shop()
  allow(harness, 'logs', {
    people: ['bob', 'carol'],
    choices: [[{ path: level, values: ['debug', 'warn'] }]],
  })
  const { page } = await onPhone(t, harness, '/standing')
  await page.getByText(`${level} is "info"`).waitFor()
  // The page is not told, like a phone that has slept.
  harness.propose({ by: 'bob', standing: 'logs', set: { [level]: 'warn' } })
  await button(page, 'Set to "debug"').click()
  await page.getByText('has changed since it was shown').waitFor()
  t.equal(harness.value(level), 'warn')
  await page.getByText(`${level} is "warn"`).waitFor()
})

await t.test('a value leads to its own buttons, among those for many paths', async (t) => {
  const harness = shop()
  allow(harness, 'many', { choices: [[{ path: flag, values: [false] }], ...debugging.choices] })
  const { page } = await onPhone(t, harness, `/value?path=${level}`)
  await page.getByRole('link', { name: 'many', exact: true }).click()
  await button(page, 'Set to "debug"').waitFor()
  t.equal(await button(page, 'Set to false').count(), 0)
})

await t.test('a use has the stages that its approval requires', async (t) => {
  const harness = shop()
  const stages = [
    { share: 10, bake: '5m' },
    { share: 100, bake: '5m' },
  ]
  const staged = policy(rule('shop', ['/prod/shop/**'], { stages }))
  harness.carry({ by: 'alice', set: { '/sys/policies/shop': json(staged) } }, ['bob', 'carol'])
  allow(harness, 'checkout', { stages: 'required' })
  const { page } = await onPhone(t, harness, '/standing')
  await button(page, 'Set to false').click()
  await page.getByText(`${flag} is false, which not all replicas have yet`).waitFor()
  const link = await page.getByRole('link', { name: 'See which replicas' }).getAttribute('href')
  t.match(harness.change(link!.slice(-32)).rollout, { plan: stages })
})

await t.test('a temporary use is extended and ended, and never reads as a rollback', async (t) => {
  const harness = shop()
  allow(harness, 'debug', debugging)
  const { page, node } = await onPhone(t, harness, '/standing')
  const writer = (): string => harness.machine.reads.get(level)!.changeId
  const running = page.getByRole('list', { name: 'Temporary changes' })
  await button(page, 'Set to "debug" for 20m').click()
  await page.getByText('19 changes left today').waitFor()
  const first = writer()
  await button(running, 'Extend to 20m from now').click()
  await page.getByText('18 changes left today').waitFor()
  const second = writer()
  t.match(harness.change(first).end, { state: 'extended', extendedBy: second })

  // The end does not depend on the rollback, which is no longer possible after 15 minutes.
  for (const { events } of [harness.tick(), harness.tick(16 * minute)]) node.applied(events)
  await go(page, '/')
  await page.getByRole('heading', { name: 'Overview' }).waitFor()
  await running.waitFor()
  await checkOnPhone(t, page, 'standing-overview')
  await button(running, 'End now …').click()
  await page
    .getByRole('dialog')
    .getByText(/"debug".*"info"/)
    .waitFor()
  await checkOnPhone(t, page, 'standing-end')
  await button(page, 'Sign: end now').click()
  await running.waitFor({ state: 'detached' })
  t.equal(harness.value(level), 'info')

  const third = harness.propose({
    by: 'carol',
    standing: 'debug',
    lasts: '1m',
    set: { [level]: 'debug' },
  })
  for (const { events } of [third, harness.tick(), harness.tick(2 * minute)]) node.applied(events)
  const views = [
    [`/changes/${first}`, /It was extended by change/],
    [`/changes/${second}`, /It was ended early by carol/],
    [`/changes/${third.changeId}`, /^It ended/],
    [`/value?path=${level}`, /Its time was over/],
    [`/timeline?at=${harness.now}`, /^\s*Ended$/],
  ] as const
  for (const [at, [view, text]] of views.entries()) {
    await go(page, view)
    await page.getByText(text).first().waitFor({ state: 'attached' })
    // The alarms are fixed texts of the fake node.
    const parts = await page.locator('main > * > :not(:has(.overview-alarms))').allTextContents()
    t.notMatch(parts.join(' '), /rolled back|incident|withdrew/i, view)
    await checkOnPhone(t, page, `standing-ended-${at}`)
  }
  // The fake node counts only its fake changes.
  const status = node.status.bind(node)
  node.status = () => {
    const { changesByState, endedChanges = 0 } = harness.machine.reads.status()
    return { ...status(), machine: { ...status().machine, changesByState, endedChanges } }
  }
  await go(page, '/changes')
  await page.getByRole('link', { name: /^Decided [1-9]/ }).waitFor()
  await page.getByText('ended', { exact: true }).nth(1).waitFor()
  await page.getByRole('link', { name: 'Rolled back 0' }).waitFor()
})

await t.test('the review leads with the sentence, and one veto holder suspends it', async (t) => {
  const harness = shop()
  const changeId = proposeStanding(harness, 'checkout', { people: [], groups: ['security'] })
  const { page, node } = await onPhone(t, harness, `/changes/${changeId}`, oncall)
  await diffVerified(page)
  t.match(
    await page.locator('.byline').innerText(),
    /^Until .*, any member of security may alone set/,
  )
  await page.getByText('covers what this standing approval can set').waitFor()
  await checkOnPhone(t, page, 'standing-review')
  for (const person of ['bob', 'carol']) node.applied(harness.approve(person, changeId).events)

  await go(page, '/standing')
  await button(page, 'Set to false').waitFor()
  await button(page, 'Suspend …').click()
  await page.getByRole('dialog').getByLabel('Reason').fill('A laptop is missing')
  await button(page, 'Sign: suspend').click()
  await page.getByText('suspended by dave', { exact: true }).waitFor()
  t.equal(await card(page, 'checkout').getByRole('button').count(), 0)
  await checkOnPhone(t, page, 'standing-suspended')
  await go(page, `/changes/${changeId}`)
  await page.locator('.said').getByText('dave suspended it').waitFor()
})

await t.test('the form uses a covering approval, and gives any change an end', async (t) => {
  const harness = shop()
  allow(harness, 'debug', debugging)
  const { page, node } = await onPhone(t, harness, `/propose?path=${level}`)
  const preview = async (lasts: string): Promise<void> => {
    await page.getByLabel('Ends after').fill(lasts)
    await button(page, 'Preview').click()
  }
  const sign = async (name: string): Promise<string> => {
    await button(page, name).click()
    await diffVerified(page)
    return page.url().slice(-32)
  }
  await page.locator('textarea').first().fill('debug')
  await page.getByLabel('Title').fill('Find the slow query')
  await preview('2 hours')
  await page.getByText('Write a length such as').waitFor()
  await preview('2h')
  await page.getByText('covers these values for at most 20m').waitFor()
  await preview('10m')
  await button(page, 'Ask for the usual approvals instead').click()
  await button(page, 'Sign and propose').waitFor()
  await preview('15m')
  await button(page, 'Sign and apply').waitFor()
  await checkOnPhone(t, page, 'standing-form')
  const use = await sign('Sign and apply')
  t.match(harness.change(use), { state: 'ACTIVE', standing: 'debug', end: { forMs: 15 * minute } })

  await page.getByRole('link', { name: 'Extend …' }).click()
  await preview('3h')
  const longer = await sign('Sign and propose')
  t.match(harness.change(longer), { state: 'OPEN', end: { forMs: 180 * minute } })
  for (const person of ['alice', 'bob']) node.applied(harness.approve(person, longer).events)
  t.equal(harness.change(use).end?.extendedBy, longer)

  await page.getByRole('link', { name: 'Extend …' }).click()
  await preview('')
  const permanent = harness.change(await sign('Sign and propose'))
  t.same([permanent.state, permanent.end], ['OPEN', undefined])
})

await t.test('the overview asks for the renewal of a switch that has lapsed', async (t) => {
  const harness = shop()
  allow(harness, 'checkout', { until: harness.now + 10 * minute })
  harness.tick(11 * minute)
  const { page } = await onPhone(t, harness, '/')
  await page.locator('.overview-own').getByRole('link', { name: 'Renew it' }).waitFor()
  await checkOnPhone(t, page, 'renewal')
})
