// @slow
/** The login in real Chromium. */
import path from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { privacy } from '../../src/core/approval/index.js'
import { readKeyFile } from '../../src/core/signing/key-file.js'
import { signSession, type SessionBody } from '../../src/server/api/login/session-token.js'
import { faultsOf, picture, resize } from './browser.js'
import { button, propose } from './changes-steps.js'
import { addAuthenticator, logIn, openLoginCluster } from './login-harness.js'
import { openPeople } from './people-steps.js'

const { stage, provider, address, ports, dealTo, changeOf, carry, browse, withKey } =
  await openLoginCluster(t)
const open = await changeOf('alice', 'propose', '--set=/prod/limit=25', '--title=Raise it')

const heading = (page: Page, name: string) => page.getByRole('heading', { name }).waitFor()

async function checkLooks(t: Test, page: Page, name: string): Promise<void> {
  for (const width of [390, 1280]) {
    await resize(page, width)
    t.equal(await page.evaluate('document.documentElement.scrollWidth'), width)
    await picture(page, `${name}-${width}`)
  }
  t.strictSame(await faultsOf(page), [])
}

await t.test('a colleague logs in, reads what the link named, and outlasts a node', async (t) => {
  const page = await browse(t, `/changes/${open}`)
  await heading(page, 'This cluster is private')
  t.strictSame(await faultsOf(page), [])
  await picture(page, 'login')
  await logIn(page, 'Dana@corp.example')
  await heading(page, 'Raise it')
  t.equal(page.url(), `${address}#/changes/${open}`, 'the code does not stay in the address')
  t.equal(await button(page, 'Approve').count(), 0, 'a login approves nothing')
  t.match(await page.context().cookies(address), [
    { httpOnly: true, secure: true, sameSite: 'Strict' },
  ])

  dealTo(ports.slice(1))
  await stage.cluster.node('node-1').kill()
  await page.reload()
  await heading(page, 'Raise it')
  stage.cluster.node('node-1').start()
  await stage.cluster.node('node-1').ready()
  dealTo(ports)

  await page.goto(`${address}#/key`)
  await page.getByText('You are logged in as dana@corp.example.').waitFor()
  t.strictSame(await faultsOf(page), [])
  await page.goto(`${address}#/propose?path=/prod/new`)
  await page.getByLabel('New value').fill('1')
  const hasDraft = (): Promise<boolean> =>
    page.evaluate(`JSON.stringify(sessionStorage).includes('countersign-drafts')`)
  await stage.until('a stored draft', hasDraft, Boolean)
  await page.goto(`${address}#/key`)
  await button(page, 'Log out').click()
  await button(page, 'Log in').waitFor()
  t.equal(await hasDraft(), false, 'a draft ends with the login')
  await page.goto(`${address}#/changes/${open}`)
  await t.resolves(heading(page, 'This cluster is private'))
})

await t.test('after Log out no node takes the cookie, also one that was down', async (t) => {
  const cookieOf = async (page: Page): Promise<string> => {
    await logIn(page, 'dana@corp.example')
    await page.getByText('You are logged in as').waitFor()
    const [own] = await page.context().cookies(address)
    return `${own?.name}=${own?.value}`
  }
  const page = await browse(t, '/key')
  const ended = await cookieOf(page)
  const other = await cookieOf(await browse(t, '/key'))
  const statusAt = async (port: number, cookie: string): Promise<number> => {
    const url = `https://127.0.0.1:${port}/values/current?path=${privacy.path}`
    return (await page.request.get(url, { headers: { cookie } })).status()
  }
  const running = ports.slice(0, 2)
  dealTo(running)
  await stage.cluster.node('node-3').kill()
  await button(page, 'Log out').click()
  await button(page, 'Log in').waitFor()
  for (const port of running) t.equal(await statusAt(port, ended), 401)

  await stage.cluster.node('node-1').kill()
  await stage.cluster.node('node-2').kill()
  for (const id of ['node-3', 'node-2', 'node-1']) stage.cluster.node(id).start()
  for (const [at, port] of ports.entries()) {
    await stage.cluster.node(`node-${at + 1}`).ready()
    t.equal(await statusAt(port, ended), 401)
    while ((await statusAt(port, other)) !== 200) await setTimeout(50)
    t.equal(await statusAt(port, ended), 401)
  }
  dealTo(ports)
})

await t.test('somebody in no named group is told so', async (t) => {
  provider.accounts.set('sam@corp.example', { groups: ['sales'] })
  const page = await browse(t)
  await logIn(page, 'sam@corp.example')
  await t.resolves(page.getByText('sam@corp.example is in no group that may read').waitFor())
})

await t.test(
  'a colleague joins with a passkey, works, and reads nothing once removed',
  async (t) => {
    const page = await browse(t, '/key')
    await addAuthenticator(page)
    await logIn(page, 'erin.lee@corp.example')
    await page.getByRole('link', { name: 'Ask to join' }).click()
    // The view that is being left has a field with the same label.
    await page.getByText('You ask to join as').waitFor()
    const id = page.getByLabel('Your id in the cluster')
    t.equal(await id.inputValue(), 'erin-lee')
    await id.fill('bob')
    await page.getByText('This id is taken.').waitFor()
    await id.fill('erin')
    await button(page, 'Join with a passkey').waitFor()
    t.strictSame(await faultsOf(page), [])
    await picture(page, 'login-join')
    await button(page, 'Join with a passkey').click()
    await page.getByText('Your request is handed in.').waitFor()

    const desk = await withKey(t, 'alice')
    await desk.getByText('erin asks to join after a login as erin.lee@corp.example.').waitFor()
    await desk.goto(`${address}#/people?do=invite`)
    t.equal(await desk.getByRole('textbox', { name: 'Address of this page' }).inputValue(), address)
    await picture(desk, 'login-invite')
    await openPeople(desk)
    await desk.getByRole('link', { name: 'Choose the groups and propose it' }).click()
    await desk.getByLabel('operators').check()
    t.strictSame(await faultsOf(desk), [])
    await picture(desk, 'login-groups')
    await button(desk, 'Continue').click()
    await button(desk, 'Preview').click()
    await button(desk, 'Sign and propose').click()
    await desk.waitForURL(/#\/changes\/\w{32}$/)
    const adding = desk.url().slice(-32)
    await desk
      .getByText(`${provider.issuer} confirms that erin.lee@corp.example logged in`)
      .waitFor()
    await desk.getByText('The login confirms it. It claims to be device-bound.').waitFor()
    t.notMatch(await desk.locator('main').innerText(), /Check the fingerprint|ID token/)
    await picture(desk, 'login-review')
    for (const person of ['bob', 'carol']) await changeOf(person, 'approve', adding)
    await button(page, 'Acknowledge new key').click()
    await page.getByText('You have joined.').waitFor()

    await page.goto(`${address}#/propose?path=/prod/new`)
    await page.getByLabel('New value').fill('1')
    await page.getByLabel('Title').fill('My first')
    await button(page, 'Preview').click()
    await button(page, 'Sign and propose').click()
    await heading(page, 'My first')

    await carry('person', 'remove', 'erin')
    const revoked = page.getByText('Your key has been revoked, so you cannot read it')
    await revoked.waitFor()
    await page.reload()
    await revoked.waitFor()
    await button(page, 'Log in').click()
    await t.resolves(page.getByText('belongs to erin, who is removed').waitFor())
  },
)

await t.test(
  'the list of changes follows the log, and gives way when the login ends',
  async (t) => {
    const page = await browse(t, '/changes')
    await logIn(page, 'dana@corp.example')
    const changeId = await changeOf('alice', 'propose', '--set=/prod/other=1', '--title=Followed')
    const row = page.getByRole('row', { name: /Followed/ })
    await row.waitFor()
    await changeOf('alice', 'withdraw', changeId)
    await row.getByText('withdrawn').waitFor()
    await page.context().clearCookies()
    await t.resolves(heading(page, 'This cluster is private'))
  },
)

await t.test('a tab says that its session has expired, and returns to its view', async (t) => {
  const page = await browse(t, `/changes/${open}`)
  await heading(page, 'This cluster is private')
  t.equal(await page.getByText('Your login has ended.').count(), 0)
  await logIn(page, 'dana@corp.example')
  await heading(page, 'Raise it')
  // The same session, as it is in its last second.
  const [cookie] = (await page.context().cookies(address)).filter(({ secure }) => secure)
  const signed = Buffer.from(cookie!.value.split('.')[0]!, 'base64url').toString()
  const body = JSON.parse(signed) as SessionBody
  const key = await readKeyFile(path.join(stage.directory, 'nodes', body.node, 'node.key.pem'), {})
  const value = signSession({ ...body, notAfter: Date.now() + 1000 }, key)
  await page.context().addCookies([{ ...cookie!, value }])
  await page.getByRole('alert').getByText('Your login has ended.').waitFor()
  t.notMatch(await page.locator('main').innerText(), 'Raise it')
  await checkLooks(t, page, 'login-ended')
  await button(page, 'Log in').click()
  await heading(page, 'Raise it')
  t.equal(page.url(), `${address}#/changes/${open}`)
})

await t.test('what a visitor may not see offers the login', async (t) => {
  const page = await browse(t, '/audit')
  await page.getByTitle('TOKEN_NEEDED').getByRole('button', { name: 'Log in' }).waitFor()
  await checkLooks(t, page, 'login-offered')
  await logIn(page, 'dana@corp.example')
  await page.getByRole('link', { name: 'dana', exact: true }).waitFor()
  t.equal(page.url(), `${address}#/audit`)
})

await t.test('a provider that lists the scope of groups and refuses it logs in', async (t) => {
  provider.refusesGroupsScope = true
  t.teardown(() => (provider.refusesGroupsScope = false))
  const page = await browse(t, `/changes/${open}`)
  await logIn(page, 'dana@corp.example')
  await t.resolves(heading(page, 'Raise it'))
})

await t.test('the second alex chooses again, and dismisses a rejected request', async (t) => {
  async function askAsAlex(email: string): Promise<Page> {
    const page = await browse(t, '/join')
    await addAuthenticator(page)
    await logIn(page, email)
    await button(page, 'Join with a passkey').click()
    await page.getByText('Your request is handed in.').waitFor()
    return page
  }
  const codeOn = (page: Page) => page.locator('.key-code').innerText()
  provider.accounts.set('alex@lab.example', { email_verified: undefined })
  const first = await askAsAlex('alex@corp.example')
  const second = await askAsAlex('alex@lab.example')
  const code = await codeOn(second)
  await carry('person', 'add', 'alex', `--fingerprint=${await codeOn(first)}`)
  await second.getByText('The id alex is taken').waitFor()
  await checkLooks(t, second, 'login-taken')
  await button(second, 'Choose another id').click()
  for (const id of ['alex-typo', 'alex-lab']) {
    await second.getByLabel('Your id in the cluster').fill(id)
    await button(second, `Ask to join as ${id}`).waitFor()
    await checkLooks(t, second, 'login-again')
    await button(second, `Ask to join as ${id}`).click()
    await second.getByText('Your request is handed in.').waitFor()
    if (id === 'alex-typo') await button(second, 'Choose another id').click()
  }
  t.equal(await codeOn(second), code, 'the passkey stays')

  const desk = await withKey(t, 'alice')
  await desk.getByText('alex-lab asks to join').waitFor()
  t.notMatch(await desk.locator('main').innerText(), /alex-typo|Another request/)
  await desk.getByRole('link', { name: 'Compare the fingerprint and propose it' }).click()
  await desk.getByText('The provider has not verified their address').waitFor()
  t.equal(await codeOn(desk), code)
  await checkLooks(t, desk, 'login-unverified')
  await button(desk, 'Continue').click()
  await button(desk, 'Preview').click()
  await button(desk, 'Sign and propose').click()
  await desk.waitForURL(/#\/changes\/\w{32}$/)
  await desk.getByText('but the provider has not verified their address').waitFor()
  t.notMatch(await desk.locator('main').innerText(), 'confirms')
  await checkLooks(t, desk, 'login-unverified-review')

  const adding = desk.url().slice(-32)
  await changeOf('bob', 'reject', adding, '--reason=Not expected')
  await changeOf('alice', 'withdraw', adding)
  await second.getByText('Your request to join was rejected.').waitFor()
  await checkLooks(t, second, 'login-rejected')
  t.notMatch(JSON.stringify(await stage.countersign('inbox', '--as=alice')), 'alex@lab.example')
  await button(second, 'Dismiss, and remove this key').click()
  await t.resolves(second.getByText('You ask to join as').waitFor())
})

await t.test('the overview names a paused rollout to those who may read it', async (t) => {
  const stages = ['--stage=10%:1h', '--stage=100%:1h', '--title=Slowly']
  const changeId = await carry('propose', '--set=/prod/slow=1', ...stages)
  await changeOf('bob', 'stage', 'pause', changeId)
  const page = await browse(t)
  await logIn(page, 'dana@corp.example')
  await t.resolves(page.getByText('Slowly is paused').waitFor())
})

await t.test('the page asks for the address of somebody who was removed', async (t) => {
  await stage.countersign('key', 'new', '--as=gus')
  await carry('person', 'add', 'gus')
  const leaver = await browse(t, `/changes/${open}`)
  await logIn(leaver, 'gus@corp.example')
  await heading(leaver, 'Raise it')
  const removal = await carry('person', 'remove', 'gus')
  const desk = await withKey(t, 'alice')
  const field = desk.getByLabel('Address with which gus logs in')
  await desk.goto(`${address}#/changes/${removal}`)
  await field.waitFor()
  await desk.getByRole('link', { name: 'See which to rotate' }).click()
  await heading(desk, 'Secrets to rotate')
  await field.fill('Gus@corp.example')
  t.strictSame(await faultsOf(desk), [])
  await button(desk, 'End this login …').click()
  const changeId = await propose(desk)
  for (const person of ['bob', 'carol']) await changeOf(person, 'approve', changeId)
  await t.resolves(heading(leaver, 'This cluster is private'))
})

await t.test('while the provider is down, sessions last and keys work', async (t) => {
  const reader = await browse(t, `/changes/${open}`)
  await logIn(reader, 'dana@corp.example')
  await heading(reader, 'Raise it')
  provider.stop()
  const page = await withKey(t, 'bob')
  await page.goto(`${address}#/changes/${open}`)
  await button(page, 'Approve').click()
  await button(page, 'Sign: approve').click()
  await page.getByText(/^Signed\./).waitFor()
  await reader.reload()
  await t.resolves(heading(reader, 'Raise it'))
})

await t.test('without a majority behind one address, the advice is true', async (t) => {
  dealTo(ports.slice(0, 1))
  const page = await browse(t, '/nodes')
  for (const id of ['node-2', 'node-3']) await stage.cluster.node(id).kill()
  const alert = page.getByRole('alert').filter({ hasText: 'No majority: 1 of 3 nodes' })
  await alert.getByText('a reload may reach one of them').waitFor()
  t.notMatch(await alert.innerText(), /advertise\.page|Open the page of|their pages/)
  await checkLooks(t, page, 'login-no-majority')
})
