/** Stores what a node knows of backups. An unreadable file counts as empty, because the other nodes know it too. */
import { join } from 'node:path'
import { membersOf } from '../../base/unknown-json.js'
import type { BackupRecord } from '../../domain/queries/index.js'
import { dataFiles } from './keys.js'
import { keepText, readList } from './small-files.js'

export function readBackups(directory: string): Promise<readonly BackupRecord[]> {
  return readList(join(directory, dataFiles.backups), isRecord)
}

export function keepBackups(directory: string, records: readonly BackupRecord[]): Promise<void> {
  return keepText(join(directory, dataFiles.backups), JSON.stringify(records))
}

function isRecord(item: unknown): item is BackupRecord {
  const { person, failure, copiedAt, verifiedAt, reportedAt, maxAgeMs } = membersOf(item)
  return (
    [person, failure].every((text) => typeof text === 'string') &&
    [copiedAt, verifiedAt, reportedAt, maxAgeMs].every(
      (ms) => Number.isSafeInteger(ms) && Number(ms) >= 0,
    )
  )
}
