/**
 * What the record keeps of a change that may have cut the replica off from the cluster. The replica goes back to its last good
 * values, tries the change once more later, and refuses it for good if the same happens again.
 */
import { retryRevertedMs } from '../limits.js'
import { addRefusal, covers, digestOf } from './refusals.js'
import type { RefusedValues, ValuesSelection, ReplicaRecord } from './types.js'
import { Values } from './values.js'

export const revertedWhy =
  'it lost the cluster after applying this, and went back to its last good values'

/** Records that the replica has lost the cluster with its running values, and has gone back to the target. */
export function recordCutOff(
  record: ReplicaRecord,
  target: ValuesSelection,
  nowMs: number,
): ReplicaRecord {
  const { values } = record.running ?? target
  const paths = [...target.values.editsTo(values).keys()]
  const refusal: RefusedValues = {
    kind: 'reverted',
    revision: record.unconfirmed?.revision ?? values.revision,
    why: revertedWhy,
    paths,
    digest: digestOf(values, paths),
    retryAt: nowMs + retryRevertedMs,
    isRepeated: record.refused.some((one) => one.kind === 'reverted' && covers(one, values)),
  }
  return {
    ...addRefusal(record, refusal),
    running: target,
    verdict: 'proven',
    isOver: false,
    good: undefined,
    unconfirmed: undefined,
  }
}

/** Going back has restored the connection. If it has done so twice, the change is never tried again. */
export function confirmCutOff(record: ReplicaRecord, refusal: RefusedValues): ReplicaRecord {
  if (!record.refused.includes(refusal) || refusal.isRepeated !== true) return record
  return addRefusal(record, { ...refusal, retryAt: null })
}

/** Going back has not helped, so the cluster was probably down. The first time, the change may be tried again at once. */
export function excuseCutOff(record: ReplicaRecord, refusal: RefusedValues): ReplicaRecord {
  if (!record.refused.includes(refusal) || refusal.isRepeated === true) return record
  return addRefusal(record, { ...refusal, retryAt: 0 })
}

/** Records that the running values have not cut the replica off. */
export function recordContact(record: ReplicaRecord): ReplicaRecord {
  const values = record.running?.values ?? new Values()
  const refused = record.refused.filter((one) => one.kind !== 'reverted' || !covers(one, values))
  return { ...record, refused, unconfirmed: undefined }
}

/** For a replica that no longer goes back by itself. */
export function forgetCutOffs(record: ReplicaRecord): ReplicaRecord {
  const refused = record.refused.filter(({ kind }) => kind !== 'reverted')
  return { ...record, refused, unconfirmed: undefined }
}
