/** What a person does on the page with flags and switches. A step that proposes returns the id of its change. */
import type { Locator, Page } from 'playwright-core'
import { button, propose } from './changes-steps.js'

const go = (page: Page, view: string): Promise<unknown> =>
  page.goto(new URL(`#${view}`, page.url()).href)

export const cellOf = (page: Page, path: string): Locator =>
  page.getByRole('table', { name: 'Flags' }).getByRole('group', { name: path, exact: true })

/** `folder` is that of a service, such as `/prod/shop/`. The flag gets no switches. */
export async function createFlag(page: Page, folder: string, name: string): Promise<string> {
  await go(page, '/flags')
  await page.getByRole('link', { name: /^(New|Create the first) flag$/ }).click()
  await page.getByRole('heading', { name: 'New flag' }).waitFor()
  await page.getByLabel('Name').fill(name)
  await page.getByLabel('Environment and service').fill(folder)
  await page.getByLabel('With steps and a kill switch').uncheck()
  await button(page, 'Continue').click()
  return propose(page)
}

async function signUnderSwitch(page: Page): Promise<void> {
  await button(page.getByRole('dialog'), 'Sign and apply').click()
  await page.getByRole('link', { name: 'Signed and active' }).waitFor()
}

/** A switch must cover it. */
export async function toggleFlag(page: Page, path: string): Promise<void> {
  await go(page, '/flags')
  await cellOf(page, path).getByRole('switch').click()
  await signUnderSwitch(page)
}

/** A switch must cover it. */
export async function stepFlag(page: Page, path: string, percent: number): Promise<void> {
  await go(page, '/flags')
  await button(cellOf(page, path), `${percent} %`).click()
  await signUnderSwitch(page)
}

/** No switch may cover it. */
export async function proposePercentage(
  page: Page,
  path: string,
  percent: number,
): Promise<string> {
  await go(page, '/flags')
  await cellOf(page, path).getByRole('spinbutton').fill(String(percent))
  await button(cellOf(page, path), 'Set').click()
  return propose(page)
}

export async function openFlag(page: Page, path: string): Promise<void> {
  await go(page, '/flags')
  await cellOf(page, path).getByRole('link', { name: 'Targeting and switches' }).click()
  await page.getByRole('heading', { name: 'What does this user get?' }).waitFor()
}

/** Adds a last rule. `values` has commas between them. */
export async function proposeRule(
  page: Page,
  path: string,
  attribute: string,
  values: string,
): Promise<string> {
  await openFlag(page, path)
  await button(page, 'Add a rule').click()
  await page.getByLabel('Users whose').last().fill(attribute)
  await page.getByLabel('Values').last().fill(values)
  await button(page, 'Continue').click()
  return propose(page)
}

/** Fills in a user on the page of a flag, by the labels of the fields, and returns where the answer appears. */
export async function tryUser(
  page: Page,
  user: Readonly<Record<string, string>>,
): Promise<Locator> {
  const panel = page.locator('section', { hasText: 'What does this user get?' })
  for (const [label, text] of Object.entries(user))
    await panel.getByLabel(label, { exact: true }).fill(text)
  return panel.getByRole('status')
}

export async function createKillSwitch(page: Page, path: string, group: string): Promise<string> {
  await openFlag(page, path)
  await page.getByRole('link', { name: 'Create a kill switch' }).click()
  return proposeSwitchFor(page, group)
}

/** Without `values`, the path holds a flag, and the switch gets the suggested steps. */
export async function createSwitch(
  page: Page,
  path: string,
  group: string,
  values?: string,
): Promise<string> {
  await go(page, `/switch?path=${path}`)
  if (values !== undefined) await page.getByLabel('Allowed values').fill(values)
  return proposeSwitchFor(page, group)
}

async function proposeSwitchFor(page: Page, group: string): Promise<string> {
  await page.getByLabel(`Any member of ${group}`, { exact: true }).check()
  await button(page, 'Continue').click()
  return propose(page)
}

export async function useKillSwitch(page: Page, path: string): Promise<void> {
  await openFlag(page, path)
  await button(page, 'Turn off for all users').click()
  await signUnderSwitch(page)
}

export async function renewSwitch(page: Page, name: string): Promise<string> {
  await go(page, '/standing')
  await page.getByRole('region', { name, exact: true }).getByRole('link', { name: 'Renew' }).click()
  await button(page, 'Continue').click()
  return propose(page)
}
