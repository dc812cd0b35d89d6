/** In a real browser: the verdict of a trial arrives above the difference, in the question, and in the list. */
import t from 'tap'
import { FakeNode } from '../support/fake-admin-node.js'
import { checkedCluster } from '../cli/checked-cluster.js'
import { tryingServices } from '../cli/trying-services.js'
import { pageHarness } from './browser.js'
import { looksRight } from './lists.js'
import { keyActive, openKey } from './signing-harness.js'

const { at, client, propose, change } = await checkedCluster(t)
const { answer } = await tryingServices(client, at('.'), {
  web: '/prod/web/**',
  cart: '/prod/web/**',
})

await t.test(
  'a verdict arrives live, and a failure stops a signature that was about to be given',
  async (t) => {
    const id = await propose('--set', '/prod/web/nginx.conf="server {\\n  lisen 80;\\n}\\n"')
    const node = new FakeNode()
    node.machine = client.machine
    node.clusterId = client.machine.status().clusterId
    node.receipt = (changeId) => client.receipt(changeId)
    const apply = client.machine.apply.bind(client.machine)
    client.machine.apply = (...given) => {
      const applied = apply(...given)
      node.applied(applied.events)
      return applied
    }
    const { page, complaints } = await pageHarness(t, {
      node,
      view: '/key',
      status: { config: 'loopback' },
      messages: {
        callers: 'loopback',
        noise: { waitMs: () => 0, charge: () => undefined },
        preview: async (message) => (await client.preview(message)).value,
        submit: (message) => client.decide(message),
      },
    })
    const go = (view: string) => page.goto(new URL(`/#${view}`, page.url()).href)
    const button = (name: string) => page.getByRole('button', { name, exact: true })
    await openKey(page, at('c/people/bob.key.pem'))
    await keyActive(page)
    await go(`/changes/${id}`)
    const trials = page.locator('.content').getByRole('group', { name: 'Trials' })
    await trials.getByText('Not tried by cart, web.').waitFor()

    await answer(
      id,
      'web',
      'pass',
      'web starts with this.\nTried: the validator, a start until healthy.',
    )
    await answer(
      id,
      'cart',
      'pass',
      'cart starts with this.\nwarning: GET /api/x answers 500, and 200 today.',
    )
    await trials.getByText('Trial of cart passed with warnings.').waitFor()
    t.match(await trials.innerText(), /answers 500.*Trial of web passed/s)
    await looksRight(t, page, 'trial-passed')
    const mainButton = page.locator('.decide > .first')
    t.equal(await mainButton.innerText(), 'Approve')

    await button('Approve').click()
    const dialog = page.getByRole('dialog')
    await dialog.getByRole('heading', { name: 'The trial of cart passed with warnings.' }).waitFor()
    const message = '[emerg] unknown directive <img src=x>'
    await answer(
      id,
      'web',
      'fail',
      `web does not start with this: nginx failed with exit code 1.\nerror at /prod/web/nginx.conf line 2: ${message}\nTried: the validator.`,
    )
    await dialog.getByText('The trial of web failed while you were reading.').waitFor()
    t.ok(await button('Sign: approve').isDisabled())
    await button('Review it again').click()
    await dialog.waitFor({ state: 'detached' })
    await trials.getByText(message).waitFor()
    t.match(
      await page.locator('.differences').textContent(),
      /lisen 80;.*trial of web, error\[emerg\].*\}/s,
    )
    await looksRight(t, page, 'trial-failed')
    t.equal(await mainButton.innerText(), 'Reject')

    await button('Approve').click()
    await dialog.getByRole('heading', { name: /^The trial of web failed\. .* anyway\?/ }).waitFor()
    await looksRight(t, page, 'trial-question')
    t.equal(await dialog.locator('button.first').count(), 0)
    await button('Sign: approve').click()
    await dialog.waitFor({ state: 'detached' })
    t.same((await change(id)).explanation.floor.by, ['bob'])

    await go('/changes')
    await page.getByRole('table').getByText('trial of web failed').waitFor()
    await looksRight(t, page, 'trial-list')
    t.strictSame(complaints, [])
  },
)
