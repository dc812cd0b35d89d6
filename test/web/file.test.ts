/** In a real browser: the values of a chart are reviewed as their file. */
import t from 'tap'
import { featureLevelMax } from '../../src/core/approval/index.js'
import type { Json } from '../../src/core/signing/index.js'
import { hour, minute } from '../support/state-machine/harness.js'
import { looksRight } from './lists.js'
import { ReviewHarness } from './review-harness.js'
import { openKey, pageHarnessOf, plain } from './signing-harness.js'

const components = ['web', 'worker', 'scheduler', 'mailer', 'search', 'cache', 'proxy', 'exporter']
const settings: Readonly<Record<string, Json>> = {
  replicas: 3,
  'image/repository': 'registry.example/shop',
  'image/tag': 'v2.4.1',
  'resources/cpu': '500m',
  'resources/memory': '512Mi',
  'tls/enabled': true,
  'tls/verify': true,
  env: [{ name: 'LOG_LEVEL', value: 'info' }],
}
const sections = ['replicas', 'image', 'resources', 'tls', 'env']
const chart = {
  ...Object.fromEntries(
    components.flatMap((component) =>
      Object.entries(settings).map(
        ([name, value]) => [`/prod/chart/${component}/${name}`, value] as const,
      ),
    ),
  ),
  '/prod/chart/~layout': {
    order: {
      '': components,
      ...Object.fromEntries(components.map((name) => [`/${name}`, sections])),
    },
  },
}

const harness = new ReviewHarness(featureLevelMax)

await t.test('a new file has its own lines, and no row for its layout', async (t) => {
  const { changeId } = harness.propose({ by: 'alice', title: 'Import values.yaml', set: chart })
  const { page } = await pageHarnessOf(t, harness, `/changes/${changeId}`)
  for (const approvers of [[], ['bob', 'carol']]) {
    for (const person of approvers) harness.approve(person, changeId)
    await page.reload()
    await page.locator('.file-head').getByText('64 new').waitFor()
    const lines = await page.locator('.differences .diff-line').allTextContents()
    t.same(lines.slice(0, 3), ['+ web:', '+   replicas: 3', '+   image:'])
    t.equal(lines.length, 14 * components.length)
    t.notMatch(await page.locator('.differences').innerText(), 'layout')
  }
  t.equal(harness.change(changeId).state, 'ACTIVE')
})

await t.test('findings and comments stand at their lines, and the rest is folded', async (t) => {
  harness.tick(minute)
  harness.tick(hour)
  const path = '/prod/chart/search/tls/verify'
  const set = { '/prod/chart/worker/image/tag': 'v2.5.0', [path]: false }
  const { changeId } = harness.propose({ by: 'alice', title: 'Update the worker', set })
  harness.analyse(changeId)
  const { page, complaints } = await pageHarnessOf(t, harness, '/key')
  await openKey(page, plain)
  await page.getByText('This browser signs as').waitFor()
  await page.goto(new URL(`/#/changes/${changeId}`, page.url()).href)
  await page.locator('.file-head').waitFor()
  const line = page.locator(`.differences [data-path="${path}"]`)
  t.match(await line.innerText(), /^\+ +verify: false\n.*risk/)
  t.equal(await page.locator('.differences .diff-line').count(), 16)
  await line.getByRole('button', { name: `Comment on ${path}` }).click()
  await line.getByRole('textbox').fill('Why is this off?')
  await line.getByRole('button', { name: 'Sign and send' }).click()
  await line.getByText('unanswered').waitFor()
  await looksRight(t, page, 'file')
  await page.getByRole('button', { name: 'Show 15 unchanged lines worker' }).click()
  t.equal(await page.locator('.differences .diff-line').count(), 31)
  await page.getByRole('button', { name: 'Approve', exact: true }).click()
  await t.resolves(page.getByRole('dialog').getByText('yaml: 2 changed').waitFor())
  t.same(complaints, [])
})
