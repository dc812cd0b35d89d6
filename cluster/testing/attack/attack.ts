/** An attack that `npm run attack` can run. */
import type { AttackRecord } from './attack-record.js'
import type { Target } from './target.js'

export interface Attack {
  readonly name: string
  /** The attacker's goal, in one line. */
  readonly what: string
  /** One of its actions succeeds, and docs/reference/security.md states that limit in bold. */
  readonly showsLimit?: true
  /** The attack damages the cluster, so the next attack needs a new one. */
  readonly spoilsTarget?: true
  readonly run: (record: AttackRecord, target: Target) => Promise<void>
}

/** Thrown by an attack that cannot run on this machine. The attack does not count as passed. */
export class CannotRun extends Error {
  override readonly name = 'CannotRun'
}
