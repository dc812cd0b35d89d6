/** Receipts at feature level 15, where a change is also bound by rules that match none of its paths. */
import type { EffectiveRule, Rule } from '../../../../src/core/approval/index.js'
import type { Receipt } from '../../../../src/core/audit/receipt/index.js'
import { emptyLineage } from '../../../../src/core/audit/receipt/lineage.js'
import type { JsonObject } from '../../../../src/core/signing/index.js'
import { activeEmergency, breakGlass } from '../../../support/state-machine/emergencies.js'
import { day, json, policy, rule } from '../../../support/state-machine/harness.js'
import { quorum, type ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { stages } from '../../../support/state-machine/required-rollouts.js'
import { bodyOf, forged } from '../../../system/clients/forged-receipt.js'
import {
  companyHarness,
  settle,
  signedStep,
  withRollback,
  withSteps,
  type ForgedLineage,
} from './lineage-cases.js'

/** Readers get this path under the same name as /prod/db/port. */
const alias = '/prod/db.port'
const leads = ['carol', 'dave']
const strict = rule('db', ['/prod/db/**'], { need: [{ count: 2, group: 'leads' }] })
const strictGlass = { ...breakGlass.rules[0], id: 'glass', paths: strict.paths } as Rule

function setRules(harness: ReceiptHarness, ...rules: readonly Rule[]): void {
  const set = { '/sys/policies/more': rules.length === 0 ? null : json(policy(...rules)) }
  harness.carry({ by: 'alice', set }, quorum)
  settle(harness)
}

function receiptOf(harness: ReceiptHarness, changeId: string): Promise<Receipt> {
  harness.certify()
  return harness.receipt(changeId)
}

export async function honestReached() {
  const harness = companyHarness({}, 15)
  setRules(harness, strict)
  const own = await receiptOf(
    harness,
    harness.carry({ by: 'alice', set: { [alias]: 1 } }, leads).changeId,
  )
  settle(harness)
  // The rule is gone when the value comes back, so only the earlier step needs it.
  setRules(harness)
  const { changeId } = harness.carry({ by: 'alice', set: { [alias]: 2 } }, quorum)
  harness.askRollback('alice', changeId)
  const restored = await receiptOf(harness, changeId)
  const late = lapsedLate()
  return {
    own,
    restored,
    ratifiedLater: await ratified(),
    lapsed: await late.harness.receipt(late.changeId),
    ...(await afterSkippedRollout()),
  }
}

/** The rule comes after the activation, so only the ratifiers sign it. */
function ratified(): Promise<Receipt> {
  const harness = companyHarness({}, 15)
  const changeId = activeEmergency(harness, { [alias]: 1 })
  setRules(harness, strictGlass)
  for (const by of leads) harness.decide('ratify', by, changeId)
  return receiptOf(harness, changeId)
}

/** An emergency is overwritten, comes back with a rollback, and then lapses. */
export function lapsedLate() {
  const harness = companyHarness({}, 15)
  harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
  settle(harness)
  const changeId = activeEmergency(harness, { '/prod/a': 2 })
  settle(harness)
  harness.askRollback(
    'alice',
    harness.carry({ by: 'alice', set: { '/prod/a': 3 } }, quorum).changeId,
  )
  harness.tick(day)
  harness.certify()
  return { harness, changeId }
}

/** An emergency lapses to the values from before the rollout that it overwrote. A later rollback restores those again. */
export async function afterSkippedRollout() {
  const harness = companyHarness({}, 15)
  harness.carry({ by: 'alice', set: { '/prod/a': 1, '/prod/b': 1 } }, quorum)
  settle(harness)
  harness.carry(
    { by: 'alice', set: { '/prod/a': 2, '/prod/b': null, '/prod/c': 2 }, stages },
    quorum,
  )
  const changeId = activeEmergency(harness, { '/prod/a': 9, '/prod/b': 9, '/prod/c': 9 })
  settle(harness)
  harness.tick(day)
  const skipping = await receiptOf(harness, changeId)
  const later = harness.carry({ by: 'alice', set: { '/prod/a': 3, '/prod/c': 3 } }, quorum).changeId
  harness.askRollback('alice', later)
  return { skipping, afterSkipping: await receiptOf(harness, later) }
}

const failing =
  (verdict: ForgedLineage['verdict']) =>
  (name: string, receipt: Receipt, why: RegExp): ForgedLineage => ({ name, receipt, verdict, why })
const invalid = failing('invalid')
const undecided = failing('undecided')
const rulesIn = ({ rules }: Receipt) => rules as unknown as readonly EffectiveRule[]

export async function forgedReached(): Promise<readonly ForgedLineage[]> {
  const { own, restored, ratifiedLater: ratified } = await honestReached()
  const under = (rules: readonly object[]): Receipt => forged(own, { rules: json(rules) })
  const further = rulesIn(own).filter((one) => one.policy === 'more')
  const matched = rulesIn(own).filter((one) => one.policy !== 'more')
  const otherRules = /signed under rules/
  const unnamed = (restored.lineage?.before ?? []).map((step) => ({ ...step, reached: [] }))
  return [
    undecided('a reached rule that no step brought', withSteps(own), otherRules),
    undecided('a reached rule in place of the matched one', under(further), otherRules),
    undecided(
      'a reached rule with another text',
      under([{ policy: 'more', rule: { ...strict, open: '1h' } }, ...matched]),
      otherRules,
    ),
    undecided(
      'a reached rule of another kind',
      under([
        ...rulesIn(own),
        { policy: 'undo', rule: rule('undo', ['/sys/**'], { kind: 'rollback', ...withRollback }) },
      ]),
      otherRules,
    ),
    invalid('a step without its names', withSteps(restored, ...unnamed), otherRules),
    undecided(
      'ratifications without their names',
      { ...ratified, lineage: { ...emptyLineage, ...ratified.lineage, reached: [] } },
      otherRules,
    ),
    ...(await forgedPermissions()),
  ]
}

async function forgedPermissions(): Promise<readonly ForgedLineage[]> {
  const sandbox = policy(rule('all', ['/sandbox/**', '/sys/groups/oncall'], withRollback))
  const options = { prod: {}, governance: {}, policies: [{ name: 'sandbox', document: sandbox }] }
  const harness = companyHarness(options, 15)
  const receipt = await harness.receipt(harness.activated({ '/prod/a': 1 }))
  const unopened = signedStep(harness, { set: { '/prod/b': 1, '/unruled': 1 } })
  const groups = ['/sys/groups/leads', '/sys/groups/oncall']
  const both = signedStep(harness, {
    set: Object.fromEntries(groups.map((path) => [path, harness.value(path) as JsonObject])),
  })
  const back = { rollback: bodyOf(both.revision)['changeId'] as string, paths: groups }
  return [
    invalid(
      'a path that only a reached rule opens',
      withSteps(receipt, { ...unopened, reached: ['sandbox/all'] }),
      /step 1: .*\/unruled/,
    ),
    invalid(
      'a rollback step beyond its rule',
      withSteps(receipt, both, back),
      /cannot write \/sys\/groups\/leads/,
    ),
    invalid('a rollback beyond its rule', await grantedBy('/prod/a', 15), /rollback of \/prod\/b/),
    invalid(
      'a rollback that only a reached rule grants',
      await grantedBy('/other', 14),
      /did not include a rollback/,
    ),
  ]
}

/** Returns a rollback of /prod/a and /prod/b, under rules of which only the one for `glob` grants it. */
export async function grantedBy(glob: string, level: number): Promise<Receipt> {
  const harness = companyHarness({}, level)
  const changeId = harness.activated({ '/prod/a': 1, '/prod/b': 1 })
  harness.askRollback('alice', changeId)
  const rules = [rule('part', [glob], withRollback), rule('prod', ['/prod/**'])]
  const step = signedStep(harness, { set: { '/sys/policies/prod': json(policy(...rules)) } })
  const receipt = withSteps(await receiptOf(harness, changeId), step)
  return forged(receipt, { rules: json(rules.map((one) => ({ policy: 'prod', rule: one }))) })
}
