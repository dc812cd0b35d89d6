/** Lists sealed values for a command, and words their state. */
import {
  sealStatusOf,
  readServiceRecords,
  type SealedValue,
  type SealStatus,
} from '../../client/changes/index.js'
import type { Session } from '../session.js'
import { warnOfUnreadable } from '../values/unreadable.js'

interface SealedValues {
  readonly values: readonly SealedValue[]
  readonly revision: number
  /** The globs that the caller may not read. A warning has named them. */
  readonly unreadable: readonly string[]
  readonly retired: readonly string[]
}

/** Returns the latest version of each, also if that is still in its stages. */
export async function readSealedValues(
  session: Session,
  prefix: string,
  service: string | undefined,
): Promise<SealedValues> {
  const client = await session.client()
  const [{ value: entries, revision }, records] = await Promise.all([
    client.list(prefix, { reader: 'tree' }),
    readServiceRecords(client),
  ])
  const values = entries.flatMap(({ content, ...entry }) => {
    if (content.kind !== 'sealed') return []
    const status = sealStatusOf(entry.path, content, records, service)
    const isWanted =
      service === undefined || [...status.services, ...status.missing].includes(service)
    return isWanted ? [{ entry: { ...entry, content }, ...status }] : []
  })
  const retired = records.filter(({ status }) => status === 'removed').map(({ name }) => name)
  return { values, revision, retired, unreadable: await warnOfUnreadable(session, prefix) }
}

export function sealStateText(
  { state, changed, missing }: SealStatus,
  retired: readonly string[],
): string {
  if (state !== 'seal-again') return state === 'current' ? state : 'external key'
  const say = (names: readonly string[], what: string): readonly string[] =>
    names.length === 0 ? [] : [`${names.join(', ')} ${what}`]
  const gone = changed.filter((name) => retired.includes(name))
  const rekeyed = changed.filter((name) => !retired.includes(name))
  const reasons = [
    ...say(rekeyed, 'changed'),
    ...say(gone, 'retired'),
    ...say(missing, 'cannot open it'),
  ]
  return `seal again: ${reasons.join('; ')}`
}
