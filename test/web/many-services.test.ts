/** The table with 500 services, with many environments, and with awkward texts. The test scripts the node's answers. */
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import type {
  ServiceCell,
  ServiceDetail,
  ServiceList,
  ServiceRow,
} from '../../src/domain/queries/index.js'
import { pageHarness, resize } from './browser.js'
import { checkEveryScreen } from './every-screen.js'
import { go } from './routine-harness.js'

const change = { changeId: 'b634dc4b'.repeat(4), title: 'Enlarge the pool' }
const runs = { ...change, of: 'change', without: [], isLatest: true } as const

function rowOf(
  name: string,
  environments: readonly string[],
  more: Partial<ServiceCell> = {},
): ServiceRow {
  const cells = environments.map((environment): ServiceCell => ({
    environment,
    folder: `/${environment}/${name}/`,
    reads: [`/${environment}/${name}/`],
    health: 'healthy',
    units: 10,
    states: { healthy: 10 },
    running: [{ ...runs, units: 10 }],
    rollouts: [],
    waiting: [],
    temporary: [],
    switches: [],
    counts: { running: 1, rollouts: 0, waiting: 0, temporary: 0, switches: 0 },
    isPartial: false,
    ...more,
  }))
  return { name, health: more.health ?? 'healthy', cells }
}

async function showing(t: Test, services: readonly ServiceRow[]): Promise<Page> {
  const { page } = await pageHarness(t, { view: '/key' })
  const names = services.flatMap(({ cells }) => cells.map(({ environment }) => environment))
  const json: ServiceList = { environments: [...new Set(names)], services, total: services.length }
  await page.route('**/services', (route) => route.fulfill({ json }))
  await go(page, '/services')
  await page.getByRole('table').waitFor()
  return page
}

await t.test('500 services are shown in pages, and a search looks through all', async (t) => {
  const page = await showing(
    t,
    Array.from({ length: 500 }, (_, at) => rowOf(`shop-${at}`, ['staging', 'prod'])),
  )
  const names = page.locator('tbody th a')
  t.equal(await names.count(), 50)
  await page.getByRole('link', { name: 'Next' }).click()
  await page.getByText('51 to 100 of 500').waitFor()
  await names.first().press('ArrowDown')
  t.equal(await page.locator(':focus').innerText(), 'shop-51')
  await page.getByRole('searchbox').fill('/prod/shop-49/POOL')
  await page.getByRole('link', { name: 'All 1' }).waitFor()
  t.same(await names.allInnerTexts(), ['shop-49'])
  for (const [query, text] of [
    ['page=99', '451 to 500 of 500'],
    ['page=x&show=y', '1 to 50 of 500'],
    ['q=till', 'No service matches.'],
    ['show=trouble', 'No service is known to be in trouble.'],
  ] as const) {
    await go(page, `/services?${query}`)
    await page.getByText(text).waitFor()
  }
})

await t.test(
  'rare environments share a column, and long or deceptive texts stay text',
  async (t) => {
    const title = `<img src=x>\u202e ${'long'.repeat(40)}`
    const undone = { ...runs, title, of: 'rollback', isLatest: false } as const
    const failing = rowOf('deployments/till', ['dev', 'prod'], {
      health: 'failing',
      units: 900,
      states: { failing: 600, behind: 1, healthy: 299 },
      running: [{ ...undone, units: 900 }],
      waiting: [{ ...change, state: 'APPROVED', after: change.changeId }],
      counts: { running: 1, rollouts: 0, waiting: 9, temporary: 0, switches: 0 },
    })
    const idle = { units: 0, states: {}, running: [] }
    const page = await showing(t, [
      rowOf('shop', ['dev', 'lab', 'staging', 'prod', 'edge']),
      failing,
      rowOf('vault', ['staging'], { ...idle, health: 'restricted', isPartial: true }),
      rowOf('mail'.repeat(16), [''], { ...idle, health: 'no-units' }),
    ])
    const main = page.getByRole('main')
    const columns = await main.getByRole('columnheader').allInnerTexts()
    t.same(columns, ['Service', 'dev', 'staging', 'prod', 'more environments'])
    t.match(await main.getByRole('cell').nth(3).innerText(), /lab[^]*edge/)
    t.match(
      await main.innerText(),
      /<img src=x>\\u\{202e\}.* is rolled back, and all 900 replicas have the earlier values[^]*and 8 more/,
    )
    await checkEveryScreen(t, page, 'services-awkward')

    const replica = { unit: title, environment: 'prod', person: 'till', since: 1, why: title }
    const json: ServiceDetail = {
      ...failing,
      units: [{ ...replica, state: 'failing', runs: undone }],
      unitsTotal: 1800,
      differences: [],
    }
    await page.route('**/service?name=deployments%2Ftill', (route) => route.fulfill({ json }))
    await main.getByRole('link', { name: 'deployments/till' }).click()
    await main.getByText('Search by name for the others.').waitFor()
    t.notMatch(await main.innerText(), '\u202e')
    t.equal(await main.locator('img').count(), 0)
    await checkEveryScreen(t, page, 'service-awkward')
  },
)

await t.test('the whole menu is in sight on a small phone', async (t) => {
  const { page } = await pageHarness(t, { view: '/key' })
  await resize(page, 360)
  await page.evaluate('document.fonts.ready')
  const last = await page.getByRole('link', { name: 'Audit' }).boundingBox()
  t.ok(last !== null && last.x + last.width <= 360)
})
