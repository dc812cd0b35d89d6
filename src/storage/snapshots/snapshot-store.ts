/**
 * The interface to snapshots of the replicated state. A snapshot file is either complete or absent: it is written under
 * a temporary name, synced, verified and renamed. Only then may the log be compacted up to it.
 */
import type { SnapshotMeta } from '../../raft/index.js'

export interface SnapshotHead extends SnapshotMeta {
  /** 32 bytes in hex. A snapshot of another cluster is refused. */
  readonly clusterId: string
  /** The hex chain value of the Raft log at `index`, from which the installing node's log continues. */
  readonly chain: string
  /** The hex state digest at `index`. */
  readonly stateDigest: string
}

export interface SnapshotInfo extends SnapshotHead {
  /** The size of the whole file in bytes. */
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

export interface SnapshotStore {
  /** Returns the newest complete snapshot at or below `atMost`, or null. */
  latest(atMost?: number): SnapshotInfo | null
  /** The records must be in code-unit order of their keys. Errors from them are passed on unchanged. */
  save(
    head: SnapshotHead,
    records: AsyncIterable<readonly [key: string, value: Uint8Array]>,
  ): Promise<SnapshotInfo>
  /** Reads bytes of the snapshot at this index for a peer. Returns null if the snapshot has been removed. */
  read(index: number, offset: number, length: number): Promise<Uint8Array | null>
  info(index: number): SnapshotInfo | null
  /** Yields all records in batches, each verified first. Throws STORE_DAMAGED. */
  records(index: number): AsyncIterable<readonly (readonly [key: string, value: Uint8Array])[]>
  /** Only one transfer runs at a time. Asking for the same snapshot resumes it, and asking for another aborts it. */
  receive(info: SnapshotInfo): Promise<SnapshotReceiver>
  /** Removes the snapshots below `index`, except those that a peer has read recently. */
  removeBelow(index: number): Promise<void>
  close(): Promise<void>
}
