/**
 * Each cluster has its own secrets. A change from another cluster therefore only names them, and waits until a human
 * has revised it with the local ones. So they take effect together with its other values.
 */
import { hasFeature } from '../../approval/bodies/features.js'
import { findLackedSecrets } from '../../approval/documents/federation.js'
import { namePaths } from '../../approval/forms/path-list.js'
import type { Op, Path, ProposeBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { canonicalText } from '../../signing/canonical-json.js'
import type { ReadContext } from '../apply-context.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'

const sealedPaths = (ops: readonly Op[]): readonly Path[] =>
  ops.flatMap((op) => ('sealed' in op ? [op.path] : []))

/** Anybody can encrypt for a service, so a courier that could add a secret could choose its value. */
export function checkSecrets(
  { governance }: State,
  { origin, ops, person }: ProposeBody,
  carried: readonly Op[],
): Refusal | null {
  const paths = sealedPaths(carried)
  if (canonicalText(origin?.secrets ?? []) !== canonicalText(paths)) {
    const message = `The field \`origin.secrets\` must name the secrets of the change in the other cluster: ${namePaths(paths) || 'none'}.`
    return refusal('ORIGIN_INVALID', message, { paths })
  }
  const allowed = new Set(governance.person(person)?.kind === 'human' ? paths : [])
  const path = sealedPaths(ops).find((one) => !allowed.has(one))
  if (path === undefined) return null
  const message = `Only a human can add a secret, and only where the other cluster has one: not ${person} at ${path}.`
  return refusal('ORIGIN_INVALID', message, { path })
}

export function secretsObstacle({ reader }: ReadContext, change: ChangeRow): Refusal | null {
  const paths = change.origin === undefined ? [] : findLackedSecrets(reader.body(change))
  if (paths.length === 0) return null
  const message = `It waits for this cluster's own secret at ${namePaths(paths)}.`
  return refusal('SECRET_MISSING', message, { paths })
}

/** Reports whether a revision names the origin that has been proven for this change already. */
export function isSameImport(state: State, before: ChangeRow, { origin }: ProposeBody): boolean {
  return (
    hasFeature(state.governance, 'wholeImports') &&
    origin !== undefined &&
    origin.from === before.origin?.from &&
    origin.changeId === before.origin.changeId
  )
}

/** Such a revision is open to all who may propose on the paths, and not only to the authors of the change. */
export function suppliesSecrets(
  context: ReadContext,
  before: ChangeRow,
  body: ProposeBody,
): boolean {
  return (
    isSameImport(context.state, before, body) &&
    secretsObstacle(context, before) !== null &&
    findLackedSecrets(body).length === 0
  )
}
