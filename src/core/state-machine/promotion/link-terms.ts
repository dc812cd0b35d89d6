/** Says whose reports count while a change waits for one that it follows (docs/guides/rollouts.md#promote-a-change). */
import { isDeploymentPath } from '../../approval/deployment-path.js'
import { atPath } from '../../approval/forms/path-list.js'
import { linkMark, markIn } from '../../approval/linked-change.js'
import { findSourceTerms, type SourceTerms } from '../../approval/rules/promotion.js'
import type { Path } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import type { ReadContext } from '../apply-context.js'
import type { ChangeRow } from '../state/records.js'
import { linkedPromotions, versionOfLinks } from './links.js'
import { findOpenPromotions } from './sources.js'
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
  const promotions = linkedPromotions(state, reader.body(second)).filter(
    ({ source }) => !isDeploymentPath(source),
  )
  if (promotions.length === 0) return undefined
  const version = versionOfLinks(state, promotions)
  const before = known.get(second.paths)
  if (before?.version === version) return before.terms
  const found = findSourceTerms(state.governance, promotions)
  // A service that does not run in staging must not wait for ever.
  const terms = found && { ...found, needsUnit: false }
  known.set(second.paths, { version, terms })
  return terms
}

/** Returns undefined unless the nodes keep a record of this change's replicas. The terms of a rule come before a link's. */
export function recordTermsOf(context: ReadContext, change: ChangeRow): SourceTerms | undefined {
  const { state } = context
  const mark = linkMark(change.changeId)
  const promoting = findOpenPromotions(state, change)
  const linked = [...state.changeIndex.open]
    .filter((id) => markIn(id) === mark || promoting.has(id))
    .flatMap((id) => state.changes.get(id) ?? [])
    .sort((a, b) => a.openedIndex - b.openedIndex)
    .flatMap((second) => linkTermsOf(context, second) ?? [])
    // A later change may have written the values of a source again, and then its replicas count.
    .filter(({ paths }) => paths.some((path) => atPath(change.paths, path) !== undefined))
  const all = [sourceTermsOf(state, change) ?? [], linked].flat()
  const [terms] = all
  if (terms === undefined || all.length === 1) return terms
  const paths = [...new Set(all.flatMap((one) => one.paths))]
  return { ...terms, paths, timesMs: all.flatMap(({ timesMs }) => timesMs) }
}
