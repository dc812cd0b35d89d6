/** Chooses the services that get a secret, in the same way for commands and the page. */
import {
  documentIn,
  documentsIn,
  isWithin,
  ownsPlace,
  serviceRecordOf,
  serviceRecordsOf,
  sharesPlace,
  type Id,
  type ServiceRecord,
} from '../../../core/approval/index.js'
import type { EntryView } from '../../../domain/queries/index.js'
import { recipientsOf, type SealTarget } from './sealing.js'
import type { CountersignClient } from '../types.js'

/** Takes the entries under /sys/people/ and /sys/services/. */
export function recordsAmong(entries: readonly EntryView[]): readonly ServiceRecord[] {
  return serviceRecordsOf(documentsIn('person', entries), documentsIn('service', entries))
}

export interface RecipientChoice {
  readonly place: string
  /** Services that had the secret which this one replaces. */
  readonly kept: readonly Id[]
  /** Services that get it only because they read the place. */
  readonly added: readonly Id[]
  /** Services that would get it, but are suspended or have no key for sealed values. */
  readonly leftOut: readonly ServiceRecord[]
}

/** A first secret goes to all that read its place. Its successor goes to those that `had` it, and to those that share the place. */
export function chooseRecipients(
  records: readonly ServiceRecord[],
  place: string,
  had: readonly Id[] = [],
): RecipientChoice {
  const concerned = records.filter((one) =>
    had.length === 0
      ? isWithin(one.prefixes, place)
      : had.includes(one.name) || sharesPlace(one, place),
  )
  const removed = concerned.filter(({ status }) => status === 'removed')
  const present = concerned.filter(({ status }) => status !== 'removed')
  // A suspended service may have lost its keys to a thief. Neither it nor one without a key holds up the others.
  const unfit = present.filter((one) => one.status === 'suspended' || one.recipient === undefined)
  const leftOut = unfit.length < present.length ? unfit : []
  const gets = (id: Id): boolean => ![...removed, ...leftOut].some(({ name }) => name === id)
  const readers = present.filter((one) => ownsPlace(one, place)).map(({ name }) => name)
  const added = readers.filter((name) => gets(name) && !had.includes(name))
  return { place, kept: had.filter(gets), added, leftOut }
}

/** `documents` must verify its reads, because a node that could invent a reader would get the secret. */
export async function verifyRecipients(
  documents: Pick<CountersignClient, 'get'>,
  { place, kept, added }: Omit<RecipientChoice, 'leftOut'>,
): Promise<readonly SealTarget[]> {
  const names = [...kept]
  for (const id of added) {
    const person = documentIn('person', (await documents.get(`/sys/people/${id}`)).value)
    if (ownsPlace(serviceRecordOf(person), place)) names.push(id)
  }
  return recipientsOf(documents, names)
}
