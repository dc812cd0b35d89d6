/** The messages about disks, backups and warnings. cluster.proto and audit.proto explain their fields. */
import type { BackupRecord, DiskUsage, MaintenanceView } from '../../domain/queries/index.js'
import { sha256OfText } from '../../core/signing/index.js'
import { countersign } from '../protobuf.js'
import {
  answer,
  flag,
  list,
  message,
  optional,
  request,
  text,
  uint64,
  unary,
  word,
  type Converts,
} from './message.js'

export interface BackupReport extends Pick<BackupRecord, 'maxAgeMs' | 'failure'> {
  readonly outcome: 'copied' | 'verified' | 'failed'
  readonly tookMs: number
}

/** A monthly schedule fits. */
export const backupAgeMsMax = 35 * 24 * 3600_000

/** A token for this audience signs one report. A read token would not do, because edges and proxies see those. */
export function backupAudienceOf({ outcome, tookMs, maxAgeMs, failure }: BackupReport): string {
  return `backup:${sha256OfText([outcome, tookMs, maxAgeMs, failure].join(' '))}`
}

export interface CourierReport {
  readonly source: string
  /** An error code, or empty. */
  readonly failure: string
}

export function courierAudienceOf({ source, failure }: CourierReport): string {
  return `courier:${sha256OfText(`${source} ${failure}`)}`
}

const v1 = countersign.v1

export const diskUsage = message(() => v1.DiskUsage, {
  usedBytes: uint64,
  freeBytes: uint64,
  usedInodes: uint64,
  freeInodes: uint64,
}) satisfies Converts<DiskUsage>

const backupRecord = message(() => v1.BackupRecord, {
  person: text,
  copiedAt: uint64,
  verifiedAt: uint64,
  reportedAt: uint64,
  maxAgeMs: uint64,
  failure: text,
})

const nodeProtection = message(() => v1.NodeProtection, {
  nodeId: text,
  detector: word('acts', 'watches', 'unregistered', 'no-key'),
  hasAnalyser: flag,
  settings: list(message(() => v1.GivenSetting, { key: text, item: text })),
})

const protection = message(() => v1.Protection, {
  nodes: list(nodeProtection),
  rollbackNeeds: list(message(() => v1.RollbackNeed, { count: uint64, nodes: list(text) })),
  isAutomationOff: flag,
})

export const maintenance = message(() => v1.Maintenance, {
  now: uint64,
  disk: optional(diskUsage),
  backups: list(backupRecord),
  warnings: list(message(() => v1.NodeWarning, { kind: text, subject: text })),
  isExample: flag,
  analyser: optional(message(() => v1.Analyser, { key: text })),
  protection: optional(protection),
}) satisfies Converts<MaintenanceView>

export const reportBackup = unary(
  'Cluster/ReportBackup',
  request(() => v1.ReportBackupRequest, {
    outcome: word('copied', 'verified', 'failed'),
    tookMs: uint64,
    maxAgeMs: uint64,
    failure: text,
    token: text,
  }),
  answer(() => v1.ReportBackupResponse, {}),
)

export const reportCourier = unary(
  'Cluster/ReportCourier',
  request(() => v1.ReportCourierRequest, { source: text, failure: text, token: text }),
  answer(() => v1.ReportCourierResponse, {}),
)
