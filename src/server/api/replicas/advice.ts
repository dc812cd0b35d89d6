/** Adds a verdict to what a node says of a change, with the commands for its steps. */
import type { Hex16 } from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import {
  explainVerdict,
  type Adoption,
  type NextStep,
  type RolloutVerdict,
} from '../../../domain/rollouts/index.js'
import type { ChangeView } from '../../../domain/queries/index.js'
import type { ConfigReads } from '../../node/ports/index.js'

/** `reads` is the state as the asker may see it. */
export function withVerdict(
  adoption: Adoption,
  verdict: RolloutVerdict,
  reads: ConfigReads,
): Adoption {
  const isVisible = (id: Hex16): boolean => reads.pathsOf(id).length > 0
  const { changeId, nextSteps = [] } = adoption
  const { steps, rows, suspects, isOfRollback } = verdict
  // A verdict may be half a second older than the rollback.
  if (isOfRollback !== (adoption.of === 'rollback')) return adoption
  const change = isVisible(changeId) ? reads.change(changeId, undefined, 'latest') : undefined
  const isOfRequests = rows.length > 0 && rows.every(({ requests }) => requests !== undefined)
  const stepTexts = change
    ? steps.map((step) =>
        step === 'inspect' && isOfRequests
          ? "Look at the program's own log first, because its replicas pass their health checks."
          : stepText(step, change, reads.status().logTime),
      )
    : []
  return {
    ...adoption,
    nextSteps: [...new Set([...explainVerdict(verdict, isVisible), ...stepTexts, ...nextSteps])],
    verdict: {
      kind: rows[0]?.kind ?? 'healthy',
      steps,
      suspects: suspects.filter(isVisible),
      stepTexts,
    },
  }
}

function stepText(step: NextStep, change: ChangeView, logTime: number): string {
  const id = shortId(change.changeId)
  switch (step) {
    case 'inspect':
      return 'Look at the failing replicas first: countersign services'
    case 'rollback':
      return undoingText(change, logTime)
    case 'undo-rollback':
      return `If the old values have stopped working, bring the change back: countersign rollback ${id} --undo`
    case 'forward':
      return change.rollout?.state === 'paused'
        ? `Let the rollout go on: countersign stage resume ${id}`
        : 'Let the rollout go on. To see how to hurry it: countersign status'
  }
}

function undoingText({ changeId, wayBack: rollbackPlan }: ChangeView, logTime: number): string {
  const id = shortId(changeId)
  const { state, code, by = [], forMs, until = Infinity } = rollbackPlan ?? {}
  if (state === 'open') return `To undo the change: countersign rollback ${id}`
  if (code === 'FROZEN') {
    return `A freeze stops its rollback. Lift that (countersign freeze list), then: countersign rollback ${id}`
  }
  if (forMs === 0 && by.length > 0) {
    return `It gave up its rollback, so the old values may no longer work. If they do, with new approvals: countersign rollback ${id} --propose`
  }
  const isExpired = until <= logTime
  const ended = isExpired ? 'has expired' : 'no longer fits the current values or rules'
  const reason =
    by.length === 0 ? 'No rollback was approved with it.' : `Its approved rollback ${ended}.`
  return `${reason} With new approvals: countersign rollback ${id} --propose`
}
