/** How the record of a unit changes. A unit stores it whenever it gets another object. */
import { canonicalText, sha256OfText } from '../../../core/signing/index.js'
import {
  formerKeptMs,
  probationMs,
  refusalsKeptMax,
  refusalsMax,
  retryRevertedMs,
} from '../limits.js'
import type { PastWrite } from './questions.js'
import type { Apply, Decision, Refusal, Selection, Situation, UnitRecord } from './types.js'
import { isSame, isUnset, Values } from './values.js'

export const emptyRecord: UnitRecord = {
  verdict: 'none',
  isOver: false,
  refused: [],
  failedCheck: {},
  ends: [],
}

export const revertedWhy =
  'it lost the cluster after applying this, and went back to its last good values'

export function selectionOf(values: Values, isWhole: boolean): Selection {
  return { values, isWhole, upTo: values.revision, ahead: [], held: [] }
}

export function digestOf(values: Values, paths: readonly string[]): string {
  const held = paths.map((path) => values.get(path)).map((one) => (one ? [one.value] : []))
  return sha256OfText(canonicalText(held))
}

export const covers = ({ paths, digest }: Refusal, values: Values): boolean =>
  digestOf(values, paths) === digest

export const isInForce = ({ retryAt }: Refusal, nowMs: number): boolean =>
  retryAt === null || nowMs < retryAt

function digestAt(values: Values, path: string): string {
  const held = values.get(path)
  return held === undefined ? '' : sha256OfText(canonicalText(held.value))
}

/** Returns the paths at which a check has refused these values before. */
export function failedCheckIn({ failedCheck }: UnitRecord, values: Values): readonly string[] {
  return Object.keys(failedCheck).filter((path) => digestAt(values, path) === failedCheck[path])
}

/** Returns what the unit could go back to if it took other values now. */
export function lastGood({
  record: { running, good, verdict, healthySinceMs, unconfirmed },
  traits: { revertAfterMs = 0 },
  nowMs,
}: Situation): UnitRecord['good'] {
  // Values that only a job has used are no better than those before them.
  const ranWell = verdict === 'proven' || (verdict === 'healthy' && healthySinceMs !== undefined)
  // A unit that has all values gets others only from a node. One that lacks some may take them while it is cut off.
  const isHeard = running?.isWhole === true && nowMs >= (good?.replacedAtMs ?? 0) + revertAfterMs
  const mayCutOff = unconfirmed !== undefined && !isHeard
  if (good !== undefined && (mayCutOff || !(ranWell || isUnset(good.values)))) return good
  return running && { ...running, replacedAtMs: nowMs }
}

export function withOver(record: UnitRecord, over: Decision['over']): UnitRecord {
  if (over === undefined) return record
  const isKnown = over.good?.values.equals(record.good?.values) ?? record.good === undefined
  return record.isOver && isKnown ? record : { ...record, ...over, isOver: true }
}

/** The program has got the target. `health` is how it did before. */
export function afterApply(situation: Situation, action: Apply): UnitRecord {
  const { record, traits, health, nowMs } = situation
  const { target, reason } = action
  const { values } = target
  if (reason === 'cut-off') return afterCutOff(record, target, nowMs)
  const isRunning = values.equals(record.running?.values)
  const untried = { running: target, verdict: 'none', healthySinceMs: undefined } as const
  if (reason === 'start')
    return isRunning ? record : { ...withoutGood(record), ...untried, isOver: false }

  const taken = { ...record, ...refusalsAfter(situation, target), running: target, isOver: false }
  if (isRunning) return record.isOver ? withoutGood(taken) : taken
  const good = record.isOver ? record.good : lastGood(situation)
  const ends = [...record.ends, ...(action.ends ?? [])]
  const inUse = ends.filter(({ path, revision }) =>
    [values, good?.values].some((one) => one?.get(path)?.revision === revision),
  )
  const paths = new Set(inUse.map(({ path }) => path))
  const changed = { ...taken, ...untried, ends: ends.filter(({ path }) => paths.has(path)) }
  if (good === undefined || values.equals(good.values)) return withoutGood(changed)
  // A unit that was failing has nothing better to go back to, and a rollback is never in doubt.
  const isInDoubt =
    traits.revertAfterMs !== undefined &&
    health !== 'failing' &&
    !values.equals(action.fallback?.values)
  const unconfirmed = isInDoubt ? { revision: values.revision, sinceMs: nowMs } : record.unconfirmed
  return { ...changed, good, unconfirmed }
}

const withoutGood = (record: UnitRecord): UnitRecord => ({
  ...record,
  good: undefined,
  unconfirmed: undefined,
})

function refusalsAfter(
  { record, snapshot = new Values() }: Situation,
  { values, held }: Selection,
): Pick<UnitRecord, 'refused' | 'failedCheck'> {
  const digests = new Map(Object.entries(record.failedCheck))
  for (const path of failedCheckIn(record, values)) digests.delete(path)
  if (held.some(({ fault }) => fault.isVague))
    for (const path of values.editsTo(snapshot).keys()) digests.set(path, digestAt(snapshot, path))
  return {
    failedCheck: Object.fromEntries(digests),
    // A cut-off is remembered through its second attempt, and a rejection for a rollback that brings its values again.
    refused: record.refused.filter((one) =>
      one.kind === 'reverted' ? values !== snapshot || covers(one, values) : !covers(one, values),
    ),
  }
}

/** The program has rejected the target. Without `isBlamed`, other values would have failed too, as on a full disk. */
export function afterRejection(
  record: UnitRecord,
  { target: { values }, fallback }: Apply,
  { why, isBlamed }: { readonly why: string; readonly isBlamed: boolean },
): UnitRecord {
  const refusalAt = (paths: readonly string[]): Refusal => {
    const digest = digestOf(values, paths)
    return { kind: 'refused', revision: values.revision, why, paths, digest, retryAt: null }
  }
  const noted = isBlamed ? withRefusal(record, refusalAt(suspectsIn(record, values))) : record
  const isPaused = !isBlamed || rejectionsIn(noted) % refusalsMax === 0
  const next = isPaused ? withRefusal(noted, refusalAt([])) : noted
  // The program may have rejected another fallback too, which only a step of its own can show.
  if (!values.equals(fallback?.values) || !isBlamed) return next
  return { ...next, running: fallback, verdict: 'none', healthySinceMs: undefined, isOver: false }
}

/** Other replicas have rejected these writes of one change. That counts as a rejection by the unit's own program. */
export function afterRejectionElsewhere(
  record: UnitRecord,
  writes: readonly PastWrite[],
  snapshot: Values,
): UnitRecord {
  const current = writes.filter(({ path, value }) => isSame(value, snapshot.get(path)))
  // A change that was overwritten as a whole could still come back as a stand-in.
  const suspects = current.length > 0 ? current : writes
  const [first] = suspects
  if (first === undefined) return record
  const paths = suspects.map(({ path }) => path)
  const values = new Values().with(new Map(suspects.map(({ path, value }) => [path, value])))
  return withRefusal(record, {
    kind: 'refused',
    revision: first.deliveredAt ?? first.revision,
    why: 'the reload of another replica failed with it',
    paths,
    digest: digestOf(values, paths),
    retryAt: null,
  })
}

/** The cause lies in what differs from the running values, unless a rollback has left the program with rejected ones. */
function suspectsIn({ running, refused }: UnitRecord, values: Values): readonly string[] {
  const own = running?.values ?? new Values()
  const earlier = refused.filter((one) => one.kind === 'refused' && covers(one, own))
  return [...new Set([...own.editsTo(values).keys(), ...earlier.flatMap(({ paths }) => paths)])]
}

const rejectionsIn = ({ refused }: UnitRecord): number =>
  refused.filter(({ retryAt }) => retryAt === null).length

function afterCutOff(record: UnitRecord, target: Selection, nowMs: number): UnitRecord {
  const { values } = record.running ?? target
  const paths = [...target.values.editsTo(values).keys()]
  const isRepeated = record.refused.some((one) => one.kind === 'reverted' && covers(one, values))
  const back = { running: target, verdict: 'proven', isOver: false } as const
  return withRefusal(
    { ...withoutGood(record), ...back },
    {
      kind: 'reverted',
      revision: record.unconfirmed?.revision ?? values.revision,
      why: revertedWhy,
      paths,
      digest: digestOf(values, paths),
      retryAt: nowMs + retryRevertedMs,
      isRepeated,
    },
  )
}

/** Going back has restored the connection, or not. If not, the cluster was probably down, and the change is harmless. */
export function afterGoingBack(
  record: UnitRecord,
  refusal: Refusal,
  isReached: boolean,
): UnitRecord {
  if (!record.refused.includes(refusal)) return record
  if (refusal.isRepeated === true)
    return isReached ? withRefusal(record, { ...refusal, retryAt: null }) : record
  return isReached ? record : withRefusal(record, { ...refusal, retryAt: 0 })
}

function withRefusal(record: UnitRecord, refusal: Refusal): UnitRecord {
  const others = record.refused.filter(
    ({ digest, paths }) => digest !== refusal.digest || paths.join() !== refusal.paths.join(),
  )
  return { ...record, refused: [...others, refusal].slice(-refusalsKeptMax) }
}

/** A failure for which no value was to blame lasts for one attempt. With `isRetry`, the other rejections end too. */
export function forAttempt(record: UnitRecord, isRetry: boolean): UnitRecord {
  const blamed = record.refused.filter(({ paths }) => paths.length > 0)
  // A search that started over after each pause would never get further.
  const goesOn = blamed.length < record.refused.length && rejectionsIn(record) < refusalsKeptMax
  const refused = blamed.map((one) =>
    isRetry && !goesOn && one.kind === 'refused' ? { ...one, retryAt: 0 } : one,
  )
  return { ...record, refused }
}

/** The running values have not cut the unit off. */
export function afterContact(record: UnitRecord): UnitRecord {
  const values = record.running?.values ?? new Values()
  const refused = record.refused.filter((one) => one.kind !== 'reverted' || !covers(one, values))
  return { ...record, refused, unconfirmed: undefined }
}

/** For a unit that no longer goes back by itself. */
export function withoutCutOffs(record: UnitRecord): UnitRecord {
  const refused = record.refused.filter(({ kind }) => kind !== 'reverted')
  return { ...record, refused, unconfirmed: undefined }
}

export function afterVerdict(given: UnitRecord, isHealthy: boolean, nowMs: number): UnitRecord {
  const record = afterTime(given, nowMs)
  const verdict = isHealthy ? 'healthy' : 'failed'
  const healthySinceMs = isHealthy ? (record.healthySinceMs ?? nowMs) : undefined
  const isKnown = verdict === record.verdict && healthySinceMs === record.healthySinceMs
  return isKnown || record.verdict === 'proven' ? record : { ...record, verdict, healthySinceMs }
}

/** Long after a change, the values from before it may have stopped working, so the unit forgets them. */
export function afterTime(record: UnitRecord, nowMs: number): UnitRecord {
  const { verdict, good, healthySinceMs = Infinity } = record
  const provenAtMs = Math.min(
    healthySinceMs + probationMs,
    (good?.replacedAtMs ?? Infinity) + formerKeptMs,
  )
  if (verdict === 'healthy' && nowMs > provenAtMs)
    return afterTime({ ...record, verdict: 'proven' }, nowMs)
  const isNeeded = verdict !== 'proven' || record.isOver || record.unconfirmed !== undefined
  return good === undefined || isNeeded ? record : withoutGood(record)
}

/** What a cache keeps. Its program starts afresh, and a crash leaves no time to note the values that caused it. */
export function forCache(record: UnitRecord): UnitRecord {
  const { good, verdict, isOver } = record
  const ranWell = verdict === 'healthy' || verdict === 'proven'
  if (good === undefined || isUnset(good.values) || (ranWell && !isOver)) return record
  return { ...withoutGood(record), running: good, verdict: 'proven', isOver: false }
}
