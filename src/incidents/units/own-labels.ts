/** The labels by which our own programs say more about a unit. Released nodes refuse new fields in a report. */
import { waitingLabel, withLabel, type UnitReport } from '../../approval/index.js'
import type { KnownUnit } from './types.js'

const processesLabel = 'countersign/processes'

const labelOf = ({ labels }: KnownUnit, name: string): string | undefined =>
  labels?.find((label) => label.name === name)?.value

/** True if `exec` only signals the program at a change, which cannot alter its environment. */
export function isOnlySignalled(unit: KnownUnit): boolean {
  return labelOf(unit, 'countersign/on-change') !== undefined
}

export function processesOf(unit: KnownUnit): number {
  return unit.processes ?? (Number.parseInt(labelOf(unit, processesLabel) ?? '') || 1)
}

export const isWaiting = (unit: KnownUnit): boolean => labelOf(unit, waitingLabel) !== undefined

export function withProcesses(report: UnitReport, processes: number): UnitReport {
  return processes < 2 ? report : withLabel(report, processesLabel, String(processes))
}
