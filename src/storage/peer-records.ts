/**
 * Stores what a node knows about its peers' disks, in two files of its data directory. Consensus does not depend on
 * them, so an unreadable file counts as empty.
 */
import { join } from 'node:path'
import { writeFailure } from './failure.js'
import { readWhole, replaceFile, systemFiles, type Files } from './files.js'
import { dataFiles } from './keys.js'

const bytesMax = 1024 * 1024

interface PeerRecord {
  readonly node: string
  readonly incarnation: string
  /** The last known end of the peer's log. */
  readonly lastTerm: number
  readonly lastIndex: number
}

/** A member that runs on an older copy of its disk. */
export interface SetBackRecord extends PeerRecord {
  readonly noticedMs: number
}

/** A member's last report about its disk. */
export interface PeerDiskRecord extends PeerRecord {
  /** The start time, which distinguishes the member's processes. It is 0 if the member did not report it. */
  readonly startedMs: number
  readonly writes: number
}

export function readSetBack(
  directory: string,
  files: Files = systemFiles,
): Promise<readonly SetBackRecord[]> {
  return read<SetBackRecord>(join(directory, dataFiles.setBack), ['noticedMs'], files)
}

export function keepSetBack(
  directory: string,
  records: readonly SetBackRecord[],
  files: Files = systemFiles,
): Promise<void> {
  return keep(directory, dataFiles.setBack, records, files)
}

export function readPeerDisks(
  directory: string,
  files: Files = systemFiles,
): Promise<readonly PeerDiskRecord[]> {
  return read<PeerDiskRecord>(join(directory, dataFiles.peerDisks), ['startedMs', 'writes'], files)
}

export function keepPeerDisks(
  directory: string,
  records: readonly PeerDiskRecord[],
  files: Files = systemFiles,
): Promise<void> {
  return keep(directory, dataFiles.peerDisks, records, files)
}

async function read<Kept extends PeerRecord>(
  path: string,
  numbers: readonly (keyof Kept)[],
  files: Files,
): Promise<readonly Kept[]> {
  const isRecord = (record: unknown): record is Kept => {
    const fields = (record ?? {}) as Partial<Kept>
    const all = [fields.lastTerm, fields.lastIndex, ...numbers.map((name) => fields[name])]
    const isNamed = typeof fields.node === 'string' && typeof fields.incarnation === 'string'
    return isNamed && all.every((number) => Number.isSafeInteger(number))
  }
  try {
    const bytes = await readWhole(path, bytesMax, files)
    const records: unknown = JSON.parse(bytes?.toString() ?? '[]')
    return Array.isArray(records) ? records.filter(isRecord) : []
  } catch {
    return []
  }
}

async function keep(
  directory: string,
  name: string,
  records: readonly PeerRecord[],
  files: Files,
): Promise<void> {
  const path = join(directory, name)
  try {
    await replaceFile(path, Buffer.from(`${JSON.stringify(records, null, 2)}\n`), files)
    await files.syncDirectory(directory)
  } catch (thrown) {
    throw writeFailure(path, thrown)
  }
}
