/** What a person signs in the browser is what was shown when the question opened, whatever happens to the change meanwhile. */
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import type { MachineEvent } from '../../src/core/state-machine/index.js'
import { diffVerified, faultsOf, picture } from './browser.js'
import { openKey, plain, signing, type Signing } from './signing-harness.js'

const told = 'alice changed this while you were reading: 25 -> 525600'

interface Reading extends Signing {
  /** What happens in the cluster reaches the page. */
  readonly happens: (applied: { readonly events: readonly MachineEvent[] }) => void
  readonly revise: () => void
}

/** Carol has the change before her, with one approval missing that she can give. */
async function reading(t: Test): Promise<Reading> {
  const pageHarness = await signing(t, () => '/key')
  const { page, harness, node, changeId } = pageHarness
  await openKey(page, plain)
  await page.getByText('This browser signs as carol').waitFor()
  await page.goto(new URL(`/#/changes/${changeId}`, page.url()).href)
  await page.getByRole('heading', { name: 'Raise it' }).waitFor()
  const happens: Reading['happens'] = ({ events }) => {
    node.applied(events)
  }
  const revise = (): void => {
    const set = { '/prod/limit': 525600 }
    happens(harness.revise(changeId, { by: 'alice', title: 'Raise it', set }))
  }
  return { ...pageHarness, happens, revise }
}

const ask = async (page: Page, word: string) => {
  await diffVerified(page)
  await page.getByRole('button', { name: word, exact: true }).click()
  const dialog = page.getByRole('dialog')
  const sign = dialog.getByRole('button', { name: `Sign: ${word.toLowerCase()}` })
  await sign.waitFor()
  return { dialog, sign }
}

for (const word of ['Approve', 'Reject']) {
  await t.test(`${word}: a revision that comes while the question is open`, async (t) => {
    const { page, harness, changeId, revise, complaints } = await reading(t)
    const { dialog, sign } = await ask(page, word)
    await dialog.getByText('/prod/limit: 25').waitFor()
    const code = await dialog.locator('.signed-code').innerText()
    await dialog.getByRole('textbox').fill('Looks right.')
    revise()
    await dialog.getByText(told).waitFor()
    t.equal(await sign.isDisabled(), true)
    t.equal(await dialog.locator('.signed-code').innerText(), code, 'still what was asked about')
    t.equal(await dialog.getByText('/prod/limit: 25').count(), 1)
    t.strictSame(await faultsOf(page), [])
    await picture(page, `revised-${word.toLowerCase()}`)
    await dialog.getByRole('textbox').press('Control+Enter')
    t.equal(harness.change(changeId).decisions.length, 1, 'nothing but the approval of bob')

    await dialog.getByRole('button', { name: 'Review revision 2' }).click()
    await dialog.waitFor({ state: 'detached' })
    await page.locator('.differences > .diff ins', { hasText: '525600' }).waitFor()
    const again = await ask(page, word)
    await again.dialog.getByText('/prod/limit: 525600').waitFor()
    await again.sign.click()
    await page.getByText(/^Signed[,.]/).waitFor()
    t.match(harness.change(changeId).decisions.at(-1), { person: 'carol', revision: 2 })
    t.strictSame(complaints, [])
  })
}

await t.test('a page that has heard nothing asks before it signs', async (t) => {
  const { page, harness, changeId } = await reading(t)
  const { dialog, sign } = await ask(page, 'Approve')
  harness.revise(changeId, { by: 'alice', title: 'Raise it', set: { '/prod/limit': 525600 } })
  await sign.click()
  await dialog.getByText(told).waitFor()
  t.equal(harness.change(changeId).decisions.length, 1, 'nothing was signed')
})

await t.test('without a question: the page keeps what is being read, and says so', async (t) => {
  const { page, revise } = await reading(t)
  const content = page.locator('.differences > .diff')
  t.match(await content.innerText(), /25/)
  revise()
  await page.getByRole('alert').getByText(told).waitFor()
  t.notMatch(await content.innerText(), /525600/)
  t.equal(await page.getByRole('button', { name: 'Approve', exact: true }).count(), 0)
  await picture(page, 'revised-page')
  await page.getByRole('button', { name: 'Review revision 2' }).click()
  await page.locator('.differences > .diff ins', { hasText: '525600' }).waitFor()
  t.equal(await page.getByText(told).count(), 0)
  await page.getByRole('button', { name: 'Approve', exact: true }).waitFor()
})

await t.test('an approver sees what differs from what she approved', async (t) => {
  const { page, harness, changeId, happens, revise } = await reading(t)
  happens(harness.revise(changeId, { by: 'alice', title: 'Raise it', set: { '/prod/limit': 60 } }))
  happens(harness.approve('carol', changeId))
  revise()
  await page.reload()
  const since = page.locator('details.since[open]')
  await since.getByText('Changed since revision 2, which you approved').waitFor()
  t.same(
    (await since.locator('del, ins').allInnerTexts()).map((text) => text.trim()),
    ['60', '525600'],
  )
  t.strictSame(await faultsOf(page), [])
  await picture(page, 'since-approval')
})

await t.test('a page that was cut off tells what it has missed', async (t) => {
  const { page, changeId, revise } = await reading(t)
  const { dialog, sign } = await ask(page, 'Approve')
  await page.context().setOffline(true)
  await sign.click()
  await dialog.getByText('Nothing was signed. This node does not answer.').waitFor()
  const missed = page.waitForEvent('requestfailed', (request) => request.url().includes(changeId))
  revise()
  await missed
  await page.context().setOffline(false)
  await dialog.getByText(told).waitFor()
  t.equal(await sign.isDisabled(), true)
})
