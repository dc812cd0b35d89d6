/** A change of `eu` is in effect in `us`, and `eu` may roll it back. */
import type { Origin, Rule } from '../../../../src/core/approval/index.js'
import type { ReceiptExcerpt } from '../../../../src/core/audit/frozen/fields.js'
import {
  bringFields,
  documentOf,
  follow,
  proofOf,
  usHarness,
  usQuorum,
} from '../../../support/state-machine/federation.js'
import { group, minute, type Proposed } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

export interface CarriedChange {
  readonly eu: ReceiptHarness
  readonly us: ReceiptHarness
  /** Its id in `eu`. */
  readonly changeId: string
  /** Rolls it back in `eu`, and returns the proof of that. */
  readonly rollBack: () => Promise<ReceiptExcerpt>
  /** The courier proposes the rollback of its copy in `us`. */
  readonly bringRollback: (proof: ReceiptExcerpt, origin?: Partial<Origin>) => Proposed
}

const grants: Partial<Rule> = {
  bake: { for: '1h' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'leads' }] },
}

/** Clusters with other names have other ids, but give their changes the same ones. */
export function sourceNamed(name: string, level: number): ReceiptHarness {
  const groups = [group('leads', ['alice', 'carol'])]
  const source = new ReceiptHarness({ groups, prod: grants, genesis: { name } }, level)
  source.tick(minute)
  return source
}

export function rollBackIn(source: ReceiptHarness, changeId: string): Promise<ReceiptExcerpt> {
  source.askRollback('carol', changeId)
  source.certify()
  return proofOf(source, changeId)
}

export async function carriedChange(level: number): Promise<CarriedChange> {
  const both = { eu: sourceNamed('eu', level), us: usHarness({}, level) }
  const { eu, us } = both
  follow(us, documentOf(eu))
  const changeId = eu.activated({ '/prod/limit': 25 })
  const came = us.propose(bringFields(both, await proofOf(eu, changeId)))
  for (const by of usQuorum) us.approve(by, came.changeId)
  const back = {
    kind: 'rollback',
    target: { changeId: came.changeId, contentDigest: came.contentDigest },
    ops: [{ action: 'delete', path: '/prod/limit' }],
  } as const
  return {
    ...both,
    changeId,
    rollBack: () => rollBackIn(eu, changeId),
    bringRollback: (proof, origin = {}) =>
      us.propose(bringFields(both, proof, { ...back, origin })),
  }
}
