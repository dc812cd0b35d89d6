/** Tells which sealed values lack one of their readers, or are sealed for a key that their service no longer has. */
import {
  readSealedFor,
  recipientMark,
  ownsPlace,
  sharesPlace,
  type ServiceRecord,
} from '../../../core/approval/index.js'
import type { SealedContent } from '../../api/index.js'
import type { EntryView } from '../../../domain/queries/index.js'

export interface SealStatus {
  /** `unknown`: the reference names a key outside of the cluster. */
  readonly state: 'current' | 'seal-again' | 'unknown'
  readonly services: readonly string[]
  /** Services whose encryption key (`recipient`) was replaced or removed after the value was sealed. */
  readonly changed: readonly string[]
  /** Active services that read the path and have a key, and for which the value is not sealed. */
  readonly missing: readonly string[]
}

export interface SealedValue extends SealStatus {
  readonly entry: EntryView & { readonly content: SealedContent }
}

export function sealStatusOf(
  path: string,
  sealed: SealedContent,
  records: readonly ServiceRecord[],
  asked: string | undefined,
): SealStatus {
  const sealedFor = readSealedFor(sealed)
  if (sealedFor === null) return { state: 'unknown', services: [], changed: [], missing: [] }
  const services = sealedFor.map(({ service }) => service)
  const changed = sealedFor.filter(({ service, mark }) => {
    const recipient = records.find(({ name }) => name === service)?.recipient
    return recipient === undefined || recipientMark(recipient) !== mark
  })
  const missing = records.filter(
    (one) =>
      (one.name === asked ? ownsPlace(one, path) : sharesPlace(one, path)) &&
      one.recipient !== undefined &&
      !services.includes(one.name),
  )
  return {
    state: changed.length + missing.length === 0 ? 'current' : 'seal-again',
    services,
    changed: changed.map(({ service }) => service),
    missing: missing.map(({ name }) => name),
  }
}
