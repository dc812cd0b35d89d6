/**
 * Checks 14 and 15 (docs/protocol.md#approval-model): the documents of the system, what they follow, and the
 * state that they would lead to. Judged when a change is proposed and again when it would become
 * active.
 */
import {
  checkAfterState as checkReachable,
  checkIsolated,
  checkMembership,
  checkSuccession,
  clockPath,
  decodeDocuments,
  globTakes,
  hasFeature,
  isWeakening as documentsWeaken,
  kindWritten,
  limits,
  namesOf,
  overlay,
  parsedGlobs,
  removedBy,
  type GovernedDocument,
  type Op,
  type Path,
  type ProposeBody,
} from '../approval/index.js'
import { refusal, type Refusal } from '../base/errors.js'
import { compareCodeUnits, type Verify } from '../signing/index.js'
import type { ReadContext } from './apply-context.js'
import { checkAuditFrom } from './audit/retention.js'
import { changesGovernance } from './state/config-tree.js'
import { isolatedOf } from './healing/autopilot.js'
import { checkAcknowledgement } from './noise-alarm.js'
import type { ChangeRow, NodeRow } from './state/records.js'
import type { State } from './state/state.js'

/** `verify` checks that somebody holds a new key; proved once, it need not be asked again. */
export function checkAfterState(
  { constants, state }: Pick<ReadContext, 'constants' | 'state'>,
  body: Pick<ProposeBody, 'kind' | 'ops'> & Partial<ProposeBody>,
  verify: Verify = provedAlready,
): Refusal | null {
  const kind = kindWritten({ kind: body.kind, paths: body.ops.map(({ path }) => path) })
  if (kind === 'config') return null
  const before = state.governance
  const decoded = decodeDocuments(body.ops, before.featureLevel)
  if (decoded.kind === 'refused') return decoded.refusal
  const { documents } = decoded
  const levels = checkFeatureLevel(before.featureLevel, documents)
  if (levels !== null) return levels
  const retention = checkAuditFrom(state, documents)
  if (retention !== null) return retention
  const acknowledgement = checkAcknowledgement(state, documents)
  if (acknowledgement !== null) return acknowledgement
  const clock = checkClock({ constants, state }, body, documents)
  if (clock !== null) return clock
  const oneWay = checkOneWay(state, documents)
  if (oneWay !== null) return oneWay
  const after = overlay(before, documents)
  const succession = checkSuccession({
    before,
    after,
    documents,
    clusterId: constants.clusterId,
    featureLevel: before.featureLevel,
    verify,
  })
  if (succession !== null) return succession
  const { floor } = constants.genesis
  if (changesGovernance(kind)) {
    const what = kind === 'policy' ? 'policy' : 'identity'
    return checkReachable(after, floor, what, before.featureLevel)
  }
  const used = (): Iterable<NodeRow> => [...state.nodes.entries()].map(([, row]) => row)
  const membership = checkMembership({ before, after, documents, used })
  if (membership !== null) return membership
  const standing = isolatedOf(state).filter(({ node }) => after.node(node) !== undefined)
  const hasList = documents.some((document) => document.kind === 'isolated')
  const tooFew = hasList ? null : checkIsolated(standing, after)
  if (tooFew !== null) return tooFew
  const raised = documents.find((document) => document.kind === 'featureLevel')
  // A higher level may ask for more of the policies: they must satisfy it before it is in force.
  if (raised === undefined || raised.value < 2) return null
  return checkReachable(after, floor, 'policy', raised.value)
}

/**
 * Check 13 for deletions (feature level 2): deleting what is not there is a mistake of the author,
 * who looked at another path. Judged after the base, so a path that has gone since is STALE_BASE.
 */
export function checkDeletions(
  { state }: Pick<ReadContext, 'state'>,
  ops: readonly Op[],
): Refusal | null {
  if (!hasFeature(state.governance, 'strictDeletes')) return null
  const missing = ops
    .filter(({ action, path }) => action === 'delete' && !state.entries.has(path))
    .map(({ path }) => path)
  if (missing.length === 0) return null
  return refusal('NOTHING_TO_DELETE', `There is nothing to delete at ${missing.join(', ')}.`, {
    paths: missing,
  })
}

/** Judged against the documents in force now; whether `weakeningDelay` binds the change. */
export function isWeakening(context: ReadContext, change: ChangeRow): boolean {
  return weakens(context, context.reader.body(change))
}

/** The same of any ops. */
export function weakens(
  { constants, state }: Pick<ReadContext, 'constants' | 'state'>,
  { kind, ops }: Pick<ProposeBody, 'kind' | 'ops'>,
): boolean {
  const { governance } = state
  const written = kindWritten({ kind, paths: ops.map(({ path }) => path) })
  const isWatchGuarded = hasFeature(governance, 'guardedMonitoring')
  if (!changesGovernance(written) && !(isWatchGuarded && written === 'node')) return false
  const decoded = decodeDocuments(ops, governance.featureLevel)
  if (decoded.kind === 'refused') return true
  return documentsWeaken({
    before: governance,
    documents: decoded.documents,
    defaults: constants.genesis.defaults,
    readers: governance.readers,
    ...(isWatchGuarded && { watch: governance }),
  })
}

/** The level only rises: an entry is judged by it for ever. */
function checkFeatureLevel(
  committed: number,
  documents: readonly GovernedDocument[],
): Refusal | null {
  for (const document of documents) {
    if (document.kind !== 'featureLevel' || document.value > committed) continue
    return refusal('BODY_INVALID', 'The feature level only rises.', {
      committed,
      proposed: document.value,
    })
  }
  return null
}

const provedAlready: Verify = () => true

/**
 * A change that sets log time back (feature level 9). It must be able to take effect while log time stands
 * still or says nonsense, so nothing that counts in log time holds it up; and it does nothing beside.
 */
export function setsClock({ paths }: { readonly paths: readonly Path[] }): boolean {
  return paths.includes(clockPath)
}

/** When it is proposed, and again when it would take effect. */
function checkClock(
  { constants, state }: Pick<ReadContext, 'constants' | 'state'>,
  body: Pick<ProposeBody, 'kind' | 'ops'> & Partial<Pick<ProposeBody, 'schedule' | 'dependsOn'>>,
  documents: readonly GovernedDocument[],
): Refusal | null {
  const clock = documents.find((document) => document.kind === 'clock')
  if (clock === undefined) return null
  const isAlone = body.ops.length === 1 && body.kind === 'node'
  if (!isAlone || body.schedule !== undefined || body.dependsOn !== undefined) {
    const message = 'A change that sets log time back does nothing else, and waits for nothing.'
    return refusal('BODY_INVALID', message, { field: clockPath })
  }
  const { value: backTo } = clock
  const { logTime } = state
  const earliest = constants.genesis.createdAt
  if (backTo < logTime && backTo >= earliest) return null
  const message =
    backTo < earliest
      ? 'Log time cannot be set back to before the cluster was founded.'
      : 'Log time has not come so far yet. It is only ever set back; Ticks move it on.'
  return refusal('BODY_INVALID', message, { field: clockPath, backTo, logTime, earliest })
}

/**
 * Paths that services call one-way, such as the version of a schema that one migrates to: they never go back
 * with a change. Each activation meets all of these globs, so that the cluster has only so many.
 */
export function oneWayAmong(
  { governance }: Pick<State, 'governance'>,
  paths: readonly Path[],
): Path[] {
  const globs = [...governance.services.values()].flatMap(({ oneWay }) =>
    oneWay === undefined ? [] : parsedGlobs(oneWay),
  )
  if (globs.length === 0) return []
  const isOneWay = (path: Path): boolean => {
    const names = namesOf(path)
    return globs.some((glob) => globTakes(glob, names))
  }
  return paths.filter(isOneWay).sort(compareCodeUnits)
}

/** Below that level nothing asks for them, and old logs may have more. */
function checkOneWay(
  { governance }: Pick<State, 'governance'>,
  documents: readonly GovernedDocument[],
): Refusal | null {
  if (!hasFeature(governance, 'rollback')) return null
  const after = new Map(governance.services)
  let isMore = false
  for (const document of documents) {
    if (document.kind !== 'service') continue
    const { name, value: service } = document
    if (service === 'deleted') after.delete(name)
    else {
      isMore ||= (service.oneWay?.length ?? 0) > (after.get(name)?.oneWay?.length ?? 0)
      after.set(name, service)
    }
  }
  if (!isMore) return null
  const globs = [...after.values()].reduce((sum, { oneWay = [] }) => sum + oneWay.length, 0)
  if (globs <= limits.oneWayGlobsInClusterMax) return null
  const message = `The services would have ${globs} one-way globs; at most ${limits.oneWayGlobsInClusterMax} are taken.`
  return refusal('TOO_LARGE', message, { globs })
}

/** From feature level 11 on: whether the change does nothing but take rights away. */
export function isRemoval(
  { governance }: ReadContext['state'],
  { ops }: Pick<ProposeBody, 'ops'>,
): boolean {
  return hasFeature(governance, 'safeguards') && removedBy(governance, ops).length > 0
}
