import { ReplicaRegistry, type RegistryOptions } from '../../../../domain/rollouts/index.js'

/** The interval at which the owner of a relay or a registry calls its `tick`. */
export const reportTickMs = 250

/** A registry with the clock of its process. A gap between two readings is a stall or a jump, not the replicas' silence. */
export class Listening {
  readonly registry: ReplicaRegistry
  readonly #wallMs: () => number
  #lastMs: number

  constructor(wallMs: () => number, options: Omit<RegistryOptions, 'startedAt'>) {
    this.#wallMs = wallMs
    this.#lastMs = Math.round(wallMs())
    this.registry = new ReplicaRegistry({ ...options, startedAt: this.#lastMs })
  }

  now(): number {
    const nowMs = Math.round(this.#wallMs())
    const gapMs = nowMs - this.#lastMs
    if (gapMs < 0) this.registry.paused(gapMs)
    else if (gapMs > 2 * reportTickMs) this.registry.paused(gapMs - 2 * reportTickMs)
    this.#lastMs = nowMs
    return nowMs
  }
}
