import { isOpen } from '../../core/approval/index.js'
import type { RelatedChange, RelatedTo, Relation } from '../../domain/queries/index.js'
import type { RelatedAnswer } from '../../server/api/status-port/index.js'
import { useAnswer } from '../http.js'
import { routeWith } from '../routes.js'
import { useValuesVersion } from '../settled.js'

/** Follows the changes that are related to a change or a path. Undefined until the node has answered, and none if it refuses. */
export function useRelated(to: RelatedTo): readonly RelatedChange[] | undefined {
  const query = 'path' in to ? { path: to.path } : { change: to.changeId }
  const answer = useAnswer<RelatedAnswer>(routeWith('/related', query), useValuesVersion())
  if (answer.kind === 'waiting') return undefined
  return answer.kind === 'ready' ? answer.value.related : []
}

/** Returns the open changes with this relation. While one waits, a view does not offer to propose the same again. */
export function waitingAs(
  relation: Relation,
  related: readonly RelatedChange[] = [],
): readonly RelatedChange[] {
  return related.filter((one) => one.relation === relation && isOpen(one))
}
