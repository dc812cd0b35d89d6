/** Lets a change be composed on the entries from which it was planned. */
import { CountersignError } from '../../base/errors.js'
import type { ClusterReads } from '../api/internal.js'
import type { EntryView } from '../../domain/queries/index.js'

/**
 * Returns a client that answers `get` from these entries. A concurrent write then makes
 * the change stale, and no path is read twice. Under `below`, there are no other entries.
 */
export function onBaseOf<Client extends ClusterReads>(
  entries: readonly EntryView[],
  below: string | null,
  client: Client,
): Client {
  const found = new Map(entries.map((entry) => [entry.path, entry]))
  return {
    ...client,
    get(path, options) {
      if ((below === null || !path.startsWith(below)) && !found.has(path))
        return client.get(path, options)
      const value = found.get(path)
      return value === undefined
        ? Promise.reject(new CountersignError('UNKNOWN_PATH', `Nothing is set at ${path}.`))
        : Promise.resolve({ value, revision: value.modRevision })
    },
  }
}
