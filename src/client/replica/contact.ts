/** Finds out whether a replica still reaches the cluster, for `revertAfterMs` (docs/reference/readers.md#going-back). */
import { CountersignError } from '../../base/errors.js'
import type { CountersignClient } from '../api/index.js'

export interface Contact {
  readonly afterMs: number
  /** Resolves to false if no node or edge has answered within `afterMs`. */
  readonly reach: (signal: AbortSignal) => Promise<boolean>
}

/** An error from the other side is an answer too: an edge has no status of a node, and a node may be starting. */
export function contactOf(
  client: Pick<CountersignClient, 'status'>,
  afterMs: number | undefined,
): Contact | undefined {
  if (afterMs === undefined) return undefined
  const reach: Contact['reach'] = (signal) =>
    client.status(undefined, { deadlineMs: afterMs, signal }).then(
      () => true,
      (thrown: unknown) => {
        const { code, details } = CountersignError.from(thrown)
        // A node whose certificate only seems too old or too new was reached. No change is to blame for the date.
        return code === 'CERTIFICATE_MISFIT'
          ? details['outOfDate'] === true
          : code !== 'UNREACHABLE'
      },
    )
  return { afterMs, reach }
}
