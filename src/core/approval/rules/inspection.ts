/** Shared input and caches for the satisfiability checks of one state (satisfiable.ts). */
import type { ErrorCode } from '../../../base/error-table.js'
import { refusal, type ErrorDetails, type Refusal } from '../../../base/errors.js'
import { predates } from '../bodies/features.js'
import { globsOverlap, parseGlob } from '../forms/path.js'
import {
  deviceBoundApprovers,
  membersOf,
  possibleApprovers,
  possibleAuthors,
  sortedIds,
  type Governed,
} from '../governed.js'
import type { EffectiveRule, Rule } from '../documents/types.js'
import type { Id } from '../types.js'
import { compareCodeUnits } from '../../signing/json.js'
import { globsOf, ruleKindOf } from './effective.js'
import type { ApprovalMinimum, RequiredApproval } from './quorum.js'

/** What is being checked. It selects only the error code. */
export type AfterWhat = 'policy' | 'identity' | 'genesis'

const codeFor: Readonly<Record<AfterWhat, ErrorCode>> = {
  policy: 'POLICY_UNSATISFIABLE',
  identity: 'WOULD_STRAND_QUORUM',
  genesis: 'GENESIS_INVALID',
}

const firstFamilies = ['policies', 'people', 'keys', 'groups', 'freezes', 'cluster']

export interface Inspection {
  readonly after: Governed
  readonly minimum: ApprovalMinimum
  readonly code: ErrorCode
  readonly featureLevel: number
  /** The folders under `/sys/` in which proposing must stay possible. */
  readonly families: readonly string[]
  /** Ordered by policy name, then as written. The first error is recorded, so the order must be deterministic. */
  readonly rules: readonly EffectiveRule[]
  readonly approvers: ReadonlySet<Id>
  /** Sorted. */
  readonly authors: readonly Id[]
  readonly sponsors: ReadonlySet<Id>
  /** Results cached across rules. */
  readonly found: {
    readonly candidates: Map<Id, readonly Id[]>
    readonly fillings: Map<string, TrialMatching>
    readonly kinds: Map<Id, ReadonlySet<string>>
    readonly authored: Map<string, boolean>
  }
}

export function beginInspection(
  after: Governed,
  minimum: ApprovalMinimum,
  what: AfterWhat,
  featureLevel: number,
): Inspection {
  const rules = [...after.policies()]
    .sort((a, b) => compareCodeUnits(a.name, b.name))
    .flatMap(({ name, document }) => document.rules.map((rule) => ({ policy: name, rule })))
  return {
    after,
    minimum,
    code: codeFor[what],
    featureLevel,
    families: predates(featureLevel, 'nodeChanges') ? firstFamilies : [...firstFamilies, 'nodes'],
    rules,
    approvers: possibleApprovers(after),
    authors: sortedIds(possibleAuthors(after)),
    sponsors: new Set(
      [...after.people()].flatMap(({ sponsor }) => (sponsor === undefined ? [] : [sponsor])),
    ),
    found: {
      candidates: new Map(),
      fillings: new Map(),
      kinds: new Map(),
      authored: new Map(),
    },
  }
}

/** Returns the same state with only the approvers who have a device-bound key. */
export function withDeviceBoundKeys(inspection: Inspection): Inspection {
  return {
    ...inspection,
    approvers: deviceBoundApprovers(inspection.after),
    found: { ...inspection.found, candidates: new Map(), fillings: new Map() },
  }
}

const underSystem = parseGlob('/sys/**') ?? []

export function mayBindSystem(rule: Rule): boolean {
  return ruleKindOf(rule) === 'ordinary' && globsOf(rule).some((g) => globsOverlap(g, underSystem))
}

/** Reports whether both rules can apply to one path. */
export function mayBindTogether(a: Rule, b: Rule): boolean {
  if (ruleKindOf(a) !== ruleKindOf(b)) return false
  return globsOf(a).some((x) => globsOf(b).some((y) => globsOverlap(x, y)))
}

export function memberKinds({ after, found }: Inspection, group: Id): ReadonlySet<string> {
  let kinds = found.kinds.get(group)
  if (kinds === undefined) {
    kinds = new Set([...membersOf(after, group)].map((id) => after.person(id)?.kind ?? 'nobody'))
    found.kinds.set(group, kinds)
  }
  return kinds
}

export function candidateApprovers(
  { after, approvers, found }: Inspection,
  group: Id,
): readonly Id[] {
  let candidates = found.candidates.get(group)
  if (candidates === undefined) {
    candidates = sortedIds([...membersOf(after, group)].filter((id) => approvers.has(id)))
    found.candidates.set(group, candidates)
  }
  return candidates
}

export function refuse(
  { code }: Pick<Inspection, 'code'>,
  { policy, rule }: EffectiveRule,
  why: string,
  details: ErrorDetails,
): Refusal {
  return refusal(code, `rule ${policy}/${rule.id} ${why}`, { policy, rule: rule.id, ...details })
}

type CandidatesOf = (group: Id) => readonly Id[]

/**
 * Decides whether the required approvals can be given at all. Unlike the recorded matching in quorum.ts, it only
 * reports the first one that cannot. It can therefore prefer unassigned people to reassignment, which matters when one
 * log entry checks a thousand rules.
 */
export class TrialMatching {
  /** The first required approval that no person is left for, or null. */
  readonly empty: RequiredApproval | null
  private readonly requiredApprovals: readonly RequiredApproval[]
  private readonly candidatesOf: CandidatesOf
  private readonly slotOf = new Map<Id, number>()
  private readonly spareIn = new Map<Id, boolean>()

  constructor(requiredApprovals: readonly RequiredApproval[], candidatesOf: CandidatesOf) {
    this.requiredApprovals = requiredApprovals
    this.candidatesOf = candidatesOf
    const unfilled = requiredApprovals.findIndex(
      (_, slot) => !fill(this.input, slot, this.slotOf, new Set()),
    )
    this.empty = requiredApprovals[unfilled] ?? null
  }

  get persons(): Iterable<Id> {
    return this.slotOf.keys()
  }

  /** Returns the required approval that fails without `person`, or null. The full matching must have succeeded. */
  emptyWithout(person: Id): RequiredApproval | null {
    const slot = this.slotOf.get(person)
    if (
      slot === undefined ||
      this.hasSpare((this.requiredApprovals[slot] as RequiredApproval).group)
    )
      return null
    const others = new Map(this.slotOf)
    others.delete(person)
    return fill(this.input, slot, others, new Set([person]))
      ? null
      : (this.requiredApprovals[slot] as RequiredApproval)
  }

  private get input(): MatchingInput {
    return { requiredApprovals: this.requiredApprovals, candidatesOf: this.candidatesOf }
  }

  private hasSpare(group: Id): boolean {
    let spare = this.spareIn.get(group)
    if (spare === undefined) {
      spare = this.candidatesOf(group).some((person) => !this.slotOf.has(person))
      this.spareIn.set(group, spare)
    }
    return spare
  }
}

interface MatchingInput {
  readonly requiredApprovals: readonly RequiredApproval[]
  readonly candidatesOf: CandidatesOf
}

/** Assigns one required approval to a free person, or else to one whose current assignment another can take. */
function fill(
  input: MatchingInput,
  slot: number,
  assigned: Map<Id, number>,
  tried: Set<Id>,
): boolean {
  const candidates = input.candidatesOf((input.requiredApprovals[slot] as RequiredApproval).group)
  const free = candidates.find((person) => !assigned.has(person) && !tried.has(person))
  if (free !== undefined) {
    assigned.set(free, slot)
    return true
  }
  for (const person of candidates) {
    if (tried.has(person)) continue
    tried.add(person)
    if (fill(input, assigned.get(person) as number, assigned, tried)) {
      assigned.set(person, slot)
      return true
    }
  }
  return false
}
