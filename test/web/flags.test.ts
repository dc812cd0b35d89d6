/** Flags on the page: their words in a review, their steps as buttons, and malformed ones. */
import t from 'tap'
import { generateIdentity } from '../../src/client/api/index.js'
import { customers, flagPath, onOff, share } from '../domain/flags/examples.js'
import { group, hour, json, person, policy, rule } from '../support/state-machine/harness.js'
import { diffVerified } from './browser.js'
import { stepFlag, useKillSwitch } from './flags-steps.js'
import { allow, button, checkOnPhone, go, onPhone, shop } from './routine-harness.js'
import { keyActive } from './signing-harness.js'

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
    await page.getByText('The standing approval checkout needs renewing, because').waitFor()
    await checkOnPhone(t, page, 'flag-review')
  },
)

await t.test('a copy of a flag is a button, until the rules of its flag change', async (t) => {
  const harness = shopWithFlag()
  const { page } = await onPhone(t, harness, '/standing')
  await page.getByText('0 %, 10 % or 50 % of users, or false').waitFor()
  await page.getByText('users with customer acme have it on').waitFor()
  await button(page, 'Set to 50 % of users').click()
  await page.getByText(`${flagPath} is 50 % of users`).waitFor()
  t.same(harness.value(flagPath), steps[2])
  await checkOnPhone(t, page, 'flag-steps')
  const classOf = (name: string) => button(page, name).getAttribute('class')
  t.same(
    [await classOf('Turn off for all users'), await classOf('Set to 0 % of users')],
    ['danger', 'first'],
  )

  harness.carry({ by: 'alice', set: { [flagPath]: withGlobex } }, ['bob', 'carol'])
  await go(page, `/value?path=${flagPath}`)
  await page.getByText('Flag checkout: adds the customer globex.').waitFor()
  await go(page, '/standing')
  await button(page, 'Set to 10 % of users').click()
  await page
    .getByText('Nothing was signed. The standing approval checkout has steps for other rules')
    .waitFor()
  await button(page, 'Turn off for all users').click()
  await page.getByText(`${flagPath} is off for all users`).waitFor()
})

await t.test('a step is a button that follows the rules of its flag', async (t) => {
  const harness = shop()
  harness.carry({ by: 'alice', set: { [flagPath]: false } }, ['bob', 'carol'])
  harness.tick()
  harness.tick(hour)
  allow(harness, 'checkout', { choices: [[{ path: flagPath, variant: 'on', percents: [10, 50] }]] })
  const { page, complaints } = await onPhone(t, harness, '/standing')
  await button(page, 'Set to 10 %').click()
  await page.getByText(`${flagPath} is 10 % of users`).waitFor()
  await checkOnPhone(t, page, 'flag-shares')
  harness.carry({ by: 'alice', set: { [flagPath]: withGlobex } }, ['bob', 'carol'])
  // The harness tells the page nothing, so the view has to be left and opened again.
  await go(page, '/key')
  await keyActive(page)
  await go(page, '/standing')
  await button(page, 'Set to 10 %').click()
  await page.getByText(`${flagPath} is 10 % of users`).waitFor()
  t.same(harness.value(flagPath), onOff(share(10), customers('acme', 'globex')))
  t.same(complaints, [])
})

await t.test('a new flag comes with its steps and its kill switch', async (t) => {
  const harness = shop()
  const set = { '/sys/groups/machines': json(group('machines', ['analyser'])) }
  harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  const { page, complaints } = await onPhone(t, harness, '/flag?folder=/prod/shop/&name=checkout')
  await button(page, 'Continue').click()
  await page.getByText('Choose who may use its switches.').waitFor()
  await page.getByLabel('Who may use them').selectOption('person:carol')
  t.same(await page.getByRole('option', { name: 'Any member of' }).allTextContents(), [
    'Any member of operators',
    'Any member of security',
  ])
  await checkOnPhone(t, page, 'flag-new')
  await button(page, 'Continue').click()
  for (const number of [1, 2, 3]) {
    await page.getByText(`This is change ${number} of 3.`).waitFor()
    await button(page, 'Preview').click()
    await button(page, 'Sign and propose').click()
  }
  await page.getByText(/^countersign approve( \w+){3}$/).waitFor()
  for (const { changeId } of harness.machine.reads.changes({ states: ['OPEN'], limit: 10 }))
    for (const by of ['alice', 'bob']) harness.approve(by, changeId)
  await stepFlag(page, flagPath, 50)
  t.same(harness.value(flagPath), onOff(share(50)))
  await useKillSwitch(page, flagPath)
  t.equal(harness.value(flagPath), false)
  t.same(complaints, [])
})

await t.test('a kill switch says what it keeps, and which change it closes', async (t) => {
  const harness = shopWithFlag()
  const { changeId } = harness.propose({
    by: 'alice',
    title: 'Globex',
    set: { [flagPath]: withGlobex },
  })
  harness.propose({ by: 'alice', title: 'Another flag', set: { [`${flagPath}2`]: true } })
  const { page } = await onPhone(t, harness, `/flag?path=${flagPath}`)
  await button(page, 'Turn off for all users').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByText('Flag checkout: turns it off for all users').waitFor()
  const text = await dialog.textContent()
  t.match(text, /Its rules are kept.*The waiting change Globex then goes stale/)
  t.notMatch(text, /becomes a boolean|Another flag/)
  await checkOnPhone(t, page, 'flag-kill')
  await button(dialog, 'Sign and apply').click()
  await page.getByRole('link', { name: 'Signed and active' }).waitFor()
  t.equal(harness.state(changeId), 'STALE')
})

await t.test('lists of values and services say who gets what', async (t) => {
  const harness = shopWithFlag()
  const staging = { '/sys/policies/staging': json(policy(rule('staging', ['/staging/**']))) }
  harness.carry({ by: 'alice', kind: 'policy', set: staging }, ['bob', 'carol'])
  harness.carry({ by: 'alice', set: { '/staging/shop/flags/checkout': withGlobex } }, [
    'bob',
    'carol',
  ])
  for (const [name, folder] of Object.entries({
    shop: '/prod/shop',
    'shop-staging': '/staging/shop',
  })) {
    const { recipient } = await generateIdentity()
    const set = {
      [`/sys/people/${name}`]: json(person(name, { kind: 'service', scope: [`${folder}/**`] })),
      [`/sys/services/${name}`]: { name, reads: [folder], calls: [], recipient },
    }
    harness.carry({ by: 'alice', set, kind: 'identity' }, ['bob', 'carol'])
  }
  const { page } = await onPhone(t, harness, '/values?prefix=/prod/shop/flags/')
  const words =
    '10 % of users have it on. Users with customer acme have it on. All other users have it off'
  await page.getByRole('table', { name: 'Values' }).getByText(words).waitFor()
  await checkOnPhone(t, page, 'flag-values')
  await go(page, '/services')
  await page.getByText(`flags/checkout (${words})`).waitFor()
  await go(page, '/services/shop?show=values')
  await page.getByRole('button', { name: 'Edit flags/checkout in prod' }).getByText(words).click()
  await button(page, 'Edit as JSON').waitFor()
  await checkOnPhone(t, page, 'flag-in-table')
})

await t.test('the form refuses a malformed flag', async (t) => {
  const { page } = await onPhone(t, shop(), `/propose?path=${flagPath}`)
  await page.getByLabel('New value').fill(JSON.stringify(onOff(share(101))))
  await page.getByLabel('Title').fill('More than all')
  await button(page, 'Preview').click()
  await page.getByText(`The flag ${flagPath} is malformed.`).waitFor()
  await page.getByLabel('New value').fill(JSON.stringify(onOff(share(100))))
  await button(page, 'Preview').click()
  await page.getByText('Flag checkout: is new; 100 % of users have it on').waitFor()
  t.pass()
})
