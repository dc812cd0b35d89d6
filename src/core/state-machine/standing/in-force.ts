/** Decides whether a standing approval still holds, under the rules and people of this moment. */
import type { RuleCheck, StandingApproval } from '../../approval/documents/types.js'
import { atPath } from '../../approval/forms/path-list.js'
import { limits } from '../../approval/limits.js'
import { isKeyAdmitted, whyNotEntitled } from '../../approval/rules/approvals.js'
import { requiredChecks } from '../../approval/rules/checks.js'
import { vitalPathOf } from '../../approval/rules/flag-steps.js'
import { evaluateQuorum } from '../../approval/rules/quorum.js'
import { minimumForStanding } from '../../approval/rules/standing.js'
import { ticketRefusal } from '../../approval/rules/tickets.js'
import type { State } from '../state/state.js'
import { standingPathOf } from '../../approval/standing-path.js'
import type { Hex16, Id, Ms, Path, Tier } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import { shortId } from '../../../base/short-id.js'
import type { ApplyContext, BindingRules, ReadContext } from '../apply-context.js'
import { approverKey } from '../counted-approvals.js'
import { checkSameEpoch } from '../epoch/earlier-changes.js'
import type { Activation, CountedApproval } from '../events.js'
import { writeBefore } from '../rollback/rests-on.js'
import { isRollingOut } from '../state/change-index.js'
import {
  dayMs,
  dayOf,
  type ChangeRow,
  type DeletedFlag,
  type Suspension,
} from '../state/records.js'
import type { Governed } from '../../approval/governed.js'
import { machineText } from '../../../base/refusals/machine-texts.js'

export interface StandingInForce {
  readonly name: Id
  readonly document: StandingApproval
  /** The change that wrote the document. */
  readonly change: ChangeRow
  readonly activation: Activation
}

/** Only the activation of its own change makes a document a standing approval. No rollback does. */
export function findStanding(state: State, name: Id): StandingInForce | undefined {
  const document = state.governance.standing.get(name)
  const entry = document && state.entries.get(standingPathOf(name))
  const change = entry && state.changes.get(entry.changeId)
  const activation = state.activationOf(change)
  if (document === undefined || change === undefined || activation === undefined) return undefined
  return activation.index === entry?.modRevision
    ? { name, document, change, activation }
    : undefined
}

/** Returns why it cannot be used at this time. `goesBack` is true for a use that a rollback or an incident leaves possible. */
export function checkInForce(
  context: ReadContext,
  standing: StandingInForce,
  { now = context.state.logTime, goesBack = false } = {},
): Refusal | null {
  const { name, document, change } = standing
  const { suspended } = change
  if (hasEnded(context.state, standing)) return flagDeleted(name)
  if (now >= document.until) return notInForce(name, 'expired', 'has expired')
  if (document.until > now + limits.lastsMsMax) {
    return notInForce(name, 'expired', 'would last too long, because log time was set back')
  }
  // The backup may be older than a suspension.
  if (checkSameEpoch(context.state, change) !== null) {
    return notInForce(name, 'restored', 'is from before the cluster was restored')
  }
  if (suspended !== undefined && !(goesBack && suspended.why !== 'person')) {
    return notInForce(name, 'suspended', `was suspended ${causeText(suspended)}`)
  }
  return (
    checkStillApproved(context, standing, context.reader.binding(change)) ??
    checkUsesLeft(standing, now)
  )
}

/** Reports whether each of its choices writes a flag that has been deleted. */
export function hasEnded(state: State, { document, change }: StandingInForce): boolean {
  const ended = endedPaths(state, change)
  if (ended.length === 0) return false
  return (document.choices ?? []).every((choice) => choice.some(({ path }) => ended.includes(path)))
}

/** Takes the change of a standing approval, and returns the paths at which a deletion has ended its switches. */
export function endedPaths(state: State, { deletedFlags = [] }: ChangeRow): readonly Path[] {
  return deletedFlags.filter((one) => !outlives(state, one)).map(({ path }) => path)
}

/** Reports whether readers still have the very flag that was deleted, or have got it back. */
function outlives(state: State, { path, changeId = '' }: DeletedFlag): boolean {
  const deletion = state.changes.get(changeId)
  if (deletion === undefined) return false
  const { closed, end, paths } = deletion
  const undoneAt = closed?.index ?? end?.over?.index
  const vital = atPath(paths, vitalPathOf(path)) ?? path
  if (undoneAt === undefined) {
    if (!isRollingOut(deletion)) return false
  } else if (end?.over?.extendedBy === undefined) {
    // An undoing need not bring the flag back. An extension has an entry of its own.
    if (writeBefore(state, vital, undoneAt + 1)?.content.kind === 'deleted') return false
  }
  // Anything but a switch that was written meanwhile is a later flag.
  let write = writeBefore(state, vital, undoneAt ?? Infinity)
  while (write !== undefined && state.changes.get(write.changeId)?.isChoice)
    write = writeBefore(state, vital, write.modRevision)
  return write?.changeId === changeId
}

export function flagDeleted(name: Id): Refusal {
  const message = `The standing approval ${name} has ended for a flag that was deleted.`
  return refusal('NOT_COVERED', message, { standing: name, why: 'ended' })
}

/** This wording is recorded, so it cannot follow `suspensionText` of describe/. */
function causeText({ why, by = '', changeId = '' }: Suspension): string {
  if (why === 'person') return `by ${by}`
  return `when change ${shortId(changeId)} was ${why === 'rollback' ? 'rolled back' : 'blamed for an incident'}`
}

/** Counts its approvals again, for the rules of the document or for those of one use. A review passes the people of after its change. */
export function checkStillApproved(
  { state, reader, constants }: ReadContext,
  { name, change, activation }: StandingInForce,
  { rules }: Pick<BindingRules, 'rules'>,
  governance: Governed = state.governance,
): Refusal | null {
  const stillCounts = ({ person, keyId }: CountedApproval): boolean => {
    const known = approverKey(state, keyId)
    const document = governance.key(keyId)
    const key = known && document && { ...known, key: document }
    const isEntitled = whyNotEntitled({ person: governance.person(person), key }) === null
    return isEntitled && key !== undefined && isKeyAdmitted(key.key, rules)
  }
  const { reached } = evaluateQuorum({
    rules,
    tier: approvedTier(activation),
    governed: governance,
    approvers: activation.counted.filter(stillCounts).map(({ person }) => person),
    approversMin: minimumForStanding(constants.genesis.floor),
  })
  const lacks = (what: string): Refusal => notInForce(name, 'quorum-lost', `lacks ${what}`)
  if (!reached) return lacks('approvals, because people, keys or rules have changed')
  const body = reader.body(change)
  if (ticketRefusal(rules, body) !== null) return lacks('the ticket that the rules now require')
  const hasPassed = (check: RuleCheck): boolean =>
    activation.checks?.some(
      (one) => one.name === check.name && one.by.every((id) => check.by.includes(id)),
    ) === true
  const check = requiredChecks(state.governance, rules, body).find((one) => !hasPassed(one))
  return check === undefined ? null : lacks(`the check ${check.name}, which the rules now require`)
}

/** If no rule asked for a risk report then, none counts for the rules that ask now. */
export const approvedTier = ({ tier }: Activation): Tier => (tier === 'none' ? 'high' : tier)

export function usesOn({ change: { uses } }: StandingInForce, now: Ms): number {
  return uses?.day === dayOf(now) ? uses.count : 0
}

function checkUsesLeft(standing: StandingInForce, now: Ms): Refusal | null {
  const {
    name,
    document: { perDay: most },
  } = standing
  if (usesOn(standing, now) < most) return null
  const message = machineText.noUsesLeft({ name, most })
  return refusal('QUOTA_EXCEEDED', message, {
    quota: 'uses',
    standing: name,
    most,
    next: (dayOf(now) + 1) * dayMs,
  })
}

/** Counts a use that has just been written, and returns the id of its standing approval's change. */
export function countUse({ state }: ApplyContext, name: Id): Hex16 {
  const standing = findStanding(state, name)
  invariant(standing !== undefined, 'A use is written without its standing approval.')
  const { change } = standing
  const uses = { day: dayOf(state.logTime), count: usesOn(standing, state.logTime) + 1 }
  state.changes.put(change.changeId, { ...change, uses })
  return change.changeId
}

function notInForce(
  name: Id,
  why: 'expired' | 'restored' | 'suspended' | 'quorum-lost',
  text: string,
): Refusal {
  return refusal('SUSPENDED', `The standing approval ${name} ${text}.`, { standing: name, why })
}
