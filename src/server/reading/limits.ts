/** docs/limits.md says what happens above each limit. */

/** An answer of more bytes is a large one. */
export const smallAnswerBytesMax = 256 * 1024
/** Large answers that are being made or sent at one time, on all ports of a process. */
export const largeAnswersMax = 32
/** The share of one host. It is large because many readers may sit behind one proxy. */
export const largeAnswersPerHostMax = 24
export const largeAnswersPerConnectionMax = 2
/** A caller that has not received its large answer after this time is disconnected if others wait. */
export const largeAnswerStallMs = 10_000
