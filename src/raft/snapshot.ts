/**
 * Snapshots between nodes (chapter 5). The leader offers its latest one to a peer whose entries are
 * compacted away; the content travels outside the core; the peer installs it and acknowledges with
 * an ordinary match. A snapshot holds committed state only, so it stays valid when the leader or the
 * term changes while it is on its way.
 */
import { invariant } from '../base/invariant.js'
import { commitTo } from './commit.js'
import { answer, send, trace, type Core } from './core.js'
import { followLeader } from './follower.js'
import { areEqual, decodeConfiguration, isSound } from './membership/configuration.js'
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

/** Each offer that helps is handed on, a repeated one too: the fetch before it may have failed. */
export function handleSnapshotOffer(core: Core, message: SnapshotOffer): void {
  const { from, snapshot, session } = message
  const { index, configuration, configurationIndex } = snapshot
  if (snapshot.term > message.term || configurationIndex > index || !isSound(configuration)) {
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
 * Of three cases: what is committed here already is ignored; where the log holds the snapshot's last
 * entry, the entries behind it are worth keeping; else the whole log gives way, whether it is too
 * short or in conflict (figure 5.3, steps 6 to 8). Then the leader learns where the logs meet.
 */
export function snapshotFetched(core: Core, snapshot: SnapshotMeta): void {
  // The fetch may have outlived a leader whose term this node never made durable.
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
  // A campaign under way claims the log that is dropped now.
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

/** Leaves behind the disk, with the write of an install when there is one. */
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
    // All that is committed here is in the leader's log too (leader completeness, 3.6.3).
    result: { kind: 'matched', matchIndex: core.commitIndex },
  }
  answer(core, reply)
}

/** A snapshot of the own state machine is synced and verified. An older one changes nothing. */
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

/** A transfer that gets on keeps its pin, however long it takes. */
export function snapshotServed(
  core: Core,
  { peer, index, bytes }: Omit<Extract<Event, { kind: 'snapshotServed' }>, 'kind'>,
): void {
  if (core.role.kind !== 'leader') return
  core.role.peers.get(peer)?.fed({ index, bytes }, core.now)
}

/** The committed configuration at an index after the latest snapshot; the log between is kept. */
function committedAt(core: Core, index: LogIndex): ConfigurationInForce {
  const { snapshot, log, configurations } = core
  if (configurations.committed.index <= index) return configurations.committed
  const entry = log.configurationUpTo(index)
  const configuration = entry === undefined ? null : decodeConfiguration(entry.payload)
  return entry === undefined || configuration === null
    ? { configuration: snapshot.configuration, index: snapshot.configurationIndex }
    : { configuration, index: entry.index }
}

/** A write removes each purged entry by its key. The rest follows in the drain that its completion brings. */
const purgedAtOnce = 2048

/**
 * Cuts off what a synced snapshot covers of the own log (5.1), less a tail for followers that are a little behind,
 * and less what is pinned. It does so in memory and asks for the same on disk, with the next write. Memory need
 * not wait for the disk: what goes is durable, applied, and in a snapshot; a crash before the write brings back a
 * log that is merely longer. Once a drain, after the messages of the drain are formed.
 */
export function compact(core: Core): void {
  const { snapshot, log, appliedIndex } = core
  const covered = snapshot.index - core.options.limits.keptEntries
  // While a restore is under way, applied lies below the anchor.
  const allowed = unpinned(core, logIndex(Math.min(covered, appliedIndex)))
  const target = logIndex(Math.min(allowed, log.anchor.index + purgedAtOnce))
  if (target <= log.anchor.index) return
  log.purge(target)
  core.output.purgeTo = target
  trace(core, 'Compact', { index: target, term: log.anchor.term })
}

/**
 * How far below `target` the pins allow to cut. A pin keeps what a follower needs that is being fed a snapshot: a
 * transfer slower than the retention would else find the log behind it cut each time, and start over for ever. It
 * ends with time and bytes, here, so that no peer holds the log for ever.
 */
function unpinned(core: Core, target: LogIndex): LogIndex {
  if (core.role.kind !== 'leader') return target
  let allowed = target
  for (const progress of core.role.peers.values()) {
    if (progress.pin === null) continue
    if (isWornOut(core, progress.pin, target)) progress.unpin()
    else allowed = logIndex(Math.min(allowed, progress.pin.index))
  }
  return allowed
}

function isWornOut(core: Core, pin: NonNullable<Progress['pin']>, target: LogIndex): boolean {
  const { pinTicksMax, pinnedBytesMax } = core.options.limits
  if (core.now - pin.sinceTicks > pinTicksMax) return true
  return core.log.payloadBytes(pin.index, target) > pinnedBytesMax
}
