/** Reports how a change to people, keys or policies would hinder the approval of later changes. */
import type { Line } from '../../core/approval/index.js'
import type { ApprovalGap, WaitingApprover } from '../governance/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { counted } from '../../base/wording.js'
import type { Finding, Subject } from './subject.js'
import { utcText } from './utc-text.js'

export function findApprovalGaps({
  approvals,
  now,
}: Pick<Subject, 'approvals' | 'now'>): readonly Finding[] {
  if (approvals === undefined) return []
  const { gaps, coolOff } = approvals
  // The gaps were computed at the time of the log, which may lag behind. Drop those that have ended.
  const ahead = gaps.filter(({ until }) => until === undefined || until > now)
  const alike = groupedBy(ahead, ({ kind, need, authors, free, approvers, until }) =>
    JSON.stringify([kind, need, authors, free, approvers, until]),
  )
  return [...alike.values()].flatMap((same) => {
    const [first] = same
    if (first === undefined) return []
    const where = listed([...new Set(same.flatMap(({ paths }) => paths))], 'and')
    if (first.kind === 'blocked') return blocked(first, where, coolOff)
    return first.kind === 'tight' ? tight(first, where) : pipelines(first, where)
  })
}

function blocked(gap: ApprovalGap, where: string, coolOff: string): Finding {
  const { authors, free, approvers, need, waiting, until } = gap
  const when =
    until === undefined ? `For ${coolOff} after this takes effect` : `Until ${utcText(until)}`
  const what =
    authors === 'everybody'
      ? `no change to ${where} can be approved`
      : `changes to ${where} by ${listed(authors, 'or')} cannot be approved (changes by ${listed(free, 'or')} can)`
  const able = approvers.length === 0 ? 'Nobody' : `Only ${listed(approvers, 'and')}`
  return {
    ruleId: 'people.approvals-blocked',
    severity: authors === 'everybody' ? 'high' : 'medium',
    message: `${when}, ${what}. ${needed(need)} ${able} can approve until then.${waitingText(waiting, coolOff)}`,
    advice:
      'Add the new person or key first. Remove the old one when the new one counts. Make urgent changes before this one takes effect.',
  }
}

function tight({ approvers, need }: ApprovalGap, where: string): Finding {
  return {
    ruleId: 'people.approvals-tight',
    severity: 'low',
    message: `Changes to ${where} will have no spare approver. ${needed(need)} Only ${listed(approvers, 'and')} are left, and an author cannot approve.`,
    advice: 'Add one more approver, so that one of them can be away.',
  }
}

function pipelines({ kind, approvers, need }: ApprovalGap, where: string): Finding {
  const isShort = kind === 'pipelines-short'
  return {
    ruleId: 'people.approvals-tight',
    severity: isShort ? 'medium' : 'low',
    message: `A pipeline's deployments to ${where} will have ${isShort ? 'too few approvers' : 'no spare approver'} if an approver other than its sponsor starts the job. ${needed(need)} Only ${listed(approvers, 'and')} are left, and neither the sponsor nor the starter can approve.`,
    advice: 'Add an approver, or see docs/guides/deployments.md#how-many-people-you-need.',
  }
}

function needed(need: readonly Line[]): string {
  const lines = need.filter(({ count }) => count > 0)
  const each = lines.map(({ count, group }) => `${counted(count, 'approval')} from ${group}`)
  return `A change needs ${listed(each, 'and')}.`
}

/** Returns ` The new key of bob counts ...` for each key in its cool-off period. */
function waitingText(waiting: readonly WaitingApprover[], coolOff: string): string {
  return waiting
    .map(({ person, countsFrom }) =>
      countsFrom === undefined
        ? ` The new key of ${person} counts ${coolOff} after it is registered.`
        : ` The new key of ${person} counts from ${utcText(countsFrom)}.`,
    )
    .join('')
}

function listed(items: readonly string[], word: 'and' | 'or'): string {
  const last = items.at(-1) ?? ''
  return items.length < 2 ? last : `${items.slice(0, -1).join(', ')} ${word} ${last}`
}
