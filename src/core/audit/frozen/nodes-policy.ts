/**
 * The trust policy that a cluster's own nodes make up.
 *
 * Frozen: federation runs this inside `apply`, so neither a result nor a message may ever change.
 */
import type { GenesisNode } from '../../approval/documents/types.js'
import type { TrustPolicy } from '../checkpoint/trust-policy.js'
import { noteKeyTypes, verifierKey, type NoteKeyType } from '../../signing/note.js'
import { cosignerName } from '../checkpoint/checkpoint.js'
import { decodePublicKey } from '../../signing/verify.js'

const nodesGroup = 'nodes'

type SigningNode = Pick<GenesisNode, 'id' | 'role' | 'logKey' | 'cosignerKey'>

/** Returns a policy in which any node may sign as the log, and a majority of the voters must cosign. */
export function policyOfNodes(origin: string, nodes: readonly SigningNode[]): TrustPolicy {
  const voters = nodes.filter(({ role }) => role === 'voter')
  const members = voters.map(({ id }) => id)
  return {
    logs: nodes.flatMap(({ logKey }) => decodeTrustedKey(origin, noteKeyTypes.ed25519, logKey)),
    witnesses: new Map(
      voters.flatMap(({ id, cosignerKey }) =>
        decodeTrustedKey(cosignerName(origin, id), noteKeyTypes.cosignature, cosignerKey).map(
          (trusted) => [id, trusted] as const,
        ),
      ),
    ),
    groups: new Map([[nodesGroup, { threshold: Math.floor(members.length / 2) + 1, members }]]),
    quorum: nodesGroup,
  }
}

function decodeTrustedKey(name: string, type: NoteKeyType, spki: string) {
  const decoded = decodePublicKey(spki)
  return decoded.kind === 'ok' ? [{ key: verifierKey(name, type, decoded.publicKey) }] : []
}
