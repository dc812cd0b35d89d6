/** The page when the user is quick or the browser is slow. Each test forces one order of events. */
import t from 'tap'
import { openKey, plain, signing } from './signing-harness.js'

await t.test('an address that changes right after the first render is followed', async (t) => {
  const { page } = await signing(t, () => '/key')
  await page.addInitScript(`new MutationObserver((_, observer) => {
    if (document.querySelector('main') === null) return
    observer.disconnect()
    location.hash = '#/changes'
  }).observe(document, { childList: true, subtree: true })`)
  await page.reload()
  await t.resolves(page.getByRole('heading', { name: 'Changes', level: 1 }).waitFor())
})

/** Makes the commit fail after the request has succeeded, as a full disk does. */
const failCommitOf = (method: 'put' | 'delete'): string => `{
  const write = IDBObjectStore.prototype.${method}
  IDBObjectStore.prototype.${method} = function (...given) {
    IDBObjectStore.prototype.${method} = write
    const request = write.apply(this, given)
    request.addEventListener('success', () => this.transaction.abort())
    return request
  }
  undefined
}`

await t.test('a key counts as stored or removed only after the commit', async (t) => {
  const { page, complaints } = await signing(t, () => '/key')
  const held = page.getByText('This browser signs as carol')
  await page.evaluate(failCommitOf('put'))
  await openKey(page, plain)
  await held.or(page.getByText('This browser could not store the key.')).waitFor()
  t.equal(await held.count(), 0)

  await page.reload()
  await openKey(page, plain)
  await page.evaluate(failCommitOf('delete'))
  await page.getByRole('button', { name: 'Remove from this browser' }).click()
  await page.getByText(/^Open a key file|^This browser could not remove the key/).waitFor()
  t.equal(await held.count(), 1)
  t.strictSame(complaints, [])
})

await t.test('removing a key spares the one that another tab has stored since', async (t) => {
  const { page } = await signing(t, () => '/key')
  await openKey(page, plain)
  await page.getByText('This browser signs as carol').waitFor()
  const [other] = await Promise.all([
    page.waitForEvent('popup'),
    page.evaluate('void open(location.href)'),
  ])
  await other.getByRole('button', { name: 'Remove from this browser' }).click()
  await other.getByLabel('Your id in the cluster').fill('dave')
  await other.getByLabel('Allow an export').uncheck()
  await other.getByRole('button', { name: 'Create key' }).click()
  await other.getByText('This browser signs as dave').waitFor()
  await page.getByRole('button', { name: 'Remove from this browser' }).click()
  await page.getByText('This browser signs as dave').waitFor()
  await page.reload()
  await t.resolves(page.getByText('This browser signs as dave').waitFor())
})

await t.test('with a stored key, the page is never drawn as if there were none', async (t) => {
  const { page } = await signing(t, () => '/key')
  await openKey(page, plain)
  await page.getByText('This browser signs as carol').waitFor()
  // The page's patience with a slow disk must not run out.
  await page.clock.install({ time: 0 })
  await page.clock.pauseAt(Date.now())
  await page.addInitScript(`new MutationObserver(() => {
    window.firstSigner ??= document.querySelector('.signer')?.textContent
  }).observe(document, { childList: true, subtree: true })`)
  await page.reload()
  await page.locator('.signer').waitFor()
  t.equal(await page.evaluate('firstSigner'), 'carol')
})

await t.test("the page starts although the browser's storage never answers", async (t) => {
  const { page } = await signing(t, () => '/changes')
  await page.addInitScript('indexedDB.open = () => ({})')
  await page.reload()
  await t.resolves(page.getByRole('link', { name: 'Raise it' }).waitFor())
})
