/** Limits of what detectors compute and send to the leader. Users do not meet these. */

/** The most that log time lags when a command is applied. */
export const logTimeBehindMaxMs = 10_000
/** Size of a statement with its evidence, as a follower sends it to the leader. */
export const statementBytesMax = 128 * 1024
/** Per node and window. A node repeats each statement every second until it is in the log. */
export const statementsInWindowMax = 50
export const statementWindowMs = 10_000
export const evidenceSamplesMax = 60
export const evidenceChangesMax = 10
/** Past values that one check may process to start canary comparisons. Further comparisons start in later checks. */
export const valuesBegunMax = 200_000
