/** Makes the record of a replica from a memory file of release 0.3 or 0.4, which kept its parts in several fields. */
import type { Json } from '../../core/signing/index.js'
import { digestOf, Values, type StoredRecord } from '../../client/replica/index.js'

type Plain = Readonly<Record<string, Json>>

export interface OlderFields {
  readonly revision: number
  /** The latest values. Since 0.5 they are those of the files. */
  readonly values: Plain
  /** The record. Older builds wrote it only if the agent reported or could go back, and without a verdict. */
  readonly accepted?: StoredRecord | null
  /** The values of the files in place, if they are not `values`. */
  readonly placed?: Plain | undefined
  /** What rollbacks have written over those: one value, or none for a deletion. */
  readonly undone?: Readonly<Record<string, readonly Json[]>> | undefined
  /** Set if the reload has rejected the latest values. */
  readonly refused?: string | undefined
}

export function recordIn(stored: OlderFields, nowMs: number): StoredRecord | undefined {
  const { accepted, placed = {} } = stored
  if (stored.revision === 0) return undefined
  if (accepted?.verdict !== undefined && accepted.revision === stored.revision) return accepted
  // It is not known which revision wrote a value. A listing corrects that.
  const valuesOf = (plain: Plain, revision: number): Values =>
    new Values(
      revision,
      Object.entries(plain).map(([path, value]) => [path, { value, revision }]),
    )
  const latest = valuesOf(stored.values, stored.revision)
  const inFiles = Object.keys(placed).length > 0 ? valuesOf(placed, stored.revision - 1) : latest
  // An agent that stopped reporting left its last accepted values in the file.
  const isCurrent = accepted && !accepted.verdict && inFiles.equals(new Values(0, accepted.values))
  const older = isCurrent ? accepted : undefined
  const running = older ? new Values(older.revision, older.values) : inFiles
  const { revision } = running
  const paths = stored.refused === undefined ? [] : [...running.editsTo(latest).keys()]
  const rejected = { kind: 'refused', why: 'the reload command failed', retryAt: null } as const
  const refusal = { ...rejected, revision: latest.revision, paths, digest: digestOf(latest, paths) }
  const record: StoredRecord = {
    ...older,
    revision,
    values: [...running],
    needsListing: true,
    refused: paths.length === 0 ? [] : [refusal],
  }
  const edits = Object.entries(stored.undone ?? {}).map(
    ([path, [value]]) => [path, value === undefined ? null : { value, revision }] as const,
  )
  if (edits.length === 0) return record
  return {
    ...record,
    verdict: 'none',
    isOver: true,
    good: { revision, edits, replacedAtMs: nowMs },
  }
}
