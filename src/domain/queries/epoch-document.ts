/** The signed restore document. A restored cluster shows it to the nodes that it replaced, and they verify it. */
import {
  epochStartIndex,
  decodeRecovery,
  checkRecovery,
  logOriginName,
  votersOf,
  type Id,
  type RecoveryCheck,
  type RecoverBody,
  type Revision,
} from '../../core/approval/index.js'
import {
  jointFromJson,
  verifyStrict,
  type JointEnvelope,
  type Json,
} from '../../core/signing/index.js'
import type { ReadContext } from '../../core/state-machine/apply-context.js'
import { auditFacts } from './audit/audit-facts.js'
import type { NodeLogKeys } from '../../core/state-machine/audit/certify.js'
import { logOriginOf, decodeRawKey } from '../../core/state-machine/audit/log-keys.js'
import { lastDocument, type Membership } from './membership.js'
import { approverKey } from '../../core/state-machine/counted-approvals.js'
import { epochRowId } from '../../core/state-machine/state/records.js'
import type { State } from '../../core/state-machine/state/state.js'

type StateContext = Omit<ReadContext, 'reader'>

export interface Restore {
  /** The signed document, as JSON. */
  readonly signed: Json
  readonly body: RecoverBody
  /** The last documents of the nodes that this or an earlier restore replaced. */
  readonly replaced: Membership['departed']
}

/** Returns null for anything but a signed restore. */
function readDocument(
  signed: Json,
): { readonly joint: JointEnvelope; readonly body: RecoverBody } | null {
  const joint = jointFromJson(signed)
  if (joint.kind === 'refused') return null
  const decoded = decodeRecovery(joint.value)
  return decoded.kind === 'ok' ? { joint: joint.value, body: decoded.body } : null
}

/** Returns null if the cluster was never restored. */
export function restoreOf(state: State): Restore | null {
  const signed = state.epochs.get(epochRowId)?.signed
  const begun = signed && readDocument(signed)
  if (signed === undefined || !begun) return null
  const replaced = [...state.nodes.entries()].flatMap(([id, { removedIndex = 0 }]) =>
    removedIndex > 0 && epochStartIndex(removedIndex) === removedIndex
      ? lastDocument(state, id)
      : [],
  )
  return { signed, body: begun.body, replaced }
}

/** Verifies the restore of a later epoch against the people known here. Returns null if it is not one. */
export function checkLaterEpoch(
  { constants, state }: StateContext,
  signed: Json,
): RecoveryCheck | null {
  const begun = readDocument(signed)
  if (begun === null || begun.body.epoch <= state.epoch) return null
  const { clusterId, genesis, coolOffMs } = constants
  return checkRecovery({
    signed: begun.joint,
    clusterId,
    coolOffMs,
    verify: verifyStrict,
    governed: state.governance,
    minimum: genesis.floor,
    keyOf: (keyId) => approverKey(state, keyId),
  })
}

/** The nodes that may sign an audit log of the cluster, in this machine's epoch or a later one. */
export interface LogSigners {
  readonly origin: string
  readonly keys: readonly NodeLogKeys[]
  readonly voters: ReadonlySet<Id>
}

/**
 * `signed` is the restore with which the log's epoch begins, or null for the first epoch. Returns null if there is no
 * audit log here, or if too few people known here signed a later epoch.
 */
export function logSigners({ constants, state }: StateContext, signed: Json): LogSigners | null {
  const recovery = checkLaterEpoch({ constants, state }, signed)
  if (recovery === null) {
    if (!state.isAudited) return null
    const voters = new Set(votersOf(state.governance.nodes()))
    return { ...auditFacts(state, logOriginOf(constants, state)), voters }
  }
  if (recovery.kind === 'refused') return null
  const { epoch, nodes } = recovery.body
  return {
    origin: logOriginName(constants.genesis, constants.clusterId, epoch),
    keys: nodes.map(({ id: node, logKey, cosignerKey }) => ({
      node,
      logKey: decodeRawKey(logKey),
      cosignerKey: decodeRawKey(cosignerKey),
      fromSize: 0,
    })),
    voters: new Set(votersOf(nodes)),
  }
}

/**
 * Returns the range of revisions that a client may have seen before the restore and that are no longer in the history:
 * above `after` and below `before`. Null if the cluster was never restored.
 */
export function lostRevisions({
  epochs,
}: State): { readonly after: Revision; readonly before: Revision } | null {
  const row = epochs.get(epochRowId)
  const body = row && readDocument(row.signed)?.body
  return body ? { after: body.revision, before: body.index } : null
}
