/** Finds sealed values, and tells which lack one of their readers, or are sealed for a key that their service no longer has. */
import {
  ownsPlace,
  recipientMark,
  readSealedFor,
  sharesPlace,
  type ServiceRecord,
} from '../../approval/index.js'
import type { SealedContent } from '../../client/index.js'
import type { EntryView } from '../../queries/index.js'
import type { Session } from '../session.js'
import { warnOfUnreadable } from '../values/unreadable.js'
import { readServiceRecords } from './read-service.js'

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

interface SealedValues {
  readonly values: readonly SealedValue[]
  readonly revision: number
  /** The globs that the caller may not read. A warning has named them. */
  readonly unreadable: readonly string[]
}

export async function readSealedValues(
  session: Session,
  prefix: string,
  { service, ...read }: { readonly service: string | undefined; readonly reader?: 'tree' },
): Promise<SealedValues> {
  const client = await session.client()
  const [{ value: entries, revision }, records] = await Promise.all([
    client.list(prefix, read),
    readServiceRecords(client),
  ])
  const values = entries.flatMap(({ content, ...entry }) => {
    if (content.kind !== 'sealed') return []
    const status = sealStatusOf(entry.path, content.keyReference, records, service)
    const isWanted =
      service === undefined || [...status.services, ...status.missing].includes(service)
    return isWanted ? [{ entry: { ...entry, content }, ...status }] : []
  })
  return { values, revision, unreadable: await warnOfUnreadable(session, prefix) }
}

function sealStatusOf(
  path: string,
  keyReference: string,
  records: readonly ServiceRecord[],
  asked: string | undefined,
): SealStatus {
  const sealedFor = readSealedFor(keyReference)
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

export function sealStateText({ state, changed, missing }: SealStatus): string {
  if (state !== 'seal-again') return state === 'current' ? state : 'external key'
  const reasons = [
    ...(changed.length === 0 ? [] : [`${changed.join(', ')} changed`]),
    ...(missing.length === 0 ? [] : [`${missing.join(', ')} cannot open it`]),
  ]
  return `seal again: ${reasons.join('; ')}`
}
