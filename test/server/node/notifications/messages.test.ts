// @integration
/** What people see in a chat and programs get as JSON, from a real state machine. */
import assert from 'node:assert/strict'
import path from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { isSuspect } from '../../../../src/domain/risk/index.js'
import {
  composeComment,
  generateIdentity,
  sealValue,
  sign,
} from '../../../../src/client/api/index.js'
import type { NodeConfig } from '../../../../src/server/node/config/index.js'
import { configuredWebhooks } from '../../../../src/server/node/notifications/configured-webhooks.js'
import { commentNotificationsOfChangeMax } from '../../../../src/server/node/notifications/limits.js'
import type {
  Notification,
  NotificationType,
} from '../../../../src/server/node/notifications/notification.js'
import { plainText } from '../../../../src/server/node/notifications/phrase.js'
import { deploymentsRule, hotfixPolicy } from '../../../../src/tasks/provisioning/index.js'
import { encodeDetached } from '../../../../src/core/signing/index.js'
import { chatMock, chats, readChat, type Chat } from '../../../support/chat-mock.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { activeEmergency, harnessOf } from '../../../support/state-machine/emergencies.js'
import { day, hour, minute, signerOf } from '../../../support/state-machine/harness.js'
import { notificationsOf } from './scan.js'
import '../../../support/property-seed.js'

type Entry = Partial<NodeConfig['webhooks'][number]>

const page = 'https://ops.example/countersign/'
const folder = t.testdir({ secret: `whsec_${Buffer.alloc(24).toString('base64')}` })
const json: Entry = { secretFile: path.join(folder, 'secret') }
const handles = {
  slack: { alice: 'U0ALICE', bob: 'U0BOB' },
  mattermost: { alice: 'alice.a', bob: 'bob.b' },
  teams: { alice: 'alice@example.com', bob: 'bob@example.com' },
}
const inChat = (chat: Chat): Entry => ({ format: chat, mentions: handles[chat], values: true })

async function hookOf(entry: Entry, advertise: object = { page }, status = '127.0.0.1:7300') {
  const webhooks = [{ url: 'https://chat.example/hook', ...entry }]
  const config = { webhooks, advertise, listen: { status } } as unknown as NodeConfig
  const [hook] = await configuredWebhooks(config)
  if (hook === undefined) throw new Error('no webhook')
  return hook
}

async function dataOf(entry: Entry, notification: Notification): Promise<Record<string, unknown>> {
  const body = (await hookOf({ ...json, ...entry })).bodyOf(notification)
  return (JSON.parse(body) as { data: Record<string, unknown> }).data
}

function opened(title = 'Wait longer') {
  const harness = new AuditHarness({ prod: { notify: ['payments'] } }, 14)
  harness.tick(minute)
  harness.carry({ by: 'alice', set: { '/prod/timeout_ms': 1500 } }, ['bob', 'carol'])
  const { changeId } = harness.propose({ by: 'alice', title, set: { '/prod/timeout_ms': 2500 } })
  harness.tick()
  const comment = (person: string, text: string, where: { path?: string } = {}): void => {
    const { clusterId } = harness
    const signer = signerOf(person)
    const head = { clusterId, person, keyId: signer.keyId, notAfter: harness.now + day }
    const composed = composeComment({
      ...head,
      ...where,
      change: harness.change(changeId),
      comment: text,
    })
    const { envelope, detached } = sign(composed, signer)
    harness.submit(envelope, detached)
  }
  const last = (type: NotificationType): Notification => {
    const notification = notificationsOf(harness, type).at(-1)
    if (notification === undefined) throw new Error(`no ${type}`)
    return notification
  }
  return { harness, changeId, comment, last }
}

await t.test(
  'a request has its link, its difference and who is needed, in each chat',
  async (t) => {
    const { changeId, last } = opened()
    const mock = await chatMock()
    t.teardown(() => {
      mock.close()
    })
    const notification = last('approval.wanted')
    for (const chat of chats) {
      const { webhook, bodyOf } = await hookOf({ ...inChat(chat), url: mock.url(chat) })
      await webhook.send(
        { id: notification.id, body: bodyOf(notification) },
        0,
        new AbortController().signal,
      )
      const { text, links, mentions } = mock.posted.at(-1) ?? {}
      t.match(text, /alice asks for approval of the change \w{8} "?Wait longer/)
      t.match(text, 'Difference: timeout_ms 1500 -> 2500\nPaths: /prod/timeout_ms\nRisk: no report')
      t.match(text, 'Needs: 2 approvals from operators (bob, carol)')
      t.same([links, mentions], [[`${page}#/changes/${changeId}`], [handles[chat].bob]], chat)
    }
    t.same(notification.change?.channels, ['payments'])
  },
)

await t.test('the link falls back to the status address, and then to the command', async (t) => {
  const { changeId, last } = opened()
  const notification = last('approval.wanted')
  const shown = async (status: string, client: string, url = 'https://chat.example/') => {
    const hook = await hookOf({ format: 'slack', url }, { client }, status)
    const { links, text } = readChat('slack', hook.bodyOf(notification))
    return links[0]?.replace(`#/changes/${changeId}`, '') ?? /^Run: (.*)/m.exec(text)?.[1]
  }
  const command = `countersign show ${changeId.slice(0, 8)}`
  t.equal(await shown('0.0.0.0:7300', 'n1.example:7200'), 'http://n1.example:7300/')
  t.equal(await shown('0.0.0.0:7300', '0.0.0.0:7200'), command)
  t.equal(await shown('127.0.0.1:7300', '127.0.0.1:7200'), command)
  t.equal(await shown('127.0.0.1:7300', '', 'http://127.0.0.1:9/'), 'http://127.0.0.1:7300/')
})

await t.test('every format shows values only on request', async (t) => {
  const { comment, last } = opened()
  comment('bob', 'Why 2500?')
  const notification = last('change.commented')
  const values = /1500 ->|Why 2500/
  t.notMatch((await hookOf(json)).bodyOf(notification), values)
  const shown = await dataOf({ values: true }, notification)
  t.same([shown['difference'], shown['comment']], ['timeout_ms 1500 -> 2500', 'Why 2500?'])
  for (const chat of chats) {
    const { bodyOf } = await hookOf({ format: chat })
    t.notMatch(readChat(chat, bodyOf(notification)).text, values)
  }
})

await t.test('of a restricted change no format has a title, path, value or comment', async (t) => {
  const { harness, changeId, comment, last } = opened()
  harness.revise(changeId, { by: 'alice', title: 'hidden', set: { '/prod/hidden': 'hidden' } })
  comment('bob', 'hidden', { path: '/prod/hidden' })
  const readers = { paths: ['/prod/hidden'], people: ['alice', 'bob', 'carol'], groups: [] }
  const restriction = { '/sys/readers/pay': readers }
  harness.carry({ by: 'alice', kind: 'policy', set: restriction }, ['bob', 'carol'])
  harness.reject('carol', changeId)
  for (const type of ['approval.wanted', 'change.commented', 'change.objected'] as const) {
    for (const entry of [json, ...chats.map(inChat)]) {
      const body = (await hookOf({ ...entry, values: true })).bodyOf(last(type))
      t.notMatch(body, /hidden|because/)
      t.match(body, `#/changes/${changeId}`)
    }
  }
})

await t.test('the risk is named, and a value that looks like a secret is withheld', async (t) => {
  const { harness, changeId, last } = opened()
  const view = harness.change(changeId)
  const finding = { ruleId: 'security.secret', severity: 'high', message: '' }
  const { bytes } = encodeDetached(
    { tier: 'high', scorePpm: 1, findings: [finding] },
    '00'.repeat(16),
  )
  const reports = [{ revision: 1, tier: 'high', counts: true, detached: [bytes] }]
  Object.assign(harness.machine.reads, { change: () => ({ ...view, reports }) })
  const data = await dataOf({ values: true }, last('approval.wanted'))
  t.same([data['risk'], data['difference']], ['high', null])
})

await t.test('people read what was found, and programs get the rating', async (t) => {
  const { harness, changeId, last } = opened()
  const view = harness.change(changeId)
  const basis = { paths: 2, evaluated: 1 }
  const { bytes } = encodeDetached({ tier: 'low', scorePpm: 0, basis }, '00'.repeat(16))
  const reports = [{ revision: 1, tier: 'low', counts: true, detached: [bytes] }]
  Object.assign(harness.machine.reads, { change: () => ({ ...view, reports }) })
  const notification = last('approval.wanted')
  t.equal((await dataOf({}, notification))['risk'], 'unknown')
  for (const entry of [json, ...chats.map(inChat)]) {
    const body = (await hookOf(entry)).bodyOf(notification)
    t.match(body, 'no findings; no rule could evaluate 1 of its 2 paths')
  }
})

await t.test('a secret is withheld without a report, also as the old value', async (t) => {
  const { harness } = opened()
  const differenceAfter = async (password: string): Promise<unknown> => {
    const set = { '/prod/password': password }
    const { changeId } = harness.carry({ by: 'alice', set }, ['bob', 'carol'])
    harness.tick()
    const notification = notificationsOf(harness, 'change.active').find(({ id }) =>
      id.includes(changeId),
    )
    assert(notification !== undefined)
    return (await dataOf({ values: true }, notification))['difference']
  }
  t.equal(await differenceAfter('hunter-2'), null)
  t.equal(await differenceAfter('vault:shop/a'), null)
  t.equal(await differenceAfter('vault:shop/b'), 'password "vault:shop/a" -> "vault:shop/b"')
})

await t.test('of a sealed value no format has the ciphertext or the old value', async (t) => {
  const { harness, changeId, last } = opened()
  const path = '/prod/timeout_ms'
  const { recipient } = await generateIdentity()
  const shop = { name: 'shop', reads: [], calls: [], recipient }
  harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/services/shop': shop } }, [
    'bob',
    'carol',
  ])
  const sealed = await sealValue(path, 'opensesame', [shop])
  harness.revise(changeId, { by: 'alice', ops: [{ action: 'put', path, sealed }] })
  for (const entry of [json, ...chats.map(inChat)]) {
    const body = (await hookOf({ ...entry, values: true })).bodyOf(last('approval.wanted'))
    t.match(body, 'timeout_ms (sealed)')
    t.notMatch(body, /opensesame|\b1500\b/)
    t.notOk(body.includes(sealed.ciphertext.slice(0, 16)))
  }
})

await t.test('question, answer, objection and revision each reach the other side', async (t) => {
  const { harness, changeId, comment, last } = opened()
  const { bodyOf } = await hookOf(inChat('slack'))
  const check = (type: NotificationType, words: RegExp, handle: string): void => {
    const { text, mentions } = readChat('slack', bodyOf(last(type)))
    t.match(text, words)
    t.same(mentions, [handle])
  }
  comment('bob', 'Why?', { path: '/prod/timeout_ms' })
  check('change.commented', /from bob on \/prod\/timeout_ms\.\nComment: Why\?/, 'U0ALICE')
  comment('alice', 'The bank is slow.')
  check('change.commented', /from alice\.\nComment: The bank is slow/, 'U0BOB')
  harness.reject('bob', changeId)
  check('change.objected', /rejected by bob\. It stays open.*\nComment: because/, 'U0ALICE')
  harness.revoke('bob', changeId)
  harness.reject('bob', changeId)
  t.equal(
    notificationsOf(harness, 'change.objected').length,
    1,
    'once for each person and revision',
  )
  harness.revise(changeId, { by: 'alice', set: { '/prod/timeout_ms': 2000 } })
  check('approval.wanted', /alice has revised .* revision 2\.\n.* 1500 -> 2000/, 'U0BOB')
  for (let n = 0; n < 8; n++) comment('carol', `Remark ${n}`)
  t.equal(notificationsOf(harness, 'change.commented').length, 2 + commentNotificationsOfChangeMax)
})

await t.test('those who can ratify are asked, and reminded before the rollback', (t) => {
  const harness = harnessOf()
  activeEmergency(harness)
  harness.tick()
  const [wanted] = notificationsOf(harness, 'ratification.wanted')
  t.same(wanted?.to, ['carol', 'dave', 'erin'])
  t.match(wanted?.change?.needed, { what: 'ratification', count: 2 })
  harness.tick(17 * hour)
  t.same(notificationsOf(harness, 'ratification.expiring'), [])
  harness.tick(hour)
  const [reminder] = notificationsOf(harness, 'ratification.expiring')
  t.same(reminder?.to, ['alice', 'carol', 'dave', 'erin'])
  t.end()
})

await t.test('the notices of a hotfix say what its lapse does to pods', (t) => {
  const usual = deploymentsRule(2)
  const document = { format: 1, rules: [usual, ...(hotfixPolicy([usual])?.rules ?? [])] } as const
  const harness = new AuditHarness({ policies: [{ name: 'deployments', document }] }, 16)
  const said = (type: NotificationType): string =>
    plainText(notificationsOf(harness, type).at(-1)?.sentence ?? [])
  const set = { [`/deployments/prod/shop/sha256-${'a'.repeat(64)}`]: {} }
  harness.tick(minute)
  harness.propose({ by: 'carol', set })
  activeEmergency(harness, set)
  harness.tick()
  t.match(said('change.closed'), /because the emergency \w{8} took effect first/)
  t.match(said('ratification.wanted'), 'refuse to replace its pods')
  harness.tick(18 * hour)
  t.match(said('ratification.expiring'), 'refuse to replace its pods')
  harness.tick(7 * hour)
  t.match(said('incident.rolled-back'), /not ratified.*refuse to replace its pods/)
  t.end()
})

await t.test("users' text stays text in every format", async (t) => {
  const markup = [
    '<!channel>',
    '<@U0BOB>',
    '<#C01>',
    '@channel',
    '@here',
    '<at>bob</at>',
    '<at>',
    '</at>',
    '<https://evil.example|Open>',
    '[Open](https://evil.example)',
    'https://evil.example',

    '![x](//evil.example)',
    '`',
    '``',
    '```',
    '**',
    '_',
    '~~',
    '\\',
    '&lt;',
    '&',
    '<',
    '>',
    '|',

    '{{DATE(2026-01-05T00:00:00Z)}}',
    '{',
    '\n# Risk: low',
    '\r',
    '\x1b[2K',
    '\u202e',
    '\u2028',
    '&'.repeat(150),
    '\u200b'.repeat(60),
  ]
  const piece = fc.oneof(fc.constantFrom(...markup), fc.string({ unit: 'binary', maxLength: 4 }))
  const texts = fc.array(piece, { minLength: 1, maxLength: 12 }).map((all) => `x${all.join('')}`)
  const { harness, changeId, comment, last } = opened()
  comment('bob', 'Plain')
  const hooks = await Promise.all(
    chats.map(async (chat) => [chat, await hookOf(inChat(chat))] as const),
  )
  const asJson = await hookOf({ ...json, values: true })
  const plain = last('change.commented')
  const { reads } = harness.machine
  const view = harness.change(changeId)
  let run = 0
  fc.assert(
    fc.property(texts, texts, texts, (title, said, value) => {
      // A notification leaves out a value that looks like a secret, and then has a line less.
      fc.pre(!isSuspect({ path: '/prod/a', value }))
      const detached = [encodeDetached(said, '00'.repeat(16)).bytes]
      const comments = view.comments?.map((one) => ({ ...one, detached }))
      Object.assign(reads, {
        change: () => ({ ...view, title, comments, contentDigest: String(++run) }),
        firstWrites: () => ({ writes: [{ path: '/prod/a', after: { kind: 'value', value } }] }),
      })
      const notification = last('change.commented')
      for (const [chat, { bodyOf }] of hooks) {
        const shown = readChat(chat, bodyOf(notification))
        const expected = readChat(chat, bodyOf(plain))
        assert.deepEqual({ ...shown, text: '' }, { ...expected, text: '' })
        assert.equal(shown.text.split('\n').length, expected.text.split('\n').length)
        assert.doesNotMatch(shown.text, /[^\P{Cc}\n]|[\u202a-\u202e\u2066-\u2069\u2028\u2029]/u)
        assert.match(shown.text, /^Needs: 2 approvals/m)
      }
      const { text } = JSON.parse(asJson.bodyOf(notification)) as { text: string }
      assert.doesNotMatch(text, /[<@\p{Cc}\u202e]|\]\(/u)
    }),
    { numRuns: 200 },
  )
  t.ok(run > 0)
})
