import { decodeGenesis, foundingLevelOf } from '../../core/approval/index.js'

/**
 * Returns the level at which a cluster begins, if that is above its `featureLevel`. A node of version 0.4 would take such a
 * genesis and apply the older rules, so its data directory or its enrolment must stop it.
 */
export function unstatedLevelOf(genesisBytes: Uint8Array): number | undefined {
  const decoded = decodeGenesis(genesisBytes)
  if (decoded.kind === 'refused') return undefined
  const level = foundingLevelOf(decoded.genesis)
  return level > decoded.genesis.featureLevel ? level : undefined
}
