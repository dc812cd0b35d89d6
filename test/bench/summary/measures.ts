/**
 * The rows of the main table (docs/internals/performance.md). Each figure has a reference from the same run, because absolute
 * times differ by a factor of two between similar machines.
 */
import { markdownTable } from '../markdown-table.js'

type Unit = 'ms' | '/s' | 'MiB' | '%' | 'entries'

interface Measure {
  readonly what: string
  readonly unit: Unit
  /** The name of the reference, which is measured in the same unit. */
  readonly reference: string
}

const measure = (what: string, unit: Unit, reference: string): Measure => ({
  what,
  unit,
  reference,
})

export const measures = {
  change: measure('a whole change, until a watcher has it', 'ms', 'etcd put'),
  changeCpu: measure(
    'processor time of a whole change, in all processes',
    'ms',
    'one signature check',
  ),
  changeEntries: measure(
    'log entries of a whole change, with steps 1 s apart',
    'entries',
    'its commands',
  ),
  command: measure('one command, one client', 'ms', 'etcd put'),
  commands: measure('commands, 64 clients', '/s', 'etcd puts'),
  commandCpu: measure('processor time of a write on the busiest server', 'ms', 'etcd'),
  changes: measure('whole changes, 32 at once', '/s', 'etcd puts'),
  verifiedWatch: measure('from the last approval to a verified watch', 'ms', '`etcdctl watch`'),
  agent: measure("from the last approval to a service's file", 'ms', '`etcdctl watch`'),
  execRestart: measure(
    'from the last approval to a program restarted by `exec`',
    'ms',
    '`etcdctl watch`',
  ),
  reads16: measure('reads through the library, 16 clients', '/s', 'etcd'),
  reads64: measure('reads through the library, 64 clients', '/s', 'etcd'),
  reads256: measure('reads through the library, 256 clients', '/s', 'etcd'),
  singleReads16: measure('reads as single calls, 16 clients', '/s', 'etcd'),
  singleReads64: measure('reads as single calls, 64 clients', '/s', 'etcd'),
  singleReads256: measure('reads as single calls, 256 clients', '/s', 'etcd'),
  killed: measure('killed leader, until the next write', 'ms', 'etcd'),
  frozen: measure('frozen leader, until the next write', 'ms', 'etcd'),
  restartFollower: measure('restart of a follower', 'ms', 'etcd'),
  restartAll: measure('restart of all nodes, until a write', 'ms', 'etcd'),
  up: measure('`countersign up`, until a leader serves', 'ms', 'restart of etcd'),
  memory: measure('memory of a node after the load', 'MiB', 'etcd'),
  anonymousMemory: measure('memory of a node after the load, without mapped files', 'MiB', 'etcd'),
  restingMemory: measure('memory at rest after the load, without mapped files', 'MiB', 'etcd'),
  idle: measure('share of a core that an idle node uses', '%', 'etcd'),
  get: measure('`countersign get`, from start to exit', 'ms', 'bare Node'),
  approve: measure('`countersign approve`, from start to exit', 'ms', 'bare Node'),
  exec: measure('start of `exec`, 200 values', 'ms', 'bare Node'),
  library: measure('start of the library, 200 values', 'ms', 'bare Node'),
  execOfMany: measure('start of `exec`, 10,000 values', 'ms', 'bare Node'),
  libraryOfMany: measure('start of the library, 10,000 values', 'ms', 'bare Node'),
  execMemory: measure('memory of `exec`, 200 values', 'MiB', 'bare Node'),
  execAnonymousMemory: measure(
    'memory of `exec`, 200 values, without mapped files',
    'MiB',
    'bare Node',
  ),
  libraryMemory: measure('memory of the library, 200 values', 'MiB', 'bare Node'),
  execMemoryOfMany: measure('memory of `exec`, 10,000 values', 'MiB', 'bare Node'),
  libraryMemoryOfMany: measure('memory of the library, 10,000 values', 'MiB', 'bare Node'),
  commandOfHistory: measure('processor time of a command', 'ms', 'at 10,000'),
  memoryOfHistory: measure('memory of a node', 'MiB', 'at 10,000'),
  restartOfHistory: measure('restart of a node', 'ms', 'at 10,000'),
  catchUpOfHistory: measure('catching up with 10,000 entries,', 'ms', 'at 10,000'),
} as const satisfies Readonly<Record<string, Measure>>

export type MeasureName = keyof typeof measures

export interface Measured {
  readonly value: number
  /** The figure of the reference. */
  readonly beside?: number | undefined
  /** Vault's figure for the same job. */
  readonly vault?: number | undefined
  /** The length of the log, for figures that depend on it. */
  readonly entries?: number
}

export type Measurements = Partial<Readonly<Record<MeasureName, Measured>>>

export type VaultFigures = Partial<Readonly<Record<MeasureName, number>>>

export interface Row extends Measure {
  readonly name: MeasureName
  /** This field and the following ones are null if not measured. */
  readonly value: number | null
  readonly beside: number | null
  readonly ratio: number | null
  readonly vault: number | null
  readonly vaultRatio: number | null
}

/** `ofVault` adds the figures of Vault that were measured on their own. */
export function toRows(measurements: Measurements, ofVault: VaultFigures = {}): readonly Row[] {
  return (Object.keys(measures) as MeasureName[]).map((name) => {
    const entries = measurements[name]?.entries
    const at = entries === undefined ? '' : ` at ${entries.toLocaleString('en-US')} entries`
    const value = finite(measurements[name]?.value)
    const beside = finite(measurements[name]?.beside)
    const vault = finite(measurements[name]?.vault ?? ofVault[name])
    const ratioTo = (other: number | null) =>
      value === null || other === null ? null : finite(value / other)
    return {
      name,
      ...measures[name],
      what: measures[name].what + at,
      value,
      beside,
      ratio: ratioTo(beside),
      vault,
      vaultRatio: ratioTo(vault),
    }
  })
}

/** Returns the lines of a Markdown table, from which docs/internals/performance.md takes its rows. */
export function tableOf(rows: readonly Row[]): readonly string[] {
  const head = ['measure', 'Countersign', 'reference', 'ratio']
  if (rows.some(({ vault }) => vault !== null)) head.push('Vault', 'ratio to Vault')
  const body = rows.map((row) => cellsOf(row).slice(0, head.length))
  return markdownTable(head, body)
}

function cellsOf(row: Row): readonly string[] {
  const { what, unit, reference, value, beside, ratio, vault, vaultRatio } = row
  return [
    what,
    amount(value, unit),
    `${reference}: ${amount(beside, unit)}`,
    formatRatio(ratio),
    vault === null ? '' : amount(vault, unit),
    formatRatio(vaultRatio),
  ]
}

function formatRatio(ratio: number | null): string {
  return ratio?.toFixed(ratio < 0.1 ? 3 : ratio < 10 ? 2 : 0) ?? ''
}

function amount(value: number | null, unit: Unit): string {
  if (value === null) return 'not measured'
  const maximumFractionDigits = value < 2 ? 2 : value < 100 ? 1 : 0
  const digits = value.toLocaleString('en-US', { maximumFractionDigits })
  if (unit === 'entries') return digits
  return unit === '/s' ? `${digits}/s` : `${digits} ${unit}`
}

const finite = (value: number | undefined): number | null =>
  value !== undefined && Number.isFinite(value) ? value : null
