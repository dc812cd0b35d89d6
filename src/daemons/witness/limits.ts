/** Bounds of the port of a witness. docs/limits.md says what happens above. */

/** Many logs and monitors; the rest waits or is refused. */
export const connectionsMax = 256
/** A note of 1 MiB, 63 hash lines and the line of the old size. */
export const bodyBytesMax = 1024 * 1024 + 4096
export const headerBytesMax = 8192
export const requestTimeoutMs = 10_000
export const keepAliveTimeoutMs = 30_000
/** Logs of one witness: its whole state is written for each answer. */
export const logsMax = 256
