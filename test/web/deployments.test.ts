/** Who deployed what, where, when and approved by whom: in a real browser, of a real state machine. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { deploymentPath, deploymentValue } from '../../src/domain/deployments/index.js'
import { sha256Hex } from '../../src/core/signing/index.js'
import { breakGlass, emergency } from '../support/state-machine/emergencies.js'
import { json, minute } from '../support/state-machine/harness.js'
import { resize } from './browser.js'
import { checkEveryScreen } from './every-screen.js'
import { busyHarness } from './many-changes.js'
import { looksRight, shows } from './lists.js'
import { openKey, plain, pageHarnessOf } from './signing-harness.js'
import { findHotfixLink } from './values-steps.js'

const hashOf = (text: string): string => sha256Hex(new TextEncoder().encode(text))

await t.test(
  'approvals with what became of them, by target and digest, with receipts',
  async (t) => {
    const { harness, propose, fieldsOf } = busyHarness()
    const deploy = (name: string, target: string, approvers: readonly string[]) => {
      const artifact = `registry.example/shop/${name}`
      const source = { repository: 'git.example/shop', commit: hashOf(artifact).slice(0, 40) }
      const deployment = { artifact, target, source, digest: `sha256:${hashOf(name)}` }
      const path = deploymentPath(deployment)
      const set = { [path]: deploymentValue(deployment) }
      harness.tick(minute)
      const changeId = propose(fieldsOf('alice', `Deploy ${name} to ${target}`, set), approvers)
      return { ...deployment, path, changeId }
    }
    const bad = deploy('payments:1.4.1', 'prod/payments', ['bob', 'carol'])
    const staged = deploy('payments:1.4.2', 'staging/payments', ['bob', 'erin'])
    const good = deploy('payments:1.4.2', 'prod/payments', ['carol', 'dave'])
    propose(fieldsOf('dave', 'Revoke payments:1.4.1', { [bad.path]: null }), ['bob', 'erin'])
    propose(fieldsOf('dave', 'Not an approval', { [bad.path.replace('prod', 'x')]: 1 }), [
      'bob',
      'erin',
    ])
    const waiting = deploy('checkout:7.0.0', 'prod/checkout', ['bob'])
    const { page, node, complaints } = await pageHarnessOf(t, harness, '/deployments')
    await shows(page, 'Waiting changes', ['Deploy checkout:7.0.0 to prod/checkout'])
    await shows(page, 'Deployments', [good.artifact, staged.artifact, bad.artifact])
    const rows = page.getByRole('table', { name: 'Deployments' }).locator('tbody tr')
    t.match(await rows.allInnerTexts(), [
      /sha256:\w{12}\s+commit \w{8}\s+prod\/payments\s+alice\s+carol\s+dave\s+\d+ min ago\s+active/,
      /staging\/payments/,
      /revoked\s+\d+ min ago by dave, bob, erin/,
    ])
    await looksRight(t, page, 'deployments')
    // At this width, the name of an artifact does not fit into its column of the history.
    await resize(page, 1000)
    const linesOfVersions = `[...document.querySelectorAll('.changes-title a:has(wbr)')].map((link) => {
      const range = new Range()
      range.selectNode(link.lastChild)
      return range.getClientRects().length
    })`
    t.same(
      new Set(await page.evaluate<number[]>(linesOfVersions)),
      new Set([1]),
      'no version breaks',
    )

    node.receipts.set(good.changeId, Buffer.from('{"the":"receipt"}'))
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      rows.first().getByRole('button', { name: 'Download receipt' }).click(),
    ])
    t.equal(readFileSync(await download.path(), 'utf8'), '{"the":"receipt"}')

    node.applied(harness.approve('carol', waiting.changeId).events)
    await rows.first().getByText(waiting.artifact).waitFor()
    await page.getByRole('searchbox').fill(bad.artifact)
    await shows(page, 'Deployments', [bad.artifact])
    await page.getByRole('searchbox').fill(`${good.artifact}@${good.digest}`)
    await shows(page, 'Deployments', [good.artifact, staged.artifact])
    await page.getByRole('link', { name: 'prod/payments' }).click()
    await shows(page, 'Deployments', [good.artifact, bad.artifact])
    t.equal(new URL(page.url()).hash, '#/deployments?target=prod%2Fpayments')
    t.strictSame(complaints, [])
  },
)

await t.test('an approver is shown what was said against the same digest', async (t) => {
  const { harness, propose, fieldsOf } = busyHarness()
  const key = { target: 'prod/till', digest: `sha256:${hashOf('till')}` }
  const path = deploymentPath(key)
  const ask = (artifact: string, approvers?: readonly string[]) =>
    propose(fieldsOf('alice', artifact, { [path]: { ...key, artifact } }), approvers)
  ask('first', ['bob', 'erin'])
  propose(fieldsOf('dave', 'Revoke it', { [path]: null }), ['bob', 'erin'])
  harness.reject('erin', ask('second'))
  const { page, complaints } = await pageHarnessOf(t, harness, '/key')
  await openKey(page, plain)
  await page.getByText('carol').first().waitFor()
  await page.goto(new URL(`/#/changes/${ask('third')}`, page.url()).href)
  const said = [/for prod\/till: .* by dave revoked the approval/, /was rejected by erin/]
  const list = page.getByRole('list', { name: 'Earlier objections' })
  await list.waitFor()
  t.match(await list.getByRole('link').allInnerTexts(), said)
  await page.getByRole('button', { name: 'Approve' }).click()
  await page.getByRole('dialog').getByText('was rejected by erin').waitFor()
  t.strictSame(complaints, [])
})

await t.test(
  'each target has its current version first, and what waits can be hurried',
  async (t) => {
    const { harness, propose, fieldsOf } = busyHarness()
    const fieldsFor = (name: string, target: string) => {
      const deployment = {
        artifact: `registry.example/${name}`,
        target,
        digest: `sha256:${hashOf(name)}`,
      }
      return fieldsOf('alice', `Deploy ${name}`, {
        [deploymentPath(deployment)]: deploymentValue(deployment),
      })
    }
    const slow = propose(fieldsFor('shop:1.4.1', 'prod/shop'))
    propose(fieldsFor('shop:1.5', 'prod/shop'), ['bob', 'carol'])
    for (const name of ['bob', 'carol']) harness.approve(name, slow)
    propose(fieldsFor('till:1', 'prod/till'), ['bob', 'carol'])
    const waiting = propose(fieldsFor('till:3', 'prod/till'))
    const { page, node } = await pageHarnessOf(t, harness, '/deployments')
    await page.getByText('No rule lets two people deploy a hotfix').waitFor()
    t.equal(await page.getByRole('link', { name: 'Make it a hotfix' }).count(), 0)

    const rules = breakGlass.rules.map((rule) => ({ ...rule, paths: ['/deployments/**'] }))
    const set = { '/sys/policies/hotfixes': json({ ...breakGlass, rules }) }
    harness.carry({ by: 'alice', kind: 'policy', set }, ['bob', 'carol'])
    const { changeId } = harness.propose({ ...emergency({}), ...fieldsFor('till:2', 'prod/till') })
    node.applied(harness.approve('bob', changeId).events)
    const link = await findHotfixLink(page, 'Deploy till:3')
    t.equal(await link.getAttribute('href'), `#/emergency?change=${waiting}&hotfix=1`)
    const rows = page.getByRole('table', { name: 'Current versions' }).locator('tbody tr')
    await rows.getByText('till:2').waitFor()
    t.match(await rows.allInnerTexts(), [
      /prod\/shop\s+registry\.example\/shop:1\.5.*active\s*$/s,
      new RegExp(
        `prod/shop.*shop:1\\.4\\.1.*but overtaken by shop:1\\.5 sha256:${hashOf('shop:1.5').slice(0, 12)}`,
        's',
      ),
      /prod\/till.*till:2.*emergency, not ratified/s,
    ])
    await page.getByText('Check what runs there').waitFor()
    t.match(await page.getByRole('heading', { level: 2 }).allInnerTexts(), [
      /Current/,
      /Waiting/,
      /History/,
    ])
    await checkEveryScreen(t, page, 'current-versions')
  },
)

await t.test('a hotfix stays current, unless what waited is known to be newer', async (t) => {
  const { harness, propose, fieldsOf } = busyHarness()
  const rules = breakGlass.rules.map((rule) => ({ ...rule, paths: ['/deployments/**'] }))
  const set = { '/sys/policies/hotfixes': json({ ...breakGlass, rules }) }
  harness.carry({ by: 'alice', kind: 'policy', set }, ['bob', 'carol'])
  const fieldsFor = (author: string, artifact: string, target: string, build: string) => {
    const deployment = { artifact, target, digest: `sha256:${hashOf(build)}` }
    return fieldsOf(author, `${author}: ${build} to ${target}`, {
      [deploymentPath(deployment)]: deploymentValue(deployment),
    })
  }
  for (const [target, waited, hurried] of [
    ['prod/cart', 'cart', 'cart'],
    ['prod/shop', 'shop:1.5', 'shop:1.4'],
  ] as const) {
    const slow = propose(fieldsFor('dave', waited, target, 'slow'))
    propose(fieldsFor('dave', hurried, target, 'fast'))
    const hotfix = { ...emergency({}), ...fieldsFor('alice', hurried, target, 'fast') }
    harness.approve('bob', harness.propose(hotfix).changeId)
    for (const name of ['bob', 'carol']) harness.approve(name, slow)
  }
  const { page } = await pageHarnessOf(t, harness, '/deployments')
  const rows = page.getByRole('table', { name: 'Current versions' }).locator('tbody tr')
  await rows.getByText('shop:1.5').waitFor()
  const [slow, fast] = ['slow', 'fast'].map((build) => `sha256:${hashOf(build).slice(0, 12)}`)
  const texts = await rows.allInnerTexts()
  t.equal(texts.length, 3)
  t.match(texts, [
    new RegExp(`${fast}.*emergency`, 's'),
    new RegExp(`${slow}.*overtaken by cart ${fast}`, 's'),
    /shop:1\.5.*active\s*$/s,
  ])
  await checkEveryScreen(t, page, 'overtaken-by-hotfix')
})
