// @slow
/** A week of a colleague who has only a login and a passkey. Commands do only what machines do, and check the results. */
import { hash } from 'node:crypto'
import path from 'node:path'
import t from 'tap'
import { generateIdentity } from '../../src/client/api/index.js'
import { person } from '../support/state-machine/harness.js'
import * as changes from './changes-steps.js'
import { checkEveryScreen } from './every-screen.js'
import * as flags from './flags-steps.js'
import { addAuthenticator, logIn, openLoginCluster } from './login-harness.js'
import * as people from './people-steps.js'
import * as values from './values-steps.js'

const { button, link, openChange } = changes
const { stage, carry, browse, withKey } = await openLoginCluster(t)
const set = (documents: Record<string, unknown>): string[] =>
  Object.entries(documents).map(([at, value]) => `--set=${at}=${JSON.stringify(value)}`)

const operators = { propose: { groups: ['operators'] }, need: [{ count: 2, group: 'operators' }] }
const rules = [{ id: 'low-risk', paths: ['/staging/**'], ...operators }]
await carry('propose', '--title=Staging', ...set({ '/sys/policies/staging': { format: 1, rules } }))
const { recipient } = await generateIdentity()
const service = {
  '/sys/people/shop': person('shop', { kind: 'service', scope: ['/prod/shop/**'] }),
  '/sys/services/shop': { name: 'shop', reads: ['/prod/shop'], calls: [], recipient },
}
await carry('propose', '--title=Add the shop', ...set(service))

const erin = await browse(t, '/key')
const alice = await withKey(t, 'alice')
const bob = await withKey(t, 'bob')

async function approve(changeId: string, approvers = [alice, bob]): Promise<string> {
  for (const approver of approvers) await changes.approve(approver, changeId)
  return changeId
}

async function read(at: string): Promise<string> {
  return JSON.stringify(await stage.countersign('get', at, '--as', 'carol'))
}

async function proposeValue(at: string, text: string, title: string): Promise<string> {
  await erin.goto(new URL(`#/propose?path=${at}`, erin.url()).href)
  await erin.getByRole('group', { name: at }).getByLabel('New value').fill(text)
  await erin.getByLabel('Title').fill(title)
  return changes.propose(erin)
}

await t.test('she joins with her login', async (t) => {
  await addAuthenticator(erin)
  await logIn(erin, 'erin@corp.example')
  await link(erin, 'Ask to join').click()
  await button(erin, 'Join with a passkey').click()
  await erin.getByText('Your request is handed in.').waitFor()
  const carol = await withKey(t, 'carol')
  await approve(await people.proposeLoggedIn(carol, 'erin@corp.example', 'operators'))
  await button(erin, 'Acknowledge new key').click()
  await t.resolves(erin.getByText('You have joined.').waitFor())
})

await t.test('she pastes a file, and rotates its secret', async (t) => {
  const text = 'POOL=10\nDB_PASSWORD=vN8q2LxT7wRz4KpB\n'
  await approve(await values.pasteFile(erin, '/prod/shop/', text))
  const secret = '/prod/shop/DB_PASSWORD'
  const first = await read(secret)
  t.match(first, 'ciphertext')
  await approve(await values.rotateSecret(erin, secret, 'Zx9q2LxT7wRz4KpC'))
  t.not(await read(secret), first)
})

const flag = '/prod/shop/flags/checkout'

await t.test('she promotes a flag, rolls it out and kills it', async (t) => {
  await openChange(erin, await approve(await flags.createFlag(erin, '/staging/shop', 'checkout')))
  await approve(await changes.promote(erin))
  await approve(await flags.proposeRule(erin, flag, 'customer', 'globex'))
  await approve(await flags.createSwitch(erin, flag, 'operators'))
  await flags.stepFlag(erin, flag, 50)
  t.match(await read(flag), '"percent":50')
  await checkEveryScreen(t, erin, 'week-flags')
  await flags.openFlag(erin, flag)
  await (await flags.tryUser(erin, { customer: 'globex' })).getByText(/decides/).waitFor()
  await flags.useKillSwitch(erin, flag)
  t.notMatch(await read(flag), '"percent":50')
  await approve(await flags.renewSwitch(erin, 'prod-shop-checkout'))
})

await t.test('she hurries a change, and undoes a rollback', async (t) => {
  await proposeValue('/prod/mail/rate', '5', 'Send less')
  const emergency = await changes.makeEmergency(erin, 'The provider blocks us.')
  await approve(emergency, [bob])
  t.match(await read('/prod/mail/rate'), '"value":5')

  await openChange(erin, await approve(await proposeValue('/prod/mail/port', '587', 'New port')))
  await changes.rollBack(erin)
  t.match(await read('/prod/mail/port'), 'UNKNOWN_PATH')
  await approve(await changes.undoRollback(erin))
  t.match(await read('/prod/mail/port'), '"value":587')
})

await t.test('she redacts a mistake', async (t) => {
  const mistake = await proposeValue('/prod/mail/to', '"ann@home.example"', 'Copy to a customer')
  await button(erin, 'Withdraw').click()
  await erin.getByRole('dialog').getByRole('button', { name: /^Sign/ }).click()
  const shown = async () => JSON.stringify(await stage.countersign('show', mistake, '--as', 'bob'))
  t.match(await shown(), 'ann@home.example')
  await approve(await changes.redact(erin, 'It has a private address.'))
  t.notMatch(await shown(), 'ann@home.example')
})

await t.test('she makes a waiting deployment a hotfix', async (t) => {
  const image = `registry.example/shop:2@sha256:${hash('sha256', '2')}`
  const receipt = `--receipt=${path.join(stage.directory, 'receipt.json')}`
  const gate = (wait: string) =>
    stage.countersign(
      'gate',
      image,
      '--for=prod/shop',
      '--as=pipeline',
      '--title=Ship 2',
      receipt,
      `--wait=${wait}`,
    )
  t.match(await gate('0'), { error: { code: 'DEPLOYMENT_PENDING' } })
  await (await values.findHotfixLink(erin, 'Ship 2')).click()
  await approve(await changes.proposeEmergency(erin, 'Checkout is down.'), [bob])
  t.match(await gate('1m'), { ok: true })
  await erin.goto(new URL('#/deployments', erin.url()).href)
  await erin
    .getByRole('table', { name: 'Current versions' })
    .getByText(/emergency/)
    .waitFor()
  await checkEveryScreen(t, erin, 'week-deployments')
})

await t.test('she invites a colleague, and removes another', async (t) => {
  t.match(await people.invite(erin, 'frank', ['operators']), '#/join/')
  await approve(await people.remove(erin, 'carol'))
  t.match(await stage.countersign('get', '/prod/mail/rate', '--as', 'carol'), { ok: false })
  await people.openPeople(erin)
  await checkEveryScreen(t, erin, 'week-people')
})
