/**
 * Refuses any state in which changes could no longer be approved. This checks genesis, and the state after a change of
 * people or policies.
 *
 * Active humans with an approve key must be able to satisfy every rule at every tier, even without any one possible
 * author or sponsor. For each kind of path under `/sys/`, a person must be able to propose, with feasible deadlines and
 * windows.
 *
 * One proposal makes every node run this check, so the limits on rules and globs bound its cost.
 */
import { refusal, type Refusal } from '../../../base/errors.js'
import { approvalText, ruleText, formText } from '../../../base/refusals/approval-texts.js'
import { hasFeature, predates } from '../bodies/features.js'
import { durationMs } from '../forms/duration.js'
import { globMatches, parseGlob } from '../forms/path.js'
import { isMember, sortedIds, type Governed } from '../governed.js'
import { limits } from '../limits.js'
import { reportersGroup } from '../service-scope.js'
import { couriersGroup } from '../documents/federation.js'
import type { EffectiveRule, Rule } from '../documents/types.js'
import type { Id, Path, Tier } from '../types.js'
import { asksForDeviceBound } from './approvals.js'
import { checkSigners } from './checks.js'
import { ruleByOrigin, ruleKindOf, ruleMatches } from './effective.js'
import {
  candidateApprovers,
  TrialMatching,
  beginInspection,
  memberKinds,
  mayBindSystem,
  mayBindTogether,
  refuse,
  withDeviceBoundKeys,
  type AfterWhat,
  type Inspection,
} from './inspection.js'
import {
  approvalsMinOfRule,
  isGlobal,
  linesAt,
  ratifiersMinOfRule,
  listRequiredApprovals,
  approvalsOfLines,
  type ApprovalMinimum,
  type RequiredApproval,
} from './quorum.js'
import { asksForStages } from './required-plan.js'
import { nextOpening } from './windows.js'

const tiers: readonly Tier[] = ['low', 'medium', 'high']

/** Fails with POLICY_BELOW_FLOOR, or with the code for `what`, naming the rule and the missing approval. */
export function checkRulesSatisfiable(
  after: Governed,
  minimum: ApprovalMinimum,
  what: AfterWhat,
  featureLevel: number,
): Refusal | null {
  const inspection = beginInspection(after, minimum, what, featureLevel)
  const size = checkSize(inspection.rules)
  if (size !== null) return size
  for (const rule of inspection.rules) {
    const fault =
      checkGroups(inspection, rule) ??
      checkApprovalCount(inspection, rule) ??
      checkRatifyCount(inspection, rule) ??
      checkRollbackLines(inspection, rule) ??
      checkSigners(inspection, rule) ??
      checkSatisfiable(inspection, rule) ??
      checkOrigins(inspection, rule)
    if (fault !== null) return fault
  }
  return checkDeviceBound(inspection) ?? checkSystemPaths(inspection) ?? checkStaging(inspection)
}

/** Stages need a rollback. Comparing every two globs would cost too much here, so `policy check` does that. */
function checkStaging(inspection: Inspection): Refusal | null {
  const isGranted = inspection.rules.some(
    ({ rule }) => ruleKindOf(rule) === 'ordinary' && rule.rollback?.plan === 'inverse',
  )
  const stuck = inspection.rules.find(
    ({ rule }) => asksForStages(rule) && (!isGranted || rule.rollback?.plan === 'none'),
  )
  if (stuck === undefined) return null
  const why = 'requires stages, which need a rollback. Give it rollback: {plan: inverse, by: [...]}'
  return refuse(inspection, stuck, why, { field: 'rollback' })
}

/** If one rule requires device-bound keys, each overlapping rule must be satisfiable by people who have one. */
function checkDeviceBound(inspection: Inspection): Refusal | null {
  const asking = inspection.rules.filter(asksForDeviceBound)
  if (asking.length === 0) return null
  const narrowed = withDeviceBoundKeys(inspection)
  for (const effective of inspection.rules) {
    const cause = asking.find(({ rule }) => mayBindTogether(rule, effective.rule))
    if (cause === undefined) continue
    const fault = checkSatisfiable(narrowed, effective) ?? checkOrigins(narrowed, effective)
    if (fault === null) continue
    const { group = '', without } = fault.details as Readonly<Partial<Record<string, Id>>>
    const when = without === undefined ? '' : ` when ${without} proposes`
    const message = `Rule ${cause.policy}/${cause.rule.id} needs device-bound keys. Too few people in ${group} have one to satisfy rule ${effective.policy}/${effective.rule.id}${when}.`
    return refusal(fault.code, message, { ...fault.details, keys: 'device-bound' })
  }
  return null
}

/** Bounds the cost of one log entry, and ensures that a change under `/sys/` never exceeds a limit. */
function checkSize(rules: readonly EffectiveRule[]): Refusal | null {
  const system = rules.filter(({ rule }) => mayBindSystem(rule))
  const bounds = [
    ['rules', rules.length, limits.rulesInClusterMax],
    ['globs', countGlobs(rules), limits.globsInClusterMax],
    [
      'globs in rules with `distinct: global`',
      countGlobs(rules.filter((one) => isGlobal([one]))),
      limits.globalGlobsMax,
    ],
    [
      'globs in rules with `keys: device-bound`',
      countGlobs(rules.filter(asksForDeviceBound)),
      limits.deviceBoundGlobsMax,
    ],
    ['rules that may bind a change under /sys/', system.length, limits.rulesPerChangeMax],
    ['globs in rules that may bind a change under /sys/', countGlobs(system), limits.sysGlobsMax],
  ] as const
  for (const [what, count, most] of bounds) {
    if (count <= most) continue
    return refusal('TOO_LARGE', `a cluster has at most ${most} ${what}, not ${count}`, {
      count,
      most,
    })
  }
  return null
}

function countGlobs(rules: readonly EffectiveRule[]): number {
  return rules.reduce((sum, { rule }) => sum + rule.paths.length, 0)
}

function checkGroups(inspection: Inspection, effective: EffectiveRule): Refusal | null {
  const unknown = namedGroups(effective.rule, inspection.featureLevel).find(
    (name) => inspection.after.group(name) === undefined,
  )
  if (unknown === undefined) return null
  return refuse(inspection, effective, formText.unknownGroup({ group: unknown }), {
    group: unknown,
  })
}

function namedGroups(rule: Rule, featureLevel: number): readonly Id[] {
  const by = rule.rollback?.plan === 'inverse' ? rule.rollback.by : []
  const lines = [
    ...linesAt(rule, 'high'),
    ...(rule.veto ?? []),
    ...by,
    ...(rule.ratify?.need ?? []),
  ]
  const { from = [], relays = [] } = rule.bake?.reports ?? {}
  const isImplied = (name: Id): boolean =>
    name === reportersGroup && hasFeature(featureLevel, 'impliedReporters')
  const reporters = [...from.filter((name) => !isImplied(name)), ...relays]
  // So the rules for a courier can be approved together with the change that adds it.
  const mayBeMissing = (name: Id): boolean =>
    name === couriersGroup && hasFeature(featureLevel, 'wholeImports')
  const proposers = (rule.propose?.groups ?? []).filter((name) => !mayBeMissing(name))
  return [...proposers, ...lines.map((line) => line.group), ...reporters]
}

/** A rule with `propose` allows changes to its paths, so it must require at least their minimum number of approvals. */
function checkApprovalCount(inspection: Inspection, effective: EffectiveRule): Refusal | null {
  const { rule } = effective
  const most = countApprovals(rule, 'high')
  if (most > limits.approvalsPerRuleMax) {
    const why = ruleText.tooManyApprovals({ count: most, most: limits.approvalsPerRuleMax })
    return refuse({ ...inspection, code: 'TOO_LARGE' }, effective, why, { seats: most })
  }
  if (rule.propose === undefined) return null
  const total = countApprovals(rule, 'low')
  const need = approvalsMinOfRule(inspection.minimum, rule)
  if (total >= need) return null
  const why = ruleText.belowMinimum({ floor: need, count: total })
  return refuse({ ...inspection, code: 'POLICY_BELOW_FLOOR' }, effective, why, {
    seats: total,
    floor: need,
  })
}

/** The requirements for changes from another cluster must also be satisfiable and reach the minimum. */
function checkOrigins(inspection: Inspection, { policy, rule }: EffectiveRule): Refusal | null {
  for (const origin of rule.origins ?? []) {
    const other = { policy, rule: ruleByOrigin(rule, origin) }
    const fault =
      checkGroups(inspection, other) ??
      checkApprovalCount(inspection, other) ??
      checkSatisfiable(inspection, other)
    if (fault !== null) return fault
  }
  return null
}

/** If `ratify` required fewer approvals than the minimum, an emergency might never be ratified. */
function checkRatifyCount(inspection: Inspection, effective: EffectiveRule): Refusal | null {
  if (predates(inspection, 'emergencies')) return null
  const { ratify } = effective.rule
  if (ratify === undefined) return null
  const total = ratify.need.reduce((sum, line) => sum + line.count, 0)
  const need = ratifiersMinOfRule(inspection.minimum, effective.rule)
  if (total >= need) return null
  const why = ruleText.ratifyBelowMinimum({ count: total, floor: need })
  return refuse({ ...inspection, code: 'POLICY_BELOW_FLOOR' }, effective, why, {
    seats: total,
    floor: need,
  })
}

function countApprovals(rule: Rule, tier: Tier): number {
  return linesAt(rule, tier).reduce((sum, line) => sum + line.count, 0)
}

/**
 * Each line of `rollback.by` has only humans or only services, and a line of services needs at least two. One line must
 * be of humans, so that silent detectors cannot block a rollback.
 */
function checkRollbackLines(inspection: Inspection, effective: EffectiveRule): Refusal | null {
  const { rule } = effective
  if (rule.rollback?.plan !== 'inverse') return null
  let humans = 0
  for (const { count, group } of rule.rollback.by) {
    const kinds = memberKinds(inspection, group)
    if (kinds.size > 1 || kinds.has('agent')) {
      const why = `has ${group} in rollback.by, which must hold either humans or services`
      return refuse(inspection, effective, why, { group })
    }
    if (kinds.has('human')) humans++
    if (kinds.has('service') && count < 2) {
      const why = ruleText.oneServiceRollsBack({ group })
      return refuse(inspection, effective, why, { group })
    }
  }
  if (humans > 0) return null
  return refuse(inspection, effective, ruleText.noHumansRollBack, {})
}

/** Checks the required approvals at every tier, and those of `ratify`. */
function checkSatisfiable(inspection: Inspection, effective: EffectiveRule): Refusal | null {
  const together = rulesFilledWith(inspection, effective)
  const out = mayBeOut(inspection, effective)
  for (const tier of tiersToCheck(together)) {
    const requiredApprovals = together.flatMap((one) => listRequiredApprovals(one, tier))
    if (requiredApprovals.length > limits.approvalsTogetherMax) {
      const why = ruleText.tooManyTogether({
        count: requiredApprovals.length,
        most: limits.approvalsTogetherMax,
      })
      return refuse({ ...inspection, code: 'TOO_LARGE' }, effective, why, {
        seats: requiredApprovals.length,
      })
    }
    const fault = checkFillable(inspection, requiredApprovals, out, tier)
    if (fault !== null) return fault
  }
  const ratifying = predates(inspection, 'authorities') ? [effective] : together
  const ratify = ratifying.flatMap((one) => approvalsOfLines(one, one.rule.ratify?.need ?? []))
  return checkFillable(inspection, ratify, out, 'ratify')
}

/** Checks with all approvers, and then without each assigned person for whom `out` is true. */
function checkFillable(
  inspection: Inspection,
  requiredApprovals: readonly RequiredApproval[],
  out: (person: Id) => boolean,
  tier: Tier | 'ratify',
): Refusal | null {
  const filling = tryMatching(inspection, requiredApprovals)
  if (filling.empty !== null) return missingApproval(inspection, filling.empty, tier)
  for (const person of sortedIds(filling.persons)) {
    const required = out(person) ? filling.emptyWithout(person) : null
    if (required !== null) return missingApproval(inspection, required, tier, person)
  }
  return null
}

/** Caches matchings, because rules that are checked together produce the same list each time. */
function tryMatching(
  inspection: Inspection,
  requiredApprovals: readonly RequiredApproval[],
): TrialMatching {
  // With one more required approval than there are people, the matching already fails.
  const tried = requiredApprovals.slice(0, inspection.approvers.size + 1)
  const places = tried.map(({ policy, rule, group }) => `${policy}/${rule}/${group}`).join()
  let filling = inspection.found.fillings.get(places)
  if (filling === undefined) {
    filling = new TrialMatching(tried, (group) => candidateApprovers(inspection, group))
    inspection.found.fillings.set(places, filling)
  }
  return filling
}

/** A rule with `distinct: global` is checked together with every rule that overlaps it. */
function rulesFilledWith(
  inspection: Inspection,
  effective: EffectiveRule,
): readonly EffectiveRule[] {
  if (!isGlobal([effective])) return [effective]
  return inspection.rules.filter(({ rule }) => mayBindTogether(rule, effective.rule))
}

/** Only one tier needs checking if no rule depends on the risk. */
function tiersToCheck(rules: readonly EffectiveRule[]): readonly Tier[] {
  return rules.some(({ rule }) => rule.risk !== undefined) ? tiers : ['low']
}

/** Returns a test for possible authors and sponsors. Without `propose`, that is any member of the rule's groups. */
function mayBeOut(inspection: Inspection, { rule }: EffectiveRule): (person: Id) => boolean {
  const groups = rule.propose?.groups ?? linesAt(rule, 'high').map((line) => line.group)
  const agents = rule.propose?.agents === 'sponsored'
  return (person) =>
    (agents && inspection.sponsors.has(person)) ||
    groups.some((name) => isMember(inspection.after, name, person))
}

function missingApproval(
  inspection: Inspection,
  required: RequiredApproval,
  tier: Tier | 'ratify',
  out?: Id,
): Refusal {
  const { policy, rule, group } = required
  const [text, textWithout] =
    tier === 'ratify'
      ? [approvalText.tooFewToRatify, approvalText.tooFewToRatifyWithout]
      : [approvalText.tooFewAtTier, approvalText.tooFewAtTierWithout]
  const values = { rule: `${policy}/${rule}`, group, tier }
  const message = out === undefined ? text(values) : textWithout({ ...values, person: out })
  const without = out === undefined ? {} : { without: out }
  return refusal(inspection.code, message, { policy, rule, group, ...without })
}

/** A placeholder for a name that only wildcards match. */
const anyName = '\u0000'

/**
 * Checks that changes under `/sys/` can still be proposed and activated in time. Access is denied by default, so losing
 * the last rule or author would lock a path forever. The check tries a placeholder path in each folder, and each
 * literal name in the rules.
 */
function checkSystemPaths(inspection: Inspection): Refusal | null {
  const binding = inspection.rules.filter(({ rule }) => mayBindSystem(rule))
  const families = inspection.families.map((family) => `/sys/${family}/${anyName}`)
  const spelled = binding.flatMap(({ rule }) =>
    rule.paths.flatMap((text) => samplePaths(text, inspection.families)),
  )
  for (const path of new Set([...families, ...spelled])) {
    const matching = binding.filter(({ rule }) => ruleMatches(rule, path))
    const opening = matching.filter(({ rule }) => rule.propose !== undefined)
    const fault = checkAuthors(inspection, path, opening) ?? checkTimes(inspection, path, matching)
    if (fault !== null) return fault
  }
  return null
}

/** Deadlines of zero, and windows that never overlap, also lock a path. */
function checkTimes(
  inspection: Inspection,
  path: Path,
  matching: readonly EffectiveRule[],
): Refusal | null {
  const where = path.replaceAll(anyName, '*')
  for (const effective of matching) {
    const field = (['open', 'use'] as const).find((name) => {
      const written = effective.rule[name]
      return written !== undefined && durationMs(written) === 0
    })
    if (field === undefined) continue
    return refuse(inspection, effective, ruleText.noTime({ field, path: where }), {
      path: where,
      field,
    })
  }
  if (nextOpening(matching, 0) !== null) return null
  return refusal(inspection.code, approvalText.windowsNeverMeet({ path: where }), {
    path: where,
  })
}

/** Returns a sample path in each folder where the glob matches a name. */
function samplePaths(text: string, families: readonly string[]): readonly Path[] {
  const glob = parseGlob(text) ?? []
  const last = glob.at(-1)
  if (glob.length < 2 || last === undefined || last.kind === 'deep') return []
  const name = last.kind === 'literal' ? last.text : last.before + anyName + last.after
  return families
    .map((family) => `/sys/${family}/${name}`)
    .filter((path) => globMatches(glob, path))
}

function checkAuthors(
  inspection: Inspection,
  path: Path,
  opening: readonly EffectiveRule[],
): Refusal | null {
  const where = path.replaceAll(anyName, '*')
  if (opening.length === 0) {
    return refusal(inspection.code, approvalText.pathLockedOut({ path: where }), {
      path: where,
    })
  }
  const names = opening.map(({ policy, rule }) => `${policy}/${rule.id}`).join()
  let authored = inspection.found.authored.get(names)
  if (authored === undefined) {
    authored = inspection.authors.some((person) =>
      opening.every(({ rule }) =>
        rule.propose?.groups.some((group) => isMember(inspection.after, group, person)),
      ),
    )
    inspection.found.authored.set(names, authored)
  }
  if (authored) return null
  const message = approvalText.noProposer({ path: where })
  return refusal(inspection.code, message, {
    path: where,
    rules: opening.map(({ policy, rule }) => `${policy}/${rule.id}`),
  })
}
