import type { NodeHealth } from '../../../domain/incidents/index.js'
import type { NodeFailure } from '../ports/index.js'

/** Enough for days of a flapping node, in a few kilobytes. */
export const failuresKeptMax = 200

/** Remembers when each member was unhealthy, for the page's timeline. The record ends with the process. */
export class FailureRecord {
  #failures: readonly NodeFailure[] = []

  /** Oldest first. */
  get all(): readonly NodeFailure[] {
    return this.#failures
  }

  /** Takes the health of all members. The failure of a node that is no longer a member ends. */
  examined(members: readonly NodeHealth[], nowMs: number): void {
    const unhealthy = new Map(
      members.filter(({ symptoms }) => symptoms.length > 0).map((one) => [one.node, one]),
    )
    const known = this.#failures.map((failure) => {
      if (failure.until !== null) return failure
      const health = unhealthy.get(failure.node)
      if (health === undefined) return { ...failure, until: nowMs }
      unhealthy.delete(failure.node)
      return { ...failure, symptoms: [...new Set([...failure.symptoms, ...health.symptoms])] }
    })
    const begun = [...unhealthy.values()].map(({ node, since, symptoms }) => {
      return { node, from: since, until: null, symptoms }
    })
    const all = [...known, ...begun]
    const firstKept = all.length - failuresKeptMax
    this.#failures = all.filter(({ until }, at) => at >= firstKept || until === null)
  }
}
