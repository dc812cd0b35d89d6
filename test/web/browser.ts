/** The status page of a fake node in a real browser. */
import path from 'node:path'
import axe from 'axe-core'
import { chromium, type Browser, type Page, type Request } from 'playwright-core'
import t, { type Test } from 'tap'
import { startStatus } from '../../src/server/api/status-port/index.js'
import type { StatusOptions, StatusServer } from '../../src/server/api/status-port/server.js'
import type { MessagesPort } from '../../src/server/api/status-port/changes/signing-routes.js'
import { load } from '../repo/runner-scripts.js'
import { FakeNode, type FakeChange } from '../support/fake-admin-node.js'

export interface PageHarness {
  readonly node: FakeNode
  readonly status: StatusServer
  readonly page: Page
  /** The browser's errors, warnings and failed requests. */
  readonly complaints: string[]
}

export interface PageOptions {
  readonly node?: FakeNode
  readonly changes?: FakeChange[]
  readonly width?: number
  readonly dark?: boolean
  /** The route after the `#`. */
  readonly view?: string
  /** Receives the messages that are signed in the page. */
  readonly messages?: MessagesPort
  /** Further options of the status server. */
  readonly status?: Partial<StatusOptions>
}

const browser = await launch()
// The files of a process share the browser. `t.after` runs when the last has ended, `t.teardown` after each.
t.after(() => browser.close())

/** Launches a browser with a temporary profile. */
async function launch(): Promise<Browser> {
  const { findChromium } = (await load('test/chromium.js')) as { findChromium: () => string }
  return chromium.launch({
    executablePath: findChromium(),
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  })
}

export async function pageHarness(t: Test, options: PageOptions = {}): Promise<PageHarness> {
  const node = options.node ?? new FakeNode()
  node.changes = options.changes ?? []
  const { messages, view = '/' } = options
  const status = await startStatus({
    node,
    listen: '127.0.0.1:0',
    ...(messages && { messages }),
    ...options.status,
  })
  t.teardown(() => status.close())
  return { node, status, ...(await visit(t, `${status.url}/#${view}`, options)) }
}

/** Opens the URL in a new browser context, like a person on their own laptop. */
export async function visit(
  t: Test,
  url: string,
  options: Pick<PageOptions, 'width' | 'dark'> & {
    readonly trustsAnyCertificate?: boolean
    /** True for a site that is not the status page. */
    readonly isForeign?: boolean
  } = {},
): Promise<Pick<PageHarness, 'page' | 'complaints'>> {
  const page = await browser.newPage({ ignoreHTTPSErrors: options.trustsAnyCertificate === true })
  t.teardown(() => page.close())
  // This limit only ends a wait that hangs. Playwright's 30 s are too few on a busy machine.
  page.context().setDefaultTimeout(120_000)
  const complaints: string[] = []
  page.on('console', (message) => {
    // "No receipt yet" is a normal answer, although the browser logs it as an error.
    const isReceipt = message.location().url.includes('/receipts/')
    const isComplaint = ['error', 'warning'].includes(message.type()) && !isReceipt
    if (isComplaint) complaints.push(message.text())
  })
  page.on('pageerror', (error) => complaints.push(String(error)))
  // The page aborts its requests when the user leaves a view, and a search when they keep typing.
  const ofThisView = new Set<Request>()
  let isLeaving = false
  const leave = (isUnderWay: boolean): void => {
    isLeaving = isUnderWay
    ofThisView.clear()
  }
  page.on('framenavigated', () => leave(false))
  // The old view may still send requests between the change of the address and its event.
  await page.addInitScript(`addEventListener('hashchange', () => console.debug('hashchange'))`)
  page.on('console', (message) => {
    if (message.text() === 'hashchange') ofThisView.clear()
  })
  page.on('request', (request) => {
    if (request.isNavigationRequest()) leave(true)
    // The browser requests the icon at each new address, and may abort that at any time.
    if (isLeaving || request.url().endsWith('/icon.svg')) return
    const isList =
      /\/(timeline|changes|search|waiting|rollbacks|deployments|values|flags|service|join-requests)\?/.test(
        request.url(),
      )
    // A value's page stops asking who runs one change when the next one writes the value.
    if (!isList && !/\/(adoption|freezes|standing|flags|services)$/.test(request.url()))
      ofThisView.add(request)
  })
  page.on('requestfailed', (request) => {
    const isAborted = request.failure()?.errorText === 'net::ERR_ABORTED'
    if (!isAborted || ofThisView.has(request)) complaints.push(`failed: ${request.url()}`)
  })
  await page.setViewportSize({ width: options.width ?? 1200, height: 900 })
  await page.emulateMedia({ colorScheme: options.dark === true ? 'dark' : 'light' })
  await page.goto(url)
  if (options.isForeign !== true) await page.locator('[data-connection="live"]').waitFor()
  return { page, complaints }
}

/** Resolves when plots and marks have followed the new size, which they do with the next frame. */
export async function resize(page: Page, width: number, height = 900): Promise<void> {
  await page.setViewportSize({ width, height })
  await page.evaluate(
    'new Promise((done) => new ResizeObserver(() => done()).observe(document.body))',
  )
}

/** On a slow machine, and after a new revision, a change is first shown with a warning in place of its verified diff. */
export async function diffVerified(page: Page): Promise<void> {
  await page.locator('article.change[data-checked]').waitFor()
}

/** Returns the accessibility violations that axe finds, as rule and element. */
export async function faultsOf(page: Page): Promise<readonly string[]> {
  // The page's content security policy blocks injected script tags, so axe is evaluated directly.
  if (!(await page.evaluate<boolean>(`'axe' in window`))) await page.evaluate(axe.source)
  return page.evaluate<string[]>(
    `axe.run(document, { runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'] })
      .then(({ violations }) => violations.flatMap(({ id, nodes }) => nodes.map(({ target }) => id + ' ' + target)))`,
  )
}

/** Saves a screenshot if SCREENSHOTS names a folder. */
export async function picture(page: Page, name: string): Promise<void> {
  const folder = process.env['SCREENSHOTS']
  if (folder !== undefined) {
    await page.screenshot({ path: path.join(folder, `${name}.png`), fullPage: true })
  }
}

/** Clicks the button, saves the download in `folder` and returns its path. */
export async function downloaded(page: Page, button: string, folder: string): Promise<string> {
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: button }).first().click(),
  ])
  const file = path.join(folder, download.suggestedFilename())
  await download.saveAs(file)
  return file
}
