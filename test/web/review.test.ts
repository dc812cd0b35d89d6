/** A change is reviewed in the browser as a pull request is. */
import type { Locator, Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { shortCode } from '../../src/core/signing/index.js'
import { activeEmergency, harnessOf } from '../support/state-machine/emergencies.js'
import { startRollout, stagedHarness } from '../support/state-machine/staged-changes.js'
import { hour, second, signerOf } from '../support/state-machine/harness.js'
import { diffVerified, faultsOf, picture } from './browser.js'
import { looksRight } from './lists.js'
import { ReviewHarness } from './review-harness.js'
import { keyActive, openKey, plain, pageHarnessOf } from './signing-harness.js'

/** With the key of carol. */
async function reviewing(t: Test) {
  const pageHarness = await pageHarnessOf(t, new ReviewHarness(), '/key')
  const { page } = pageHarness
  await openKey(page, plain)
  await keyActive(page)
  const visit = async (id: string, heading: string): Promise<void> => {
    await page.goto(new URL(`/#/changes/${id}`, page.url()).href)
    await page.getByRole('heading', { name: heading, level: 1 }).waitFor()
    if (id.length === 32) await diffVerified(page)
  }
  return { ...pageHarness, visit }
}

const at = (page: Page, path: string) => page.locator(`.differences [data-path="${path}"]`)
const button = (within: Page | Locator, name: string) =>
  within.getByRole('button', { name, exact: true })

await t.test('all that there is to know about a change', async (t) => {
  const { page, harness, visit, complaints } = await reviewing(t)
  await visit(harness.discussed(), 'Give the payment provider more time')
  t.match(
    await page.locator('.byline').innerText(),
    /open[^]*agent proposed this[^]*Expires in 2 d unless it is approved/,
  )
  t.match(
    await page.locator('.change').innerText(),
    /🐢[^]*Author\s+agent, asked by alice, written by example-model-2 through countersign mcp/,
  )
  t.equal(
    await at(page, '/prod/payments/timeout_ms').locator('.diff-values').innerText(),
    '1500 → 2500',
  )
  t.match(await page.locator('.since[open]').innerText(), /which you approved[^]*9000 → 2500/)

  const gateway = at(page, '/prod/payments/gateway')
  const finding = gateway.locator('ins:has-text(\'"verify": false\') + .risk-findings')
  t.match(await finding.innerText(), /^high risk\s+tls\.verify: true -> false/i, 'beside its line')
  t.same(await gateway.locator('ins mark').allInnerTexts(), ['false', '25'])
  t.same(await page.locator('.said li > p:first-child').allInnerTexts(), [
    'agent proposed this',
    'analyser rated the risk as high',
    'carol approved revision 1',
    'erin rejected revision 1',
    'agent proposed revision 2',
    'analyser rated the risk as high',
    'bob approved',
  ])
  await looksRight(t, page, 'review-discussed')

  t.equal(await gateway.getByText('"buffer_kb"').count(), 0)
  await gateway.getByRole('button', { name: /^Show \d+ unchanged lines/ }).press('Enter')
  await gateway.getByText('"buffer_kb": 64').waitFor()
  t.strictSame(complaints, [])
})

await t.test('what the analysis could not evaluate is named, and gets no label', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  await visit(harness.unevaluated(), 'Use the new image')
  t.notMatch(await page.locator('.byline').innerText(), 'risk')
  await page.getByRole('heading', { name: 'Risk' }).click()
  await page.getByText('What the report went by').click()
  t.match(
    await page.locator('.risk').innerText(),
    /Not evaluated: image \([^]*Not evaluated\s+\/prod\/payments\/image: a version[^]*no schema/,
  )
  t.match(await page.locator('.said').innerText(), 'analyser added a risk report')
  await button(page, 'Approve').click()
  await page.getByRole('dialog').waitFor()
  t.notMatch(await page.locator('body').innerText(), /\b(low|unknown|safe)\b/i)
})

await t.test('a missing report is marked, since no mark means no warning', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  const title = 'Greet in French'
  const { changeId } = harness.propose({ by: 'alice', title, set: { '/prod/greeting': 'Salut' } })
  await visit(changeId, title)
  t.match(await page.locator('.byline').innerText(), 'no risk report')
})

await t.test('60 values: a row each, a filter, and the buttons stay in view', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  await visit(harness.large(), 'Size all services')
  t.equal(await page.locator('.differences .one-row').count(), 60)
  await looksRight(t, page, 'review-large')
  for (const width of [390, 1280]) {
    await page.setViewportSize({ width, height: 700 })
    await page.locator('.concerns').getByRole('button', { name: '/prod/stock/tls_verify' }).click()
    for (const part of [at(page, '/prod/stock/tls_verify'), button(page, 'Approve')]) {
      const { y, height } = (await part.boundingBox())!
      t.ok(y >= 0 && y + height <= 700, `in view at ${width}`)
    }
  }
  await page.getByLabel('Filter by path or value').fill('cart pool')
  await page.getByText('1 of 60 shown. A signature covers all 60.').waitFor()
  t.match(await page.locator('.differences .diff').allInnerTexts(), [/cart\/pool\s+50 → 75/])
})

await t.test('a new key is shown in sentences, and a deployment as facts', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  await visit(harness.keyOfFrank(), 'Add frank')
  const { keyId } = signerOf('frank')
  const key = at(page, `/sys/keys/${keyId}`)
  t.match(await key.innerText(), `Key ${shortCode(keyId)} of frank: is new.`)
  t.notMatch(await key.innerText(), /publicKey/)
  await looksRight(t, page, 'review-key')
  await button(key, 'Show as JSON').click()
  await key.getByText('"publicKey"').waitFor()

  await visit(harness.deployment(), 'Deploy shop')
  const facts = await page.locator('.diff-document').innerText()
  t.match(
    facts,
    /artifact\s+registry\.example\/shop\s+target\s+prod\/shop\s+digest\s+sha256:(4e1f){16}/,
  )
  await picture(page, 'review-deployment')
})

await t.test('a policy is shown in sentences, also in the dialog', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  await visit(harness.weakerPolicy(), 'Tidy the policy')
  const policy = at(page, '/sys/policies/prod')
  await policy.getByText("is 1h instead of the cluster's default of 72h").waitFor()
  t.same(await policy.locator('.weakens > p:first-child').allInnerTexts(), [
    'Less protection, high risk Rule prod: security can no longer veto.',
    'Less protection, high risk Rule prod: operators can no longer roll back.',
  ])
  t.same(await policy.locator('ins').allInnerTexts(), ['+ "Rule prod: security can veto."'])
  await looksRight(t, page, 'review-policy')
  await button(page, 'Approve').click()
  const dialog = page.getByRole('dialog')
  t.equal(await dialog.locator('.weakens').count(), 2)
  await looksRight(t, page, 'review-policy-dialog')
  await button(dialog, 'Show as JSON').click()
  await dialog.locator('del').getByText('"veto"').waitFor()
})

await t.test('on a phone, an object is shown field by field and no number is broken', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  await page.setViewportSize({ width: 320, height: 700 })
  await visit(harness.numbers(), 'Set the limits')
  await at(page, '/prod/payments/limits').getByText('+ "burst": 25000,').waitFor()
  const rowsOfNumbers = `[...document.querySelectorAll('.diff .unbroken')].map((one) => one.getClientRects().length)`
  t.same(await page.evaluate(rowsOfNumbers), new Array(31).fill(1))
  t.equal(await page.evaluate<number>('document.documentElement.scrollWidth'), 320)
  await button(page, 'Approve').click()
  await page.getByRole('dialog').getByText('+ "burst": 25000,').waitFor()
  await picture(page, 'review-numbers')
})

await t.test('each question says what the click will do', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  const changeId = harness.discussed()
  await visit(changeId, 'Give the payment provider more time')
  const dialog = page.getByRole('dialog')
  for (const [word, sentence] of [
    ['Reject', 'This does not stop the change. A veto needs 1 rejection from security.'],
    ['Withdraw', "This closes somebody else's change: agent proposed it."],
  ] as const) {
    await button(page, word).click()
    await dialog.getByText(sentence).waitFor()
    await page.keyboard.press('Escape')
    await dialog.waitFor({ state: 'detached' })
  }
  await button(page, 'Approve').click()
  await dialog
    .getByText('Yours is the last approval needed. The change takes effect at once.')
    .waitFor()
  await dialog.getByLabel('Comment').fill('Agreed.')
  await looksRight(t, page, 'review-question')
  await dialog.getByLabel('Comment').press('Control+Enter')
  await page.locator('.said').getByText('Agreed.').waitFor()
  t.equal(harness.state(changeId), 'ACTIVE')
  await looksRight(t, page, 'review-active')

  const set = { '/prod/later': 1 }
  const schedule = { notBefore: Date.now() + 5 * hour }
  const later = harness.propose({ by: 'alice', title: 'Later', set, schedule }).changeId
  for (const person of ['bob', 'carol']) harness.approve(person, later)
  harness.tick(second)
  await visit(later, 'Later')
  await button(page, 'Revoke approval').waitFor()
  t.match(await page.locator('.byline').innerText(), /approved[^]*Activates in [45] h/)
  t.equal(await button(page, 'Activate').count(), 0, 'it activates by itself')
})

await t.test('Activate appears when the wait is over', async (t) => {
  const { page, harness, node, visit } = await reviewing(t)
  const terms = { activate: 'manual', schedule: { notBefore: Date.now() + hour } } as const
  const { changeId } = harness.propose({
    by: 'alice',
    title: 'Soon',
    set: { '/prod/soon': 1 },
    ...terms,
  })
  for (const person of ['bob', 'carol']) harness.approve(person, changeId)
  harness.tick(second)
  await visit(changeId, 'Soon')
  await button(page, 'Revoke approval').waitFor()
  await page.getByText(/It can become active at .* unless it is activated by then/).waitFor()
  t.equal(await button(page, 'Activate').count(), 0)
  harness.tick(terms.schedule.notBefore - harness.machine.logTime + second)
  node.applied()
  await button(page, 'Activate').waitFor()
})

await t.test('a click that would do more than was said signs nothing', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  const changeId = harness.deployment()
  await visit(changeId, 'Deploy shop')
  await button(page, 'Approve').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByText('Nothing takes effect yet.').waitFor()
  // The page hears nothing of it.
  harness.approve('bob', changeId)
  await button(dialog, 'Sign: approve').click()
  await dialog.getByText('The change takes effect at once.').waitFor()
  t.match(await dialog.innerText(), 'You have not signed yet.')
  t.equal(harness.state(changeId), 'OPEN')
  await button(dialog, 'Sign: approve').click()
  await page.getByText(/^Signed\. It took effect/).waitFor()
})

await t.test('Escape asks before it throws a typed reason away', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  await visit(harness.deployment(), 'Deploy shop')
  await button(page, 'Reject').click()
  const dialog = page.getByRole('dialog')
  const reason = dialog.getByLabel('Reason')
  await reason.fill('Not on a Friday.')
  const question = dialog.getByText('Discard your reason?')
  for (const state of ['visible', 'detached', 'visible', 'detached'] as const) {
    await page.keyboard.press('Escape')
    await question.waitFor({ state })
  }
  t.equal(await reason.inputValue(), 'Not on a Friday.', 'however often it is pressed')
  await button(dialog, 'Cancel').click()
  await question.waitFor()
  t.strictSame(await faultsOf(page), [])
  await button(dialog, 'Discard').click()
  await dialog.waitFor({ state: 'detached' })
  await button(page, 'Reject').click()
  t.equal(await reason.inputValue(), '')
})

await t.test('a stale change names what overtook it, and can be proposed again', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  const { changeId } = harness.propose({
    by: 'bob',
    title: 'Too late',
    set: { '/prod/cart/pool': 7 },
  })
  const first = harness.carry({ by: 'alice', set: { '/prod/cart/pool': 8 } }, ['bob', 'carol'])
  await visit(changeId, 'Too late')
  const links = await page.locator('.change-side a').all()
  t.same(await Promise.all(links.map((link) => link.getAttribute('href'))), [
    `#/changes/${first.changeId}`,
    `#/redact?change=${changeId}`,
    `#/propose?like=${changeId}`,
  ])
  await looksRight(t, page, 'review-stale')
})

await t.test('a link with a short id opens the change, or lists the candidates', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  const [one = '', other = ''] = ['b634a', 'b634c'].map((digits) => digits.padEnd(32, '7'))
  harness.propose({ by: 'alice', changeId: one, title: 'The one' })
  harness.propose({ by: 'bob', changeId: other, title: 'The other' })
  await visit('B634A', 'The one')
  t.match(page.url(), new RegExp(`#/changes/${one}$`))
  await visit('b634', 'Several changes begin with b634')
  t.same(await page.locator('tbody th').allInnerTexts(), ['The other', 'The one'])
  t.strictSame(await faultsOf(page), [])
  await visit('ffff', 'Change not found')
  await page.getByText('There is no change ffff.').waitFor()
  await visit('b6', 'Change not found')
  await page.getByText('An id has 4 to 32 digits').waitFor()
})

await t.test('an emergency shows its deadline, and a rollout its stages', async (t) => {
  const hurried = harnessOf()
  const emergency = activeEmergency(hurried)
  hurried.tick(second)
  hurried.decide('ratify', 'dave', emergency)
  const staged = stagedHarness()
  const rollout = startRollout(staged)
  staged.tick(second)
  staged.steer('pause', 'dave', rollout)
  for (const [name, harness, changeId, expected] of [
    [
      'emergency',
      hurried,
      emergency,
      /Rolled back in 2\d h unless it is ratified[^]*Needs 1 more ratification from leads/,
    ],
    [
      'rollout',
      staged,
      rollout,
      /\(stage 1 of 3\); paused[^]*replicas with region=eu[^]*It was paused by dave/,
    ],
  ] as const) {
    const { page } = await pageHarnessOf(t, harness, '/key')
    await page.clock.setFixedTime(harness.machine.logTime)
    await page.goto(new URL(`/#/changes/${changeId}`, page.url()).href)
    await page.locator('[data-proof="valid"]').waitFor()
    t.match(await page.locator('.change').innerText(), expected)
    await picture(page, `review-${name}`)
    t.strictSame(await faultsOf(page), [])
  }
})

await t.test('a long value is shown to its end, and highlighted on a click', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  const set = { '/prod/blocked': Array.from({ length: 398 }, (_, at) => `host-${at}`) }
  await visit(harness.propose({ by: 'alice', title: 'Block them', set }).changeId, 'Block them')
  t.equal(await page.locator('.diff-line').count(), 300)
  t.match(await page.locator('.diff-plain').innerText(), /\+ +"host-397"/)
  await page.getByRole('button', { name: '100 lines follow as plain text' }).click()
  await page.locator('.diff-line', { hasText: '"host-397"' }).waitFor()
})

await t.test('padding pushes no write out of the dialog that signs', async (t) => {
  const { page, harness, visit } = await reviewing(t)
  const padding = Object.fromEntries(Array.from({ length: 9 }, (_, at) => [`/prod/a${at}/n`, 1]))
  for (const command of ['run-me', `${'wait; '.repeat(40)}run-me`]) {
    const title = `Tidy ${command.length}`
    // With an edit among them, the paths are not shown as one new file.
    await visit(
      harness.propose({
        by: 'alice',
        title,
        set: { ...padding, '/prod/payments/timeout_ms': 1, '/prod/z/run': command },
      }).changeId,
      title,
    )
    await button(page, 'Approve').click()
    await page.getByRole('dialog').getByText('run-me').waitFor()
    t.match(await page.getByRole('dialog').innerText(), '/prod/a8')
    await button(page.getByRole('dialog'), 'Cancel').click()
  }
})
