/** In a real browser: an approver asks, the author answers and revises, and a change names its ticket. */
import type { Page } from 'playwright-core'
import t from 'tap'
import { features, type ProposeBody, type Rule } from '../../src/core/approval/index.js'
import { openComment, openRevision } from '../../src/client/api/in-browser.js'
import { StateMachineHarness } from '../support/state-machine/harness.js'
import { stages, undoable } from '../support/state-machine/required-rollouts.js'
import { visit } from './browser.js'
import { looksRight } from './lists.js'
import { oncall, openKey, pageHarnessOf, plain } from './signing-harness.js'

const path = '/prod/pay/timeout_ms'
const ticket = 'https://tickets.example/browse/PAY-42'

function cluster(featureLevel: number, prod: Partial<Rule> = {}): StateMachineHarness {
  const humans = ['alice', 'bob', 'carol', 'dave']
  // The browser signs by its own clock.
  return new StateMachineHarness({ humans, prod, genesis: { createdAt: Date.now(), featureLevel } })
}

const go = (page: Page, view: string) => page.goto(new URL(`/#${view}`, page.url()).href)

async function signIn(page: Page, key: string, view: string): Promise<void> {
  await openKey(page, key)
  await page.getByText('This browser signs as').waitFor()
  await go(page, view)
}

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()

function bodyOf(harness: StateMachineHarness, changeId: string): ProposeBody {
  return openRevision(harness.change(changeId), { clusterId: harness.clusterId }).body
}

await t.test('a question, its answer, a revision, and the approval', async (t) => {
  const harness = cluster(features.comments, {
    ...undoable,
    bake: { for: '15m', overlap: 'allow' },
  })
  harness.carry({ by: 'alice', set: { [path]: 1500 } }, ['bob', 'carol'])
  const { changeId } = harness.propose({
    by: 'dave',
    title: 'Wait longer for the bank',
    ticket,
    stages,
    open: '2h',
    set: { [path]: 2500, '/prod/pay/route': { note: 'a -> b' } },
  })
  harness.approve('bob', changeId)
  const { page: carol, status, complaints } = await pageHarnessOf(t, harness, '/key')
  const { page: dave } = await visit(t, `${status.url}/#/key`)
  await signIn(dave, oncall, '/')
  await signIn(carol, plain, `/changes/${changeId}`)

  const link = carol.locator('.byline').getByRole('link', { name: /PAY-42/ })
  t.equal(await link.getAttribute('href'), ticket)
  t.equal(await link.getAttribute('rel'), 'noopener noreferrer')
  t.equal(await link.locator('strong').innerText(), 'tickets.example')
  const beside = (page: Page) => page.locator(`.differences > [data-path="${path}"]`)
  await click(carol, `Comment on ${path}`)
  t.equal(await carol.getByRole('link', { name: 'Revise' }).count(), 0, 'only authors revise')
  const question = 'Why <b>2500</b>? The gateway gives up at 2000.'
  await beside(carol).getByRole('textbox').fill(question)
  await looksRight(t, carol, 'asking')
  await beside(carol).getByRole('button', { name: 'Sign and send' }).click()
  await beside(carol).getByText('unanswered').waitFor()
  t.equal(await beside(carol).getByText(question).count(), 1)
  t.equal(await carol.locator('.said').getByText(question).count(), 1)
  t.same(harness.change(changeId).explanation.floor.by, ['bob'], 'it decides nothing')

  const row = dave.getByRole('table', { name: 'Waiting for you' }).locator('tbody tr')
  await row.getByText('question from carol').waitFor()
  t.match(await row.innerText(), /"a -> b".*timeout_ms 1500\s→\s2500.*Answer/s)
  await looksRight(t, dave, 'waits-for-answer')
  await row.getByRole('link').click()
  await click(dave, 'Comment')
  await dave.keyboard.type('You are right.')
  await looksRight(t, dave, 'answering')
  await dave.keyboard.press('Control+Enter')
  await carol.locator('.said').getByText('You are right.').waitFor()
  t.equal(await carol.getByText('unanswered').count(), 0)

  await carol.getByLabel('Ask or answer').fill('Thanks.')
  await dave.getByRole('link', { name: 'Revise' }).click()
  await dave.getByRole('group', { name: path }).getByLabel('New value').fill('1900')
  t.equal(await dave.getByLabel('Ticket').inputValue(), ticket)
  await click(dave, 'Preview')
  await dave.getByText('The approval of bob will no longer count.').waitFor()
  const since = dave.locator('section', { hasText: 'Changed since revision 1' })
  t.same(await since.locator('del, ins').allInnerTexts(), ['2500', '1900'])
  await looksRight(t, dave, 'revising')
  await click(dave, 'Sign revision 2')
  await dave.waitForURL(/#\/changes\//)
  t.has(bodyOf(harness, changeId), { revision: 2, ticket, stages, open: '2h' })

  await click(carol, 'Sign and send')
  await carol.getByText('Revision 2 arrived while you were writing').waitFor()
  await click(carol, 'Review revision 2')
  await beside(carol).getByText('revision 1').waitFor()
  await click(carol, 'Sign and send')
  await carol.locator('.said').getByText('Thanks.').waitFor()
  t.same(
    harness.change(changeId).comments?.map((one) => [one.revision, one.path, openComment(one)]),
    [
      [1, path, question],
      [1, undefined, 'You are right.'],
      [2, undefined, 'Thanks.'],
    ],
  )
  await click(carol, 'Approve')
  await carol
    .getByRole('dialog')
    .getByRole('link', { name: /tickets\.example/ })
    .waitFor()
  await looksRight(t, carol, 'ticket-in-dialog')
  await click(carol, 'Sign: approve')
  await carol.getByText(/^Signed[,.]/).waitFor()
  t.same(harness.change(changeId).explanation.floor.by, ['carol'])

  await carol.getByLabel('Ask or answer').fill('x'.repeat(4100))
  await carol.getByText('The comment is 4 bytes too long.').waitFor()
  t.equal(await carol.getByRole('button', { name: 'Sign and send' }).isDisabled(), true)
  // A read of the change is aborted when the next comment arrives.
  t.strictSame(
    complaints.filter((text) => !text.startsWith('failed: ')),
    [],
  )
})

await t.test('a comment whose answer is lost is not written twice', async (t) => {
  const harness = cluster(features.comments)
  const { changeId } = harness.propose({ by: 'dave', set: { [path]: 1 } })
  const { page } = await pageHarnessOf(t, harness, '/key')
  await signIn(page, plain, `/changes/${changeId}`)
  await page.route('**/messages', async (route) => {
    await route.fetch()
    await route.abort()
  })
  await page.getByLabel('Ask or answer').fill('Why?')
  await click(page, 'Sign and send')
  await page.getByText('It may have been signed').waitFor()
  await page.unroute('**/messages')
  await page.getByText('Your comment is recorded.').waitFor()
  t.equal(harness.change(changeId).comments?.length, 1)
})

await t.test('no form keeps waiting for a node that lost contact while it sent', async (t) => {
  const by = [{ count: 1, group: 'operators' }]
  const harness = cluster(features.comments, {
    rollback: { plan: 'inverse', by },
    bake: { for: '1h' },
  })
  const { changeId } = harness.carry({ by: 'alice', set: { [path]: 1 } }, ['bob', 'carol'])
  const forms = [
    [`/changes/${changeId}`, { 'Ask or answer': 'Why?' }, ['Sign and send']],
    [`/rollback?change=${changeId}`, {}, ['Sign and roll back']],
    ['/propose?path=/prod/b', { 'New value': '2', Title: 'B' }, ['Preview', 'Sign and propose']],
  ] as const
  for (const [view, fields, buttons] of forms) {
    const { page, status } = await pageHarnessOf(t, harness, '/key')
    await signIn(page, plain, view)
    await page.route('**/messages', () => undefined)
    for (const [label, text] of Object.entries(fields)) await page.getByLabel(label).fill(text)
    const sent = page.waitForRequest('**/messages')
    for (const button of buttons) await click(page, button)
    await sent
    await status.close()
    await page.getByText('It may have been signed').waitFor()
    t.equal(await page.getByText('Signing …').count(), 0, view)
  }
})

await t.test('the form asks for the ticket that a rule requires', async (t) => {
  const harness = cluster(features.tickets, { ticket: ['https://tickets.example/'] })
  const { page } = await pageHarnessOf(t, harness, '/key')
  await signIn(page, plain, `/propose?path=${path}`)
  await page.getByText('requires a ticket whose URL begins with').waitFor()
  await page.getByLabel('New value').fill('5')
  await page.getByLabel('Title').fill('Five')
  const field = page.getByLabel('Ticket', { exact: true })
  await field.fill('javascript:alert(1)')
  await click(page, 'Preview')
  await page.getByRole('alert').getByText('It must use HTTPS').waitFor()
  await field.fill('https://tickets.example.org/1')
  await click(page, 'Preview')
  await page.getByTitle('TICKET_REQUIRED').waitFor()
  await field.fill(ticket)
  await click(page, 'Preview')
  await page.getByRole('link', { name: /PAY-42/ }).waitFor()
  await click(page, 'Sign and propose')
  await page.waitForURL(/#\/changes\//)
  t.equal(bodyOf(harness, page.url().slice(-32)).ticket, ticket)
})

await t.test('below the level of comments: a rejection, and revisions that cross', async (t) => {
  const harness = cluster(features.comments - 1)
  const { changeId } = harness.propose({ by: 'dave', title: 'One', set: { [path]: 1 } })
  harness.reject('bob', changeId)
  const { page } = await pageHarnessOf(t, harness, '/key')
  await signIn(page, oncall, '/')
  const row = page.getByRole('table', { name: 'Waiting for you' }).locator('tbody tr')
  t.match(await row.innerText(), /has a rejection.*Answer.*rejected: bob/s)
  await row.getByRole('link').click()
  await page.getByRole('link', { name: 'Revise' }).click()
  await click(page, 'Preview')
  await page.getByText('You have changed nothing.').waitFor()
  harness.revise(changeId, { by: 'dave', title: 'Two', set: { [path]: 2 } })
  await click(page, 'Preview')
  await page.getByText('dave proposed revision 2 while you were editing.').waitFor()
  harness.withdraw('dave', changeId)
  await page.reload()
  await page.getByText('This change is withdrawn. Only an open change can be revised.').waitFor()
})

await t.test("a sponsor revises an agent's change", async (t) => {
  const harness = cluster(features.comments)
  const provenance = { model: 'm-1', promptDigest: 'none', tool: 'bot' }
  const { changeId } = harness.propose({
    by: 'agent',
    sponsor: 'dave',
    provenance,
    set: { [path]: 1 },
  })
  const { page } = await pageHarnessOf(t, harness, '/key')
  await signIn(page, oncall, `/propose?revise=${changeId}`)
  await page.getByLabel('New value').fill('2')
  await click(page, 'Preview')
  await click(page, 'Sign revision 2')
  await page.waitForURL(/#\/changes\//)
  const body = bodyOf(harness, changeId)
  t.same([body.person, body.sponsor, body.provenance], ['dave', undefined, provenance])
})
