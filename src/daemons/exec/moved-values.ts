/**
 * `exec` takes an added prefix only at its next start, because a change of scope has no stages or turns. Until then, a
 * value that moves there looks deleted, and the program must not restart without it.
 */
import { defaultPrefixesIn, documentIn, serviceScopeOf } from '../../core/approval/index.js'
import { badInput, failure } from '../../base/failures.js'
import { rangeOf } from '../../base/prefixes.js'
import { valueOf, type CountersignClient } from '../../client/api/index.js'
import { findClashes } from '../../domain/formats/settings/several-prefixes.js'
import { Undeliverable } from '../../domain/formats/settings/undeliverable.js'
import type { Values } from '../../client/replica/index.js'

interface Reader {
  readonly client: Pick<CountersignClient, 'list'>
  readonly service: string
  readonly prefixes: readonly string[]
}

/** A rollback may wait for this question, so it is given up soon. */
const how = { reader: 'tree', deadlineMs: 2_000 } as const

/** Throws {@link Undeliverable}. If no node answers, the deletion counts as it was approved. */
export async function refuseMovedValues(
  reader: Reader,
  running: Values,
  next: Values,
): Promise<void> {
  const lost = running.plain().filter(([path]) => next.get(path) === undefined)
  if (lost.length === 0) return
  const paths = await findMove(reader, lost).catch(() => undefined)
  if (paths === undefined) return
  const [from, to] = paths
  const why = badInput(
    `${from} has moved to ${to}, under a prefix that ${reader.service} got after this exec had started. Restart exec.`,
  )
  throw new Undeliverable(why, { paths: [from] })
}

async function findMove(
  reader: Reader,
  lost: ReturnType<Values['plain']>,
): Promise<readonly [from: string, to: string] | undefined> {
  const { client, prefixes } = reader
  const added = await findAddedPrefixes(reader)
  if (added.length === 0) return undefined
  const { prefix, within } = rangeOf(added)
  const { value: entries } = await client.list(prefix, { ...how, within })
  const unread = new Map(entries.map(({ path, content }) => [path, valueOf(content) ?? null]))
  for (const {
    paths: [one, other],
  } of findClashes([...prefixes, ...added], new Map([...lost, ...unread]))) {
    if (unread.has(one) !== unread.has(other)) return unread.has(one) ? [other, one] : [one, other]
  }
  return undefined
}

/** For a start at which the nodes gave the values, but were too slow to confirm the prefixes. */
export async function refuseOutdatedPrefixes(reader: Reader): Promise<void> {
  const added = await findAddedPrefixes(reader).catch(() => [])
  if (added.length === 0) return
  throw failure(
    'UNREACHABLE',
    `${reader.service} also reads ${added.join(' and ')}, which no node said in time.`,
    'The program was not started. Run this again, or raise --timeout.',
  )
}

async function findAddedPrefixes({
  client,
  service,
  prefixes,
}: Reader): Promise<readonly string[]> {
  const [document] = (await client.list(`/sys/services/${service}`, how)).value
  const defaults = defaultPrefixesIn(documentIn('service', document))
  const added = defaults.filter((one) => !prefixes.includes(one))
  if (added.length === 0) return []
  const [person] = (await client.list(`/sys/people/${service}`, how)).value
  const scope = serviceScopeOf(documentIn('person', person))
  return added.filter((one) => scope?.includes(one))
}
