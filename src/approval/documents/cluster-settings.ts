/** What the cluster as a whole has one value of, below `/sys/cluster/`. */
import { clockPath, featureLevelPath, features } from '../bodies/features.js'
import { integer, invalid, oneOf, type Check } from '../forms/shape.js'
import { limits } from '../limits.js'
import type { Ms } from '../types.js'
import { followsAny, neverWeakens, type DocumentKind } from './document-kind.js'

export const auditFromPath = '/sys/cluster/auditFrom'

/** What each may follow, the state machine says: it knows the log. */
const setting = {
  change: 'node',
  mayDelete: false,
  mayFollow: followsAny,
  weakens: neverWeakens,
} as const

/** Which rules all entries from here on are judged by. */
export const featureLevelRow: DocumentKind<number> = {
  ...setting,
  path: featureLevelPath,
  level: features.basics,
  check: () => integer({ min: 1, max: limits.featureLevelNumberMax }),
}

/** The first leaf of the audit log that is kept. */
export const auditFromRow: DocumentKind<number> = {
  ...setting,
  path: auditFromPath,
  level: features.auditLog,
  check: () => integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
}

/**
 * `off`: detectors speak, and nothing follows. That loosens nothing: like a revoked key it takes power away, and a
 * machine that errs is stopped at once.
 */
export const automationRow: DocumentKind<'on' | 'off'> = {
  ...setting,
  path: '/sys/cluster/automation',
  level: features.automaticRollback,
  check: () => oneOf('on', 'off'),
}

/** The log time to go on from. */
export const clockRow: DocumentKind<Ms> = {
  ...setting,
  path: clockPath,
  level: features.clockReset,
  check: () => integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
}

export const noiseAcknowledgedPath = '/sys/cluster/noiseAcknowledged'

/** The log index up to which people have looked into the forged entries. */
export const noiseAcknowledgedRow: DocumentKind<number> = {
  ...setting,
  path: noiseAcknowledgedPath,
  level: features.safeguards,
  check: () => integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
}

export const notUsedYet: Check = (_value, at) => invalid(at, 'is not used at this feature level')

/** How many nodes cosign a checkpoint. The name is taken, and no feature level has values for it yet. */
export const cosignQuorumRow: DocumentKind<never> = {
  ...setting,
  path: '/sys/cluster/cosignQuorum',
  level: features.auditLog,
  check: () => notUsedYet,
}
