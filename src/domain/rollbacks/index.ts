/** Says how a change can be undone, and what that writes. */
export {
  blockedUndoAdvice,
  ratifyAdvice,
  rolloutAdvice,
  rolloutCommand,
  steeringAdvice,
  undoAdvice,
} from './next-commands.js'
export {
  describeRollback,
  isDependedOn,
  isRollbackFrozen,
  levelStaysText,
  onlyAlarms,
  raisesLevel,
  rollbackNeedsText,
  staysForSecretText,
  ungrantedPlanText,
} from './rollback-texts.js'
export {
  restoredBase,
  rollbackWrites,
  skipsEndedValues,
  type RollbackWrites,
} from './rollback-writes.js'
