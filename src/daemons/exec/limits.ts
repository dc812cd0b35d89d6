/** docs/limits.md says what happens above each limit. */
/** Linux takes no longer `NAME=text`, with the zero byte that ends it. */
export const variableBytesMax = 128 * 1024
/** The environment and the arguments together. macOS takes this much, and Linux usually twice as much. */
export const environmentBytesMax = 1024 * 1024
/** How long a program may take to end before a restart. */
export const usualStopMs = 10_000
