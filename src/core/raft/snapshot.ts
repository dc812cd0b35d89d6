/**
 * Snapshot transfer and log compaction (chapter 5). The leader offers its latest snapshot to a peer that needs
 * compacted entries. The peer fetches the content outside the core, installs it, and replies with an ordinary match. A
 * snapshot holds only committed state, so it stays valid if the leader or the term changes during the transfer.
 */
import { invariant } from '../../base/invariant.js'
import { commitTo } from './commit.js'
import { answer, send, trace, type Core } from './core.js'
import { followLeader } from './follower.js'
import { areEqual, decodeConfiguration, isValidConfiguration } from './membership/configuration.js'
import { restoreConfiguration } from './membership/in-force.js'
import type { Progress } from './progress.js'
import { becomeFollower } from './roles.js'
import {
  logIndex,
  type AppendReply,
  type ConfigurationInForce,
  type Event,
  type LogIndex,
  type NodeId,
  type SnapshotMeta,
  type SnapshotOffer,
} from './types.js'

export function offerSnapshot(core: Core, peer: NodeId, progress: Progress): void {
  const message: SnapshotOffer = {
    kind: 'snapshotOffer',
    from: core.id,
    to: peer,
    term: core.currentTerm,
    session: progress.session,
    snapshot: progress.offer(core.snapshot, core.now),
  }
  send(core, message)
}

/** Requests a fetch for every useful offer, even a repeated one, because the previous fetch may have failed. */
export function handleSnapshotOffer(core: Core, message: SnapshotOffer): void {
  const { from, snapshot, session } = message
  const { index, configuration, configurationIndex } = snapshot
  if (
    snapshot.term > message.term ||
    configurationIndex > index ||
    !isValidConfiguration(configuration)
  ) {
    trace(core, 'Refused', { what: 'offer of an impossible snapshot', from })
    return
  }
  if (!followLeader(core, from)) return
  core.offered = { leader: from, term: core.currentTerm, session }
  if (core.log.matches(snapshot)) commitTo(core, snapshot.index)
  if (snapshot.index <= core.commitIndex) acknowledge(core)
  else core.output.fetchSnapshot = { from, snapshot }
}

/**
 * Handles a fetched snapshot (figure 5.3, steps 6 to 8) and tells the leader where the logs match. A snapshot within
 * the commit index is ignored. If the log contains the snapshot's last entry, the log is kept. Otherwise the log is too
 * short or conflicts, and is discarded.
 */
export function snapshotFetched(core: Core, snapshot: SnapshotMeta): void {
  // The snapshot may come from a leader whose term this node never persisted.
  if (snapshot.term > core.currentTerm) becomeFollower(core, snapshot.term, null)
  if (core.log.matches(snapshot)) commitTo(core, snapshot.index)
  if (snapshot.index > core.commitIndex) install(core, snapshot)
  acknowledge(core)
}

function install(core: Core, snapshot: SnapshotMeta): void {
  invariant(core.role.kind !== 'leader', 'a leader holds everything that is committed', {
    index: snapshot.index,
    term: snapshot.term,
    lastIndex: core.log.lastIndex,
  })
  // A running campaign advertises the log that is about to be dropped, so it must end.
  if (core.role.kind !== 'follower') becomeFollower(core, core.currentTerm, null)
  core.log.reset(snapshot, core.commitIndex)
  core.commitIndex = snapshot.index
  core.verifiedIndex = snapshot.index
  core.snapshot = snapshot
  restoreConfiguration(core, snapshot)
  core.restoring = { snapshot, handedOut: false }
  core.output.install = snapshot
  trace(core, 'InstallSnapshot', { index: snapshot.index, term: snapshot.term })
}

/** Replies to the last offer. If a snapshot is being installed, the reply waits for that write. */
function acknowledge(core: Core): void {
  const { offered } = core
  if (offered === null || offered.leader !== core.leader || offered.term !== core.currentTerm) {
    return
  }
  const reply: AppendReply = {
    kind: 'appendReply',
    from: core.id,
    to: offered.leader,
    term: core.currentTerm,
    session: offered.session,
    // The leader's log has every entry that is committed here (Leader Completeness, 3.6.3).
    result: { kind: 'matched', matchIndex: core.commitIndex },
  }
  answer(core, reply)
}

/** Records that a local snapshot is synced and verified. An older snapshot is ignored. */
export function snapshotSaved(core: Core, snapshot: SnapshotMeta): void {
  if (snapshot.index <= core.snapshot.index) return
  invariant(
    snapshot.index <= core.commitIndex && core.log.matches(snapshot),
    'a snapshot of the own state is of the committed log',
    { index: snapshot.index, term: snapshot.term, commitIndex: core.commitIndex },
  )
  const committed = committedAt(core, snapshot.index)
  invariant(
    snapshot.configurationIndex === committed.index &&
      areEqual(snapshot.configuration, committed.configuration),
    'a snapshot of the own state names the configuration that was committed there',
    { index: snapshot.index, named: snapshot.configurationIndex, committed: committed.index },
  )
  core.snapshot = snapshot
  trace(core, 'SnapshotSaved', { index: snapshot.index, term: snapshot.term })
}

/** Renews the pin of a transfer that makes progress, so that a slow transfer does not time out. */
export function snapshotServed(
  core: Core,
  { peer, index, bytes }: Omit<Extract<Event, { kind: 'snapshotServed' }>, 'kind'>,
): void {
  if (core.role.kind !== 'leader') return
  core.role.peers.get(peer)?.fed({ index, bytes }, core.now)
}

/** Returns the committed configuration at `index`, which must be after the latest snapshot. */
function committedAt(core: Core, index: LogIndex): ConfigurationInForce {
  const { snapshot, log, configurations } = core
  if (configurations.committed.index <= index) return configurations.committed
  const entry = log.configurationUpTo(index)
  const configuration = entry === undefined ? null : decodeConfiguration(entry.payload)
  return entry === undefined || configuration === null
    ? { configuration: snapshot.configuration, index: snapshot.configurationIndex }
    : { configuration, index: entry.index }
}

/** Entries are deleted key by key, so one write purges at most this many. Its completion triggers the next. */
const purgedAtOnce = 2048

/**
 * Compacts the log up to the latest synced snapshot (5.1). It keeps a tail for slightly lagging followers, and all
 * pinned entries. Entries leave memory at once and the disk with the next write. That is safe because they are applied
 * and in a snapshot: a crash before the write only leaves a longer log. Runs once per batch, after the messages are
 * built.
 */
export function compact(core: Core): void {
  const { snapshot, log, appliedIndex } = core
  const covered = snapshot.index - core.options.limits.keptEntries
  // During a restore, appliedIndex is below the anchor.
  const allowed = unpinned(core, logIndex(Math.min(covered, appliedIndex)))
  const target = logIndex(Math.min(allowed, log.anchor.index + purgedAtOnce))
  if (target <= log.anchor.index) return
  log.purge(target)
  core.output.purgeTo = target
  trace(core, 'Compact', { index: target, term: log.anchor.term })
}

/**
 * Returns how far the pins allow compaction, at most to `target`. A pin keeps the entries that a follower needs after
 * its snapshot transfer. Without it, a transfer slower than compaction would restart forever. Pins expire here by time
 * and by size, so that no peer blocks compaction indefinitely.
 */
function unpinned(core: Core, target: LogIndex): LogIndex {
  if (core.role.kind !== 'leader') return target
  let allowed = target
  for (const progress of core.role.peers.values()) {
    if (progress.pin === null) continue
    if (isPinExpired(core, progress.pin, target)) progress.unpin()
    else allowed = logIndex(Math.min(allowed, progress.pin.index))
  }
  return allowed
}

function isPinExpired(core: Core, pin: NonNullable<Progress['pin']>, target: LogIndex): boolean {
  const { pinTicksMax, pinnedBytesMax } = core.options.limits
  if (core.now - pin.sinceTicks > pinTicksMax) return true
  return core.log.payloadBytes(pin.index, target) > pinnedBytesMax
}
