/** `npm run screenshots`: makes the pictures of the manual from the page of a real cluster, in docs/images/. */
import path from 'node:path'
import { chromium } from 'playwright-core'
import { ProcessCluster } from '../../dist/cluster/testing/harness/process-cluster.js'
import { RunningServices } from '../../dist/test/support/running-services.js'
import { findChromium } from '../test/chromium.js'

const images = path.resolve(import.meta.dirname, '..', '..', 'docs', 'images')

async function countersign(cluster, ...words) {
  const outcome = await cluster.countersign(...words, '--yes')
  if (!outcome.ok) throw new Error(`countersign ${words[0]} failed: ${outcome.error.message}`)
  return outcome.result
}

/** Gives the cluster some history and two open changes. Returns the id of the one to review. */
async function fill(cluster) {
  const propose = async (title, ...words) =>
    (await countersign(cluster, 'propose', '--as', 'alice', '--title', title, ...words)).changeId
  const database = (pool) => ({ host: 'db.internal', pool, timeout_ms: 2500 })
  await cluster.carry('Connect the shop', { '/prod/shop/database': database(40) })
  await cluster.carry('Retry failed payments', { '/prod/payments/retries': 2 })
  await propose('Retry once more', '--set', '/prod/payments/retries=3')
  const set = `/prod/shop/database=${JSON.stringify(database(4))}`
  const id = await propose('Shrink the pool', '--set', set, '--reason', 'Most connections are idle')
  await countersign(cluster, 'comment', id, 'Is 4 enough at noon?', '--as', 'carol')
  return id
}

async function takePictures(page, address, changeId) {
  const save = (name) => page.screenshot({ path: path.join(images, `${name}.png`) })
  await page.goto(`http://${address}/`)
  await page.getByRole('button', { name: 'Act as bob' }).click()
  await page.getByRole('button', { name: 'Act as bob', pressed: true }).waitFor()
  await page.getByText('pool 40').first().waitFor()
  await page.getByText('no risk report').first().waitFor({ state: 'detached', timeout: 120_000 })
  await save('overview')
  await page.goto(`http://${address}/#/changes/${changeId}`)
  await page.getByRole('button', { name: 'Approve', exact: true }).waitFor()
  await page.getByTitle('quantity.cut').first().waitFor({ state: 'attached' })
  await save('review')
}

async function showServices(page) {
  const services = await RunningServices.open()
  try {
    await services.fill()
    await page.goto(`${services.url}#/services`)
    for (const text of ['1 of 3 replicas refused', '1 of 3 replicas has', 'healthy 2 replicas'])
      await page.getByText(text).waitFor({ timeout: 120_000 })
    await page.screenshot({ path: path.join(images, 'services.png') })
  } finally {
    await services.close()
  }
}

const screen = { viewport: { width: 1100, height: 820 }, timezoneId: 'UTC' }
const browser = await chromium.launch({
  executablePath: findChromium(),
  args: ['--no-sandbox', '--disable-gpu', '--disable-background-networking'],
})
try {
  const cluster = await ProcessCluster.open()
  try {
    const changeId = await fill(cluster)
    const page = await browser.newPage(screen)
    await takePictures(page, cluster.cluster.file.nodes[0].status, changeId)
  } finally {
    await cluster.close()
  }
  await showServices(await browser.newPage(screen))
} finally {
  await browser.close()
}
console.log(`Wrote the pictures in ${path.relative(process.cwd(), images)}`)
