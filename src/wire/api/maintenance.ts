/** What the tokens of the reports about backups and couriers sign. */
import { sha256OfText } from '../../core/signing/index.js'
import type { ReportBackupRequest, ReportCourierRequest } from '../generated/messages.js'

export type BackupReport = Omit<ReportBackupRequest, 'token'>
export type CourierReport = Omit<ReportCourierRequest, 'token'>

/** A monthly schedule fits. */
export const backupAgeMsMax = 35 * 24 * 3600_000

/** A token for this audience signs one report. A read token would not do, because edges and proxies see those. */
export function backupAudienceOf({ outcome, tookMs, maxAgeMs, failure }: BackupReport): string {
  return `backup:${sha256OfText([outcome, tookMs, maxAgeMs, failure].join(' '))}`
}

export function courierAudienceOf({ source, failure }: CourierReport): string {
  return `courier:${sha256OfText(`${source} ${failure}`)}`
}
