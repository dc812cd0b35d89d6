/** Bounds of long reads. docs/limits.md says what happens above. */

/** An answer of more bytes is a large one. */
export const smallAnswerBytesMax = 256 * 1024
/** Large answers that are being made or sent at one time, on all ports of a process. */
export const largeAnswersMax = 32
/** A caller that has not taken its large answer after so long is disconnected when others wait. */
export const largeAnswerStallMs = 10_000
