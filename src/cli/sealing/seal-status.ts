/** Lists sealed values for a command, and words their state. */
import {
  sealStatusOf,
  readServiceRecords,
  type SealedValue,
  type SealStatus,
} from '../../changes/index.js'
import type { Session } from '../session.js'
import { warnOfUnreadable } from '../values/unreadable.js'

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

export function sealStateText({ state, changed, missing }: SealStatus): string {
  if (state !== 'seal-again') return state === 'current' ? state : 'external key'
  const reasons = [
    ...(changed.length === 0 ? [] : [`${changed.join(', ')} changed`]),
    ...(missing.length === 0 ? [] : [`${missing.join(', ')} cannot open it`]),
  ]
  return `seal again: ${reasons.join('; ')}`
}
