/** The cause and the times of an incident in words. */
export {
  endedByText,
  isCleanRollback,
  measuredText,
  recoveredText,
  recoveryTimeText,
  tookText,
  triggerText,
} from './incident-texts.js'
