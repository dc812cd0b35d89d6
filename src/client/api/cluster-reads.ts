/** What composing and reviewing a change read of a cluster. The gRPC client offers it, and the page does over HTTP. */
import type { ChangeSummary } from '../../domain/queries/index.js'
import type { ChangesQuery, CountersignClient, Read } from './types.js'

/** The fields of a listed change that gRPC and HTTP have in common. */
export interface ListedChange extends Pick<
  ChangeSummary,
  | 'changeId'
  | 'kind'
  | 'state'
  | 'title'
  | 'author'
  | 'revision'
  | 'contentDigest'
  | 'openedIndex'
  | 'updatedIndex'
> {
  /** Over HTTP, only the first few. */
  readonly paths: ChangeSummary['paths']
  /** Set where `paths` may be only the first few. */
  readonly pathCount?: number
  readonly activatedIndex?: number | null
}

export interface ClusterReads extends Pick<
  CountersignClient,
  | 'get'
  | 'list'
  | 'history'
  | 'getChange'
  | 'listStanding'
  | 'listExposures'
  | 'findCopies'
  | 'notAfter'
> {
  listChanges(query?: ChangesQuery): Promise<Read<readonly ListedChange[]>>
}
