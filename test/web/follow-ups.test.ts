// @slow
/** The changes that follow another, made on the page of a real node: promotions, emergencies, undone rollbacks and redactions. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Locator, Page } from 'playwright-core'
import t from 'tap'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { generateIdentity, openRevision, openSealedJson } from '../../src/client/api/index.js'
import { partOf } from '../../src/core/approval/index.js'
import { json, person } from '../support/state-machine/harness.js'
import { picture, visit } from './browser.js'
import { checkEveryScreen } from './every-screen.js'
import { openKey } from './signing-harness.js'
import {
  button,
  link,
  openChange,
  promote,
  propose,
  proposeEmergency,
  redact,
  rollBack,
  undoRollback,
} from './changes-steps.js'
import { lowerLevel } from '../support/older-cluster.js'

const stage = await ProcessCluster.open()
t.teardown(() => stage.close())

/** The page's node may not lead, and a view that is opened before it has a change shows the old values. */
async function carry(...change: Parameters<typeof stage.carry>): Promise<string> {
  const changeId = await stage.carry(...change)
  await stage.settled()
  return changeId
}

const need = [{ count: 2, group: 'operators' }]
const rule = { id: 'low-risk', paths: ['/staging/**'], propose: { groups: ['operators'] }, need }
await carry('Staging', { '/sys/policies/staging': { format: 1, rules: [rule] } })

const { page } = await visit(t, `http://${stage.cluster.file.nodes[0]!.status}/`, { width: 1280 })
await openKey(page, path.join(stage.directory, 'people', 'alice.key.pem'))
await page.getByText('This browser signs as alice').waitFor()

async function approveAs(changeId: string, people = ['bob', 'carol']): Promise<void> {
  for (const name of people) await stage.countersign('approve', changeId, '--as', name, '--yes')
  await stage.settled()
}

async function signed(changeId: string) {
  const { value: change } = await stage.client.getChange(changeId)
  const { body, rationale } = openRevision(change, { clusterId: stage.cluster.file.clusterId })
  return { ...body, rationale, state: change.state, paths: change.paths }
}

const valueAt = async (at: string) => (await stage.client.get(at)).value.content
const relatedLink = (shown: Page, words: string, changeId: string): Locator =>
  shown.locator('.related', { hasText: words }).locator(`a[href$="${changeId}"]`)
const mainText = (shown: Page) => shown.getByRole('main').innerText()

await t.test('a promotion copies what is ticked, and its review fits one screen', async (t) => {
  const usual = { pool: 10, retries: 2, banner: 'plain' }
  const under = (prefix: string, values: object) =>
    Object.fromEntries(Object.entries(values).map(([name, value]) => [prefix + name, value]))
  await carry('Staging at first', under('/staging/shop/', usual))
  await carry('Production at first', under('/prod/shop/', usual))
  const hostile = '<img src=x onerror=alert(1)>\u202e'
  const edited = { pool: 12, retries: 3, banner: hostile }
  const source = await carry('<b>Tune</b> /staging/shop/', under('/staging/shop/', edited))
  await openChange(page, source)
  await link(page, 'Promote to prod …').click()
  const banner = page.getByRole('checkbox', { name: /\/prod\/shop\/banner/ })
  await banner.waitFor()
  t.match(await mainText(page), '<img src=x onerror=alert(1)>\\u{202e}')
  await page.getByText('“<b>Tune</b> /staging/shop/”').waitFor()
  await checkEveryScreen(t, page, 'promote')
  await banner.press('Space')
  await banner.press('Enter')
  await button(page, 'Preview').click()
  await page.getByText(`Promotes change ${source}`).waitFor()
  await checkEveryScreen(t, page, 'promote-preview')
  const part = await propose(page)
  t.match(await signed(part), { title: '<b>Tune</b> /prod/shop/', rationale: source })
  t.strictSame((await signed(part)).paths, ['/prod/shop/pool', '/prod/shop/retries'])
  await page.getByText(/It leaves out values \(\/prod\/shop\/banner\)/).waitFor()
  await stage.countersign('withdraw', part, '--as', 'alice', '--yes')

  await openChange(page, source)
  const whole = await promote(page)
  await page.locator('details.risk').waitFor()
  await checkEveryScreen(t, page, 'promote-review')
  t.equal(
    await page.locator('.differences .risk-findings .low').count(),
    0,
    'no note between lines',
  )
  t.equal(await page.locator('.change .content .notice').count(), 0, 'no banner')
  t.equal(await page.locator('.change details.fold[open]').count(), 0)
  t.notMatch(await mainText(page), /countersign |--[a-z]|[A-Z]+_[A-Z]+|prod-default/)
  await approveAs(whole)
  t.match(await valueAt('/prod/shop/banner'), { value: hostile })

  await openChange(page, source)
  await link(page, 'Promote to prod …').click()
  await t.resolves(page.getByText('There is nothing to promote.').waitFor())
})

await t.test('what was changed later in production is copied only if ticked', async (t) => {
  await carry('More for staging', { '/staging/shop/pool': 14 })
  await carry('Own pool', { '/prod/shop/pool': 50 })
  await page.goto(new URL('#/promote?from=/prod/shop/', page.url()).href)
  const pool = page.getByRole('checkbox', { name: /pool.*Changed later in the target/ })
  t.notOk(await pool.isChecked())
  t.ok(await button(page, 'Continue').isDisabled())
  await pool.check()
  await button(page, 'Continue').click()
  t.match((await signed(await propose(page))).ops, [{ path: '/prod/shop/pool', value: 14 }])
})

await t.test('a secret is not copied, but asked for and rotated', async (t) => {
  const { recipient, secret: identity } = await generateIdentity()
  const reads = ['/prod/till', '/staging/till']
  await carry('Add the till', {
    '/sys/people/till': json(
      person('till', { kind: 'service', scope: reads.map((at) => `${at}/**`) }),
    ),
    '/sys/services/till': { name: 'till', reads, calls: [], recipient },
  })
  const file = path.join(stage.directory, 'secret')
  await writeFile(file, 'first-word')
  const seal = async (environment: string, name: string): Promise<string> => {
    const folder = `/${environment}/till/`
    const words = [`--seal=${folder}door=${file}`, `--set=${folder}name=${name}`, '--for=till']
    const outcome = await stage.countersign(
      'propose',
      ...words,
      '--title=A door',
      '--as=alice',
      '--yes',
    )
    if (!outcome.ok) throw new Error(outcome.error.message)
    const changeId = outcome.result['changeId'] as string
    await approveAs(changeId)
    return changeId
  }
  for (const environment of ['staging', 'prod']) await seal(environment, 'old')
  await openChange(page, await seal('staging', 'new'))
  await link(page, 'Promote to prod …').click()
  await button(page, 'Continue').click()
  await button(page, 'Promote without it').click()
  await page.getByLabel('Reason').fill('A draft without the secret')
  await button(page, 'Choose other values').click()
  await page.getByRole('checkbox', { name: /door/ }).check()
  await button(page, 'Continue').click()
  await page.getByLabel('New secret').fill('second-word')
  await page.getByLabel('Only until I revoke it').check()
  const promotion = await propose(page)
  t.match(await signed(promotion), { rollback: { plan: 'none' } })
  await approveAs(promotion)
  const content = await valueAt('/prod/till/door')
  t.equal(
    content.kind === 'sealed' && (await openSealedJson('/prod/till/door', content, identity)),
    'second-word',
  )

  await t.test('one that is new in the target has the type of its source', async (t) => {
    await carry('Hosts', { '/staging/till/hosts': ['one'] })
    await writeFile(file, '["first"]')
    const words = [`--seal=/staging/till/hosts=${file}`, '--for=till', '--title=Hide', '--yes']
    const outcome = await stage.countersign('propose', ...words, '--as=alice')
    if (!outcome.ok) throw new Error(outcome.error.message)
    await approveAs(outcome.result['changeId'] as string)
    await openChange(page, outcome.result['changeId'] as string)
    await link(page, 'Promote to prod …').click()
    await page.getByRole('checkbox', { name: /hosts/ }).check()
    await button(page, 'Continue').click()
    await page.getByLabel('New secret').fill('["second"]')
    await approveAs(await propose(page))
    const hosts = await valueAt('/prod/till/hosts')
    t.strictSame(
      hosts.kind === 'sealed' && (await openSealedJson('/prod/till/hosts', hosts, identity)),
      ['second'],
    )
  })
})

await t.test('a change that waits becomes an emergency', async (t) => {
  await page.goto(new URL('#/propose?path=/prod/mail/rate', page.url()).href)
  await page.getByLabel('New value').fill('5')
  await page.getByLabel('Title').fill('Send less')
  await propose(page)
  await link(page, 'Make it an emergency …').click()
  await button(page, 'Preview').waitFor()
  t.equal(
    await page.getByRole('checkbox', { name: 'Emergency' }).count(),
    0,
    'it cannot be unticked',
  )
  t.equal(await page.getByLabel('Activate by hand').count(), 0)
  await checkEveryScreen(t, page, 'emergency')
  const emergency = await proposeEmergency(page, 'The provider blocks us.')
  t.match(await signed(emergency), { kind: 'emergency', rationale: 'The provider blocks us.' })
  await approveAs(emergency, ['bob'])
  t.match(await valueAt('/prod/mail/rate'), { value: 5 })
  await page.goto(new URL(`#/emergency?change=${emergency.slice(0, 8)}`, page.url()).href)
  await t.resolves(page.getByText('Only an ordinary change that waits').waitFor())
})

await t.test('a rollback is undone', async (t) => {
  await carry('Old host', { '/prod/db/host': 'old' })
  const moved = await carry('New host', { '/prod/db/host': 'new' })
  await openChange(page, moved)
  await rollBack(page)
  const views = ['/', '/value?path=/prod/db/host', `/incidents/${moved}`, `/changes/${moved}`]
  const tabs: Page[] = []
  for (const view of views) {
    const { page: tab } = await visit(t, new URL(`#${view}`, page.url()).href)
    await tab
      .getByRole('main')
      .getByText(/rolled back/i)
      .first()
      .waitFor()
    tabs.push(tab)
  }
  const undoing = await undoRollback(page)
  t.match(await signed(undoing), { title: /^Undo the rollback/, rollback: { plan: 'none' } })
  await openChange(page, moved)
  await relatedLink(page, 'alice proposed to bring it back', undoing).waitFor()
  t.equal(await link(page, 'Undo the rollback …').count(), 0)
  await approveAs(undoing)
  t.match(await valueAt('/prod/db/host'), { value: 'new' })
  for (const tab of tabs) {
    await relatedLink(tab, 'It is in force again at /prod/db/host', undoing).waitFor()
    await tab.close()
  }
  await checkEveryScreen(t, page, 'brought-back')
  for (const command of [['show'], ['incident', 'show']]) {
    t.match(await stage.countersign(...command, moved), {
      result: { related: [{ relation: 'brought-back', changeId: undoing }] },
    })
  }
})

await t.test('a promotion is linked, and says when its source is rolled back', async (t) => {
  await carry('Old limit', { '/staging/queue/limit': 1 })
  const source = await carry('New limit', { '/staging/queue/limit': 2 })
  await openChange(page, source)
  const promotion = await promote(page)
  await openChange(page, source)
  await relatedLink(page, 'alice proposed a promotion', promotion).waitFor()
  await link(page, 'Promote to prod …').click()
  await page.getByText('Values to copy').waitFor()
  await relatedLink(page, 'alice proposed a promotion', promotion).waitFor()
  await checkEveryScreen(t, page, 'promotion-waits')
  await approveAs(promotion)
  await openChange(page, source)
  await relatedLink(page, 'Promoted by', promotion).waitFor()
  await openChange(page, promotion)
  const undo = await stage.countersign('rollback', source, '--propose', '--as', 'alice', '--yes')
  if (!undo.ok) throw new Error(undo.error.message)
  await approveAs(undo.result['changeId'] as string)
  await t.resolves(relatedLink(page, 'which has been rolled back', source).waitFor())
})

const isRedacted = async (changeId: string): Promise<boolean> =>
  !JSON.stringify(await stage.countersign('show', changeId, '--as', 'bob')).includes('pasted')

async function tabOf(name: string, view: string): Promise<Page> {
  const { page: tab } = await visit(t, new URL('/', page.url()).href, { width: 1280 })
  await openKey(tab, path.join(stage.directory, 'people', `${name}.key.pem`))
  await tab.getByText(`This browser signs as ${name}`).waitFor()
  await tab.goto(new URL(`#${view}`, page.url()).href)
  return tab
}

await t.test('a pasted value is replaced and redacted in one round of approvals', async (t) => {
  const auditors = { name: 'auditors', purpose: '', members: ['carol'] }
  await carry('Auditors', { '/sys/groups/auditors': auditors })
  const mistake = await carry('A pasted note', {
    '/prod/a/note': 'pasted',
    '/prod/a/size': 1,
    '/prod/a/word': 'pasted too',
  })
  await openChange(page, mistake)
  await link(page, 'Redact …').click()
  await page.getByText('only auditors can read').waitFor()
  await page.getByLabel('Reason').fill('It has a name.')
  await button(page, 'Preview').click()
  await page.getByLabel('Replace /prod/a/note').check()
  await page.getByLabel('Replace /prod/a/word').check()
  await checkEveryScreen(t, page, 'redact')
  await button(page, 'Go on').click()
  await page.getByText('Step 1 of 3.').waitFor()
  t.notMatch(await page.locator('.propose').innerHTML(), 'pasted')
  await picture(page, 'redact-replace')
  t.notMatch(
    await page.locator('.propose').innerText(),
    /Leave out|Add another path|it stays valid|Ends after/,
    'no choice keeps a value in use, or brings it back',
  )
  await page.getByLabel('Text', { exact: true }).first().check()
  await page.getByLabel('New value').fill('gone')
  await page.getByLabel('Delete', { exact: true }).last().check()
  for (const next of ['Step 2 of 3.', 'Last step.']) {
    await button(page, 'Preview').click()
    await button(page, 'Sign and propose').click()
    await page.getByText(next).waitFor()
  }
  const redaction = await propose(page)
  const { dependsOn = [], rationale } = await signed(redaction)
  t.equal(rationale, 'It has a name.')
  t.equal(dependsOn.length, 2)
  const parts = partOf(redaction)?.all ?? []
  await stage.countersign('approve', ...parts, '--as', 'bob', '--yes')
  t.notOk(await isRedacted(mistake))

  const auditor = await tabOf('carol', `/changes/${redaction}`)
  await link(auditor, 'Review all 3 parts').click()
  await button(auditor, 'Sign: approve 1 of 3').waitFor()
  for (const box of await auditor.getByRole('checkbox').all()) await box.check()
  await picture(auditor, 'redact-review')
  await button(auditor, 'Sign: approve 3 of 3').click()
  await auditor.getByText('Approved 3 of 3.').waitFor()
  await stage.settled()
  t.ok(await isRedacted(mistake))
  t.match(await valueAt('/prod/a/note'), { value: 'gone' })
  t.match(await valueAt('/prod/a/size'), { value: 1 })

  await t.test('an auditor still reads it, with its receipt', async (t) => {
    await openChange(auditor, mistake)
    t.match(await mainText(auditor), /A pasted note.*"pasted"/s)
    await relatedLink(auditor, 'Redacted by', redaction).waitFor()
    t.equal(await link(auditor, 'Redact …').count(), 0)
    await picture(auditor, 'redacted-as-auditor')
    await auditor.goto(new URL('#/value?path=/prod/a/note', page.url()).href)
    const row = auditor.getByRole('listitem').filter({ hasText: 'A pasted note' })
    await row.getByText('"pasted"').waitFor()
    const saved = auditor.waitForEvent('download')
    await button(row, 'Download receipt').click()
    t.match((await saved).suggestedFilename(), mistake.slice(0, 8))
  })

  await t.test('the others are offered nothing that would be refused', async (t) => {
    await page.goto(new URL('#/value?path=/prod/a/note', page.url()).href)
    await link(page, '(redacted)').waitFor()
    t.equal(await button(page, 'Download receipt').count(), 1, 'only that of its successor')
    t.equal(await link(page, 'Propose this value').count(), 0)
    t.notMatch(await mainText(page), /pasted|NOT_A_READER/)
    await checkEveryScreen(t, page, 'redacted-history')
    await openChange(page, parts[0] ?? '')
    await picture(page, 'redacted-successor')
    t.match(await mainText(page), 'the change that wrote it is redacted')
    t.notMatch(await mainText(page), /pasted|NOT_A_READER|revoke the old one/)
  })

  await t.test('those who approve the loss of the last auditor are warned', async (t) => {
    await stage.countersign('person', 'groups', 'carol', '--leave=auditors', '--as=alice', '--yes')
    await stage.settled()
    const [open] = (await stage.client.listChanges({ states: ['OPEN'], limit: 1 })).value
    await openChange(page, open?.changeId ?? '')
    t.match(await mainText(page), 'This takes away the last auditor: carol.')
    await stage.countersign('withdraw', open?.changeId ?? '', '--as=alice', '--yes')
  })
})

await t.test('a withdrawn change is redacted in one step', async (t) => {
  await page.goto(new URL('#/propose?path=/prod/b/name', page.url()).href)
  await page.getByLabel('New value').fill('"pasted"')
  await page.getByLabel('Title').fill('A name')
  const mistake = await propose(page)
  await button(page, 'Withdraw').waitFor()
  t.equal(await link(page, 'Redact …').count(), 0, 'not while it is open')
  await stage.countersign('withdraw', mistake, '--as', 'alice', '--yes')
  await approveAs(await redact(page, 'It has a name.'))
  t.ok(await isRedacted(mistake))
  await page.goto(new URL(`#/changes/${mistake}`, page.url()).href)
  await page.getByRole('heading', { name: 'This change is redacted' }).waitFor()
  await page.getByRole('link', { name: /^“Redact change/ }).waitFor()
})

await t.test('a redaction reaches the tabs that are open', async (t) => {
  const mistake = await carry('Contact kw7title', { '/prod/c/contact': 'kw7value' })
  await carry('Another contact', { '/prod/c/contact': 'desk' })
  const views = ['/', '/changes', '/changes?q=contact', '/value?path=/prod/c/contact']
  const tabs: Page[] = []
  for (const view of [...views, `/changes/${mistake}`]) {
    const { page: tab } = await visit(t, new URL(`#${view}`, page.url()).href)
    await tab.getByRole('main').getByText(/kw7/).first().waitFor()
    tabs.push(tab)
  }
  const since = (await stage.client.status()).appliedIndex
  await stage.countersign('redact', mistake, '--reason=It has a name.', '--as=alice', '--yes')
  const { value: open } = await stage.client.listChanges({ states: ['OPEN'] })
  for (const { changeId, openedIndex } of open.toReversed())
    if (openedIndex > since) await approveAs(changeId)
  for (const tab of tabs) {
    await tab
      .getByRole('main')
      .filter({ hasNotText: 'kw7', hasText: /redacted/ })
      .waitFor()
    t.notMatch(await tab.content(), 'kw7value', tab.url())
  }
})

await t.test('a level that would hide nothing takes no redaction', async (t) => {
  const older = await ProcessCluster.open({
    nodes: 1,
    prepare: (directory) => lowerLevel(directory, 17),
  })
  t.teardown(() => older.close())
  const mistake = await older.carry('A pasted note', { '/prod/a/note': 'pasted' })
  const url = `http://${older.cluster.file.nodes[0]!.status}/#/redact?change=${mistake}`
  const { page: tab } = await visit(t, url)
  await tab.getByText('feature level 17 is too low').waitFor()
  t.equal(await button(tab, 'Preview').count(), 0)
})
