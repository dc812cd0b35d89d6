/** Reads the verified values on which a runner tries the changes. */
import { globsOverlap, parsedGlobs, type Group, type Readers } from '../../../approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { valueOf, type CountersignClient } from '../../../client/index.js'
import type { Json } from '../../../signing/index.js'
import { prefixWithLayout } from '../layouts-above.js'
import type { Plan } from '../read-plan.js'

/** Reads the latest writes, also those of a rollout in progress, because every unit will get them. */
export async function readLatestValues(
  client: CountersignClient,
  plan: Plan,
  person: string,
): Promise<ReadonlyMap<string, Json>> {
  await refuseHidden(client, plan, person)
  const prefix = await prefixWithLayout(plan, (path) => client.get(path, { reader: 'tree' }))
  const { value: entries } = await client.list(prefix, { reader: 'tree' })
  return new Map(entries.map(({ path, content }) => [path, valueOf(content) ?? null]))
}

/** A list leaves out what the runner may not read. Those values would seem not set, and defaults would be checked. */
async function refuseHidden(
  client: CountersignClient,
  { files }: Plan,
  person: string,
): Promise<void> {
  const reads = files.flatMap(({ template }) => template.reads)
  const globs = parsedGlobs(reads.map((from) => (from.endsWith('/') ? `${from}**` : from)))
  for (const { path, content } of (await client.list('/sys/readers/')).value) {
    const { paths, people, groups } = valueOf(content) as unknown as Readers
    const covers = parsedGlobs(paths).some((one) => globs.some((glob) => globsOverlap(one, glob)))
    if (!covers || people.includes(person) || (await isInGroups(client, groups, person))) continue
    throw new CountersignError(
      'NOT_A_READER',
      `${person} may not read all the values that the templates use.`,
      { details: { next: `Add ${person} to ${path}.` } },
    )
  }
}

async function isInGroups(
  client: CountersignClient,
  groups: readonly string[],
  person: string,
): Promise<boolean> {
  const { value: entries } = await client.list('/sys/groups/')
  return entries.some(({ content }) => {
    const { name, members } = valueOf(content) as unknown as Group
    return groups.includes(name) && members.includes(person)
  })
}

/**
 * Returns at most `countMax` paths that cover what the templates read, for a result's `reads`. A write there outdates
 * the result, so the paths are only as short as the limit demands.
 */
export function coveringPaths({ files }: Pick<Plan, 'files'>, countMax: number): readonly string[] {
  const reads = files.flatMap(({ template }) => template.reads)
  const split = reads.map((from) => from.split('/').filter((name) => name !== ''))
  const depthMax = split.reduce((most, { length }) => Math.max(most, length), 0)
  for (let depth = depthMax; ; depth -= 1) {
    const paths = new Set(split.map((names) => `/${names.slice(0, depth).join('/')}`))
    if (paths.size <= countMax) return [...paths]
  }
}
