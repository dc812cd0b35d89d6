/**
 * Checks whether a decision counts (docs/reference/approval-model.md). This runs at every evaluation, because people,
 * keys and rules can change.
 */
import { refusal, type Refusal } from '../../../base/errors.js'
import { approvalText } from '../../../base/refusals/approval-texts.js'
import { later } from '../forms/duration.js'
import type { EffectiveRule, Person, PersonKey } from '../documents/types.js'
import { isDeviceBound } from '../governed.js'
import type { Hex32, Id, Ms } from '../types.js'

interface Current {
  readonly contentDigest: Hex32
  readonly rulesDigest: Hex32
  readonly riskDigest: Hex32 | 'none'
}

/** A registered key. `registeredAt` is absent until the next Tick (a log entry that advances log time). */
export interface ApproverKey {
  readonly key: PersonKey
  readonly registeredAt?: Ms
  /** The key has signed an `ack` of the log. */
  readonly acknowledged: boolean
}

export interface ApprovalInput {
  /** The digests that the decision names. */
  readonly named: Current
  readonly current: Current
  readonly person: Person | undefined
  readonly key: ApproverKey | undefined
  /** The log time at which revision 1 was opened. */
  readonly openedAt: Ms
  readonly coolOffMs: Ms
  readonly authorSet: ReadonlySet<Id>
  readonly rules: readonly EffectiveRule[]
}

/** Returns the first reason why an approval does not count, or null if it counts. */
export function whyNotCounted(input: ApprovalInput): Refusal | null {
  const { named, current } = input
  return (
    whyNotEntitled(input) ??
    whyExcluded(input) ??
    whyNotDeviceBound(input) ??
    changed('CONTENT_MISMATCH', named.contentDigest, current.contentDigest) ??
    changed('RULES_CHANGED', named.rulesDigest, current.rulesDigest) ??
    changed('RISK_CHANGED', named.riskDigest, current.riskDigest)
  )
}

/** Unlike an approval, a rejection counts despite changed rules or a cool-off. */
export function whyRejectNotCounted(
  input: Pick<ApprovalInput, 'person' | 'key'> & {
    readonly named: Pick<Current, 'contentDigest'>
    readonly current: Pick<Current, 'contentDigest'>
  },
): Refusal | null {
  const { named, current } = input
  return (
    whyNotEntitled(input) ?? changed('CONTENT_MISMATCH', named.contentDigest, current.contentDigest)
  )
}

/** Requires an active human with an active, acknowledged key that has the use `approve`. */
export function whyNotEntitled({
  person,
  key,
}: Pick<ApprovalInput, 'person' | 'key'>): Refusal | null {
  if (person === undefined || key === undefined) {
    return refusal('UNKNOWN_KEY', approvalText.unknownKey)
  }
  const { id } = person
  if (person.kind !== 'human') {
    const message = approvalText.notHuman({ person: id, kind: person.kind })
    return refusal('AGENT_CANNOT_APPROVE', message, { person: id })
  }
  if (person.status !== 'active') {
    return refusal('PERSON_INACTIVE', `${id} is ${person.status}`, { person: id })
  }
  const { keyId, status, uses } = key.key
  if (status !== 'active') return refusal('KEY_REVOKED', `the key of ${id} is revoked`, { keyId })
  if (!uses.includes('approve')) {
    return refusal('KEY_USE', `the key of ${id} may not approve`, { keyId, needed: 'approve' })
  }
  if (key.acknowledged) return null
  return refusal('KEY_PENDING', `the key of ${id} has not acknowledged the log`, { keyId })
}

/** Excludes authors, and keys that are too new for this change, which could belong to a sock puppet. */
function whyExcluded({
  person,
  key,
  openedAt,
  coolOffMs,
  authorSet,
}: Pick<ApprovalInput, 'person' | 'key' | 'openedAt' | 'coolOffMs' | 'authorSet'>): Refusal | null {
  if (person !== undefined && authorSet.has(person.id)) {
    return refusal('SELF_APPROVAL', approvalText.selfApproval({ person: person.id }), {
      person: person.id,
    })
  }
  const registeredAt = key?.registeredAt
  if (registeredAt !== undefined && registeredAt + coolOffMs <= openedAt) return null
  return refusal('KEY_TOO_NEW', approvalText.keyTooNew, {
    openedAt,
    coolOffMs,
    ...(registeredAt !== undefined && { registeredAt, countsFrom: later(registeredAt, coolOffMs) }),
  })
}

/** Checks the key's kind against the rules. If one rule requires device-bound keys, the whole change does. */
export function isKeyAdmitted(
  key: Pick<PersonKey, 'authenticator'>,
  rules: readonly EffectiveRule[],
): boolean {
  return isDeviceBound(key) || !rules.some(asksForDeviceBound)
}

export function asksForDeviceBound({ rule }: EffectiveRule): boolean {
  return rule.keys === 'device-bound'
}

function whyNotDeviceBound({ key, rules }: Pick<ApprovalInput, 'key' | 'rules'>): Refusal | null {
  const asking = rules.find(asksForDeviceBound)
  if (asking === undefined || key === undefined || isDeviceBound(key.key)) return null
  const { keyId, person } = key.key
  const { policy, rule } = asking
  return refusal(
    'KEY_NOT_DEVICE_BOUND',
    `rule ${policy}/${rule.id} needs a device-bound key, and this key of ${person} can be copied`,
    { keyId, policy, rule: rule.id },
  )
}

function changed(
  code: 'CONTENT_MISMATCH' | 'RULES_CHANGED' | 'RISK_CHANGED',
  named: string,
  current: string,
): Refusal | null {
  if (named === current) return null
  const text = {
    CONTENT_MISMATCH: approvalText.contentChanged,
    RULES_CHANGED: approvalText.rulesChanged,
    RISK_CHANGED: approvalText.riskChanged,
  }[code]
  return refusal(code, text({ id: named, ourId: current, named, current }), { named, current })
}
