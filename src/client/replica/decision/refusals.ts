/** How a replica remembers the values that it has given up, so that it does not try them over and over. */
import { canonicalText, sha256OfText } from '../../../core/signing/index.js'
import { refusalsKeptMax, refusalsMax } from '../limits.js'
import type { PastWrite } from './questions.js'
import type { Apply, RefusedValues, ReplicaRecord } from './types.js'
import { isSame, Values } from './values.js'

export function digestOf(values: Values, paths: readonly string[]): string {
  const contents = paths.map((path) => values.get(path)).map((one) => (one ? [one.value] : []))
  return sha256OfText(canonicalText(contents))
}

/** True if these values have what was refused, whatever they have at other paths. */
export function covers({ paths, digest }: RefusedValues, values: Values): boolean {
  return digestOf(values, paths) === digest
}

export function isInForce({ retryAt }: RefusedValues, nowMs: number): boolean {
  return retryAt === null || nowMs < retryAt
}

/** Adds a refusal, in place of an earlier one of the same values. */
export function addRefusal(record: ReplicaRecord, refusal: RefusedValues): ReplicaRecord {
  const others = record.refused.filter(
    ({ digest, paths }) => digest !== refusal.digest || paths.join() !== refusal.paths.join(),
  )
  return { ...record, refused: [...others, refusal].slice(-refusalsKeptMax) }
}

/** Records that the program has rejected the target because of its values. */
export function recordRejection(record: ReplicaRecord, action: Apply, why: string): ReplicaRecord {
  const { target, fallback } = action
  const paths = findSuspectPaths(record, target.values)
  let next = addRefusal(record, rejectionOf(target.values, paths, why))
  // Each rejection is a failed reload of a live service, so a long search is spread over several attempts.
  if (countOpenRefusals(next) % refusalsMax === 0) next = pauseAttempt(next, action, why)
  // The program may have rejected another fallback too, which only a step of its own can show.
  if (!target.values.equals(fallback?.values)) return next
  return { ...next, running: fallback, verdict: 'none', healthySinceMs: undefined, isOver: false }
}

/** Refuses all values until the next attempt. That suits a failure for which no value is to blame, such as a full disk. */
export function pauseAttempt(record: ReplicaRecord, { target }: Apply, why: string): ReplicaRecord {
  return addRefusal(record, rejectionOf(target.values, [], why))
}

/** Records that other replicas have rejected these writes of one change, as if the replica's own program had. */
export function recordRejectionElsewhere(
  record: ReplicaRecord,
  writes: readonly PastWrite[],
  snapshot: Values,
): ReplicaRecord {
  const current = writes.filter(({ path, value }) => isSame(value, snapshot.get(path)))
  // A change that was overwritten as a whole could still come back as a stand-in.
  const suspects = current.length > 0 ? current : writes
  const [first] = suspects
  if (first === undefined) return record
  const edits = new Map(suspects.map(({ path, value }) => [path, value]))
  const values = new Values(first.deliveredAt ?? first.revision).with(edits)
  const paths = suspects.map(({ path }) => path)
  const why = 'the reload of another replica failed with it'
  return addRefusal(record, rejectionOf(values, paths, why))
}

/** Ends the pause of the last attempt. What the program has rejected stays refused. */
export function beginAttempt(record: ReplicaRecord): ReplicaRecord {
  return { ...record, refused: record.refused.filter((refusal) => !isPause(refusal)) }
}

/** Begins an attempt in which the program may get again what it has rejected. */
export function beginRetry(record: ReplicaRecord): ReplicaRecord {
  const next = beginAttempt(record)
  // A search that started over after each pause would never get further.
  if (record.refused.some(isPause) && countOpenRefusals(record) < refusalsKeptMax) return next
  const refused = next.refused.map((one) => (one.kind === 'refused' ? { ...one, retryAt: 0 } : one))
  return { ...next, refused }
}

function rejectionOf(values: Values, paths: readonly string[], why: string): RefusedValues {
  const digest = digestOf(values, paths)
  return { kind: 'refused', revision: values.revision, why, paths, digest, retryAt: null }
}

/** The cause lies in what differs from the running values, unless a rollback has left the program with rejected ones. */
function findSuspectPaths({ running, refused }: ReplicaRecord, values: Values): readonly string[] {
  const own = running?.values ?? new Values()
  const earlier = refused.filter((one) => one.kind === 'refused' && covers(one, own))
  return [...new Set([...own.editsTo(values).keys(), ...earlier.flatMap(({ paths }) => paths)])]
}

function isPause({ paths }: RefusedValues): boolean {
  return paths.length === 0
}

function countOpenRefusals({ refused }: ReplicaRecord): number {
  return refused.filter(({ retryAt }) => retryAt === null).length
}
