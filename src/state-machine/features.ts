/**
 * From which feature level on the state machine does more. Every entry is checked by the level that is committed at
 * its index, by every later build (docs/protocol.md#approval-model lists them). Which message, kind, field or path needs
 * which level stands with the decoders, in approval/bodies/features.ts.
 */
import { featureLevelMax } from '../approval/index.js'
import { CountersignError } from '../base/errors.js'

/** There is an audit log. */
export const auditLevel = 3
/** A rollback is granted with a change. */
export const levelOfRollback = 5
/** A cluster may have been restored. */
export const levelOfEpochs = 8

/** A build cannot check entries of a level that it does not know, so it must not run. Throws VERSION_UNKNOWN. */
export function requireKnownLevel(level: number): void {
  if (level <= featureLevelMax) return
  throw new CountersignError(
    'VERSION_UNKNOWN',
    `The cluster has committed feature level ${level}; this build knows ${featureLevelMax}.`,
    { details: { committed: level, known: featureLevelMax } },
  )
}
