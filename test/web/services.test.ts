// @slow
/** The views of services, with three real nodes and replicas that report through the library. */
import path from 'node:path'
import type { Locator } from 'playwright-core'
import t from 'tap'
import { runProgram } from '../../cluster/testing/harness/program.js'
import { visit } from './browser.js'
import { checkEveryScreen } from './every-screen.js'
import { button, go } from './routine-harness.js'
import { password, RunningServices } from '../support/running-services.js'
import { keyActive, openKey } from './signing-harness.js'

const services = await RunningServices.open()
t.teardown(() => services.close())
const { page, complaints } = await visit(t, services.url, { width: 1280 })

const main = page.getByRole('main')
const link = (name: string): Locator => main.getByRole('link', { name, exact: true })
const title = (name: string): Locator => main.getByRole('heading', { name, exact: true, level: 1 })
const rowOf = (name: string): Locator =>
  main.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) })
const inProduction = (name: string): Locator => rowOf(name).getByRole('cell').last()
const shows = (place: Locator, hasText: string | RegExp): Promise<void> =>
  place.filter({ hasText }).waitFor()

await t.test('without services, it says how to add one', async (t) => {
  await page.getByRole('link', { name: 'Configuration' }).click()
  await shows(main, 'Paste its .env or YAML file')
  await checkEveryScreen(t, page, 'services-none')
})

await services.fill()

await t.test('the table says what runs, rolls out, waits and differs', async (t) => {
  await shows(inProduction('shop'), /degraded 1 of 3 replicas refused a change/)
  await shows(inProduction('shop'), /shop:1.4 is approved.*2 of 3 replicas have "Enlarge the pool"/)
  await shows(
    inProduction('shop'),
    /new gateway" needs approval.*3 differ from staging.*checkout-off: NEW_CHECKOUT is true/,
  )
  await shows(rowOf('shop').getByRole('cell').first(), /Temporary"Debug the basket" ends/)
  await shows(inProduction('search'), /1 of 3 replicas has "Scale for the sale".*in stage 1 of 2/)
  await shows(rowOf('shop'), 'then goes to prod')
  await shows(inProduction('mail'), 'healthy 2 replicas')
  t.same(await main.getByRole('columnheader').allInnerTexts(), ['Service', 'staging', 'prod'])
  t.notMatch(await main.innerText(), /\b[0-9a-f]{8}\b|older|without/)
  await checkEveryScreen(t, page, 'services')
})

await t.test('a linked deployment is one row wherever it waits', async (t) => {
  t.strictSame((await main.innerText()).match(/shop:1\.5.*/g), [
    'shop:1.5 needs approval, then goes to prod',
  ])
  for (const [view, label] of [
    ['changes', 'Changes'],
    ['deployments', 'Waiting changes'],
    ['', 'Waiting changes'],
  ] as const) {
    await go(page, `/${view}`)
    const rows = main
      .getByRole('table', { name: label })
      .getByRole('row')
      .filter({ hasText: 'shop:1.5' })
    await shows(rows, /to staging\/shop.*then prod\/shop/)
    t.equal(await rows.count(), 1)
  }
  await checkEveryScreen(t, page, 'linked-waiting')
  for (const words of [['changes', '--open'], ['deployments']]) {
    const { stdout, stderr } = await runProgram([...words, '--dir', services.harness.directory])
    const [line, ...others] = `${stdout}${stderr}`.match(/Deploy shop:1\.5.*/g) ?? []
    t.match(line, /staging\/shop, then .*prod\/shop/)
    t.strictSame(others, [])
  }
})

await t.test('the warning about a unit leads to the services', async (t) => {
  await go(page, '/')
  await link('See which change each replica runs').click()
  t.match(await rowOf('shop').innerText(), 'refused a change')
})

await t.test('a service is listed as in trouble for as long as it fails', async (t) => {
  await main.getByRole('link', { name: 'In trouble' }).click()
  await rowOf('mail').waitFor({ state: 'detached' })
  for (const replica of ['mail-1', 'mail-2']) services.faults.set(replica, 'no route')
  await shows(inProduction('mail'), 'failing 2 of 2 replicas')
  t.equal(await main.getByRole('rowheader').first().innerText(), 'mail')
  services.faults.clear()
  await rowOf('mail').waitFor({ state: 'detached' })
})

await t.test('the keyboard leads to a service and its units', async (t) => {
  await main.getByRole('searchbox').focus()
  await page.keyboard.type('SHO')
  await link('All 1').waitFor()
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await shows(rowOf('shop-3'), /refused a change.*allows 15 connections.*lacks "Enlarge the pool"/)
  await checkEveryScreen(t, page, 'service')
  await main.getByRole('searchbox').fill('staging')
  await rowOf('shop-3').waitFor({ state: 'detached' })
  t.same(await main.locator('tbody th bdi').allInnerTexts(), ['shop-staging-1'])
  t.equal(await page.locator('input:focus').count(), 1)
})

await t.test('its differences have both values, and lead to their promotion', async (t) => {
  await link('3 differ from staging; 1 secret not compared').click()
  await shows(main, 'Only differences 3')
  t.same(await rowOf('POOL_SIZE').locator('td code').allInnerTexts(), ['10', '20'])
  t.equal(await main.getByRole('rowheader').count(), 3)
  t.equal(await link('Promote to prod …').getAttribute('href'), '#/promote?from=%2Fprod%2Fshop%2F')
  await checkEveryScreen(t, page, 'service-differences')
})

await t.test(
  'its file keeps its order and its secret, and leads to a value and back',
  async (t) => {
    await link('File').click()
    await link('POOL_SIZE=20').waitFor()
    t.same(await main.getByRole('listitem').allInnerTexts(), [
      'PAYMENTS_URL=https://payments.internal',
      'POOL_SIZE=20',
      'NEW_CHECKOUT=true',
      'LOG_LEVEL=info',
      'DB_PASSWORD=(sealed for shop)',
    ])
    t.notMatch(await page.content(), password)
    t.match(await main.innerText(), 'Not all replicas run them.')
    await checkEveryScreen(t, page, 'service-file')
    await link('staging').click()
    await link('LOG_LEVEL=debug').click()
    await title('/staging/shop/LOG_LEVEL').waitFor()
    await link('Service shop').click()
  },
)

await t.test('its history has what took effect, and leads to a change and back', async (t) => {
  await link('History').click()
  const titles = main.getByRole('table', { name: 'History' }).locator('th a')
  await titles.nth(1).waitFor()
  t.same(await titles.allInnerTexts(), ['Enlarge the pool', 'Import shop.env'])
  await checkEveryScreen(t, page, 'service-history')
  await titles.first().click()
  await rowOf('shop-3').getByRole('link', { name: 'shop' }).waitFor()
  await link('/prod/shop').waitFor()
  await checkEveryScreen(t, page, 'service-change')
  await link('/prod/shop').click()
  await title('shop').waitFor()
})

await t.test('one person finds the service by the search, and uses its switch', async (t) => {
  const file = path.join(services.harness.directory, 'people', 'dave.key.pem')
  await openKey(page, file)
  await keyActive(page)
  await page.keyboard.press('Control+k')
  await page.getByRole('combobox', { name: 'Search' }).fill('shop')
  await page.keyboard.press('Enter')
  await link('checkout-off').click()
  await button(page, 'Set to false').click()
  await shows(main, 'Signed and active.')
  await go(page, '/services/shop-staging?show=file&in=prod')
  await link('NEW_CHECKOUT=false').waitFor()
  await link('Status').click()
  await shows(main, 'checkout-off: NEW_CHECKOUT is false')
  t.strictSame(complaints, [])
})

await t.test('replicas that do not read a shared prefix yet need a restart', async (t) => {
  await services.share('mail', '/prod/shared/')
  await go(page, '/services')
  await shows(inProduction('mail'), /behind.*both replicas need a restart to read \/prod\/shared\//)
  t.same(await main.getByRole('rowheader').allInnerTexts(), ['shop', 'mail', 'search'])
  await checkEveryScreen(t, page, 'services-restart')
})

await t.test('a shared value is in the table, and leads to its own page', async (t) => {
  await services.harness.carry('A sender', { '/prod/shared/SENDER': 'shop@example.com' })
  await go(page, '/services/mail?show=values')
  await rowOf('SENDER').getByRole('link', { name: 'shared' }).click()
  await t.resolves(title('/prod/shared/SENDER').waitFor())
})

await t.test('an unknown name says what may have happened', async (t) => {
  await go(page, '/services/till')
  t.match(await main.getByText('No service has this name').innerText(), 'renamed or retired')
})
