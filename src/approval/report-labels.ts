import { textBytesOf } from './bodies/report.js'
import { limits } from './limits.js'
import type { UnitReport } from './types.js'

/** Marks a unit that runs nothing, because it waits for its first values. */
export const waitingLabel = 'countersign/waiting'

/** Adds the label only if it fits, because the nodes would refuse the whole report. */
export function withLabel(report: UnitReport, name: string, value: string): UnitReport {
  const labels = [...(report.labels ?? []), { name, value }]
  const marked = { ...report, labels }
  const fits =
    labels.length <= limits.readerLabelsMax && textBytesOf(marked) <= limits.reportedUnitBytesMax
  return fits ? marked : report
}
