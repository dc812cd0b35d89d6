/** Limits and timeouts of the admission webhook. See docs/reference/limits.md#kubernetes-admission. */
export const admissionLimits = {
  /** One review, with the old and the new object. Exceeded: HTTP 413. */
  // The API server accepts objects of up to 3 MiB, and the review of an update contains two.
  reviewBytesMax: 8 * 1024 * 1024,
  /** Pieces in which one review arrives. Exceeded: HTTP 413. Unlisted. */
  // TLS delivers up to 16 KiB at a time, and Go writes at least 4 KiB.
  reviewPiecesMax: 16_384,
  /** Values on the way to the images of both objects, three for a container. Exceeded: the object is denied. Unlisted. */
  // The largest pods have a few thousand.
  valuesReadMax: 131_072,
  /** Values in an object that is compared with a release. Exceeded: the object is denied. */
  // A pod may be compared with each earlier one.
  valuesComparedMax: 32_768,
  /** Unfinished requests of all connections. Exceeded: the address that holds the most gets HTTP 429 for its oldest. */
  bytesInFlightMax: 128 * 1024 * 1024,
  /** New or changed images in one object. Exceeded: the object is denied. */
  imagesMax: 256,
  /** Characters of an image reference. Exceeded: the object is denied. */
  // Room for a name of 255 characters, a tag of 128, and a digest.
  imageLengthMax: 512,
  /** Body of a POST to `/approval/`. Exceeded: HTTP 413. Unlisted. */
  // The longest name, target and image in a hook of Flagger fit.
  hookBytesMax: 4096,
  /** One object given to `admission check --running`. Exceeded: `INPUT_INVALID`. */
  // kubectl indents an object to several times its stored size.
  listedBytesMax: 32 * 1024 * 1024,
  /** Rows of each table that it prints. Exceeded: only `--json` has the others. Unlisted. */
  findingsShownMax: 1000,
  /** Connections of each port. Exceeded: the address with the most loses its least recently used one. */
  connectionsMax: 2048,
  /** Time to receive a request. Exceeded: HTTP 408. Unlisted. */
  requestTimeoutMs: 10_000,
  /** Time between two requests on a connection. Exceeded: the connection is closed. Unlisted. */
  // The API server closes idle connections after 90 s. If the webhook closed first, a review in transit could be lost.
  idleTimeoutMs: 120_000,
  /** Time without a new checkpoint. Idle nodes sign one every 90 s. Exceeded: `fail: open` applies, if it is set. */
  silenceMs: 150_000,
  /** Log lines that wait for a slow reader. Exceeded: lines are dropped and counted. Unlisted. */
  logWaitingBytesMax: 1024 * 1024,
  /** `namespaces` of a policy, and its `warnOnly`. Exceeded: the policy is not valid. */
  namespacesMax: 4096,
  /** `exceptions` of a policy. Exceeded: the policy is not valid. */
  exceptionsMax: 128,
  /** `kinds` of a policy. Exceeded: the policy is not valid. */
  kindsMax: 64,
  /** `sharedTargets`, and items of one list in an exception, a kind or `releases`. Exceeded: the same. */
  patternsMax: 32,
  /** Earlier releases that pods are compared with. Exceeded: pods of an older one count as older than the first. */
  earlierReleasesMax: 16,

  // Users do not meet the rest.
  imagesShownMax: 8,
  catchUpMs: 15_000,
} as const
