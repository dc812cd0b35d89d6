/** What lies between the values of a replica and the snapshot: which of its own are over, and which deliveries it lacks. */
import { epochStartIndex } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { maxOf, minOf } from '../../../base/lists.js'
import { ask, hasEnded, type Asking, type Delivered } from './questions.js'
import type { TemporaryEnd, ValuesSelection } from './types.js'
import { isSame, type Values } from './values.js'

export type MissedWrite = Delivered & { readonly path: string }

/** The writes that reached the replica with one revision. It takes all or none of them. */
export interface MissedDelivery {
  readonly revision: number
  readonly writes: readonly MissedWrite[]
}

export interface Missed {
  /** The oldest comes first. None was rolled back or has ended. */
  readonly deliveries: readonly MissedDelivery[]
  /** The rollbacks and ends that have replaced values of the replica. */
  readonly undoing: readonly MissedWrite[]
  /** False if it is not known to which delivery a deletion belongs. */
  readonly isDivisible: boolean
  /** When the temporary values among the deliveries end. */
  readonly ends: readonly TemporaryEnd[]
}

export const isUndoing = ({ kind }: Pick<Delivered, 'kind'>): boolean =>
  kind === 'rollback' || kind === 'end'

/** Returns when the first of these writes ends, or undefined if none is temporary. */
export function findFirstEnd(writes: readonly Pick<Delivered, 'endsAt'>[]): number | undefined {
  const times = writes.flatMap(({ endsAt }) => endsAt ?? [])
  return times.length === 0 ? undefined : minOf(times)
}

/** Returns the revision at which the cluster was restored, or 0 unless the replica's values are from before that. */
export function findMissedRestore(own: ValuesSelection | undefined, snapshot: Values): number {
  const restoredAt = epochStartIndex(snapshot.revision)
  return own !== undefined && own.upTo < restoredAt ? restoredAt : 0
}

/** Traces each path at which the snapshot differs from the replica's own values. */
export function* findMissed(
  own: ValuesSelection | undefined,
  snapshot: Values,
  dateMs: number,
): Asking<Missed> {
  if (own === undefined) return { deliveries: [], undoing: [], isDivisible: true, ends: [] }
  const writes: MissedWrite[] = []
  const ends: TemporaryEnd[] = []
  let isDivisible = true
  // A restored value keeps its old revision, but is as new to the replica as the restore.
  const restoredAt = findMissedRestore(own, snapshot)
  for (const [path, value] of own.values.editsTo(snapshot)) {
    const since = yield* ask('writesSince', path, own)
    if (since === 'unknown') {
      // A value tells its own revision, but a deletion does not.
      isDivisible &&= value !== null
      writes.push({
        path,
        value,
        kind: 'change',
        deliveredAt: Math.max(restoredAt, value?.revision ?? snapshot.revision),
      })
      continue
    }
    let earlier = own.values.get(path) ?? null
    for (const write of dropUndone(since, earlier)) {
      // The snapshot's own value stays until the cluster ends it, whatever the replica's clock says.
      if (hasEnded(write, dateMs) && !isSame(write.value, value)) continue
      if (write.endsAt !== undefined && write.value !== null)
        ends.push({ path, revision: write.value.revision, atMs: write.endsAt, earlier })
      writes.push({ ...write, path, deliveredAt: Math.max(restoredAt, write.deliveredAt) })
      earlier = write.value
    }
  }
  // A path that is still unset after the rollback of its deletion has a value that is held back, and none that is over.
  const undoing = writes.filter(
    (one) =>
      isUndoing(one) && (one.deliveredAt > own.upTo || own.values.get(one.path) !== undefined),
  )
  return { deliveries: groupByDelivery(writes), undoing, isDivisible, ends }
}

function groupByDelivery(all: readonly MissedWrite[]): readonly MissedDelivery[] {
  const groups = groupedBy(all, ({ deliveredAt }) => deliveredAt)
  const deliveries = Array.from(groups, ([revision, writes]) => ({ revision, writes }))
  return deliveries.sort((a, b) => a.revision - b.revision)
}

/** Leaves out what was undone, with what undid it. A rollback or an end remains only if it has undone the replica's value. */
function dropUndone(writes: readonly Delivered[], own: Delivered['value']): readonly Delivered[] {
  let standing: Delivered[] = []
  for (const write of writes) {
    if (!isUndoing(write)) {
      standing.push(write)
      continue
    }
    const restored = standing.findLastIndex(({ value }) => isSame(value, write.value))
    if (restored >= 0) standing = standing.slice(0, restored + 1)
    else standing = isSame(own, write.value) ? [] : [write]
  }
  return standing
}

/** Returns the replica's values with some of the writes that it has missed. */
export function applyWrites(
  own: ValuesSelection,
  missed: Missed,
  writes: readonly MissedWrite[],
): ValuesSelection {
  if (writes.length === 0) return own
  const taken = new Set([...own.ahead, ...writes.map(({ deliveredAt }) => deliveredAt)])
  const lacked = missed.deliveries
    .map(({ revision }) => revision)
    .filter((revision) => revision > own.upTo && !taken.has(revision))
  const firstLacked = minOf([Infinity, ...lacked])
  const edits = new Map(writes.map(({ path, value }) => [path, value]))
  return {
    values: own.values.with(edits, maxOf([own.values.revision, ...taken])),
    isWhole: false,
    upTo: maxOf([own.upTo, ...Array.from(taken).filter((revision) => revision < firstLacked)]),
    ahead: [...taken].filter((revision) => revision > firstLacked),
    held: own.held.filter(({ deliveredAt }) => !taken.has(deliveredAt)),
  }
}
