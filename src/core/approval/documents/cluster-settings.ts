import { clockPath, featureLevelPath, features } from '../bodies/features.js'
import { integer, invalid, oneOf, type FormCheck } from '../forms/shape.js'
import { limits } from '../limits.js'
import type { Ms } from '../types.js'
import { followsAny, neverWeakens, type DocumentKind } from './document-kind.js'

export const auditFromPath = '/sys/cluster/auditFrom'

/** The state machine checks whether a new value of these settings is allowed, because that depends on the log. */
const setting = {
  change: 'node',
  mayDelete: false,
  mayFollow: followsAny,
  weakens: neverWeakens,
} as const

/** The feature level for all later entries. */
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

/** With `off`, detectors still report but trigger no action. That only removes power, so it is never delayed. */
export const automationRow: DocumentKind<'on' | 'off'> = {
  ...setting,
  path: '/sys/cluster/automation',
  level: features.automaticRollback,
  check: () => oneOf('on', 'off'),
}

/** The log time to continue from. */
export const clockRow: DocumentKind<Ms> = {
  ...setting,
  path: clockPath,
  level: features.clockReset,
  check: () => integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
}

export const noiseAcknowledgedPath = '/sys/cluster/noiseAcknowledged'

/** The log index up to which operators have reviewed the forged entries. */
export const noiseAcknowledgedRow: DocumentKind<number> = {
  ...setting,
  path: noiseAcknowledgedPath,
  level: features.safeguards,
  check: () => integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
}

export const notUsedYet: FormCheck = (_value, at) =>
  invalid(at, 'is not used at this feature level')

/** The number of nodes that must cosign a checkpoint. The path is reserved, and no feature level accepts a value. */
export const cosignQuorumRow: DocumentKind<never> = {
  ...setting,
  path: '/sys/cluster/cosignQuorum',
  level: features.auditLog,
  check: () => notUsedYet,
}
