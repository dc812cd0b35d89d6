/** Limits of the agent that applies releases. docs/limits.md says what happens when they are exceeded. */
export const usualRolloutWaitMs = 600_000
/** The webhook may hear of a release later than the agent, and a new kind takes a moment to be served. */
export const refusalPatienceMs = 30_000
export const releasesRememberedMax = 8
export const statefulPodsMax = 1_000
export const kubectlOutputBytesMax = 128 * 1024 * 1024
