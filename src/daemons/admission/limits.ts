/** Limits and timeouts of the admission webhook. docs/limits.md says what happens when one is exceeded. */
export const admissionLimits = {
  /** The API server accepts objects of up to 3 MiB, and the review of an update contains two. */
  reviewBytesMax: 8 * 1024 * 1024,
  /** TLS delivers up to 16 KiB at a time, and Go writes at least 4 KiB. */
  reviewPiecesMax: 16_384,
  /** A container counts as three values: itself, its name and its image. The largest pods have a few thousand. */
  valuesReadMax: 131_072,
  /** Lower, because a pod may be compared with each earlier release. */
  valuesComparedMax: 32_768,
  bytesInFlightMax: 128 * 1024 * 1024,
  imagesMax: 256,
  /** Room for a name of 255 characters, a tag of 128, and a digest. */
  imageLengthMax: 512,
  imagesShownMax: 8,
  /** Room for the longest name, target and image in a hook of Flagger. */
  hookBytesMax: 4096,
  /** kubectl indents an object to several times its stored size. */
  listedBytesMax: 32 * 1024 * 1024,
  findingsShownMax: 1000,
  connectionsMax: 2048,
  requestTimeoutMs: 10_000,
  /**
   * The API server closes idle connections after 90 s. If the webhook closed first, a review in transit could be lost.
   */
  idleTimeoutMs: 120_000,
  catchUpMs: 15_000,
  /** Idle nodes sign a checkpoint every 90 s. */
  silenceMs: 150_000,
  logWaitingBytesMax: 1024 * 1024,
  namespacesMax: 4096,
  exceptionsMax: 128,
  kindsMax: 64,
  patternsMax: 32,
  earlierReleasesMax: 16,
} as const
