/** The People view in real Chromium, before a real node. Each test goes on where the one before has ended. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import {
  composeDecision,
  fetchPublicFiles,
  generateIdentity,
  sign,
  valueOf,
} from '../../src/client/api/index.js'
import { decodeInvitation, type MemberInvitation } from '../../src/client/api/invitations/index.js'
import { visit } from './browser.js'
import { checkEveryScreen } from './every-screen.js'
import { propose } from './changes-steps.js'
import {
  invite,
  joinGroup,
  openMember,
  openPeople,
  openRemoval,
  openRotation,
  proposeInvited,
} from './people-steps.js'

const stage = await ProcessCluster.open({ nodes: 1 })
t.teardown(() => stage.close())
const { clusterId, nodes } = stage.cluster.file
// Passkeys need a host name.
const address = `http://${nodes[0]!.status.replace('127.0.0.1', 'localhost')}/`

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })
const link = (page: Page, name: string) => page.getByRole('link', { name, exact: true })
const rowOf = (page: Page, id: string) =>
  page
    .getByRole('row')
    .filter({ has: page.getByRole('rowheader').getByRole('link', { name: id, exact: true }) })
const valueAt = async (at: string): Promise<unknown> =>
  valueOf((await stage.client.get(at)).value.content)

async function run(line: string): Promise<string> {
  const outcome = await stage.countersign(...line.split(' '), '--yes')
  if (!outcome.ok) throw new Error(outcome.error.message)
  return String(outcome.result['changeId'])
}

async function approve(changeId: string, people = ['bob', 'carol']): Promise<void> {
  for (const person of people) {
    const signer = await stage.signerOf(person)
    const { value: change } = await stage.client.getChange(changeId, { asker: person })
    const head = { clusterId, person, keyId: signer.keyId }
    await stage.client.decide(
      sign(composeDecision({ ...head, decision: 'approve', change }), signer),
    )
  }
}

async function withPasskey(t: Test, invitation: string): Promise<Page> {
  const { page } = await visit(t, invitation)
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('WebAuthn.enable')
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', automaticPresenceSimulation: true },
  })
  await button(page, 'Join with a passkey').click()
  return page
}

async function fingerprintOn(page: Page): Promise<string> {
  await page.getByText('Your request is handed in.').waitFor()
  return page.locator('.key-code').innerText()
}

const hostile = `<img src=x onerror=alert(1)>\u202e${'W'.repeat(60)}`
const human = (id: string, displayName = id) => ({
  id,
  kind: 'human',
  displayName,
  status: 'active',
})
await stage.carry('Add a guest', {
  '/sys/people/guest': human('guest', hostile),
  '/sys/groups/support': { name: 'support', purpose: hostile, members: ['guest'] },
})
await stage.carry('Add a service', {
  '/sys/services/till': {
    name: 'till',
    reads: ['/prod/till/**'],
    calls: [],
    recipient: (await generateIdentity()).recipient,
  },
})

const { page, complaints } = await visit(t, `${address}#/people`)

await t.test('without a key one reads, and is told what an invitation needs', async (t) => {
  await rowOf(page, 'guest').getByText('no key').waitFor()
  t.match(await rowOf(page, 'bob').innerText(), /operators\s+Software key\s+active/)
  await link(page, 'Invite a colleague').click()
  await page.getByText('Open your key to invite.').waitFor()
  t.ok(await button(page, 'Sign and get the link').isDisabled())
  t.equal(await page.locator('main img').count(), 0, 'the purpose of a group stays text')
  await button(page, 'Act as alice').click()
})

await t.test(
  'a search finds by group, says where else to look, and works by keyboard',
  async (t) => {
    await openPeople(page)
    const shown = await rowOf(page, 'guest').innerText()
    t.match(shown, '<img src=x onerror=alert(1)>')
    t.notMatch(shown, '\u202e')
    await page.getByRole('searchbox', { name: 'Search people' }).fill('support')
    await rowOf(page, 'bob').waitFor({ state: 'detached' })
    t.equal(await page.getByRole('rowheader').count(), 1)
    await page.getByRole('searchbox', { name: 'Search people' }).fill('pipeline')
    await link(page, 'Look under Pipelines').press('Enter')
    await page.getByRole('table', { name: 'Pipelines' }).waitFor()
    await openPeople(page)
    await rowOf(page, 'alice').getByRole('link', { name: 'alice' }).press('ArrowDown')
    await page.keyboard.press('Enter')
    await t.resolves(page.getByRole('heading', { name: 'bob', exact: true }).waitFor())
  },
)

await t.test('a removal that leaves too few approvers is not offered', async (t) => {
  await openRemoval(page, 'bob')
  t.match(await page.getByRole('alert').innerText(), 'Too few people would be left to approve')
  t.equal(await button(page, 'Preview').count(), 0)
})

await t.test('a name that is malformed or taken is not signed', async (t) => {
  await openPeople(page)
  await link(page, 'Invite a colleague').click()
  for (const [name, problem] of [
    ['Erin Li', 'Use only small letters'],
    ['bob', 'bob is a member already.'],
  ] as const) {
    await page.getByLabel('Name', { exact: true }).fill(name)
    await page.keyboard.press('Enter')
    await t.resolves(page.getByRole('alert').getByText(problem).waitFor())
  }
  await checkEveryScreen(t, page, 'people-invite')
})

await t.test('a colleague is invited, and invites and withdraws with her passkey', async (t) => {
  const invitation = await invite(page, 'erin', ['operators'])
  await checkEveryScreen(t, page, 'people-link')
  await t.resolves(
    fetchPublicFiles(decodeInvitation(invitation) as MemberInvitation, 60_000),
    'a terminal can use the link too',
  )
  const erin = await withPasskey(t, invitation)
  const fingerprint = await fingerprintOn(erin)
  await openPeople(page)
  await page.getByText('erin asks to join operators, invited by alice.').waitFor()
  await checkEveryScreen(t, page, 'people')
  const changeId = await proposeInvited(page, fingerprint)
  await openPeople(page)
  await link(page, 'Add erin (human) to operators').waitFor()
  await approve(changeId)
  await rowOf(page, 'erin').getByText('not acknowledged yet').waitFor()
  await button(erin, 'Acknowledge new key').click()
  await erin.getByText('You have joined.').waitFor()

  await fingerprintOn(await withPasskey(t, await invite(erin, 'frank', ['support'])))
  await openPeople(erin)
  await erin.getByText('frank asks to join support, invited by erin.').waitFor()
  t.match(await rowOf(erin, 'erin').innerText(), 'Passkey')

  const unused = await invite(erin, 'grace', [])
  await openPeople(erin)
  await link(erin, 'Invite a colleague').click()
  await button(erin, 'Withdraw the invitation for grace').click()
  await erin.getByText('Withdrawn.').waitFor()
  const grace = await withPasskey(t, unused)
  await t.resolves(grace.getByText('The invitation was withdrawn.').waitFor())
})

await t.test('a person joins a group, and a lost key is revoked', async (t) => {
  await approve(await joinGroup(page, 'erin', 'support'))
  t.match(await valueAt('/sys/groups/support'), { members: ['erin', 'guest'] })
  await openMember(page, 'erin')
  await checkEveryScreen(t, page, 'people-member')
  await page.getByRole('link', { name: /^Revoke/ }).click()
  await page.getByText('This is the last key of erin.').waitFor()
  await page.getByText('The new person frank in support').waitFor()
  await approve(await propose(page))
  await openPeople(page)
  await t.resolves(rowOf(page, 'erin').getByText('1 revoked').waitFor())
})

await t.test('a link presets a group, which is created if it does not exist', async (t) => {
  const open = (id: string) => page.goto(`${address}#/people?do=groups&id=${id}&create=auditors`)
  const field = page.getByLabel('New group')
  await open('bob')
  t.equal(await field.inputValue(), 'auditors')
  for (const [name, problem] of [
    ['<b>Audit', 'Use only small letters'],
    ['support', 'exists already'],
  ] as const) {
    await field.fill(name)
    await field.press('Enter')
    await page.getByRole('alert').getByText(problem).waitFor()
  }
  await field.fill('auditors')
  await field.press('Enter')
  await approve(await propose(page))
  t.match(await valueAt('/sys/groups/auditors'), { members: ['bob'] })
  await open('carol')
  t.ok(await page.getByRole('checkbox', { name: 'auditors' }).isChecked())
  t.equal(await field.inputValue(), '')
})

await t.test('groups of programs are apart, and one that rolls back takes no person', async (t) => {
  await page.goto(`${address}#/people?do=groups&id=bob`)
  const detectors = page.getByRole('checkbox', { name: 'detectors' })
  await page.getByRole('heading', { name: 'Change the groups of bob' }).waitFor()
  await page.getByText('Groups of programs').waitFor()
  t.equal(await detectors.count(), 0)
  await page.getByText('Groups of programs').press('Enter')
  await detectors.check()
  await checkEveryScreen(t, page, 'people-groups')
  await button(page, 'Continue').click()
  const why = /The group detectors may roll changes back, so .* only people or only services/
  t.match(await page.getByRole('alert').innerText(), why)
  await t.rejects(run('person groups bob --join detectors --as alice'), why)
  await link(page, 'Choose other groups').click()
  await page.getByLabel('New group').waitFor()
})

await t.test('a removal shows all that it affects, and leaves the secrets to rotate', async (t) => {
  await stage.countersign('key', 'new', 'dave')
  await approve(await run('person add dave --group operators --as alice'))
  await run('key ack --as dave')
  const file = path.join(stage.directory, 'secret')
  await writeFile(file, 'kT9vq2Lm')
  // Dave has seen a secret that is now elsewhere. Its old path is so late in its change that no list has it.
  const others = Array.from({ length: 25 }, (_, at) => `--set /prod/old-till/a${at}=1`).join(' ')
  const sealing = (at: string): string => `propose --title Secret --seal ${at}=${file} --for till`
  await run(`${sealing('/prod/old-till/password')} ${others} --as dave`)
  await approve(await run(`${sealing('/prod/till/password')} --as alice`))
  await approve(await run('allow debug --by alice --set /prod/till/level=debug --as alice'), [
    'bob',
    'dave',
  ])
  const bot = {
    id: 'bot',
    kind: 'agent',
    displayName: 'bot',
    status: 'active',
    sponsor: 'dave',
    scope: ['/staging/**'],
    quota: { open: 1, perDay: 1 },
  }
  await stage.carry('Add a pipeline', { '/sys/people/bot': bot })

  await openRemoval(page, 'dave')
  await link(page, 'Rotate /prod/till/password').waitFor()
  const form = await page.locator('.propose form').innerText()
  t.match(form, 'bot will not be able to propose, because dave is its sponsor.')
  t.match(form, 'The switch debug loses an approval')
  t.match(form, /Open changes that this affects\s+Secret\s+It ends with this change/)
  t.match(form, 'dave may have seen it')
  t.notMatch(form, /countersign |--\w/, 'nothing is for a terminal')
  await checkEveryScreen(t, page, 'people-remove')
  await approve(await propose(page))
  t.match(await valueAt('/sys/people/dave'), { status: 'removed' })
  await link(page, 'See which to rotate').click()
  await link(page, 'Rotate /prod/till/password').waitFor()

  await openPeople(page)
  await rowOf(page, 'dave').waitFor({ state: 'detached' })
  await page.getByRole('link', { name: /^Removed/ }).click()
  await link(page, 'Rotate /prod/till/password').waitFor()
  await checkEveryScreen(t, page, 'people-removed')
  await link(page, 'Choose a new sponsor').click()
  await button(page, 'Continue').click()
  await approve(await propose(page))
  t.match(await valueAt('/sys/people/bot'), { sponsor: 'alice' })
  await openRotation(page, 'dave', '/prod/till/password')
  t.match(page.url(), 'path=%2Fprod%2Ftill%2Fpassword')
})

await t.test('a long list draws one page, and a search covers all of it', async (t) => {
  const ids = Array.from({ length: 220 }, (_, at) => `user-${at + 100}`)
  await stage.carry(
    'Add many',
    Object.fromEntries(ids.map((id) => [`/sys/people/${id}`, human(id)])),
  )
  await openPeople(page)
  await page.getByText('1 to 50 of 22').waitFor()
  t.equal(await page.getByRole('rowheader').count(), 50)
  await page.getByRole('searchbox', { name: 'Search people' }).fill('user-319')
  await t.resolves(rowOf(page, 'user-319').waitFor())
  t.strictSame(complaints, [])
})
