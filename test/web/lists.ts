/** Assertions about views with lists. */
import type { Page } from 'playwright-core'
import type { Test } from 'tap'
import { faultsOf, picture, resize } from './browser.js'

/** Waits until the table has these rows, in this order. */
export async function shows(page: Page, name: string, titles: readonly string[]): Promise<void> {
  let table = page.getByRole('table', { name, exact: true })
  for (const [at, hasText] of titles.entries()) {
    const isLast = at === titles.length - 1 ? ':last-child' : ''
    const has = page.locator(`tbody tr:nth-child(${at + 1})${isLast} th a`, { hasText })
    table = table.filter({ has })
  }
  await table.waitFor()
}

/** Asserts that axe finds nothing and nothing overflows, on a phone in dark mode and on a desktop. */
export async function looksRight(
  t: Test,
  page: Page,
  name: string,
  phoneWidth = 390,
): Promise<void> {
  for (const [width, colorScheme] of [
    [phoneWidth, 'dark'],
    [1280, 'light'],
  ] as const) {
    await resize(page, width)
    await page.emulateMedia({ colorScheme })
    await picture(page, `${name}-${width}`)
    const scrolled = await page.evaluate<number>('document.documentElement.scrollWidth')
    t.same([await faultsOf(page), scrolled], [[], width], `${name} ${width}`)
  }
}
