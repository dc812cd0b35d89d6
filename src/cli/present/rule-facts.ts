import {
  appliedByDefault,
  planText,
  zoneText,
  type Group,
  type Line,
  type Rule,
} from '../../core/approval/index.js'
import { signersText } from '../../domain/wording/index.js'

type RuleFact = readonly [name: string, text: string]

/** Describes every effective field of a rule. `planText` escapes labels, the only free text. */
export function ruleFacts(rule: Rule, groups: readonly Group[]): readonly RuleFact[] {
  const { propose, need, risk, veto, windows = [], bake, ratify, origins = [] } = rule
  const agents =
    propose?.agents === 'sponsored' ? ', and pipelines or AI agents that they sponsor' : ''
  const watched = bake?.watch === undefined ? '' : `, by the metrics ${bake.watch.join(', ')}`
  const facts: readonly (readonly [string, string | false | undefined])[] = [
    ['applies to', kinds[rule.kind ?? 'ordinary']],
    ['propose', propose && `${propose.groups.join(', ')}${agents}`],
    ['approve', need && allOf(need)],
    ['', risk?.medium?.need && `from medium risk: ${allOf(risk.medium.need)}`],
    ['', risk?.high?.need && `at high risk: ${allOf(risk.high.need)}`],
    ['', rule.distinct === 'global' && 'each person counts once across all rules'],
    ['', rule.keys !== undefined && 'only with device-bound keys'],
    ...origins.map(
      ({ from, stood, need: instead }) =>
        ['', `${allOf(instead)} instead, after ${stood} in the cluster ${from}`] as const,
    ),
    ...(rule.checks ?? []).map(
      ({ name, by }) =>
        ['check', `${name} must pass, signed by ${signersText({ name, by })}`] as const,
    ),
    ['ticket', rule.ticket && ticketText(rule.ticket)],
    ['notify', rule.notify?.join(', ')],
    ['secrets', rule.secrets && 'must be sealed'],
    ['', rule.notSecret && `no secrets: ${rule.notSecret.join(', ')}`],
    ['veto', veto && anyOf(veto)],
    ...windows.map(
      ({ days, from, to, zone }) =>
        ['window', `${days.join(', ')}, ${from} to ${to} ${zoneText(zone)}`] as const,
    ),
    ['open', rule.open && `${rule.open} to collect approvals`],
    ['use', rule.use && `${rule.use} to activate after approval`],
    ['ttl', rule.ttl && `${rule.ttl} from proposal to activation`],
    ['ratify', ratify && `${allOf(ratify.need)} within ${ratify.within}, or it is rolled back`],
    ['delay', rule.weakeningDelay && `${rule.weakeningDelay} for a change that weakens a rule`],
    ['bake', bake && `watched for ${bake.for}${watched}`],
    ...rolloutFacts(rule),
    ...rollbackFacts(rule, groups),
  ]
  return facts.flatMap(([name, text]) => (typeof text === 'string' ? [[name, text] as const] : []))
}

function rolloutFacts({ bake, promote, stages, risk }: Rule) {
  const { from = [], relays, applied = appliedByDefault } = bake?.reports ?? {}
  return [
    ['', bake?.overlap && 'later changes to the same paths need not wait for that'],
    [
      'reports',
      bake?.reports &&
        `from ${from.join(' or ')}: ${applied} % of the replicas must apply a change, and failures can roll it back`,
    ],
    ['', relays && `${relays.join(' or ')} can report for their replicas`],
    [
      'promote',
      promote &&
        `to ${promote.to} only what has been in force under ${promote.from} for ${promote.stood}`,
    ],
    ['', promote?.except && `except ${promote.except.join(', ')}`],
    ['stages', stages && planText(stages)],
    ['stages', risk?.medium?.stages && `from medium risk: ${planText(risk.medium.stages)}`],
    ['stages', risk?.high?.stages && `at high risk: ${planText(risk.high.stages)}`],
  ] as const
}

const kinds = {
  ordinary: undefined,
  rollback: 'proposed rollbacks',
  emergency: 'emergencies: they take effect first, and are ratified afterwards',
} as const

function rollbackFacts({ rollback }: Rule, groups: readonly Group[]): readonly RuleFact[] {
  if (rollback === undefined) return []
  if (rollback.plan === 'none') return [['rollback', 'only by a new change']]
  const single = new Set(rollback.by.flatMap(({ count, group }) => (count === 1 ? group : [])))
  const alone = new Set(groups.flatMap(({ name, members }) => (single.has(name) ? members : [])))
  const { freeze } = rollback
  return [
    ['rollback', `${anyOf(rollback.by)} during the bake time, without new approvals`],
    ...(alone.size === 0 ? [] : [['', `each of them alone: ${[...alone].join(', ')}`] as const]),
    ...(freeze === undefined
      ? []
      : [['', `detectors that cannot roll back freeze the paths for ${freeze}`] as const]),
  ]
}

function ticketText(ticket: NonNullable<Rule['ticket']>): string {
  return ticket === 'required' ? 'required' : `required, under ${ticket.join(' or ')}`
}

const lineText = ({ count, group }: Line): string => `${count} of ${group}`
const allOf = (lines: readonly Line[]): string => lines.map(lineText).join(' and ')
const anyOf = (lines: readonly Line[]): string => lines.map(lineText).join(' or ')
