/** The labels by which our own programs say more about a unit. Released nodes refuse new fields in a report. */
import { limits, textBytesOf, type UnitReport } from '../../approval/index.js'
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

/** A relay adds the label only if it fits, because the nodes would refuse its whole batch. */
export function withProcesses(report: UnitReport, processes: number): UnitReport {
  if (processes < 2) return report
  const labels = [...(report.labels ?? []), { name: processesLabel, value: String(processes) }]
  const marked = { ...report, labels }
  const fits =
    labels.length <= limits.readerLabelsMax && textBytesOf(marked) <= limits.reportedUnitBytesMax
  return fits ? marked : report
}
