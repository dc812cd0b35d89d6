/** The grant (the pre-approved rollback) of an active change: whether it still holds, and who can use it. */
import { predates } from '../../approval/bodies/features.js'
import { later } from '../../approval/forms/duration.js'
import { isMember, isActiveHuman } from '../../approval/governed.js'
import { decideGrantByPath } from '../../approval/rules/terms.js'
import type { Ms, Id, Hex16, Revision } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { asJson, compareCodeUnits } from '../../signing/json.js'
import type { ReadContext } from '../apply-context.js'
import { checkMayWrite } from '../epoch/earlier-changes.js'
import type { Activation, Grant, CountedApproval } from '../events.js'
import { refuse, type Refused } from '../refused.js'
import { isUnfinished } from '../state/change-index.js'
import type { ChangeRow, DecisionRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { activationToUndo, mustBeWhole } from './plan.js'
import { inOwnSlice } from '../state/large-change.js'
import { withTwoForPolicies } from './revocations.js'

export type FoundGrant =
  | { readonly kind: 'granted'; readonly activation: Activation; readonly grant: Grant }
  | Refused

/** Returns the grant as it was signed, if it has not expired, even if something blocks it. */
export function grantInForce({ state }: ReadContext, change: ChangeRow): FoundGrant {
  const { closed } = change
  const found = activationToUndo(state, change, closed && { index: closed.index })
  if (found.kind === 'refused') return found
  const { activation } = found
  const { grant } = activation
  if (grant === undefined) {
    return refuse(refusal('NO_GRANT', machineText.noGrant, { changeId: change.changeId }))
  }
  const ended = checkMayWrite(state, change) ?? checkNotExpired(state, change, grant)
  return ended === null ? { kind: 'granted', activation, grant } : refuse(ended)
}

/**
 * Returns as much of the signed grant as the current rules would give too. A stricter policy takes effect at once, and a
 * looser one adds nothing to what the approvers signed.
 */
export function usableGrant(context: ReadContext, change: ChangeRow): FoundGrant {
  const { state, reader } = context
  const found = grantInForce(context, change)
  if (predates(state.governance, 'authorities')) return found
  if (found.kind === 'refused') return found
  const signed = found.grant
  const now = inOwnSlice(state, `usable grant of ${change.changeId}`, change.paths, () =>
    decideGrantByPath(reader.binding(change), reader.body(change), signed.stays),
  )
  if (now.kind === 'none' || (mustBeWhole(state, change) && signed.stays.length > 0)) {
    const message = 'The rules in force do not grant a rollback of all its paths.'
    return refuse(refusal('NO_GRANT', message, { changeId: change.changeId }))
  }
  const both = withTwoForPolicies(state, change.paths, [...signed.by, ...now.terms.by])
  const by = new Map(both.map((one) => [canonicalText(asJson(one)), one]))
  const grant = { ...signed, by: [...by.values()], forMs: Math.min(signed.forMs, now.terms.forMs) }
  const ended = checkNotExpired(state, change, grant)
  return ended === null ? { ...found, grant } : refuse(ended)
}

function checkNotExpired({ logTime }: State, change: ChangeRow, grant: Grant): Refusal | null {
  if (grant.forMs === 0 && !isUnfinished(change)) {
    const message =
      'The change gave up its rollback when its last stage began, so the old values may no longer work.'
    return refusal('NO_GRANT', message, { changeId: change.changeId })
  }
  const until = grantUntil(change, grant)
  if (until === undefined || logTime < until) return null
  return refusal('NO_GRANT', machineText.grantExpired, { until, logTime })
}

/** Returns when the grant (the pre-approved rollback) expires. Undefined until the bake time has started. */
export function grantUntil({ bake }: ChangeRow, { forMs }: Pick<Grant, 'forMs'>): Ms | undefined {
  return bake?.until === undefined ? undefined : later(bake.until - bake.forMs, forMs)
}

export function checkRequester({ state }: ReadContext, grant: Grant, person: Id): Refusal | null {
  const groups = groupsOf(grant)
  if (groups.some((group) => isMember(state.governance, group, person))) return null
  return refusal('NOT_IN_GROUP', machineText.notInGroups({ person, list: groups.join(', ') }), {
    groups,
  })
}

/** Returns the valid requests from index `from` on, one for each person. */
export function validRequests(
  { state }: ReadContext,
  changeId: Hex16,
  word: 'rollback' | 'pause' | 'resume' | 'withdraw' = 'rollback',
  from: Revision = 0,
): ReadonlyMap<Id, DecisionRow> {
  const { governance } = state
  const requesters = new Map<Id, DecisionRow>()
  for (const row of state.decisionIndex.of(changeId)) {
    if (row.word !== word || row.index < from) continue
    if (!isActiveHuman(governance.person(row.person))) continue
    if (governance.key(row.keyId)?.status === 'active') requesters.set(row.person, row)
  }
  return requesters
}

/** Returns the requests that satisfy one line of each rule, with those lines. Null if some rule is not satisfied. */
export function filledBy(
  { state }: ReadContext,
  { by }: Pick<Grant, 'by'>,
  requesters: ReadonlyMap<Id, Pick<DecisionRow, 'keyId' | 'messageDigest'>>,
): readonly CountedApproval[] | null {
  const filledByPerson = new Map<Id, CountedApproval['seats'][number][]>()
  for (const { policy, rule, lines } of by) {
    const holders = lines.map(({ group }) =>
      [...requesters.keys()].filter((person) => isMember(state.governance, group, person)),
    )
    const line = lines.findIndex(({ count }, at) => (holders[at]?.length ?? 0) >= count)
    if (line < 0) return null
    for (const person of holders[line] ?? []) {
      filledByPerson.set(person, [...(filledByPerson.get(person) ?? []), { policy, rule, line }])
    }
  }
  return [...filledByPerson]
    .sort(([a], [b]) => compareCodeUnits(a, b))
    .flatMap(([person, filled]) => {
      const row = requesters.get(person)
      if (row === undefined) return []
      return [{ person, keyId: row.keyId, messageDigest: row.messageDigest, seats: filled }]
    })
}

export function groupsOf({ by }: Pick<Grant, 'by'>): readonly Id[] {
  const groups = new Set(by.flatMap(({ lines }) => lines.map(({ group }) => group)))
  return [...groups].sort(compareCodeUnits)
}
