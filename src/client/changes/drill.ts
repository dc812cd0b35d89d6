/** A drill is a practice restore with production's cluster id and keys. Its signatures must not count in production. */
import { isDrillName, isOfDrill, type ProposeBody } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import type { ClusterDirectory } from '../api/index.js'
import { payloadType, type AsyncSigner } from '../../core/signing/index.js'
import { checkingSigner } from './checking-signer.js'

type Folder = Pick<ClusterDirectory, 'restores'>
type Proposal = Pick<ProposeBody, 'changeId' | 'asserts'>

export function isDrillFolder({ restores }: Folder): boolean {
  return restores.some(isDrillName)
}

/**
 * Throws EPOCH_ENDED unless the proposal asserts a drill's epoch (each restore starts a new epoch). A decision names
 * its proposal by digest, so the signature then counts only in the drill, whatever a node claims.
 */
export function refuseProductionChange(proposal: Proposal): void {
  if (isOfDrill(proposal)) return
  const message = `Change ${shortId(proposal.changeId)} is not this drill's own, so your signature could also count in production.`
  throw new CountersignError('EPOCH_ENDED', message, {
    details: {
      next: "Nothing was signed. Check that cluster.json and --address name the drill's nodes, and practise with a change that is proposed there. If an older version prepared the drill, prepare a new one.",
    },
  })
}

/** In a drill's folder, wraps the signer so that it refuses any proposal for production, whichever command made it. */
export function signerFor(folder: Folder, signer: AsyncSigner): AsyncSigner {
  if (!isDrillFolder(folder)) return signer
  return checkingSigner(signer, (type, body) => {
    if (type === payloadType('propose')) refuseProductionChange(JSON.parse(body) as Proposal)
  })
}
