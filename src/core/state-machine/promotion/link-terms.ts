/** Says whose reports count while the second of two linked changes waits for the first (docs/guides/rollouts.md#promote-a-change). */
import { isDeploymentPath } from '../../approval/deployment-path.js'
import { limits } from '../../approval/limits.js'
import { linkMark, markIn } from '../../approval/linked-change.js'
import { findSourceTerms, type SourceTerms } from '../../approval/rules/promotion.js'
import type { Path } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import type { ReadContext } from '../apply-context.js'
import type { ChangeRow } from '../state/records.js'
import { linkedPromotions } from './links.js'
import { sourceTermsOf } from './stood.js'

/** Keyed by the paths of a second change, because matching them against all rules is too slow for every Tick. */
const known = caches.byObject<
  readonly Path[],
  { readonly version: string; readonly terms: SourceTerms | undefined }
>()

/** Returns undefined unless the change follows an active one, and the rules of either ask for reports. */
export function linkTermsOf(
  { state, reader }: ReadContext,
  second: ChangeRow,
): SourceTerms | undefined {
  if (second.paths.length > limits.opsMax) return undefined
  const promotions = linkedPromotions(state, reader.body(second)).filter(
    ({ source }) => !isDeploymentPath(source),
  )
  const [one] = promotions
  if (one === undefined) return undefined
  const version = [state.governance.policiesVersion, one.requiredMs].join()
  const before = known.get(second.paths)
  if (before?.version === version) return before.terms
  const found = findSourceTerms(state.governance, promotions)
  // A service that does not run in staging must not wait for ever.
  const terms = found && { ...found, needsUnit: false }
  known.set(second.paths, { version, terms })
  return terms
}

/** Returns undefined unless the nodes keep a record of this change's units. The terms of a rule come before a link's. */
export function recordTermsOf(context: ReadContext, change: ChangeRow): SourceTerms | undefined {
  const { state } = context
  const mark = linkMark(change.changeId)
  const linked = [...state.changeIndex.open]
    .filter((id) => markIn(id) === mark)
    .flatMap((id) => state.changes.get(id) ?? [])
    .sort((a, b) => a.openedIndex - b.openedIndex)
    .map((second) => linkTermsOf(context, second))
    .find((terms) => terms !== undefined)
  const ruled = sourceTermsOf(state, change)
  if (ruled === undefined || linked === undefined) return ruled ?? linked
  const paths = [...new Set([...ruled.paths, ...linked.paths])]
  return { ...ruled, paths, timesMs: [...ruled.timesMs, ...linked.timesMs] }
}
