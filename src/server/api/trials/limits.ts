/** Limits of the leases under which replicas try changes. See docs/reference/limits.md#trials. */

/** Silence of the replica that tries the changes of its service. Exceeded: another replica takes over. Unlisted. */
export const leaseMs = 10_000
/** Time after that replica's connection has closed. Exceeded: another replica takes over. Unlisted. */
export const hangUpMs = 2000
/** Time for which a program has no replica. Exceeded: a required trial no longer waits for it. Unlisted. */
export const awayMs = 60_000

// Users do not meet the rest.
/** The holder's call waits this long for news. */
export const longPollMs = 4000
/** One more replica of each program stands by. All of them together ask about once in `gap`. */
export const standbyMs = { least: 2000, most: 5000, gap: 10 }
/** The remaining replicas only look whether the place of the standby is free. */
export const reserveMs = { least: 5000, most: 300_000, gap: 30 }
/** The leader repeats what it knows of a program this often, and the others forget it after three times as long. */
export const retellMs = 5000
export const newsBytesMax = 64 * 1024
/** After a start, the other programs of a service get this long to appear. */
export const gatherProgramsMs = 6000
export const duePerAuthorMax = 16
/** Repeats of an inconclusive trial leave this many attempts for `--recheck`. */
export const attemptsSpared = 20
/** The replicas of a program that do not simulate its flags together ask once in `gap`, or in `gapPerService` for each service. */
export const samplerRestMs = { gap: 15_000, gapPerService: 200, most: 4 * 60 * 60 * 1000 }
/** With more services, the calls of those that simulate do not wait, and so leave room for other calls. */
export const waitingSamplersMax = 256
/** The leader repeats a simulation this often, and the other nodes keep it for that long. */
export const simulationMs = { retell: 10_000, kept: 120_000 }
/** The paths in one folder directly under `flags/`. A larger one is not simulated. */
export const flagPathsMax = 1000
