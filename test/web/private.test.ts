/** The page of a private cluster, in real Chromium before a real node. */
import { once } from 'node:events'
import net from 'node:net'
import path from 'node:path'
import type { Page } from 'playwright-core'
import t from 'tap'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { splitAddress } from '../../src/base/address.js'
import { faultsOf, visit } from './browser.js'
import { checkEveryScreen } from './every-screen.js'
import { keyActive, openKey } from './signing-harness.js'

const initOptions = () => Promise.resolve(['--example', '--private'])
const stage = await ProcessCluster.open({ nodes: 1, initOptions })
t.teardown(() => stage.close())
const status = stage.cluster.file.nodes[0]!.status
const byAddress = `http://${status}/`

// Passkeys need a host name.
const tunnel = net.createServer((socket) => {
  const node = net.connect({ ...splitAddress(status) })
  socket.pipe(node).pipe(socket)
  socket.on('error', () => node.destroy()).on('close', () => node.destroy())
  node.on('error', () => socket.destroy())
})
await once(tunnel.listen(0, '127.0.0.1'), 'listening')
t.teardown(() => void tunnel.close())
const byName = `http://localhost:${(tunnel.address() as net.AddressInfo).port}/`

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })

/** Returns a field of the command's result. */
async function as(person: string, field: string, ...words: readonly string[]): Promise<string> {
  const outcome = JSON.stringify(await stage.countersign(...words, '--as', person, '--yes'))
  const [, found] = new RegExp(`"${field}":"([^"]+)"`).exec(outcome) ?? []
  if (found === undefined) throw new Error(outcome)
  return found
}

const changeId = await as(
  'alice',
  'changeId',
  'propose',
  '--set=/prod/limit=25',
  '--title=Raise it',
)

await t.test('a visitor is told what to do, opens a key, and then approves', async (t) => {
  const { page } = await visit(t, byAddress)
  await page.getByRole('heading', { name: 'This cluster is private' }).waitFor()
  t.match(await page.locator('main').innerText(), 'ask a member for an invitation')
  t.strictSame(await faultsOf(page), [])

  await page.goto(`${byAddress}#/changes/${changeId}`)
  await page.locator(`main a[href*="${changeId}"]`, { hasText: 'open your key' }).click()
  const file = path.join(stage.directory, 'people', 'bob.key.pem')
  await page.getByLabel('Key file').setInputFiles(file)
  await button(page, 'Open').click()
  await page.getByRole('heading', { name: 'Raise it' }).waitFor()
  await button(page, 'Approve').click()
  await button(page, 'Sign: approve').click()
  await t.resolves(page.getByText(/^Signed\./).waitFor())
})

for (const [person, address, key] of [
  ['erin', byAddress, 'browser key'],
  ['frank', byName, 'passkey'],
] as const) {
  await t.test(`somebody joins with a ${key}, and then reads`, async (t) => {
    const words = ['invite', person, '--group=operators', '--no-wait']
    const invitation = await as('alice', 'invitation', ...words)
    const { page } = await visit(t, `${address}#/join/${invitation}`)
    const devtools = await page.context().newCDPSession(page)
    await devtools.send('WebAuthn.enable')
    await devtools.send('WebAuthn.addVirtualAuthenticator', {
      options: { protocol: 'ctap2', transport: 'internal', automaticPresenceSimulation: true },
    })
    await button(page, `Join with a ${key}`).click()
    await page.getByText('Your request is handed in.').waitFor()
    const adding = await as('alice', 'changeId', 'person', 'add', person)
    for (const who of ['bob', 'carol']) await as(who, 'changeId', 'approve', adding)
    if (key === 'passkey') await button(page, 'Acknowledge new key').click()
    await page.getByText('You have joined.').waitFor()
    if (key === 'passkey') {
      // Another browser has nothing but the authenticator.
      await page.goto(`${address}#/key`)
      await button(page, 'Remove from this browser').click()
      await page.getByLabel('Your id', { exact: true }).fill(person)
      await button(page, 'Use my passkey').click()
      await button(page, 'Show restricted values').click()
      await page.getByText('Restricted values are shown until').waitFor()
    }
    await page.goto(`${address}#/changes/${changeId}`)
    await t.resolves(page.getByRole('heading', { name: 'Raise it' }).waitFor())
    if (key === 'passkey') return

    await t.test('their open tab follows their removal', async (t) => {
      const removal = await as('alice', 'changeId', 'person', 'remove', person)
      for (const who of ['bob', 'carol']) await as(who, 'changeId', 'approve', removal)
      await page.getByText('Your key has been revoked, so you cannot read it').waitFor()
      // The bar of the example has a request of its own.
      await page.locator('.example-next').waitFor({ state: 'detached' })
      t.notMatch(await page.content(), /Raise it|\/prod\/limit/)
      await checkEveryScreen(t, page, 'removed')
      await page.getByRole('link', { name: 'Go to your key' }).click()
      await page.locator('.key-held').getByText('revoked', { exact: true }).waitFor()
      await page.goto(`${address}#/join/${invitation}`)
      await page.getByRole('heading', { name: 'Join the cluster' }).waitFor()
      await page.getByText('Your key has been revoked.').waitFor()
      t.notMatch(await page.content(), 'You have joined')
    })
  })
}

await t.test('a suspended member stops reading in an open tab', async (t) => {
  const { page } = await visit(t, byAddress)
  await openKey(page, path.join(stage.directory, 'people', 'agent.key.pem'))
  await keyActive(page)
  await page.goto(`${byAddress}#/changes/${changeId}`)
  const title = page.getByRole('heading', { name: 'Raise it' })
  await title.waitFor()
  const suspension = await as('alice', 'changeId', 'person', 'suspend', 'agent')
  for (const who of ['bob', 'carol']) await as(who, 'changeId', 'approve', suspension)
  await page.getByText('agent is suspended, so you cannot read it').waitFor()
  await page.locator('.example-next').waitFor({ state: 'detached' })
  t.notMatch(await page.content(), /Raise it|\/prod\/limit/)
})
