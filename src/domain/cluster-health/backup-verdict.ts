/** The part of the cluster's verdict that is about its backups (docs/operating/monitoring.md#backups). */
import { maxOf } from '../../base/lists.js'
import { lengthText } from '../../base/time-text.js'
import type { BackupRecord, MaintenanceView } from '../queries/index.js'
import type { Concern } from './reader-verdict.js'

export interface LastBackup {
  readonly by: string
  readonly ageMs: number
  /** False for a copy that was made without `--max-age`, and so was not replayed. */
  readonly isVerified: boolean
}

type KnownBackups = Pick<MaintenanceView, 'now' | 'backups'>

/** Returns one record for each person. Nodes that have heard different reports arrive at the same result. */
export function mergeBackups(records: readonly BackupRecord[]): readonly BackupRecord[] {
  const byPerson = new Map<string, BackupRecord>()
  for (const record of records) {
    const known = byPerson.get(record.person) ?? record
    byPerson.set(record.person, {
      ...(record.reportedAt > known.reportedAt ? record : known),
      copiedAt: Math.max(record.copiedAt, known.copiedAt),
      verifiedAt: Math.max(record.verifiedAt, known.verifiedAt),
    })
  }
  return [...byPerson.values()].sort((a, b) => (a.person < b.person ? -1 : 1))
}

/** A newer copy does not stand in for the verified backup of a schedule. */
export function findLastBackup({ now, backups }: KnownBackups): LastBackup | null {
  const isScheduled = backups.some(({ maxAgeMs, verifiedAt }) => maxAgeMs > 0 && verifiedAt > 0)
  const timeOf = (one: BackupRecord): number => (isScheduled ? one.verifiedAt : one.copiedAt)
  const at = maxOf([0, ...backups.map(timeOf)])
  const last = backups.find((one) => timeOf(one) === at)
  if (last === undefined || at === 0) return null
  return { by: last.person, ageMs: Math.max(0, now - at), isVerified: last.verifiedAt === at }
}

export function lastBackupText(last: LastBackup | null): string {
  if (last === null) return 'none reported'
  const made = `${ageText(last.ageMs)} ago by ${last.by}`
  return `${made}, ${last.isVerified ? 'verified' : 'only copied'}`
}

export const isBackupOverdue = ({ maxAgeMs, verifiedAt }: BackupRecord, now: number): boolean =>
  maxAgeMs > 0 && (verifiedAt === 0 || now - verifiedAt > maxAgeMs)

export function* findBackupConcerns(
  { now, backups }: KnownBackups,
  isExample: boolean,
): Generator<Concern> {
  const schedules = backups.filter(({ maxAgeMs }) => maxAgeMs > 0)
  if (schedules.length === 0 && !isExample) {
    yield {
      kind: 'no-backup',
      text: 'No scheduled backup is known.',
      detail:
        'Run `countersign backup FOLDER --max-age 3h --as NAME` every hour. See docs/operating/backup.md#schedule-backups',
      isFault: false,
    }
  }
  for (const record of schedules) {
    const { person, verifiedAt, maxAgeMs, failure } = record
    const run =
      failure === '' ? 'No later run has reported.' : `Its last run failed with ${failure}.`
    const detail = `${run} Its --max-age is ${ageText(maxAgeMs)}. See docs/operating/runbook.md#a-backup-is-overdue`
    if (isBackupOverdue(record, now)) {
      const text =
        verifiedAt === 0
          ? `The scheduled backup by ${person} has never succeeded.`
          : `The last verified backup by ${person} is ${ageText(now - verifiedAt)} old.`
      yield { kind: 'backup-overdue', text, detail, isFault: true }
    } else if (failure !== '') {
      yield {
        kind: 'backup-failed',
        text: `The last backup by ${person} has failed.`,
        detail,
        isFault: false,
      }
    }
  }
}

const ageText = (ms: number): string => lengthText(Math.max(1, Math.round(ms / 1000)))
