/**
 * Checks 14 and 15 (docs/reference/approval-model.md): the documents under /sys/, whether they may replace the current
 * ones, and the state that would result. They run when a change is proposed and again before it is activated.
 */
import { clockPath, predates } from '../approval/bodies/features.js'
import { checkIsolated } from '../approval/documents/autopilot.js'
import { checkMembership } from '../approval/documents/membership.js'
import {
  decodeDocuments,
  kindWritten,
  type GovernedDocument,
} from '../approval/documents/registry.js'
import {
  checkSuccession,
  isWeakening as documentsWeaken,
  overlay,
} from '../approval/documents/transition.js'
import { globMatchesSegments, splitPath, parsedGlobs } from '../approval/forms/path.js'
import { limits } from '../approval/limits.js'
import { removedBy } from '../approval/rules/lost-rights.js'
import { checkRulesSatisfiable } from '../approval/rules/satisfiable.js'
import type { Path, ProposeBody } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { compareCodeUnits } from '../signing/json.js'
import type { Verify } from '../signing/verify.js'
import type { ReadContext } from './apply-context.js'
import { checkAuditFrom } from './audit/retention.js'
import { isolatedMembers } from './healing/autopilot.js'
import { checkAcknowledgement } from './noise-alarm.js'
import { isRepeatedDeletion } from './readers/rewrites.js'
import { widenedBy } from './readers/widenings.js'
import { changesGovernance } from './state/config-tree.js'
import type { ChangeRow, NodeRow } from './state/records.js'
import type { State } from './state/state.js'

/**
 * `verify` checks the proof of possession of a new key. The default skips it, for a change that has passed before.
 * `joining` are the services that will exist before the change can take effect.
 */
export function checkAfterState(
  { constants, state }: Pick<ReadContext, 'constants' | 'state'>,
  body: Pick<ProposeBody, 'kind' | 'ops'> & Partial<ProposeBody>,
  verify: Verify = skipVerification,
  joining: readonly GovernedDocument[] = [],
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
  const after = overlay(before, [...joining, ...documents])
  const succession = checkSuccession({
    before,
    after,
    documents,
    clusterId: constants.clusterId,
    featureLevel: before.featureLevel,
    verify,
  })
  if (succession !== null) return succession
  const { floor: minimum } = constants.genesis
  if (changesGovernance(kind)) {
    const what = kind === 'policy' ? 'policy' : 'identity'
    return checkRulesSatisfiable(after, minimum, what, before.featureLevel)
  }
  const used = (): Iterable<NodeRow> => [...state.nodes.entries()].map(([, row]) => row)
  const membership = checkMembership({ before, after, documents, used })
  if (membership !== null) return membership
  const isolated = isolatedMembers(state).filter(({ node }) => after.node(node) !== undefined)
  const hasList = documents.some((document) => document.kind === 'isolated')
  const tooFew = hasList ? null : checkIsolated(isolated, after)
  if (tooFew !== null) return tooFew
  const raised = documents.find((document) => document.kind === 'featureLevel')
  if (raised === undefined) return null
  if (predates(raised.value, 'nodeChanges')) return null
  // A higher level may demand more of the policies, and they must comply before it takes effect.
  return checkRulesSatisfiable(after, minimum, 'policy', raised.value)
}

/**
 * Check 13 for deletions: deleting a path that does not exist is an author's mistake. It runs after the base check, so
 * a path that was deleted in the meantime gives STALE_BASE.
 */
export function checkDeletions(
  { state }: Pick<ReadContext, 'state'>,
  body: ProposeBody,
): Refusal | null {
  if (predates(state.governance, 'strictDeletes')) return null
  const missing = body.ops
    .filter(({ action }, at) => action === 'delete' && body.base[at]?.modRevision === 0)
    .filter((op) => !isRepeatedDeletion(state, body, op))
    .map(({ path }) => path)
  if (missing.length === 0) return null
  return refusal('NOTHING_TO_DELETE', `There is nothing to delete at ${missing.join(', ')}.`, {
    paths: missing,
  })
}

/** Reports whether the change weakens the current documents, so that `weakeningDelay` applies. */
export function isWeakening(context: ReadContext, change: ChangeRow): boolean {
  return weakens(context, context.reader.body(change))
}

/** Like {@link isWeakening}, for ops that need not belong to a stored change. */
export function weakens(
  { constants, state }: Pick<ReadContext, 'constants' | 'state'>,
  { kind, ops }: Pick<ProposeBody, 'kind' | 'ops'>,
): boolean {
  const { governance } = state
  const written = kindWritten({ kind, paths: ops.map(({ path }) => path) })
  if (!changesGovernance(written) && written !== 'node') return false
  const predatesWatch = predates(governance, 'guardedMonitoring')
  if (predatesWatch && !changesGovernance(written)) return false
  const decoded = decodeDocuments(ops, governance.featureLevel)
  if (decoded.kind === 'refused') return true
  const isLooser = documentsWeaken({
    before: governance,
    featureLevel: governance.featureLevel,
    documents: decoded.documents,
    defaults: constants.genesis.defaults,
    readers: governance.readers,
    standing: new Map([...governance.standing].filter(([, { until }]) => until > state.logTime)),
    ...(predatesWatch ? {} : { watch: governance }),
  })
  if (predates(governance, 'accessEffects')) return isLooser
  return isLooser || widenedBy(state, ops).length > 0
}

/** The level can only rise, because every entry is evaluated at the level of its index for ever. */
function checkFeatureLevel(
  committed: number,
  documents: readonly GovernedDocument[],
): Refusal | null {
  for (const document of documents) {
    if (document.kind !== 'featureLevel' || document.value > committed) continue
    return refusal('BODY_INVALID', machineText.levelMustRise, {
      committed,
      proposed: document.value,
    })
  }
  return null
}

const skipVerification: Verify = () => true

/**
 * Reports whether a change sets log time back. Such a change must take effect while log time is stopped or wrong, so
 * nothing measured in log time may block it. It writes no other path.
 */
export function setsClock({ paths }: { readonly paths: readonly Path[] }): boolean {
  return paths.includes(clockPath)
}

/** Checks a change that sets log time back, both at proposal and before activation. */
function checkClock(
  { constants, state }: Pick<ReadContext, 'constants' | 'state'>,
  body: Pick<ProposeBody, 'kind' | 'ops'> & Partial<Pick<ProposeBody, 'schedule' | 'dependsOn'>>,
  documents: readonly GovernedDocument[],
): Refusal | null {
  const clock = documents.find((document) => document.kind === 'clock')
  if (clock === undefined) return null
  const isAlone = body.ops.length === 1 && body.kind === 'node'
  if (!isAlone || body.schedule !== undefined || body.dependsOn !== undefined) {
    return refusal('BODY_INVALID', machineText.clockNotAlone, { field: clockPath })
  }
  const { value: backTo } = clock
  const { logTime } = state
  const earliest = constants.genesis.createdAt
  if (backTo < logTime && backTo >= earliest) return null
  const message =
    backTo < earliest
      ? 'Log time cannot be set back to before the cluster was founded.'
      : machineText.clockNotEarlier
  return refusal('BODY_INVALID', message, { field: clockPath, backTo, logTime, earliest })
}

/**
 * Returns the paths that a service declares one-way, such as a migrated schema version. A rollback never restores them.
 * Every activation tests all of these globs, so their number is limited.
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
    const names = splitPath(path)
    return globs.some((glob) => globMatchesSegments(glob, names))
  }
  return paths.filter(isOneWay).sort(compareCodeUnits)
}

/** Limits the cluster's one-way globs. A cluster that began before this limit may have more. */
function checkOneWay(
  { governance }: Pick<State, 'governance'>,
  documents: readonly GovernedDocument[],
): Refusal | null {
  if (predates(governance, 'rollback')) return null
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
  const message = machineText.tooManyOneWayGlobs({
    count: globs,
    most: limits.oneWayGlobsInClusterMax,
  })
  return refusal('TOO_LARGE', message, { globs })
}

/** Reports whether the change only takes rights away. */
export function isRemoval(
  { governance }: ReadContext['state'],
  { ops }: Pick<ProposeBody, 'ops'>,
): boolean {
  if (predates(governance, 'safeguards')) return false
  return removedBy(governance, ops).length > 0
}
