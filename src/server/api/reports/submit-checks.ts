/** Checks of signed messages that need what only a running node knows, so the state machine cannot make them. */
import type { Tier } from '../../../core/approval/index.js'
import type { Refusal } from '../../../base/errors.js'
import type { Steps } from '../../../base/steps.js'
import { timeSlices } from '../../../base/time-slices.js'
import type { NodePort } from '../../node/ports/index.js'
import type { Command } from '../../../core/state-machine/index.js'

export interface SubmitCheck {
  /** Every message passes here, so it must be cheap. */
  mayApply(command: Command): boolean
  refusalOf(command: Command, tier: Tier): Steps<Refusal | null>
}

type Submitter = Pick<NodePort, 'submit'>

export function* firstRefusal(
  checks: readonly SubmitCheck[],
  command: Command,
  tier: Tier,
): Steps<Refusal | null> {
  for (const check of checks) {
    const found = yield* check.refusalOf(command, tier)
    if (found !== null) return found
  }
  return null
}

/** Puts the checks in front of the node, for one call or stream. Its messages keep their order. */
export function withChecks(node: Submitter, checks: readonly SubmitCheck[]): Submitter {
  let checking: Promise<unknown> | undefined
  return {
    submit: async (command) => {
      if (checking === undefined && !checks.some((one) => one.mayApply(command)))
        return node.submit(command)
      const check = (): Promise<Refusal | null> =>
        timeSlices.run(firstRefusal(checks, command, 'low'))
      const checked = checking?.then(check, check) ?? check()
      checking = checked
      const found = await checked
      if (checking === checked) checking = undefined
      if (found === null) return node.submit(command)
      return { kind: 'refused', refusal: found, index: 0, repeated: false }
    },
  }
}
