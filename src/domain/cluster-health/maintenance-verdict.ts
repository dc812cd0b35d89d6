/** The part of the verdict about what an operator must do soon, although the cluster still takes changes. */
import type { NodeWarning, StatusView } from '../queries/index.js'
import {
  findBackupConcerns,
  findLastBackup,
  mergeBackups,
  type LastBackup,
} from './backup-verdict.js'
import { findShortage } from './disk-verdict.js'
import type { Concern } from './reader-verdict.js'

/** The text of each warning, and its entry in the runbook. */
const warnings = {
  'witness-alarm': [
    'The witness % has cosigned a different history.',
    'a-witness-contradicts-the-cluster',
  ],
  'not-certified': ['No majority cosigns the audit log.', 'the-audit-log-is-not-certified'],
  'audit-incomplete': [
    'The audit log of % is incomplete.',
    'the-audit-log-is-damaged-or-incomplete',
  ],
  'witness-silent': ['The witness % does not cosign.', 'a-witness-does-not-cosign'],
  lagging: ['The follower % stays far behind.', 'a-follower-falls-behind'],
  webhook: ['The webhook % misses notifications.', 'webhooks-are-not-delivered'],
  'log-lines-lost': ['The log output of % loses lines.', 'log-lines-are-lost'],
  'courier-silent': ['The courier from % is silent.', 'a-courier-is-silent-or-stuck'],
  'courier-stuck': ['The courier from % is stuck.', 'a-courier-is-silent-or-stuck'],
  'secret-missing': [
    'A change from % waits for you to seal a secret.',
    'a-change-waits-for-your-secret',
  ],
  'rollout-held': ['The rollout of change % does not move on.', 'a-rollout-is-held'],
  'emergency-overdue': ['The emergency change % was not ratified in time.', 'emergency-change'],
} as const

export type WarningKind = keyof typeof warnings

const faults: readonly string[] = ['witness-alarm', 'not-certified'] satisfies WarningKind[]

interface MaintenanceVerdict {
  readonly concerns: readonly Concern[]
  readonly lastBackup?: LastBackup | null
}

/** `known` begins with the best informed node. */
export function evaluateMaintenance(known: readonly StatusView[]): MaintenanceVerdict {
  const views = known.flatMap(({ maintenance }) => maintenance ?? [])
  const concerns = [
    ...known.flatMap(describeDisk),
    ...views.flatMap((view) => view.warnings).map(describeWarning),
  ]
  const [first] = views
  if (first === undefined) return { concerns }
  const all = { now: first.now, backups: mergeBackups(views.flatMap(({ backups }) => backups)) }
  return {
    concerns: [
      ...concerns,
      ...findBackupConcerns(
        all,
        views.some(({ isExample }) => isExample),
      ),
    ],
    lastBackup: findLastBackup(all),
  }
}

function describeDisk({ nodeId, maintenance }: StatusView): readonly Concern[] {
  const shortage = findShortage(maintenance?.disk, maintenance?.isExample)
  if (shortage === undefined) return []
  const { isFault, state, left } = shortage
  const detail = `${left} The node exits when it cannot write. See docs/operating/runbook.md#a-disk-is-nearly-full`
  return [{ kind: 'disk-full', text: `The disk of ${nodeId} ${state}.`, detail, isFault }]
}

function describeWarning({ kind, subject }: NodeWarning): Concern {
  if (!Object.hasOwn(warnings, kind)) {
    const detail = 'Upgrade this program to see what it means, or open the web page.'
    return { kind, text: `A node warns of ${kind}.`, detail, isFault: false }
  }
  const [text, entry] = warnings[kind as WarningKind]
  const detail = `See docs/operating/runbook.md#${entry}`
  return { kind, text: text.replace('%', () => subject), detail, isFault: faults.includes(kind) }
}
