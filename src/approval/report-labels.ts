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

/** Lists the revisions that delivered the changes which a unit holds back, while it takes later ones. */
const heldBackLabel = 'countersign/held-back'

/** Keeps the newest revisions if the label cannot hold all. */
export function withHeldBack(report: UnitReport, revisions: readonly number[]): UnitReport {
  if (revisions.length === 0) return report
  const text = ` ${revisions.join(' ')}`.slice(-limits.readerTextMax)
  return withLabel(report, heldBackLabel, text.slice(text.indexOf(' ') + 1))
}

export function heldBackIn({ labels }: Pick<UnitReport, 'labels'>): readonly number[] | undefined {
  return labels
    ?.find(({ name }) => name === heldBackLabel)
    ?.value.split(' ')
    .map(Number)
}
