import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { ignoring } from '../../../base/failures.js'
import type { ClusterDirectory, ClusterNode as ListedNode } from '../../../client/api/index.js'

export interface LaunchedNode extends Omit<ListedNode, 'joined'> {
  readonly config: string
  /** True if the node was added after genesis. Its membership may still be waiting for approval. */
  readonly joined: boolean
}

export interface LauncherFile extends Pick<
  ClusterDirectory,
  'directory' | 'clusterId' | 'name' | 'ca'
> {
  readonly nodes: readonly LaunchedNode[]
}

interface Stored extends Pick<ClusterDirectory, 'clusterId' | 'name' | 'ca' | 'nodes'> {
  readonly format: number
}

/** Returns undefined if the directory holds no cluster. */
export async function readClusterFile(directory: string): Promise<LauncherFile | undefined> {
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
