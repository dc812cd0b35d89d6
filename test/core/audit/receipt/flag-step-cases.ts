/** Receipts of the steps of a flag: honest ones, and those that all nodes have forged with the person who chose. */
import type { StandingApproval } from '../../../../src/core/approval/index.js'
import type { Receipt } from '../../../../src/core/audit/receipt/index.js'
import type { ChangeStep } from '../../../../src/core/audit/receipt/lineage.js'
import type { Json, JsonObject } from '../../../../src/core/signing/index.js'
import { customers, onOff, share } from '../../../domain/flags/examples.js'
import { day, hour, json, monday, opsOf } from '../../../support/state-machine/harness.js'
import { quorum, type ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { twoStages } from '../../../support/state-machine/routine-scene.js'
import { detached, flagOf } from '../../../support/state-machine/step-stories.js'
import { bodyOf, forged } from '../../../system/clients/forged-receipt.js'
import {
  companyHarness,
  settle,
  signedStep,
  withSteps,
  type ForgedLineage,
} from './lineage-cases.js'
import { approved, approving, chosen, pass } from './standing-cases.js'

const path = '/prod/flags/new'
const rulesPath = '/prod/flags/folder/rules'

const document: StandingApproval = {
  people: ['bob'],
  groups: [],
  until: monday + 80 * day,
  perDay: 1000,
  stages: 'none',
  choices: [
    [{ path, variant: 'on', percents: [0, 12.5, 50] }],
    [{ path, values: [false] }],
    [{ path: rulesPath, variant: 'on', percents: [50] }],
  ],
}

function begun(): ReceiptHarness {
  const harness = companyHarness({}, 19)
  harness.carry(approving('routine', document), quorum)
  return harness
}

/** A story returns the id of the change whose receipt is wanted. It begins with the flag for acme and 10 %. */
function receiptOf(
  story: (harness: ReceiptHarness) => string,
  { isDetached = false } = {},
): Promise<Receipt> {
  const harness = begun()
  const base = flagOf('acme', 10)
  harness.carry(
    { by: 'alice', ...(isDetached ? detached(path, base, 1) : { set: { [path]: base } }) },
    quorum,
  )
  settle(harness)
  const changeId = story(harness)
  harness.certify()
  return harness.receipt(changeId)
}

const step = (harness: ReceiptHarness): string => chosen(harness, { [path]: flagOf('acme', 50) })

const detachedStep = (harness: ReceiptHarness): string =>
  harness.carry({ by: 'bob', standing: 'routine', ...detached(path, flagOf('acme', 50), 2) }, [])
    .changeId

function killedForAWhile(harness: ReceiptHarness): string {
  const changeId = chosen(harness, { [path]: false }, { lasts: '1h' })
  pass(harness, 3 * hour)
  return changeId
}

export async function honestSteps() {
  return {
    plain: await receiptOf(step),
    detached: await receiptOf(detachedStep, { isDetached: true }),
    afterOthers: await receiptOf((it) => {
      step(it)
      chosen(it, { [path]: false })
      return chosen(it, { [path]: flagOf('acme', 12.5) })
    }),
    afterEdit: await receiptOf((it) => {
      approved(it, { [path]: flagOf('globex', 1) })
      return chosen(it, { [path]: flagOf('globex', 0) })
    }),
    emptyRules: await receiptOf((it) => {
      approved(it, { [rulesPath]: [] })
      return chosen(it, { [rulesPath]: [share(50)] })
    }),
    abortedCreation: await receiptOf((it) => {
      const set = { [rulesPath]: [customers('acme')] }
      const { changeId } = it.carry({ by: 'alice', set, stages: twoStages }, quorum)
      chosen(it, { [rulesPath]: [customers('acme'), share(50)] })
      for (const by of quorum) it.askRollback(by, changeId)
      return changeId
    }),
    rolledBack: await receiptOf((it) => {
      step(it)
      const changeId = chosen(it, { [path]: flagOf('acme', 0) })
      for (const by of quorum) it.askRollback(by, changeId)
      return changeId
    }),
    restoredByEnd: await receiptOf(
      (it) => {
        detachedStep(it)
        return killedForAWhile(it)
      },
      { isDetached: true },
    ),
  }
}

const uncovered = /does not cover these values/

export async function forgedSteps(): Promise<readonly ForgedLineage[]> {
  const { plain, detached: large, restoredByEnd } = await honestSteps()
  const harness = begun()
  const stepsOf = ({ lineage }: Receipt): readonly ChangeStep[] =>
    (lineage?.before ?? []).filter((one) => 'revision' in one)
  const writing = (value: Json): Receipt =>
    forged(plain, { proposal: { ...bodyOf(plain.revision), ops: json(opsOf({ [path]: value })) } })
  const approval = stepsOf(plain).slice(0, 1)
  const changeId = 'e'.repeat(32)
  const under = (receipt: Receipt, fields: Parameters<typeof signedStep>[1]): Receipt =>
    withSteps(receipt, ...approval, signedStep(harness, { ...fields, changeId }))
  const withParts = (
    receipt: Receipt,
    parts: (own: readonly Uint8Array[]) => readonly Uint8Array[],
  ): Receipt => ({
    ...receipt,
    ...(receipt.lineage && {
      lineage: {
        ...receipt.lineage,
        before: stepsOf(receipt).map((one) =>
          one.parts ? { ...one, parts: parts(one.parts) } : one,
        ),
      },
    }),
  })
  const inFolder = await receiptOf((it) => {
    approved(it, { [rulesPath]: [some(1)] })
    return chosen(it, { [rulesPath]: [some(50)] })
  })
  const forAll = { ...bodyOf(inFolder.revision), ops: json(opsOf({ [rulesPath]: [share(50)] })) }
  const evil = flagOf('evil', 50)
  const undecided = (name: string, receipt: Receipt): ForgedLineage => ({
    name,
    receipt,
    verdict: 'undecided',
    why: uncovered,
  })
  const invalid = (name: string, receipt: Receipt, why: RegExp): ForgedLineage => ({
    name,
    receipt,
    verdict: 'invalid',
    why,
  })
  return [
    undecided('a step with other rules', writing(evil)),
    undecided('a step with an unlisted share', writing(flagOf('acme', 51))),
    undecided('a step without its rules', writing(onOff(share(50)))),
    undecided('a step in a folder without its rules', forged(inFolder, { proposal: forAll })),
    undecided('a step that is a list', writing([share(50)])),
    undecided('a step without its base', withSteps(plain, ...approval)),
    undecided(
      'a step of another path',
      under(writing(evil), { set: { '/prod/flags/other': evil } }),
    ),
    undecided(
      'a step of a kill switch',
      under(writing(onOff(share(50))), {
        by: 'bob',
        standing: 'routine',
        set: { [path]: false },
        approvers: [],
      }),
    ),
    invalid(
      'a base that one person has approved',
      under(writing(evil), { set: { [path]: evil }, approvers: ['carol'] }),
      /quorum is not reached/,
    ),
    undecided(
      'a base that is not opened',
      withParts(large, () => []),
    ),
    invalid(
      'a base that opens to another flag',
      withParts(large, () => detached(path, evil, 1).detached ?? []),
      /does not belong/,
    ),
    invalid(
      'a restored step that is not opened',
      withParts(restoredByEnd, () => []),
      uncovered,
    ),
  ]
}

type Comparison = readonly [base: Json, written: Json, isValid: boolean]

const some = (percent: Json, match: Json = customers('acme')['match'] ?? null): JsonObject => ({
  match,
  percent,
  variant: 'on',
})

/** Languages differ in what is equal, empty or a number. */
const comparisons: readonly Comparison[] = [
  [[some(0, { nobody: [] })], [some(0, { nobody: [] }), share(50)], true],
  [[some(0, { nobody: [] })], [some(50, { nobody: [] })], false],
  [true, onOff(share(50)), true],
  [false, onOff(share(0)), true],
  [false, onOff({ ...share(0), percent: false }), false],
  [0, onOff(share(50)), false],
  [{ variants: { on: 1 } }, { variants: { on: 1 }, rules: [share(12.5)] }, true],
  [{ variants: { on: 1 } }, { variants: { on: true }, rules: [share(50)] }, false],
  [{ variants: { off: 1 } }, { variants: { off: 1 }, rules: [share(50)] }, false],
  [{ variants: ['on'] }, { variants: ['on'], rules: [share(50)] }, false],
  [{ variants: { on: 1 }, rules: null }, { variants: { on: 1 }, rules: [share(50)] }, false],
  [[share(1), share(2)], [share(1), share(50)], true],
  [[share(1), share(2)], [share(50), share(2)], false],
  [[some(1), some(null)], [some(1), some(50)], true],
  [[7, null, share(1, 'off')], [7, null, share(1, 'off'), share(50)], true],
  ...[{}, []].flatMap((empty): Comparison[] => [
    [[some(1, empty), some(2)], [some(50, empty), some(2)], true],
    [[some(1, empty), some(2)], [some(1, empty), some(50)], false],
  ]),
  ...[null, '', 0, false, [{}]].map((match): Comparison => [
    [share(1), some(2, match)],
    [share(50), some(2, match)],
    true,
  ]),
]

/** Returns a valid receipt whose lineage goes on with a base and a step. It stays valid exactly if that step is. */
export async function comparedSteps(): Promise<
  readonly { readonly name: string; readonly receipt: Receipt; readonly isValid: boolean }[]
> {
  const harness = begun()
  const receipt = await receiptOf((it) => chosen(it, { [path]: false }))
  return comparisons.map(([base, written, isValid]) => {
    const after = [
      signedStep(harness, { set: { [path]: base }, changeId: 'e'.repeat(32) }),
      signedStep(harness, {
        by: 'bob',
        standing: 'routine',
        set: { [path]: written },
        approvers: [],
        changeId: 'f'.repeat(32),
      }),
    ]
    return {
      name: JSON.stringify([base, written]),
      receipt: { ...receipt, ...(receipt.lineage && { lineage: { ...receipt.lineage, after } }) },
      isValid,
    }
  })
}
