/** Joining from a link, in real Chromium with its virtual authenticator, before a real node. */
import { once } from 'node:events'
import net from 'node:net'
import type { Page } from 'playwright-core'
import t, { type Test } from 'tap'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { splitAddress } from '../../src/base/address.js'
import { generateIdentity } from '../../src/client/api/index.js'
import {
  decodeInvitation,
  encodeInvitation,
  invitationLink,
  openRequest,
  signInvitation,
  signRecipient,
  signRequest,
  signTogether,
  splitInvitation,
  type MemberInvitation,
  type InvitationTerms,
} from '../../src/client/api/invitations/index.js'
import { makeKeyRequest } from '../../src/tasks/provisioning/index.js'
import { generateSigner } from '../../src/core/signing/key-file.js'
import { faultsOf, picture, visit } from './browser.js'

const stage = await ProcessCluster.open({ nodes: 1 })
t.teardown(() => stage.close())
const { clusterId, nodes } = stage.cluster.file
const status = nodes[0]!.status
const byAddress = `http://${status}/`

// Passkeys need a host name. This tunnel has one, as a forwarded port would.
const tunnel = net.createServer((socket) => {
  const node = net.connect({ ...splitAddress(status) })
  socket.pipe(node).pipe(socket)
  socket.on('error', () => node.destroy()).on('close', () => node.destroy())
  node.on('error', () => socket.destroy())
})
await once(tunnel.listen(0, '127.0.0.1'), 'listening')
t.teardown(() => void tunnel.close())
const byName = `http://localhost:${(tunnel.address() as net.AddressInfo).port}/`

async function linkOn(
  page: string,
  terms: Partial<InvitationTerms> & Pick<InvitationTerms, 'id'>,
): Promise<string> {
  const invitation = await signInvitation(
    { nodes, caPins: [], restores: [] },
    {
      clusterId,
      adds: 'person',
      groups: ['operators'],
      notAfter: Date.now() + 3_600_000,
      ...terms,
    },
    await stage.signerOf('alice'),
  )
  return invitationLink(page, encodeInvitation(invitation))
}

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true })

/** Returns the short code, once the node has the request. */
async function handedIn(page: Page): Promise<string> {
  await page.getByText('Your request is handed in.').waitFor()
  return page.locator('.key-code').innerText()
}

async function deskOfAlice(t: Test): Promise<Page> {
  const { page } = await visit(t, byAddress)
  await button(page, 'Act as alice').click()
  return page
}

/** Returns the id of the change. */
async function propose(desk: Page, code: string): Promise<string> {
  await desk.locator('.notice', { hasText: code }).getByRole('link').click()
  await desk.locator('.key-code', { hasText: code }).waitFor()
  await button(desk, 'Preview').click()
  await button(desk, 'Sign and propose').waitFor()
  await picture(desk, 'join-propose')
  await button(desk, 'Sign and propose').click()
  await desk.waitForURL(/#\/changes\/\w{32}$/)
  return desk.url().slice(-32)
}

async function approve(t: Test, changeId: string): Promise<void> {
  for (const person of ['bob', 'carol']) {
    t.match(await stage.countersign('approve', changeId, '--as', person, '--yes'), { ok: true })
  }
}

const valueAt = async (path: string): Promise<unknown> =>
  (await stage.client.get(path)).value.content

await t.test('a phone joins with a passkey, and a member proposes it in the page', async (t) => {
  const link = await linkOn(byName, { id: 'erin' })
  const { page: phone, complaints } = await visit(t, link, { width: 390 })
  const devtools = await phone.context().newCDPSession(phone)
  await devtools.send('WebAuthn.enable')
  const { authenticatorId } = await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', automaticPresenceSimulation: true },
  })
  const touches = async (): Promise<number> =>
    (await devtools.send('WebAuthn.getCredentials', { authenticatorId })).credentials[0]!.signCount
  await phone.getByText('example, which matches the invitation').waitFor()
  await button(phone, 'Join with a passkey').click()
  const code = await handedIn(phone)
  t.strictSame(await faultsOf(phone), [])
  t.ok(await phone.evaluate('document.documentElement.scrollWidth <= innerWidth'), 'it fits')
  await picture(phone, 'join-waiting')
  const before = await touches()
  await phone.reload()
  t.equal(await handedIn(phone), code, 'a reload goes on with the same key')
  t.equal(await touches(), before, 'and needs no touch')

  const desk = await deskOfAlice(t)
  await desk
    .getByText(`erin asks to join operators, invited by alice. Fingerprint ${code}`)
    .waitFor()
  await picture(desk, 'join-request')
  const changeId = await propose(desk, code)
  await desk.getByText(code).first().waitFor()
  await phone.getByText('The change that adds your key').waitFor()
  await t.rejects(valueAt('/sys/people/erin'), /erin/, 'nobody is added before the quorum')
  await approve(t, changeId)
  await button(phone, 'Acknowledge new key').click()
  await phone.getByText('You have joined.').waitFor()
  t.match(await valueAt('/sys/groups/operators'), {
    value: { members: ['alice', 'bob', 'carol', 'erin'] },
  })
  t.strictSame(complaints, [])
})

await t.test('at an IP address a browser key joins, and a second holder is seen', async (t) => {
  const link = await linkOn(byAddress, { id: 'frank' })
  const join = async (): Promise<{ page: Page; code: string }> => {
    const { page } = await visit(t, link)
    await page.getByText('Passkeys do not work at an IP address.').waitFor()
    await button(page, 'Join with a browser key').click()
    return { page, code: await handedIn(page) }
  }
  const frank = await join()
  const other = await join()
  await other.page.getByText(`also used with another key: ${frank.code}`).waitFor()
  const desk = await deskOfAlice(t)
  const warnings = desk.getByText('There is another request for this id')
  await warnings.first().waitFor()
  t.equal(await warnings.count(), 2)
  await approve(t, await propose(desk, frank.code))
  await frank.page.getByText('You have joined.').waitFor()
  t.equal(await other.page.getByText('You have joined.').count(), 0)

  await frank.page.goto(await linkOn(byAddress, { id: 'grace' }))
  await t.resolves(frank.page.getByText('This browser already signs as frank').waitFor())
})

await t.test('a member proposes a pipeline and a key for sealed values in the page', async (t) => {
  const program = { kind: 'agent', sponsor: 'alice', scope: ['/a/**'], uses: ['propose'] } as const
  const holder = { clusterId, person: 'ci', nowMs: Date.now() }
  const key = await makeKeyRequest(holder, generateSigner(), program.uses)
  const { recipient } = await generateIdentity()
  const cases = [
    [{ id: 'ci', program }, { key }, '/sys/people/ci', { kind: 'agent', scope: program.scope }],
    [{ id: 'shop', adds: 'recipient' }, { recipient }, '/sys/services/shop', { recipient }],
  ] as const
  for (const [terms, content, path, value] of cases) {
    const invitation = decodeInvitation(await linkOn(byAddress, { ...terms, groups: [] }))
    const request = signRequest(invitation as MemberInvitation, content)
    await stage.client.mailbox.handIn(nodes[0]!.client, request)
    const { shortCode } = openRequest(request)
    const desk = await deskOfAlice(t)
    const changeId = await propose(desk, shortCode)
    await desk.getByText(shortCode).first().waitFor()
    await approve(t, changeId)
    t.match(await valueAt(path), { value })
  }
})

await t.test(
  'the page proposes the environments of a service as one change, or not at all',
  async (t) => {
    const [first, second] = (
      [
        ['till', '/prod/till/**'],
        ['till-staging', '/staging/till/**'],
      ] as const
    ).map(([id, glob]) => ({
      id,
      program: { kind: 'service', scope: [glob], uses: ['report'] } as const,
    }))
    const offer = {
      clusterId,
      adds: 'person',
      groups: [],
      notAfter: Date.now() + 3_600_000,
    } as const
    const pins = { nodes, caPins: [], restores: [] }
    const invitation = await signInvitation(
      pins,
      { ...offer, ...first! },
      await stage.signerOf('alice'),
      [second!],
    )
    const parts = splitInvitation(invitation).map((one) => ({ one, signer: generateSigner() }))
    const together = parts.map(({ one, signer }) => ({ id: one.terms.id, keyId: signer.keyId }))
    const handIn = async ({ one, signer }: (typeof parts)[number]): Promise<string> => {
      const request = signRequest(one, {
        key: await makeKeyRequest({ clusterId, person: one.terms.id, nowMs: Date.now() }, signer, [
          'report',
        ]),
        ...(await signRecipient((await generateIdentity()).recipient, signer)),
        ...(await signTogether(together, signer)),
      })
      await stage.client.mailbox.handIn(nodes[0]!.client, request)
      return openRequest(request).shortCode
    }
    const code = await handIn(parts[0]!)
    const early = await deskOfAlice(t)
    await early.locator('.notice', { hasText: 'also for till-staging' }).getByRole('link').click()
    await early.getByText('till-staging, whose request has not arrived').waitFor()
    t.equal(await button(early, 'Preview').count(), 0)

    const otherCode = await handIn(parts[1]!)
    const desk = await deskOfAlice(t)
    const notice = desk.locator('.notice', { hasText: otherCode })
    t.match(await notice.innerText(), code)
    t.strictSame(await faultsOf(desk), [])
    await picture(desk, 'join-environments')
    await approve(t, await propose(desk, otherCode))
    for (const { id, keyId } of together)
      t.match(await valueAt(`/sys/keys/${keyId}`), { value: { person: id } })
  },
)

await t.test('no key is made for an invitation that cannot work here', async (t) => {
  const { page } = await visit(t, byAddress)
  for (const [link, text] of [
    [
      await linkOn(byAddress, { id: 'a', clusterId: 'ab'.repeat(32) }),
      'belongs to another cluster',
    ],
    [await linkOn(byAddress, { id: 'a', notAfter: 1000 }), 'This invitation has expired.'],
    [await linkOn(byAddress, { id: 'a', adds: 'node', groups: [] }), 'works only in a terminal'],
    [(await linkOn(byAddress, { id: 'a' })).slice(0, -9), 'incomplete or damaged'],
  ] as const) {
    await page.goto(link)
    await page.getByText(text).waitFor()
    t.equal(await page.getByRole('button', { name: /^Join/ }).count(), 0, text)
  }
})

await t.test('a reviewer is told that the key of a proposal is revoked', async (t) => {
  const proposed = async (line: string): Promise<string> => {
    const outcome = await stage.countersign(...line.split(' '), '--yes')
    if (!outcome.ok) throw new Error(outcome.error.message)
    return String(outcome.result['changeId'])
  }
  await stage.countersign('key', 'new', 'zoe')
  await approve(t, await proposed('person add zoe --group operators --as alice'))
  await stage.countersign('key', 'ack', '--as', 'zoe', '--yes')
  const changeId = await proposed('propose --as zoe --title Harmless --set /prod/zoe=1')
  await approve(t, await proposed('key revoke zoe --as alice'))
  const desk = await deskOfAlice(t)
  await desk.goto(`${byAddress}#/changes/${changeId}`)
  const warning = 'a key of zoe that is now revoked'
  await desk.getByText(warning).waitFor()
  await desk.getByRole('button', { name: /^Approve/ }).click()
  t.match(await desk.getByRole('dialog').innerText(), warning)
})
