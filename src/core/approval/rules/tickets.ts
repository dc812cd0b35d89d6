/** What the rule field `ticket` asks of a change (docs/guides/policies.md#require-a-ticket). */
import { refusal, type Refusal } from '../../../base/errors.js'
import type { EffectiveRule, Rule } from '../documents/types.js'
import { isTicketUnder } from '../forms/ticket.js'
import type { ChangeKind, ProposeBody } from '../types.js'
import { ruleKindOf } from './effective.js'

/** Returns TICKET_REQUIRED if the change lacks a ticket that its rules accept, and otherwise null. */
export function ticketRefusal(
  rules: readonly EffectiveRule[],
  { kind, ticket }: { readonly kind: ChangeKind; readonly ticket?: ProposeBody['ticket'] },
): Refusal | null {
  const asking = rules.filter(({ rule }) => asksForTicket(rule, kind))
  const unmet = asking.filter(({ rule }) => ticket === undefined || !accepts(rule.ticket, ticket))
  const [first] = unmet
  if (first === undefined) return null
  const isAtOdds = excludeEachOther(asking)
  // Rules at odds must not block the change of policy that repairs them.
  if (isAtOdds && kind === 'policy' && unmet.length < asking.length) return null
  const name = `${first.policy}/${first.rule.id}`
  const prefixes = prefixesOf(first.rule.ticket)
  const under = prefixes.length === 0 ? '' : ` whose URL begins with ${prefixes.join(' or ')}`
  const split = isAtOdds && kind !== 'policy' ? ' No ticket fits all rules of this change.' : ''
  return refusal('TICKET_REQUIRED', `Rule ${name} requires a ticket${under}.${split}`, {
    policy: first.policy,
    rule: first.rule.id,
    prefixes,
  })
}

/** A rollback falls under ordinary rules if it has none of its own, and must not wait for a ticket then. */
function asksForTicket(rule: Rule, kind: ChangeKind): boolean {
  return rule.ticket !== undefined && (kind !== 'rollback' || ruleKindOf(rule) === 'rollback')
}

function prefixesOf(asked: Rule['ticket']): readonly string[] {
  return asked === undefined || asked === 'required' ? [] : asked
}

function accepts(asked: Rule['ticket'], url: string): boolean {
  const prefixes = prefixesOf(asked)
  return prefixes.length === 0 || prefixes.some((prefix) => isTicketUnder(url, prefix))
}

/** If any URL fits all rules, then so does the longest of the prefixes that it has. */
function excludeEachOther(asking: readonly EffectiveRule[]): boolean {
  const prefixes = asking.flatMap(({ rule }) => prefixesOf(rule.ticket))
  const fitsAll = (url: string): boolean => asking.every(({ rule }) => accepts(rule.ticket, url))
  return prefixes.length > 0 && !prefixes.some(fitsAll)
}

/** Reports whether `after` refuses every change that `before` refuses. */
export function keepsTicket(before: Rule['ticket'], after: Rule['ticket']): boolean {
  if (before === undefined || after === undefined) return before === undefined
  if (after === 'required') return before === 'required'
  return after.every((prefix) => accepts(before, prefix))
}
