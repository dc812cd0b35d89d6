/** Limits of the listener that `init --invite` runs. See docs/reference/limits.md#creating-a-cluster-by-invitation. */
export const foundingLimits = {
  /** Requests of people and nodes. Exceeded: `CALLER_REFUSED`. */
  arrivalsMax: 64,
  /** Open connections. Exceeded: the connection is closed. Unlisted. */
  connectionsMax: 256,
  /** One request. Exceeded: `CALLER_REFUSED`. Unlisted. */
  requestBytesMax: 16 * 1024,
  /** The founder's answer. Exceeded: `INPUT_INVALID`. Unlisted. */
  // Genesis may have 1 MiB. It is sent twice to a node, and as a JSON string.
  answerBytesMax: 5 * 1024 * 1024,
  /** One connection. Exceeded: the connection is closed. Unlisted. */
  connectionMsMax: 20_000,
  /** `--timeout`, the lifetime of the invitation. Exceeded: `USAGE`. */
  invitationMsMax: 24 * 3_600_000,
} as const
