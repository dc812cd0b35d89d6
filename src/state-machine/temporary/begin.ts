/** Checks that a temporary change will be able to end, and starts its time. */
import { durationMs, later } from '../../approval/forms/duration.js'
import { limits } from '../../approval/limits.js'
import type { State } from '../state/state.js'
import type { Hex16, ProposeBody, Path } from '../../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { maxOf } from '../../base/lists.js'
import { oneWayAmong } from '../after-state.js'
import type { ApplyContext, ReadContext } from '../apply-context.js'
import { findTemporaryBefore } from '../rollback/rests-on.js'
import { findRevocations, sealsForNewKey } from '../rollback/revocations.js'
import { inOwnTurn } from '../state/large-change.js'
import type { End, Temporary } from '../state/records.js'
import { findExtended } from './extension.js'
import { isAsClosed } from '../../approval/documents/readers.js'
import { decodeDocuments, pathOf } from '../../approval/documents/registry.js'

/** Runs at proposal and before activation. */
export function checkTemporary(context: ReadContext, body: ProposeBody): Refusal | null {
  const { state } = context
  if (body.lasts === undefined) return null
  const cannotEnd = (why: string): Refusal =>
    refusal('BODY_INVALID', `The change cannot end by itself: ${why}.`, { field: 'lasts' })
  const [oneWay] = oneWayAmong(
    state,
    body.ops.map(({ path }) => path),
  )
  if (oneWay !== undefined) return cannotEnd(`${oneWay} is one-way`)
  if (sealsForNewKey(state, body))
    return cannotEnd('its earlier secrets are sealed for a replaced identity')
  const [revoked] =
    findExtended(state, body) === undefined
      ? [...findRevocations(context, body), ...findNarrowed(state, body)]
      : []
  if (revoked !== undefined)
    return cannotEnd(`that could give back a right or an approval at ${revoked}`)
  const most = limits.temporaryDepthMax
  if (depthOf(state, body) <= most) return null
  const message = `These paths have had ${most} temporary changes without a break. Let the last one end, or make it permanent.`
  return refusal('QUOTA_EXCEEDED', message, { quota: 'extensions', most })
}

/** A name that a restriction loses may stand for nobody now, and for somebody at the end. */
function findNarrowed({ governance }: State, { kind, ops }: ProposeBody): readonly Path[] {
  const decoded = decodeDocuments(kind === 'policy' ? ops : [])
  return (decoded.kind === 'ok' ? decoded.documents : []).flatMap((document) => {
    if (document.kind !== 'readers' || document.value === 'deleted') return []
    const before = governance.readers.get(document.name)
    return before !== undefined && isAsClosed(document.value, before) ? [] : pathOf(document)
  })
}

/** An end passes through all layers to find the earlier value, so their number is limited. */
function depthOf(state: State, { ops, changeId }: ProposeBody): number {
  return inOwnTurn(
    state,
    `depth of ${changeId}`,
    ops,
    () =>
      1 + maxOf(ops.map(({ path }) => findTemporaryBefore(state, path, Infinity)?.end.depth ?? 0)),
  )
}

/** Call it before the values are written. */
export function planEnd({ state, isTick }: ApplyContext, body: ProposeBody): End | undefined {
  if (body.lasts === undefined) return undefined
  const forMs = durationMs(body.lasts)
  return {
    forMs,
    depth: depthOf(state, body),
    ...(isTick && { until: later(state.logTime, forMs) }),
  }
}

export function markExtended(
  { state, index }: ApplyContext,
  earlier: Temporary,
  extendedBy: Hex16,
): void {
  const end = { ...earlier.end, over: { at: state.logTime, index, extendedBy } }
  state.changes.put(earlier.changeId, { ...earlier, end, updatedIndex: index })
}
