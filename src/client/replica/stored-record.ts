/** The record of a replica as JSON. The files of releases 0.3 and 0.4 open as a record too. */
import { maxOf } from '../../base/lists.js'
import type { PathRange } from '../../base/prefixes.js'
import type { Json } from '../../core/signing/index.js'
import { revertedWhy } from './decision/cut-offs.js'
import { emptyRecord } from './decision/record.js'
import type { RefusedValues, ValuesSelection, ReplicaRecord } from './decision/types.js'
import { isReadBy, isUnset, Values, type VersionedValue } from './decision/values.js'
import { formerKeptMs, retryRevertedMs } from './limits.js'

type StoredEdits = readonly (readonly [string, VersionedValue | null])[]

interface StoredPosition extends Partial<Pick<ValuesSelection, 'upTo' | 'ahead'>> {
  readonly revision: number
  /** True if no watch can go on from these values. They leave something out, or come from another replica. */
  readonly needsListing?: boolean
}

export interface StoredRecord
  extends StoredPosition, Partial<Pick<ReplicaRecord, 'verdict' | 'isOver' | 'refused' | 'ends'>> {
  /** The running values. */
  readonly values: readonly (readonly [string, VersionedValue])[]
  readonly good?:
    | (StoredPosition & { readonly edits: StoredEdits; readonly replacedAtMs: number })
    | undefined
  readonly unconfirmed?: number | undefined

  // Releases 0.3 and 0.4 wrote these instead.
  readonly former?: (StoredRecord & { readonly untilMs: number }) | undefined
  readonly trials?: readonly {
    readonly revision: number
    readonly before: number
    readonly undo: StoredEdits
  }[]
  readonly reverted?: Omit<RefusedValues, 'kind' | 'why'>
}

/** Returns undefined if the replica has never had values. */
export function storedOf(record: ReplicaRecord): StoredRecord | undefined {
  const { running, good, verdict, isOver, refused, ends } = record
  if (running === undefined) return undefined
  return {
    ...positionOf(running),
    values: [...running.values],
    verdict,
    isOver,
    good: good && {
      ...positionOf(good),
      edits: [...running.values.editsTo(good.values)],
      replacedAtMs: good.replacedAtMs,
    },
    unconfirmed: record.unconfirmed?.revision,
    refused,
    ends,
  }
}

function positionOf({
  values: { revision },
  isWhole,
  upTo,
  ahead,
}: ValuesSelection): StoredPosition {
  return { revision, ...(!isWhole && { needsListing: true, upTo, ahead }) }
}

export function recordOf(stored: StoredRecord | undefined, nowMs: number): ReplicaRecord {
  if (stored === undefined) return emptyRecord
  const values = new Values(stored.revision, stored.values)
  const { verdict = 'healthy', isOver = false, ends = [], reverted } = stored
  const { good, unconfirmed } = stored.verdict ? stored : earlierIn(stored, values, nowMs)
  const selectionAt = (position: StoredPosition, its: Values): ValuesSelection => {
    const { revision, upTo = revision, ahead = [] } = position
    const isWhole = stored.needsListing !== true && position.needsListing !== true
    return { values: its, isWhole, upTo, ahead, held: [] }
  }
  return {
    running: selectionAt(stored, values),
    verdict,
    isOver,
    good: good && {
      ...selectionAt(good, values.with(new Map(good.edits), good.revision)),
      // The clock of the process that stored these times may have been ahead.
      replacedAtMs: Math.min(good.replacedAtMs, nowMs),
    },
    // The time begins again, because this process connects with these values for the first time.
    unconfirmed: unconfirmed === undefined ? undefined : { revision: unconfirmed, sinceMs: nowMs },
    refused: [
      ...(stored.refused ?? []),
      ...(reverted ? [{ ...reverted, kind: 'reverted', why: revertedWhy } as const] : []),
    ].map((one) => ({
      ...one,
      retryAt: one.retryAt && Math.min(one.retryAt, nowMs + retryRevertedMs),
    })),
    ends,
  }
}

/** Returns the record for a replica that now reads this range, or undefined if none of its values is left. */
export function narrowedTo(
  range: PathRange,
  stored: StoredRecord,
  nowMs: number,
): StoredRecord | undefined {
  const { running, good, ends, ...rest } = recordOf(stored, nowMs)
  const narrow = <Kept extends ValuesSelection>(kept: Kept): Kept => {
    const read = [...kept.values].filter(([path]) => isReadBy(range, path))
    return { ...kept, values: new Values(kept.values.revision, read), isWhole: false }
  }
  const narrowed = storedOf({
    ...rest,
    running: running && narrow(running),
    good: good && narrow(good),
    ends: ends.filter(({ path }) => isReadBy(range, path)),
  })
  return isUnset(narrowed?.values ?? []) ? undefined : narrowed
}

function earlierIn(
  { former, trials: attempts = [] }: StoredRecord,
  values: Values,
  nowMs: number,
): Pick<StoredRecord, 'good' | 'unconfirmed'> {
  const [first] = attempts
  if (first !== undefined) {
    const edits = attempts.toReversed().flatMap(({ undo }) => undo)
    const good = { revision: first.before, needsListing: true, edits, replacedAtMs: nowMs }
    return { good, unconfirmed: maxOf(attempts.map(({ revision }) => revision)) }
  }
  if (former === undefined) return {}
  const { revision, untilMs, needsListing = false } = former
  const edits = [...values.editsTo(new Values(revision, former.values))]
  return { good: { revision, needsListing, edits, replacedAtMs: untilMs - formerKeptMs } }
}

/** Lists all values in it. A file notes by their positions how they were signed, so the order is part of the format. */
export function valuesIn({
  values,
  trials: attempts = [],
  former,
  good,
  ends = [],
}: StoredRecord): readonly Json[] {
  const entries = [...values, ...attempts.flatMap(({ undo }) => undo), ...(good?.edits ?? [])]
  const own = [...entries.map(([, held]) => held), ...ends.map(({ earlier }) => earlier)]
  return [...own.map((held) => held?.value ?? null), ...(former ? valuesIn(former) : [])]
}
