/** Passkeys in real Chromium, with its virtual authenticator, before a real state machine. */
import { readFile } from 'node:fs/promises'
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { featureLevelMax } from '../../src/core/approval/index.js'
import { decodeKeyRequest, keyDocument } from '../../src/tasks/provisioning/key-request.js'
import type { Json } from '../../src/core/signing/index.js'
import { otherOrigins, scopeOf } from '../../src/web/keys/passkey-origins.js'
import { json, StateMachineHarness } from '../support/state-machine/harness.js'
import { faultsOf, picture } from './browser.js'
import { allow, flag } from './routine-harness.js'
import { pageHarnessOf } from './signing-harness.js'

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })

/** On the key view, at an address that takes passkeys. */
async function withAuthenticator(t: Test, featureLevel: number, options: object = {}) {
  // The browser signs by its own clock.
  const harness = new StateMachineHarness({ genesis: { createdAt: Date.now(), featureLevel } })
  const here = await pageHarnessOf(t, harness, '/key')
  const { page, node } = here
  // The node looks a person's passkeys up in its present state.
  const { reads } = harness.machine
  Object.assign(node.present, { list: reads.list.bind(reads) })
  await page.getByText('Passkeys do not work at an IP address.').waitFor()
  await page.getByRole('link', { name: /^at localhost:\d+$/ }).click()
  await page.getByLabel('Your id', { exact: true }).fill('carol')
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('WebAuthn.enable')
  const { authenticatorId } = await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'usb', automaticPresenceSimulation: true, ...options },
  })
  const go = (view: string) => page.goto(new URL(`#${view}`, page.url()).href)

  /** As a colleague would, with `key add`. */
  async function register() {
    await button(page, 'Create a passkey').click()
    const download = page.waitForEvent('download')
    await button(page, 'Save the request').click()
    const text = await readFile(await (await download).path(), 'utf8')
    const key = keyDocument(decodeKeyRequest(JSON.parse(text) as Json, 'the request'))
    const set = { [`/sys/keys/${key.keyId}`]: json(key) }
    harness.carry({ by: 'alice', set }, ['bob', 'carol'])
    harness.tick()
    await page.reload()
    await button(page, 'Acknowledge new key').click()
    await page.getByText('Key acknowledged').waitFor()
    return key
  }

  /** A change that lacks only the approval of carol, up to her last click. */
  async function approve(): Promise<string> {
    const { changeId } = harness.propose({ by: 'alice', set: { [`/prod/n${harness.index}`]: 1 } })
    node.applied(harness.approve('bob', changeId).events)
    await go(`/changes/${changeId}`)
    await button(page, 'Approve').click()
    await button(page, 'Sign: approve').click()
    return changeId
  }
  return { ...here, devtools, authenticatorId, go, register, approve }
}

const signed = (page: Page) => page.getByRole('heading', { name: 'Approved by' }).waitFor()

await t.test('a security key is created, registered, and approves with a touch', async (t) => {
  const { page, harness, register, approve, go, devtools, authenticatorId } =
    await withAuthenticator(t, featureLevelMax)
  t.strictSame(await faultsOf(page), [])
  await picture(page, 'passkey-form')
  const key = await register()
  t.match(key, {
    algorithm: 'webauthn-es256',
    authenticator: { rpId: 'localhost', deviceBound: 'yes', origins: [new URL(page.url()).origin] },
  })
  await page.getByText('passkey, device-bound').waitFor()
  t.strictSame(await faultsOf(page), [])
  await picture(page, 'passkey-held')

  // Another browser has nothing but the authenticator.
  await button(page, 'Remove from this browser').click()
  await page.getByLabel('Your id', { exact: true }).fill('bob')
  await button(page, 'Use my passkey').click()
  await page.getByText('No passkey of bob is registered.').waitFor()
  await page.getByLabel('Your id', { exact: true }).fill('carol')
  await button(page, 'Use my passkey').click()
  await page.getByText('passkey, device-bound').waitFor()
  await page.reload()

  const touches = async (): Promise<number> =>
    (await devtools.send('WebAuthn.getCredentials', { authenticatorId })).credentials[0]!.signCount
  const before = await touches()
  const changeId = await approve()
  await signed(page)
  t.match(harness.change(changeId), { state: 'ACTIVE' })
  t.equal(harness.change(changeId).decisions.at(-1)?.envelope.keyId, key.keyId)
  t.equal((await touches()) - before, 1, 'one touch')

  await t.test('a standing approval is used with one touch', async (t) => {
    allow(harness, 'checkout')
    await go('/standing')
    const earlier = await touches()
    await button(page, 'Set to false').click()
    await page.getByText('Signed and active.').waitFor()
    t.same([harness.value(flag), (await touches()) - earlier], [false, 1])
  })

  await t.test('a batch takes one touch for each change', async (t) => {
    for (const path of ['/prod/one', '/prod/two'])
      harness.propose({ by: 'alice', set: { [path]: 1 } })
    await go('/review')
    await page.getByText('Your passkey asks 2 times').waitFor()
    const earlier = await touches()
    await button(page, 'Sign: approve 2 of 2').click()
    await page.getByText('Approved 2 of 2.').waitFor()
    t.equal((await touches()) - earlier, 2)
  })

  await t.test('a copy of it with an older counter is refused', async (t) => {
    const { credentials } = await devtools.send('WebAuthn.getCredentials', { authenticatorId })
    await devtools.send('WebAuthn.clearCredentials', { authenticatorId })
    const credential = { ...credentials[0]!, rpId: 'localhost', signCount: before }
    await devtools.send('WebAuthn.addCredential', { authenticatorId, credential })
    const other = await approve()
    await page.getByTitle('KEY_COUNTER').waitFor()
    t.equal(harness.state(other), 'OPEN')
  })

  await t.test('without the key nothing is sent, and the page says so', async (t) => {
    await devtools.send('WebAuthn.clearCredentials', { authenticatorId })
    await go('/key')
    const other = await approve()
    await page.getByText('The passkey was not used').waitFor()
    t.equal(harness.change(other).decisions.length, 1)
  })

  await t.test('a certificate that the browser does not trust is named', async (t) => {
    // Chromium allows passkeys at localhost with any certificate, so its refusal is played.
    const refusal = 'WebAuthn is not supported on sites with TLS certificate errors.'
    await go('/key')
    await page.evaluate(
      `void (navigator.credentials.get = () => Promise.reject(new DOMException('${refusal}', 'NotAllowedError')))`,
    )
    await approve()
    await t.resolves(page.getByText('it does not trust the certificate of this page').waitFor())
  })
})

await t.test('a synced passkey with Ed25519 is registered as one that can be copied', async (t) => {
  const synced = { defaultBackupEligibility: true, defaultBackupState: true }
  const { page, node, harness, register, approve } = await withAuthenticator(t, 10, synced)
  // The virtual authenticator takes the first algorithm that it is offered.
  await page.evaluate(`{
    const create = navigator.credentials.create.bind(navigator.credentials)
    navigator.credentials.create = (options) => (options.publicKey.pubKeyCredParams.shift(), create(options))
  }`)
  const key = await register()
  t.match(key, { algorithm: 'webauthn-ed25519', authenticator: { deviceBound: 'no' } })
  await page.getByText('passkey, can be copied').waitFor()
  const changeId = await approve()
  await signed(page)
  t.equal(harness.state(changeId), 'ACTIVE')

  await t.test('it shows restricted values after a touch', async (t) => {
    const readers = { paths: ['/prod/**'], people: ['carol'], groups: [] }
    harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/readers/prod': readers } }, [
      'bob',
      'carol',
    ])
    Object.assign(node.present, harness.machine.reads)
    await page.reload()
    await page.getByRole('link', { name: 'Show it with your key.' }).click()
    await button(page, 'Show restricted values').click()
    await page.getByText('Restricted values are shown until').waitFor()
    await page.goBack()
    await t.resolves(signed(page))
  })
})

await t.test('what could never approve is refused at registration', async (t) => {
  const { page } = await withAuthenticator(t, 13)
  await page.evaluate(`{
    const create = navigator.credentials.create.bind(navigator.credentials)
    navigator.credentials.create = (options) => {
      navigator.credentials.create = create
      options.publicKey.pubKeyCredParams.splice(0, 2)
      return create(options)
    }
  }`)
  await button(page, 'Create a passkey').click()
  await t.resolves(page.getByText('makes only RSA keys (RS256)').waitFor())
})

await t.test('a passkey is made for the pages of all nodes that share a domain', (t) => {
  const here = new URL('https://a.ops.example.com/countersign/')
  const pages = ['https://b.ops.example.com/x/', 'https://other.com/', 'http://10.0.0.2:7300/']
  t.strictSame(otherOrigins(here, [...pages, here.href]), ['https://b.ops.example.com'])
  t.strictSame(otherOrigins(new URL('http://localhost:7301'), ['http://127.0.0.1:7302/']), [
    'http://localhost:7302',
  ])
  t.match(scopeOf(here, []), { value: { rpId: 'a.ops.example.com', origins: [here.origin] } })
  t.match(scopeOf(here, ['https://b.ops.example.com']), { value: { rpId: 'ops.example.com' } })
  t.match(scopeOf(here, ['https://other.com']), { why: /not in the same domain/ })
  t.match(scopeOf(here, ['b.ops.example.com']), { why: /must be an HTTPS address/ })
  const many = Array.from({ length: 16 }, (_, at) => `https://n${at}.example.com`)
  t.match(scopeOf(here, many), { why: /at most 16/ })
  t.end()
})
