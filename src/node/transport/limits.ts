/** docs/limits.md says what happens above each limit. */

/** Connections without a valid Hello yet. Far more than all nodes of a cluster need. */
export const strangersMax = 64

/** Frames and bytes that a stream may hold unflushed before messages queue. */
export const unflushedFramesMax = 16
export const unflushedBytesMax = 8 * 1024 * 1024

/** One peer's window of appends (`raft.inflightMessagesMax`), with room for votes and replies. */
export const queuedMessagesMax = 512
export const queuedBytesMax = 16 * 1024 * 1024

/** Concurrent fetches that this node serves. */
export const fetchesMax = 4

/** Concurrent fetches per peer. A peer can resume while its last call is ending, but cannot take all slots. */
export const fetchesOfOneMax = 2
