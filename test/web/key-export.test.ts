/** A key that is made in the browser goes elsewhere only as a file under its passphrase. */
import { chmodSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { Page } from 'playwright-core'
import t from 'tap'
import { decodeKeyRequest, keyDocument } from '../../src/tasks/provisioning/key-request.js'
import { shortCode, type Json } from '../../src/core/signing/index.js'
import { readKeyFile } from '../../src/core/signing/key-file.js'
import { json, StateMachineHarness } from '../support/state-machine/harness.js'
import { downloaded, faultsOf, picture, pageHarness } from './browser.js'
import { openKey, pageHarnessOf } from './signing-harness.js'

const passphrase = 'größer als zwölf Zeichen'

/** All that a script of the page can find of the key later. */
const stored = (page: Page): Promise<object> =>
  page.evaluate(`new Promise((resolve) => {
    const opening = indexedDB.open('countersign', 1)
    opening.onsuccess = () => {
      const asked = opening.result.transaction('keys').objectStore('keys').getAll()
      asked.onsuccess = () => resolve(asked.result.map(({ privateKey, sealedFile, ...rest }) => ({
        extractable: privateKey.extractable, sealedFile, rest: Object.keys(rest).sort().join(),
      })))
    }
  })`)

await t.test(
  'made, registered, exported, and opened by the command line and another browser',
  async (t) => {
    const harness = new StateMachineHarness({
      humans: ['alice', 'bob', 'carol', 'dave'],
      genesis: { createdAt: Date.now() },
    })
    const { page, node, complaints } = await pageHarnessOf(t, harness, '/key')
    await page.getByLabel('Your id in the cluster').fill('dave')
    await page.getByLabel('New passphrase').fill(passphrase)
    await page.getByLabel('Repeat it').fill(`${passphrase}!`)
    await page.getByRole('button', { name: 'Create key' }).click()
    await page.getByText('The two passphrases differ.').waitFor()
    await picture(page, 'key-new')
    await page.getByLabel('Repeat it').fill(passphrase)
    await page.getByRole('button', { name: 'Create key' }).click()
    await page.getByText('not registered yet').waitFor({ timeout: 120_000 })
    await page.reload()

    const folder = t.testdir()
    const request = await downloaded(page, 'Save the request', folder)
    const requested = decodeKeyRequest(JSON.parse(readFileSync(request, 'utf8')) as Json, request)
    const { keyId } = requested
    t.equal(await page.locator('.key-code').innerText(), shortCode(keyId))
    const file = await downloaded(page, 'Save the key file', folder)
    t.equal(path.basename(file), 'dave.key.pem')
    await picture(page, 'key-held')
    t.strictSame(await faultsOf(page), [])
    const rest = 'clusterId,isMadeHere,keyId,person,publicKeySpki'
    t.strictSame(await stored(page), [
      { extractable: false, sealedFile: readFileSync(file, 'utf8'), rest },
    ])

    chmodSync(file, 0o600)
    await t.rejects(readKeyFile(file), /needs its passphrase/)
    t.equal((await readKeyFile(file, { passphrase })).keyId, keyId)

    page.once('dialog', (dialog) => void dialog.accept())
    await page.getByRole('button', { name: 'Delete the encrypted copy' }).click()
    await page.getByRole('heading', { name: 'Export' }).waitFor({ state: 'detached' })
    t.strictSame(await stored(page), [{ extractable: false, sealedFile: undefined, rest }])

    const key = keyDocument(requested)
    harness.carry({ by: 'alice', kind: 'identity', set: { [`/sys/keys/${keyId}`]: json(key) } }, [
      'bob',
      'carol',
    ])
    await page.reload()
    await page.getByRole('button', { name: 'Acknowledge new key' }).click()
    await page.getByText(/^Key acknowledged/).waitFor()
    t.not(
      harness.machine.reads.get(`/sys/keys/${keyId}`)?.key?.state,
      'pending',
      'this browser still signs',
    )
    // A reload cuts off the live stream.
    t.strictSame(
      complaints.filter((text) => !text.startsWith('failed: ')),
      [],
    )

    const other = await pageHarness(t, { node, view: '/key' })
    await openKey(other.page, file)
    await other.page.getByLabel('Passphrase', { exact: true }).fill(passphrase)
    await other.page.getByRole('button', { name: 'Open', exact: true }).click()
    await other.page.getByText('This browser signs as dave').waitFor({ timeout: 120_000 })
    t.equal(await other.page.locator('.key-code').innerText(), shortCode(keyId))
  },
)
