import { ignoreFailure } from '../../base/failures.js'
import type { RelatedChange, RelatedTo } from '../../domain/queries/index.js'
import type { CountersignClient, ReadOptions } from '../api/index.js'

/** They only add to what is shown, so that is shown without them if the node cannot say. */
export async function relatedIfKnown(
  client: Pick<CountersignClient, 'listRelated'>,
  query: RelatedTo & ReadOptions,
): Promise<readonly RelatedChange[]> {
  return (await client.listRelated(query).catch(ignoreFailure))?.value ?? []
}
