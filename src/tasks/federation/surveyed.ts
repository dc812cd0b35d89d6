/** What a survey finds about one change of the followed cluster. */
import { isOpen, type Hex16, type Path } from '../../core/approval/index.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import type { Proposals } from './proposals.js'
import type { KeptValues } from './kept-values.js'

/** The local action that follows from a change's state in the other cluster. */
export type FederationStep = 'propose' | 'withdraw' | 'take-back' | 'none'

export interface Surveyed extends KeptValues {
  readonly there: ChangeSummary
  readonly here: Proposals
  /** The local proposals to roll the change back. */
  readonly back: Proposals
  readonly next: FederationStep
  /** The earliest time for the `propose` step. */
  readonly dueAt?: number
  /** The local paths that wait for its values. People settle a path by writing it themselves. */
  readonly lacking: readonly Path[]
  /** The local changes on which its proposal must depend. */
  readonly dependsOn?: readonly Hex16[]
  /** It waits for another change, so a step for that one may free it. */
  readonly isBehind?: true
  /** It gets no proposal until people here have set a path. */
  readonly stuck?: 'DEP_NOT_READY' | 'SECRET_MISSING'
}

/** Reports whether the courier or people still have something to do about a change. */
export function isPending({ here, back, next, lacking }: Surveyed): boolean {
  const isDeciding = [here.state, back.state].some((one) => one !== undefined && isOpen(one))
  return next !== 'none' || lacking.length > 0 || isDeciding
}
