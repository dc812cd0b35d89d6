/** Reads the verified values on which a runner tries the changes. */
import {
  documentIn,
  documentsIn,
  overlapsSome,
  restrictionsAgainst,
  type Group,
} from '../../core/approval/index.js'
import { failure } from '../../base/failures.js'
import { valueOf, type CountersignClient } from '../../client/api/index.js'
import type { Json } from '../../core/signing/index.js'
import { rangeWithLayouts, type LayoutsReading } from '../file-agent/index.js'

/** Reads the latest writes, also those of a rollout in progress, because every replica will get them. */
export async function readLatestValues(
  client: CountersignClient,
  reading: LayoutsReading,
  person: string,
): Promise<ReadonlyMap<string, Json>> {
  await refuseHidden(client, reading.reads, person)
  const { prefix, within } = await rangeWithLayouts(reading, (path) =>
    client.get(path, { reader: 'tree' }),
  )
  const { value: entries } = await client.list(prefix, { within, reader: 'tree' })
  return new Map(entries.map(({ path, content }) => [path, valueOf(content) ?? null]))
}

/** A list leaves out what the runner may not read. Those values would seem not set, and defaults would be checked. */
async function refuseHidden(
  client: CountersignClient,
  reads: readonly string[],
  person: string,
): Promise<void> {
  const globs = reads.map((from) => (from.endsWith('/') ? `${from}**` : from))
  const { value: restrictions } = await client.list('/sys/readers/')
  if (restrictions.length === 0) return
  const own = documentIn('person', (await client.get(`/sys/people/${person}`)).value)
  const groups = documentsIn('group', (await client.list('/sys/groups/')).value)
  const group = (name: string): Group | undefined => groups.find((one) => one.name === name)
  for (const { path, content } of restrictions) {
    const readers = documentsIn('readers', [{ path, content }])
    const against = restrictionsAgainst({ readers, group, person: () => own }, person)
    if (!globs.some((glob) => overlapsSome(against, glob))) continue
    throw failure(
      'NOT_A_READER',
      `${person} may not read all the values that the templates use.`,
      `Add ${person} to ${path}.`,
    )
  }
}

/**
 * Returns at most `countMax` paths that cover what a program reads, for a result's `reads`. A write there outdates
 * the result, so the paths are only as short as the limit demands.
 */
export function coveringPaths(reads: readonly string[], countMax: number): readonly string[] {
  const split = reads.map((from) => from.split('/').filter((name) => name !== ''))
  const depthMax = split.reduce((most, { length }) => Math.max(most, length), 0)
  for (let depth = depthMax; ; depth -= 1) {
    const paths = new Set(split.map((names) => `/${names.slice(0, depth).join('/')}`))
    if (paths.size <= countMax) return [...paths]
  }
}
