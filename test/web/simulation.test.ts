/** What a proposed flag does to recent users arrives on the page by itself. The test scripts the node's answers. */
import t from 'tap'
import type { Simulation } from '../../src/domain/flags/index.js'
import type { ChangeAnswer } from '../../src/server/api/status-port/index.js'
import { checkOnPhone, go, onPhone, shop } from './routine-harness.js'

await t.test('a simulation is shown without a new entry in the log', async (t) => {
  const harness = shop()
  const rules = [{ match: { '<b>contry': 'de' }, variant: 'on' }]
  const flag = { variants: { on: true, off: false }, otherwise: 'off', rules }
  const path = '/prod/try/flags/blue'
  const { changeId } = harness.propose({ by: 'alice', set: { [path]: flag } })
  const { page, complaints } = await onPhone(t, harness, '/key')
  let simulation: Simulation = { service: 'shop', flags: [], isRunning: true }
  await page.route(new RegExp(`/changes/${changeId}(\\?|$)`), async (route) => {
    const answer = (await (await route.fetch()).json()) as ChangeAnswer
    const change = { ...answer.change, simulations: [simulation] }
    await route.fulfill({ json: { ...answer, change } })
    const found = [{ position: 1, missingAttribute: '<b>contry' }]
    simulation = {
      service: 'shop',
      flags: [{ path, outcome: 'counted', users: 2000, rules: found }],
    }
  })
  await go(page, `/changes/${changeId}`)
  const line = page.locator('.simulation.warn')
  t.equal(
    await line.innerText(),
    'Simulation of blue in shop: Fewer than about 40 of 2,000 recent users get another value, perhaps none. Rule 1 matches fewer than about 40, perhaps none. Few or none have the attribute "<b>contry".',
  )
  await checkOnPhone(t, page, 'simulation-phone')
  t.strictSame(complaints, [])
})
