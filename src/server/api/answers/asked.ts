import type { Consistency } from '../../node/ports/index.js'
import type { AnsweredCaller } from '../reading/index.js'

/** Who asks, and how new the answer must be. */
export interface Asked {
  readonly consistency: Consistency
  readonly caller: AnsweredCaller
}

/** An answer with the applied index at which it was read. */
export type AtRevision<T> = T & { readonly revision: number }
