/** Limits of a witness's port. docs/limits.md says what happens when one is exceeded. */

/** Enough for many logs and monitors. Further connections are refused. */
export const connectionsMax = 256
/** Room for a note of 1 MiB, 63 hash lines and the line with the old size. */
export const bodyBytesMax = 1024 * 1024 + 4096
export const headerBytesMax = 8192
export const requestTimeoutMs = 10_000
export const keepAliveTimeoutMs = 30_000
/** Logs per witness. The whole state is rewritten for each cosignature. */
export const logsMax = 256
