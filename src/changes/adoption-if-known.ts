import type { Adoption } from '../incidents/index.js'
import type { CountersignClient } from '../client/index.js'

/** An election must not hold up a command for what is only a remark. */
const deadlineMs = 2_000

/**
 * Reads who runs a change, or the last write of a path. Returns undefined on any failure, because an older node or an
 * edge cannot say.
 */
export async function adoptionIfKnown(
  client: CountersignClient,
  changeIdOrPath: string,
  { local = false }: { readonly local?: boolean } = {},
): Promise<Adoption | undefined> {
  const of = changeIdOrPath.startsWith('/')
    ? { paths: [changeIdOrPath] }
    : { changeIds: [changeIdOrPath] }
  try {
    return (await client.adoption(of, { local, deadlineMs })).value[0]
  } catch {
    return undefined
  }
}
