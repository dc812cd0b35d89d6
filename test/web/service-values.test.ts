/** The table of a service's values, in a private cluster with stages. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Locator } from 'playwright-core'
import t from 'tap'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { generateIdentity, openRevision, openSealedJson } from '../../src/client/api/index.js'
import type { ProposeBody } from '../../src/core/approval/index.js'
import { json, person } from '../support/state-machine/harness.js'
import { visit } from './browser.js'
import { button, link, propose } from './changes-steps.js'
import { looksRight } from './lists.js'
import { go } from './routine-harness.js'
import { keyActive, openKey } from './signing-harness.js'
import { compareText } from './values-steps.js'

const initOptions = () => Promise.resolve(['--example', '--private', '--stages'])
const stage = await ProcessCluster.open({ nodes: 1, initOptions, readAs: 'alice' })
t.teardown(() => stage.close())
const { clusterId, nodes } = stage.cluster.file
const { recipient, secret: identity } = await generateIdentity()

const need = [{ count: 2, group: 'operators' }]
const rule = { id: 'staging', paths: ['/staging/**'], propose: { groups: ['operators'] }, need }
await stage.carry('Rules for staging', { '/sys/policies/staging': { format: 1, rules: [rule] } })

const routes = (last: string): string =>
  [...Array.from({ length: 12 }, (_, n) => `route /part-${n} to backend-${n}`), last].join('\n')
for (const [environment, pool, more] of [
  ['staging', 10, { ROUTES: routes('retry twice'), TRACE: 'all' }],
  ['prod', 20, { ROUTES: routes('retry never'), OLD: true, 'bank/limit': 500 }],
] as const) {
  const values = Object.entries({ POOL: pool, ZIP: '01234', ...more })
  for (const isBank of environment === 'prod' ? [false, true] : [false]) {
    const some = values.filter(([name]) => name.startsWith('bank/') === isBank)
    const set = some.map(([name, value]) => [`/${environment}/shop/${name}`, value] as const)
    await stage.carry('First values', Object.fromEntries(set))
  }
}
await stage.carry('Restrict the bank', {
  '/sys/readers/bank': { paths: ['/prod/shop/bank/**'], people: [], groups: ['operators'] },
})
for (const [name, folder] of [
  ['shop-staging', '/staging/shop'],
  ['shop', '/prod/shop'],
] as const) {
  await stage.carry(`Add ${name}`, {
    [`/sys/people/${name}`]: json(person(name, { kind: 'service', scope: [`${folder}/**`] })),
    [`/sys/services/${name}`]: { name, reads: [folder], calls: [], recipient },
  })
}

async function carryAsBob(...options: readonly string[]): Promise<void> {
  const outcome = await stage.countersign('propose', ...options, '--title=Meanwhile', '--as=bob')
  const [, changeId] = /"changeId":"(\w+)"/.exec(JSON.stringify(outcome)) ?? []
  if (!outcome.ok || changeId === undefined) throw new Error(JSON.stringify(outcome))
  for (const name of ['alice', 'carol']) await stage.countersign('approve', changeId, '--as', name)
}

async function bodyOf(changeId: string): Promise<ProposeBody> {
  return openRevision((await stage.client.getChange(changeId)).value, { clusterId }).body
}

const { page } = await visit(t, `http://${nodes[0]!.status}/`, { width: 1280 })
async function actAs(name: string): Promise<void> {
  await openKey(page, path.join(stage.directory, 'people', `${name}.key.pem`))
  await keyActive(page)
}
await actAs('alice')

const table = '/services/shop?show=values'
const rowOf = (name: string): Locator =>
  page.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) })
const cellOf = (name: string, environment: string): Locator =>
  page.getByRole('button', { name: `Edit ${name} in ${environment}:` })
const fieldsOf = (at: string): Locator => page.getByRole('group', { name: at, exact: true })
const valueAt = (at: string): Locator => fieldsOf(at).getByLabel('New value')
const stored = (): Promise<string> =>
  page.evaluate('JSON.stringify([sessionStorage, localStorage])')
const untilStored = (text: string): Promise<unknown> =>
  stage.until('the draft to be stored', stored, (all) => all.includes(text))

async function edit(name: string, environment: string, text: string): Promise<void> {
  await cellOf(name, environment).click()
  await valueAt(`/${environment}/shop/${name}`).fill(text)
}

async function add(name: string, environment: string, kind: string): Promise<void> {
  await page.getByLabel('New setting').fill(name)
  await button(page, `Add to ${environment}`).click()
  await fieldsOf(`/${environment}/shop/${name}`).getByLabel(kind, { exact: true }).check()
}

await t.test('staging stands beside production, and long values differ by line', async (t) => {
  await go(page, '/values?prefix=/prod/shop/')
  await link(page, 'Edit values').click()
  await cellOf('POOL', 'prod').waitFor()
  t.same(await page.getByRole('columnheader').allInnerTexts(), ['Setting', 'staging', 'prod'])
  t.same(await rowOf('ZIP').locator('td code').allInnerTexts(), ['"01234"', '"01234"'])
  t.match(await rowOf('ROUTES').innerText(), /retry twice.*retry never/s)
  await looksRight(t, page, 'service-values')
  await page.getByLabel('Only differences').check()
  await rowOf('ZIP').waitFor({ state: 'detached' })
  await page.getByLabel('Only differences').uncheck()
})

await t.test(
  'edits keep their types, outlast a reload, and are signed with one click',
  async (t) => {
    await edit('POOL', 'prod', '25')
    await edit('ZIP', 'prod', '10115')
    await edit('TRACE', 'prod', '1')
    await cellOf('OLD', 'prod').click()
    await fieldsOf('/prod/shop/OLD').getByLabel('Delete').check()
    await edit('POOL', 'staging', 'many')
    await cellOf('ZIP', 'staging').click()
    await add('RETRIES', 'staging', 'Number or JSON')
    await valueAt('/staging/shop/RETRIES').fill('3')
    await page.getByLabel('Reason').fill('For the sale')
    await untilStored('For the sale')
    await page.reload()
    await page.getByText('6 edits').waitFor()
    await link(page, 'Status').click()
    await page.getByRole('navigation', { name: 'This service' }).getByText('Values').click()
    await button(page, 'Preview').click()
    await page.getByText('For anything else, choose Text.').waitFor()
    await valueAt('/staging/shop/POOL').fill('25')
    await button(page, 'Preview').click()
    await button(page, 'Sign 2 changes').waitFor()
    await looksRight(t, page, 'service-values-edited')
    await button(page, 'Sign 2 changes').click()
    const links = page.getByRole('status').filter({ hasText: 'Proposed:' }).getByRole('link')
    await links.nth(1).waitFor()
    const [staging, prod] = await Promise.all(
      (await links.all()).map(async (one) => bodyOf((await one.getAttribute('href'))!.slice(-32))),
    )
    t.equal(staging?.title, 'Update POOL, RETRIES in /staging/shop/')
    t.equal(prod?.title, 'Delete OLD, and update POOL, ZIP, TRACE in /prod/shop/')
    t.strictSame(prod?.ops, [
      { action: 'delete', path: '/prod/shop/OLD' },
      { action: 'put', path: '/prod/shop/POOL', value: 25 },
      { action: 'put', path: '/prod/shop/TRACE', value: '1' },
      { action: 'put', path: '/prod/shop/ZIP', value: '10115' },
    ])
    t.same([staging?.stages, prod?.stages?.length], [undefined, 2], 'each has its own rules')
    t.ok(prod?.rationaleDigest, 'it has the reason')
    await cellOf('POOL', 'prod').waitFor()
    t.notMatch(await stored(), 'countersign-drafts')
  },
)

await t.test('a value that changes meanwhile stops only its own change', async (t) => {
  await edit('TRACE', 'staging', 'none')
  await edit('ZIP', 'prod', '20095')
  await button(page, 'Preview').click()
  await button(page, 'Sign 2 changes').waitFor()
  await carryAsBob('--set-string=/prod/shop/ZIP=80331')
  await page.getByText('Somebody has changed this since you began').waitFor()
  await button(page, 'Sign 2 changes').click()
  await page.getByText('Nothing more was proposed.').waitFor()
  await link(page, 'Update TRACE in /staging/shop/').waitFor()
  await page.reload()
  await page.getByText('1 edit', { exact: true }).waitFor()
  await button(page, 'Preview').click()
  await t.resolves(page.getByText('bob changed /prod/shop/ZIP while you were editing').waitFor())
  await button(page, 'Start over').click()
})

await t.test('no secret is stored, nor anything that looks like one', async (t) => {
  const secretFile = path.join(stage.directory, 'door.txt')
  await writeFile(secretFile, 'first-word')
  await carryAsBob(`--seal=/staging/shop/DOOR=${secretFile}`)
  await cellOf('DOOR', 'staging').click()
  await page.getByLabel('New secret').fill('open-sesame')
  await add('DB_PASSWORD', 'staging', 'Text')
  await valueAt('/staging/shop/DB_PASSWORD').fill('vN8q2LxT7wRz4KpB')
  await page.getByLabel('Reason').fill('The password is now Zx9vN8q2LxT7')
  await page.getByLabel('Title').fill('New doors')
  await untilStored('New doors')
  t.notMatch(await stored(), /open-sesame|vN8q2LxT7/)
  await page.reload()
  await page.getByText('Enter this again.').waitFor()
  await looksRight(t, page, 'service-values-secrets')
  await page.getByLabel('New secret').fill('open-sesame')
  await valueAt('/staging/shop/DB_PASSWORD').fill('vN8q2LxT7wRz4KpB')
  await button(page, 'Preview').click()
  await page.getByText('Choose an answer.').waitFor()
  await page.getByLabel('Only until I revoke it').check()
  await button(page, 'Preview').click()
  await page.getByRole('button', { name: 'Seal it:' }).click()
  await button(page, 'Sign and propose').click()
  await page.waitForURL(/#\/changes\/\w{32}$/)
  const { ops, rollback } = await bodyOf(page.url().slice(-32))
  const opened = ops.map(
    async (op) => 'sealed' in op && openSealedJson(op.path, op.sealed, identity),
  )
  t.same(await Promise.all(opened), ['vN8q2LxT7wRz4KpB', 'open-sesame'])
  t.equal(rollback?.plan, 'none')
})

await t.test('a new secret has the type that its name has in staging', async (t) => {
  await stage.carry('Hosts', { '/staging/shop/HOSTS': ['one'] })
  await go(page, table)
  await cellOf('HOSTS', 'prod').click()
  await fieldsOf('/prod/shop/HOSTS').getByLabel('Secret', { exact: true }).check()
  await page.getByLabel('New secret').fill('["two"]')
  const [op] = (await bodyOf(await propose(page))).ops
  t.strictSame(op && 'sealed' in op && (await openSealedJson(op.path, op.sealed, identity)), [
    'two',
  ])
})

await t.test('a restricted value is not stored, and gets a change of its own', async (t) => {
  await go(page, table)
  await edit('POOL', 'prod', '4242')
  await untilStored('4242')
  await edit('bank/limit', 'prod', '7373')
  await page.getByText('A reload drops this draft, because it has restricted values.').waitFor()
  t.notMatch(await stored(), 'countersign-drafts')
  await button(page, 'Preview').click()
  await button(page, 'Sign 2 changes').waitFor()
  await fieldsOf('/prod/shop/bank/limit').getByRole('button', { name: 'Leave out' }).click()
  await untilStored('4242')
})

await t.test('a draft belongs to one person, and goes with their key', async (t) => {
  await go(page, '/key')
  await button(page, 'Remove from this browser').click()
  await page.getByLabel('Key file').waitFor()
  t.notMatch(await stored(), 'countersign-drafts')
  await actAs('alice')
  await go(page, table)
  await edit('POOL', 'prod', '4343')
  await button(page, 'Act as bob').click()
  await cellOf('POOL', 'prod').waitFor()
  await button(page, 'Act as alice').click()
  t.equal(await valueAt('/prod/shop/POOL').inputValue(), '4343')
})

await t.test('the plain form offers paths with their values and types', async (t) => {
  const untilOffered = (value: string): Promise<string> =>
    stage.until(
      value,
      () => page.getByLabel('New value').inputValue(),
      (shown) => shown === value,
    )
  await go(page, '/propose?prefix=/prod/shop/')
  const offer = page.locator('datalist option[value="/prod/shop/POOL"]')
  t.equal(await offer.getAttribute('label'), '20')
  await page.getByLabel('Path', { exact: true }).fill('/prod/shop/POOL')
  await untilOffered('20')
  await page.getByLabel('Path', { exact: true }).fill('/staging/shop/ZIP')
  await untilOffered('01234')
  t.ok(await page.getByLabel('Text', { exact: true }).isChecked())
  await looksRight(t, page, 'propose-offered')
})

await t.test('a pasted file keeps what was typed, and its title follows the choices', async (t) => {
  await compareText(page, '/staging/shop/', 'POOL=11\nONE=1\nTWO=2\n')
  await page.getByLabel('Reason').fill('Tidy up')
  await page.getByLabel('Ticket').fill('https://tickets.example/7')
  await page.getByLabel('values that the file lacks').check()
  await page.getByLabel('What to do with ZIP').waitFor()
  const title = page.getByLabel('Title')
  t.match(await title.inputValue(), /^Delete .*ROUTES.*, and update ONE, POOL, TWO in/)
  await title.fill('Only three')
  await page.getByLabel('What to do with TWO').selectOption('Leave it out')
  t.equal(await page.getByLabel('Reason').inputValue(), 'Tidy up')
  const body = await bodyOf(await propose(page))
  t.same([body.title, body.ticket], ['Only three', 'https://tickets.example/7'])
  t.notOk(body.ops.some((op) => op.path.endsWith('/TWO')))
})
