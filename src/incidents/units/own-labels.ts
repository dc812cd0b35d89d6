/** The labels of a unit. Our own programs say more about it by some, since released nodes refuse new fields in a report. */
import {
  restartDueLabel,
  waitingLabel,
  withLabel,
  type Label,
  type UnitReport,
} from '../../approval/index.js'
import type { KnownUnit } from './types.js'

const processesLabel = 'countersign/processes'

const labelOf = ({ labels }: KnownUnit, name: string): string | undefined =>
  labels?.find((label) => label.name === name)?.value

/** True if `exec` only signals the program at a change, which cannot alter its environment. */
export function isOnlySignalled(unit: KnownUnit): boolean {
  return labelOf(unit, 'countersign/on-change') !== undefined
}

export const isRestartDue = (unit: KnownUnit): boolean =>
  isOnlySignalled(unit) || labelOf(unit, restartDueLabel) !== undefined

export function processesOf(unit: KnownUnit): number {
  return unit.processes ?? (Number.parseInt(labelOf(unit, processesLabel) ?? '') || 1)
}

export const isWaiting = (unit: KnownUnit): boolean => labelOf(unit, waitingLabel) !== undefined

export function withProcesses(report: UnitReport, processes: number): UnitReport {
  return processes < 2 ? report : withLabel(report, processesLabel, String(processes))
}

export function hasLabels(unit: KnownUnit, labels: readonly Label[]): boolean {
  return labels.every(({ name, value }) =>
    unit.labels?.some((own) => own.name === name && own.value === value),
  )
}
