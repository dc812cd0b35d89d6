/** Hands a workflow the cluster and the key of a command, without its options or its terminal. */
import type { AuthorAccess } from '../client/changes/index.js'
import type { Session } from './session.js'

export function accessOf({
  cluster,
  client,
  eachNode,
  author,
  signer,
  environment,
}: Session): AuthorAccess {
  return { cluster, client, eachNode, author, signer, wallMs: () => environment.wallMs() }
}
