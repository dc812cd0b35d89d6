import { invariant } from '../../base/invariant.js'
import { trace, type Core } from './core.js'
import { quorumValue } from './majority.js'
import { logIndex, type Entry, type LogIndex, type SnapshotMeta } from './types.js'

/**
 * Commits up to the highest index that a quorum has stored. The leader's own disk counts only if it is a voter. The
 * entry must be from the current term, because an older entry can still be overwritten even if a majority has it
 * (3.6.2, figure 3.7).
 */
export function advanceCommit(core: Core): void {
  if (core.role.kind !== 'leader') return
  const { peers } = core.role
  const replicated = quorumValue(core.configurations.inForce.configuration, (voter) =>
    voter === core.id ? core.log.durableIndex : (peers.get(voter)?.matchIndex ?? 0),
  )
  const index = logIndex(replicated)
  if (index > core.commitIndex && core.log.termAt(index) === core.currentTerm) {
    commitTo(core, index)
  }
}

/** Raises this node's commit index. A lower index is ignored. */
export function commitTo(core: Core, index: LogIndex): void {
  if (index <= core.commitIndex) return
  invariant(index <= core.log.lastIndex, 'only what is in the log is committed', { index })
  if (core.role.kind === 'leader') {
    core.role.uncommittedBytes -= core.log.payloadBytes(core.commitIndex, index)
  }
  core.commitIndex = index
  core.configurations.committedTo(index)
  trace(core, 'Commit', { index })
}

/**
 * Returns the snapshot to restore, once the write that drops the old log is durable; otherwise null. The state machine
 * restores it after all entries returned earlier. Later entries wait until the restore is reported as applied.
 */
export function takeRestore(core: Core): SnapshotMeta | null {
  const { restoring } = core
  if (restoring === null || restoring.handedOut) return null
  const { snapshot } = restoring
  if (core.log.durableIndex < snapshot.index) return null
  core.restoring = { snapshot, handedOut: true }
  core.applyingIndex = snapshot.index
  return snapshot
}

/**
 * Returns the next entries to apply, in order and each once. They are committed and also durable on this node.
 * `applyingBytesMax` limits how many are outstanding.
 */
export function takeApply(core: Core): readonly Entry[] {
  if (core.restoring !== null) return []
  const end = Math.min(core.commitIndex, core.log.durableIndex)
  const first = logIndex(core.applyingIndex + 1)
  const limit = core.options.limits.applyingBytesMax
  let last = core.applyingIndex
  while (last < end && (core.applyingBytes < limit || last === core.appliedIndex)) {
    last = logIndex(last + 1)
    core.applyingBytes += core.log.entryAt(last).payload.length
  }
  core.applyingIndex = last
  return last < first ? [] : core.log.range(first, last)
}

export function applied(core: Core, index: LogIndex): void {
  invariant(index <= core.applyingIndex, 'only what was handed out can be applied', {
    index,
    applyingIndex: core.applyingIndex,
  })
  if (index <= core.appliedIndex) return
  // A snapshot install dropped the log, so the sizes of the outstanding entries are unknown. No entries are added
  // during a restore, so the count is reset when the last of them is applied.
  if (core.restoring === null) core.applyingBytes -= core.log.payloadBytes(core.appliedIndex, index)
  else if (index === core.applyingIndex) core.applyingBytes = 0
  core.appliedIndex = index
  if (core.restoring?.handedOut === true && index === core.restoring.snapshot.index) {
    core.restoring = null
  }
}
