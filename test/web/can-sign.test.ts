/** A key learns what keeps it from signing before it signs, with the next step. */
import path from 'node:path'
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { SoftAuthenticator } from '../../cluster/soft-authenticator.js'
import { featureLevelMax, type PersonKey } from '../../src/core/approval/index.js'
import { writeKeyFile } from '../../src/core/signing/key-file.js'
import { decodeKeyRequest, keyDocument } from '../../src/tasks/provisioning/key-request.js'
import type { Json } from '../../src/core/signing/index.js'
import { readFile } from 'node:fs/promises'
import {
  hour,
  json,
  keyOf,
  person,
  signerOf,
  StateMachineHarness,
  type HarnessOptions,
} from '../support/state-machine/harness.js'
import { guardVault, register } from '../support/state-machine/authenticators.js'
import { downloaded, faultsOf, picture } from './browser.js'
import { oncall, pageHarnessOf } from './signing-harness.js'

const humans = ['alice', 'bob', 'carol', 'dave']
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })
const says = (page: Page, text: string | RegExp) =>
  page.locator('.decide').getByText(text).waitFor()

/** Opens a change on a phone, as the link of a notice does. */
async function arrive(t: Test, options: HarnessOptions = {}) {
  // The browser signs by its own clock.
  const genesis = { createdAt: Date.now() - 3 * hour, featureLevel: featureLevelMax }
  const harness = new StateMachineHarness({
    humans,
    ...options,
    genesis: { ...genesis, ...options.genesis },
  })
  harness.tick(2 * hour)
  const { changeId } = harness.propose({ by: 'alice', title: 'Raise it', set: { '/prod/a': 1 } })
  const here = await pageHarnessOf(t, harness, `/changes/${changeId}`)
  const { page, node } = here
  await page.setViewportSize({ width: 390, height: 800 })
  await page.locator('.decide').getByRole('link', { name: 'Open your key' }).click()
  /** Tells the page that the log has moved. */
  const announce = (id: string = changeId): void => {
    node.applied([{ kind: 'ratified', changeId: id, by: [] }])
  }
  /** Carries a change under /sys/, and lets its delay pass. */
  const govern = (set: Record<string, Json>): void => {
    const { changeId: id } = harness.propose({ by: 'alice', set })
    for (const by of ['bob', 'carol']) harness.approve(by, id)
    harness.tick()
    harness.tick(harness.state(id) === 'ACTIVE' ? 1 : hour / 4)
    announce(id)
  }
  return { ...here, changeId, announce, govern }
}

async function open(page: Page, file: string): Promise<void> {
  await page.getByLabel('Key file').setInputFiles(file)
  await button(page, 'Open').click()
}

await t.test('a link leads to the key and back, and the buttons follow the key', async (t) => {
  const { page, changeId, govern } = await arrive(t)
  await open(page, oncall)
  await button(page, 'Approve').click()
  t.match(page.url(), new RegExp(`#/changes/${changeId}$`))

  await page.getByRole('dialog').getByLabel('Comment').fill('Fine')
  govern({ '/sys/people/dave': json(person('dave', { status: 'suspended' })) })
  await page.getByRole('dialog').getByText('dave is suspended').waitFor()
  t.ok(await button(page, 'Sign: approve').isDisabled(), 'an open dialog learns it too')
  t.equal(await page.getByRole('dialog').getByLabel('Comment').inputValue(), 'Fine')
  t.equal(await button(page, 'Reject').count(), 0)
})

await t.test('a revoked key is led to another one', async (t) => {
  const { page, govern } = await arrive(t)
  await open(page, oncall)
  await button(page, 'Approve').waitFor()
  govern({ [`/sys/keys/${signerOf('dave').keyId}`]: json(keyOf('dave', { status: 'revoked' })) })
  await says(page, 'Your key has been revoked.')
  t.equal(await page.locator('.decide > button').count(), 0)
  await page.locator('.decide').getByRole('link', { name: 'Use another key' }).click()
  await button(page, 'Remove from this browser').click()
  const file = path.join(t.testdir(), 'key.pem')
  await writeKeyFile(file, signerOf('stranger'))
  await open(page, file)
  await page.getByText(/not registered in this cluster\. Run .countersign key request/).waitFor()
})

await t.test('the overview tells a removed person so', async (t) => {
  const { page, govern } = await arrive(t)
  await open(page, oncall)
  await button(page, 'Approve').waitFor()
  govern({ '/sys/people/dave': json(person('dave', { status: 'removed' })) })
  await page.goto(new URL('#/', page.url()).href)
  await page.locator('.overview-own').getByText('dave is removed').waitFor()
  t.equal(await page.getByText('No change needs').count(), 0)
})

await t.test('a key that may only propose is not offered a decision', async (t) => {
  const keys = humans.map((id) => keyOf(id, id === 'dave' ? { uses: ['propose'] } : {}))
  const { page } = await arrive(t, { people: humans.map((id) => person(id)), keys })
  await open(page, oncall)
  await says(page, 'Your key is registered to propose, but not to approve.')
  t.equal((await button(page, 'Approve').count()) + (await button(page, 'Reject').count()), 0)
})

await t.test('a key file is not offered where only device-bound keys count', async (t) => {
  const { page, harness } = await arrive(t)
  for (const id of humans) register(harness, id, new SoftAuthenticator('webauthn-es256', id))
  guardVault(harness)
  harness.tick()
  const { changeId } = harness.propose({ by: 'alice', set: { '/vault/a': 1 } })
  await open(page, oncall)
  await button(page, 'Approve').waitFor()
  await page.goto(new URL(`#/changes/${changeId}`, page.url()).href)
  await says(page, 'Only a device-bound key can approve this change')
  t.equal(await button(page, 'Approve').count(), 0)
})

await t.test('a new key is led through its registration, and then is too new', async (t) => {
  const { page, harness, changeId, announce } = await arrive(t, { genesis: { coolOff: '10m' } })
  const next = (name: string) => page.locator('.decide').getByRole('link', { name }).click()
  await page.getByLabel('Your id in the cluster').fill('dave')
  await page.getByLabel('Allow an export').uncheck()
  await button(page, 'Create key').click()
  const request = await readFile(await downloaded(page, 'Save the request', t.testdir()), 'utf8')
  await page.getByRole('link', { name: 'where you were' }).click()
  await says(page, 'Your key is not registered in this cluster.')
  t.equal(await page.locator('.decide > button').count(), 0)

  const key: PersonKey = keyDocument(decodeKeyRequest(JSON.parse(request) as Json, 'request'))
  const adds = harness.propose({ by: 'alice', set: { [`/sys/keys/${key.keyId}`]: json(key) } })
  announce(adds.changeId)
  await says(page, 'Your key waits for its registration.')
  const link = page.locator('.decide').getByRole('link', { name: /^See the change/ })
  t.equal(await link.getAttribute('href'), `#/changes/${adds.changeId}`)

  for (const by of ['bob', 'carol']) harness.approve(by, adds.changeId)
  for (const ms of [1, hour / 4, 1]) harness.tick(ms)
  announce(adds.changeId)
  await next('Acknowledge it')
  await button(page, 'Acknowledge new key').click()
  await says(page, /^Your key is too new to approve this change\. It counts for .* from \d/)
  t.equal(await button(page, 'Approve').count(), 0, 'although the older key of dave could')
  t.equal(await page.locator('.decide .notice').count(), 0, 'nothing is wrong with the key')
  await picture(page, 'key-too-new')
  t.strictSame(await faultsOf(page), [])

  await button(page, 'Reject').click()
  t.match(await page.locator('.signed-code').innerText(), /^Fingerprint of this change/)
  await page.getByRole('dialog').getByLabel('Reason').fill('Not today')
  await button(page, 'Sign: reject').click()
  await says(page, /^Signed\. Your rejection/)
  t.match(harness.change(changeId).decisions, [{ person: 'dave', counts: true }])
})
