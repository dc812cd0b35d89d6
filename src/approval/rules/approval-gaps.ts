/**
 * What a change of people, keys or policies does to the approvals of later changes, and for how long. No
 * state that nobody could ever get out of is entered (satisfiable.ts); but with a cool-off for new keys a
 * rule can be out of reach for a while, since an approval counts only in changes that were opened after
 * its key came of age. Nothing is decided by it: people are told before they sign.
 */
import {
  isActiveHuman,
  isDeviceBound,
  isMember,
  membersOf,
  possibleAuthors,
  sortedIds,
  type Governed,
} from '../governed.js'
import type { EffectiveRule, Line, PersonKey, Rule } from '../documents/types.js'
import type { Glob, Hex32, Id, Ms } from '../types.js'
import { asksForDeviceBound } from './approvals.js'
import { Filling, mayBindTogether } from './inspection.js'
import { isGlobal, linesAt, seatsOf } from './quorum.js'

interface GapInput {
  readonly before: Governed
  /** {@link overlay} of the change. */
  readonly after: Governed
  /** Log time; undefined for a key that is new with the change, or not stamped yet. */
  readonly registeredAt: (keyId: Hex32) => Ms | undefined
  readonly coolOffMs: Ms
  /** When the change is looked at; it takes effect at the earliest now. */
  readonly now: Ms
}

export interface WaitingApprover {
  readonly person: Id
  /** Absent: a cool-off after the change took effect. */
  readonly countsFrom?: Ms
}

export interface ApprovalGap {
  readonly policy: Id
  readonly rule: Id
  readonly paths: readonly Glob[]
  readonly need: readonly Line[]
  /**
   * `blocked`: for a while changes cannot be approved. `tight`: from then on they can, but only while none of
   * the approvers is away.
   */
  readonly kind: 'blocked' | 'tight'
  /** Whose changes; `everybody` when it does not matter who proposes. */
  readonly authors: readonly Id[] | 'everybody'
  /** Whose changes can be approved all the same. */
  readonly free: readonly Id[]
  /** Who can approve meanwhile. */
  readonly approvers: readonly Id[]
  readonly waiting: readonly WaitingApprover[]
  /** The end of it. Absent: a cool-off after the change took effect; of `tight`: none. */
  readonly until?: Ms
}

/** Those of `after` that `before` did not have, by policy and rule as written. */
export function findApprovalGaps(input: GapInput): readonly ApprovalGap[] {
  const before = momentsByRule(input.before, input)
  const after = momentsByRule(input.after, input)
  // Whether somebody comes of age changes nothing at any other moment.
  const steps = [...new Set([0, ...before.waits, ...after.waits])].sort((a, b) => a - b)
  return rulesOf(input.after).flatMap((effective) => {
    const old = input.before
      .policy(effective.policy)
      ?.rules.find(({ id }) => id === effective.rule.id)
    const was = old && { policy: effective.policy, rule: old }
    const [now, then] = [before.of(old ?? effective.rule), after.of(effective.rule)]
    return (
      blockedFor(effective, was, { now, then, steps, input }) ??
      tightFor(effective, was, { now, then }) ??
      []
    )
  })
}

/** People of one state, and for how long the approvals of each do not count yet. */
interface Moments {
  readonly governed: Governed
  readonly rules: readonly EffectiveRule[]
  readonly waits: ReadonlyMap<Id, Ms>
  readonly newcomers: ReadonlySet<Id>
  readonly authors: ReadonlySet<Id>
  readonly sponsors: ReadonlySet<Id>
}

interface Both {
  readonly now: Moments
  readonly then: Moments
}

/** Where a rule may bind together with one that asks for device-bound keys, only those keys are looked at. */
function momentsByRule(governed: Governed, input: GapInput) {
  const keys = [...governed.keys()]
  const any = momentsOf(governed, keys, input)
  const asking = any.rules.filter(asksForDeviceBound)
  const bound = asking.length === 0 ? any : momentsOf(governed, keys.filter(isDeviceBound), input)
  return {
    waits: [...any.waits.values(), ...bound.waits.values()],
    of: (rule: Rule) => (asking.some((one) => mayBindTogether(one.rule, rule)) ? bound : any),
  }
}

function momentsOf(
  governed: Governed,
  keys: readonly PersonKey[],
  { registeredAt, coolOffMs, now }: GapInput,
): Moments {
  const waits = new Map<Id, Ms>()
  const newcomers = new Set<Id>()
  for (const { keyId, person, status, uses } of keys) {
    if (status !== 'active' || !uses.includes('approve')) continue
    if (!isActiveHuman(governed.person(person))) continue
    const since = registeredAt(keyId)
    const wait = since === undefined ? coolOffMs : Math.max(0, since + coolOffMs - now)
    const known = waits.get(person)
    if (known !== undefined && known <= wait) continue
    waits.set(person, wait)
    if (since === undefined) newcomers.add(person)
    else newcomers.delete(person)
  }
  const sponsors = new Set<Id>()
  for (const { kind, status, sponsor } of governed.people()) {
    if (kind === 'agent' && status === 'active' && sponsor !== undefined) sponsors.add(sponsor)
  }
  const authors = possibleAuthors(governed)
  return { governed, rules: rulesOf(governed), waits, newcomers, authors, sponsors }
}

function rulesOf(governed: Governed): readonly EffectiveRule[] {
  const policies = [...governed.policies()]
  const names = sortedIds(policies.map(({ name }) => name))
  return names.flatMap((name) =>
    (governed.policy(name)?.rules ?? []).map((rule) => ({ policy: name, rule })),
  )
}

function blockedFor(
  effective: EffectiveRule,
  was: EffectiveRule | undefined,
  { now, then, steps, input }: Both & { readonly steps: readonly Ms[]; readonly input: GapInput },
): ApprovalGap | undefined {
  const atOnce = stuckAuthors(then, effective, 0)
  // Waiting times only shrink: what can be approved now can be approved later.
  if (atOnce.length === 0) return undefined
  const lastWorse = steps.findLastIndex((wait) => {
    const before = new Set(was === undefined ? [] : stuckAuthors(now, was, wait))
    return stuckAuthors(then, effective, wait).some((author) => !before.has(author))
  })
  const end = steps[lastWorse + 1]
  // Without an end the change is refused anyway.
  if (lastWorse < 0 || end === undefined) return undefined
  const free = authorsOf(then, effective.rule).filter((author) => !atOnce.includes(author))
  const isCounted = [...then.newcomers].some((person) => then.waits.get(person) === end)
  const waiting = approversOf(then, effective.rule, Infinity).filter(
    (person) => (then.waits.get(person) ?? 0) > 0,
  )
  return {
    ...aboutRule(effective),
    kind: 'blocked',
    authors: free.length === 0 ? 'everybody' : atOnce,
    free,
    approvers: approversOf(then, effective.rule, 0),
    waiting: waiting.map((person) =>
      then.newcomers.has(person)
        ? { person }
        : { person, countsFrom: input.now + (then.waits.get(person) ?? 0) },
    ),
    ...(!isCounted && { until: input.now + end }),
  }
}

/** Once all keys count: everybody who is left has to approve each change. */
function tightFor(
  effective: EffectiveRule,
  was: EffectiveRule | undefined,
  { now, then }: Both,
): ApprovalGap | undefined {
  if (was === undefined || spareOf(then, effective.rule) !== 0) return undefined
  if (spareOf(now, was.rule) <= 0) return undefined
  const approvers = approversOf(then, effective.rule, Infinity)
  const kind = 'tight' as const
  return { ...aboutRule(effective), kind, authors: 'everybody', free: [], approvers, waiting: [] }
}

function aboutRule({
  policy,
  rule,
}: EffectiveRule): Pick<ApprovalGap, 'policy' | 'rule' | 'paths' | 'need'> {
  return { policy, rule: rule.id, paths: rule.paths, need: linesAt(rule, 'high') }
}

/** Stands for a change whose author could fill no seat. No id is empty. */
const nobody: Id = ''

/** Whose changes cannot be approved once this time has gone by, sorted; with `nobody` when no change can. */
function stuckAuthors(moments: Moments, effective: EffectiveRule, wait: Ms): readonly Id[] {
  const together = boundWith(moments, effective)
  const seats = together.flatMap((one) => seatsOf(one, 'high'))
  if (seats.length === 0) return []
  const filling = new Filling(seats, (group) => ableIn(moments, group, wait))
  const authors = authorsOf(moments, effective.rule)
  if (filling.empty !== null) return [nobody, ...authors]
  return authors.filter((author) => filling.emptyWithout(author) !== null)
}

/** With `distinct: global` nobody fills two seats of all the rules that bind a change. */
function boundWith({ rules }: Moments, effective: EffectiveRule): readonly EffectiveRule[] {
  if (!isGlobal([effective])) return [effective]
  return rules.filter(({ rule }) => mayBindTogether(rule, effective.rule))
}

function ableIn({ governed, waits }: Moments, group: Id, wait: Ms): readonly Id[] {
  return sortedIds(
    [...membersOf(governed, group)].filter((person) => {
      const own = waits.get(person)
      return own !== undefined && own <= wait
    }),
  )
}

function authorsOf({ governed, authors, sponsors }: Moments, rule: Rule): readonly Id[] {
  const groups = rule.propose?.groups ?? linesAt(rule, 'high').map(({ group }) => group)
  const isSponsored = rule.propose?.agents === 'sponsored'
  const able = [...authors, ...(isSponsored ? sponsors : [])].filter((person) =>
    groups.some((group) => isMember(governed, group, person)),
  )
  return sortedIds(new Set(able))
}

function approversOf(moments: Moments, rule: Rule, wait: Ms): readonly Id[] {
  const groups = linesAt(rule, 'high').flatMap(({ group }) => ableIn(moments, group, wait))
  return sortedIds(new Set(groups))
}

/** How many may be away while somebody who could approve proposes; of the scarcest line. */
function spareOf(moments: Moments, rule: Rule): number {
  const spare = linesAt(rule, 'high').map(
    ({ count, group }) => ableIn(moments, group, Infinity).length - count - 1,
  )
  return Math.min(...spare)
}
