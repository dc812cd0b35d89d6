/** What an approver sees without scrolling, on a phone and on a laptop. */
import type { Locator, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { diffVerified, faultsOf, picture } from './browser.js'
import { ReviewHarness } from './review-harness.js'
import { openKey, pageHarnessOf, plain } from './signing-harness.js'

const screens = [
  { width: 390, height: 844 },
  { width: 1280, height: 800 },
] as const

async function reviewing(t: Test, propose: (harness: ReviewHarness) => string): Promise<Page> {
  const { page, harness } = await pageHarnessOf(t, new ReviewHarness(), '/key')
  await openKey(page, plain)
  await page.getByText('This browser signs as carol').waitFor()
  await page.goto(new URL(`/#/changes/${propose(harness)}`, page.url()).href)
  await approveButton(page).waitFor()
  await diffVerified(page)
  await page.evaluate('document.fonts.ready.then(() => undefined)')
  return page
}

const approveButton = (page: Page) => page.getByRole('button', { name: 'Approve', exact: true })

/** Reports whether the whole element is on the screen, and not under the bar with the buttons. */
async function isInSight(element: Locator): Promise<boolean> {
  const page = element.page()
  const { y, height } = (await element.boundingBox())!
  const bar = (await page.locator('.decide').boundingBox())!
  return y >= 0 && y + height <= (bar.x === 0 ? bar.y : page.viewportSize()!.height)
}

/** `startsBy` has the lowest start of the difference on each screen, in pixels. */
const reviews = [
  { name: 'small', folder: '/prod/payments', finding: /times less/, startsBy: [380, 300] },
  { name: 'large', folder: '/prod', finding: /tls_verify/, startsBy: [590, 440] },
  { name: 'discussed', folder: '/prod/payments', finding: /tls\.verify/, startsBy: [600, 420] },
  { name: 'wordy', folder: '/prod/payments', finding: /verify/, startsBy: [640, 440] },
] as const

for (const { name, folder, finding, startsBy } of reviews) {
  await t.test(`a ${name} change: environment, difference, finding and button`, async (t) => {
    const page = await reviewing(t, (harness) => harness[name]())
    for (const [at, screen] of screens.entries()) {
      await page.setViewportSize(screen)
      const { y } = (await page.locator('.diff:visible').first().boundingBox())!
      t.ok(y <= startsBy[at]!, `the difference starts at ${y} px of ${screen.height}`)
      t.ok(await isInSight(page.locator('.byline').getByText(folder, { exact: true })))
      t.ok(await isInSight(page.locator('.change li', { hasText: finding }).first()))
      t.ok(await isInSight(page.locator('.diff :is(ins, del):visible').first()))
      const button = (await approveButton(page).boundingBox())!
      t.ok(button.y + button.height <= screen.height)
      t.equal(await page.evaluate<number>('document.documentElement.scrollWidth'), screen.width)
    }
    t.notMatch(await page.getByRole('main').innerText(), /learned model|no schema|no metric/)
  })
}

await t.test('the button stays in sight if the approvals are higher than the screen', async (t) => {
  const page = await reviewing(t, (harness) => harness.large())
  await page.setViewportSize({ width: 1280, height: 420 })
  t.ok(await isInSight(approveButton(page)))
})

await t.test('a finding far down is one click away, and so is a long reason', async (t) => {
  const page = await reviewing(t, (harness) => harness.wordy())
  await page.setViewportSize(screens[0])
  const finding = page.locator('.differences li', { hasText: /verify/ }).first()
  t.notOk(await isInSight(finding))
  await page
    .locator('.concerns')
    .getByRole('button', { name: /verify/ })
    .first()
    .click()
  t.ok(await isInSight(finding))
  await page.getByRole('button', { name: 'Show the whole reason' }).click()
  await page.getByText('Step 30 of the migration').waitFor()
})

await t.test('what is signed below the difference is in the dialog too', async (t) => {
  const page = await reviewing(t, (harness) => harness.wordy())
  for (const screen of screens) {
    await page.setViewportSize(screen)
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme })
      await picture(page, `first-screen-${screen.width}-${colorScheme}`)
      t.same(await faultsOf(page), [])
    }
  }
  await approveButton(page).click()
  const dialog = page.getByRole('dialog')
  await dialog.waitFor()
  t.match(
    await dialog.innerText(),
    /Step 30[^]*asked by alice[^]*Activation\s+manual[^]*Not before/,
  )
  t.same(await faultsOf(page), [])
})
