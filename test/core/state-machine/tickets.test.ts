/** Tickets of changes, and the rule fields `ticket` and `notify` (feature level 14). */
import t from 'tap'
import { decodePolicy, isTicket, limits, type Rule } from '../../../src/core/approval/index.js'
import { channelsOf } from '../../../src/domain/queries/changes/change-view.js'
import { schemaFaults } from '../../../src/domain/governance/policies/policy-schema.js'
import { openRevision, requestOf } from '../../../src/client/api/index.js'
import { AuditHarness, quorum } from '../../support/state-machine/audit-harness.js'
import { comment, shopRules, ticket, tracker } from '../../support/state-machine/comments.js'
import { breakGlass, emergency, withEmergencies } from '../../support/state-machine/emergencies.js'
import {
  bringFields,
  documentOf,
  follow,
  proofOf,
  usHarness,
  usQuorum,
} from '../../support/state-machine/federation.js'
import {
  json,
  minute,
  outcome,
  policy,
  rule,
  type HarnessOptions,
} from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { undoing } from '../../support/state-machine/required-rollouts.js'

function harnessWith(options: HarnessOptions, level = 14): ReceiptHarness {
  const harness = new ReceiptHarness(options, level)
  harness.tick(minute)
  return harness
}

const withRules = (...rules: Rule[]): HarnessOptions => ({
  policies: [{ name: 'more', document: policy(...rules) }],
})

const proposed = (harness: AuditHarness, url?: string): string =>
  outcome(harness.propose({ by: 'alice', ...(url !== undefined && { ticket: url }) }))

await t.test('a ticket is a plain https URL, in a proposal and in a rule', async (t) => {
  const longest = tracker.padEnd(limits.ticketBytesMax, 'x')
  const good = [longest, 'https://t', 'https://t.example:8443/a%20b?id=1#c', 'https://t/a..b/@c']
  const bad = [
    '',
    'OPS-1',
    'http://t.example/1',
    'javascript:alert(1)',
    'https://',
    `${longest}x`,
    'https://t.example@evil.example/',
    'https://t.example:1@evil.example',
    'https://T.example',
    'https://t.example\\@evil.example',
    'https://tré.example',
    'https://t/a b',
    'https://t/\n',
    'https://t/<b>',
    'https://t/a/../b',
    'https://t/a/%2E%2e/b',
    'https://t/a/..?x',
  ]
  const harness = harnessWith({})
  for (const url of [...good, ...bad]) {
    const document = json(policy(rule('a', ['/a'], { ticket: [url] })))
    const verdicts = [
      isTicket(url),
      proposed(harness, url) === 'OPEN',
      decodePolicy(document).kind === 'ok',
      schemaFaults(document).length === 0,
    ]
    t.strictSame(new Set(verdicts), new Set([good.includes(url)]), url.slice(0, 60))
  }
})

await t.test('a rule has at most eight prefixes and channels', async (t) => {
  const many = (length: number, start: string): string[] =>
    Array.from({ length }, (_, n) => `${start}${n}`)
  for (const count of [0, 1, 8, 9]) {
    for (const fields of [{ ticket: many(count, tracker) }, { notify: many(count, 'chat-') }]) {
      const document = json(policy(rule('a', ['/a'], fields)))
      const isValid = count === 1 || count === 8
      t.equal(decodePolicy(document).kind === 'ok', isValid)
      t.equal(schemaFaults(document).length === 0, isValid)
    }
  }
})

await t.test('level 13 refuses the fields, and says that it is too low', async (t) => {
  const harness = harnessWith({}, 13)
  t.equal(proposed(harness, ticket), 'FEATURE_LEVEL')
  for (const prod of [{ ticket: 'required' }, { notify: ['shop'] }] as const) {
    t.throws(() => new AuditHarness({ prod }, 13), /`notify` need feature level 14/)
    const command = harness.proposeCommand({ by: 'alice', set: shopRules(prod) })
    t.match(harness.machine.reads.preview(command).result, {
      refusal: { message: /level 13 is too low/ },
    })
    t.equal(outcome(harness.apply(command)), 'BODY_INVALID')
  }
})

await t.test('level 13 says that it is too low for a zone', async (t) => {
  const harness = harnessWith({}, 13)
  const from = 'sun>=03-25T01:00Z'
  const to = 'sun>=10-25T01:00Z'
  const zone = { name: 'Europe/Lisbon', winter: '+00:00', summer: '+01:00', from, to }
  const set = shopRules({ windows: [{ days: ['mon'], from: '9h', to: '16h', zone }] })
  t.match(harness.machine.reads.preview(harness.proposeCommand({ by: 'alice', set })).result, {
    refusal: { message: /level 13 is too low/ },
  })
})

await t.test('a proposal needs a ticket that every rule accepts', async (t) => {
  const host = 'https://tracker.example'
  const rows: readonly (readonly [NonNullable<Rule['ticket']>[], string | undefined, boolean])[] = [
    [['required'], undefined, false],
    [['required'], 'https://any.example', true],
    [[[tracker]], undefined, false],
    [[['https://other.example/', tracker]], ticket, true],
    [[[tracker]], `${host}/other/OPS-1`, false],
    [[[host]], ticket, true],
    [[[host]], `${host}.evil.example/browse/OPS-1`, false],
    [[[host]], `${host}:8443/browse/OPS-1`, false],
    [[[host], [tracker], 'required'], ticket, true],
    [[[host], [tracker]], `${host}/other`, false],
    [[['https://other.example/'], [tracker]], ticket, false],
  ]
  for (const [asked, url, isAccepted] of rows) {
    const rules = asked.map((each, n) => ({ id: `r${n}`, paths: ['/prod/**'], ticket: each }))
    const got = proposed(harnessWith(withRules(...rules)), url)
    t.equal(got, isAccepted ? 'OPEN' : 'TICKET_REQUIRED', JSON.stringify([asked, url]))
  }
})

await t.test(
  'a preview names the rule and its prefixes, and a revision needs the ticket too',
  async (t) => {
    const harness = harnessWith({ prod: { ticket: [tracker] } })
    t.match(harness.machine.reads.preview(harness.proposeCommand({ by: 'alice' })).result, {
      refusal: { message: `Rule prod/prod requires a ticket whose URL begins with ${tracker}.` },
    })
    const { changeId } = harness.propose({ by: 'alice', ticket })
    t.equal(outcome(harness.revise(changeId, { by: 'alice' })), 'TICKET_REQUIRED')
    t.equal(requestOf(openRevision(harness.change(changeId), harness), false).ticket, ticket)
  },
)

await t.test(
  'a change that is older than the rule waits for a revision with a ticket',
  async (t) => {
    const harness = harnessWith({})
    const set = { '/shop/a': 1 }
    harness.carry({ by: 'alice', set: shopRules({}) }, quorum)
    const { changeId } = harness.propose({ by: 'alice', set })
    harness.carry({ by: 'alice', set: shopRules({ ticket: 'required' }) }, quorum)
    for (const by of quorum) harness.approve(by, changeId)
    harness.tick(minute)
    const { state, explanation } = harness.change(changeId)
    t.strictSame(
      [state, ...explanation.blocked.map(({ code }) => code)],
      ['APPROVED', 'TICKET_REQUIRED'],
    )
    harness.revise(changeId, { by: 'alice', set, ticket })
    for (const by of quorum) harness.approve(by, changeId)
    t.equal(harness.state(changeId), 'ACTIVE')
  },
)

await t.test(
  'only a rule of their own kind asks a rollback or an emergency for a ticket',
  async (t) => {
    const asks = { ticket: 'required' } as const
    const glass = breakGlass.rules[0]!
    const own = [{ ...glass, ...asks }, rule('back', ['/prod/**'], { kind: 'rollback', ...asks })]
    for (const [rules, expected] of [
      [[glass], 'OPEN'],
      [own, 'TICKET_REQUIRED'],
    ] as const) {
      const harness = harnessWith({ ...withEmergencies, prod: asks, ...withRules(...rules) })
      const changeId = harness.activated({ '/prod/a': 1 }, { ticket })
      t.equal(outcome(harness.propose(undoing(harness, changeId, { '/prod/a': null }))), expected)
      t.equal(outcome(harness.propose(emergency({ '/prod/b': 1 }))), expected)
    }
  },
)

await t.test('rules whose prefixes exclude each other do not lock the policies', async (t) => {
  const other = { id: 'other', paths: ['/**'], ticket: ['https://other.example/'] }
  const asks = { ticket: [tracker] }
  const harness = harnessWith({ governance: asks, prod: asks, ...withRules(other) })
  t.match(harness.propose({ by: 'alice', ticket }).result, {
    refusal: { message: /No ticket fits all rules of this change/ },
  })
  const repair = { by: 'alice', set: { '/sys/policies/more': null } }
  t.equal(outcome(harness.propose({ ...repair, ticket: 'https://any.example' })), 'TICKET_REQUIRED')
  harness.carry({ ...repair, ticket }, quorum)
  t.equal(proposed(harness, ticket), 'OPEN')
})

await t.test('a change has the channels of all its rules', async (t) => {
  const harness = harnessWith({
    prod: { notify: ['ops', 'shop'] },
    ...withRules(
      rule('a', ['/prod/**'], { notify: ['shop', 'dba'] }),
      rule('b', ['/b'], { notify: ['b'] }),
    ),
  })
  const { changeId } = harness.propose({ by: 'alice' })
  t.strictSame(channelsOf(harness.change(changeId).rules), ['dba', 'ops', 'shop'])
})

await t.test(
  'a follower takes a change with comments at any level, and a ticket from 14 on',
  async (t) => {
    const eu = harnessWith({})
    const us = usHarness()
    follow(us, documentOf(eu))
    const bring = async (changeId: string): Promise<string> => {
      comment(eu, 'bob', changeId)
      eu.certify()
      return outcome(us.propose(bringFields({ eu, us }, await proofOf(eu, changeId))))
    }
    t.equal(await bring(eu.activated({ '/prod/a': 1 })), 'OPEN')
    const withTicket = eu.activated({ '/prod/b': 1 }, { ticket })
    t.equal(await bring(withTicket), 'ORIGIN_INVALID')
    us.carry({ by: 'uma', set: { '/sys/cluster/featureLevel': 14 } }, usQuorum)
    t.equal(await bring(withTicket), 'OPEN')
  },
)
