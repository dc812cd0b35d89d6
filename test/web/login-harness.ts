/** A private cluster of three nodes, which serve HTTPS behind one address. `oidc-provider` is the company's provider. */
import { readFile, writeFile } from 'node:fs/promises'
import net from 'node:net'
import path from 'node:path'
import type { Page } from 'playwright-core'
import type { Test } from 'tap'
import { clientSecret, LoginProvider } from '../../cluster/testing/harness/login-provider.js'
import { reservePort } from '../../cluster/testing/harness/ports.js'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { privacy, type LoginReaders } from '../../src/core/approval/index.js'
import { listening } from '../support/balancer.js'
import { visit } from './browser.js'
import { button } from './changes-steps.js'

export function openLoginCluster(t: Test) {
  return openClusterWith(t, async (address) => {
    const provider = await LoginProvider.open([address])
    t.teardown(() => provider.stop())
    return { provider, secret: clientSecret, login: provider.readers('engineering') }
  })
}

/** `register` gets the page's address, and returns the client that it has made at a provider. */
export async function openClusterWith<Provider>(
  t: Test,
  register: (
    address: string,
  ) => Promise<{ provider: Provider; secret: string; login: LoginReaders }>,
) {
  const ports = [await reservePort(), await reservePort(), await reservePort()]
  /** The ports that the balancer deals connections to, in turn. */
  let healthy = ports.slice(0, 1)
  let dealt = 0
  const shared = await listening(t, (socket) => {
    const node = net.connect(healthy[dealt++ % healthy.length]!, '127.0.0.1')
    node.on('error', () => socket.destroy()).on('close', () => socket.destroy())
    socket
      .on('close', () => node.destroy())
      .pipe(node)
      .pipe(socket)
  })
  const address = `https://${shared.replace('127.0.0.1', 'localhost')}/`
  const { provider, secret, login } = await register(address)

  const stage = await ProcessCluster.open({
    initOptions: () => Promise.resolve(['--example', '--private']),
    async prepare(directory) {
      await writeFile(path.join(directory, 'login.secret'), `${secret}\n`)
      for (const [at, port] of ports.entries()) {
        const file = path.join(directory, 'nodes', `node-${at + 1}`, 'node.json')
        const config = JSON.parse(await readFile(file, 'utf8')) as Record<string, object>
        const added = {
          listen: { page: `127.0.0.1:${port}` },
          advertise: { page: address },
          tls: { pageCertificateFile: 'certificate.pem', pageKeyFile: 'certificate.key.pem' },
          access: { loginSecretFile: '../../login.secret' },
        }
        for (const [name, keys] of Object.entries(added))
          config[name] = { ...config[name], ...keys }
        await writeFile(file, JSON.stringify(config))
      }
    },
  })
  t.teardown(() => stage.close())

  async function changeOf(person: string, ...words: readonly string[]): Promise<string> {
    const outcome = JSON.stringify(await stage.countersign(...words, '--as', person, '--yes'))
    const [, found] = /"changeId":"(\w+)"/.exec(outcome) ?? []
    if (found === undefined) throw new Error(outcome)
    return found
  }

  async function carry(...words: readonly string[]): Promise<string> {
    const changeId = await changeOf('alice', ...words)
    for (const person of ['bob', 'carol']) await changeOf(person, 'approve', changeId)
    return changeId
  }

  const document = { ...privacy.document, login }
  await carry('propose', '--title=Login', `--set=${privacy.path}=${JSON.stringify(document)}`)
  async function browse(t: Test, view = '/'): Promise<Page> {
    return (await visit(t, `${address}#${view}`, { trustsAnyCertificate: true })).page
  }

  async function withKey(t: Test, person: string): Promise<Page> {
    const page = await browse(t, '/key?then=/')
    const file = path.join(stage.directory, 'people', `${person}.key.pem`)
    await page.getByLabel('Key file').setInputFiles(file)
    await button(page, 'Open').click()
    await page.waitForURL(`${address}#/`)
    return page
  }

  const dealTo = (some: number[]): void => {
    healthy = some
  }
  return { stage, provider, address, ports, dealTo, changeOf, carry, browse, withKey }
}

export async function logIn(page: Page, email: string): Promise<void> {
  await button(page, 'Log in').click()
  await page.getByLabel('Address', { exact: true }).fill(email)
  await button(page, 'Continue').click()
}

export async function addAuthenticator(page: Page): Promise<void> {
  const devtools = await page.context().newCDPSession(page)
  await devtools.send('WebAuthn.enable')
  await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', automaticPresenceSimulation: true },
  })
}
