/** Receipts with a valid lineage, and receipts that all nodes have forged together. */
import {
  effectiveRules,
  governedBy,
  rulesDigest,
  type Genesis,
  type Rule,
} from '../../../../src/core/approval/index.js'
import type { LineageStep, Receipt } from '../../../../src/core/audit/receipt/index.js'
import { emptyLineage, type ChangeStep } from '../../../../src/core/audit/receipt/lineage.js'
import {
  encodeDetached,
  messageDigest,
  type Json,
  type JsonObject,
} from '../../../../src/core/signing/index.js'
import { createMachine } from '../../../../src/domain/queries/machine.js'
import { breakGlass, emergency } from '../../../support/state-machine/emergencies.js'
import {
  day,
  group,
  json,
  keyOf,
  minute,
  opsOf,
  person,
  policy,
  rule,
  signerOf,
  type ProposeFields,
  type HarnessOptions,
} from '../../../support/state-machine/harness.js'
import { certifiedLie } from './lying-nodes.js'
import { quorum, ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

const two = (name: string) => [{ count: 2, group: name }]
export const withRollback = {
  bake: { for: '15m' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const satisfies Partial<Rule>

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const admins = ['alice', 'bob', 'carol']

/** Three admins govern. All five are operators, and two of those suffice for a proposed rollback. */
const company: HarnessOptions = {
  humans,
  people: [...humans.map((id) => person(id)), person('detector', { kind: 'service' })],
  groups: [
    group('admins', admins),
    group('oncall', ['alice', 'bob']),
    group('leads', ['alice', 'carol', 'dave', 'erin']),
  ],
  governance: { need: two('admins'), ...withRollback },
  prod: withRollback,
  policies: [
    { name: 'break-glass', document: breakGlass },
    {
      name: 'undo',
      document: policy(rule('undo', ['/sys/**'], { kind: 'rollback', ...withRollback })),
    },
  ],
}

export function companyHarness(options: HarnessOptions = {}, level = 11): ReceiptHarness {
  const harness = new ReceiptHarness({ ...company, ...options }, level)
  harness.tick(minute)
  return harness
}

/** Advances time past the bake of the last change. */
export function settle(harness: ReceiptHarness): void {
  harness.tick(minute)
  harness.tick(20 * minute)
}

const membersOf = (harness: ReceiptHarness, name: string): readonly string[] =>
  (harness.value(`/sys/groups/${name}`) as { members: readonly string[] }).members

export function joining(harness: ReceiptHarness, id: string, groups: readonly string[]) {
  const lists = groups.map((name): [string, Json] => [
    `/sys/groups/${name}`,
    json(group(name, [...membersOf(harness, name), id])),
  ])
  return {
    [`/sys/people/${id}`]: json(person(id)),
    [`/sys/keys/${signerOf(id).keyId}`]: json(harness.newKey(id)),
    ...Object.fromEntries(lists),
  }
}

export function join(
  harness: ReceiptHarness,
  id: string,
  groups: readonly string[],
  by = quorum,
): void {
  harness.carry({ by: 'alice', set: joining(harness, id, groups) }, by)
  harness.acknowledge(id)
  settle(harness)
}

async function receiptOf(harness: ReceiptHarness, changeId: string): Promise<Receipt> {
  harness.certify()
  return harness.receipt(changeId)
}

function carried(
  harness: ReceiptHarness,
  by: readonly string[],
  fields: Partial<ProposeFields> = {},
) {
  return receiptOf(
    harness,
    harness.carry({ by: 'alice', set: { '/prod/a': 1 }, ...fields }, by).changeId,
  )
}

const prodRule = (fields: Partial<Rule>): Json => json(policy(rule('prod', ['/prod/**'], fields)))

export async function honestLineages() {
  return {
    generations: await generations(),
    regranted: await regranted(),
    replanned: await regranted(true),
    undone: await undone(),
    recreated: await recreated(),
    restoredValues: await restoredValues(),
    ratified: await ratified(),
    lowTier: await tiered('low'),
    highTier: await tiered('high'),
  }
}

/** Frank becomes an admin, and helps to bring in gina. */
async function generations(): Promise<Receipt> {
  const harness = companyHarness()
  join(harness, 'frank', ['admins', 'operators'])
  join(harness, 'gina', ['operators'], ['bob', 'frank'])
  const { changeId } = harness.propose({ by: 'dave', set: { '/prod/a': 0 } })
  harness.revise(changeId, { by: 'dave', set: { '/prod/a': 1 } })
  for (const by of ['frank', 'gina']) harness.approve(by, changeId)
  return receiptOf(harness, changeId)
}

/** A policy is changed, and rolled back by one operator. */
async function regranted(isPlanned = false): Promise<Receipt> {
  const harness = companyHarness()
  const path = '/sys/policies/prod'
  harness.carry({ by: 'alice', set: { [path]: prodRule({ open: '1h' }) } }, quorum)
  settle(harness)
  const ops = opsOf({ [path]: prodRule({ open: '3h' }) })
  const plan = isPlanned ? ({ rollback: { plan: 'ops', ops } } as const) : {}
  const set = { [path]: prodRule({ open: '2h' }) }
  harness.askRollback('erin', harness.carry({ by: 'alice', set, ...plan }, quorum).changeId)
  return carried(harness, quorum)
}

/** Two operators who are no admins undo a change of a policy, as the rule for rollbacks allows. */
async function undone(): Promise<Receipt> {
  const harness = companyHarness()
  const path = '/sys/policies/prod'
  const set = { [path]: prodRule({ open: '1h' }) }
  harness.carry({ by: 'alice', set }, quorum)
  settle(harness)
  const { changeId, contentDigest } = harness.carry(
    { by: 'alice', set: { [path]: prodRule({ open: '2h' }) } },
    quorum,
  )
  const target = { changeId, contentDigest }
  harness.carry({ by: 'alice', kind: 'rollback', target, set }, ['dave', 'erin'])
  return carried(harness, quorum)
}

/** A policy is created, deleted and created again. */
async function recreated(): Promise<Receipt> {
  const harness = companyHarness()
  for (const value of [prodRule({ need: two('leads') }), null, prodRule({ open: '1h' })]) {
    harness.carry({ by: 'alice', set: { '/sys/policies/more': value } }, quorum)
    settle(harness)
  }
  return carried(harness, quorum)
}

/** A rollback restores an inline and a detached value, which an earlier rollback had restored too. */
async function restoredValues(): Promise<Receipt> {
  const harness = companyHarness()
  const { bytes, digest, size } = encodeDetached({ text: 'long' }, '11'.repeat(16))
  const ops = [
    { action: 'put', path: '/prod/a', value: 1 },
    { action: 'put', path: '/prod/b', detached: { digest, size } },
    { action: 'put', path: '/prod/other', value: 'not for every reader' },
  ] as const
  harness.carry({ by: 'alice', ops, detached: [bytes] }, quorum)
  settle(harness)
  const [, changeId = ''] = [2, 3].map((n) => {
    const set = { '/prod/a': n, '/prod/b': null, '/prod/c': n }
    const change = harness.carry({ by: 'alice', set }, quorum)
    harness.askRollback('alice', change.changeId)
    return change.changeId
  })
  return receiptOf(harness, changeId)
}

/** Bob becomes a lead between an emergency of his colleague and its ratification. */
async function ratified(): Promise<Receipt> {
  const harness = companyHarness()
  const { changeId } = harness.carry(emergency({ '/prod/a': 1 }), ['bob'])
  harness.carry({ by: 'alice', set: { '/sys/groups/leads': json(group('leads', humans)) } }, quorum)
  for (const by of ['bob', 'dave']) harness.decide('ratify', by, changeId)
  return receiptOf(harness, changeId)
}

const byRisk = { need: two('admins'), risk: { high: { need: [{ count: 1, group: 'security' }] } } }
const withRisk: HarnessOptions = {
  governance: byRisk,
  groups: [...(company.groups ?? []), group('security', ['dave', 'erin'])],
}

async function tiered(tier: 'low' | 'high'): Promise<Receipt> {
  const harness = companyHarness(withRisk)
  const { changeId } = harness.propose({
    by: 'alice',
    set: joining(harness, 'frank', ['operators']),
  })
  harness.report('detector', changeId, tier)
  for (const by of tier === 'low' ? quorum : [...quorum, 'erin']) harness.approve(by, changeId)
  harness.acknowledge('frank')
  settle(harness)
  return carried(harness, ['bob', 'frank'])
}

/** The nodes run on another first state under the real cluster id, and show the real genesis in their receipts. */
class RiggedHarness extends ReceiptHarness {
  constructor(
    rig: (genesis: Genesis) => Partial<Genesis>,
    options: HarnessOptions = {},
    level = 11,
  ) {
    super({ ...company, ...options }, level)
    this.machine = createMachine({ ...this.genesis, ...rig(this.genesis) }, this.clusterId)
    this.leaves.splice(0, this.leaves.length, ...this.machine.genesisLeaves())
    this.index = 0
    this.skip()
    this.tick(minute)
  }

  override async receipt(changeId: string): Promise<Receipt> {
    const { lineage: _lineage, ...receipt } = await super.receipt(changeId)
    return { ...receipt, genesis: this.genesis as unknown as JsonObject }
  }
}

const copy = signerOf('a key of the founder')
const copyKey = keyOf('a key of the founder', { person: 'bob' })
const copyPath = `/sys/keys/${copy.keyId}`

/** Returns a receipt that says "approved by bob and carol", where bob's key was made up by the nodes. */
export async function withInventedKey(options: HarnessOptions = {}, level = 11) {
  const harness = new RiggedHarness(({ keys }) => ({ keys: [...keys, copyKey] }), options, level)
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/account': 'mine' } })
  harness.decide('approve', 'bob', changeId, {}, copy)
  harness.approve('carol', changeId)
  return { harness, receipt: await receiptOf(harness, changeId) }
}

interface StepFields extends Partial<ProposeFields> {
  readonly approvers?: readonly string[]
  /** Extra fields for each approval. */
  readonly named?: JsonObject
}

/** Returns a step that people signed under the rules of genesis. It is never sent to a state machine. */
export function signedStep(harness: ReceiptHarness, fields: StepFields): ChangeStep {
  const { approvers = quorum, named = {}, ...proposal } = fields
  const body = harness.proposeBody({ by: 'alice', ...proposal })
  const { envelope: revision } = harness.proposeCommand({ by: 'alice', ...proposal, ...body })
  const scope = { kind: body.kind, paths: body.ops.map(({ path }) => path) }
  const digests = {
    contentDigest: messageDigest(revision.type, revision.body),
    rulesDigest: rulesDigest(effectiveRules(governedBy(harness.genesis), scope)),
  }
  const approvals = approvers.map(
    (by) =>
      harness.decisionCommand('approve', by, body.changeId, { ...digests, ...named }).envelope,
  )
  return { revision, approvals, risk: null }
}

export const bringingTheKey = {
  set: { [copyPath]: json(copyKey) },
  base: [{ path: copyPath, modRevision: 0 }],
}

export const withSteps = (receipt: Receipt, ...before: readonly LineageStep[]): Receipt => ({
  ...receipt,
  lineage: { ...emptyLineage, before },
})

export interface ForgedLineage {
  readonly name: string
  readonly receipt: Receipt
  readonly verdict: 'invalid' | 'undecided'
  readonly why: RegExp
}

const invalid = (name: string, receipt: Receipt, why: RegExp): ForgedLineage => ({
  name,
  receipt,
  why,
  verdict: 'invalid',
})
const undecided = (name: string, receipt: Receipt, why: RegExp): ForgedLineage => ({
  name,
  receipt,
  why,
  verdict: 'undecided',
})

export async function forgedLineages(): Promise<readonly ForgedLineage[]> {
  return [
    ...(await forgedSteps()),
    ...(await forgedRollbackSteps()),
    ...(await forgedTiers()),
    ...(await forgedStates()),
    ...(await forgedOutcomes()),
  ]
}

const idOf = ({ revision }: ChangeStep): string =>
  (JSON.parse(Buffer.from(revision.body).toString()) as { changeId: string }).changeId

async function forgedSteps(): Promise<readonly ForgedLineage[]> {
  const { harness, receipt } = await withInventedKey()
  const step = (fields: StepFields = {}) => signedStep(harness, { ...bringingTheKey, ...fields })
  const by = (fields: StepFields): Receipt => withSteps(receipt, step(fields))
  const real = step()
  const other = step()
  const approvals = real.approvals.map((each) => ({ ...each, signature: copy.sign(each.body) }))
  const after = (modRevision: number, fields: JsonObject) =>
    step({
      set: { [copyPath]: json({ ...copyKey, ...fields }) },
      base: [{ path: copyPath, modRevision }],
    })
  const revoked = after(20, { status: 'revoked' })
  const target = { changeId: idOf(other), contentDigest: '00'.repeat(32) }
  const ofDave = step({ set: { [copyPath]: json({ ...copyKey, person: 'dave' }) } })
  return [
    undecided('a key that no change brought', receipt, /gives bob this key/),
    invalid('one approval', by({ approvers: ['carol'] }), /step 1: the quorum is not reached/),
    invalid('one person twice', by({ approvers: ['carol', 'carol'] }), /counted twice/),
    invalid('the author approves', by({ approvers: ['alice', 'carol'] }), /alice is an author/),
    invalid('approvers who are no admins', by({ approvers: ['dave', 'erin'] }), /puts dave into/),
    invalid('a detector as the author', by({ by: 'detector' }), /services do not propose/),
    invalid('other rules', by({ named: { rulesDigest: '11'.repeat(32) } }), /under rules/),
    invalid('another cluster', by({ clusterId: 'ab'.repeat(32) }), /not a proposal of this/),
    invalid('forged signatures', withSteps(receipt, { ...real, approvals }), /is not valid/),
    invalid(
      'approvals of another change',
      withSteps(receipt, { ...real, approvals: other.approvals }),
      /signed for another change/,
    ),
    invalid('a change twice', withSteps(receipt, real, real), /step 2: .* twice/),
    invalid('created again', withSteps(receipt, real, revoked, other), /step 3: .* out of order/),
    invalid(
      'an older change after a newer one',
      withSteps(receipt, real, after(30, { uses: ['propose'] }), after(20, {})),
      /step 3: .* out of order/,
    ),
    undecided('a revoked key', withSteps(receipt, real, revoked), /is revoked/),
    invalid('revived', withSteps(receipt, real, revoked, after(30, {})), /changes what is final/),
    invalid('another owner', withSteps(receipt, ofDave, after(20, {})), /changes what is final/),
    invalid(
      'an emergency that writes a key',
      by({ kind: 'emergency', rationaleDigest: '00'.repeat(32), approvers: ['bob'] }),
      /kind/,
    ),
    invalid(
      'a proposed rollback that brings a key',
      by({ kind: 'rollback', target, approvers: ['dave', 'erin'] }),
      /what never stood/,
    ),
  ]
}

/** The change registers the key without the right to approve, and its plan would add that right. */
async function forgedRollbackSteps(): Promise<readonly ForgedLineage[]> {
  const fields = {
    ...bringingTheKey,
    set: { [copyPath]: json({ ...copyKey, uses: ['propose'] }) },
    rollback: { plan: 'ops', ops: opsOf(bringingTheKey.set) },
  } as const
  const strict = await withInventedKey({ governance: { need: two('admins') } })
  const ungranted = signedStep(strict.harness, fields)
  const { harness, receipt } = await withInventedKey()
  const granted = signedStep(harness, fields)
  const back = (step: ChangeStep, path = copyPath) => ({ rollback: idOf(step), paths: [path] })
  const undoing = signedStep(harness, {
    ...fields,
    kind: 'rollback',
    approvers: ['dave', 'erin'],
    target: { changeId: idOf(granted), contentDigest: '00'.repeat(32) },
    base: [{ path: copyPath, modRevision: 20 }],
  })
  return [
    invalid(
      'the plan of a proposed rollback',
      withSteps(receipt, granted, undoing, back(undoing)),
      /step 3: no earlier step allows/,
    ),
    invalid(
      'a plan that the rules do not grant',
      withSteps(strict.receipt, ungranted, back(ungranted)),
      /no earlier step allows/,
    ),
    undecided('a plan that was never used', withSteps(receipt, granted), /may not approve/),
    invalid('a rollback of nothing', withSteps(receipt, back(granted)), /no earlier step allows/),
    invalid(
      'a rollback of another path',
      withSteps(receipt, granted, back(granted, '/sys/groups/admins')),
      /cannot write/,
    ),
    invalid(
      'a rollback twice',
      withSteps(receipt, granted, back(granted), back(granted)),
      /step 3: the rollback cannot write/,
    ),
  ]
}

/** The approvers saw a high risk, and the nodes show a low one. */
async function forgedTiers(): Promise<readonly ForgedLineage[]> {
  const { harness, receipt } = await withInventedKey(withRisk)
  const [low, high] = (['low', 'high'] as const).map(
    (tier) => harness.riskCommand('detector', '77'.repeat(16), tier).envelope,
  )
  const riskDigest = high ? messageDigest(high.type, high.body) : ''
  const step = signedStep(harness, { ...bringingTheKey, named: { riskDigest } })
  return [low ?? null, high ?? null, null].map((risk, at) =>
    invalid(`a lower tier ${at}`, withSteps(receipt, { ...step, risk }), /not reached/),
  )
}

/** Real keys, and a group, a policy or a person that the nodes have made up. */
async function forgedStates(): Promise<readonly ForgedLineage[]> {
  const prod = { need: two('admins') }
  const grouped = new RiggedHarness(
    ({ groups }) => ({ groups: groups.map(({ name }) => group(name, humans)) }),
    { prod },
  )
  const loose = { name: 'prod', document: policy(rule('prod', ['/prod/**'])) }
  const ruled = new RiggedHarness(
    ({ policies }) => ({ policies: policies.map((one) => (one.name === 'prod' ? loose : one)) }),
    { prod },
  )
  const posing = new RiggedHarness(({ people, keys, groups }) => ({
    people: people.map(({ id }) => person(id)),
    keys: keys.map((one) => keyOf(one.person)),
    groups: groups.map(({ name, members }) => group(name, [...members, 'detector'])),
  }))
  return [
    undecided('a made-up group', await carried(grouped, ['dave', 'erin']), /puts dave into/),
    undecided('a made-up policy', await carried(ruled, ['dave', 'erin']), /under rules/),
    undecided(
      "a detector's emergency, approved by the founder",
      await carried(posing, ['alice'], emergency({ '/prod/a': 1 }, 'detector')),
      /services do not propose/,
    ),
    undecided('a detector approves', await carried(posing, ['bob', 'detector']), /only humans/),
  ]
}

/** Forges the events after the activation: rollbacks and ratifications. */
async function forgedOutcomes(): Promise<readonly ForgedLineage[]> {
  const back = await restoredValues()
  const withRestored = (path: string, fields: JsonObject): Receipt => {
    const rows = Object.entries(back.state.records).flatMap(([key, row]) => {
      const { content } = row as { content: JsonObject }
      const other = { ...(row as JsonObject), content: { ...content, ...fields } }
      return key.startsWith(`write/${path}@`) ? [[key, other] as const] : []
    })
    return certifiedLie(back, { records: Object.fromEntries(rows) })
  }
  const harness = companyHarness()
  const { changeId } = harness.carry(emergency({ '/prod/a': 1 }), ['bob'])
  harness.tick(day / 2)
  const open = await receiptOf(harness, changeId)
  const claiming = (receipt: Receipt, people: readonly string[]): Receipt => {
    const key = `change/${(receipt.leaf['body'] as { changeId: string }).changeId}`
    const review = { ratified: { by: people.map((id) => ({ person: id })) } }
    const record = { ...(receipt.state.records[key] as JsonObject), review }
    return certifiedLie(receipt, { records: { [key]: record } })
  }
  const unsigned = /no approved change has the value/
  return [
    undecided('a made-up restored value', withRestored('/prod/a', { value: 'mine' }), unsigned),
    undecided('a made-up detached value', withRestored('/prod/b', { value: 'mine' }), unsigned),
    undecided('a made-up deletion', withRestored('/prod/a', { kind: 'deleted' }), unsigned),
    undecided('a made-up ratification', claiming(open, ['carol', 'dave']), /not reached by nobody/),
    undecided('other ratifiers', claiming(await ratified(), ['carol', 'dave']), /other people/),
  ]
}
