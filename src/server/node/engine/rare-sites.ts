/**
 * Points in the node where a legal but unlikely event can be forced, like BUGGIFY in FoundationDB (Zhou et al., SIGMOD
 * 2021, section 4.2). The simulator passes a {@link FaultPoint} to reach orderings that real hardware shows once in
 * years, and its campaign fails if a site is never reached. Production passes none, so a site costs one comparison.
 *
 * A site may only do what the surrounding contract allows: be late, do less at once, give up early, or retry.
 */
export const rareSites = [
  /** An output is taken after each event, instead of after all queued events. */
  'drive: each event is a drain of its own',
  /** Queued effects are written one by one, not as a group. */
  'log-writer: a group is written one by one',
  /** Acknowledgements and the `persisted` event are delayed by one iteration of the event loop. */
  'log-writer: a durable write is told late',
  /** An apply batch ends after one entry, so heartbeats pass between entries. */
  'apply-loop: a portion is one entry',
  /** Other work gets a turn between applying a batch and storing it. */
  'apply-loop: a portion is stored late',
  /** The state store is written without waiting for more batches. */
  'state-writer: a portion is stored at once',
  'snapshot-maker: a snapshot is due early',
  'snapshot-maker: a small state is saved as an increment',
  /** A finished snapshot is reported to the core late, when the log may have moved on. */
  'snapshot-maker: a snapshot is told late',
  /** A fetch is abandoned after one part. The next fetch resumes there. */
  'snapshot-fetcher: a fetch is given up after a part',
  /** The same membership change is requested twice. The core must refuse one. */
  'membership-driver: a change is asked for twice',
  /** A membership change that the state asks for is postponed to a later check. */
  'membership-driver: a change waits for a later check',
  /** A round of stamps ends without a Tick, as if no peer had answered. */
  'log-clock: a round is given up',
] as const

type RareSite = (typeof rareSites)[number]

/** Returns true to force the rare event at this site now. */
export type FaultPoint = (site: RareSite) => boolean
