/** The state machine as nodes and tools use it: `apply`, and every query of its state. */
import type {
  Genesis,
  RecoverBody,
  Hex16,
  Hex32,
  Path,
  Revision,
} from '../../core/approval/index.js'
import type { ReadPrefixes } from '../../base/prefixes.js'
import type { MapProof } from '../../core/audit/index.js'
import type { Json } from '../../core/signing/index.js'
import { auditFacts } from './audit/audit-facts.js'
import type { AuditFacts } from '../../core/state-machine/audit/certify.js'
import {
  nodesEvidenceOf,
  retentionOf,
  type NodesEvidence,
  type Retention,
} from './audit/evidence.js'
import { logOriginOf } from '../../core/state-machine/audit/log-keys.js'
import { deriveConstants, type ReadContext } from '../../core/state-machine/apply-context.js'
import type { Command } from '../../core/state-machine/index.js'
import { StateMachine } from '../../core/state-machine/machine.js'
import type { RecordSource } from '../../core/state-machine/state/record-reader.js'
import {
  checkLaterEpoch,
  logSigners,
  restoreOf,
  type LogSigners,
  type Restore,
} from './epoch-document.js'
import { genesisState } from '../../core/state-machine/state/genesis-state.js'
import { timedPendingOf, type TimedPending } from './deadlines.js'
import { membershipOf, type Membership } from './membership.js'
import { createReads, type MachineReads } from './reads.js'
import { stateFrom, openStoredState } from '../../core/state-machine/state/restore.js'
import type { MachineStatus } from './views.js'
import { catchUp, type CatchUpStep } from './values/catch-up.js'
import type { EntryRow } from '../../core/state-machine/state/records.js'
import type { WatchAudience, WrittenBatch } from './values/watch.js'

/** The public members of the class, so that a wrapper can stand in for it. */
export type Machine = Pick<QueriedMachine, keyof QueriedMachine>

export function createMachine(genesis: Genesis, clusterId: Hex32): Machine {
  const constants = deriveConstants(genesis, clusterId)
  return new QueriedMachine(constants, genesisState(constants).state)
}

/** Builds a machine in memory from the records of a state, in any order. Throws STORE_DAMAGED. */
export function restoreMachine(
  genesis: Genesis,
  clusterId: Hex32,
  records: Iterable<readonly [key: string, value: Uint8Array]>,
): Machine {
  return new QueriedMachine(deriveConstants(genesis, clusterId), stateFrom(records))
}

/**
 * Opens a machine on a store that holds the state with this digest, and reads records on demand. Returns null if the
 * store's derived data belongs to another state; a `StateIndexer` rebuilds it. `cacheShare` scales the cache sizes.
 * Throws STORE_DAMAGED.
 */
export function openMachine(
  genesis: Genesis,
  clusterId: Hex32,
  stored: { readonly source: RecordSource; readonly digest: Hex32; readonly cacheShare?: number },
): Machine | null {
  const state = openStoredState(stored.source, stored.digest, stored.cacheShare)
  return state && new QueriedMachine(deriveConstants(genesis, clusterId), state)
}

class QueriedMachine extends StateMachine {
  /** It stays the same object when a snapshot replaces the state. */
  readonly reads: MachineReads = createReads(
    () => this.context(),
    (command, verify, look, atMs) => this.attempt(command, verify, look, atMs),
  )

  private context(): ReadContext {
    return { constants: this.constants, state: this.state, reader: this.reader }
  }

  /** Returns the id of the change if the command proposes its first revision, and its short id must be new. */
  idOpenedBy(command: Command): Hex16 | undefined {
    if (command.kind !== 'submit') return undefined
    const read = this.parseCache.take(command, this.featureLevel)
    if (read.kind !== 'ok') return undefined
    const { word, body } = read.parsed.message
    return word === 'propose' && body.revision === 1 ? body.changeId : undefined
  }

  /**
   * Returns the writes under `prefix` after `revision`, in log order: the same batches that a live watch got from the
   * events. Without `viewer`, the reader is anonymous.
   */
  *writtenSince(
    revision: Revision,
    reads: ReadPrefixes,
    viewer?: WatchAudience,
  ): Iterable<WrittenBatch> {
    for (const step of this.catchUp(revision, reads, viewer)) yield* step
  }

  /** Like {@link writtenSince}, in small steps between which entries may be applied. */
  catchUp(
    revision: Revision,
    reads: ReadPrefixes,
    viewer?: WatchAudience,
  ): IterableIterator<CatchUpStep> {
    return catchUp({ current: () => this.state, reads, viewer }, revision)
  }

  timedPending(): TimedPending {
    return timedPendingOf(this.context())
  }

  status(): MachineStatus {
    return this.reads.status()
  }

  /** Returns the same object until a change under `/sys/nodes/` is activated. */
  membership(): Membership {
    return membershipOf(this.state)
  }

  /** Returns null below feature level 3. */
  audit(): AuditFacts | null {
    return this.state.isAudited
      ? auditFacts(this.state, logOriginOf(this.constants, this.state))
      : null
  }

  /** Returns the signers of the audit log whose epoch begins with this restore. Pass null for the first epoch. */
  logSigners(signed: Json): LogSigners | null {
    return logSigners(this.context(), signed)
  }

  /** Returns the restore with which this epoch began, or null in the first epoch. */
  restore(): Restore | null {
    return restoreOf(this.state)
  }

  /** Returns the body of a later epoch's restore if enough people known here signed it, or else null. */
  laterEpoch(signed: Json): RecoverBody | null {
    const recovery = checkLaterEpoch(this.context(), signed)
    return recovery?.kind === 'ok' ? recovery.body : null
  }

  nodesEvidence(): NodesEvidence {
    return nodesEvidenceOf(this.context())
  }

  retention(): Retention {
    return retentionOf(this.state)
  }

  /** Returns the record of a value as it is hashed, with its salt. Null if the path is not set. */
  storedEntry(path: Path): EntryRow | null {
    return this.state.entries.get(path) ?? null
  }

  /** Returns a record's Merkle proof against the state root (`post`) in the last leaf. Null without an audit log. */
  proveRecord(key: string): MapProof | null {
    return this.state.isAudited ? this.state.map.prove(key) : null
  }
}
