/** Required approvals, grouped by rule and by its lines (such as "2 of sre"), and which are missing. */
import {
  linesAt,
  type ChangeKind,
  type Line,
  type Quorum,
  type Rule,
  type Tier,
} from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import type { RequiredApprovalView } from '../queries/index.js'
import { escapeLine, signersText } from '../wording/index.js'

interface ApprovalGroup {
  readonly first: RequiredApprovalView
  readonly filledBy: readonly string[]
  readonly empty: number
  readonly candidates: readonly string[]
}

export function groupApprovals(
  requiredApprovals: readonly RequiredApprovalView[],
): ApprovalGroup[] {
  const groups = groupedBy(requiredApprovals, ({ policy, rule, line, group }) =>
    JSON.stringify([policy, rule, line, group]),
  )
  return [...groups.values()].flatMap((members) => {
    const [first] = members
    if (first === undefined) return []
    return {
      first,
      filledBy: members.flatMap((required) => required.filledBy ?? []),
      empty: members.filter((required) => required.filledBy === undefined).length,
      candidates: [...new Set(members.flatMap((required) => required.candidates))],
    }
  })
}

/**
 * Describes the checks and approvals that a rule needs, which may depend on the risk tier: `3 of operators (2 at low risk)`, or
 * without a tier `2 of operators (3 at high risk)`.
 */
export function needText(rule: Rule, tier: Tier | undefined, kind: ChangeKind = 'config'): string {
  const shown = linesAt(rule, tier ?? 'low')
  const [otherTier, other] =
    tier === undefined || tier === 'low'
      ? (['high', linesAt(rule, 'high')] as const)
      : (['low', linesAt(rule, 'low')] as const)
  const groups = [...new Set([...shown, ...other].map(({ group }) => group))]
  const parts = groups.map((group) => {
    const count = countOf(shown, group)
    const otherwise = countOf(other, group)
    const beside = count === otherwise ? '' : ` (${otherwise} at ${otherTier} risk)`
    return `${count} of ${escapeLine(group)}${beside}`
  })
  if (rule.keys !== undefined) parts.push('only with device-bound keys')
  const checks = (kind === 'config' ? (rule.checks ?? []) : []).map(
    ({ name, by }) =>
      `the check ${escapeLine(name)} by ${signersText({ name, by: by.map(escapeLine) })}`,
  )
  return [parts.length === 0 ? 'no approvals' : parts.join(', '), ...checks].join(', and ')
}

function countOf(lines: readonly Line[], group: string): number {
  return lines.find((line) => line.group === group)?.count ?? 0
}

/** Describes what a quorum lacks: `1 more approval from sre`, or `more approvals: 1 from sre, 2 from security`. */
export function lackingText(
  { seats: approvals, floor: approvalMinimum }: Omit<Quorum, 'reached'>,
  noun = 'approval',
): string {
  // One approval counts for every rule that requires its group.
  const byGroup = new Map<string, number>()
  for (const { first, empty } of groupApprovals(
    approvals.map((required) => ({ ...required, candidates: [] })),
  )) {
    if (empty > (byGroup.get(first.group) ?? 0)) byGroup.set(first.group, empty)
  }
  const parts = [...byGroup].map(([group, count]) => [count, escapeLine(group)] as const)
  const others =
    approvalMinimum.need - approvalMinimum.have - parts.reduce((sum, [count]) => sum + count, 0)
  if (others > 0) parts.push([others, 'anybody who may approve'])
  const [only] = parts
  if (only === undefined || parts.length > 1) {
    return `more ${noun}s: ${parts.map(([count, whom]) => `${count} from ${whom}`).join(', ')}`
  }
  return `${only[0]} more ${noun}${only[0] === 1 ? '' : 's'} from ${only[1]}`
}
