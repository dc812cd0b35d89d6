/** One person can often use a grant. So it never approves a deployment, and never gives back rights or access. */
import { predates } from '../../approval/bodies/features.js'
import { isDeploymentPath } from '../../approval/deployment-path.js'
import { isSystemPath } from '../../approval/forms/path.js'
import { whoLosesRights } from '../../approval/rules/lost-rights.js'
import type { GrantRule } from '../../approval/rules/terms.js'
import type { Op, Path, ProposeBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { weakens } from '../after-state.js'
import type { ReadContext } from '../apply-context.js'
import { checkSealedOps } from '../check-values.js'
import { widenedBy, widenedByUndoing } from '../readers/widenings.js'
import { isUnfinished } from '../state/change-index.js'
import { writeRowId, type ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { isStandingPath } from '../../approval/standing-path.js'

/** Returns the paths that a grant leaves alone. */
export function findRevocations(
  context: ReadContext,
  { kind, ops, base, rollback }: ProposeBody,
): Path[] {
  const { state } = context
  const { governance } = state
  if (predates(governance, 'safeguards')) return []
  const rewritten =
    rollback?.ops?.filter(({ action }) => action === 'put') ??
    base.filter(({ modRevision }) => modRevision > 0)
  const narrowed = predates(governance, 'accessEffects') ? [] : widenedByUndoing(state, ops)
  return [
    ...rewritten.filter(({ path }) => isDeploymentPath(path)),
    ...ops.filter(({ path }) => isStandingPath(path)),
    ...ops.filter((op) => whoLosesRights(governance, op).length > 0),
    ...ops.filter((op) => grantsRights(state, op.path) && !weakens(context, { kind, ops: [op] })),
  ]
    .map(({ path }) => path)
    .concat(narrowed.flatMap(({ by }) => by))
}

/** The documents around a change may have moved since its grant, so each use is checked too. */
export function checkRestoresNoAccess(
  context: ReadContext,
  change: ChangeRow,
  ops: readonly Op[],
): Refusal | null {
  const { state } = context
  const { kind, changeId } = change
  const isLooser = (op: Op): boolean =>
    grantsRights(state, op.path) && weakens(context, { kind, ops: [op] })
  const path =
    ops.find(isLooser)?.path ??
    (predates(state.governance, 'accessEffects') ? undefined : findWidened(state, change, ops))
  if (path === undefined) return null
  const message = `A rollback would restore access that the change took away at ${path}.`
  return refusal('NO_GRANT', message, { changeId })
}

function findWidened(state: State, change: ChangeRow, ops: readonly Op[]): Path | undefined {
  // Until the last stage, most readers get the old secrets anyway.
  const secret = isUnfinished(change) ? undefined : ops.find((op) => isForRetiredKey(state, op))
  return secret?.path ?? widenedBy(state, ops)[0]?.by[0]
}

export const isForRetiredKey = (state: State, op: Op): boolean =>
  'sealed' in op && checkSealedOps({ state }, [op])?.code === 'RECIPIENT_CHANGED'

/** Reports whether the change seals a secret again because its service has another identity now. */
export function sealsForNewKey(state: State, { ops, base, rollback }: ProposeBody): boolean {
  if (predates(state.governance, 'accessEffects')) return false
  if (rollback?.ops !== undefined) return false
  return ops.some((op, at) => {
    if (!('sealed' in op)) return false
    const old = state.writes.get(writeRowId(op.path, base[at]?.modRevision ?? 0))?.content
    return old?.kind === 'sealed' && isForRetiredKey(state, { ...op, sealed: old })
  })
}

/** Undoing a policy can remove any safeguard, the rule for readers among them, so nobody does that alone. */
export function withTwoForPolicies(
  { governance }: State,
  paths: readonly Path[],
  by: readonly GrantRule[],
): readonly GrantRule[] {
  if (predates(governance, 'accessEffects')) return by
  if (!paths.some((path) => path.startsWith('/sys/policies/'))) return by
  return by.map((one) => ({
    ...one,
    lines: one.lines.map((line) => ({ ...line, count: Math.max(line.count, 2) })),
  }))
}

/** Reports whether the document controls who may read, which other cluster is trusted, or what somebody may do. */
function grantsRights({ governance }: State, path: Path): boolean {
  if (!isSystemPath(path)) return false
  const [, , folder, name = ''] = path.split('/')
  if (folder !== 'people') return folder === 'readers' || folder === 'federation'
  if (predates(governance, 'accessEffects')) return governance.person(name)?.kind === 'agent'
  return true
}
