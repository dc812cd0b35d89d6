/** Reads what the state says about its audit log. */
import { predates } from '../../../core/approval/bodies/features.js'
import { fromHex } from '../../../core/signing/base64.js'
import type { AuditFacts, NodeLogKeys } from '../../../core/state-machine/audit/certify.js'
import { computeTreeRoot, decodeFrontier } from '../../../core/state-machine/audit/leaves.js'
import { decodeRawKey, requiredCosigners } from '../../../core/state-machine/audit/log-keys.js'
import { checkpointRowId, type LogKeyRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'

export function auditFacts(state: State, origin: string): AuditFacts {
  const { tree, governance } = state
  const isExposed = governance.readers.size > 0 && predates(governance, 'salts')
  const certifiedSize = tree.certified?.size ?? 0
  const row = state.checkpoints.get(checkpointRowId(certifiedSize))
  return {
    origin,
    size: tree.size,
    root: computeTreeRoot(tree),
    frontier: decodeFrontier(tree).hashes,
    post: state.map.root(),
    certified:
      row === undefined
        ? null
        : { size: row.size, root: fromHex(row.root) ?? new Uint8Array(), note: row.note },
    keys: [...state.logKeys.entries()].map(([, keys]) => decodeLogKeys(keys)),
    cosignQuorum: requiredCosigners(state),
    wantsCheckpoint: tree.news > certifiedSize,
    ...(isExposed && { exposedLeaf: tree.news - 1 }),
  }
}

function decodeLogKeys({ node, logKey, cosignerKey, fromSize, toSize }: LogKeyRow): NodeLogKeys {
  return {
    node,
    logKey: decodeRawKey(logKey),
    cosignerKey: decodeRawKey(cosignerKey),
    fromSize,
    ...(toSize !== undefined && { toSize }),
  }
}
