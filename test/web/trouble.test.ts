/** The page of three real nodes, while a service is healthy and while it is not. */
import path from 'node:path'
import t, { type Test } from 'tap'
import { run } from '../../cluster/testing/outages/shop-cluster.js'
import { usualBake, usualReports } from '../../src/tasks/provisioning/default-rollouts.js'
import { password, RunningServices } from '../support/running-services.js'
import { picture, resize, visit } from './browser.js'
import { openChange } from './changes-steps.js'
import { checkEveryScreen } from './every-screen.js'
import { button, go } from './routine-harness.js'
import { keyActive, openKey } from './signing-harness.js'
import { rotateSecret } from './values-steps.js'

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
  const changed = await card.locator('[data-section="changed"]').innerText()
  t.equal(changed.match(/Enlarge the pool/g)?.length, 1)
  const time = card.locator('[data-section="changed"] time').first()
  await time.click()
  t.match(
    await time.innerText(),
    /^\d+ \w+ \d{4}, \d\d:\d\d:\d\d UTC/,
    'a tap gives the exact time',
  )
  await picture(page, 'overview-exact-time')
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

await t.test('a rotation in stages asks to revoke only once all replicas have it', async (t) => {
  const at = '/prod/shop/DB_PASSWORD'
  const next = 'Zx9q2LxT7wRz4KpC'
  const rule = {
    id: 'password',
    paths: [at],
    stages: [
      { labels: [{ name: 'region', value: 'eu' }], bake: '2s' },
      { share: 100, bake: '2s' },
    ],
    bake: { ...usualBake, reports: usualReports },
    rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
  }
  await harness.carry('Stages', { '/sys/policies/password': { format: 1, rules: [rule] } })
  const used = () => [1, 2, 3].map((number) => services.usedPasswords.get(`shop-${number}`))
  const untilUsed = (...wanted: readonly string[]) =>
    harness.until(
      `the replicas to use ${wanted.join()}`,
      () => Promise.resolve(used()),
      (now) => now.join() === wanted.join(),
      60_000,
    )
  // The database does not know the new password yet, which keeps the rollout in its first stage.
  services.acceptedPasswords.add(password)
  const rotation = await rotateSecret(page, at, next)
  for (const person of ['bob', 'carol']) await run(harness, 'approve', rotation, `--as=${person}`)
  await openChange(page, rotation)
  await untilUsed(next, password, password)
  await page.getByRole('row', { name: /shop-1.*the database refuses the login/ }).waitFor()
  await page.getByText('Not all replicas have it yet').waitFor()
  const revoke = page.getByText('revoke it now')
  t.equal(await revoke.count(), 0)
  const rollBack = button(page, 'Roll back')
  await rollBack.waitFor()
  await checkEveryScreen(t, page, 'rotation-held')

  services.acceptedPasswords.add(next)
  await revoke.waitFor()
  await untilUsed(next, next, next)
  await t.resolves(rollBack.waitFor({ state: 'detached' }), 'nobody alone brings the old one back')
  t.notMatch(await page.content(), new RegExp(`${password}|${next}`))
  await checkEveryScreen(t, page, 'rotation-done')
  services.acceptedPasswords.delete(password)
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
