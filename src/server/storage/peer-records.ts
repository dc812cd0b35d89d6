/**
 * Stores what a node knows about its peers' disks and links, in its data directory. Consensus does not depend on
 * it, so an unreadable file counts as empty.
 */
import { join } from 'node:path'
import { dataFiles } from './keys.js'
import { keepText, readList } from './small-files.js'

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

/** The usual round-trip time to a member at this address. */
export interface UsualTrip {
  readonly node: string
  readonly address: string
  readonly ms: number
}

export function readUsualTrips(directory: string): Promise<readonly UsualTrip[]> {
  return readList(join(directory, dataFiles.usualTrips), (trip): trip is UsualTrip => {
    const { node, address, ms } = (trip ?? {}) as Partial<UsualTrip>
    const isTime = typeof ms === 'number' && ms >= 0 && ms <= Number.MAX_SAFE_INTEGER
    return typeof node === 'string' && typeof address === 'string' && isTime
  })
}

export function keepUsualTrips(directory: string, trips: readonly UsualTrip[]): Promise<void> {
  return keep(directory, dataFiles.usualTrips, trips)
}

export function readSetBack(directory: string): Promise<readonly SetBackRecord[]> {
  return read<SetBackRecord>(join(directory, dataFiles.setBack), ['noticedMs'])
}

export function keepSetBack(directory: string, records: readonly SetBackRecord[]): Promise<void> {
  return keep(directory, dataFiles.setBack, records)
}

export function readPeerDisks(directory: string): Promise<readonly PeerDiskRecord[]> {
  return read<PeerDiskRecord>(join(directory, dataFiles.peerDisks), ['startedMs', 'writes'])
}

export function keepPeerDisks(
  directory: string,
  records: readonly PeerDiskRecord[],
): Promise<void> {
  return keep(directory, dataFiles.peerDisks, records)
}

function read<Kept extends PeerRecord>(
  path: string,
  numbers: readonly (keyof Kept)[],
): Promise<readonly Kept[]> {
  const isRecord = (record: unknown): record is Kept => {
    const fields = (record ?? {}) as Partial<Kept>
    const all = [fields.lastTerm, fields.lastIndex, ...numbers.map((name) => fields[name])]
    const isNamed = typeof fields.node === 'string' && typeof fields.incarnation === 'string'
    return isNamed && all.every((number) => Number.isSafeInteger(number))
  }
  return readList(path, isRecord)
}

function keep(directory: string, name: string, records: readonly object[]): Promise<void> {
  return keepText(join(directory, name), `${JSON.stringify(records, null, 2)}\n`)
}
