/** Times the page of a change in a browser, from the click on a link until its old values are verified. */
import { existsSync } from 'node:fs'
import { chromium, type BrowserContext } from 'playwright-core'
import type { Contender, Cost } from './contender.js'

const executablePath = process.env['CHROMIUM_PATH'] ?? '/usr/bin/chromium'

export const hasBrowser = existsSync(executablePath)

/** The sheet appears once the old values are verified. The time is the page's own, which begins with the navigation. */
const whenReviewIsShown = `new Promise((resolve) => {
  const look = () => document.querySelector('article.change') && resolve(performance.now())
  new MutationObserver(look).observe(document, { childList: true, subtree: true })
  look()
})`

/** Yields for each round the cost with an empty cache, and that of a second visit. */
export async function* visitReview(
  build: Contender,
  changeId: string,
  rounds: number,
): AsyncGenerator<Record<'first' | 'later', Cost>, void> {
  const args = ['--disable-gpu', '--disable-background-networking']
  const browser = await chromium.launch({ executablePath, args })
  try {
    for (let round = 0; round < rounds; round++) {
      const context = await browser.newContext()
      const first = await visit(build, context, changeId)
      const later = await visit(build, context, changeId)
      await context.close()
      yield { first, later }
    }
  } finally {
    await browser.close()
  }
}

async function visit(build: Contender, context: BrowserContext, changeId: string): Promise<Cost> {
  const page = await context.newPage()
  const nodesBefore = await build.nodesCpuMsWhenQuiet()
  await page.goto(`${build.page}#/changes/${changeId}`, { waitUntil: 'commit' })
  const wallMs = Number(await page.evaluate(whenReviewIsShown))
  const nodesCpuMs = (await build.nodesCpuMsWhenQuiet()) - nodesBefore
  await page.close()
  return { wallMs, ownCpuMs: Number.NaN, nodesCpuMs }
}
