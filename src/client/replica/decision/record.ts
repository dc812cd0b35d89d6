/**
 * How a replica keeps track of what it runs, and of what it could go back to. It stores its record whenever it gets another
 * object, so a function that changes nothing returns the record that it was given.
 */
import { formerKeptMs, probationMs } from '../limits.js'
import { recordCutOff } from './cut-offs.js'
import { covers } from './refusals.js'
import type {
  Apply,
  ReplicaDecision,
  TemporaryEnd,
  ValuesSelection,
  Situation,
  ReplicaRecord,
} from './types.js'
import { isUnset, Values } from './values.js'

export const emptyRecord: ReplicaRecord = {
  verdict: 'none',
  isOver: false,
  refused: [],
  ends: [],
}

const untried = { verdict: 'none', healthySinceMs: undefined } as const

/** Selects these values with nothing left out. */
export function selectAll(values: Values): ValuesSelection {
  return { values, isWhole: true, upTo: values.revision, ahead: [], held: [] }
}

/** Returns what the replica could go back to if it took other values now. */
export function findLastGood({ record, traits, nowMs }: Situation): ReplicaRecord['good'] {
  const { running, good, verdict, healthySinceMs, unconfirmed } = record
  const current = running && { ...running, replacedAtMs: nowMs }
  if (good === undefined) return current

  // A replica that has all values gets others only from a node. One that lacks some may take them while it is cut off.
  const confirmedAtMs = good.replacedAtMs + (traits.revertAfterMs ?? 0)
  const hasHeardNode = running?.isWhole === true && nowMs >= confirmedAtMs
  if (unconfirmed !== undefined && !hasHeardNode) return good

  // Values that only a job has used are no better than those before them.
  const ranWell = verdict === 'proven' || (verdict === 'healthy' && healthySinceMs !== undefined)
  return ranWell || isUnset(good.values) ? current : good
}

/** Records that some running values were rolled back or have ended, and what is left of the good ones. */
export function recordOver(record: ReplicaRecord, over: ReplicaDecision['over']): ReplicaRecord {
  if (over === undefined) return record
  const isKnown = over.good?.values.equals(record.good?.values) ?? record.good === undefined
  return record.isOver && isKnown ? record : { ...record, ...over, isOver: true }
}

/** Records that the program has got the target. The situation has its health from before that. */
export function recordApply(situation: Situation, action: Apply): ReplicaRecord {
  const { record, nowMs } = situation
  const { target } = action
  switch (action.reason) {
    case 'cut-off':
      return recordCutOff(record, target, nowMs)
    case 'start':
      if (target.values.equals(record.running?.values)) return record
      return { ...forgetGood(record), ...untried, running: target, isOver: false }
    case 'change':
    case 'rollback':
      return recordDelivery(situation, action)
  }
}

function recordDelivery(situation: Situation, action: Apply): ReplicaRecord {
  const { record, traits, health, nowMs, snapshot = new Values() } = situation
  const { target, fallback, ends: newEnds = [] } = action
  const { values } = target
  const taken: ReplicaRecord = {
    ...record,
    running: target,
    isOver: false,
    // A cut-off is remembered through its second attempt, and a rejection for a rollback that brings its values again.
    refused: record.refused.filter((one) =>
      one.kind === 'reverted' ? values !== snapshot || covers(one, values) : !covers(one, values),
    ),
  }
  if (values.equals(record.running?.values)) return record.isOver ? forgetGood(taken) : taken

  const good = record.isOver ? record.good : findLastGood(situation)
  const ends = pruneEnds([...record.ends, ...newEnds], good ? [target, good] : [target])
  const changed = { ...taken, ...untried, ends }
  if (good === undefined || values.equals(good.values)) return forgetGood(changed)

  // A replica that was failing has nothing better to go back to, and a rollback is never in doubt.
  const isInDoubt =
    traits.revertAfterMs !== undefined && health !== 'failing' && !values.equals(fallback?.values)
  const unconfirmed = isInDoubt ? { revision: values.revision, sinceMs: nowMs } : record.unconfirmed
  return { ...changed, good, unconfirmed }
}

/** Keeps all ends of a path whose temporary value is in use, because the value beneath that may be temporary too. */
function pruneEnds(
  ends: readonly TemporaryEnd[],
  kept: readonly ValuesSelection[],
): readonly TemporaryEnd[] {
  const inUse = ends.filter(({ path, revision }) =>
    kept.some(({ values }) => values.get(path)?.revision === revision),
  )
  const paths = new Set(inUse.map(({ path }) => path))
  return ends.filter(({ path }) => paths.has(path))
}

/** Records how the program does with the running values, unless they are proven already. */
export function recordVerdict(
  before: ReplicaRecord,
  verdict: 'healthy' | 'failed',
  nowMs: number,
): ReplicaRecord {
  const record = advanceProbation(before, nowMs)
  const healthySinceMs = verdict === 'healthy' ? (record.healthySinceMs ?? nowMs) : undefined
  const isKnown = verdict === record.verdict && healthySinceMs === record.healthySinceMs
  return isKnown || record.verdict === 'proven' ? record : { ...record, verdict, healthySinceMs }
}

/** Marks values as proven once they have run well for long enough. Those before them may stop working, and are forgotten. */
export function advanceProbation(record: ReplicaRecord, nowMs: number): ReplicaRecord {
  const { verdict, good, healthySinceMs = Infinity } = record
  const provenAtMs = Math.min(
    healthySinceMs + probationMs,
    (good?.replacedAtMs ?? Infinity) + formerKeptMs,
  )
  const next: ReplicaRecord =
    verdict === 'healthy' && nowMs > provenAtMs ? { ...record, verdict: 'proven' } : record
  const needsGood = next.verdict !== 'proven' || next.isOver || next.unconfirmed !== undefined
  return good === undefined || needsGood ? next : forgetGood(next)
}

/** Returns what a cache keeps. It gets new values only once they have run well, because a crash leaves no time to note its cause. */
export function trimForCache(record: ReplicaRecord): ReplicaRecord {
  const { good, verdict, isOver } = record
  const ranWell = verdict === 'healthy' || verdict === 'proven'
  if (good === undefined || isUnset(good.values) || (ranWell && !isOver)) return record
  return { ...forgetGood(record), running: good, verdict: 'proven', isOver: false }
}

function forgetGood(record: ReplicaRecord): ReplicaRecord {
  return { ...record, good: undefined, unconfirmed: undefined }
}
