/** Limits on the wire, in bytes unless the name says otherwise. See docs/reference/limits.md#peer-port. */

const KiB = 1024
const MiB = 1024 * KiB

/** One gRPC message. This is gRPC's default. Exceeded: the stream ends. */
export const messageBytesMax = 4 * MiB

/** One part of a snapshot in a fetch. Exceeded: another part follows. */
export const fetchedPartBytesMax = 256 * KiB

/** Fields in one gRPC request, also on the client port. The largest report of replicas has 70,000. Exceeded: `TOO_LARGE`. */
export const requestFieldsMax = 100_000

// Users do not meet the rest.
/**
 * A batch of Raft messages is split into frames of this size; a larger message goes alone. An append holds at most 3
 * MiB (`raft.appendBytesMax`) or one command of up to 2 MiB, so a frame stays below {@link messageBytesMax}.
 */
export const frameBytesTarget = 1 * MiB
/** Length of an id, address or other short string in a frame, in UTF-16 code units. */
export const wordLengthMax = 512
/** Messages in one frame. */
export const frameMessagesMax = 4096
/** Hashes in one audit log proof. A tree of 2^64-1 leaves is 64 levels high. */
export const hashPathMax = 64
/** Node ids in one list of a configuration. Far more than a cluster has. */
export const configurationIdsMax = 256
/** Changes that a replica names as troubled in the request for a lease. */
export const troubledTrialsMax = 32
