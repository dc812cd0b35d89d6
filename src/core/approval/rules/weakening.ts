/** A policy that is not provably as strict as the previous one weakens it, and the old `weakeningDelay` applies. */
import { canonicalText } from '../../signing/canonical-json.js'
import type { Json } from '../../signing/json.js'
import type { Deadlines } from '../documents/document-kind.js'
import { durationMs } from '../forms/duration.js'
import type { Line, PolicyDocument, Rule, Window } from '../documents/types.js'
import type { Duration, Id } from '../types.js'
import { addsLabels, keepsStages } from './required-plan.js'
import { keepsTicket } from './tickets.js'

interface Rules {
  readonly rules: PolicyDocument['rules']
}
export function tightensPolicy(before: Rules, after: Rules, defaults: Deadlines): boolean {
  const old = new Map(before.rules.map((rule) => [rule.id, rule]))
  const kept = after.rules.filter((rule) => old.has(rule.id)).length
  if (kept < old.size) return false
  return after.rules.every((rule) => {
    const was = old.get(rule.id)
    return was === undefined ? onlyAdds(rule, defaults) : tightensRule(was, rule, defaults)
  })
}

/**
 * An ordinary rule without `propose` only adds requirements, with these exceptions. A rollback grant and reports give new
 * power. A deadline above the default, or `overlap`, replaces the default where no other rule sets one. A stage of
 * labels comes before the shares of other rules, and may be larger.
 */
function onlyAdds(rule: Rule, defaults: Deadlines): boolean {
  return (
    isOrdinary(rule) &&
    rule.propose === undefined &&
    rule.rollback?.plan !== 'inverse' &&
    rule.bake?.reports === undefined &&
    rule.bake?.overlap === undefined &&
    !addsLabels(undefined, rule) &&
    notLonger(undefined, rule.open, defaults.open) &&
    notLonger(undefined, rule.use, defaults.use)
  )
}

function isOrdinary(rule: Rule): boolean {
  return (rule.kind ?? 'ordinary') === 'ordinary'
}

/** Compares field by field. An absent field counts as its default, and `note` is ignored. */
function tightensRule(before: Rule, after: Rule, defaults: Deadlines): boolean {
  return (
    (before.kind ?? 'ordinary') === (after.kind ?? 'ordinary') &&
    tightensPaths(before, after, defaults) &&
    tightensPropose(before.propose, after.propose) &&
    keepsLines(before.need, after.need) &&
    keepsLines(before.risk?.medium?.need, after.risk?.medium?.need) &&
    keepsLines(before.risk?.high?.need, after.risk?.high?.need) &&
    keepsLines(before.ratify?.need, after.ratify?.need) &&
    keepsVetoes(before.veto, after.veto) &&
    keepsChecks(before.checks, after.checks) &&
    !(before.distinct === 'global' && after.distinct !== 'global') &&
    (before.keys === undefined || after.keys === before.keys) &&
    (before.secrets === undefined || after.secrets === before.secrets) &&
    isSubset(after.notSecret ?? [], before.notSecret ?? []) &&
    keepsTicket(before.ticket, after.ticket) &&
    isSubset(before.notify ?? [], after.notify ?? []) &&
    notLonger(before.open, after.open ?? defaults.loosest?.open, defaults.open) &&
    notLonger(before.use, after.use ?? defaults.loosest?.use, defaults.use) &&
    notLonger(before.ttl, after.ttl, zero) &&
    notLonger(before.ratify?.within, after.ratify?.within, zero) &&
    notLonger(after.weakeningDelay, before.weakeningDelay, zero) &&
    notLonger(after.bake?.for, before.bake?.for, zero) &&
    isSubset(before.bake?.watch ?? [], after.bake?.watch ?? []) &&
    tightensRollout(before, after) &&
    isSame(before.origins, after.origins) &&
    tightensWindows(before.windows, after.windows) &&
    isSame(before.rollback, after.rollback)
  )
}

const zero: Duration = '0s'

/** Reports can hold a rollout and roll it back, so any edit of them takes a safeguard away or gives power. */
function tightensRollout(before: Rule, after: Rule): boolean {
  const old = before.promote
  const now = after.promote
  return (
    keepsStages(before, after) &&
    !addsLabels(before, after) &&
    (old === undefined ||
      (old.from === now?.from && old.to === now.to && notLonger(now.stood, old.stood, zero))) &&
    (old === undefined || isSubset(now?.except ?? [], old.except ?? [])) &&
    isSame(before.bake?.reports, after.bake?.reports) &&
    (after.bake?.overlap === undefined || before.bake?.overlap !== undefined)
  )
}

function tightensPaths(before: Rule, after: Rule, defaults: Deadlines): boolean {
  if (!isSubset(before.paths, after.paths)) return false
  return isSubset(after.paths, before.paths) || onlyAdds(after, defaults)
}

function tightensPropose(before: Rule['propose'], after: Rule['propose']): boolean {
  if (before === undefined || after === undefined) return before === after
  const opensToAgents = before.agents !== 'sponsored' && after.agents === 'sponsored'
  return !opensToAgents && isSubset(after.groups, before.groups)
}

function keepsLines(before: readonly Line[] = [], after: readonly Line[] = []): boolean {
  return before.every((line) => countRequiredFrom(after, line.group) >= line.count)
}

/** Checks that every old line remains, with the same or a smaller count, so that a veto is no harder. */
function keepsVetoes(before: readonly Line[] = [], after: readonly Line[] = []): boolean {
  return before.every((line) => {
    const count = countRequiredFrom(after, line.group)
    return count > 0 && count <= line.count
  })
}

/** Checks that every old check remains, and that no further service can pass it. */
function keepsChecks(before: Rule['checks'] = [], after: Rule['checks'] = []): boolean {
  return before.every((old) =>
    after.some(({ name, by }) => name === old.name && isSubset(by, old.by)),
  )
}

function countRequiredFrom(lines: readonly Line[], group: Id): number {
  return lines.find((line) => line.group === group)?.count ?? 0
}

function notLonger(
  before: Duration | undefined,
  after: Duration | undefined,
  absent: Duration,
): boolean {
  return durationMs(after ?? absent) <= durationMs(before ?? absent)
}

const alwaysOpen: readonly Window[] = [
  { days: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'], from: '0h', to: '24h' },
]

function tightensWindows(before = alwaysOpen, after = alwaysOpen): boolean {
  return after.every((inner) =>
    before.some(
      (outer) =>
        (before === alwaysOpen || isSame(inner.zone, outer.zone)) &&
        isSubset(inner.days, outer.days) &&
        durationMs(outer.from) <= durationMs(inner.from) &&
        durationMs(inner.to) <= durationMs(outer.to),
    ),
  )
}

function isSame<Part extends object>(before: Part | undefined, after: Part | undefined): boolean {
  if (before === undefined || after === undefined) return before === after
  return canonicalText(before as Json) === canonicalText(after as Json)
}

function isSubset(inner: readonly string[], outer: readonly string[]): boolean {
  return inner.every((one) => outer.includes(one))
}
