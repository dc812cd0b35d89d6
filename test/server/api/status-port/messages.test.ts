/** Proposals and decisions over HTTP: only what a known person has signed goes on to the cluster. */
import t, { type Test } from 'tap'
import type { FastifyInstance } from 'fastify'
import { RateLimit } from '../../../../src/server/api/access/index.js'
import type { ConfigCallers } from '../../../../src/server/node/config/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { limits } from '../../../../src/core/approval/index.js'
import { composePropose, sign } from '../../../../src/client/api/index.js'
import { messageBytesMax, proposalBytesMax } from '../../../../src/server/api/status-port/limits.js'
import {
  envelopeToJson,
  pae,
  payloadType,
  previewBytes,
  toBase64,
  type Json,
} from '../../../../src/core/signing/index.js'
import type { MessagesPort } from '../../../../src/server/api/status-port/changes/signing-routes.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import { signerOf, StateMachineHarness } from '../../../support/state-machine/harness.js'
import { FakeNode } from '../../../support/fake-admin-node.js'

type Message = Parameters<MessagesPort['submit']>[0]

interface Setup {
  readonly harness: StateMachineHarness
  readonly server: FastifyInstance
  readonly submitted: Message[]
  readonly previewed: Message[]
}

function setup(
  t: Test,
  callers: ConfigCallers = 'loopback',
  burst = 100,
  config: ConfigCallers = 'loopback',
): Setup {
  const harness = new StateMachineHarness()
  const node = new FakeNode()
  node.machine = harness.machine
  const submitted: Message[] = []
  const previewed: Message[] = []
  const submit = (message: Message): Promise<object> => {
    submitted.push(message)
    const { result } = harness.submit(message.envelope, message.detached)
    return result?.kind === 'refused'
      ? Promise.reject(CountersignError.fromRefusal(result.refusal))
      : Promise.resolve(result ?? {})
  }
  const preview: MessagesPort['preview'] = (message) => {
    previewed.push(message)
    const seen = harness.machine.reads.preview({ kind: 'submit', ...message })
    return Promise.resolve({ ...seen, risk: { tier: 'low' } })
  }
  const server = createStatusServer({
    node,
    config,
    listen: '127.0.0.1:0',
    messages: {
      callers,
      submit,
      preview,
      noise: new RateLimit({ burst, perSecond: 0.001 }, () => 0),
    },
  })
  t.teardown(() => server.close())
  return { harness, server, submitted, previewed }
}

const bodyOf = ({ envelope, detached }: Message): { envelope: Json; detached: string[] } => ({
  envelope: envelopeToJson(envelope),
  detached: detached.map(toBase64),
})

async function post(
  { server }: Setup,
  payload: object,
  headers: Record<string, string> = {},
  url = '/messages',
): Promise<{ readonly status: number; readonly json: unknown }> {
  const answer = await server.inject({ method: 'POST', url, payload, headers })
  return { status: answer.statusCode, json: answer.json() }
}

await t.test('a signed decision is judged by the cluster', async (t) => {
  const here = setup(t)
  const { harness } = here
  const { changeId } = harness.propose({ by: 'alice' })
  harness.approve('bob', changeId)
  const command = harness.decisionCommand('approve', 'carol', changeId)
  const answer = await post(here, bodyOf(command), { 'sec-fetch-site': 'same-origin' })
  t.match(answer, { status: 200, json: { state: 'ACTIVE', changeId } })
  const own = harness.propose({ by: 'alice' }).changeId
  const refused = await post(here, bodyOf(harness.decisionCommand('approve', 'alice', own)))
  t.match(refused, { status: 403, json: { error: { code: 'SELF_APPROVAL' } } })
})

/** As alice signs it before she has said yes. */
function forPreview({ envelope, detached }: Message): Message {
  const signature = signerOf('alice').sign(previewBytes(pae(envelope.type, envelope.body)))
  return { envelope: { ...envelope, signature }, detached }
}

await t.test('a proposal is taken, with large values and a reason', async (t) => {
  const here = setup(t)
  const { clusterId, machine } = here.harness
  const alice = signerOf('alice')
  const paths = ['/prod/a', '/prod/b']
  const proposal = composePropose({
    clusterId,
    person: 'alice',
    keyId: alice.keyId,
    notAfter: machine.logTime + 1000,
    title: 'Large',
    rationale: 'Why not.',
    ops: paths.map((path) => ({ action: 'put', path, value: 'x'.repeat(520_000) })),
    base: paths.map((path) => ({ path, modRevision: 0 })),
  })
  t.match(await post(here, bodyOf(sign(proposal, alice))), {
    status: 200,
    json: { state: 'OPEN', changeId: proposal.body.changeId },
  })
})

await t.test(
  'a preview has the guards of a message and of a read, and writes nothing',
  async (t) => {
    const here = setup(t)
    const { harness } = here
    const good = bodyOf(forPreview(harness.proposeCommand({ by: 'alice' })))
    const preview = async (where: Setup, body: object, headers = {}) =>
      (await post(where, body, headers, '/previews')).json
    const refused = (code: string) => ({ error: { code } })
    t.match(
      await preview(here, good, { 'sec-fetch-site': 'cross-site' }),
      refused('CALLER_REFUSED'),
    )
    t.match(await preview(setup(t, 'off'), good), refused('CALLER_REFUSED'))
    t.match(await preview(setup(t, 'open', 100, 'off'), good), refused('CALLER_REFUSED'))
    const ofBob = bodyOf(forPreview(harness.proposeCommand({ by: 'bob' })))
    t.match(await preview(here, ofBob), refused('BAD_SIGNATURE'))
    const decision = bodyOf(harness.decisionCommand('approve', 'carol', 'a'.repeat(32)))
    t.match(await preview(here, decision), refused('BAD_TYPE'))
    t.strictSame(here.previewed, [])
    const tired = setup(t, 'loopback', 1)
    await preview(tired, ofBob)
    t.match(await preview(tired, good), refused('RATE_LIMITED'))

    t.match(await preview(here, good), {
      result: { kind: 'accepted' },
      explanation: { floor: { need: 2 } },
      risk: { tier: 'low' },
    })
    t.strictSame(harness.machine.reads.changes({ limit: 1 }), [])
  },
)

await t.test('what nobody has signed does not reach the cluster', async (t) => {
  const here = setup(t)
  const { harness } = here
  const { changeId } = harness.propose({ by: 'alice' })
  const good = harness.decisionCommand('approve', 'carol', changeId)
  const body = Uint8Array.from(good.envelope.body)
  body[20] = 65
  const stranger = signerOf('stranger')
  const lies: readonly (readonly [string, object, string])[] = [
    ['changed', bodyOf({ ...good, envelope: { ...good.envelope, body } }), 'BAD_SIGNATURE'],
    [
      'an unknown key',
      bodyOf(harness.decisionCommand('approve', 'carol', changeId, {}, stranger)),
      'UNKNOWN_KEY',
    ],
    [
      'the word of an analyser',
      bodyOf({ ...good, envelope: { ...good.envelope, type: payloadType('risk') } }),
      'BAD_TYPE',
    ],
    [
      'a proposal of a stranger',
      bodyOf(harness.proposeCommand({ by: 'alice', signer: stranger })),
      'UNKNOWN_KEY',
    ],
    [
      'a proposal signed for a preview',
      bodyOf(forPreview(harness.proposeCommand({ by: 'alice' }))),
      'BAD_SIGNATURE',
    ],
    [
      'a long decision',
      bodyOf({ ...good, detached: [new Uint8Array(messageBytesMax)] }),
      'TOO_LARGE',
    ],
    [
      'a long proposal',
      bodyOf({
        ...harness.proposeCommand({ by: 'alice' }),
        detached: [new Uint8Array(limits.commandBytesMax)],
      }),
      'TOO_LARGE',
    ],
    ['a longer body', { envelope: {}, detached: ['A'.repeat(proposalBytesMax)] }, 'TOO_LARGE'],
    ['no envelope', { envelope: {} }, 'BODY_INVALID'],
    ['a part that is none', { ...bodyOf(good), detached: ['!'] }, 'BODY_INVALID'],
    ['something else', { hello: 1 }, 'INPUT_INVALID'],
  ]
  for (const [lie, payload, code] of lies) {
    t.match((await post(here, payload)).json, { error: { code } }, lie)
  }
  t.strictSame(here.submitted, [])
})

await t.test('other pages, proxies and a switched-off port are refused', async (t) => {
  const here = setup(t)
  const good = bodyOf(here.harness.decisionCommand('approve', 'carol', 'a'.repeat(32)))
  const refused = { status: 403, json: { error: { code: 'CALLER_REFUSED' } } }
  for (const headers of [
    { 'sec-fetch-site': 'cross-site' },
    { 'sec-fetch-site': 'same-site' },
    { 'x-forwarded-for': '10.0.0.1' },
    // A stranger's name that leads here.
    { host: 'evil.example:7301' },
  ]) {
    t.match(await post(here, good, headers), refused, JSON.stringify(headers))
  }
  t.match(await post(setup(t, 'off'), good), refused)
  t.strictSame(here.submitted, [])
  const open = await post(setup(t, 'open'), good, { host: 'ops.example' })
  t.match(open.json, { error: { code: 'UNKNOWN_CHANGE' } })
})

await t.test('whoever sends only noise has to wait', async (t) => {
  const here = setup(t, 'loopback', 3)
  for (let count = 0; count < 3; count += 1) await post(here, { envelope: {} })
  const good = bodyOf(here.harness.decisionCommand('approve', 'carol', 'a'.repeat(32)))
  t.match(await post(here, good), { status: 429, json: { error: { code: 'RATE_LIMITED' } } })
})

await t.test('what was signed for another cluster is noise too', async (t) => {
  const here = setup(t, 'loopback', 3)
  const { changeId } = here.harness.propose({ by: 'alice' })
  const other = { clusterId: '0'.repeat(64) }
  const foreign = bodyOf(here.harness.decisionCommand('approve', 'carol', changeId, other))
  for (let count = 0; count < 3; count += 1) {
    t.match((await post(here, foreign)).json, { error: { code: 'WRONG_CLUSTER' } })
  }
  t.match((await post(here, foreign)).json, { error: { code: 'RATE_LIMITED' } })
  t.equal(here.submitted.length, 3, 'the node that leads does not have to bear it')
})

await t.test('a change comes with its signed bytes, to those who may see values', async (t) => {
  const { harness, server } = setup(t)
  const first = harness.propose({ by: 'alice', set: { '/prod/limit': 1 } }).changeId
  for (const person of ['bob', 'carol']) harness.approve(person, first)
  const second = harness.propose({ by: 'alice', set: { '/prod/limit': 2 } })
  const { changeId } = second
  const answer = (await server.inject(`/changes/${changeId}?asker=bob`)).json<object>()
  t.match(answer, {
    change: {
      nextSeq: 1,
      revisions: [{ envelope: envelopeToJson(second.command.envelope), detached: [] }],
    },
    before: [{ path: '/prod/limit', content: { value: 1 } }],
  })
  for (const person of ['bob', 'carol']) harness.approve(person, changeId)
  const after = (await server.inject(`/changes/${changeId}`)).json<object>()
  t.match(after, { before: [{ content: { value: 1 } }] }, 'what stood there before it')
  const elsewhere = await server.inject({
    url: `/changes/${changeId}`,
    headers: { host: 'evil.example' },
  })
  t.match(elsewhere.json(), { error: { code: 'CALLER_REFUSED' } })
  const unknown = await server.inject(`/changes/${'f'.repeat(32)}`)
  t.match(unknown.json(), { error: { code: 'UNKNOWN_CHANGE' } })
})

await t.test('the beginning of an id finds its change, or names the candidates', async (t) => {
  const { harness, server } = setup(t)
  const [one = '', other = ''] = ['b634a', 'b634c'].map((digits) => digits.padEnd(32, '0'))
  for (const changeId of [one, other]) harness.propose({ by: 'alice', changeId, title: changeId })
  harness.approve('bob', one)
  const get = async (id: string) =>
    (await server.inject(`/changes/${id}`)).json<{ groups: object }>()
  t.match(await get('b634a'), { change: { changeId: one } })
  t.match(await get('b634'), {
    error: {
      code: 'UNKNOWN_CHANGE',
      message: /^Several change ids begin with b634/,
      details: { candidates: [other, one].map((id) => ({ changeId: id, title: id })) },
    },
  })
  t.match(await get('b635'), { error: { message: 'There is no change b635.' } })
  t.match(await get('b63'), { error: { code: 'INPUT_INVALID' } })
  const { groups } = await get('b634a?asker=carol')
  t.strictSame(groups, { operators: ['bob', 'carol'] }, 'members who matter, and no others')
})
