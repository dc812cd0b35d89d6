/**
 * The approver quorum: seats of every rule, and the floor of genesis beside them, which nobody can
 * edit. Callers hand in the persons whose approvals count; authors, sponsors and agents are not
 * among them.
 */
import { durationMs } from '../forms/duration.js'
import { globCovers, globTakes, isSystemPath, namesOf, parsedGlobs } from '../forms/path.js'
import { isMember, sortedIds, type Governed } from '../governed.js'
import type { EffectiveRule, Genesis, Line, PersonKind, Rule } from '../documents/types.js'
import type { Id, Ms, Path, Tier } from '../types.js'
import type { ChangeScope } from './effective.js'

export type Floor = Genesis['floor']

/** An emergency takes two humans, the author among them. */
const emergencyFloor = 1
/** On low-risk paths one human beside a human author; never none. */
const lowRiskFloor = 1

/** Approvals of different humans beside the author that a change takes, whatever its rules say. */
export function floorOf(floor: Floor, change: ChangeScope, authorKind: PersonKind): number {
  if (change.kind === 'emergency') return emergencyFloor
  if (change.paths.some(isSystemPath)) return floor.sys
  if (authorKind !== 'human') return floor.config
  const lowRisk = parsedGlobs(floor.lowRisk)
  const isLowRisk = change.paths.every((path) => {
    const names = namesOf(path)
    return lowRisk.some((glob) => globTakes(glob, names))
  })
  return isLowRisk ? lowRiskFloor : floor.config
}

/** The highest floor of any path that the rule opens: as many seats it must have itself. */
export function floorOfRule(floor: Floor, rule: Rule): number {
  if (rule.kind === 'emergency') return emergencyFloor
  const sponsored = rule.propose?.agents === 'sponsored'
  return Math.max(
    ...parsedGlobs(rule.paths).map((glob) => {
      const [first] = glob
      if (first?.kind === 'literal' && first.text === 'sys') return floor.sys
      const opensSystem = first?.kind !== 'literal'
      const isLowRisk = parsedGlobs(floor.lowRisk).some((low) => globCovers(low, glob))
      const ordinary = isLowRisk && !sponsored ? lowRiskFloor : floor.config
      return opensSystem ? Math.max(floor.sys, ordinary) : ordinary
    }),
  )
}

export interface Quorum {
  /** Every seat filled and the floor reached. */
  readonly reached: boolean
  readonly seats: readonly FilledSeat[]
  /** The floor counts different humans who hold the group of at least one seat. */
  readonly floor: { readonly need: number; readonly have: number; readonly by: readonly Id[] }
}

interface QuorumInput {
  readonly rules: readonly EffectiveRule[]
  readonly tier: Tier
  readonly governed: Pick<Governed, 'group'>
  /** Humans whose approvals count, in any order. */
  readonly approvers: Iterable<Id>
  /** {@link floorOf} of this change. */
  readonly floorNeed: number
}

export function evaluateQuorum(input: QuorumInput): Quorum {
  const { rules, tier, governed, floorNeed } = input
  const persons = sortedIds(new Set(input.approvers))
  const seats = matchRules(rules, tier, persons, (person, group) =>
    isMember(governed, group, person),
  )
  const groups = seatGroups(rules, tier)
  const by = persons.filter((person) => groups.some((group) => isMember(governed, group, person)))
  return {
    reached: allFilled(seats) && by.length >= floorNeed,
    seats,
    floor: { need: floorNeed, have: by.length, by },
  }
}

/** Groups of at least one seat; who holds none of them has nothing to approve (NOT_IN_GROUP). */
export function seatGroups(rules: readonly EffectiveRule[], tier: Tier): readonly Id[] {
  const groups = new Set<Id>()
  for (const { rule } of rules) {
    for (const { count, group } of linesAt(rule, tier)) if (count > 0) groups.add(group)
  }
  return sortedIds(groups)
}

/** Any filled veto line of any rule ends the revision. `rejecters`: persons whose reject counts. */
export function isVetoed(
  rules: readonly EffectiveRule[],
  governed: Pick<Governed, 'group'>,
  rejecters: Iterable<Id>,
): boolean {
  const persons = [...new Set(rejecters)]
  return rules.some(({ rule }) =>
    (rule.veto ?? []).some(
      ({ count, group }) =>
        persons.filter((person) => isMember(governed, group, person)).length >= count,
    ),
  )
}

interface FilledSeat extends Seat {
  readonly filledBy?: Id
}

type Holds = (person: Id, group: Id) => boolean

/**
 * Matching of seats to persons: a rule passes if its seats can be filled by different persons. Filling greedily is
 * wrong: with seats {platform, security}, Ana in both groups and Ben in platform only, Ana put on platform first
 * gives a false "no". So seats are filled along augmenting paths (H. W. Kuhn 1955; the bipartite case without
 * weights).
 *
 * Whether all seats can be filled depends on no order. Which matching is found does, and it is recorded: seats in
 * rule order and line order, persons by code units. One person fills at most one seat. `persons` sorted by code
 * units.
 */
export function matchSeats(
  seats: readonly Seat[],
  persons: readonly Id[],
  holds: Holds,
): readonly FilledSeat[] {
  const seatOf = new Map<Id, number>()
  for (let seat = 0; seat < seats.length; seat++) augment(seat, new Set())
  const personOf = new Map([...seatOf].map(([person, seat]) => [seat, person]))
  return seats.map((seat, i) => {
    const filledBy = personOf.get(i)
    return filledBy === undefined ? seat : { ...seat, filledBy }
  })

  /** Finds somebody for the seat, moving others to other seats where that makes room. */
  function augment(seat: number, tried: Set<Id>): boolean {
    const group = (seats[seat] as Seat).group
    for (const person of persons) {
      if (tried.has(person) || !holds(person, group)) continue
      tried.add(person)
      const current = seatOf.get(person)
      if (current === undefined || augment(current, tried)) {
        seatOf.set(person, seat)
        return true
      }
    }
    return false
  }
}

/**
 * All seats of all rules, each rule matched by itself; together, each person once, when one of the
 * rules says `distinct: global`.
 */
export function matchRules(
  rules: readonly EffectiveRule[],
  tier: Tier,
  persons: readonly Id[],
  holds: Holds,
): readonly FilledSeat[] {
  const seats = rules.map((rule) => seatsOf(rule, tier))
  return isGlobal(rules)
    ? matchSeats(seats.flat(), persons, holds)
    : seats.flatMap((own) => matchSeats(own, persons, holds))
}

export function isGlobal(rules: readonly EffectiveRule[]): boolean {
  return rules.some(({ rule }) => rule.distinct === 'global')
}

export function allFilled(seats: readonly FilledSeat[]): boolean {
  return seats.every((seat) => seat.filledBy !== undefined)
}

/** Seats: what a rule asks for at a tier. A line with count c makes c seats of its group. */
export interface Seat {
  readonly policy: Id
  readonly rule: Id
  /** Place of the line among {@link linesAt}. */
  readonly line: number
  readonly group: Id
}

const tiersUpTo: Readonly<Record<Tier, readonly ('medium' | 'high')[]>> = {
  low: [],
  medium: ['medium'],
  high: ['medium', 'high'],
}

/**
 * For each group the largest count among `need` and the `risk` lines of all tiers up to `tier`.
 * Lines of `need` first and as written, then groups that only a tier names.
 */
export function linesAt(rule: Rule, tier: Tier): readonly Line[] {
  const known = linesByTier.get(rule)
  const lines = known?.[tier] ?? mergeLines(rule, tier)
  if (known === undefined) linesByTier.set(rule, { [tier]: lines })
  else known[tier] = lines
  return lines
}

/** Rules of decoded documents never change, and each judgement asks for their lines. */
const linesByTier = new WeakMap<Rule, Partial<Record<Tier, readonly Line[]>>>()

function mergeLines(rule: Rule, tier: Tier): readonly Line[] {
  const counts = new Map<Id, number>()
  const lists = [rule.need ?? [], ...tiersUpTo[tier].map((name) => rule.risk?.[name]?.need ?? [])]
  for (const { group, count } of lists.flat()) {
    counts.set(group, Math.max(counts.get(group) ?? 0, count))
  }
  return [...counts].map(([group, count]) => ({ count, group }))
}

export function seatsOf(effective: EffectiveRule, tier: Tier): readonly Seat[] {
  return seatsOfLines(effective, linesAt(effective.rule, tier))
}

export function seatsOfLines(
  { policy, rule }: EffectiveRule,
  lines: readonly Line[],
): readonly Seat[] {
  return lines.flatMap(({ count, group }, line) =>
    Array.from({ length: count }, () => ({ policy, rule: rule.id, line, group })),
  )
}

/**
 * What people still have to say to an active emergency: its rules with the lines of `ratify` as what they need,
 * each matched by itself. The floor of an ordinary change has to be reached, too: what two hurried people did is
 * either approved as everything else, or undone.
 */
export function ratifyingRules(rules: readonly EffectiveRule[]): readonly EffectiveRule[] {
  return rules.flatMap(({ policy, rule: { id, paths, ratify, keys } }) =>
    ratify === undefined
      ? []
      : [{ policy, rule: { id, paths, need: ratify.need, ...(keys && { keys }) } }],
  )
}

/** The shortest one counts. */
export function ratifyWithinMs(rules: readonly EffectiveRule[]): Ms {
  return Math.min(
    ...rules.flatMap(({ rule: { ratify } }) =>
      ratify === undefined ? [] : [durationMs(ratify.within)],
    ),
  )
}

/** Different humans beside the author; an emergency always has a human one. */
export function ratifyFloorOf(floor: Floor, paths: readonly Path[]): number {
  return floorOf(floor, { kind: 'config', paths }, 'human')
}

/** As many seats the rule must have in `ratify`. No emergency writes below `/sys/`, whatever its globs say. */
export function ratifyFloorOfRule(floor: Floor, { id, paths }: Rule): number {
  return floorOfRule({ ...floor, sys: 0 }, { id, paths })
}
