/** In a real browser: the page sends no secret in plain text, not even for a preview. */
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { featureLevelMax } from '../../src/core/approval/index.js'
import { generateIdentity, openSealedJson } from '../../src/client/api/index.js'
import { token, webhook } from '../support/made-up-secrets.js'
import { AuditHarness } from '../support/state-machine/audit-harness.js'
import { json, minute, person } from '../support/state-machine/harness.js'
import { looksRight } from './lists.js'
import { openKey, pageHarnessOf, plain } from './signing-harness.js'

const click = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()

function cluster(): AuditHarness {
  const harness = new AuditHarness({ genesis: { featureLevel: featureLevelMax } }, 8)
  harness.tick(minute)
  return harness
}

/** `sent` gets the decoded content of each signed message that the page posts. */
async function signedIn(t: Test, harness: AuditHarness, view: string) {
  const { page, node } = await pageHarnessOf(t, harness, '/key')
  await page.clock.setFixedTime(harness.machine.logTime)
  await openKey(page, plain)
  await page.getByText('This browser signs as').waitFor()
  const sent: string[] = []
  page.on('request', (request) => {
    if (!/\/(messages|previews)$/.test(request.url())) return
    const { envelope, detached } = request.postDataJSON() as {
      envelope: { payload: string }
      detached: string[]
    }
    sent.push([envelope.payload, ...detached].map(atob).join())
  })
  await page.goto(new URL(`/#${view}`, page.url()).href)
  return { page, node, sent }
}

await t.test('a proposal is stopped for its reason and its value, which it seals', async (t) => {
  const harness = cluster()
  const { secret: identity, recipient } = await generateIdentity()
  const set = {
    '/sys/people/shop': json(person('shop', { kind: 'service', scope: ['/prod/shop/**'] })),
    '/sys/services/shop': { name: 'shop', reads: ['/prod/shop'], calls: [], recipient },
  }
  harness.carry({ by: 'alice', set, kind: 'identity' }, ['bob', 'carol'])
  const at = '/prod/shop/alerts'
  const { page, node, sent } = await signedIn(t, harness, `/propose?path=${at}`)
  await page.getByLabel('New value').fill(JSON.stringify({ to: webhook }))
  await page.getByLabel('Title').fill('Send alerts')
  await page.getByLabel('Reason').fill(`It needs ${token}`)
  await click(page, 'Preview')
  await page.getByText('There seems to be a secret in the reason.').waitFor()
  await page.getByLabel('Reason').fill('Nobody reads the mail.')
  await click(page, 'Preview')
  await page.getByText(`There seems to be a secret in plain text at ${at}.`).waitFor()
  await looksRight(t, page, 'found-secret', 360)
  t.same(sent, [])

  await click(page, `Seal it: ${at}`)
  await click(page, 'Sign and propose')
  await page.waitForURL(/#\/changes\//)
  t.notOk([webhook, token].some((secret) => sent.join().includes(secret)))
  for (const name of ['alice', 'bob'])
    node.applied(harness.approve(name, page.url().slice(-32)).events)
  const content = harness.machine.reads.get(at)?.content
  t.same(content?.kind === 'sealed' && (await openSealedJson(at, content, identity)), {
    to: webhook,
  })
})

await t.test('a comment and a rejection wait until their author says it is none', async (t) => {
  const harness = cluster()
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/limit': 25 } })
  const { page, sent } = await signedIn(t, harness, `/changes/${changeId}`)
  await page.getByLabel('Ask or answer').fill(`Is it ${token}?`)
  await click(page, 'Sign and send')
  await page.getByText('There seems to be a secret in the comment.').waitFor()
  await looksRight(t, page, 'secret-in-comment', 360)
  await page.getByLabel('Not a secret').check()
  await page.getByLabel('Ask or answer').fill(`Is it ${webhook}?`)
  await click(page, 'Sign and send')
  await page.getByRole('checkbox', { name: 'Not a secret', checked: false }).waitFor()
  t.same(sent, [], 'another text is checked again')
  await page.getByLabel('Not a secret').check()
  await click(page, 'Sign and send')
  await page.getByText('Your comment is recorded.').waitFor()

  await page.getByRole('button', { name: /^Reject/ }).click()
  const dialog = page.getByRole('dialog')
  await dialog.getByLabel('Reason').fill(`Use ${token}`)
  await click(page, 'Sign: reject')
  await dialog.getByText('There seems to be a secret in the reason.').waitFor()
  t.equal(sent.length, 1)
  await dialog.getByLabel('Not a secret').check()
  await click(page, 'Sign: reject')
  await dialog.waitFor({ state: 'hidden' })
  t.equal(sent.length, 2)
})
