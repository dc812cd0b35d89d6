/** Writes the text that trust-policy.ts reads. */
import { encodeVerifierKey } from '../../signing/sign-note.js'
import type { TrustPolicy } from './trust-policy.js'

export function renderTrustPolicy(policy: TrustPolicy): string {
  const { logs, witnesses, groups, quorum, restores = [] } = policy
  const at = (url: string | undefined): string => (url === undefined ? '' : ` ${url}`)
  return [
    ...logs.map(({ key, url }) => `log ${encodeVerifierKey(key)}${at(url)}`),
    ...[...witnesses].map(
      ([name, { key, url }]) => `witness ${name} ${encodeVerifierKey(key)}${at(url)}`,
    ),
    ...[...groups].map(([name, { threshold, members }]) =>
      ['group', name, String(threshold), ...members].join(' '),
    ),
    `quorum ${quorum ?? 'none'}`,
    ...restores.map((name) => `restore ${name}`),
    ...(policy.requiresLineage ? ['require lineage'] : []),
    ...(policy.refusesStanding ? ['refuse standing'] : []),
    '',
  ].join('\n')
}
