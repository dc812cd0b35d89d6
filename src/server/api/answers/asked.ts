import type { Consistency } from '../../node/ports/index.js'
import type { Caller } from '../reading/index.js'

/** Who asks, and how new the answer must be. */
export interface Asked {
  readonly consistency: Consistency
  readonly caller: Caller
}

/** An answer with the applied index at which it was read. */
export type AtRevision<T> = T & { readonly revision: number }
