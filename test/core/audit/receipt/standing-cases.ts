/** Receipts of uses of standing approvals and of temporary changes: honest ones, and those that all nodes have forged. */
import type { StandingApproval } from '../../../../src/core/approval/index.js'
import type { Receipt } from '../../../../src/core/audit/receipt/index.js'
import type { Json, JsonObject } from '../../../../src/core/signing/index.js'
import { emergency } from '../../../support/state-machine/emergencies.js'
import {
  day,
  exampleAgent,
  group,
  hour,
  json,
  keyOf,
  monday,
  opsOf,
  person,
  policy,
  rule,
  type HarnessOptions,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'
import { quorum, type ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { stages } from '../../../support/state-machine/required-rollouts.js'
import { asPipeline } from '../../../support/state-machine/routine-scene.js'
import { bodyOf, forged } from '../../../system/clients/forged-receipt.js'
import {
  companyHarness,
  join,
  settle,
  signedStep,
  withRollback,
  withSteps,
  type ForgedLineage,
} from './lineage-cases.js'

type Values = Readonly<Record<string, Json>>

export const flag = '/prod/flag'
export const replicas = '/prod/replicas'
export const image = '/prod/test/image'
const until = monday + 80 * day

const choices: StandingApproval = {
  people: ['agent'],
  groups: ['oncall'],
  until,
  perDay: 1000,
  stages: 'none',
  choices: [
    [{ path: flag, values: ['off', 'on'] }],
    [{ path: replicas, min: 2, max: 20, type: 'integer' }],
  ],
}
export const forms: StandingApproval = {
  people: ['agent'],
  groups: [],
  until,
  perDay: 1000,
  stages: 'required',
  forms: [{ path: image, prefix: 'shop:' }],
}

const minimum = { config: 2, sys: 2, lowRisk: ['/prod/test/**'] }
const people = [exampleAgent, ...['alice', 'bob', 'carol', 'dave', 'erin'].map((id) => person(id))]

export const approving = (name: string, document: StandingApproval | null) =>
  ({ by: 'alice', kind: 'policy', set: { [`/sys/standing/${name}`]: json(document) } }) as const

/** On call (alice and bob) and the agent may set the flag and the replicas. An older cluster is raised first. */
export function routineHarness(options: HarnessOptions = {}, level = 16): ReceiptHarness {
  const genesis = {
    floor: { ...minimum, ...(level === 16 && { lowRiskPipelines: 'allow' as const }) },
  }
  const harness = companyHarness({ people, genesis, ...options }, level)
  if (level < 16) approved(harness, { '/sys/cluster/featureLevel': 16 })
  approved(harness, { [flag]: 'first' })
  settle(harness)
  harness.carry(approving('routine', choices), quorum)
  return harness
}

export function approved(
  harness: ReceiptHarness,
  set: Values,
  more: Partial<ProposeFields> = {},
): string {
  return harness.carry({ by: 'alice', set, ...more }, quorum).changeId
}

export function chosen(
  harness: ReceiptHarness,
  set: Values,
  more: Partial<ProposeFields> = {},
): string {
  return harness.carry({ by: 'bob', standing: 'routine', set, ...more }, []).changeId
}

export const byAgent = { ...asPipeline, by: 'agent' }

function formUsed(harness: ReceiptHarness): string {
  harness.carry(approving('images', forms), quorum)
  return harness.carry({ ...byAgent, standing: 'images', set: { [image]: 'shop:2' } }, ['dave'])
    .changeId
}

/** The first Tick starts the time of a temporary change. */
export function pass(harness: ReceiptHarness, ms: number): void {
  harness.tick()
  harness.tick(ms)
}

function rolledBack(harness: ReceiptHarness, changeId: string): string {
  // A document needs two requests.
  const results = quorum.map((by) => harness.askRollback(by, changeId).result)
  if (harness.state(changeId) !== 'ROLLED_BACK') throw new Error(JSON.stringify(results))
  return changeId
}

function ended(harness: ReceiptHarness, changeId: string): string {
  pass(harness, 3 * hour)
  return changeId
}

/** A story returns the id of the change whose receipt is wanted. */
function receiptOf(
  story: (harness: ReceiptHarness) => string,
  harness = routineHarness(),
): Promise<Receipt> {
  const changeId = story(harness)
  harness.certify()
  return harness.receipt(changeId)
}

const off = (harness: ReceiptHarness): string => chosen(harness, { [flag]: 'off' })

/** A temporary choice lies over the change that created its path. That change is rolled back first. */
function overUndoneCreation(story: (harness: ReceiptHarness, choice: string) => string) {
  return receiptOf(
    (it) => {
      const creation = approved(it, { [replicas]: 5 })
      const choice = chosen(it, { [replicas]: 2 }, { lasts: '25m' })
      rolledBack(it, creation)
      return story(it, choice)
    },
    routineHarness({ genesis: { floor: minimum } }, 17),
  )
}

/** The trust policy's line `refuse standing` refuses all of them. */
export async function honestUses() {
  return {
    choice: await receiptOf(off),
    range: await receiptOf((it) => chosen(it, { [replicas]: 20 }, byAgent)),
    form: await receiptOf(formUsed),
    inOldCluster: await receiptOf(off, routineHarness({}, 10)),
    byLaterMember: await receiptOf((it) => {
      join(it, 'frank', ['oncall'])
      return chosen(it, { [flag]: 'off' }, { by: 'frank' })
    }),
    withLaterSponsor: await receiptOf((it) => {
      join(it, 'frank', ['oncall'])
      approved(it, { '/sys/people/agent': json({ ...exampleAgent, sponsor: 'frank' }) })
      return chosen(it, { [flag]: 'off' }, { ...byAgent, sponsor: 'frank' })
    }),
    underLaterRule: await receiptOf((it) => {
      approved(it, { '/sys/groups/owners': json(group('owners', ['bob', 'carol', 'erin'])) })
      const owned = rule('flag', ['/prod/FLAG'], {
        need: [{ count: 2, group: 'owners' }],
        ...withRollback,
      })
      approved(it, { '/sys/policies/more': json(policy(owned)) })
      return off(it)
    }),
    renewed: await receiptOf((it) => {
      it.carry(approving('routine', { ...choices, until: until + day }), quorum)
      return off(it)
    }),
    rolledBack: await receiptOf((it) => rolledBack(it, off(it))),
    ended: await receiptOf((it) => ended(it, chosen(it, { [flag]: 'off' }, { lasts: '1h' }))),
    endedOverUndone: await overUndoneCreation(ended),
    rolledBackOverUndone: await overUndoneCreation(rolledBack),
    restoredChoice: await receiptOf((it) => {
      off(it)
      return rolledBack(it, approved(it, { [flag]: 'later' }))
    }),
    restoredForm: await receiptOf((it) => {
      formUsed(it)
      settle(it)
      return rolledBack(it, approved(it, { [image]: 'other' }))
    }),
  }
}

const both = { [flag]: 'debug', '/prod/new': 1 }

/** Returns the policy for production with a shorter bake time than that of genesis. */
export function looser(minutes: number): Values {
  const propose = { groups: ['operators'], agents: 'sponsored' } as const
  const fields = { ...withRollback, propose, bake: { for: `${minutes}m` } }
  return { '/sys/policies/prod': json(policy(rule('prod', ['/prod/**'], fields))) }
}

const byLeads = { prod: { need: [{ count: 2, group: 'leads' }] } }

/** None of their values comes from a standing approval. */
export async function honestEnds() {
  /** The last change is signed under the rule of genesis, which holds again only because a looser one has ended. */
  const afterLooser = (meanwhile: (harness: ReceiptHarness) => unknown) =>
    receiptOf((it) => {
      approved(it, looser(10), { lasts: '30m' })
      settle(it)
      meanwhile(it)
      pass(it, 3 * hour)
      return approved(it, { '/prod/a': 1 })
    })
  return {
    running: await receiptOf((it) => approved(it, both, { lasts: '1h' })),
    withoutGrant: await receiptOf(
      (it) => ended(it, approved(it, both, { lasts: '1h' })),
      routineHarness({ prod: {} }),
    ),
    extended: await receiptOf((it) => {
      approved(it, both, { lasts: '1h' })
      return ended(it, approved(it, both, { lasts: '2h' }))
    }),
    rolledBackOverEnded: await receiptOf((it) => {
      approved(it, both, { lasts: '25m' })
      settle(it)
      const over = approved(it, { [flag]: 'later', '/prod/new': 2 })
      pass(it, hour / 6)
      return rolledBack(it, over)
    }),
    overRollout: await receiptOf((it) => {
      approved(it, both, { stages })
      const urgent = { ...emergency({ [flag]: 'urgent', '/prod/new': 2 }), lasts: '1h' }
      return ended(it, it.carry(urgent, ['bob']).changeId)
    }),
    rolledBackOverChoice: await receiptOf((it) => {
      const under = approved(it, both)
      off(it)
      return rolledBack(it, under)
    }),
    endedOverChoiceOverUndone: await overUndoneCreation((it) =>
      ended(it, approved(it, { [replicas]: 9 }, { lasts: '1h' })),
    ),
    deletionExtended: await receiptOf((it) => {
      approved(it, { [flag]: null }, { lasts: '1h' })
      return ended(it, approved(it, { [flag]: null }, { lasts: '2h' }))
    }),
    byTemporaryMember: await receiptOf(
      (it) => {
        const leads = group('leads', ['alice', 'bob', 'carol', 'dave', 'erin'])
        approved(it, { '/sys/groups/leads': json(leads) }, { lasts: '1h' })
        return ended(it, approved(it, { '/prod/a': 1 }))
      },
      companyHarness(byLeads, 16),
    ),
    policyEnded: await afterLooser(() => undefined),
    policyExtended: await afterLooser((it) => approved(it, looser(10), { lasts: '1h' })),
    policyUncovered: await afterLooser((it) => {
      approved(it, looser(5), { lasts: '1m' })
      pass(it, hour / 30)
    }),
    policyRestored: await afterLooser((it) => rolledBack(it, approved(it, looser(5)))),
    policySkipped: await afterLooser((it) => {
      const over = approved(it, looser(5))
      pass(it, hour / 5)
      rolledBack(it, over)
    }),
  }
}

const failing =
  (verdict: ForgedLineage['verdict']) =>
  (name: string, receipt: Receipt, why: RegExp): ForgedLineage => ({ name, receipt, verdict, why })
const invalid = failing('invalid')
const undecided = failing('undecided')

/** The author signs again with these fields. */
const edited = (receipt: Receipt, fields: JsonObject): Receipt =>
  forged(receipt, { proposal: { ...bodyOf(receipt.revision), ...fields } })

function writing(set: Values): JsonObject {
  const ops = opsOf(set)
  return { ops: json(ops), base: ops.map(({ path }) => ({ path, modRevision: 0 })) }
}

/** All nodes forge these together with the author of the use. */
export async function forgedUses(): Promise<readonly ForgedLineage[]> {
  const uses = await honestUses()
  const { choice, range, form, inOldCluster } = uses
  const { lineage: _lineage, ...bare } = inOldCluster
  const { standing: _name, ...ordinary } = bodyOf(choice.revision)
  const uncovered = /does not cover these values/
  const plan = { plan: 'ops', ops: json(opsOf({ [flag]: 'evil' })) }
  return [
    undecided('an unlisted value', edited(choice, writing({ [flag]: 'evil' })), uncovered),
    undecided('a deletion', edited(choice, writing({ [flag]: null })), uncovered),
    undecided('a further path', edited(choice, writing({ [flag]: 'on', '/prod/z': 1 })), uncovered),
    undecided('two choices', edited(choice, writing({ [flag]: 'on', [replicas]: 2 })), uncovered),
    ...[1, 21, 2.5, '5'].map((value) =>
      undecided(
        `${JSON.stringify(value)} replicas`,
        edited(range, writing({ [replicas]: value })),
        uncovered,
      ),
    ),
    invalid('a use with its own rollback plan', edited(choice, { rollback: plan }), /rollback/),
    invalid('a use only in the leaf', forged(choice, { proposal: ordinary }), /disagree/),
    invalid('a choice with a risk tier', forged(choice, { body: { tier: 'low' } }), /risk tier/),
    undecided('another name', edited(choice, { standing: 'other' }), /no approved change has/),
    undecided('a use without its approval', withSteps(choice), /no approved change has/),
    undecided('a use on the word of older nodes', bare, /no approved change has/),
    undecided(
      'another approval in the leaf',
      forged(choice, { body: { standing: 'f'.repeat(32) } }),
      /another version/,
    ),
    undecided('a use at the expiry', forged(choice, { body: { at: until } }), /had expired/),
    undecided(
      'a choice under invented rules',
      forged(choice, { rules: json([{ policy: 'prod', rule: rule('prod', ['/**']) }]) }),
      /names rules/,
    ),
    undecided('a form without its human', forged(form, { approvers: [] }), /reached by nobody/),
    undecided('another repository', edited(form, writing({ [image]: 'shop:1/evil' })), uncovered),
    ...(await forgedApprovals(uses)),
    ...(await forgedEnds(uses)),
    ...forgedDeletions(uses),
  ]
}

/** The quorum has signed something, but not what the use needs. */
async function forgedApprovals({
  choice,
  range,
  form,
  inOldCluster,
}: Record<'choice' | 'range' | 'form' | 'inOldCluster', Receipt>): Promise<
  readonly ForgedLineage[]
> {
  const harness = routineHarness()
  const under = (
    use: Receipt,
    document: StandingApproval,
    approvers = quorum,
    it = harness,
  ): Receipt => {
    const changeId = (use.leaf['body'] as JsonObject)['standing'] as string
    const fields = approving(bodyOf(use.revision)['standing'] as string, document)
    return withSteps(use, signedStep(it, { ...fields, changeId, approvers }))
  }
  const after = (use: Receipt, fields: Parameters<typeof signedStep>[1]): Receipt =>
    withSteps(
      use,
      ...(use.lineage?.before ?? []),
      signedStep(harness, { ...fields, changeId: 'e'.repeat(32) }),
    )
  const revoked = (id: string) => ({
    set: { [`/sys/keys/${keyOf(id).keyId}`]: json(keyOf(id, { status: 'revoked' })) },
  })
  const strict = policy(rule('strict', ['/prod/**'], byLeads.prod))
  const narrow = { ...exampleAgent, scope: ['/prod/test/**'] }
  const flagForm = { ...forms, forms: [{ path: flag, prefix: 'o' }] }
  const imageChoice = { ...choices, choices: [[{ path: image, values: ['shop:2'] }]] }
  const withoutForms = routineHarness({ genesis: { floor: minimum } })
  const ofAgent = await receiptOf((it) => chosen(it, { [flag]: 'off' }, byAgent), withoutForms)
  const wary = {
    id: 'wary',
    paths: [image],
    risk: { high: { need: [{ count: 2, group: 'admins' }] } },
  }
  const risky = forged(after(form, { set: { '/sys/policies/wary': json(policy(wary)) } }), {
    rules: [...(form.rules as readonly Json[]), { policy: 'wary', rule: wary }],
    body: { tier: 'high' },
  })
  return [
    undecided('a risky form with one human', risky, /not reached by dave/),
    undecided(
      'a form that genesis does not allow',
      under(ofAgent, flagForm, quorum, withoutForms),
      /genesis of this cluster/,
    ),
    invalid('an approval by one person', under(choice, choices, ['bob']), /quorum is not reached/),
    undecided(
      'an author who is not named',
      under(choice, { ...choices, groups: ['leads'] }),
      /does not name bob/,
    ),
    undecided('a use that should end', under(choice, { ...choices, lasts: '1h' }), /end within 1h/),
    undecided(
      'a form for a human',
      under(inOldCluster, { ...flagForm, people: ['bob'] }, quorum, routineHarness({}, 10)),
      /does not name bob/,
    ),
    undecided(
      'a form beyond low risk',
      under(edited(form, writing({ [flag]: 'off' })), flagForm),
      /beyond the low-risk/,
    ),
    undecided('a choice with an approval', under(form, imageChoice), /no approvals of its own/),
    undecided(
      'a removed approval',
      after(choice, approving('routine', null)),
      /no approved change has/,
    ),
    undecided(
      'approvers of other paths',
      after(choice, { set: { '/sys/policies/more': json(strict) } }),
      /no quorum for these paths/,
    ),
    undecided('an approver with a revoked key', after(range, revoked('carol')), /no quorum/),
    undecided('an author with a revoked key', after(range, revoked('agent')), /may not propose/),
    undecided(
      'an agent out of scope',
      after(range, { set: { '/sys/people/agent': json(narrow) } }),
      /outside the scope/,
    ),
  ]
}

async function forgedEnds({ ended }: Record<'ended', Receipt>): Promise<readonly ForgedLineage[]> {
  const { index } = ended.takenBack?.leaf['body'] as { readonly index: number }
  const endingIn = (content: JsonObject): Receipt =>
    forged(ended, {
      records: { [`write/${flag}@${String(index).padStart(16, '0')}`]: { content, skips: 2 } },
    })
  const evil = endingIn({ kind: 'value', value: 'evil' })
  const use = { by: 'bob', standing: 'routine', set: { [flag]: 'evil' }, changeId: 'e'.repeat(32) }
  const step = signedStep(routineHarness(), { ...use, approvers: [] })
  const { withoutGrant } = await honestEnds()
  const { lasts: _lasts, ...lasting } = bodyOf(withoutGrant.revision)
  return [
    undecided('an end with an invented value', evil, /no approved change has the value/),
    undecided(
      'an end that deletes',
      endingIn({ kind: 'deleted' }),
      /no approved change has the value/,
    ),
    invalid(
      'an unlisted value as a step',
      withSteps(evil, ...(evil.lineage?.before ?? []), step),
      /does not cover/,
    ),
    invalid(
      'the end of a lasting change',
      forged(withoutGrant, { proposal: lasting }),
      /did not include a rollback/,
    ),
  ]
}

/** The nodes claim the rollback of a change that could not delete the path. */
function forgedDeletions({
  endedOverUndone: honest,
}: Record<'endedOverUndone', Receipt>): readonly ForgedLineage[] {
  const harness = routineHarness({ genesis: { floor: minimum } }, 17)
  const steps = honest.lineage?.before ?? []
  const changeId = 'e'.repeat(32)
  const claiming = (fields: Partial<ProposeFields>, path: string = replicas): Receipt =>
    withSteps(
      honest,
      ...steps.slice(0, 1),
      signedStep(harness, { set: { [replicas]: 5 }, changeId, ...fields }),
      { rollback: changeId, paths: [path] },
    )
  const plan = { plan: 'ops', ops: opsOf({ [replicas]: 3 }) } as const
  const unsigned = /no approved change has the value/
  const cannot = /the rollback cannot write/
  const other = { set: { '/prod/new': 1 } }
  return [
    undecided(
      'a deletion without the rollback of the creation',
      withSteps(honest, ...steps.filter((step) => !('rollback' in step))),
      unsigned,
    ),
    undecided('a deletion beside the creation', claiming(other, '/prod/new'), unsigned),
    invalid('a deletion by the creation of another path', claiming(other), cannot),
    invalid('a deletion of what a plan would keep', claiming({ rollback: plan }), cannot),
    invalid(
      'a deletion of what was only overwritten',
      claiming({ base: [{ path: replicas, modRevision: 2 }] }),
      cannot,
    ),
    invalid(
      'a deletion of what was created without a rollback',
      claiming({ rollback: { plan: 'none' } }),
      /no earlier step allows/,
    ),
  ]
}
