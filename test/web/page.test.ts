/** What people see of the cluster, in a real browser. */
import { EventEmitter, once } from 'node:events'
import type { Page, Route } from 'playwright-core'
import t, { type Test } from 'tap'
import { startStatus } from '../../src/server/api/status-port/index.js'
import { logIndex } from '../../src/core/raft/index.js'
import { FakeNode, type FakeChange } from '../support/fake-admin-node.js'
import {
  faultsOf,
  picture,
  pageHarness as pageHarnessWith,
  type PageHarness,
  type PageOptions,
} from './browser.js'

const id = (letter: string): string => letter.repeat(32)
const requiredApproval = { policy: 'payments', rule: 'limits', line: 0, group: 'approvers' }

const open: FakeChange = {
  changeId: id('a'),
  state: 'OPEN',
  title: 'Raise the daily limit',
  approvedBy: ['bob'],
  seats: [
    { ...requiredApproval, filledBy: 'bob', candidates: [] },
    { ...requiredApproval, candidates: ['carol', 'dave'] },
    { ...requiredApproval, line: 1, candidates: ['carol', 'dave'] },
  ],
}

const pageHarness = (t: Test, options: PageOptions = {}): Promise<PageHarness> =>
  pageHarnessWith(t, { changes: [open], ...options })

const follow = (page: Page, name: string): Promise<void> =>
  page.getByRole('link', { name, exact: true }).click()

const row = (page: Page, name: string): Promise<string> =>
  page.getByRole('row', { name: new RegExp(`^${name}`, 'u') }).innerText()

await t.test('nodes, the log, and changes with who has signed', async (t) => {
  const done: FakeChange = {
    changeId: id('b'),
    state: 'ACTIVE',
    title: 'Open a second region',
    activatedIndex: 77,
    approvedBy: ['bob', 'carol'],
    rejectedBy: ['dave'],
    paths: Array.from({ length: 9 }, (_, index) => `/regions/eu-${index}`),
  }
  const { page, complaints } = await pageHarness(t, { changes: [open, done] })
  await picture(page, 'wide-light')
  t.equal(await page.title(), 'example – node-1')
  const waiting = page.getByRole('table', { name: 'Waiting changes' })
  t.match(await waiting.innerText(), /Raise the daily limit[^]*bob\s+approvers\s+approvers/)
  const recent = page.getByRole('table', { name: 'Recently decided' })
  t.match(
    await recent.innerText(),
    /Open a second region[^]*and 8 more[^]*bob\s+carol\s+rejected: dave/,
  )
  const alarms = await page.getByRole('alert').innerText()
  t.match(alarms, /Stop is an emergency change that was not ratified in time/)
  t.match(alarms, /The clock of node-2 is 6 minutes ahead of the others/)
  await follow(page, 'Nodes')
  t.match(await row(page, 'node-1'), /leader[^]*2 behind/)
  t.match(await row(page, 'node-2'), /follower\s+healthy\s+–\s+up to date \(index 120\)/)
  t.match(await row(page, 'node-3'), /a write of its log takes 600 ms[^]*3 behind/)
  t.strictSame(complaints, [])
})

await t.test('what happens is seen without a reload', async (t) => {
  const { node, page, complaints } = await pageHarness(t)
  const recent = page.getByRole('table', { name: 'Recently decided' })
  node.changes = [
    { ...open, state: 'ACTIVE', approvedBy: ['bob', 'carol'], seats: [], activatedIndex: 121 },
    { changeId: id('d'), state: 'OPEN', title: 'The next one' },
  ]
  const touched = (changeId: string) => ({ kind: 'ratified', changeId, by: [] }) as const
  node.applied([touched(open.changeId), touched(id('d'))])
  await recent.getByText('Raise the daily limit').waitFor()
  await page.getByText('The next one').waitFor()
  await follow(page, 'Nodes')
  node.raft = {
    ...node.raft,
    peers: node.raft.peers.map((peer) => ({ ...peer, matchIndex: logIndex(20) })),
  }
  await page.getByText('100 behind').first().waitFor()
  t.strictSame(complaints, [])
})

await t.test(
  'the map shows who leads, how far away the others are, and who is silent',
  async (t) => {
    const { node, page } = await pageHarness(t, { view: '/nodes' })
    const map = page.getByRole('group', { name: /^Map of the cluster/ })
    t.equal(
      await map.getAttribute('aria-label'),
      'Map of the cluster. node-1 is the leader. No contact between node-1 and node-3.',
    )
    t.same(await map.locator('.link text').allTextContents(), ['3 ms', 'silent 12.0 s'])
    t.match(await map.getByRole('link', { name: /node-3/ }).textContent(), /3 behind/)
    node.raft = { ...node.raft, role: 'follower', leader: 'node-2', peers: [] }
    await page.getByRole('group', { name: /node-2 is the leader/ }).waitFor()
    await map.getByRole('link', { name: /node-2/ }).click()
    await page.getByRole('heading', { name: 'node-2', level: 1 }).waitFor()
  },
)

await t.test('a new leader, or none, is shown', async (t) => {
  const { node, page } = await pageHarness(t)
  node.raft = { ...node.raft, role: 'follower', leader: null, peers: [] }
  node.ready = false
  node.connected = false
  const alarm = page.locator('.overview-alarms').getByText('No majority')
  await alarm.waitFor()
  await follow(page, 'Nodes')
  t.match(await row(page, 'node-2'), /unknown\s+no connection/)
  await page.locator('.connection').getByText('No majority: 1 of 3 nodes in contact').waitFor()
  await picture(page, 'no-leader')
  await follow(page, 'Overview')
  await alarm.waitFor()
  node.raft = { ...node.raft, leader: 'node-3' }
  node.connected = true
  await alarm.waitFor({ state: 'detached' })
  await follow(page, 'Nodes')
  t.match(await row(page, 'node-3'), /leader/)
})

await t.test(
  'forged entries are an alarm until acknowledged; a majority on old disks is named',
  async (t) => {
    const { node, page } = await pageHarness(t)
    const alarms = page.locator('.overview-alarms')
    node.noiseAcknowledged = false
    node.setBack = ['node-2']
    await alarms.getByText('The log has forged entries.').waitFor()
    await alarms.getByText('countersign node replace node-2').waitFor()
    node.noiseAcknowledged = true
    node.setBack = ['node-2', 'node-3']
    await alarms.getByText('A majority was set back to older disks: node-2, node-3.').waitFor()
    t.notMatch(await alarms.textContent(), /forged|node replace/)
  },
)

await t.test('what people wrote stays text, and cannot disguise itself', async (t) => {
  const hostile = '<img src=x onerror="document.title=1"><script>document.title=2</script>\u202e'
  const change: FakeChange = {
    changeId: id('e'),
    state: 'OPEN',
    title: hostile,
    paths: ['/a/<b>x</b>'],
    approvedBy: ['<i>eve</i>'],
    seats: [{ ...requiredApproval, group: '<u>g</u>', candidates: ['"><svg onload=alert(1)>'] }],
  }
  const { page, complaints } = await pageHarness(t, { changes: [change] })
  const title = await page.locator('.changes tbody th a').innerText()
  t.equal(title, hostile.replace('\u202e', '\\u{202e}'))
  t.equal(await page.locator('main :is(img, script, b, i, u, iframe)').count(), 0)
  t.equal(await page.title(), 'example – node-1')
  t.strictSame(complaints, [])
})

await t.test('axe finds nothing, wide and narrow, light and dark', async (t) => {
  const long: FakeChange = {
    changeId: id('f'),
    state: 'APPROVED',
    title: 'W'.repeat(200),
    paths: [`/${'deep/'.repeat(60)}end`, '/short'],
    approvedBy: ['a-person-with-a-very-long-name-that-goes-on-and-on-and-on-and-on', 'bob'],
  }
  for (const [dark, width] of [
    [false, 1280],
    [true, 360],
  ] as const) {
    const { page, complaints } = await pageHarness(t, { changes: [open, long], width, dark })
    for (const [view, name] of [
      ['/', 'Overview'],
      ['/changes', 'Changes'],
      ['/key', 'Your key'],
      ['/verify', 'Verify a receipt'],
      ['/nodes/node-1', 'node-1'],
      ['/nodes/node-2', 'node-2'],
    ] as const) {
      await page.goto(new URL(`/#${view}`, page.url()).href)
      await page.getByRole('heading', { name, level: 1 }).waitFor()
      await page.locator('[aria-busy="true"]').first().waitFor({ state: 'detached' })
      t.strictSame(await faultsOf(page), [], `${view} ${width}`)
      t.equal(await page.evaluate<number>('document.documentElement.scrollWidth'), width, view)
      await picture(page, `${view.replaceAll('/', '-')}-${dark ? 'narrow-dark' : 'wide-light'}`)
    }
    t.strictSame(complaints, [])
  }
})

await t.test('everything is reached by keyboard', async (t) => {
  const second: FakeChange = { changeId: id('b'), state: 'OPEN', title: 'The second' }
  const { page } = await pageHarness(t, { changes: [open, second], view: '/changes' })
  const focused = () => page.evaluate<string>('document.activeElement.textContent')
  await page.getByRole('link', { name: open.title }).focus()
  await page.keyboard.press('ArrowDown')
  t.equal(await focused(), 'The second')
  await page.keyboard.press('ArrowUp')
  t.equal(await focused(), open.title)
  await page.keyboard.press('Enter')
  await page.waitForURL(/#\/changes\/a+$/)
  // The address changes first, and the focus moves when the new view has been drawn.
  await page.locator('main:focus').waitFor()
  t.pass('and goes on there')
})

await t.test('a node that is gone is not mistaken for a quiet one', async (t) => {
  const { status, page } = await pageHarness(t)
  const address = status.url.slice('http://'.length)
  await page.getByText(open.title).waitFor()
  await status.close()
  await page.getByText('node-1 does not answer').waitFor()
  await page.getByText('What you see may be out of date.').waitFor()
  t.ok(await page.getByText(open.title).isVisible(), 'what was known stays')
  await picture(page, 'lost')
  const node = new FakeNode()
  node.changes = [{ changeId: id('9'), state: 'ACTIVE', title: 'While you were away' }]
  const again = await startStatus({ node, listen: address })
  t.teardown(() => again.close())
  await page.getByText('While you were away').waitFor()
  t.equal(await page.getByText('What you see may be out of date.').count(), 0)
})

await t.test('a node that is silent, or cannot be read, says so', async (t) => {
  const { node, page } = await pageHarness(t)
  node.failure = new Error('no')
  await page.getByText(/cannot show its state: .*\(INTERNAL\)/).waitFor()
  node.failure = null
  await page.getByText('cannot show its state').waitFor({ state: 'detached' })
  // The loop of the node goes on, but no answer is ever done: as a node that hangs looks from outside.
  node.read = () => new Promise(() => undefined)
  await page.getByText('node-1 does not answer').waitFor()
  t.pass()
})

await t.test('of ten thousand changes a page is shown at a time', async (t) => {
  const changes = Array.from({ length: 10_000 }, (_, n): FakeChange => {
    const changeId = n.toString(16).padStart(32, '0')
    return { ...open, changeId, title: `Change ${n}` }
  })
  const { node, page } = await pageHarness(t, { changes, view: '/changes' })
  const rows = page.locator('.changes tbody tr')
  await rows.first().waitFor()
  t.equal(await rows.count(), 50)
  const paint = await page.evaluate<number>(
    `new Promise((done) => new PerformanceObserver((seen) => {
      for (const { startTime } of seen.getEntriesByName('first-contentful-paint')) done(startTime)
    }).observe({ type: 'paint', buffered: true }))`,
  )
  const [first = open, ...others] = changes
  node.changes = [{ ...first, state: 'ACTIVE' }, ...others]
  const startedMs = performance.now()
  node.applied([{ kind: 'ratified', changeId: first.changeId, by: [] }])
  await rows.first().getByText('active').waitFor()
  const seenMs = performance.now() - startedMs
  t.comment(
    `first paint after ${paint.toFixed(0)} ms, an update seen after ${seenMs.toFixed(0)} ms`,
  )
  await page.getByRole('link', { name: 'Older' }).click()
  await page.getByText('Change 50', { exact: true }).waitFor()
  t.equal(await rows.count(), 50)
})

await t.test('a list that is older than the first snapshot is loaded again', async (t) => {
  const { node, page } = await pageHarness(t, { changes: [open], view: '/changes' })
  await page.getByText(open.title, { exact: true }).waitFor()
  let resume = (): void => undefined
  const moved = new Promise<void>((resolve) => (resume = resolve))
  await page.route('**/events', (route) => moved.then(() => route.continue()))
  await page.reload()
  await page.getByText(open.title, { exact: true }).waitFor()
  node.changes = [{ ...open, changeId: 'ab'.repeat(16), title: 'In between' }, open]
  node.raft = { ...node.raft, appliedIndex: logIndex(node.raft.appliedIndex + 1) }
  node.applied()
  resume()
  await page.getByText('In between').waitFor()
  t.pass()
})

await t.test('each column that the style sheet names by its title exists', async (t) => {
  const { status, page } = await pageHarness(t)
  const styles = await (await fetch(`${status.url}/page/main.css`)).text()
  const titles = [...styles.matchAll(/\[data-label=["']?([^"'\]]+)/g)].map(([, name = '']) => name)
  t.ok(titles.length > 0)
  const shown = new Set<string | null>()
  for (const [view, table] of [
    ['Overview', 'Waiting changes'],
    ['Nodes', 'Nodes'],
  ] as const) {
    await follow(page, view)
    await page.getByRole('table', { name: table }).waitFor()
    for (const cell of await page.locator('td').all())
      shown.add(await cell.getAttribute('data-label'))
  }
  for (const title of new Set(titles)) t.ok(shown.has(title), title)
})

await t.test('news does not cancel a slow answer, and is asked for after it', async (t) => {
  const { page, complaints, status } = await pageHarness(t)
  // A request of the first visit must not be taken for one of the second.
  await page.goto('about:blank')
  const isList = (url: URL) => url.pathname === '/incidents'
  const held = new EventEmitter<{ request: [Route] }>()
  await page.route(isList, (route) => void held.emit('request', route))
  const first = once(held, 'request') as Promise<[Route]>
  // The first news comes while the list is on its way.
  await page.route('**/events', async (route) => {
    await first
    complaints.length = 0
    await route.continue()
  })
  await page.goto(`${status.url}/#/incidents`)
  await page.locator('[data-connection="live"]').waitFor()
  const [slow] = await first
  const second = page.waitForRequest((request) => isList(new URL(request.url())))
  await Promise.all([second, slow.continue()])
  t.strictSame(complaints, [])
})
