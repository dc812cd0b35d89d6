import type { Adoption } from '../../domain/rollouts/index.js'
import type { CountersignClient } from '../api/index.js'

/** An election must not hold up a command for what is only a remark. */
const deadlineMs = 2_000

/**
 * Reads who runs a change, or the last write of a path. Returns undefined on any failure, because an edge
 * cannot say. With `mayWait`, the answer may take as long as any other.
 */
export async function adoptionIfKnown(
  client: CountersignClient,
  changeIdOrPath: string,
  { local = false, mayWait = false }: { readonly local?: boolean; readonly mayWait?: boolean } = {},
): Promise<Adoption | undefined> {
  const of = changeIdOrPath.startsWith('/')
    ? { paths: [changeIdOrPath] }
    : { changeIds: [changeIdOrPath] }
  try {
    return (await client.adoption(of, { local, ...(!mayWait && { deadlineMs }) })).value[0]
  } catch {
    return undefined
  }
}
