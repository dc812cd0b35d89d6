/** The wording of each field of a rule. policies.ts decides which two rules are compared. */
import type {
  Line,
  Rule,
  RuleCheck,
  RuleOrigin,
  RuleTier,
  Window,
} from '../../../core/approval/documents/types.js'
import { durationMs } from '../../../core/approval/forms/duration.js'
import { zoneText } from '../../../core/approval/forms/zone.js'
import { linesAt } from '../../../core/approval/rules/quorum.js'
import { keepsTicket } from '../../../core/approval/rules/tickets.js'
import { trialName } from '../../../core/approval/service-scope.js'
import type { Duration, Id } from '../../../core/approval/types.js'
import {
  clause,
  compareFields,
  counted,
  insteadOf,
  inSubject,
  isSame,
  items,
  linesText,
  listed,
  names,
  nested,
  prefixed,
  quoted,
  signersText,
  unmarked,
  without,
  withValues,
  type Clause,
  type DescriptionContext,
  type FieldWording,
  type Sides,
  type Wording,
} from '../../wording/index.js'
import { overlap, promote, reports, stagesAt } from './rollouts.js'

type Field<Name extends keyof Rule> = FieldWording<NonNullable<Rule[Name]>, Rule>

/** For lines of `{count, group}`. A count of 0 means that the group has no line. */
export function counts(
  words: (group: Id, before: number, after: number) => Clause,
): FieldWording<readonly Line[]> {
  return items<Line>(
    ({ group }) => group,
    (group, before, after) => [words(group, before?.count ?? 0, after?.count ?? 0)],
  )
}

function needClause(group: Id, before: number, after: number): Clause {
  if (after === 0) {
    return clause(`no longer needs ${counted(before, 'approval')} from ${group}`, 'approvals')
  }
  const text = `needs ${counted(after, 'approval')} from ${group}${insteadOf(before || undefined)}`
  return clause(text, after < before && 'approvals')
}

const need = counts(needClause)

const veto = counts((group, before, after) => {
  if (after === 0) return clause(`${group} can no longer veto`, 'veto')
  if (before === 0) return clause(`${group} can veto, with ${counted(after, 'rejection')}`)
  const text = `a veto takes ${counted(after, 'rejection')} from ${group} instead of ${before}`
  return clause(text, after > before && 'veto')
})

function countIn(lines: readonly Line[], group: Id): number {
  return lines.find((line) => line.group === group)?.count ?? 0
}

/** A lower count weakens nothing if `need`, or the tier below, asks for as many. */
const risk: Field<'risk'> = (before, after, rules) => {
  const tier = (name: 'medium' | 'high', prefix: string) => {
    const countBy = (rule: Rule | undefined, group: Id): number =>
      rule === undefined ? 0 : countIn(linesAt(rule, name), group)
    const lines = counts((group, old, now) => {
      const said = needClause(group, old, now)
      return countBy(rules.after, group) < countBy(rules.before, group) ? said : unmarked(said)
    })
    return nested<RuleTier>({
      need: (...values) => prefixed(prefix, lines(...values)),
      stages: (...values) => prefixed(prefix, stagesAt(name, rules)(...values)),
    })
  }
  const wording = {
    medium: tier('medium', 'from medium risk on, '),
    high: tier('high', 'at high risk, '),
  }
  return compareFields(wording, before, after)
}

const proposers = nested<NonNullable<Rule['propose']>>({
  groups: names(
    (groups) => clause(`${groups} can propose`, 'access'),
    (groups) => clause(`${groups} can no longer propose`),
  ),
  agents: (before, after) => {
    if (after === 'sponsored')
      return [clause('sponsored pipelines and AI agents can propose', 'access')]
    return before === 'sponsored' ? [clause('pipelines and AI agents can no longer propose')] : []
  },
})

/** Each rule with `propose` must admit the author, so dropping one admits those whom only the others name. */
const propose: Field<'propose'> = (before, after, rules) => {
  if (before === undefined || after !== undefined) return proposers(before, after, rules)
  return [clause(`no longer limits proposals to ${listed(before.groups)}`, 'access')]
}

const week = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const

function windowsText(windows: readonly Window[] | undefined): string {
  if (windows === undefined) return 'at any time'
  const zones = new Set(windows.map(({ zone }) => zoneText(zone)))
  const texts = [...zones].map((zone) => {
    const times = inZone(windows, zone).map(
      ({ days, from, to }) => `${days.join(', ')} from ${from} to ${to}`,
    )
    return `${times.join('; ')} ${zone}`
  })
  return texts.join('; ')
}

function inZone(windows: readonly Window[], text: string): readonly Window[] {
  return windows.filter(({ zone }) => zoneText(zone) === text)
}

/** Windows of different zones are not compared, so moving one to another zone always counts as opening it. */
function isWithinByZone(inner: readonly Window[] | undefined, outer: readonly Window[]): boolean {
  if (inner === undefined) return isWithin(inner, inZone(outer, zoneText(undefined)))
  return inner.every((one) => isWithin([one], inZone(outer, zoneText(one.zone))))
}

/** Reports whether `outer` is open whenever `inner` is. Windows may adjoin, so each day is swept from its start. */
function isWithin(inner: readonly Window[] | undefined, outer: readonly Window[]): boolean {
  return week.every((day) => {
    const spansOf = (windows: readonly Window[]) =>
      windows
        .filter(({ days }) => days.includes(day))
        .map(({ from, to }) => ({ from: durationMs(from), to: durationMs(to) }))
        .sort((a, b) => a.from - b.from)
    const open = spansOf(outer)
    return spansOf(inner ?? [{ days: week, from: '0h', to: '24h' }]).every(
      ({ from, to }) =>
        open.reduce((end, span) => (span.from <= end ? Math.max(end, span.to) : end), from) >= to,
    )
  })
}

const windows: Field<'windows'> = (before, after) => {
  if (before === undefined) return [clause(`changes activate only ${windowsText(after)}`)]
  const text = `changes activate ${windowsText(after)} instead of only ${windowsText(before)}`
  return [clause(text, !isWithinByZone(after, before) && 'safeguard')]
}

/** For a duration that counts as zero if it is absent. `growth` is positive if it gets longer. */
export function length(
  words: (before: Duration | undefined, after: Duration | undefined, growth: number) => Clause,
): FieldWording<Duration> {
  return (before, after) => {
    const growth = durationMs(after ?? '0s') - durationMs(before ?? '0s')
    const isRespelled = growth === 0 && before !== undefined && after !== undefined
    return isRespelled ? [] : [words(before, after, growth)]
  }
}

/** For a time limit that every emergency rule has. */
function timeLimit(what: string): FieldWording<Duration> {
  return length((before, after, growth) =>
    after === undefined
      ? clause(`no longer limits the time ${what} to ${before ?? ''}`, 'safeguard')
      : clause(
          `the time ${what} is ${after}${insteadOf(before)}`,
          before !== undefined && growth > 0 && 'safeguard',
        ),
  )
}

/** The default applies only if no matching rule has a deadline. Otherwise the shortest of theirs does. */
function deadline(
  name: 'open' | 'use',
  what: string,
  { defaults }: DescriptionContext,
  others: readonly Rule[],
): FieldWording<Duration> {
  const usual = defaults?.[name]
  const usualText = `the cluster's default${usual === undefined ? '' : ` of ${usual}`}`
  return length((before, after) => {
    const old = before ?? usual
    const next =
      after === undefined ? [usual, ...others.flatMap((rule) => rule[name] ?? [])] : [after]
    const isLonger = next.some(
      (now) => old === undefined || now === undefined || durationMs(now) > durationMs(old),
    )
    const now = after ?? `that of other rules or ${usualText}`
    const text = `the time ${what} is ${now} instead of ${before ?? usualText}`
    return clause(text, isLonger && 'safeguard')
  })
}

const weakeningDelay = length((before, after, growth) =>
  clause(
    after === undefined
      ? `changes that weaken the rules no longer wait ${before ?? ''}`
      : `changes that weaken the rules wait ${after}${insteadOf(before)}`,
    growth < 0 && 'safeguard',
  ),
)

/** A rollback is granted for the bake time, so none is left without one. */
const bake: Field<'bake'> = (before, after, rules) => {
  const grants = rules.before?.rollback?.plan === 'inverse'
  const time = length((old, now, growth) => {
    if (growth < 0 && durationMs(now ?? '0s') === 0) {
      const lost = grants ? ', which leaves no time to roll back' : ''
      const text = `changes are no longer watched for ${old ?? ''}${lost}`
      return clause(text, grants ? 'rollback' : 'monitoring')
    }
    if (now === undefined) return clause(`no longer sets a bake time of ${old ?? ''}`)
    return clause(`changes are watched for ${now}${insteadOf(old)}`, growth < 0 && 'monitoring')
  })
  const metrics = (text: string, { length }: readonly Id[]): string =>
    `the metric${length === 1 ? '' : 's'} ${text}`
  const isBlind = grants && after?.watch === undefined
  const watch = names(
    (...added) => clause(`watches ${metrics(...added)}`),
    (...removed) =>
      isBlind
        ? clause(
            `no longer watches ${metrics(...removed)}, so no metric triggers a rollback`,
            'rollback',
          )
        : clause(`no longer watches ${metrics(...removed)}`, 'monitoring'),
  )
  return compareFields({ for: time, watch, reports, overlap }, before, after)
}

/** A rollback writes without new approvals, so granting one is a weakening too, though a smaller one than losing it. */
const rollbackBy = counts((group, before, after) => {
  if (after === 0) return clause(`${group} can no longer roll back`, 'rollback')
  if (before === 0) {
    return clause(`${after} from ${group} can roll back without new approvals`, 'access')
  }
  const text = `a rollback takes ${after} from ${group} instead of ${before}`
  return clause(text, after > before ? 'rollback' : 'access')
})

interface Rollback {
  readonly plan: 'none' | 'inverse'
  readonly by?: readonly Line[]
  readonly freeze?: Duration
}

const rollback = nested<Rollback>({
  plan: (before, after) => {
    if (after === 'none') {
      return [clause('turns rollbacks off, also those that other rules allow', 'rollback')]
    }
    return before === 'none' ? [clause('no longer turns rollbacks off', 'access')] : []
  },
  by: rollbackBy,
  freeze: length((before, after, growth) =>
    clause(
      after === undefined
        ? `detectors that cannot roll back no longer freeze the paths for ${before ?? ''}`
        : `detectors that cannot roll back freeze the paths for ${after}${insteadOf(before)}`,
      growth < 0 && 'safeguard',
    ),
  ),
})

function originFor(list: readonly RuleOrigin[], { from, stood }: RuleOrigin) {
  return list.find((one) => one.from === from && durationMs(one.stood) <= durationMs(stood))
}

/** The first entry that matches applies, so the lists are compared at each time that one of them names. */
const origins: Field<'origins'> = (before = [], after = [], rules) => {
  const cases = new Map([...before, ...after].map((one) => [`${one.from} ${one.stood}`, one]))
  const changed = [...cases.values()].flatMap((one) => {
    const old = originFor(before, one)
    const now = originFor(after, one)
    return isSame(old?.need, now?.need) ? [] : [originClause(one, old, now, rules)]
  })
  const idle = (list: readonly RuleOrigin[]) => list.filter((one) => originFor(list, one) !== one)
  if (isSame(idle(before), idle(after))) return changed
  const said = clause('entries of origins change that an earlier entry hides')
  return [...changed, withValues(said, idle(before), idle(after))]
}

function originClause(
  { from, stood }: RuleOrigin,
  before: RuleOrigin | undefined,
  after: RuleOrigin | undefined,
  rules: Sides<Rule>,
): Clause {
  const old = before?.need ?? (rules.before ?? rules.after)?.need ?? []
  const now = after?.need ?? rules.after?.need ?? []
  const text = (lines: readonly Line[]): string => linesText(lines, 'and') || 'no approval'
  const isFewer = old.some(({ count, group }) => countIn(now, group) < count)
  return clause(
    `a change that was active in the cluster ${from} for ${stood} needs ${text(now)} instead of ${text(old)}`,
    isFewer && 'approvals',
  )
}

const checks: FieldWording<readonly RuleCheck[]> = items<RuleCheck>(
  ({ name }) => name,
  (name, before, after) => {
    if (after === undefined) return [clause(`no longer requires the check ${name}`, 'safeguard')]
    if (before === undefined) {
      return [clause(`requires the check ${name}, signed by ${signersText(after)}`)]
    }
    const by = names(
      (services) => clause(`${services} can pass the check ${name}`, 'access'),
      (services) =>
        name === trialName
          ? clause(`no longer requires the trial of ${services}`, 'safeguard')
          : clause(`${services} can no longer sign the check ${name}`),
    )
    return compareFields({ by }, before, after)
  },
)

/** The prefixes are free text, so they are values beside the sentence. */
const ticket: Field<'ticket'> = (before, after) => {
  if (after === undefined) return [clause('changes no longer need a ticket', 'safeguard')]
  const weakens = !keepsTicket(before, after) && 'safeguard'
  if (after === 'required') {
    return [clause(before === undefined ? 'changes need a ticket' : 'any ticket will do', weakens)]
  }
  const said = clause('changes need a ticket with one of these URL prefixes', weakens)
  return [withValues(said, before === 'required' ? undefined : before, after)]
}

const paths: Field<'paths'> = (before = [], after = []) => {
  const lost = listed(without(before, after))
  const gained = listed(without(after, before))
  if (gained === '') return lost === '' ? [] : [clause(`no longer applies to ${lost}`)]
  if (lost !== '') return [clause(`applies to ${gained} instead of ${lost}`)]
  return [clause(`${before.length === 0 ? '' : 'also '}applies to ${gained}`)]
}

/** Only new rules get this clause, because rules of different kinds are never compared. */
const kind: Field<'kind'> = (_before, after) => {
  if (after === 'emergency') {
    return [clause('emergencies skip the ordinary rules, and are ratified afterwards', 'bypass')]
  }
  if (after !== 'rollback') return []
  return [clause('replaces the ordinary rules for proposed rollbacks', 'bypass')]
}

/** `others` are the rules that the change leaves in its policies. */
export function ruleWording(context: DescriptionContext, others: readonly Rule[]): Wording<Rule> {
  return {
    id: inSubject,
    paths,
    kind,
    propose,
    need,
    risk,
    distinct: (before, after) => {
      if (after === 'global') return [clause('each approver counts once across all rules')]
      const text = 'one approver can count for several rules, so fewer people may be enough'
      return before === 'global' ? [clause(text, 'approvals')] : []
    },
    keys: (_before, after) => [
      after === undefined
        ? clause('approvals no longer need a device-bound key', 'safeguard')
        : clause('approvals need a device-bound key'),
    ],
    secrets: (_before, after) => [
      after === undefined
        ? clause('secrets no longer have to be sealed', 'safeguard')
        : clause('secrets must be sealed'),
    ],
    notSecret: names(
      (globs) => clause(`values at ${globs} need not be sealed`, 'safeguard'),
      (globs) => clause(`values at ${globs} are no longer exempt from sealing`),
    ),
    ticket,
    notify: names(
      (channels) => clause(`notifications go to ${channels}`),
      (channels) => clause(`notifications no longer go to ${channels}`, 'safeguard'),
    ),
    origins,
    veto,
    checks,
    windows,
    open: deadline('open', 'to collect approvals', context, others),
    use: deadline('use', 'to activate an approved change', context, others),
    ttl: timeLimit('from proposal to activation'),
    ratify: nested<NonNullable<Rule['ratify']>>({
      need: (...values) => prefixed('to ratify, ', need(...values)),
      within: timeLimit('to ratify'),
      else: (_before, after) =>
        after === undefined ? [] : [clause('an emergency that is not ratified is rolled back')],
    }),
    weakeningDelay,
    promote,
    stages: (before, after, rules) => stagesAt('low', rules)(before, after, rules),
    bake,
    rollback,
    note: quoted('its note'),
  }
}
