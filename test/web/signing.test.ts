/** A person signs in the browser what the page has computed from the signed bytes, and nothing else. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { shortCode, type Json } from '../../src/core/signing/index.js'
import type { ChangeAnswer } from '../../src/server/api/status-port/index.js'
import { startRollout, stagedHarness } from '../support/state-machine/staged-changes.js'
import { second } from '../support/state-machine/harness.js'
import { faultsOf, picture } from './browser.js'
import { oncall, openKey, plain, pageHarnessOf, sealed, signing } from './signing-harness.js'

await t.test('an approval from the browser takes effect', async (t) => {
  const { page, harness, changeId, complaints } = await signing(t, () => '/key')
  await openKey(page, plain)
  await page.getByText('This browser signs as carol').waitFor()
  await page.goto(new URL(`/#/changes/${changeId}`, page.url()).href)
  const { contentDigest } = harness.machine.reads.change(changeId)!
  await page.getByRole('button', { name: 'Approve' }).press('Enter')
  const dialog = page.getByRole('dialog')
  await dialog.getByText(shortCode(contentDigest)).waitFor()
  await dialog.getByLabel('Comment').fill('Looks right.')
  await picture(page, 'signing')
  t.strictSame(await faultsOf(page), [])
  await dialog.getByRole('button', { name: 'Sign: approve' }).press('Enter')
  await page.getByText(/^Signed\. It took effect/).waitFor()
  await page.getByText('Looks right.').waitFor()
  t.equal(harness.machine.reads.get('/prod/limit')?.content.kind, 'value')
  t.match(harness.machine.reads.change(changeId), { state: 'ACTIVE' })
  t.strictSame(complaints, [])

  await page.reload()
  await page.getByRole('link', { name: 'carol' }).waitFor()
  const secret = await page.evaluate(`new Promise((resolve) => {
    const opening = indexedDB.open('countersign', 1)
    opening.onsuccess = () => {
      const asked = opening.result.transaction('keys').objectStore('keys').get('signer')
      asked.onsuccess = () => crypto.subtle.exportKey('pkcs8', asked.result.privateKey)
        .then(() => 'readable', ({ name }) => resolve(name))
    }
  })`)
  t.equal(secret, 'InvalidAccessError', 'no script can take the key out of the browser')
})

await t.test(
  'a change that goes out is paused, resumed and rolled back in the browser',
  async (t) => {
    const harness = stagedHarness()
    const changeId = startRollout(harness)
    harness.tick(second)
    const { page, complaints } = await pageHarnessOf(t, harness, '/key')
    // The browser signs by its own clock.
    await page.clock.setFixedTime(harness.machine.logTime)
    await openKey(page, oncall)
    await page.getByText('This browser signs as dave').waitFor()
    await page.goto(new URL(`/#/changes/${changeId}`, page.url()).href)
    const state = () => harness.machine.reads.change(changeId)
    const steps = [
      [
        'Pause',
        { state: 'ACTIVE', rollout: { state: 'paused', paused: { by: ['dave'] } } },
        'You have paused the rollout.',
      ],
      [
        'Resume',
        { state: 'ACTIVE', rollout: { state: 'running' } },
        'You have resumed the rollout.',
      ],
      ['Roll back', { state: 'ROLLED_BACK' }, 'It took effect. The change is rolled back.'],
    ] as const
    for (const [word, expected, said] of steps) {
      await page.getByRole('button', { name: word, exact: true }).press('Enter')
      await page.getByRole('button', { name: `Sign: ${word.toLowerCase()}` }).press('Enter')
      await page.getByText(`Signed. ${said}`).waitFor()
      await page.getByRole('button', { name: word, exact: true }).waitFor({ state: 'detached' })
      t.match(state(), expected, word)
    }
    t.strictSame(complaints, [])
  },
)

await t.test('changes that wait for the user come first', async (t) => {
  const { page, harness, changeId } = await signing(t, () => '/key')
  await openKey(page, plain)
  await page.getByText('This browser signs as carol').waitFor()
  await page.goto(new URL('/#/', page.url()).href)
  const own = page.getByRole('table', { name: 'Waiting for you' })
  await own.getByRole('link', { name: 'Raise it' }).waitFor()
  await own.getByRole('link', { name: 'Raise it' }).click()
  await page.getByRole('button', { name: 'Approve' }).click()
  await page.getByRole('button', { name: 'Sign: approve' }).click()
  await page.getByText(/^Signed\. It took effect/).waitFor()
  await page.goto(new URL('/#/', page.url()).href)
  await page.getByText('No change needs an approval from carol.').waitFor()
  t.match(harness.machine.reads.change(changeId), { state: 'ACTIVE' })
})

await t.test('a key under a passphrase opens with it alone', async (t) => {
  const { page } = await signing(t, () => '/key')
  await openKey(page, sealed)
  await page.getByText('Enter the passphrase of this key.').waitFor()
  await page.getByLabel('Passphrase', { exact: true }).fill('wrong')
  await page.getByRole('button', { name: 'Open', exact: true }).click()
  await page.getByText('Wrong passphrase.').waitFor()
  await page.getByLabel('Passphrase', { exact: true }).fill('correct horse')
  await page.getByRole('button', { name: 'Open', exact: true }).click()
  await page.getByText('This browser signs as carol').waitFor()
  t.pass()
})

await t.test('a node that shows other content than was signed is refused', async (t) => {
  const { page, harness, changeId } = await signing(t, () => '/key')
  await openKey(page, plain)
  await page.getByText('This browser signs as carol').waitFor()
  const other = harness.propose({
    by: 'alice',
    title: 'Other',
    set: { '/prod/limit': 26 },
  }).changeId
  const lies: readonly (readonly [string, (answer: ChangeAnswer) => ChangeAnswer])[] = [
    [
      'the value, and not the digest',
      (answer) => withBody(answer, (text) => text.replace('"value":25', '"value":99')),
    ],
    ['the title', (answer) => ({ ...answer, change: { ...answer.change, title: 'Harmless' } })],
    ['the rules', (answer) => ({ ...answer, change: { ...answer.change, rules: [] } })],
  ]
  const openAgain = async (): Promise<void> => {
    await page.goto(new URL('/#/', page.url()).href)
    // Unless the overview is drawn in between, the view of the change stays, with the previous answer.
    await page.getByRole('table', { name: 'Waiting for you' }).waitFor()
    await page.goto(new URL(`/#/changes/${changeId}`, page.url()).href)
  }
  for (const [lie, tell] of lies) {
    await page.route('**/changes/*', async (route) => {
      const answer = (await (await route.fetch()).json()) as ChangeAnswer
      await route.fulfill({ json: tell(answer) })
    })
    await openAgain()
    if (lie === 'the rules') {
      await page.getByRole('button', { name: 'Approve' }).click()
      await page.getByRole('button', { name: 'Sign: approve' }).click()
      await page.getByTitle('RULES_CHANGED').waitFor()
    } else {
      await page.getByTitle('CONTENT_MISMATCH').waitFor()
      await picture(page, 'tampered')
      t.equal(await page.getByRole('button', { name: 'Approve' }).count(), 0, lie)
    }
    await page.unroute('**/changes/*')
  }
  await page.route(`**/changes/${changeId}*`, (route) =>
    route.continue({ url: route.request().url().replace(changeId, other) }),
  )
  await openAgain()
  await page.getByText('The node sent a different change.').waitFor()
  t.match(harness.machine.reads.change(changeId), { state: 'OPEN' }, 'nothing was signed')
})

/** The signed bytes say something else, and all that is claimed about them stays. */
function withBody(answer: ChangeAnswer, edit: (text: string) => string): ChangeAnswer {
  const { change } = answer
  const revisions = change.revisions.map((revision) => {
    const envelope = revision.envelope as { readonly payload: string }
    const text = Buffer.from(envelope.payload, 'base64').toString()
    const payload = Buffer.from(edit(text)).toString('base64')
    return { ...revision, envelope: { ...envelope, payload } }
  })
  return { ...answer, change: { ...change, revisions } }
}

await t.test('a key that is made here can be registered by its request', async (t) => {
  const { page } = await signing(t, () => '/key')
  await page.getByLabel('Your id in the cluster').fill('dave')
  await page.getByLabel('Allow an export').uncheck()
  await page.getByRole('button', { name: 'Create key' }).click()
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Save the request' }).click(),
  ])
  t.equal(download.suggestedFilename(), 'dave.key-request.json')
  const text = readFileSync(await download.path(), 'utf8')
  const { decodeKeyRequest } = await import('../../src/tasks/provisioning/key-request.js')
  t.match(decodeKeyRequest(JSON.parse(text) as Json, 'request'), {
    person: 'dave',
    uses: ['approve', 'propose'],
  })
  t.equal(await page.getByRole('button', { name: 'Save the key file' }).count(), 0, 'no export')
})
