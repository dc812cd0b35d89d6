/**
 * Checks a proposal that comes with proof from another cluster: the proof against that cluster's document, the ops
 * against those activated there, and both against the changes already imported from there.
 */
import { hasFeature, predates, signatureFormsAt } from '../../approval/bodies/features.js'
import { federationPath, type FederatedCluster } from '../../approval/documents/federation.js'
import { asDocument } from '../../approval/documents/stored.js'
import { durationMs } from '../../approval/forms/duration.js'
import { findAccountOwners } from '../../approval/governed.js'
import type { Hex32, Id, Op, Origin, ProposeBody } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import { carriedOps, checkOrigin, invalid, type ProvenOrigin } from './check-origin.js'
import { checkSecrets, isSameImport } from './local-secrets.js'
import { decodeExcerpt } from '../../audit/frozen/fields.js'
import { canonicalText } from '../../signing/canonical-json.js'
import { compareCodeUnits } from '../../signing/json.js'
import type { Parts } from '../state/config-tree.js'
import { takenRowId, writeRowId, type ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import type { ApplyContext } from '../apply-context.js'

export type OriginCheck =
  | { readonly kind: 'refused'; readonly refusal: Refusal }
  | {
      readonly kind: 'proven'
      readonly origin: NonNullable<ChangeRow['origin']>
      /** The people of this cluster who are its authors there. They cannot approve it here. */
      readonly authors: readonly Id[]
    }

/** Returns undefined for a proposal that names no origin. */
export function checkForeignProof(
  context: ApplyContext,
  body: ProposeBody,
  parts: Parts,
): OriginCheck | undefined {
  const { origin } = body
  if (origin === undefined) return undefined
  const { state } = context
  const cluster = state.governance.federation.get(origin.from)
  if (cluster === undefined) {
    return invalid(`there is no document ${federationPath(origin.from)}`)
  }
  const level = state.governance.featureLevel
  const isWhole = hasFeature(level, 'wholeImports')
  const before = state.changes.get(body.changeId)
  // The person who adds the secrets has only the courier's proof, which was fresh when the change was opened.
  const now = before && isSameImport(state, before, body) ? before.openedAt : state.logTime
  const proof = decodeExcerpt(
    parts.get(origin.proofDigest) ?? null,
    signatureFormsAt(level),
    hasFeature(level, 'followedNodes'),
  )
  if (proof.kind === 'refused') return invalid(proof.why)
  const versions = predates(level, 'unbrokenFederation') ? [] : readVersions(state, origin.from)
  const hasArrived = body.kind === 'rollback' && hasFeature(level, 'followedRollbacks')
  const claim = { cluster, versions, origin, now, level, hasArrived }
  const verdict = checkOrigin({ ...claim, proof: proof.value })
  if (verdict.kind === 'refused') return verdict
  const { proven } = verdict
  const fault =
    body.kind === 'rollback'
      ? checkFollowed(context, body, origin, proven)
      : (checkCarried(state, body, carriedOps(proven.body.ops, cluster)) ??
        checkNewer(state, body, origin, proven))
  if (fault !== null) return { kind: 'refused', refusal: fault }
  const source = { from: origin.from, changeId: origin.changeId, index: proven.index }
  const keyOwners = peopleOf(context, proven.authorKeys)
  if (!isWhole) return { kind: 'proven', origin: source, authors: keyOwners }
  // `join` gives a person another key in each cluster, but the same id.
  const { governance } = state
  const namesakes = proven.authors.filter((id) => governance.person(id)?.kind === 'human')
  const requesters = findAccountOwners(governance, proven.body.requestedBy ?? [])
  return {
    kind: 'proven',
    origin: { ...source, authors: proven.authors },
    authors: [...keyOwners, ...namesakes, ...requesters],
  }
}

function checkCarried(state: State, body: ProposeBody, carried: readonly Op[]): Refusal | null {
  if (!hasFeature(state.governance, 'wholeImports')) return checkOps(state, body.ops, carried)
  const plain = (ops: readonly Op[]): readonly Op[] => ops.filter((op) => !('sealed' in op))
  return checkOps(state, plain(body.ops), plain(carried)) ?? checkSecrets(state, body, carried)
}

/** The ops must equal the origin's, minus deletions of paths that do not exist here. */
function checkOps(state: State, ops: readonly Op[], carried: readonly Op[]): Refusal | null {
  const expected = carried.filter(({ action, path }) => action === 'put' || state.entries.has(path))
  if (canonicalText(ops) === canonicalText(expected)) return null
  const paths = expected.map(({ path }) => path)
  return refusal(
    'ORIGIN_INVALID',
    `The ops are not those that took effect in the other cluster. They would write: ${paths.join(', ') || 'nothing'}.`,
    { paths },
  )
}

/** The change must still be active there, and newer than any already imported from there to these paths. */
function checkNewer(
  state: State,
  { ops }: ProposeBody,
  { from }: Origin,
  { index, isRolledBack }: ProvenOrigin,
): Refusal | null {
  if (isRolledBack) {
    return refusal('ORIGIN_STALE', machineText.originRolledBack)
  }
  for (const { path } of ops) {
    const taken = state.taken.get(takenRowId(from, path))?.index ?? 0
    if (taken < index) continue
    const message = machineText.originTakenAlready({ path, cluster: from, taken, index })
    return refusal('ORIGIN_STALE', message, { path, taken, index })
  }
  return null
}

/** A rollback may follow only if its target came from a change that was rolled back there. */
function checkFollowed(
  context: ApplyContext,
  { target }: ProposeBody,
  { from, changeId, contentDigest, stood }: Origin,
  { isRolledBack }: ProvenOrigin,
): Refusal | null {
  if (!isRolledBack) {
    return refusal('ORIGIN_INVALID', machineText.originNotRolledBack)
  }
  const { changes, governance } = context.state
  const copy = changes.get(target?.changeId ?? '')
  const unrelated = refusal('ORIGIN_INVALID', 'The target did not come from that change.')
  if (copy?.origin?.from !== from || copy.origin.changeId !== changeId) return unrelated
  if (!hasFeature(governance, 'followedRollbacks')) return null
  // The content names its cluster. Another one that is followed under the same name could use the id again.
  if (context.reader.body(copy).origin?.contentDigest !== contentDigest) return unrelated
  // No proof shows a time for a rollback, and `origins` would ask for fewer approvals by it.
  if (durationMs(stood) === 0) return null
  return refusal('ORIGIN_INVALID', 'A rollback from another cluster must have `stood: 0s`.')
}

function peopleOf({ state }: ApplyContext, keyIds: readonly Hex32[]): readonly Id[] {
  const people = keyIds.flatMap((keyId) => state.governance.key(keyId)?.person ?? [])
  return [...new Set(people)].sort(compareCodeUnits)
}

function readVersions(state: State, name: Id): readonly (FederatedCluster | undefined)[] {
  const path = federationPath(name)
  return [...state.writeIndex.revisionsBefore(path)]
    .map((revision) => state.writes.get(writeRowId(path, revision))?.content)
    .map((one) => (one && 'value' in one ? asDocument('federation', one.value) : undefined))
}
