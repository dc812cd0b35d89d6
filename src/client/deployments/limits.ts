export const deploymentLimits = {
  /** With the prefix and the digest, a target stays within the 512 bytes of a path. */
  targetBytesMax: 400,
  targetSegmentsMax: 16,
  /** The artifact's name, and each field of its source. An image name has at most 255 characters, its tag 128. */
  textBytesMax: 400,
  /** The text of a manifest. Comments, indentation and the data of Secrets do not enter the release. */
  manifestBytesMax: 8 * 1024 * 1024,
  /** The objects as JSON. With the signed body and the reason, they fit the 1 MiB of a command. */
  releaseBytesMax: 920 * 1024,
  /** Each takes about 370 bytes and the target's name twice, of the 40 KiB of a signed body. */
  releaseImagesMax: 80,
  /** Earlier changes and values of a release's path in which the gate looks for the same release. */
  releasesSearchedMax: 50,
  /** Lines in the summary of an infrastructure plan. */
  planLinesMax: 5000,
  planJsonBytesMax: 256 * 1024 * 1024,
  planReadMsMax: 5 * 60 * 1000,
} as const
