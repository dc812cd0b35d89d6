/** What a cluster gains by raising its feature level. */
import {
  featureLevelMax,
  featureLevelPath,
  type Feature,
  type features,
} from '../../core/approval/index.js'

/** The type demands a row for each new level. */
const gainOfLevel: Readonly<Record<Exclude<(typeof features)[Feature], 1>, string>> = {
  2: 'adding and removing nodes',
  3: 'the audit log and receipts',
  4: 'risk reports and deployments',
  5: 'schemas and rollback',
  6: 'emergencies and automatic rollback',
  7: 'stages and the autopilot',
  8: 'sealed values, read access, federation and restores',
  9: 'setting log time back',
  10: 'passkeys and security keys',
  11: 'security: one key cannot block the changes of others',
  12: 'required checks',
  13: 'required stages, and reports of replicas',
  14: 'comments and tickets',
  15: 'security: rules and freezes cover rollbacks, layouts and other spellings of a name; a large import is one change',
  16: 'standing approvals, and temporary and linked changes; restricting some paths cannot stop the readers of others; late rollbacks skip stages; `promote` between deployment targets begins to hold for digests',
  17: 'kill switches keep working through incidents and the rollbacks of other changes',
  18: 'private clusters (`countersign propose --private`), redaction, and one secret for 128 services',
  19: '`propose --safe-defaults`; security: an emergency is ratified by the rules of its paths, a replaced secret stays replaced, and a promotion looks at its source',
}

export interface LevelGains {
  readonly to: number
  readonly gains: readonly { readonly level: number; readonly text: string }[]
  readonly command: string
}

/** Returns undefined at the newest level of this build, and above it. */
export function findLevelGains(current: number): LevelGains | undefined {
  if (current >= featureLevelMax) return undefined
  const all = Object.entries(gainOfLevel).map(([level, text]) => ({ level: Number(level), text }))
  return {
    to: featureLevelMax,
    gains: all.filter(({ level }) => level > current),
    command: `countersign propose --set ${featureLevelPath}=${featureLevelMax} --title "Raise the feature level"`,
  }
}

export function levelGainLines({ to, gains, command }: LevelGains): readonly string[] {
  return [
    '',
    `Raising the feature level to ${to} adds:`,
    ...gains.map(({ level, text }) => `  ${String(level).padStart(2)}  ${text}`),
    `It cannot be undone. First upgrade all nodes (docs/operating/upgrading.md#upgrade-a-cluster), then:`,
    `  ${command}`,
  ]
}
