import type { Genesis, Governed, Person } from '../../core/approval/index.js'
import { reporterId } from './default-rollouts.js'

/**
 * Returns undefined unless the person may hold the keys that `init` left. Genesis names the founders, but not which of
 * them ran `init`, nor where its files are now.
 */
export function founderKeysOf(
  governed: Governed,
  genesis: Genesis,
  { id, kind }: Person,
): { readonly hasFirstReporterKey: boolean } | undefined {
  if (kind !== 'human' || !genesis.people.some((one) => one.id === id)) return undefined
  const hasFirstReporterKey = genesis.keys.some(
    ({ person, keyId }) => person === reporterId && governed.key(keyId)?.status === 'active',
  )
  return { hasFirstReporterKey }
}
