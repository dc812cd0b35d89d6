import type { StandingList } from '../../domain/queries/index.js'
import type { CountersignClient, ReadOptions } from '../api/index.js'

/** Never fails, for commands whose result is worth showing without the standing approvals and temporary changes. */
export async function standingIfKnown(
  client: Pick<CountersignClient, 'listStanding'>,
  options: ReadOptions,
): Promise<StandingList | undefined> {
  try {
    return (await client.listStanding(options)).value
  } catch {
    return undefined
  }
}
