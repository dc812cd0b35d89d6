/** Finds the secrets that the cluster already holds in plain text. Sealing the same value would not end the leak. */
import { globMatches, isSystemPath, type Path } from '../../../core/approval/index.js'
import type { EntryView } from '../../../domain/queries/index.js'
import { isSuspect } from '../../../domain/risk/index.js'
import { readPolicies } from '../../../client/api/internal.js'
import type { CountersignClient } from '../../../client/api/index.js'
import { readFalseAlarms } from '../plan/plan-rewrite.js'
import { plainOf } from '../read/read-settings.js'

export async function findStoredSecrets(
  client: CountersignClient,
  clusterId: string,
  entries: readonly EntryView[],
): Promise<readonly Path[]> {
  const suspects = entries.filter(
    ({ path, content }) =>
      !isSystemPath(path) && isSuspect({ path, value: plainOf(content) ?? null }),
  )
  if (suspects.length === 0) return []
  const marked = new Set(await readFalseAlarms(client, clusterId, suspects))
  const exempt = (await readPolicies(client))
    .policies()
    .flatMap(({ document }) => document.rules.flatMap((rule) => rule.notSecret ?? []))
  return suspects
    .map(({ path }) => path)
    .filter((path) => !marked.has(path) && !exempt.some((glob) => globMatches(glob, path)))
}
