import {
  replicaReportsTrigger,
  type Id,
  type Path,
  type Revision,
  type Stage,
} from '../../../core/approval/index.js'
import { areFirstValues } from '../../../core/state-machine/stages/first-values.js'
import type { State } from '../../../core/state-machine/state/state.js'

interface Granted {
  readonly paths: readonly Path[]
  readonly stages?: readonly Stage[] | undefined
  /** That of the activation, if there is one. */
  readonly index?: Revision | undefined
}

/**
 * Returns the triggers of a grant on which detectors act. Without its first values a service cannot run at all, so its
 * failures are no reason to take them away.
 */
export function actingTriggers(
  state: State,
  { paths, stages, index }: Granted,
  triggers: readonly Id[],
): readonly Id[] {
  if (stages !== undefined || !triggers.includes(replicaReportsTrigger)) return triggers
  return areFirstValues(state, paths, index)
    ? triggers.filter((name) => name !== replicaReportsTrigger)
    : triggers
}
