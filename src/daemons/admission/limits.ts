/** Bounds and times of the admission webhook. docs/limits.md says what happens above. */
export const admissionLimits = {
  /** The API server takes objects of up to 3 MiB, and the review of an update has two. */
  reviewBytesMax: 8 * 1024 * 1024,
  /** TLS brings 16 KiB at a time, and Go writes no less than 4 KiB. */
  reviewPiecesMax: 16_384,
  /** A container counts three times: itself, its name and its image. The largest pod has some thousands. */
  valuesReadMax: 131_072,
  bytesInFlightMax: 128 * 1024 * 1024,
  imagesMax: 256,
  /** A name of 255 characters, a tag of 128, and a digest. */
  imageLengthMax: 512,
  imagesShownMax: 8,
  connectionsMax: 2048,
  requestTimeoutMs: 10_000,
  /** The API server closes idle connections after 90 s. If we were first, a review could be lost on its way. */
  idleTimeoutMs: 120_000,
  catchUpMs: 15_000,
  /** Idle nodes sign a checkpoint every 90 s. */
  silenceMs: 150_000,
  logWaitingBytesMax: 1024 * 1024,
  namespacesMax: 4096,
  exceptionsMax: 128,
  kindsMax: 64,
  patternsMax: 32,
} as const
