/** What a person does with values and deployments on the page. Each step ends when its result is shown. */
import type { Locator, Page } from 'playwright-core'
import { button, propose } from './changes-steps.js'

const open = (page: Page, view: string): Promise<unknown> =>
  page.goto(new URL(`/#${view}`, page.url()).href)

/** Goes from the folder's view to the comparison of the text with it. */
export async function compareText(page: Page, folder: string, text: string): Promise<void> {
  await open(page, `/values?prefix=${folder}`)
  await page.getByRole('heading', { level: 1, name: folder }).waitFor()
  await page.getByRole('link', { name: 'Paste a file' }).click()
  await page.getByLabel('Text of the file').fill(text)
  await button(page, 'Compare').click()
  await page.getByRole('heading', { name: 'Settings', exact: true }).waitFor()
}

/** The text must raise no question. Returns the id of the change. */
export async function pasteFile(page: Page, folder: string, text: string): Promise<string> {
  await compareText(page, folder, text)
  return propose(page)
}

/** Returns the id of the change. */
export async function rotateSecret(page: Page, path: string, secret: string): Promise<string> {
  await open(page, `/value?path=${path}`)
  await page.getByRole('link', { name: 'Rotate', exact: true }).click()
  await page.getByLabel('New secret').fill(secret)
  await page.getByLabel('Only until I revoke it').check()
  return propose(page)
}

/** Approves a deployment, and the one for the next environment with it. */
export async function approveLinked(page: Page, changeId: string): Promise<void> {
  await open(page, `/changes/${changeId}`)
  await button(page, 'Approve').click()
  await button(page, 'Sign: approve 1 of 1').click()
  await page.getByText('Approved 1 of 1.').waitFor()
}

export async function findHotfixLink(page: Page, title: string): Promise<Locator> {
  await open(page, '/deployments')
  const link = page
    .getByRole('row')
    .filter({ hasText: title })
    .getByRole('link', { name: 'Make it a hotfix …' })
    .first()
  await link.waitFor()
  return link
}
