export const deploymentLimits = {
  /** With the prefix and the digest, a target stays within the 512 bytes of a path. */
  targetBytesMax: 400,
  targetSegmentsMax: 16,
  /** The artifact's name, and each field of its source. An image name has at most 255 characters, its tag 128. */
  textBytesMax: 400,
} as const
