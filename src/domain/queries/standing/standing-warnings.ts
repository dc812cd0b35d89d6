/** Warns signers of what a change does to standing approvals. It names only what everybody may read. */
import { decodeDocuments } from '../../../core/approval/documents/registry.js'
import { overlay } from '../../../core/approval/documents/transition.js'
import {
  restrictionsAgainst,
  everyMember,
  effectiveRules,
  isRestrictedBy,
  mayUse,
  pathsOfStanding,
  registerAfter,
  standingPathOf,
  standingPrefix,
  standingWrittenBy,
  type EffectiveRule,
  type Governed,
  type Id,
  type Path,
  type StandingApproval,
  featureLevelPath,
} from '../../../core/approval/index.js'
import { Effect } from '../../../core/approval/rules/effect.js'
import { effectOfStanding } from '../../../core/approval/rules/standing.js'
import { attemptBytesMax, keptResult, spend } from '../../../base/pacing.js'
import { firstFew } from '../../../base/wording.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { checkSameEpoch } from '../../../core/state-machine/epoch/earlier-changes.js'
import { findReplaced } from '../../../core/state-machine/stages/replacement.js'
import {
  checkStillApproved,
  findStanding,
  hasEnded,
  type StandingInForce,
} from '../../../core/state-machine/standing/in-force.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { frozenPaths } from './freezes.js'
import { warnOfSuspension } from './renewal-warnings.js'
import { namedBy, readableChoices } from './standing-view.js'
import { sortedIds } from '../../../core/approval/governed.js'
import { approvalsAtStake } from '../../../core/state-machine/standing/suspension.js'

const namesMax = 5
const names = (all: readonly string[]): string => firstFew(all, namesMax)

export function* warnOfStanding(context: ReadContext, change: ChangeRow): Iterable<string> {
  const { state, reader } = context
  const body = reader.body(change)
  const written = standingWrittenBy(body.ops)
  if (written !== undefined) {
    yield* warnOfSuspension(context, change.paths[0]?.slice(standingPrefix.length) ?? '')
    yield* warnOfTerms(state, written, reader.binding(change).rules)
  }
  if (state.governance.standing.size === 0) return
  const undone = body.target ? state.changes.get(body.target.changeId) : findReplaced(state, body)
  const suspended = undone?.state === 'ACTIVE' ? suspendedByRollback(state, undone) : []
  if (suspended.length > 0) {
    yield `It rolls a change back, which suspends these standing approvals until a quorum renews them: ${names(suspended)}.`
  }
  if (change.paths.includes(featureLevelPath)) yield* warnOfKeptSuspensions(state)
  if (change.paths.some(decidesQuorum)) yield* warnOfGovernance(context, change)
  if (change.paths.some(mayHinderUses)) yield* warnOfHindrances(context, change)
}

const mayHinderUses = (path: Path): boolean => /^\/sys\/(?:freezes|readers|groups)\//.test(path)

const decidesQuorum = (path: Path): boolean =>
  /^\/sys\/(?:people|keys|groups|policies)\//.test(path)

/** Returns the names of the standing approvals that the rollback of this change would suspend. */
export function suspendedByRollback(state: State, change: ChangeRow): readonly Id[] {
  return approvalsAtStake(state, change).filter((name) => findUsable(state, name))
}

/** A suspension records only its first cause, and people may have relied on it. So a higher level lifts none. */
function* warnOfKeptSuspensions(state: State): Iterable<string> {
  const suspended = sortedIds(state.governance.standing.keys()).filter(
    (name) => (findStanding(state, name)?.change.suspended?.why ?? 'person') !== 'person',
  )
  if (suspended.length > 0) {
    yield `These standing approvals stay suspended at the new level: ${names(suspended)}. To renew them: countersign allow --renew`
  }
}

/** Returns undefined if it needs a renewal anyway. */
function findUsable(state: State, name: Id): StandingInForce | undefined {
  const standing = findStanding(state, name)
  if (standing === undefined || standing.document.until <= state.logTime) return undefined
  const { change } = standing
  return !hasEnded(state, standing) &&
    change.suspended === undefined &&
    checkSameEpoch(state, change) === null
    ? standing
    : undefined
}

function* warnOfTerms(
  { governance }: State,
  approval: StandingApproval,
  rules: readonly EffectiveRule[],
): Iterable<string> {
  const restrictions = restrictionsAgainst(governance, everyMember)
  const restricted = pathsOfStanding(approval).filter((path) => isRestrictedBy(restrictions, path))
  if (restricted.length > 0) {
    yield `Everybody can read a standing approval, so it makes public what it allows at these restricted paths: ${names(restricted)}.`
  }
  const ofUses = effectOfStanding(approval, governance)
  const timed = rules
    .filter(({ rule }) => rule.windows !== undefined && ofUses.reaches(rule.paths))
    .map(({ policy, rule }) => `${policy}/${rule.id}`)
  if (timed.length > 0) {
    const outside = approval.forms === undefined ? 'is refused' : 'waits'
    yield `A pre-approved change ${outside} outside the time windows of ${names(timed)}. See them with: countersign policy show`
  }
}

/** A freeze or the loss of a right to read stops uses, although the standing approval stays valid. */
function* warnOfHindrances({ state, reader }: ReadContext, change: ChangeRow): Iterable<string> {
  const { governance, logTime } = state
  const decoded = decodeDocuments(reader.body(change).ops, governance.featureLevel)
  if (decoded.kind === 'refused') return
  const freezes = decoded.documents.flatMap(({ kind, value }) =>
    kind === 'freeze' && value !== 'deleted' ? value : [],
  )
  const after = registerAfter(governance, decoded.documents)
  const frozen: string[] = []
  const hidden: string[] = []
  for (const name of sortedIds(governance.standing.keys())) {
    const document = findUsable(state, name)?.document
    if (document === undefined) continue
    const people = namedBy(document, governance)
    const isFrozen = freezes.some((freeze) => {
      const at = Math.max(freeze.from, logTime)
      return (
        at < document.until &&
        frozenPaths(freeze, effectOfStanding(document, governance), at).length > 0
      )
    })
    if (isFrozen && people.length > 0) frozen.push(`${name} (for ${names(people)})`)
    const had = readableChoices(document, governance)
    const has = readableChoices(document, after)
    const losers = people.filter((id) => had(id).some((at) => !has(id).includes(at)))
    if (losers.length > 0) hidden.push(`${name} (for ${names(losers)})`)
  }
  if (frozen.length > 0) {
    yield `While it lasts, the freeze stops these standing approvals on its paths: ${names(frozen)}. To keep one usable, leave its paths out.`
  }
  if (hidden.length > 0) {
    yield `It stops these standing approvals where their users may no longer read the paths: ${names(hidden)}. To avoid that, keep those people among the readers.`
  }
}

interface Shift {
  readonly name: Id
  readonly wasInForce: boolean
  readonly holds: boolean
  /** Those who can choose only after the change. */
  readonly gained: readonly Id[]
}

/** Matching the rules of all standing approvals is too much work for one time slice. */
const shiftsPerSlice = 8

function* warnOfGovernance(context: ReadContext, change: ChangeRow): Iterable<string> {
  const { state, reader } = context
  const { governance } = state
  const decoded = decodeDocuments(reader.body(change).ops, governance.featureLevel)
  if (decoded.kind === 'refused') return
  const after = overlay(governance, decoded.documents)
  const shifts = sortedIds(governance.standing.keys()).flatMap((name) => {
    const standing = findUsable(state, name)
    if (standing === undefined || change.paths.includes(standingPathOf(name))) return []
    const key = `shift of ${standing.change.changeId} by ${change.contentDigest}`
    const shift = (keptResult(key) as Shift | undefined) ?? shiftOf(context, standing, after)
    spend(key, attemptBytesMax / shiftsPerSlice, shift)
    return shift
  })
  const namesWhere = (test: (shift: Shift) => boolean): string =>
    names(shifts.filter(test).map(({ name }) => name))
  const stopped = namesWhere(({ wasInForce, holds }) => wasInForce && !holds)
  if (stopped !== '') {
    yield `It stops these standing approvals, which would no longer satisfy their rules: ${stopped}. Approve their renewals with it, or propose those afterwards: countersign allow --renew`
  }
  const revived = namesWhere(({ wasInForce, holds }) => !wasInForce && holds)
  if (revived !== '') yield `It puts these standing approvals back in force: ${revived}.`
  const gainers = sortedIds(new Set(shifts.flatMap(({ gained }) => gained)))
  if (gainers.length > 0) {
    yield `It lets ${names(gainers)} change values alone, under these standing approvals: ${namesWhere(({ gained }) => gained.length > 0)}. See them with: countersign allow`
  }
}

function shiftOf(context: ReadContext, standing: StandingInForce, after: Governed): Shift {
  const { governance } = context.state
  const { name, document, change } = standing
  const { kind, paths } = change
  const policies = { featureLevel: governance.featureLevel, policies: () => after.policies() }
  const effect = new Effect(paths, policies, () => [], [], effectOfStanding(document, policies))
  const rules = effectiveRules(policies, { kind, paths, effect })
  const wasInForce = checkStillApproved(context, standing, context.reader.binding(change)) === null
  const holds = checkStillApproved(context, standing, { rules }, after) === null
  const choosers = holds && document.choices ? namedBy(document, after) : []
  return {
    name,
    wasInForce,
    holds,
    gained: choosers.filter((id) => !mayUse(document, id, governance)),
  }
}
