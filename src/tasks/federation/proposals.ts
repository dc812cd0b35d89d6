/** Finds the local proposals of a followed cluster's change, by ids that are derived from it. So none is made twice. */
import {
  findLackedSecrets,
  isOpen,
  type ChangeState,
  type Hex16,
  type Ms,
  type Path,
} from '../../core/approval/index.js'
import { listOf, membersOf } from '../../base/unknown-json.js'
import type { ChangeSummary, ChangeView } from '../../domain/queries/index.js'
import { sha256OfText } from '../../core/signing/index.js'
import { lookUpDerivedId } from '../../client/changes/index.js'
import { openRevision } from '../../domain/changes/index.js'
import type { FederationRoute } from './followed.js'

export interface Proposals {
  readonly last?: ChangeSummary | undefined
  /** The state of the last proposal, unless another may follow it. */
  readonly state?: ChangeState
  /** The id of the proposal that has `state`, or else of the next. A second courier computes the same id and finds it taken. */
  readonly nextId: Hex16
  /** The earliest time for the next proposal. */
  readonly notBefore?: Ms
  /** The secrets for which the open proposal waits. */
  readonly lackedSecrets?: readonly Path[]
  /** The open proposal depends on one that has ended, so it can never take effect. */
  readonly isStranded?: boolean
}

export const noProposals: Proposals = { nextId: '' }

/** From the second withdrawal on, so that trouble that comes and goes does not flood the approvers. */
const pauseAfterWithdrawalMs: Ms = 10 * 60 * 1000

/** `purpose` is hashed into the id, so its values must not change. */
export async function proposalsOf(
  { here, clusterId }: FederationRoute,
  changeId: Hex16,
  purpose: 'carry' | 'take back',
): Promise<Proposals> {
  let last: ChangeSummary | undefined
  let withdrawals = 0
  let notBefore = 0
  for (let attempt = 0; ; attempt += 1) {
    const text = `${clusterId} ${changeId} ${purpose} ${attempt}`
    const nextId = sha256OfText(text).slice(0, 32)
    const change = await lookUpDerivedId(here, nextId)
    if (change === 'free') return { nextId, last, notBefore }
    if (change === 'taken') continue
    // The nodes have verified the origin, which an unrelated change under this id lacks.
    const { origin, kind, person } = openRevision(change, { clusterId, revision: 1 }).body
    if (origin?.changeId !== changeId || (kind === 'rollback') === (purpose === 'carry')) continue
    last = change
    // A courier's own withdrawal is no decision of the people here.
    const own = change.actions.find((one) => one.action === 'withdraw' && one.person === person)
    if (own !== undefined && purpose === 'carry') {
      withdrawals += 1
      if (withdrawals > 1) notBefore = own.at + pauseAfterWithdrawalMs
    } else if (!mayProposeAgain(change.state)) {
      return {
        nextId,
        last,
        state: change.state,
        ...(isOpen(change) && waitsOf(change, clusterId)),
      }
    }
  }
}

function waitsOf(
  change: ChangeView,
  clusterId: string,
): Pick<Proposals, 'lackedSecrets' | 'isStranded'> {
  const awaited = change.explanation.blocked
    .filter(({ code }) => code === 'DEP_NOT_READY')
    .flatMap(({ details }) => listOf(details?.['changes']))
  return {
    lackedSecrets: findLackedSecrets(openRevision(change, { clusterId }).body),
    isStranded: awaited.some((one) => !isAlive(membersOf(one)['state'])),
  }
}

/** Reports whether a change in this state is in effect, or may still take effect. */
export function isAlive(state: unknown): boolean {
  return state === 'OPEN' || state === 'APPROVED' || state === 'ACTIVE'
}

/** A proposal that ended without a decision may be made again, based on the current values. */
export function mayProposeAgain(state: ChangeState | undefined): boolean {
  return state === undefined || state === 'STALE' || state === 'EXPIRED'
}
