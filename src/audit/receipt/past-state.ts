/**
 * The state as an entry found it, out of records of a later state: a record of a path names the write
 * before it, so what stood in between is known.
 */
import {
  decodeDocument,
  type GovernedDocument,
  type Group,
  type Id,
  type Person,
  type PersonKey,
} from '../../approval/index.js'
import type { Json, JsonObject } from '../../signing/index.js'

/** What the cluster keeps of a key beside its document; times are log time in milliseconds. */
interface KeyTimes {
  readonly registeredAt?: number
  readonly acknowledgedAt?: number
  readonly revokedAt?: number
}

/** Log index and log time. */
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

/** The records have been proven, and have the form that the state machine gives them, or are none. */
export class PastState {
  readonly #records: JsonObject
  readonly #index: number

  /** `index`: of the entry. */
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

  /** When revision 1 of the change was opened, and by whom all its revisions were. */
  opened(changeId: string): { readonly at: number; readonly authors: readonly Id[] } | undefined {
    const { openedAt, authorSet } = this.#record(`change/${changeId}`) ?? {}
    if (typeof openedAt !== 'number' || !Array.isArray(authorSet)) return undefined
    return { at: openedAt, authors: (authorSet as readonly Json[]).map(String) }
  }

  /** Of an emergency; nobody as long as not enough have. */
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

  /** Undefined unless the records show that another change rolled this one back. */
  undoneBy(changeId: string): UndoingChange | undefined {
    const { takenBack } = this.#record(`change/${changeId}`) ?? {}
    if (typeof takenBack !== 'string') return undefined
    const { changeId: other, index, at } = this.#record(`activation/${takenBack}`) ?? {}
    const isWhole = typeof other === 'string' && typeof index === 'number' && typeof at === 'number'
    return isWhole && other !== changeId ? { changeId: other, index, at } : undefined
  }

  /** When further stages of the change began, as far as they had when the receipt was made. */
  laterStages(changeId: string): readonly StageBegun[] {
    const { rollout } = this.#record(`change/${changeId}`) ?? {}
    const moves = isObject(rollout) ? rollout['moves'] : undefined
    if (!Array.isArray(moves)) return []
    return (moves as readonly Json[]).slice(1).flatMap((move) => {
      const { index, at } = isObject(move) ? move : {}
      return typeof index === 'number' && typeof at === 'number' ? [{ index, at }] : []
    })
  }

  #document(path: string) {
    const value = this.#valueAt(path)
    return value === undefined ? undefined : documentOf(path, value)
  }

  #valueAt(path: string): Json | undefined {
    const entry = this.#record(`entry/${path}`)
    if (isBefore(entry, this.#index)) return valueOf(entry)
    // It was written since: the first write from then on names the one that stood.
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

/** The same few people approve again and again, and the check of a key costs as much as that of a signature. */
const decodedDocuments = new Map<string, GovernedDocument>()
const decodedDocumentsMax = 256
const decodedTextLengthMax = 4096

function documentOf(path: string, value: Json): GovernedDocument | undefined {
  const text = JSON.stringify([path, value])
  const known = decodedDocuments.get(text)
  if (known !== undefined) return known
  // A copy: what is kept must not be a part of somebody's receipt.
  const [, copy] = JSON.parse(text) as [string, Json]
  const decoded = decodeDocument({ action: 'put', path, value: copy })
  if (decoded.kind === 'refused') return undefined
  if (decodedDocuments.size >= decodedDocumentsMax) decodedDocuments.clear()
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

function isObject(json: Json | undefined): json is JsonObject {
  return typeof json === 'object' && json !== null && !Array.isArray(json)
}
