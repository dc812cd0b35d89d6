/** What a replica is asked about a proposed flag, and what it answers (docs/reference/trials.md#simulation-of-flags). */

export interface FlagQuestion {
  /** The proposer, whose allowance pays for the answer. */
  readonly author: string
  readonly path: string
  /** Canonical JSON. Absent for a new flag. */
  readonly before?: string
  readonly after: string
}

/** Every count has noise in it, and is absent if it is zero or too small to say. */
export interface SimulatedFlag {
  readonly path: string
  /** `counted` has all counts, `few-users` has only `keyless`, and the others have none. */
  readonly outcome: 'counted' | 'few-users' | 'too-large' | 'proposer-limit' | 'replica-limit'
  /** The users with a targeting key. `changed` and `rules` are about them. */
  readonly users?: number
  /** The distinct contexts without one. */
  readonly keyless?: number
  /** The users who get another value than before, or than `otherwise` if the flag is new. */
  readonly changed?: number
  readonly isNew?: boolean
  /** The new and edited rules that have conditions. */
  readonly rules?: readonly SimulatedRule[]
  /** How many more of those there are. */
  readonly rulesLeftOut?: number
}

export interface SimulatedRule {
  /** The first rule is 1. */
  readonly position: number
  /** The users who meet its conditions, whatever its percentage and the earlier rules. */
  readonly matched?: number
  /** The users who would meet them only if case were ignored. */
  readonly matchedWithoutCase?: number
  /** An attribute of the rule that no user has, or too few to say. */
  readonly missingAttribute?: string
}

/** What one program of a service has found about a change. It is no trial, and counts for no rule. */
export interface Simulation {
  readonly service: string
  readonly flags: readonly SimulatedFlag[]
  /** More flags are still to come. */
  readonly isRunning?: boolean
  /** The change has more flags than are simulated. */
  readonly hasMore?: boolean
}
