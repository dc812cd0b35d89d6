/** Every view by axe-core, on a desk and on a phone, in light and in dark. */
import t from 'tap'
import type { MetricsPort } from '../../src/server/node/ports/index.js'
import type { SourceFacts } from '../../src/server/node/ports/status.js'
import { badChange, watchedHarness } from '../support/state-machine/watched-changes.js'
import { second } from '../support/state-machine/harness.js'
import { FakeNode } from '../support/fake-admin-node.js'
import { faultsOf, pageHarness, picture, resize } from './browser.js'
import { serve } from './serve-harness.js'

const harness = watchedHarness()
const changeId = badChange(harness)
const began = harness.machine.logTime + 10 * second
harness.tick(30 * second)
harness.detect('detector-1', changeId, { from: began })
harness.tick(5 * second)
harness.detect('detector-2', changeId, { from: began })
harness.apply(harness.checkpointCommand())

const samples = Array.from({ length: 60 }, (_, i) => {
  const at = began + (i - 40) * second
  return { at, value: at >= began && at < began + 25 * second ? 7 + (i % 3) : (i % 4) / 10 }
})
const source: SourceFacts = {
  id: 'prom',
  kind: 'prometheus',
  state: 'fresh',
  last: null,
  ageMs: null,
  problem: null,
  units: null,
}
const metrics: Partial<MetricsPort> = {
  list: () => [
    {
      name: 'errors',
      unit: '1/s',
      direction: 'up',
      critical: true,
      intervalMs: second,
      state: 'fresh',
      failing: false,
      sources: [source],
    },
  ],
  samplesOf: () => samples,
}

const status = {
  signals: metrics as MetricsPort,
  wallMs: () => harness.machine.logTime + 60 * second,
}

async function node(served = harness): Promise<FakeNode> {
  const fake = new FakeNode()
  fake.read = (_consistency, query) =>
    Promise.resolve({ value: query(served.machine.reads), revision: 7 })
  await serve(fake, served)
  return fake
}

const views = [
  ['incident', `/incidents/${changeId}`, 'main canvas'],
  ['incidents', '/incidents', 'main table'],
  ['audit', '/audit', 'main .leaves li'],
  ['overview', '/', 'main table'],
  ['timeline', '/timeline', 'main canvas'],
  ['changes', '/changes', 'main table'],
  ['change', `/changes/${changeId}`, 'main [data-proof="undecided"]'],
  ['node', '/nodes/node-2', 'main h1'],
  ['verify', '/verify', 'main h1'],
  ['key', '/key', 'main h1'],
] as const

for (const [name, view, ready] of views) {
  await t.test(name, async (t) => {
    const { page } = await pageHarness(t, { node: await node(), view, status })
    await page.locator(ready).first().waitFor()
    for (const width of [1280, 360]) {
      await resize(page, width)
      for (const colorScheme of ['light', 'dark'] as const) {
        const where = `${name}-${width}-${colorScheme}`
        await page.emulateMedia({ colorScheme })
        await picture(page, where)
        t.same(await faultsOf(page), [], where)
        t.equal(await page.evaluate<number>('document.documentElement.scrollWidth'), width, where)
      }
    }
  })
}

await t.test('an incident of an earlier year fits a phone', async (t) => {
  const { page } = await pageHarness(t, { node: await node(), view: '/key', status, width: 360 })
  await page.clock.setFixedTime(began + 400 * 86_400 * second)
  await page.goto(new URL(`/#/incidents/${changeId}`, page.url()).href)
  await page.locator('main canvas').first().waitFor()
  t.match(await page.locator('.incident-figures time').innerText(), /Jan 2026/)
  t.equal(await page.evaluate<number>('document.documentElement.scrollWidth'), 360)
})

await t.test('an incident without the plot: a sentence says what it shows', async (t) => {
  const { page, complaints } = await pageHarness(t, {
    node: await node(),
    view: `/incidents/${changeId}`,
    status,
  })
  const caption = page.locator('figcaption', { hasText: 'errors' })
  await caption.waitFor()
  t.match(await caption.innerText(), /errors 0\.1\/s before the change; at worst 9\/s at/)
  t.same(
    (await page.locator('.timeline li .what').allInnerTexts()).map((text) => text.split(',')[0]),
    [
      'alice proposes it',
      'bob approves it',
      'carol approves it',
      'activated',
      'errors goes bad',
      'detector-1 on node-1 blames it for errors and asks for a rollback',
      'detector-2 on node-2 blames it for errors and asks for a rollback',
      'rolled back by detector-1',
    ],
  )
  t.strictSame(complaints, [])
})

await t.test('by keyboard alone: from the menu to an incident', async (t) => {
  const { page } = await pageHarness(t, { node: await node(), view: '/' })
  await page.getByRole('link', { name: 'Incidents' }).waitFor()
  const focused = () => page.evaluate<string>('document.activeElement.innerText')
  const tabTo = async (name: string): Promise<void> => {
    for (let presses = 0; (await focused()) !== name; presses++) {
      if (presses > 60) throw new Error(`The keyboard does not lead to ${name}.`)
      await page.keyboard.press('Tab')
    }
  }
  await tabTo('Incidents')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'Incidents', level: 1 }).waitFor()
  await page.locator('main table a').first().waitFor()
  const title = await page.locator('main table a').first().innerText()
  await tabTo(title)
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: title, level: 1 }).waitFor()
  t.pass(title)
})

await t.test('a title cannot disguise itself in incidents or in the audit log', async (t) => {
  const harness = watchedHarness()
  const proposal = { by: 'alice', title: 'Safe\u202e', set: { '/prod/a': 2 } }
  const { changeId } = harness.carry(proposal, ['bob', 'carol'])
  harness.tick(second)
  harness.detect('detector-1', changeId, { from: harness.machine.logTime })
  harness.apply(harness.checkpointCommand())
  const { page } = await pageHarness(t, { node: await node(harness), view: '/key', status })
  for (const [view, place] of [
    ['/incidents', 'tbody th'],
    [`/incidents/${changeId}`, 'h1'],
    [`/incidents/${changeId}`, '.went-live li'],
    ['/audit', '.leaves .what'],
  ] as const) {
    await page.goto(new URL(`/#${view}`, page.url()).href)
    t.match(await page.locator(place, { hasText: 'Safe' }).innerText(), 'Safe\\u{202e}', place)
  }
})
