/** An emergency that nobody ratifies in time, as the tabs see it that are open meanwhile. */
import t from 'tap'
import { featureLevelMax } from '../../src/core/approval/index.js'
import { emergency, harnessOf } from '../support/state-machine/emergencies.js'
import { day, hour } from '../support/state-machine/harness.js'
import { picture, visit } from './browser.js'
import { button, openChange } from './changes-steps.js'
import { looksRight } from './lists.js'
import { keyActive, openKey, pageHarnessOf, plain } from './signing-harness.js'

await t.test('its tabs say that it is undone, and offer no ratification', async (t) => {
  // The browser signs by its own clock.
  const harness = harnessOf({ genesis: { createdAt: Date.now() - hour } }, featureLevelMax)
  const title = 'Raise the limit at once'
  const { changeId } = harness.carry({ ...emergency({ '/prod/a': 4711 }), title }, ['bob'])
  harness.tick()
  const { page, node, status, complaints } = await pageHarnessOf(t, harness, '/key')
  await openKey(page, plain)
  await keyActive(page)
  await openChange(page, changeId)
  const { page: overview } = await visit(t, `${status.url}/#/`)
  const { page: value } = await visit(t, `${status.url}/#/value?path=/prod/a`)
  const current = value.locator('section', {
    has: value.getByRole('heading', { name: 'Current value' }),
  })
  const waiting = overview.getByRole('table', { name: /wait/i }).getByText(title)
  const deadline = page.getByText('unless it is ratified')
  await Promise.all(
    [current.getByText('4711').first(), waiting, deadline.first()].map((one) => one.waitFor()),
  )
  await button(page, 'Ratify').click()
  const sign = page.getByRole('dialog').getByRole('button', { name: /^Sign/, disabled: false })
  await sign.waitFor()

  node.applied(harness.tick(day + hour).events)
  t.equal(harness.state(changeId), 'ROLLED_BACK')
  await page
    .locator('.byline')
    .getByText(/^rolled back$/i)
    .waitFor()
  await sign.waitFor({ state: 'detached' })
  await picture(page, 'lapsed-dialog')
  await page.keyboard.press('Escape')
  await page
    .getByText(/not ratified|had not been ratified|nobody ratified/)
    .first()
    .waitFor()
  t.strictSame([await button(page, 'Ratify').count(), await deadline.count()], [0, 0])
  await looksRight(t, page, 'lapsed')
  await waiting.waitFor({ state: 'detached' })
  await looksRight(t, overview, 'lapsed-overview')
  await current.filter({ hasNotText: '4711' }).waitFor()
  await looksRight(t, value, 'lapsed-value')
  t.strictSame(complaints, [])
})
