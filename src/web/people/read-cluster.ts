/** Reads what a change of people is planned from. */
import { decodeGenesis, type Genesis } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { unlessRefused } from '../../base/failures.js'
import { readGovernance, type Governance } from '../../client/changes/governed-documents.js'
import type { ClusterReads } from '../../client/changes/index.js'
import { fetchBytes } from '../http.js'
import { currentSigner } from '../keys/signer.js'
import { nodeClient } from '../node-client.js'
import { valueIn } from '../settled.js'

export interface PeopleCluster {
  readonly clusterId: string
  readonly genesis: Genesis
  readonly found: Governance
  /** The revision at which each document of `found` was written, by path. */
  readonly revisions: ReadonlyMap<string, number>
}

export async function readGenesis(): Promise<Pick<PeopleCluster, 'clusterId' | 'genesis'>> {
  const bytes = new Uint8Array(valueIn(await fetchBytes('/genesis')))
  const { genesis, clusterId } = unlessRefused(decodeGenesis(bytes))
  if ((currentSigner()?.clusterId ?? clusterId) === clusterId) return { genesis, clusterId }
  throw new CountersignError('WRONG_CLUSTER', 'Your key was opened for another cluster.')
}

export async function readCluster(): Promise<PeopleCluster> {
  const { genesis, clusterId } = await readGenesis()
  const revisions = new Map<string, number>()
  const list: ClusterReads['list'] = async (prefix, options) => {
    const read = await nodeClient.list(prefix, options)
    for (const { path, modRevision } of read.value) revisions.set(path, modRevision)
    return read
  }
  const found = await readGovernance({ ...nodeClient, list }, genesis)
  return { clusterId, genesis, found, revisions }
}
