/** The overview of three real nodes, while a service is healthy and while it is not. */
import path from 'node:path'
import t, { type Test } from 'tap'
import { run } from '../../cluster/testing/outages/shop-cluster.js'
import { RunningServices } from '../support/running-services.js'
import { resize, visit } from './browser.js'
import { checkEveryScreen } from './every-screen.js'
import { button, go } from './routine-harness.js'
import { keyActive, openKey } from './signing-harness.js'

const services = await RunningServices.open()
t.teardown(() => services.close())
await services.startShop()
const { harness } = services
const { page } = await visit(t, services.url, { width: 390 })

const card = page.locator('.trouble').first()
const step = (name: string) => card.getByRole('link', { name })
const phone = { width: 390, height: 844 }

async function checkFirstScreen(t: Test, section: string): Promise<void> {
  await resize(page, phone.width, phone.height)
  await page.evaluate('scrollTo(0, 0)')
  const first = card.locator(`[data-section="${section}"] .trouble-step > *`).first()
  const { y, height } = (await first.boundingBox())!
  t.ok(y + height <= phone.height, `the first step ends at ${y + height} px`)
}

await t.test('while all is well, it is short, and shows health and rollouts', async (t) => {
  await page.getByRole('list', { name: 'Health of services' }).getByText('healthy').waitFor()
  const stages = ['--stage=region=eu:2h', '--stage=100%:15m']
  const pool = '--set=/prod/shop/POOL_SIZE=90'
  await services.carry('propose', '--title=Enlarge the pool', pool, ...stages)
  await page.getByText('Enlarge the pool, in stage 1 of 2').waitFor()
  t.equal(await card.count(), 0)
  t.ok((await page.evaluate<number>('document.body.scrollHeight')) < 2 * phone.height)
  await checkEveryScreen(t, page, 'overview-well')
})

await t.test('without a key, it says what fails and who can act', async (t) => {
  services.broken.set('POOL_SIZE', '90')
  await card.getByRole('heading', { name: 'shop in prod is failing: 1 of 3 replicas' }).waitFor()
  t.match(await card.innerText(), /POOL_SIZE does not work[^]*Enlarge the pool.* by alice.*10.*90/)
  t.match(await card.innerText(), /Who can: alice, bob, carol, dave[^]*Open your key/)
})

await t.test('the first screen of a phone has the steps of status, and they work', async (t) => {
  await openKey(page, path.join(harness.directory, 'people', 'dave.key.pem'))
  await keyActive(page)
  await go(page, '/')
  await card.getByRole('heading', { name: 'What dave can do alone' }).waitFor()
  // For the first seconds, the verdict is that it is too early to tell.
  await step('Look at its replicas').waitFor({ state: 'detached' })
  const { trouble } = await run(harness, 'status', '--as=dave')
  const [{ steps }] = trouble as [{ steps: { label: string; text: string }[] }]
  t.same(
    await card.locator('.trouble-step').allTextContents(),
    steps.map(({ label, text }) => `${label} …${text}`),
  )
  await checkEveryScreen(t, page, 'overview-trouble')
  await checkFirstScreen(t, 'alone')

  await step('Use checkout-off').click()
  await button(page, 'Set to false').click()
  await page.getByText('Signed and active.').waitFor()
  await go(page, '/')
  await step('Pause').click()
  await page.getByRole('button', { name: /^Pause/ }).click()
  await page.getByRole('button', { name: /^Sign: pause/ }).click()
  await page
    .getByText(/^Signed/)
    .first()
    .waitFor()
  await go(page, '/')
  await card.getByText('The rollout is paused').waitFor()
  t.match(await card.innerText(), /Then .*NEW_CHECKOUT.* by dave/)
  t.equal(await card.locator('.trouble-step').count(), 1, 'what is done is not offered again')
  await step('Roll back').click()
  await button(page, 'Sign and roll back').click()
  await page.getByText('This change is rolled back.').waitFor()
  await services.untilShopIs('healthy')
})

await t.test('a rollback that harms its first unit comes with its undoing', async (t) => {
  const url = '--set=/prod/shop/PAYMENTS_URL=https://pay.internal'
  const id = await services.carry('propose', '--title=Use the <b>new</b> gateway', url)
  await run(harness, 'show', id, '--wait=2m')
  services.broken.set('PAYMENTS_URL', 'https://payments.internal')
  await run(harness, 'rollback', id, '--as=dave')
  await go(page, '/')
  await card.locator(`.trouble-step a[href="#/rollback?change=${id}&undo=1"]`).waitFor()
  t.match(await card.innerText(), 'Use the <b>new</b> gateway')
  await checkEveryScreen(t, page, 'overview-harmful-rollback')
  await checkFirstScreen(t, 'with-others')
})

await t.test('a restriction takes values and messages off the open page', async (t) => {
  await harness.carry('Restrict', {
    '/sys/readers/shop': {
      paths: ['/prod/shop/**'],
      people: ['alice', 'bob', 'carol', 'shop'],
      groups: [],
    },
  })
  await page.getByRole('list', { name: 'Health of services' }).getByText('restricted').waitFor()
  await card.waitFor({ state: 'detached' })
  t.notMatch(await page.getByRole('main').innerText(), /PAYMENTS_URL|\.internal/)
})
