/**
 * The interface to snapshots of the replicated state. A snapshot file is either complete or absent: it is written under
 * a temporary name, synced, verified and renamed. Only then may the log be compacted up to it.
 */
import type { SnapshotMeta } from '../../../core/raft/index.js'

/** A null value deletes the record. */
export type RecordChange = readonly [key: string, value: Uint8Array | null]

export interface SnapshotHead extends SnapshotMeta {
  /** 32 bytes in hex. A snapshot of another cluster is refused. */
  readonly clusterId: string
  /** The hex chain value of the Raft log at `index`, from which the installing node's log continues. */
  readonly chain: string
  /** The hex state digest at `index`. */
  readonly stateDigest: string
  /**
   * The snapshot on which an increment builds. It names a state and not a file, so a whole file of that state can take
   * the place of all earlier increments.
   */
  readonly follows?: { readonly index: number; readonly stateDigest: string }
}

export interface SnapshotInfo extends SnapshotHead {
  /** In bytes. A store gives the size of an increment together with the files on which it builds. */
  readonly size: number
  /** The hex digest of the file's last block, which covers all earlier blocks (see snapshot-file.ts). */
  readonly digest: string
}

/** Returns true if the records give the state digest that the snapshot names. Its errors are passed on unchanged. */
export type StateCheck = (
  info: SnapshotInfo,
  records: AsyncIterable<readonly (readonly [key: string, value: Uint8Array])[]>,
) => Promise<boolean>

/** Receives the bytes of a peer's snapshot in order, in chunks of any size. */
export interface SnapshotReceiver {
  /** The size of the verified blocks stored so far. An interrupted transfer resumes at this offset. */
  readonly storedBytes: number
  /**
   * Throws FETCHED_DAMAGED if a block does not match its digest. The block is dropped, and the transfer may resume at
   * `storedBytes`, even from another peer.
   */
  write(part: Uint8Array): Promise<void>
  /**
   * Syncs the file, verifies it against `info` and `isState`, and renames it into place. If it is incomplete or does
   * not match, it is discarded and FETCHED_DAMAGED is thrown.
   */
  finish(isState?: StateCheck): Promise<SnapshotInfo>
  abort(): Promise<void>
}

export interface WholeRequest {
  /** 0 asks for a recent snapshot, at or above `minIndex` if there is one. */
  readonly index: number
  readonly minIndex?: number | undefined
  /** Wait while a file is made for an earlier request, instead of throwing BUSY. */
  readonly isPatient?: boolean
}

export interface SnapshotStore {
  /** Returns the newest complete snapshot at or below `atMost`, or null. */
  latest(atMost?: number): SnapshotInfo | null
  /** The records must be in code-unit order of their keys. Errors from them are passed on unchanged. */
  save(
    head: SnapshotHead,
    records: AsyncIterable<readonly [key: string, value: Uint8Array]>,
  ): Promise<SnapshotInfo>
  /** False once the increments of this snapshot are as large as its whole file, or one of its files is damaged. */
  takesIncrement(index: number): boolean
  /**
   * Like `save`, for the changes since the snapshot at `after`. `pause` is awaited between the steps of a merge with
   * earlier increments, and may throw to abandon it.
   */
  saveIncrement(
    head: SnapshotHead,
    changes: AsyncIterable<RecordChange>,
    options: { readonly after: number; readonly pause: () => Promise<void> },
  ): Promise<SnapshotInfo>
  /** Returns a snapshot as one file for `read`, and joins its increments first if it has any. Null if it is gone. */
  whole(request: WholeRequest): Promise<SnapshotInfo | null>
  /** Reads bytes of the whole file at this index for a peer. Returns null if there is none. */
  read(index: number, offset: number, length: number): Promise<Uint8Array | null>
  info(index: number): SnapshotInfo | null
  /** Yields all records in batches, each verified first. Throws STORE_DAMAGED. */
  records(index: number): AsyncIterable<readonly (readonly [key: string, value: Uint8Array])[]>
  /** Only one transfer runs at a time. Asking for the same snapshot resumes it, and asking for another aborts it. */
  receive(info: SnapshotInfo): Promise<SnapshotReceiver>
  /** Removes the snapshots below `index`, except those that a peer has read recently, or that a kept one builds on. */
  removeBelow(index: number): Promise<void>
  close(): Promise<void>
}
