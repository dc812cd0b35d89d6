/** An attack that `npm run attack` can stage. */
import type { AttackRecord } from './attack-record.js'
import type { Target } from './target.js'

export interface Attack {
  readonly name: string
  /** What the attacker wants, in one line. */
  readonly what: string
  /** One of its deeds works, and docs/security.md says so in bold. */
  readonly showsLimit?: true
  /** The cluster is not fit for another attack after it. */
  readonly spoilsTarget?: true
  readonly stage: (record: AttackRecord, target: Target) => Promise<void>
}

/** Thrown by an attack that this machine cannot make. It does not count as passed. */
export class NotStaged extends Error {
  override readonly name = 'NotStaged'
}
