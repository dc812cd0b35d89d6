/** The login with a real Gitea as the provider: in Chromium, and from there on in the terminal. */
import type { Page } from 'playwright-core'
import t from 'tap'
import { installedGitea, startGitea } from '../../../cluster/testing/harness/gitea.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { membersOf, textOf } from '../../../src/base/unknown-json.js'
import { button } from '../../web/changes-steps.js'
import { addAuthenticator, openClusterWith } from '../../web/login-harness.js'

const skip = installedGitea() === undefined && 'needs Gitea (conda-forge has it; set GITEA_BIN)'
const password = 'only-for-this-test'

t.setTimeout(600_000)
await t.test('a colleague logs in at Gitea, joins, and is removed', { skip }, async (t) => {
  const gitea = await startGitea({ isProvider: true })
  t.teardown(() => gitea.stop())
  const token = await gitea.addUser('erin', ['all'], password)
  await gitea.addUser('sam', ['all'], password)
  await gitea.call(token, 'POST', '/orgs', { username: 'engineering' })
  const { stage, browse, changeOf, carry } = await openClusterWith(t, async (address) => {
    const client = { name: 'Countersign', redirect_uris: [address], confidential_client: true }
    const { json } = await gitea.call(token, 'POST', '/user/applications/oauth2', client)
    const { client_id: id, client_secret: secret } = membersOf(json)
    const login = { issuer: gitea.url, clientId: textOf(id), groups: ['engineering'] }
    return { provider: gitea, secret: textOf(secret), login }
  })

  async function logInAs(name: string): Promise<Page> {
    const page = await browse(t, '/join')
    await addAuthenticator(page)
    await button(page, 'Log in').click()
    await page.locator('#user_name').fill(name)
    await page.locator('#password').fill(password)
    await button(page, 'Sign In').click()
    await button(page, 'Authorize Application').click()
    return page
  }

  const stranger = await logInAs('sam')
  t.match(await stranger.getByTitle('LOGIN_REFUSED').innerText(), /sam@example.com.* group/)

  const page = await logInAs('erin')
  await button(page, 'Join with a passkey').click()
  await page.getByText('Your request is handed in.').waitFor()
  const changeId = await changeOf('alice', 'person', 'add', 'erin', '--group=operators')
  const { stdout } = await runProgram(['show', changeId, '--as=bob', '--dir', stage.directory])
  t.match(stdout.replace(/\s+/g, ' '), `${gitea.url} confirms that erin@example.com logged in`)
  for (const person of ['bob', 'carol']) await changeOf(person, 'approve', changeId)
  await button(page, 'Acknowledge new key').click()
  await page.getByText('You have joined.').waitFor()

  await carry('person', 'remove', 'erin')
  await page.goto(page.url().replace('#/join', '#/'))
  await page.reload()
  await button(page, 'Log in').click()
  await t.resolves(page.getByText('belongs to erin, who is removed').waitFor())
})
