/** What the judges of a state share: the state, its rules in a fixed order, and what each worked out already. */
import { refusal, type ErrorCode, type ErrorDetails, type Refusal } from '../../base/errors.js'
import { compareCodeUnits } from '../../signing/index.js'
import { hasFeature } from '../bodies/features.js'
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
import { globsOf, ruleKindOf } from './effective.js'
import type { Floor, Seat } from './quorum.js'

/** What is being judged; it only chooses the code. */
export type AfterWhat = 'policy' | 'identity' | 'genesis'

const codeFor: Readonly<Record<AfterWhat, ErrorCode>> = {
  policy: 'POLICY_UNSATISFIABLE',
  identity: 'WOULD_STRAND_QUORUM',
  genesis: 'GENESIS_INVALID',
}

const firstFamilies = ['policies', 'people', 'keys', 'groups', 'freezes', 'cluster']

export interface Inspection {
  readonly after: Governed
  readonly floor: Floor
  readonly code: ErrorCode
  /** Emergencies are there, and have to be ratified. */
  readonly hasEmergencies: boolean
  /** Directories under `/sys/` in which somebody must be able to propose. */
  readonly families: readonly string[]
  /** By policy name, in each as written: the first fault is recorded, so the order is fixed. */
  readonly rules: readonly EffectiveRule[]
  readonly approvers: ReadonlySet<Id>
  /** Sorted. */
  readonly authors: readonly Id[]
  readonly sponsors: ReadonlySet<Id>
  /** What is worked out for one rule and asked for again by others. */
  readonly found: {
    readonly candidates: Map<Id, readonly Id[]>
    readonly fillings: Map<string, Filling>
    readonly kinds: Map<Id, ReadonlySet<string>>
    readonly authored: Map<string, boolean>
  }
}

export function inspectionOf(
  after: Governed,
  floor: Floor,
  what: AfterWhat,
  featureLevel: number,
): Inspection {
  const rules = [...after.policies()]
    .sort((a, b) => compareCodeUnits(a.name, b.name))
    .flatMap(({ name, document }) => document.rules.map((rule) => ({ policy: name, rule })))
  return {
    after,
    floor,
    code: codeFor[what],
    hasEmergencies: hasFeature(featureLevel, 'emergencies'),
    families: hasFeature(featureLevel, 'nodeChanges') ? [...firstFamilies, 'nodes'] : firstFamilies,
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

/** The same state, where only those approve who have a device-bound key. */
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

/** Whether one path may come under both. */
export function mayBindTogether(a: Rule, b: Rule): boolean {
  if (ruleKindOf(a) !== ruleKindOf(b)) return false
  return globsOf(a).some((x) => globsOf(b).some((y) => globsOverlap(x, y)))
}

export function kindsIn({ after, found }: Inspection, group: Id): ReadonlySet<string> {
  let kinds = found.kinds.get(group)
  if (kinds === undefined) {
    kinds = new Set([...membersOf(after, group)].map((id) => after.person(id)?.kind ?? 'nobody'))
    found.kinds.set(group, kinds)
  }
  return kinds
}

export function candidatesIn({ after, approvers, found }: Inspection, group: Id): readonly Id[] {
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

/** Who may sit on a seat of the group, sorted. */
type CandidatesOf = (group: Id) => readonly Id[]

/**
 * Whether seats can be filled at all, by anybody. Unlike the matching that is recorded (there the order of persons
 * counts), this only says yes or no and which seat stays empty, so it takes a person who is free before it moves
 * others: a thousand rules are judged at one index.
 */
export class Filling {
  /** The first seat for which nobody is left; null when all are filled. */
  readonly empty: Seat | null
  private readonly seats: readonly Seat[]
  private readonly candidatesOf: CandidatesOf
  private readonly seatOf = new Map<Id, number>()
  private readonly spareIn = new Map<Id, boolean>()

  constructor(seats: readonly Seat[], candidatesOf: CandidatesOf) {
    this.seats = seats
    this.candidatesOf = candidatesOf
    const unfilled = seats.findIndex((_, seat) => !fill(this.room, seat, this.seatOf, new Set()))
    this.empty = seats[unfilled] ?? null
  }

  /** Who was found, sorted by nothing. */
  get persons(): Iterable<Id> {
    return this.seatOf.keys()
  }

  /** The seat that stays empty when `person` is taken out; all were filled before. */
  emptyWithout(person: Id): Seat | null {
    const seat = this.seatOf.get(person)
    if (seat === undefined || this.hasSpare((this.seats[seat] as Seat).group)) return null
    const others = new Map(this.seatOf)
    others.delete(person)
    return fill(this.room, seat, others, new Set([person])) ? null : (this.seats[seat] as Seat)
  }

  private get room(): Room {
    return { seats: this.seats, candidatesOf: this.candidatesOf }
  }

  private hasSpare(group: Id): boolean {
    let spare = this.spareIn.get(group)
    if (spare === undefined) {
      spare = this.candidatesOf(group).some((person) => !this.seatOf.has(person))
      this.spareIn.set(group, spare)
    }
    return spare
  }
}

interface Room {
  readonly seats: readonly Seat[]
  readonly candidatesOf: CandidatesOf
}

/** Augments by one seat: somebody free, else somebody who can move to another seat. */
function fill(room: Room, seat: number, held: Map<Id, number>, tried: Set<Id>): boolean {
  const candidates = room.candidatesOf((room.seats[seat] as Seat).group)
  const free = candidates.find((person) => !held.has(person) && !tried.has(person))
  if (free !== undefined) {
    held.set(free, seat)
    return true
  }
  for (const person of candidates) {
    if (tried.has(person)) continue
    tried.add(person)
    if (fill(room, held.get(person) as number, held, tried)) {
      held.set(person, seat)
      return true
    }
  }
  return false
}
