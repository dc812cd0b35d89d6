/** Finds sealed values, and tells which are sealed for a key that their service no longer has. */
import { recipientMark, readSealedFor, type Service } from '../../approval/index.js'
import type { SealedContent } from '../../client/index.js'
import type { EntryView } from '../../queries/index.js'
import type { Session } from '../session.js'
import { warnOfUnreadable } from '../values/unreadable.js'

export interface SealStatus {
  /** `unknown`: the reference names a key outside of the cluster. */
  readonly state: 'current' | 'seal-again' | 'unknown'
  readonly services: readonly string[]
  /** Services whose encryption key (`recipient`) was replaced or removed after the value was sealed. */
  readonly changed: readonly string[]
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
  const [{ value: entries, revision }, services] = await Promise.all([
    client.list(prefix, read),
    client.list('/sys/services/'),
  ])
  const recipients = recipientsAmong(services.value)
  const values = entries.flatMap(({ content, ...entry }) => {
    if (content.kind !== 'sealed') return []
    const status = sealStatusOf(content.keyReference, recipients)
    const isWanted = service === undefined || status.services.includes(service)
    return isWanted ? [{ entry: { ...entry, content }, ...status }] : []
  })
  return { values, revision, unreadable: await warnOfUnreadable(session, prefix) }
}

/** Takes the entries under /sys/services/, and returns the recipients by service. */
export function recipientsAmong(services: readonly EntryView[]): ReadonlyMap<string, string> {
  return new Map(
    services.flatMap(({ content }) => {
      if (content.kind !== 'value') return []
      const { name, recipient } = content.value as unknown as Service
      return recipient === undefined ? [] : [[name, recipient] as const]
    }),
  )
}

function sealStatusOf(keyReference: string, recipients: ReadonlyMap<string, string>): SealStatus {
  const sealedFor = readSealedFor(keyReference)
  if (sealedFor === null) return { state: 'unknown', services: [], changed: [] }
  const changed = sealedFor.filter(({ service, mark }) => {
    const recipient = recipients.get(service)
    return recipient === undefined || recipientMark(recipient) !== mark
  })
  return {
    state: changed.length === 0 ? 'current' : 'seal-again',
    services: sealedFor.map(({ service }) => service),
    changed: changed.map(({ service }) => service),
  }
}
