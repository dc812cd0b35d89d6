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

/** Puts the check in front of the node, for one call or stream. Its messages keep their order. */
export function withCheck(node: Submitter, check: SubmitCheck): Submitter {
  let checking: Promise<unknown> | undefined
  return {
    submit: async (command) => {
      if (checking === undefined && !check.mayApply(command)) return node.submit(command)
      const run = (): Promise<Refusal | null> => timeSlices.run(check.refusalOf(command, 'low'))
      const checked = checking?.then(run, run) ?? run()
      checking = checked
      const found = await checked
      if (checking === checked) checking = undefined
      if (found === null) return node.submit(command)
      return { kind: 'refused', refusal: found, index: 0, repeated: false }
    },
  }
}
