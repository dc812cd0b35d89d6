/** The tasks of the People view, as a person does them. Each begins on any view of the page. */
import type { Page } from 'playwright-core'
import { button, link, propose } from './changes-steps.js'

export async function openPeople(page: Page): Promise<void> {
  await page
    .getByRole('navigation', { name: 'Sections' })
    .getByRole('link', { name: 'People' })
    .click()
  await page.locator('.people[aria-busy="false"]').waitFor()
}

export async function openMember(page: Page, id: string): Promise<void> {
  await openPeople(page)
  await link(page, id).click()
  await page.getByRole('heading', { name: id, exact: true }).waitFor()
}

/** Returns the link to pass on. */
export async function invite(page: Page, id: string, groups: readonly string[]): Promise<string> {
  await openPeople(page)
  await link(page, 'Invite a colleague').click()
  await page.getByLabel('Name', { exact: true }).fill(id)
  for (const name of groups) await page.getByRole('checkbox', { name }).check()
  await button(page, 'Sign and get the link').click()
  return page.getByRole('textbox', { name: 'Link of the invitation' }).inputValue()
}

/** Proposes somebody who was invited and asks to join. Returns the id of the change. */
export async function proposeInvited(page: Page, fingerprint: string): Promise<string> {
  await openPeople(page)
  await page.locator('.notice', { hasText: fingerprint }).getByRole('link').click()
  await page.locator('.key-code', { hasText: fingerprint }).waitFor()
  return propose(page)
}

/** Proposes somebody who has logged in and asks to join. Returns the id of the change. */
export async function proposeLoggedIn(page: Page, email: string, group: string): Promise<string> {
  await openPeople(page)
  await page.locator('.notice', { hasText: email }).getByRole('link').click()
  await page.getByRole('checkbox', { name: group }).check()
  await button(page, 'Continue').click()
  return propose(page)
}

/** Returns the id of the change. */
export async function joinGroup(page: Page, id: string, group: string): Promise<string> {
  await openMember(page, id)
  await link(page, 'Change groups').click()
  await page.getByRole('checkbox', { name: group }).check()
  await button(page, 'Continue').click()
  return propose(page)
}

/** Opens the form that shows what a removal would do. */
export async function openRemoval(page: Page, id: string): Promise<void> {
  await openMember(page, id)
  await link(page, `Remove ${id}`).click()
  await page.getByRole('heading', { name: `Remove ${id}` }).waitFor()
}

/** Returns the id of the change. */
export async function remove(page: Page, id: string): Promise<string> {
  await openRemoval(page, id)
  return propose(page)
}

/** Follows the link to rotate a secret that a removed person has seen. */
export async function openRotation(page: Page, id: string, path: string): Promise<void> {
  await openPeople(page)
  await page.getByRole('link', { name: /^Removed/ }).click()
  await page
    .getByRole('list', { name: `Secrets that ${id} has seen` })
    .getByRole('link', { name: `Rotate ${path}`, exact: true })
    .click()
  await page.waitForURL(/#\/propose\?/)
}
