/** Limits of what a pipeline asks to deploy. See docs/reference/limits.md#deployments. Exceeded: `INPUT_INVALID`. */
export const deploymentLimits = {
  /** A target. With the prefix and the digest, a target stays within the 512 bytes of a path. */
  targetBytesMax: 400,
  /** Segments of a target. */
  targetSegmentsMax: 16,
  /** The artifact's name, repository and commit, each. An image name has at most 255 characters, its tag 128. */
  textBytesMax: 400,
  /** A manifest, or a file for `--pin`. Comments, indentation and the data of Secrets do not enter the release. */
  manifestBytesMax: 8 * 1024 * 1024,
  /** The objects of a release, as JSON. With the signed body and the reason, they fit the 1 MiB of a command. */
  releaseBytesMax: 920 * 1024,
  /**
   * Different digests in a release. Each takes about 370 bytes and the target's name twice, of the 40 KiB of a signed
   * body.
   */
  releaseImagesMax: 80,
  /** A target's latest releases and changes that the gate searches. Exceeded: an older one counts as new. Unlisted. */
  releasesSearchedMax: 50,
  /** Changes in an infrastructure plan. */
  planLinesMax: 5000,
  /** The output of `show -json` for a plan. */
  planJsonBytesMax: 256 * 1024 * 1024,
  /** The time that `show -json` takes. */
  planReadMsMax: 5 * 60 * 1000,
} as const
