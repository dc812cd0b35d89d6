/** The overview, the search and the notice of a rollback, in a real browser and of a real state machine. */
import type { Page } from 'playwright-core'
import t from 'tap'
import type { ChangeSearch, FoundChanges } from '../../src/domain/queries/changes/search.js'
import { changesSearchedMax } from '../../src/server/api/status-port/limits.js'
import { json, signerOf, StateMachineHarness } from '../support/state-machine/harness.js'
import { stagedHarness, startRollout } from '../support/state-machine/staged-changes.js'
import { looksRight, shows } from './lists.js'
import { busyHarness } from './many-changes.js'
import { openKey, plain, pageHarnessOf } from './signing-harness.js'

const titlesIn = (page: Page, name: string): Promise<string[]> =>
  page.getByRole('table', { name, exact: true }).locator('tbody th a').allInnerTexts()

await t.test('the overview begins with what waits for me, the most urgent first', async (t) => {
  const { harness, propose, fieldsOf } = busyHarness()
  const second = signerOf('the second of carol')
  const key = { [`/sys/keys/${second.keyId}`]: json(harness.newKey('carol', second)) }
  propose(fieldsOf('alice', 'Add a key for carol', key), ['bob', 'dave'])
  const { page, node, complaints } = await pageHarnessOf(t, harness, '/key')
  await openKey(page, plain)
  await page.getByText('This browser signs as carol').waitFor()
  await page.getByRole('link', { name: 'Overview' }).click()
  const own = ['Rotate the search index', 'Stop the payout job', 'Raise the payments pool to 40']
  await shows(page, 'Waiting for you', own)
  t.match(
    await page.getByRole('table', { name: 'Waiting for you' }).innerText(),
    /Approve[^]*expires in \d+ min[^]*Ratify\s+bob\s+you\s+leads\s+rolls back in 2\d h[^]*expires in 2 d/,
  )
  t.equal(await page.locator('.overview-urgent').count(), 1, 'amber only for what ends soon')
  await page.getByText(`Your new key ${second.keyId.slice(0, 8)} cannot sign yet.`).waitFor()
  t.strictSame(await titlesIn(page, 'Waiting for others'), ['הגדלת המטמון של הקטלוג'])
  await page.getByRole('table', { name: 'Recently decided' }).waitFor()
  t.strictSame((await titlesIn(page, 'Recently decided')).slice(0, 3), [
    'Add a key for carol',
    'Move the sessions to Zürich',
    'Lower the checkout timeout to 200 ms',
  ])
  t.notMatch(await page.locator('main').innerText(), /Term|State hash|Feature level/)
  await looksRight(t, page, 'overview')

  const { changeId } = fieldsOf('bob', 'Raise the payments pool to 40', {})
  node.applied(harness.approve('erin', changeId).events)
  await shows(page, 'Waiting for you', own.slice(0, 2))
  const recent = page.getByRole('table', { name: 'Recently decided' })
  await recent.locator('tbody tr').first().getByText('Raise the payments pool').waitFor()
  t.strictSame(complaints, [])
})

await t.test('a rollback is announced with its cause, and leads to its incident', async (t) => {
  const { harness, undone } = busyHarness()
  const { page, complaints } = await pageHarnessOf(t, harness, '/')
  const notice = page.getByRole('list', { name: 'Rollbacks' })
  t.match(
    await notice.innerText(),
    /^Rolled back (\d+ \w+( \d+)?, )?\d\d:\d\d because of checkout-errors: Lower the checkout timeout/,
  )
  await notice.getByRole('link', { name: 'Open the incident' }).click()
  await page.getByRole('heading', { name: 'What happened' }).waitFor()
  await page.getByRole('link', { name: 'Open change' }).click()
  await notice.getByText('because of checkout-errors').waitFor()
  await page.goto(new URL(`/#/incidents/${undone.slice(0, 8)}`, page.url()).href)
  await page.reload()
  await page.getByRole('heading', { name: 'Lower the checkout timeout', level: 1 }).waitFor()
  await page.goto(new URL('/#/incidents/0000', page.url()).href)
  await page.getByText('No incident has an id that begins with 0000.').waitFor()
  t.strictSame(complaints, [])
})

await t.test('Ctrl-K finds by title, path, person, id and day, by keyboard alone', async (t) => {
  const { harness, old } = busyHarness()
  const { page } = await pageHarnessOf(t, harness, '/incidents')
  const field = page.getByRole('combobox', { name: 'Search' })
  const first = (name: string | RegExp) =>
    page.getByRole('option', { name, selected: true }).waitFor()
  await page.getByRole('link', { name: 'Audit' }).focus()
  await page.keyboard.press('Control+k')
  await first(/Rotate|הגדלת/)
  const opened = new Date(harness.change(old).openedAt)
  const day = `${opened.getDate()} ${opened.toLocaleString('en', { month: 'short' })}`
  for (const [text, name] of [
    ['zurich', 'Move the sessions'],
    ['routing/eu', 'Spread traffic'],
    ['“Stop the payout job”', 'Stop the payout job'],
    ['v7', 'Rotate the search index'],
    ['carol partners', 'Turn off rate limits'],
    [`author:erin ${day}`, 'Move the sessions'],
    ['/prod/payouts', /^\/prod\/payouts\/enabled/],
    ['node-2', 'node-2'],
    ['checkout', 'Lower the checkout timeout'],
  ] as const) {
    await field.fill(text)
    await first(name)
  }
  await page.getByText('2 changes found.').waitFor()
  await page.getByRole('option', { name: /^\/prod\/checkout/ }).waitFor()
  await looksRight(t, page, 'find')
  await page.keyboard.press('ArrowDown')
  await first('Set the checkout timeout')
  await page.keyboard.press('Escape')
  await field.waitFor({ state: 'detached' })
  t.equal(await page.evaluate('document.activeElement.textContent'), 'Audit', 'the focus is back')

  // Enter does not wait for the answer, and must not take what was shown before.
  await page.keyboard.press('/')
  await field.fill(old.slice(0, 8))
  await page.keyboard.press('Enter')
  await page.waitForURL(`**/#/changes/${old}`)
  await page.keyboard.press('Control+k')
  await field.fill('nothing like it')
  await page.getByText('No change matches.').waitFor()
  await page.keyboard.press('Enter')
  await page.waitForURL('**/#/changes?q=nothing+like+it')
  const search = page.getByRole('searchbox', { name: 'Search changes' })
  t.equal(await search.inputValue(), 'nothing like it')
})

await t.test('the shortcut works before the closed search has reported that', async (t) => {
  const { page } = await pageHarnessOf(t, busyHarness().harness, '/incidents')
  await page.getByRole('button', { name: 'Search' }).click()
  const field = page.getByRole('combobox', { name: 'Search' })
  await field.fill('earlier')
  await page.evaluate(`new Promise((resolve) => {
    const dialog = document.querySelector('dialog')
    dialog.addEventListener('close', () => resolve())
    dialog.close()
    dispatchEvent(new KeyboardEvent('keydown', { key: '/' }))
  })`)
  t.equal(await page.locator('dialog[open]').count(), 1)
  t.equal(await field.inputValue(), '')
})

await t.test('filters stand in the address', async (t) => {
  const { page } = await pageHarnessOf(t, busyHarness().harness, '/changes?author=alice')
  const lower = 'Lower the checkout timeout to 200 ms'
  const set = 'Set the checkout timeout'
  await shows(page, 'Changes', [lower, 'Stop the payout job', set])
  await page.getByRole('searchbox').pressSequentially('checkout')
  await shows(page, 'Changes', [lower, set])
  await page.getByRole('link', { name: 'Active', exact: true }).click()
  await shows(page, 'Changes', [set])
  t.equal(new URL(page.url()).hash, '#/changes?show=Active&q=checkout&author=alice')
  await page.reload()
  await shows(page, 'Changes', [set])
  t.equal(await page.getByRole('searchbox').inputValue(), 'checkout')
  await page.goBack()
  await shows(page, 'Changes', [lower, set])
  await page.getByRole('searchbox').fill('')
  await page.waitForURL('**/#/changes?author=alice')
  await shows(page, 'Changes', [lower, 'Stop the payout job', set])
  await page.getByRole('link', { name: 'Remove the filter by alice' }).click()
  await page.getByText('Spread traffic').waitFor()
  await looksRight(t, page, 'changes')
})

await t.test('a search goes on in steps until it has found an old change', async (t) => {
  const limits = { openChanges: 1000, openChangesPerPerson: 1000, revisionsPerChange: 2 }
  const harness = new StateMachineHarness({ genesis: { limits } })
  const ids = Array.from({ length: 350 }, (_, n) => {
    return harness.propose({ by: 'alice', title: `Change ${n}` }).changeId
  })
  for (const n of [0, 200]) harness.reject('carol', ids[n] ?? '')
  const { page, node } = await pageHarnessOf(t, harness, '/')
  // Each change counts as many, so that one request looks through a hundred of them.
  const { reads, logTime } = harness.machine
  const search = (query: ChangeSearch): FoundChanges => {
    const found = reads.search(query)
    return { ...found, searched: (found.searched * changesSearchedMax) / 100 }
  }
  node.machine = { logTime, reads: { ...reads, search } }
  await page.getByRole('link', { name: 'Show 347 more' }).click()
  await page.getByRole('link', { name: '150 more are less urgent' }).click()
  const cursors: string[] = []
  page.on('request', (request) =>
    cursors.push(...new URL(request.url()).searchParams.getAll('cursor')),
  )
  await page.getByRole('searchbox').fill('carol')
  await shows(page, 'Changes', ['Change 200', 'Change 0'])
  t.ok(cursors.length > 1)
})

await t.test('a paused rollout waits for a person who can resume it', async (t) => {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'leads' }] } as const
  const harness = stagedHarness(16, { bake: { for: '15m' }, rollback })
  harness.steer('pause', 'alice', startRollout(harness))
  const { page } = await pageHarnessOf(t, harness, '/key')
  await openKey(page, plain)
  await page.getByText('This browser signs as carol').waitFor()
  await page.getByRole('link', { name: 'Overview' }).click()
  t.match(await page.getByRole('table', { name: 'Rollouts waiting for you' }).innerText(), 'Resume')
})
