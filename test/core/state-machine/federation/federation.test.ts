// @integration
/** What one cluster accepts from another and what it refuses, regardless of who submits it. */
import t from 'tap'
import type { Rule } from '../../../../src/core/approval/index.js'
import type { ReceiptExcerpt } from '../../../../src/core/audit/frozen/fields.js'
import { excerptOf, renderExcerpt } from '../../../../src/core/audit/receipt/index.js'
import type { JsonObject } from '../../../../src/core/signing/index.js'
import { certifiedLie } from '../../audit/receipt/lying-nodes.js'
import { mutations } from '../../audit/receipt/mutations.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import {
  bringFields,
  documentOf,
  documentOfEu,
  euHarness,
  follow,
  hourInEu,
  level,
  proofOf,
  usQuorum,
  usHarness,
  withProof,
  type CourierFields,
} from '../../../support/state-machine/federation.js'
import { nodesOf } from '../../../support/state-machine/restores.js'
import {
  group,
  hour,
  json,
  keyOf,
  minute,
  monday,
  outcome,
  person,
  second,
} from '../../../support/state-machine/harness.js'
import { approvalOf, listed } from '../../../support/choices.js'

const courier = person('courier', { kind: 'service' })

/** A lead may roll a change back within an hour. */
const grants: Partial<Rule> = {
  bake: { for: '1h' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'leads' }] },
}

interface Pair {
  readonly eu: ReceiptHarness
  readonly us: ReceiptHarness
}

function pair(prod: Partial<Rule> = {}, document: Parameters<typeof documentOf>[1] = {}): Pair {
  const both = { eu: euHarness(), us: usHarness(prod) }
  follow(both.us, documentOf(both.eu, document))
  return both
}

const bring = (both: Pair, proof: ReceiptExcerpt, fields: CourierFields = {}) =>
  both.us.propose(bringFields(both, proof, fields))

/** Time passes in both, and `eu` certifies where it stands. */
function later({ eu, us }: Pair, ms: number): void {
  eu.tick(ms)
  us.tick(ms)
  eu.certify()
}

await t.test('what is active there is proposed here with proof, and decided here', async (t) => {
  const both = pair({}, { carry: [{ from: '/prod/all/', to: '/prod/all/' }] })
  const { eu, us } = both
  const proof = await proofOf(eu, eu.activated({ '/prod/all/limit': 25, '/prod/eu/limit': 5 }))
  const brought = bring(both, proof)
  t.equal(outcome(brought), 'OPEN', 'it waits for the people of this cluster')
  for (const by of usQuorum) us.approve(by, brought.changeId)
  t.equal(us.state(brought.changeId), 'ACTIVE')
  t.equal(us.value('/prod/all/limit'), 25)
  t.equal(us.value('/prod/eu/limit'), undefined, 'only what the document lets in')
})

await t.test('a restored cluster counts again once its document names the epoch', async (t) => {
  const eu = euHarness()
  eu.restore()
  const proof = await proofOf(eu, eu.activated({ '/prod/limit': 25 }))
  const nodes = nodesOf(1).map(({ id, logKey, cosignerKey }) => ({ id, logKey, cosignerKey }))
  for (const [document, answer] of [
    [{ nodes }, 'ORIGIN_INVALID'],
    [{ nodes, epoch: 1 }, 'OPEN'],
  ] as const) {
    const us = usHarness()
    follow(us, documentOf(eu, document))
    t.equal(outcome(bring({ eu, us }, proof)), answer)
  }
})

await t.test(
  'paths land where the document says, and deletions where there is something',
  async (t) => {
    const both = pair({}, { carry: [{ from: '/prod/shop/', to: '/prod/from-eu/' }] })
    const { eu, us } = both
    eu.activated({ '/prod/shop/a': 1, '/prod/shop/b': 1 })
    us.carry({ by: 'uma', set: { '/prod/from-eu/a': 0 } }, usQuorum)
    const proof = await proofOf(eu, eu.activated({ '/prod/shop/a': null, '/prod/shop/b': null }))
    const ops = [{ action: 'delete', path: '/prod/from-eu/a' }] as const
    const { changeId } = bring(both, proof, { ops })
    for (const by of usQuorum) us.approve(by, changeId)
    t.equal(us.value('/prod/from-eu/a'), undefined)
  },
)

await t.test('a proof is worth what the rules here say', async (t) => {
  const both = pair(hourInEu)
  const { eu, us } = both
  const changeId = eu.activated({ '/prod/limit': 25 })
  const early = bring(both, await proofOf(eu, changeId))
  for (const by of usQuorum) us.approve(by, early.changeId)
  t.equal(us.state(early.changeId), 'OPEN', 'it has not stood there for an hour: three seats')

  t.equal(
    outcome(bring(both, await proofOf(eu, changeId), { origin: { stood: '1h' } })),
    'ORIGIN_TOO_EARLY',
  )
  later(both, hour)
  const proof = await proofOf(eu, changeId)
  const baked = bring(both, proof, { origin: { stood: '1h' } })
  us.approve('vic', baked.changeId)
  t.equal(us.state(baked.changeId), 'OPEN', 'one is below the floor, whatever a rule says')
  us.approve('wes', baked.changeId)
  t.equal(us.state(baked.changeId), 'ACTIVE', 'two seats suffice')

  const own = us.propose({ by: 'uma', set: { '/prod/limit': 26 } })
  for (const by of usQuorum) us.approve(by, own.changeId)
  t.equal(us.state(own.changeId), 'OPEN', 'without a proof it takes three')
  us.approve('xan', own.changeId)
  t.equal(us.state(own.changeId), 'ACTIVE', 'and nobody needs a proof')
})

await t.test('a rule may not ask a proven change for less than the floor', (t) => {
  const us = usHarness()
  const weak = { ...hourInEu.origins?.[0], need: [{ count: 1, group: 'operators' }] }
  const rules = [{ id: 'prod', paths: ['/prod/**'], ...hourInEu, origins: [weak] }]
  const set = { '/sys/policies/prod': json({ format: 1, rules }) }
  t.equal(outcome(us.propose({ by: 'uma', set })), 'POLICY_BELOW_FLOOR')
  t.end()
})

await t.test('no change to a proof goes unseen, and none is more than a refusal', async (t) => {
  const both = pair()
  const { eu } = both
  const proof = await proofOf(eu, eu.activated({ '/prod/limit': 25 }))
  const fields = bringFields(both, proof)
  for (const { name, changed } of mutations(renderExcerpt(proof))) {
    const result = outcome(both.us.propose(withProof(fields, changed)))
    if (!['ORIGIN_INVALID', 'ORIGIN_STALE'].includes(result)) t.fail(`${name}: ${result}`)
  }
  t.equal(outcome(bring(both, proof)), 'OPEN', 'the whole one is good')
})

await t.test('ops that did not take effect there are refused', async (t) => {
  const both = pair()
  const { eu } = both
  const proof = await proofOf(eu, eu.activated({ '/prod/limit': 25, '/prod/rate': 1 }))
  const put = (path: string, value: number) => ({ action: 'put', path, value }) as const
  const limit = put('/prod/limit', 25)
  for (const ops of [
    [put('/prod/limit', 26), put('/prod/rate', 1)],
    [limit],
    [limit, put('/prod/more', 1), put('/prod/rate', 1)],
    [put('/prod/other/limit', 25), put('/prod/other/rate', 1)],
  ]) {
    t.equal(outcome(bring(both, proof, { ops })), 'ORIGIN_INVALID')
  }
})

await t.test('a cluster of the same name proves nothing', async (t) => {
  const both = pair()
  const twin = new ReceiptHarness({ genesis: { createdAt: monday + second } }, level)
  twin.tick(minute)
  const proof = await proofOf(twin, twin.activated({ '/prod/limit': 25 }))
  t.equal(twin.genesis.name, both.eu.genesis.name)
  t.equal(outcome(bring(both, proof)), 'ORIGIN_INVALID')
})

await t.test('all nodes of the other cluster together cannot make up its people', async (t) => {
  const both = pair()
  const { eu, us } = both
  const approved = await eu.receipt(eu.activated({ '/prod/limit': 25 }))
  const never = await eu.receipt(eu.activated({ '/prod/limit': 1 }))
  const { contentDigest } = never.leaf['body'] as { readonly contentDigest: string }
  // A change that nobody has approved, with the approvals of another one.
  const { counted } = approved.leaf['body'] as JsonObject
  const lie = certifiedLie(never, { body: { counted: counted ?? null } })
  const forged = excerptOf({ ...lie, approvals: approved.approvals }, () => true)
  t.equal(outcome(bring(both, forged, { origin: { contentDigest } })), 'ORIGIN_INVALID')
  t.equal(us.machine.status().noise, 0)
})

await t.test('whatever the other nodes certify, it stops no node here', async (t) => {
  const both = pair()
  const receipt = await both.eu.receipt(both.eu.activated({ '/prod/limit': 25 }))
  const { changeId } = receipt.leaf['body'] as { readonly changeId: string }
  const key = `change/${changeId}`
  const record = receipt.state.records[key] as JsonObject
  const strange = [1, null, [], 'x', { stages: 1 }, { stages: 1, moves: [null] }, { moves: {} }]
  for (const rollout of strange) {
    const lie = certifiedLie(receipt, { records: { [key]: { ...record, rollout } } })
    t.equal(
      outcome(
        bring(
          both,
          excerptOf(lie, () => true),
        ),
      ),
      'ORIGIN_TOO_EARLY',
    )
  }
  const gone = certifiedLie(receipt, { records: { [key]: null } })
  t.equal(
    outcome(
      bring(
        both,
        excerptOf(gone, () => true),
      ),
    ),
    'ORIGIN_INVALID',
  )
})

await t.test(
  'a change that was taken back there does not come, and takes back what came',
  async (t) => {
    const both = {
      eu: new ReceiptHarness({ groups: [group('leads', ['alice', 'carol'])], prod: grants }, level),
      us: usHarness(),
    }
    const { eu, us } = both
    eu.tick(minute)
    us.tick(minute)
    follow(us, documentOf(eu))
    const changeId = eu.activated({ '/prod/limit': 25 })
    const proof = await proofOf(eu, changeId)
    const came = bring(both, proof)
    for (const by of usQuorum) us.approve(by, came.changeId)
    const back = {
      kind: 'rollback',
      target: { changeId: came.changeId, contentDigest: came.contentDigest },
      ops: [{ action: 'delete', path: '/prod/limit' }],
    } as const
    t.equal(outcome(bring(both, proof, back)), 'ORIGIN_INVALID', 'it stands there')

    eu.askRollback('carol', changeId)
    eu.certify()
    t.equal(eu.state(changeId), 'ROLLED_BACK')
    const taken = await proofOf(eu, changeId)
    t.equal(outcome(bring(both, taken)), 'ORIGIN_STALE')
    const own = us.carry({ by: 'uma', set: { '/prod/own': 1 } }, usQuorum)
    const other = { changeId: own.changeId, contentDigest: own.contentDigest }
    const ops = [{ action: 'delete', path: '/prod/own' }] as const
    t.equal(
      outcome(bring(both, taken, { ...back, target: other, ops })),
      'ORIGIN_INVALID',
      'it takes back nothing that did not come from it',
    )
    const followed = bring(both, taken, back)
    t.equal(outcome(followed), 'OPEN')
    for (const by of usQuorum) us.approve(by, followed.changeId)
    t.equal(us.value('/prod/limit'), undefined)

    // An old proof is valid for a few minutes only, and never in a cluster that has already received it.
    t.equal(outcome(bring(both, proof)), 'ORIGIN_STALE')
    us.tick(11 * minute)
    t.equal(outcome(bring(both, proof)), 'ORIGIN_STALE')
  },
)

await t.test('a fresh checkpoint does not make an old state fresh', async (t) => {
  const both = pair()
  const { eu } = both
  const changeId = eu.activated({ '/prod/limit': 25 })
  const old = await proofOf(eu, changeId)
  eu.activated({ '/prod/limit': 26 })
  const now = await proofOf(eu, changeId)
  t.equal(outcome(bring(both, { ...now, state: old.state })), 'ORIGIN_INVALID')
})

await t.test('nothing older comes than what came before', async (t) => {
  const both = pair()
  const { eu, us } = both
  const first = eu.activated({ '/prod/limit': 25 })
  const second = eu.activated({ '/prod/limit': 50 })
  const came = bring(both, await proofOf(eu, second))
  for (const by of usQuorum) us.approve(by, came.changeId)
  t.equal(outcome(bring(both, await proofOf(eu, first))), 'ORIGIN_STALE')
  t.equal(outcome(bring(both, await proofOf(eu, second))), 'ORIGIN_STALE', 'nor the same again')
})

await t.test('what was there before the document does not come', async (t) => {
  const both = { eu: euHarness(), us: usHarness() }
  const { eu, us } = both
  const changeId = eu.activated({ '/prod/limit': 25 })
  follow(us, documentOf(eu, { since: eu.index }))
  t.equal(outcome(bring(both, await proofOf(eu, changeId))), 'ORIGIN_STALE')
})

await t.test('the wave comes when the document says', async (t) => {
  const both = pair({}, { after: '2h' })
  const { eu } = both
  const changeId = eu.activated({ '/prod/limit': 25 })
  later(both, hour)
  t.equal(outcome(bring(both, await proofOf(eu, changeId))), 'ORIGIN_TOO_EARLY')
  later(both, hour)
  t.equal(outcome(bring(both, await proofOf(eu, changeId))), 'OPEN')
})

await t.test('a cluster that is cut off moves nothing any more, and stops nobody', async (t) => {
  const both = pair(hourInEu)
  const { eu, us } = both
  const proof = await proofOf(eu, eu.activated({ '/prod/limit': 25 }))
  const open = bring(both, proof)
  us.carry({ by: 'uma', set: { [documentOfEu]: null } }, usQuorum)
  t.equal(us.state(open.changeId), 'STALE', 'what it had proven waits no longer')
  t.equal(outcome(bring(both, proof)), 'ORIGIN_INVALID')
  us.carry({ by: 'uma', set: { '/prod/limit': 25 } }, [...usQuorum, 'xan'])
})

await t.test('a service proposes what is proven, and nothing else', async (t) => {
  const both = pair()
  const { eu, us } = both
  t.equal(outcome(us.propose({ by: 'courier', set: { '/prod/a': 1 } })), 'AUTHOR_NOT_ALLOWED')
  const proof = await proofOf(eu, eu.activated({ '/prod/limit': 25 }))
  const { changeId } = bring(both, proof)
  t.equal(outcome(us.approve('courier', changeId)), 'AGENT_CANNOT_APPROVE')
  const policy = { ops: [{ action: 'delete', path: '/sys/policies/prod' }] } as const
  t.equal(us.machine.status().noise, 0)
  bring(both, proof, policy)
  t.equal(us.machine.status().noise, 1, 'an origin is for configuration')
})

await t.test('the author there approves nothing of it here', async (t) => {
  const us = new ReceiptHarness(
    {
      people: [...['alice', ...usQuorum].map((id) => person(id)), courier],
      keys: [
        ...['alice', ...usQuorum].map((id) => keyOf(id)),
        keyOf('courier', { uses: ['propose'] }),
      ],
      humans: ['alice', ...usQuorum],
      groups: [group('couriers', ['courier'])],
      prod: { propose: { groups: ['couriers', 'operators'] } },
    },
    level,
  )
  us.tick(minute)
  const both = { eu: euHarness(), us }
  us.carry({ by: 'alice', set: { [documentOfEu]: json(documentOf(both.eu)) } }, usQuorum)
  const { changeId } = bring(both, await proofOf(both.eu, both.eu.activated({ '/prod/limit': 25 })))
  t.equal(outcome(us.approve('alice', changeId)), 'SELF_APPROVAL')
})

await t.test('below feature level 8 nothing of it is there', (t) => {
  const old = new ReceiptHarness({}, level - 1)
  old.tick(minute)
  const document = json(documentOf(euHarness()))
  old.propose({ by: 'alice', set: { [documentOfEu]: document }, kind: 'policy' })
  t.equal(old.machine.status().noise, 1)
  const rules = [{ id: 'prod', paths: ['/prod/**'], ...hourInEu }]
  const refused = old.propose({
    by: 'alice',
    set: { '/sys/policies/prod': json({ format: 1, rules }) },
  })
  t.match(refused.result, {
    refusal: { code: 'BODY_INVALID', message: 'rules[0].origins is not a known field' },
  })
  t.end()
})

await t.test('from level 15, an update of the document loses no waiting change', async (t) => {
  const eu = euHarness()
  const proof = await proofOf(eu, eu.activated({ '/prod/a': 1 }))
  const otherPrefix = documentOf(eu, { carry: [{ from: '/prod/b/', to: '/prod/b/' }] })
  const otherCluster = documentOf(eu, { clusterId: 'ab'.repeat(32) })
  for (const [name, featureLevel, between, expected] of [
    ['two updates', 15, documentOf(eu, { since: 500 }), 'OPEN'],
    ['the old level', 14, documentOf(eu, { since: 500 }), 'ORIGIN_STALE'],
    ['the prefix was not carried', 15, otherPrefix, 'ORIGIN_STALE'],
    ['another cluster was followed', 15, otherCluster, 'ORIGIN_STALE'],
    ['the document was deleted', 15, null, 'ORIGIN_STALE'],
  ] as const) {
    const us = usHarness({}, featureLevel)
    follow(us, documentOf(eu))
    if (between === null)
      us.carry({ by: 'uma', ops: [{ action: 'delete', path: documentOfEu }] }, usQuorum)
    else follow(us, between)
    follow(us, documentOf(eu, { since: 1000 }))
    t.equal(outcome(bring({ eu, us }, proof)), expected, name)
  }
})

await t.test('a temporary change and a use hold only in their own cluster', async (t) => {
  const eu = new ReceiptHarness({}, 16)
  eu.tick(minute)
  const approval = approvalOf(eu.machine.logTime, [listed('/prod/flag', false)])
  eu.carry({ by: 'alice', kind: 'policy', set: { '/sys/standing/flag': approval } }, [
    'bob',
    'carol',
  ])
  const use = eu.propose({ by: 'alice', standing: 'flag', set: { '/prod/flag': false } })
  const temporary = eu.propose({ by: 'alice', lasts: '1h', set: { '/prod/level': 'debug' } })
  for (const by of ['bob', 'carol']) eu.approve(by, temporary.changeId)
  const lasting = eu.activated({ '/prod/limit': 5 })
  for (const featureLevel of [15, 16]) {
    const both = { eu, us: usHarness({}, featureLevel) }
    follow(both.us, documentOf(eu))
    const outcomes: string[] = []
    for (const id of [use.changeId, temporary.changeId, lasting])
      outcomes.push(outcome(bring(both, await proofOf(eu, id))))
    t.same(outcomes, ['ORIGIN_INVALID', 'ORIGIN_INVALID', 'OPEN'])
  }
})
