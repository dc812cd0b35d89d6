import {
  readCurrent,
  type ClusterDirectory,
  type CountersignClient,
} from '../../client/api/index.js'
import { readNodes } from '../../client/changes/governed-documents.js'
import { epochPath, logOriginName } from '../../core/approval/index.js'
import { policyOfNodes, type TrustPolicy } from '../../core/audit/index.js'

/** The cosignatures that a checkpoint needs: a majority of the current nodes, verified from genesis. */
export interface TrustedLog {
  readonly policy: TrustPolicy
  /** 0 in a cluster that was never restored. */
  readonly epoch: number
  readonly voters: readonly string[]
}

/** Reads the current nodes and epoch. `client` verifies its reads against genesis, so it can ask any node. */
export async function trustedLogAt(
  client: CountersignClient,
  { genesis, clusterId, restores }: ClusterDirectory,
  signal?: AbortSignal,
): Promise<TrustedLog> {
  const options = signal === undefined ? {} : { signal }
  const content = (await readCurrent(client, [], options)).entries.get(epochPath)?.content
  const epoch = content?.kind === 'value' ? Number(content.value) : 0
  const nodes = await readNodes(client, options)
  const voters = nodes.filter(({ role }) => role === 'voter').map(({ id }) => id)
  const policy = policyOfNodes(logOriginName(genesis, clusterId, epoch), nodes)
  return { policy: epoch === 0 ? policy : { ...policy, restores }, epoch, voters }
}
