/** The page makes the same evidence as the terminal, and its report can be printed. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { run } from '../cli/terminal.js'
import { FakeNode } from '../support/fake-admin-node.js'
import { auditedDays, hostileTitle, period, ticket } from '../support/state-machine/audited-days.js'
import { downloaded, faultsOf, pageHarness, picture } from './browser.js'
import { genesisOf, serve } from './serve-harness.js'

await t.test('four files that an auditor verifies', async (t) => {
  const { harness } = auditedDays()
  const node = new FakeNode()
  node.machine = harness.machine
  await serve(node, harness)
  for (const { type, subj } of harness.fields) {
    const changeId = subj.slice('change/'.length)
    if (type === 'activated') node.receipts.set(changeId, await harness.receiptBytes(changeId))
  }
  const status = { genesis: harness.genesis }
  const { page, complaints } = await pageHarness(t, { node, view: '/audit', status })
  await page.getByRole('link', { name: 'Evidence for an auditor' }).click()
  await page.getByLabel('First day').fill(period.since)
  await page.getByLabel('Last day').fill(period.until)
  await page.getByLabel('Prefix').fill('prod')
  await page.getByLabel('Prefix').press('Enter')
  t.match(await page.getByRole('alert').innerText(), /not a prefix.*such as \/prod\//)
  await page.getByLabel('Prefix').fill('/prod')
  await page.getByRole('button', { name: 'Make the evidence' }).click()
  await page.getByText('Complete under /prod/, from 2026-01-07').waitFor()
  const proof = page.getByRole('button', { name: 'Proof and receipts' })
  t.equal(await proof.count(), 0, 'the proof needs a request')
  await page.getByLabel('Add the proof').check()
  await page.getByRole('button', { name: 'Make the evidence' }).click()
  await proof.waitFor()
  for (const [width, colorScheme] of [
    [1280, 'light'],
    [390, 'dark'],
  ] as const) {
    await page.setViewportSize({ width, height: 900 })
    await page.emulateMedia({ colorScheme })
    t.strictSame(await faultsOf(page), [])
    await picture(page, `evidence-${width}`)
  }
  const folder = t.testdir()
  const report = await downloaded(page, 'Page to print', folder)
  await downloaded(page, 'List for a spreadsheet', folder)
  await downloaded(page, 'Old and new values', folder)
  await downloaded(page, 'Proof and receipts', folder)
  await writeFile(path.join(folder, 'genesis.json'), genesisOf(harness))
  const command = await page.getByText(/^countersign audit verify/).innerText()
  const words = command.replace('FOLDER', '.').split(' ').slice(1)
  const { json } = await run([...words, '--json'], { workingDirectory: folder })
  t.match(json.result, { verdict: 'valid', rows: 7 }, 'the command needs no cluster folder')

  await page.getByLabel('Last day').fill('2999-12-31')
  await page.getByRole('button', { name: 'Make the evidence' }).click()
  await page.getByText(/^Listed so far under .* does not reach 3000-01-01/).waitFor()
  await picture(page, 'evidence-unended')
  t.strictSame(complaints, [])

  await page.goto('about:blank')
  await page.setContent(await readFile(report, 'utf8'))
  t.equal(await page.locator('tbody tr').count(), 7)
  t.equal(await page.getByText(hostileTitle, { exact: true }).count(), 1, 'a title stays text')
  t.equal(await page.getByRole('link').getAttribute('href'), ticket)
  t.strictSame(await faultsOf(page), [])
  await picture(page, 'evidence-report')
})
