/** The parts of a signed result that are the same for a check and a trial. */
import { limits, standingWrittenBy } from '../../core/approval/index.js'
import type { OpenedRevision } from '../../client/api/index.js'
import { writeFinding, type ReportedFinding } from '../../domain/checks/index.js'
import type { LayoutsReading } from '../file-agent/index.js'
import { coveringPaths } from './read-values.js'

interface Coverage {
  readonly contentDigest: string
  readonly reads?: readonly string[]
  readonly rollbackPlanChecked: boolean
  readonly choicesChecked: boolean
}

/** Says what a result holds for. A pass has tried every variant of the revision. */
export function coverageOf(
  { body, contentDigest }: OpenedRevision,
  { reads }: LayoutsReading,
  hasPassed: boolean,
): Coverage {
  return {
    contentDigest,
    ...(reads.length > 0 && { reads: coveringPaths(reads, limits.checkReadsMax) }),
    rollbackPlanChecked: hasPassed && body.rollback?.ops !== undefined,
    choicesChecked: hasPassed && standingWrittenBy(body.ops) !== undefined,
  }
}

/** Appends the findings that fit into a result, and says how many of the `total` are left out. */
export function appendFindings(
  text: string,
  findings: readonly ReportedFinding[],
  total: number,
): string {
  const left = total - findings.length
  const head = left === 0 ? text : `${text} Findings left out: ${left}.`
  const whole = [head, ...findings.map(writeFinding)].join('\n')
  return Buffer.byteLength(whole) <= limits.checkTextBytesMax || findings.length === 0
    ? whole
    : appendFindings(text, findings.slice(0, -1), total)
}
