import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { ignoring } from '../../base/failures.js'

export interface ClusterNode {
  readonly id: string
  /** The `host:port` that clients dial. */
  readonly client: string
  /** The `host:port` of the status endpoint. */
  readonly status: string
  readonly config: string
  /** True if the node was added after genesis. Its membership may still be waiting for approval. */
  readonly joined: boolean
}

export interface ClusterFile {
  readonly directory: string
  readonly clusterId: string
  readonly name: string
  /** The cluster's CA in PEM. */
  readonly ca: string
  readonly nodes: readonly ClusterNode[]
}

interface Stored {
  readonly format: number
  readonly clusterId: string
  readonly name: string
  readonly ca: string
  readonly nodes: readonly {
    readonly id: string
    readonly client: string
    readonly status: string
    readonly joined?: true
  }[]
}

/** Returns undefined if the directory holds no cluster. */
export async function readClusterFile(directory: string): Promise<ClusterFile | undefined> {
  const text = await readFile(path.join(directory, 'cluster.json'), 'utf8').catch(
    ignoring('ENOENT'),
  )
  if (text === undefined) return undefined
  const stored = JSON.parse(text) as Stored
  if (stored.format !== 1) {
    throw new Error(`${directory}/cluster.json has format ${stored.format}; this version reads 1.`)
  }
  return {
    directory,
    clusterId: stored.clusterId,
    name: stored.name,
    ca: await readFile(path.join(directory, stored.ca), 'utf8'),
    nodes: stored.nodes.map(({ id, client, status, joined }) => ({
      id,
      client,
      status,
      config: path.join(directory, 'nodes', id, 'node.json'),
      joined: joined === true,
    })),
  }
}
