/** Reconstructs the state before a log entry from later records, each of which names its path's previous write. */
import { decodeDocument, type GovernedDocument } from '../../approval/documents/registry.js'
import type { Group, Person, PersonKey } from '../../approval/documents/types.js'
import type { Id } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import { isObject } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../signing/json.js'

/** The times that the cluster records for a key, in ms of log time (the cluster's clock). */
interface KeyTimes {
  readonly registeredAt?: number
  readonly acknowledgedAt?: number
  readonly revokedAt?: number
}

/** The log index and log time at which a stage of a rollout began. */
export interface StageBegun {
  readonly index: number
  readonly at: number
}

/** The change of kind `rollback` that undid another one, with the log index and log time of its activation. */
export interface UndoingChange {
  readonly changeId: string
  readonly index: number
  readonly at: number
}

/** When a temporary change is due to end, and when it did, in ms of log time. */
export interface EndTimes {
  /** Absent if the receipt was made before the nodes had fixed it. */
  readonly until?: number
  readonly endedAt?: number
}

/** The records are already verified. A record that lacks the state machine's format is treated as absent. */
export class PastState {
  readonly #records: JsonObject
  readonly #index: number

  /** `index` is the log index of the entry. */
  constructor(records: JsonObject, index: number) {
    this.#records = records
    this.#index = index
  }

  person(id: Id): Person | undefined {
    const document = this.#document(`/sys/people/${id}`)
    return document?.kind === 'person' ? document.value : undefined
  }

  key(keyId: string): PersonKey | undefined {
    const document = this.#document(`/sys/keys/${keyId}`)
    return document?.kind === 'key' ? document.value : undefined
  }

  group(name: Id): Group | undefined {
    const document = this.#document(`/sys/groups/${name}`)
    return document?.kind === 'group' && document.value !== 'deleted' ? document.value : undefined
  }

  keyTimes(keyId: string): KeyTimes | undefined {
    const record = this.#record(`key/${keyId}`)
    if (record === undefined) return undefined
    const { registeredAt, acknowledgedAt, revokedAt } = record
    return {
      ...(typeof registeredAt === 'number' && { registeredAt }),
      ...(typeof acknowledgedAt === 'number' && { acknowledgedAt }),
      ...(typeof revokedAt === 'number' && { revokedAt }),
    }
  }

  /** Returns when revision 1 of the change was opened, and the authors of all its revisions. */
  opened(changeId: string): { readonly at: number; readonly authors: readonly Id[] } | undefined {
    const { openedAt, authorSet } = this.#record(`change/${changeId}`) ?? {}
    if (typeof openedAt !== 'number' || !Array.isArray(authorSet)) return undefined
    return { at: openedAt, authors: (authorSet as readonly Json[]).map(String) }
  }

  /** Returns the people who ratified an emergency change. Empty until enough of them have. */
  ratifiedBy(changeId: string): readonly Id[] {
    const { review } = this.#record(`change/${changeId}`) ?? {}
    const ratified = isObject(review) ? review['ratified'] : undefined
    const by = isObject(ratified) ? ratified['by'] : undefined
    if (!Array.isArray(by)) return []
    return (by as readonly Json[]).flatMap((each) => {
      const person = isObject(each) ? each['person'] : undefined
      return typeof person === 'string' ? [person] : []
    })
  }

  isRolledBack(changeId: string): boolean {
    return this.#record(`change/${changeId}`)?.['state'] === 'ROLLED_BACK'
  }

  /** Reports whether the earlier values returned because the change ended, and not by a rollback. */
  isEnded(changeId: string): boolean {
    const { closed } = this.#record(`change/${changeId}`) ?? {}
    const reason = isObject(closed) ? closed['reason'] : undefined
    return isObject(reason) && reason['code'] === 'ENDED'
  }

  endTimes(changeId: string): EndTimes {
    const { end, closed } = this.#record(`change/${changeId}`) ?? {}
    const { until, over } = isObject(end) ? end : {}
    const { at } = isObject(over) && (closed === undefined || this.isEnded(changeId)) ? over : {}
    return {
      ...(typeof until === 'number' && { until }),
      ...(typeof at === 'number' && { endedAt: at }),
    }
  }

  undoneBy(changeId: string): UndoingChange | undefined {
    const { takenBack: rollbackId } = this.#record(`change/${changeId}`) ?? {}
    if (typeof rollbackId !== 'string') return undefined
    const { changeId: other, index, at } = this.#record(`activation/${rollbackId}`) ?? {}
    const isWhole = typeof other === 'string' && typeof index === 'number' && typeof at === 'number'
    return isWhole && other !== changeId ? { changeId: other, index, at } : undefined
  }

  /** Returns the start of each later stage, and each selection of replicas, until the receipt was made. */
  laterStages(changeId: string): readonly StageBegun[] {
    const { rollout } = this.#record(`change/${changeId}`) ?? {}
    const { moves, selections } = isObject(rollout) ? rollout : {}
    const steps = [...decodeStageStarts(moves).slice(1), ...decodeStageStarts(selections)]
    const once = new Map(steps.map((step) => [step.index, step]))
    return [...once.values()].sort((a, b) => a.index - b.index)
  }

  #document(path: string) {
    const value = this.#valueAt(path)
    return value === undefined ? undefined : cachedDocument(path, value)
  }

  #valueAt(path: string): Json | undefined {
    const entry = this.#record(`entry/${path}`)
    if (isBefore(entry, this.#index)) return valueOf(entry)
    // The path was written later. The first such write names the earlier value.
    for (const key of Object.keys(this.#records)) {
      if (!key.startsWith(`write/${path}@`)) continue
      const since = this.#record(key)
      const previous = since?.['previousModRevision']
      if (isBefore(since, this.#index) || typeof previous !== 'number') continue
      const stood = this.#record(`write/${path}@${String(previous).padStart(16, '0')}`)
      if (isBefore(stood, this.#index)) return valueOf(stood)
    }
    return undefined
  }

  #record(key: string): JsonObject | undefined {
    const record = Object.hasOwn(this.#records, key) ? this.#records[key] : undefined
    return isObject(record) ? record : undefined
  }
}

function decodeStageStarts(steps: Json | undefined): readonly StageBegun[] {
  if (!Array.isArray(steps)) return []
  return (steps as readonly Json[]).flatMap((step) => {
    const { index, at } = isObject(step) ? step : {}
    return typeof index === 'number' && typeof at === 'number' ? [{ index, at }] : []
  })
}

/** A cache. The same few people approve repeatedly, and checking a key costs as much as verifying a signature. */
const decodedDocuments = caches.bounded<string, GovernedDocument>(256)
const decodedTextLengthMax = 4096

function cachedDocument(path: string, value: Json): GovernedDocument | undefined {
  const text = JSON.stringify([path, value])
  const known = decodedDocuments.get(text)
  if (known !== undefined) return known
  // Decode a copy, so that the cache shares nothing with the caller's receipt.
  const [, copy] = JSON.parse(text) as [string, Json]
  const decoded = decodeDocument({ action: 'put', path, value: copy })
  if (decoded.kind === 'refused') return undefined
  if (text.length <= decodedTextLengthMax) decodedDocuments.set(text, decoded.document)
  return decoded.document
}

function isBefore(row: JsonObject | undefined, index: number): row is JsonObject {
  const modRevision = row?.['modRevision']
  return typeof modRevision === 'number' && modRevision < index
}

function valueOf({ content }: JsonObject): Json | undefined {
  return isObject(content) && content['kind'] === 'value' ? content['value'] : undefined
}
