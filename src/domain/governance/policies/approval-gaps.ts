/**
 * Warns signers if a change of people, keys or policies would make later changes hard to approve. satisfiable.ts
 * refuses permanent deadlocks. But a rule can be unsatisfiable for a while, because a new key counts only in changes
 * opened after its cool-off. The result is advisory.
 */
import {
  isActiveHuman,
  isDeviceBound,
  isMember,
  membersOf,
  possibleAuthors,
  sortedIds,
  type Governed,
} from '../../../core/approval/governed.js'
import type {
  EffectiveRule,
  Line,
  PersonKey,
  Rule,
} from '../../../core/approval/documents/types.js'
import { deploymentsPrefix } from '../../../core/approval/deployment-path.js'
import { globsOverlap, parseGlob } from '../../../core/approval/forms/path.js'
import type { Glob, Hex32, Id, Ms } from '../../../core/approval/types.js'
import { asksForDeviceBound } from '../../../core/approval/rules/approvals.js'
import { TrialMatching, mayBindTogether } from '../../../core/approval/rules/inspection.js'
import { isGlobal, linesAt, listRequiredApprovals } from '../../../core/approval/rules/quorum.js'
import { minOf } from '../../../base/lists.js'

interface GapInput {
  readonly before: Governed
  /** The state after the change (see {@link overlay}). */
  readonly after: Governed
  /** Returns a log time, or undefined for a key that the change adds or that has no registration time yet. */
  readonly registeredAt: (keyId: Hex32) => Ms | undefined
  readonly coolOffMs: Ms
  /** The time of this check, which is the earliest time at which the change can take effect. */
  readonly now: Ms
}

export interface WaitingApprover {
  readonly person: Id
  /** If absent, the key counts one cool-off after the change takes effect. */
  readonly countsFrom?: Ms
}

export interface ApprovalGap {
  readonly policy: Id
  readonly rule: Id
  readonly paths: readonly Glob[]
  readonly need: readonly Line[]
  /**
   * `blocked`: changes cannot be approved for a while. `tight`: they can, but only if every approver is available.
   * `pipelines-tight` says that of a job which an approver starts, and `pipelines-short` that it has too few approvers.
   */
  readonly kind: 'blocked' | 'tight' | 'pipelines-tight' | 'pipelines-short'
  /** The authors whose changes are affected, or `everybody`. */
  readonly authors: readonly Id[] | 'everybody'
  /** The authors whose changes can still be approved. */
  readonly free: readonly Id[]
  /** The people who can approve in the meantime. */
  readonly approvers: readonly Id[]
  readonly waiting: readonly WaitingApprover[]
  /** When a `blocked` gap ends. If absent, it ends one cool-off after the change takes effect. */
  readonly until?: Ms
}

/** Returns the gaps that the change introduces, ordered by policy name and then as the rules are written. */
export function findApprovalGaps(input: GapInput): readonly ApprovalGap[] {
  const before = momentsByRule(input.before, input)
  const after = momentsByRule(input.after, input)
  // The result can change only when a key's cool-off ends.
  const steps = [...new Set([0, ...before.waits, ...after.waits])].sort((a, b) => a - b)
  return rulesOf(input.after).flatMap((effective) => {
    const old = input.before
      .policy(effective.policy)
      ?.rules.find(({ id }) => id === effective.rule.id)
    const was = old && { policy: effective.policy, rule: old }
    const now = before.of(old ?? effective.rule)
    const then = after.of(effective.rule)
    return [
      blockedFor(effective, was, { now, then, steps, input }) ??
        tightFor(effective, was, { now, then }),
      pipelinesFor(effective, was, { now, then }),
    ].filter((gap) => gap !== undefined)
  })
}

/** The people of one state, and how long each must wait until their approvals count. */
interface ApproverTimeline {
  readonly governed: Governed
  readonly rules: readonly EffectiveRule[]
  readonly waits: ReadonlyMap<Id, Ms>
  readonly newcomers: ReadonlySet<Id>
  readonly authors: ReadonlySet<Id>
  readonly sponsors: ReadonlySet<Id>
}

interface TimelinePair {
  readonly now: ApproverTimeline
  readonly then: ApproverTimeline
}

/** Only device-bound keys count for a rule that overlaps one that requires them. */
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
): ApproverTimeline {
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
  {
    now,
    then,
    steps,
    input,
  }: TimelinePair & { readonly steps: readonly Ms[]; readonly input: GapInput },
): ApprovalGap | undefined {
  const atOnce = stuckAuthors(then, effective, 0)
  // Waiting times only shrink, so what can be approved now can be approved later.
  if (atOnce.length === 0) return undefined
  const lastWorse = steps.findLastIndex((wait) => {
    const before = new Set(was === undefined ? [] : stuckAuthors(now, was, wait))
    return stuckAuthors(then, effective, wait).some((author) => !before.has(author))
  })
  const end = steps[lastWorse + 1]
  // A gap that never ends is not reported here, because satisfiable.ts refuses the change.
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

/** Finds a rule that, after all cool-offs, needs every remaining approver for each change. */
function tightFor(
  effective: EffectiveRule,
  was: EffectiveRule | undefined,
  { now, then }: TimelinePair,
): ApprovalGap | undefined {
  if (was === undefined || spareOf(then, effective.rule) !== 0) return undefined
  if (spareOf(now, was.rule) <= 0) return undefined
  const approvers = approversOf(then, effective.rule, Infinity)
  const kind = 'tight' as const
  return { ...aboutRule(effective), kind, authors: 'everybody', free: [], approvers, waiting: [] }
}

/** Finds a rule for deployments that is left with no spare approver, or too few, beside a sponsor and a job's starter. */
function pipelinesFor(
  effective: EffectiveRule,
  was: EffectiveRule | undefined,
  { now, then }: TimelinePair,
): ApprovalGap | undefined {
  const spare = pipelineSpareOf(then, effective.rule)
  const before = was === undefined ? Infinity : pipelineSpareOf(now, was.rule)
  if (spare > 0 || before === Infinity || before <= spare) return undefined
  const approvers = approversOf(then, effective.rule, Infinity)
  const kind = spare < 0 ? 'pipelines-short' : 'pipelines-tight'
  return { ...aboutRule(effective), kind, authors: 'everybody', free: [], approvers, waiting: [] }
}

/** As {@link spareOf}, for the pipeline that is worst off. Returns Infinity if none deploys under the rule. */
function pipelineSpareOf(moments: ApproverTimeline, rule: Rule): number {
  const { governed } = moments
  if (rule.propose?.agents !== 'sponsored') return Infinity
  const deployed = rule.paths.filter((glob) => overlap(glob, `${deploymentsPrefix}**`))
  const spare = [...governed.people()].flatMap(({ kind, status, sponsor, scope = [] }) => {
    if (kind !== 'agent' || status !== 'active' || sponsor === undefined) return []
    if (!scope.some((glob) => deployed.some((other) => overlap(glob, other)))) return []
    return linesAt(rule, 'high').map(({ count, group }) => {
      const able = ableIn(moments, group, Infinity)
      // A sponsor who leaves is usually followed by one of the approvers.
      const isApprover = able.includes(sponsor) || !isActiveHuman(governed.person(sponsor))
      return count === 0 ? Infinity : able.length - count - (isApprover ? 2 : 1)
    })
  })
  return minOf([Infinity, ...spare])
}

const overlap = (one: Glob, other: Glob): boolean =>
  globsOverlap(parseGlob(one) ?? [], parseGlob(other) ?? [])

function aboutRule({
  policy,
  rule,
}: EffectiveRule): Pick<ApprovalGap, 'policy' | 'rule' | 'paths' | 'need'> {
  return { policy, rule: rule.id, paths: rule.paths, need: linesAt(rule, 'high') }
}

/** A placeholder for an author who is not an approver. Real ids are never empty. */
const nobody: Id = ''

/** Returns the sorted authors whose changes cannot be approved after `wait`. Includes `nobody` if no change can. */
function stuckAuthors(
  moments: ApproverTimeline,
  effective: EffectiveRule,
  wait: Ms,
): readonly Id[] {
  const together = boundWith(moments, effective)
  const requiredApprovals = together.flatMap((one) => listRequiredApprovals(one, 'high'))
  if (requiredApprovals.length === 0) return []
  const filling = new TrialMatching(requiredApprovals, (group) => ableIn(moments, group, wait))
  const authors = authorsOf(moments, effective.rule)
  if (filling.empty !== null) return [nobody, ...authors]
  return authors.filter((author) => filling.emptyWithout(author) !== null)
}

/** With `distinct: global`, a person counts only once across all rules of a change. */
function boundWith(
  { rules }: ApproverTimeline,
  effective: EffectiveRule,
): readonly EffectiveRule[] {
  if (!isGlobal([effective])) return [effective]
  return rules.filter(({ rule }) => mayBindTogether(rule, effective.rule))
}

function ableIn({ governed, waits }: ApproverTimeline, group: Id, wait: Ms): readonly Id[] {
  return sortedIds(
    [...membersOf(governed, group)].filter((person) => {
      const own = waits.get(person)
      return own !== undefined && own <= wait
    }),
  )
}

function authorsOf({ governed, authors, sponsors }: ApproverTimeline, rule: Rule): readonly Id[] {
  const groups = rule.propose?.groups ?? linesAt(rule, 'high').map(({ group }) => group)
  const isSponsored = rule.propose?.agents === 'sponsored'
  const able = [...authors, ...(isSponsored ? sponsors : [])].filter((person) =>
    groups.some((group) => isMember(governed, group, person)),
  )
  return sortedIds(new Set(able))
}

function approversOf(moments: ApproverTimeline, rule: Rule, wait: Ms): readonly Id[] {
  const groups = linesAt(rule, 'high').flatMap(({ group }) => ableIn(moments, group, wait))
  return sortedIds(new Set(groups))
}

/** Returns how many approvers may be absent from the group with the fewest to spare, if one member is the author. */
function spareOf(moments: ApproverTimeline, rule: Rule): number {
  const spare = linesAt(rule, 'high').map(
    ({ count, group }) => ableIn(moments, group, Infinity).length - count - 1,
  )
  return minOf(spare)
}
