/** Times the page's overview in a browser, after an import of many values and after one of few. */
import { existsSync } from 'node:fs'
import { chromium, type Browser } from 'playwright-core'
import { limits } from '../../../src/core/approval/index.js'
import { median } from '../cost.js'
import { startLargeCluster } from './large-cluster.js'

const fewValues = 100
const laterVisitsOfNode = 3

/** Medians over the nodes. Every visit is made with an empty browser cache. */
interface Visits {
  readonly values: number
  /** The first visit since the node started. */
  readonly firstMs: number
  readonly laterMs: number
}

export interface OverviewFigures {
  readonly few: Visits
  readonly many: Visits
}

/** Keeps its two clusters beside `directory`. Returns null if there is no browser. */
export async function measureOverview(
  directory: string,
  values: number,
): Promise<OverviewFigures | null> {
  const executablePath = process.env['CHROMIUM_PATH'] ?? '/usr/bin/chromium'
  if (!existsSync(executablePath)) return null
  const browser = await chromium.launch({
    executablePath,
    args: ['--no-sandbox', '--disable-gpu', '--disable-background-networking'],
  })
  try {
    return {
      few: await visitCluster(browser, directory, fewValues),
      many: await visitCluster(browser, directory, values),
    }
  } finally {
    await browser.close()
  }
}

/** Nothing follows the import, so every row of the overview is a change of the largest size. */
async function visitCluster(browser: Browser, directory: string, values: number): Promise<Visits> {
  const cluster = await startLargeCluster(`${directory}-of-${values}`, {
    values,
    valuesInChange: limits.largeOpsMax,
    largeValues: 0,
    closedChanges: 0,
    openChanges: 0,
    watchers: 1,
  })
  try {
    await cluster.turns.takeWhenQuiet()
    const first: number[] = []
    const later: number[] = []
    for (const { status } of cluster.running.file.nodes) {
      first.push(await visit(browser, status))
      for (let n = 0; n < laterVisitsOfNode; n += 1) later.push(await visit(browser, status))
    }
    return { values, firstMs: median(first), laterMs: median(later) }
  } finally {
    await cluster.stop()
  }
}

/** Returns the time until the live view, the lists and the panel of services are all shown. */
async function visit(browser: Browser, address: string): Promise<number> {
  const parts = ['[data-connection="live"]', 'table a[href^="#/changes/"]', '.overview-health']
  const page = await browser.newPage()
  try {
    await page.goto(`http://${address}/`, { waitUntil: 'commit' })
    // Playwright's own waits poll up to 500 ms apart.
    return await page.evaluate<number>(`new Promise((resolve, reject) => {
      setTimeout(() => reject(new Error('The overview has not appeared.')), 120000)
      setInterval(() => {
        if (${JSON.stringify(parts)}.every((part) => document.querySelector(part))) resolve(performance.now())
      }, 5)
    })`)
  } finally {
    await page.close()
  }
}

export function overviewLines(figures: OverviewFigures | null): string {
  if (figures === null) return 'Not measured: the overview needs Chromium. Set CHROMIUM_PATH.'
  const { few, many } = figures
  const lineOf = (name: string, key: 'firstMs' | 'laterMs'): string => {
    const ratio = many[key] / few[key]
    return (
      `overview at ${many.values} values, by ${few.values}, ${name}: ` +
      `${many[key].toFixed(0)} ms / ${few[key].toFixed(0)} ms = ${ratio.toFixed(2)}`
    )
  }
  return [lineOf('first visit after a start', 'firstMs'), lineOf('later visits', 'laterMs')].join(
    '\n',
  )
}
