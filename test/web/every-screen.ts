import type { Page } from 'playwright-core'
import type { Test } from 'tap'
import { isThorough } from '../support/thorough.js'
import { faultsOf, picture, resize } from './browser.js'

const widths = [390, 1280]
const colorSchemes = ['dark', 'light'] as const

/** Checks that the view fits and is accessible on a phone and on a desk, in dark and in light. */
export async function checkEveryScreen(t: Test, page: Page, name: string): Promise<void> {
  for (const [at, width] of widths.entries()) {
    await resize(page, width)
    // Axe takes most of a test's time. The sample has each width and each scheme once.
    for (const colorScheme of isThorough ? colorSchemes : colorSchemes.slice(at, at + 1)) {
      const where = `${name}-${width}-${colorScheme}`
      await page.emulateMedia({ colorScheme })
      await picture(page, where)
      t.same(await faultsOf(page), [], where)
      t.equal(await page.evaluate<number>('document.documentElement.scrollWidth'), width, where)
    }
  }
}
