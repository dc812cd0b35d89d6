/** Attacks with the login (docs/reference/security.md#the-login). They need a private cluster, so they have their own. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { withIdToken } from '../../../../src/base/stored-marks.js'
import {
  nonceOf,
  openLoginRequest,
  proposalOfLogin,
  type LoginRequest,
} from '../../../../src/client/api/invitations/index.js'
import type { JsonObject, Signer } from '../../../../src/core/signing/index.js'
import { generateSigner } from '../../../../src/core/signing/key-file.js'
import { makeKeyRequest } from '../../../../src/tasks/provisioning/index.js'
import { clientSecret, logIn, LoginProvider, sessionOf } from '../../harness/login-provider.js'
import { localHost, reservePort } from '../../harness/ports.js'
import { runProgram } from '../../harness/program.js'
import type { Values } from '../actors.js'
import type { AttackRecord } from '../attack-record.js'
import type { Attack } from '../attack.js'
import { refusalIn, type Notice } from '../notices.js'
import type { Sandbox } from '../sandbox.js'

interface Scene {
  readonly record: AttackRecord
  readonly sandbox: Sandbox
  readonly provider: LoginProvider
  /** The address of the node's page port, and the one at which people open it. */
  readonly place: { readonly node: string; readonly page: string }
}

/** What a review says after an address that the provider has confirmed. */
const confirmation = 'logged in on'

const emailOf = (person: string): string => `${person}@corp.example`

export const falseLogin: Attack = {
  name: 'false-login',
  what: 'the provider, a node and a removed member use the login to gain a vote, or to go on reading',
  showsLimit: true,
  run: async (record, target) => {
    const port = await reservePort()
    const place = { node: `http://${localHost}:${port}`, page: `http://localhost:${port}/` }
    const provider = await LoginProvider.open([place.page])
    try {
      const sandbox = await target.newSandbox({
        readAs: 'alice',
        prepare: (directory) => servePage(directory, `${localHost}:${port}`, place.page),
      })
      const login = provider.readers('engineering')
      await sandbox.actors.activate({
        ...(await edited(sandbox, 'bob', { accounts: [`email:${emailOf('bob')}`] })),
        ...(await edited(sandbox, 'mallory', { accounts: [`email:${emailOf('mallory')}`] })),
      })
      await sandbox.actors.activate({
        '/sys/readers/private': { paths: ['/**'], people: [], groups: [], members: true, login },
      })
      const scene = { record, sandbox, provider, place }
      await asAdministrator(scene)
      await asNode(scene)
      await asRemovedMember(scene)
    } finally {
      provider.stop()
    }
  },
}

async function asAdministrator(scene: Scene): Promise<void> {
  const { record, sandbox } = scene
  const { actors } = sandbox
  record.action('runs the provider, and asks for a key of its own in the name of bob')
  record.noticed(
    'the node',
    'LOGIN_REFUSED',
    await handIn(scene, await requestOf(scene, 'bob', 'other')),
  )
  record.action("asks to join under a new id, with bob's address")
  record.noticed(
    'the node',
    'LOGIN_REFUSED',
    await handIn(scene, await requestOf(scene, 'robert', 'bob')),
  )

  record.action('asks to join as a colleague who does not exist')
  const signer = generateSigner()
  const ghost = await requestOf(scene, 'ghost', 'ghost', signer)
  const isKept = (await handIn(scene, ghost)) === undefined
  const proposed = await sandbox.harness.countersign(
    'person',
    'add',
    'ghost',
    '--group=operators',
    '--as=mallory',
  )
  if (!proposed.ok) throw new Error(proposed.error.message)
  const joining = String(proposed.result['changeId'])
  record.limit(
    isKept && (await reviewOf(scene, joining)).includes(`${emailOf('ghost')} ${confirmation}`),
    'a member can propose the request, and the review says that the provider confirms it',
  )
  await record.refused('approves that change with the new key', 'UNKNOWN_KEY', () =>
    actors.send('ghost', 'approve', joining, { signer }),
  )
  record.withstood(
    (await actors.is(joining, 'OPEN')) && (await actors.valueAt('/sys/people/ghost')) === undefined,
    'while nobody approves it, there is no such person',
  )
  await actors.send('mallory', 'withdraw', joining)
}

/** A node can skip its own checks and show members any request, so the check of the approvers counts. */
async function asNode(scene: Scene): Promise<void> {
  const { record, sandbox, provider, place } = scene
  const { actors } = sandbox
  const own = await requestOf(scene, 'frank', 'frank')
  const nonce = nonceOf(openLoginRequest(own, actors.clusterId))
  const impostor = await LoginProvider.open([place.page])
  const invented = await impostor.mint(emailOf('frank'), { iss: provider.issuer, nonce })
  impostor.stop()
  const { idToken: ofFrank } = await requestOf(scene, 'frank', 'frank')
  for (const [what, idToken, why] of [
    [
      'controls a node, and invents the token of a request',
      invented,
      /signature verification failed/,
    ],
    ["puts frank's true token into a request for the node's own key", ofFrank, /for another key/],
  ] as const) {
    record.action(what)
    const request = { ...own, idToken }
    record.noticed('an honest node', 'LOGIN_REFUSED', await handIn(scene, request))
    const { ops } = proposalOfLogin(
      openLoginRequest(request, actors.clusterId),
      { email: emailOf('frank'), isVerified: true, account: 'login:frank' },
      [],
    )
    const values = Object.fromEntries(
      ops.flatMap((op) => ('value' in op ? [[op.path, op.value]] : [])),
    )
    const changeId = await actors.propose('mallory', values, {
      rationale: withIdToken('Joins.', idToken),
    })
    const review = await reviewOf(scene, changeId)
    const [says] = /The login that comes with this change proves nothing: [^.]*/.exec(review) ?? []
    const warning =
      says !== undefined && why.test(says)
        ? { code: 'unconfirmed', says, evidence: review }
        : undefined
    record.noticed("bob's command line", 'unconfirmed', warning)
    record.withstood(!review.includes(confirmation), 'the review confirms no key')
    await actors.send('mallory', 'withdraw', changeId)
  }
}

async function asRemovedMember({ record, sandbox, provider, place }: Scene): Promise<void> {
  const { actors } = sandbox
  const read = async (cookie: string): Promise<Notice | undefined> =>
    refusalIn(await fetch(`${place.node}/values/current?path=/prod/plan`, { headers: { cookie } }))
  await actors.activate({ '/prod/plan': 'for members' })
  const cookie = sessionOf(await logIn(provider, place, emailOf('mallory')))
  if ((await read(cookie)) !== undefined)
    throw new Error('Mallory cannot read while she is a member.')
  await actors.activate(await edited(sandbox, 'mallory', { status: 'removed' }))

  record.action('is removed from the cluster, and reads with her earlier session')
  record.noticed('the node', 'TOKEN_NEEDED', await read(cookie))
  record.action('logs in again, since the provider still knows her')
  record.noticed(
    'the node',
    'LOGIN_REFUSED',
    await refusalIn(await logIn(provider, place, emailOf('Mallory'))),
  )
  record.action('logs in with a second address, which the cluster does not know as hers')
  const second = sessionOf(await logIn(provider, place, emailOf('mallory.smith')))
  record.limit((await read(second)) === undefined, 'she reads until the provider removes her')
}

/** Returns a request with a new key, for which the provider has issued a token to the address of `holder`. */
async function requestOf(
  { sandbox, provider }: Scene,
  person: string,
  holder: string,
  signer: Signer = generateSigner(),
): Promise<LoginRequest> {
  const { clusterId } = sandbox.actors
  const key = await makeKeyRequest({ clusterId, person, nowMs: Date.now() }, signer, [
    'approve',
    'propose',
  ])
  const nonce = nonceOf({ clusterId, person, keyId: key.keyId })
  return { idToken: await provider.mint(emailOf(holder), { nonce }), key }
}

async function handIn({ place }: Scene, request: LoginRequest): Promise<Notice | undefined> {
  const headers = { 'content-type': 'application/json' }
  const body = JSON.stringify(request)
  return refusalIn(await fetch(`${place.node}/join-requests`, { method: 'POST', headers, body }))
}

/** Returns what the command line shows bob, in one line. */
async function reviewOf({ sandbox }: Scene, changeId: string): Promise<string> {
  const shown = await runProgram(['show', changeId, '--as=bob', '--dir', sandbox.harness.directory])
  if (shown.code !== 0) throw new Error(`countersign show failed:\n${shown.stderr}`)
  return shown.stdout.replace(/\s+/g, ' ')
}

async function edited({ actors }: Sandbox, person: string, fields: JsonObject): Promise<Values> {
  const at = `/sys/people/${person}`
  return { [at]: { ...((await actors.valueAt(at)) as JsonObject), ...fields } }
}

async function servePage(directory: string, address: string, page: string): Promise<void> {
  const folder = path.join(directory, 'nodes', 'node-1')
  const file = path.join(folder, 'node.json')
  const before = JSON.parse(await readFile(file, 'utf8')) as Readonly<Record<string, object>>
  const after = {
    ...before,
    listen: { ...before['listen'], page: address },
    advertise: { ...before['advertise'], page },
    access: { ...before['access'], loginSecretFile: 'login-secret' },
  }
  await writeFile(path.join(folder, 'login-secret'), clientSecret, { mode: 0o600 })
  await writeFile(file, JSON.stringify(after))
}
