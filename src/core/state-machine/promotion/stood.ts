/** Decides whether a write has stood: all readers have had it for a time, and its replicas were healthy (docs/guides/rollouts.md#promote-a-change). */
import { clockPath, predates } from '../../approval/bodies/features.js'
import type { HealthRecord } from '../../approval/health-record.js'
import { later } from '../../approval/forms/duration.js'
import {
  findSourceTerms,
  promotionsFrom,
  type SourceTerms,
} from '../../approval/rules/promotion.js'
import type { Ms, Path, Revision } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import type { ReadContext } from '../apply-context.js'
import { findUnratified } from '../rollback/rests-on.js'
import { countingTallies, nodeMajority } from '../stages/tallies.js'
import { isUnderReview, isUnfinished } from '../state/change-index.js'
import type { ChangeRow, TallyRow, WriteRow } from '../state/records.js'
import type { State } from '../state/state.js'

export type PromotedWriteRow = Omit<WriteRow, 'content'>

type RecordRow = TallyRow & { readonly record: HealthRecord }

export interface Stood {
  /** Since when all readers have had it. Absent if they have not, or it still needs ratification. */
  readonly since?: Ms
  /** When it has stood long enough. Absent while it lacks more than time. */
  readonly at?: Ms
  /** The best record that a majority of the voters has signed. */
  readonly agreed?: RecordRow
  readonly lacks?: 'readers' | 'tallies' | 'health' | 'healthy time'
}

/**
 * Only records from after `askedIndex` count, and only the time that they state. So a leader gains nothing by
 * withholding bad news. With null, all time counts.
 */
export function hasStood(
  context: ReadContext,
  write: PromotedWriteRow,
  requiredMs: Ms,
  askedIndex: Revision | null,
): Stood {
  const { state } = context
  const began = standsSince(state, write)
  if (began === undefined) return { lacks: 'readers' }
  const since = Math.min(began, setBackTo(state, write))
  const at = later(since, requiredMs)
  if (askedIndex === null) return { since, at }
  const writer = state.changes.get(write.changeId)
  if (writer === undefined || sourceTermsOf(state, writer) === undefined) return { since, at }
  return withRecords(context, writer, write, { since, at, requiredMs, askedIndex })
}

/**
 * Like {@link hasStood}, for a link whose replicas the nodes watch. No rule demands this promotion, so time alone counts
 * until a majority has signed records, and a cluster without detectors is not held for ever. With `askedIndex`, it waits
 * for records from after that.
 */
export function hasStoodForLink(
  context: ReadContext,
  write: PromotedWriteRow,
  requiredMs: Ms,
  askedIndex = 0,
): Stood {
  const byTime = hasStood(context, write, requiredMs, null)
  const { since, at } = byTime
  const writer = context.state.changes.get(write.changeId)
  if (writer === undefined || since === undefined || at === undefined) return byTime
  const stood = withRecords(context, writer, write, { since, at, requiredMs, askedIndex })
  return stood.agreed === undefined && askedIndex === 0 ? byTime : stood
}

interface Asked {
  readonly since: Ms
  readonly at: Ms
  readonly requiredMs: Ms
  readonly askedIndex: Revision
}

function withRecords(
  context: ReadContext,
  writer: ChangeRow,
  write: PromotedWriteRow,
  { since, at, requiredMs, askedIndex }: Asked,
): Stood {
  const { state } = context
  const merit = ({ record }: RecordRow): number => (record.units === 'well' ? record.wellMs : -1)
  const agreed = countingTallies(context, writer, 'stood')
    .filter((row): row is RecordRow => row.record?.revision === write.modRevision)
    .filter(({ index }) => index > askedIndex)
    .sort((a, b) => merit(b) - merit(a) || b.index - a.index)[nodeMajority(state) - 1]
  if (agreed === undefined) return { since, lacks: 'tallies' }
  if (merit(agreed) >= requiredMs) return { since, agreed, at }
  return { since, agreed, lacks: agreed.record.units === 'well' ? 'healthy time' : 'health' }
}

/** Keyed by the paths of a change, because matching them against all rules is too slow for every Tick. */
const knownTerms = caches.byObject<
  readonly Path[],
  { readonly policiesVersion: number; readonly terms: SourceTerms | undefined }
>()

/** Returns undefined unless a rule that promotes asks for a record of this change's replicas. */
export function sourceTermsOf(
  { governance }: State,
  { paths }: ChangeRow,
): SourceTerms | undefined {
  if (predates(governance, 'provenPromotions')) return undefined
  const { policiesVersion } = governance
  const known = knownTerms.get(paths)
  if (known?.policiesVersion === policiesVersion) return known.terms
  const terms = findSourceTerms(governance, promotionsFrom(governance, paths))
  knownTerms.set(paths, { policiesVersion, terms })
  return terms
}

/** Returns the revision of a change's values: that of its activation, or of its rollback once it has one. */
export function latestRevisionOf(state: State, change: ChangeRow): Revision | undefined {
  return change.state === 'ROLLED_BACK' ? change.closed?.index : state.activationOf(change)?.index
}

/** Returns since when all readers have had the write, or undefined if they have not, or it still needs ratification. */
function standsSince(state: State, write: PromotedWriteRow): Ms | undefined {
  if (write.restsOn !== undefined && findUnratified(state, write) !== undefined) return undefined
  const writer = state.changes.get(write.changeId)
  if (writer?.state !== 'ACTIVE') return write.at
  if (isUnfinished(writer) || isUnderReview(writer)) return undefined
  const { bake, rollout } = writer
  if (bake === undefined) return rollout?.moves.at(-1)?.at ?? write.at
  // A bake starts at a Tick, whose time a majority has just signed. The time of a write may lag behind.
  return bake.until === undefined ? undefined : bake.until - bake.forMs
}

/** A write keeps its time when log time is set back, so that time may lie far ahead. */
function setBackTo(state: State, { modRevision }: PromotedWriteRow): Ms {
  return state.modRevision(clockPath) > modRevision ? Number(state.valueAt(clockPath)) : Infinity
}
