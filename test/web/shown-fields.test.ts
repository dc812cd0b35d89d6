/** In a real browser: each field that has an effect is part of what its signer is shown. */
import type { Page } from 'playwright-core'
import t from 'tap'
import type { ProposeBody } from '../../src/core/approval/index.js'
import { head } from '../../src/core/approval/bodies/propose.js'
import { object } from '../../src/core/approval/forms/shape.js'
import { shortCode } from '../../src/core/signing/index.js'
import { unseen } from '../support/field-edits.js'
import {
  decisionHarness,
  notShown,
  withRollbacks,
  type Sent,
} from '../domain/review/decision-harness.js'
import {
  proposalEdits,
  viewOf,
  withoutFingerprint,
  harness as proposals,
} from '../domain/review/proposal-edits.js'
import {
  json,
  keyOf,
  minute,
  signerOf,
  type StateMachineHarness,
} from '../support/state-machine/harness.js'
import { diffVerified, faultsOf, picture } from './browser.js'
import { keyActive, openKey, plain, pageHarnessOf } from './signing-harness.js'

const go = (page: Page, view: string) => page.goto(new URL(`/#${view}`, page.url()).href)

async function asCarol<W extends StateMachineHarness>(
  test: Parameters<typeof pageHarnessOf>[0],
  harness: W,
) {
  const pageHarness = await pageHarnessOf(test, harness, '/key')
  // The browser signs by its own clock.
  await pageHarness.page.clock.setFixedTime(harness.machine.logTime)
  await openKey(pageHarness.page, plain)
  await keyActive(pageHarness.page)
  return pageHarness
}

/** As the page writes it, in the time zone of this machine: `6 Jan 2026, 00:02:00`. */
function momentText(ms: number): string {
  const [, month, day, year, time] = new Date(ms).toString().split(' ')
  return `${Number(day)} ${month!} ${year!}, ${time!}`
}

const lastSent = (harness: StateMachineHarness): Sent =>
  harness.log.findLast((entry) => entry?.kind === 'submit') as Sent

await t.test('a proposal', async (t) => {
  const { page, node } = await pageHarnessOf(t, proposals, '/key')
  await page.clock.setFixedTime(proposals.now)
  const { reads, logTime } = proposals.machine
  const read = async (body: ProposeBody): Promise<string> => {
    const view = viewOf(body)
    await go(page, '/key')
    await page.locator('article.change').waitFor({ state: 'detached' })
    node.machine = { logTime, reads: { ...reads, change: () => view } }
    await go(page, `/changes/${body.changeId}`)
    const article = page.locator('article.change', { hasText: shortCode(view.contentDigest) })
    await article.waitFor()
    await diffVerified(page)
    // The header has the start of the id, and the address all of it.
    return withoutFingerprint(`${page.url()} ${await article.innerText()}`, body)
  }
  // One edit of each kind for each field: the terminal's test tries more.
  const edits = new Map(proposalEdits(1).map((edit) => [`${edit.field} ${edit.how}`, edit]))
  t.same(await unseen([...edits.values()], read), [])
})

await t.test('every decision', async (t) => {
  const { harness, changes } = decisionHarness()
  const { page } = await asCarol(t, harness)
  const dialog = page.getByRole('dialog')
  for (const [word, changeId] of changes) {
    await go(page, `/changes/${changeId}`)
    const article = page.locator('article.change', {
      hasText: shortCode(harness.change(changeId).contentDigest),
    })
    await article
      .locator('.decide')
      .getByRole('button', { name: word === 'rollback' ? 'Roll back' : word })
      .click()
    await dialog.getByRole('textbox').fill('As we agreed')
    const sheet = `${await article.innerText()} ${await dialog.getByRole('textbox').inputValue()}`
    await dialog.getByRole('button', { name: /^Sign: / }).click()
    await page.getByText(/^Signed/).waitFor()
    t.same(notShown(sheet, lastSent(harness), { harness, timeText: momentText }), [], word)
  }
})

await t.test('a rollback shows what signing sets', async (t) => {
  const { harness } = decisionHarness()
  const { inverse, planned } = withRollbacks(harness)
  const long = 'A text that is too long for a line of the list'
  const rollback = {
    plan: 'ops',
    ops: [{ action: 'put', path: '/prod/text', value: long }],
  } as const
  const wordy = harness.carry({ by: 'alice', set: { '/prod/text': 'short' }, rollback }, [
    'bob',
    'dave',
  ]).changeId
  const { page } = await asCarol(t, harness)
  const dialog = page.getByRole('dialog')
  const ask = async (changeId: string): Promise<void> => {
    await go(page, `/changes/${changeId}`)
    const article = page.locator('article.change', {
      hasText: shortCode(harness.change(changeId).contentDigest),
    })
    await article.waitFor()
    await diffVerified(page)
    await article.getByRole('button', { name: 'Roll back', exact: true }).click()
    await dialog.getByText('The rollback sets:').waitFor()
  }
  const sign = async (): Promise<void> => {
    await dialog.getByRole('button', { name: 'Sign: roll back' }).click()
    await page.getByText(/^Signed/).waitFor()
  }
  await ask(inverse)
  await picture(page, 'rollback-dialog')
  t.same(await dialog.getByRole('listitem').allInnerTexts(), [
    '/prod/added: deleted',
    '/prod/gone: "here"',
    '/prod/pool: 2 -> 20',
  ])
  t.same(await faultsOf(page), [])
  await sign()
  t.same(
    ['/prod/added', '/prod/gone', '/prod/pool'].map((path) => harness.value(path)),
    [undefined, 'here', 20],
  )

  await ask(planned)
  t.same(await dialog.getByRole('listitem').allInnerTexts(), ['/prod/limit: 2 -> 7'])
  await sign()
  t.equal(harness.value('/prod/limit'), 7)

  await ask(wordy)
  t.match(await dialog.locator('ins').innerText(), long, 'a long value is shown whole')
})

await t.test(
  'a proposed rollback names its target, and its author the key, cluster and expiry',
  async (t) => {
    const { harness } = decisionHarness()
    const { inverse } = withRollbacks(harness)
    const { page } = await asCarol(t, harness)
    await go(page, `/rollback?change=${inverse}&propose=1`)
    await page.getByRole('button', { name: 'Preview' }).click()
    await page.getByRole('link', { name: inverse }).waitFor()
    const sheet = await page.getByRole('main').innerText()
    await page.getByRole('button', { name: 'Sign and propose' }).click()
    await page.locator('article.change').getByRole('link', { name: inverse }).waitFor()
    const form = object<Pick<ProposeBody, keyof typeof head>>(head)
    t.same(notShown(sheet, lastSent(harness), { harness, timeText: momentText, form }), [])
  },
)

await t.test(
  'only an author is offered to withdraw, and nobody the loss of their own key',
  async (t) => {
    const { harness } = decisionHarness()
    const revoked = {
      [`/sys/keys/${signerOf('carol').keyId}`]: json(keyOf('carol', { status: 'revoked' })),
    }
    const offers = [
      [harness.propose({ by: 'carol', set: { '/prod/x': 1 } }), 1],
      [harness.propose({ by: 'alice', set: { '/prod/y': 1 } }), 0],
      [harness.propose({ by: 'alice', set: revoked }), 0],
    ] as const
    harness.tick(minute)
    const { page } = await asCarol(t, harness)
    for (const [{ changeId, contentDigest }, count] of offers) {
      await go(page, `/changes/${changeId}`)
      const article = page.locator('article.change', { hasText: shortCode(contentDigest) })
      await article.getByRole('region', { name: 'Sign as carol' }).waitFor()
      t.equal(await article.getByRole('button', { name: 'Withdraw' }).count(), count)
    }
  },
)

await t.test('the dialog of an approval has the values of the rollback plan', async (t) => {
  const { harness } = decisionHarness()
  const ops = [{ action: 'put', path: '/prod/text', value: 'planned' }] as const
  const rollback = { plan: 'ops', ops } as const
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/text': 'new' }, rollback })
  const { page } = await asCarol(t, harness)
  await go(page, `/changes/${changeId}`)
  await page.getByRole('button', { name: 'Approve', exact: true }).click()
  t.match(await page.getByRole('dialog').innerText(), /A rollback would write:[^]*"planned"/)
})
