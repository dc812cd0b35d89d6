/** The page trusts no node: it verifies receipts itself, with the code of `audit verify`. */
import t from 'tap'
import { encodeCanonical, type Json } from '../../src/core/signing/index.js'
import { approve, keyedHarness } from '../support/state-machine/authenticators.js'
import { minute } from '../support/state-machine/harness.js'
import { ReceiptHarness } from '../support/state-machine/receipt-harness.js'
import { FakeNode } from '../support/fake-admin-node.js'
import { picture, pageHarness } from './browser.js'

const harness = new ReceiptHarness()
harness.tick(minute)
const changeId = harness.activated({ '/prod/limit': 25 }, { title: 'Raise the limit' })
const receipt = await harness.receiptBytes(changeId)
const other = await harness.receiptBytes(harness.activated({ '/prod/limit': 26 }))
const forged = new TextEncoder().encode(new TextDecoder().decode(receipt).replace('"bob"', '"eve"'))
const genesis = encodeCanonical(harness.genesis as unknown as Json)

/** That gives this receipt. */
function nodeWith(bytes: Uint8Array | null): FakeNode {
  const node = new FakeNode()
  node.machine = harness.machine
  node.clusterId = harness.clusterId
  if (bytes !== null) node.receipts.set(changeId, bytes)
  return node
}

await t.test('a change is verified when its receipt proves what is shown', async (t) => {
  const node = nodeWith(receipt)
  const { page, complaints } = await pageHarness(t, { node, view: `/changes/${changeId}` })
  const proof = page.locator('[data-proof="valid"]')
  await proof.waitFor()
  t.match(await proof.innerText(), /^verified in this browser$/)
  await proof.locator('summary').click()
  await proof.getByText('proposed by alice, approved by bob, carol').waitFor()
  await picture(page, 'proof')
  t.strictSame(complaints, [])
})

await t.test('signatures of passkeys and security keys are verified here too', async (t) => {
  const { harness, alice, bob, synced } = keyedHarness()
  const { changeId } = harness.propose({ by: 'alice', signer: alice })
  approve(harness, 'bob', changeId, bob)
  approve(harness, 'carol', changeId, synced)
  harness.certify()
  const node = Object.assign(new FakeNode(), {
    machine: harness.machine,
    clusterId: harness.clusterId,
  })
  node.receipts.set(changeId, await harness.receiptBytes(changeId))
  const { page } = await pageHarness(t, { node, view: `/changes/${changeId}` })
  await t.resolves(page.locator('[data-proof="valid"]').waitFor())
})

await t.test('what is not proven is never called verified', async (t) => {
  const lies: readonly (readonly [string, Uint8Array | null, string, RegExp])[] = [
    ['a forged receipt', forged, 'invalid', /failed verification/],
    ['that of another change', other, 'invalid', /failed verification/],
    ['no receipt yet', null, 'undecided', /not verified/],
  ]
  for (const [lie, bytes, verdict, text] of lies) {
    const { page } = await pageHarness(t, { node: nodeWith(bytes), view: `/changes/${changeId}` })
    const proof = page.locator(`[data-proof="${verdict}"]`)
    await proof.waitFor()
    t.match(await proof.innerText(), text, lie)
  }
})

await t.test('a receipt that comes later is looked at again', async (t) => {
  const { node, page } = await pageHarness(t, {
    node: nodeWith(null),
    view: `/changes/${changeId}`,
  })
  await page.locator('[data-proof="undecided"]').waitFor()
  node.receipts.set(changeId, receipt)
  await page.locator('[data-proof="valid"]').waitFor()
  t.pass('without a reload')
})

await t.test('a person checks a file by a genesis of his own', async (t) => {
  const { status, page, complaints } = await pageHarness(t, { width: 360, dark: true })
  await page.goto(`${status.url}/verify`)
  // The stream of events ends with the page before it.
  complaints.length = 0
  const file = (name: string, bytes: Uint8Array) => ({
    name,
    mimeType: 'application/json',
    buffer: Buffer.from(bytes),
  })
  const result = page.locator('#result')
  const files = page.locator('#files')
  await files.setInputFiles([file('change.receipt.json', receipt)])
  await page.getByText('Genesis: not chosen yet.').waitFor()
  await files.setInputFiles([file('genesis.json', genesis)])
  await result.getByRole('heading', { name: 'valid', exact: true }).waitFor()
  t.match(
    await result.innerText(),
    /Raise the limit[^]*\/prod\/limit = 25[^]*2 of 2 required approvals/,
  )
  await picture(page, 'verify-narrow-dark')
  t.equal(await page.evaluate<number>('document.documentElement.scrollWidth'), 360)
  await page.evaluate(`new MutationObserver(() => {
    const text = document.querySelector('main').textContent
    if (text.includes('forged.json')) window.firstVerdict ??= document.querySelector('#result h2')?.textContent
  }).observe(document, { childList: true, characterData: true, subtree: true })`)
  await files.setInputFiles([file('forged.json', forged)])
  await result.getByRole('heading', { name: 'not valid' }).waitFor()
  t.equal(await page.evaluate('firstVerdict'), 'not valid', 'never that of the previous file')
  const stranger = new ReceiptHarness({ genesis: { name: 'other' } }).genesis as unknown as Json
  const strange = encodeCanonical(stranger)
  await files.setInputFiles([file('change.json', receipt), file('o.json', strange)])
  await result.getByText('it belongs to another cluster').waitFor()
  t.strictSame(complaints, [])
})
