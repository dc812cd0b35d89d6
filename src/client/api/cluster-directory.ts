/** Reads the cluster folder that `countersign init` writes: addresses, CA and genesis. */
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import {
  computeClusterId,
  decodeGenesis,
  isRestoreName,
  restoreNameForm,
  type Genesis,
} from '../../core/approval/index.js'
import { certificatesIn } from '../../base/certificates.js'
import { systemCodeOf } from '../../base/errors.js'
import { tryParseJson } from '../../base/parse-json.js'
import { jsonBytes, decodeLeniently } from '../../base/text.js'
import { badInput, readFailure, unlessRefused } from '../../base/failures.js'
import { notJsonText } from '../../base/pasted-text.js'
import { checkArgument, string } from './arguments/check-argument.js'

export interface ClusterNode {
  readonly id: string
  /** host:port that clients dial. */
  readonly client: string
  /** host:port of the status endpoint. */
  readonly status: string
  /** Set if the node was added after the cluster was created, so it may not be a member yet. */
  readonly joined?: true
}

/** The content of cluster.json. */
export interface ClusterFile {
  readonly format: 1
  readonly clusterId: string
  readonly name: string
  readonly ca: string
  readonly nodes: readonly ClusterNode[]
  /** Names of the restores that users of this folder trust. `restore finish` adds its own. */
  readonly restores?: readonly string[]
}

export interface ClusterDirectory {
  readonly directory: string
  readonly clusterId: string
  readonly name: string
  /** The CA certificate as PEM. */
  readonly ca: string
  /** Returns the current content of the CA file. Pass it to `connect` in a long-running program. */
  readonly caNow: () => string
  readonly nodes: readonly ClusterNode[]
  /** The value for `trust.restores`. */
  readonly restores: readonly string[]
  readonly genesis: Genesis
  /** The bytes that the cluster was created with, even if an editor has since saved the file in another encoding. */
  readonly genesisBytes: Uint8Array
}

export async function readClusterDirectory(directory: string): Promise<ClusterDirectory> {
  const file = path.join(checkArgument(string, directory, 'directory'), 'cluster.json')
  let text: string
  try {
    text = decodeLeniently(await readFile(file))
  } catch (error) {
    if (systemCodeOf(error) !== 'ENOENT') throw readFailure(file, error)
    throw badInput(
      `There are no cluster files in ${directory}.`,
      'Point --dir at them, or create an example cluster with `countersign init --example`.',
    )
  }
  const cluster = decodeClusterFile(text, file)
  const genesisFile = path.join(directory, 'genesis.json')
  const [ca, bytes] = await Promise.all([
    readFile(path.resolve(directory, cluster.ca)).then(decodeLeniently),
    readFile(genesisFile).then(jsonBytes),
  ]).catch((error: unknown) => {
    throw readFailure(directory, error)
  })
  const { clusterId, name, nodes, restores = [] } = cluster
  if (computeClusterId(bytes) !== clusterId) {
    // If the genesis itself is invalid, that error is more useful.
    unlessRefused(decodeGenesis(bytes))
    throw badInput(
      `${file} and ${genesisFile} belong to different clusters.`,
      'Take both files from the same `countersign init`.',
    )
  }
  let genesis: Genesis | undefined
  return {
    directory,
    clusterId,
    name,
    ca,
    nodes,
    restores,
    caNow: currentCa(path.resolve(directory, cluster.ca), ca),
    /** Decoded on first use, because validating its keys and rules takes longer than reading a value. */
    get genesis() {
      return (genesis ??= unlessRefused(decodeGenesis(bytes)).genesis)
    },
    genesisBytes: bytes,
  }
}

function decodeClusterFile(text: string, file: string): ClusterFile {
  const value = tryParseJson(text)
  if (value === undefined) throw badInput(notJsonText(file, text))
  if (!isClusterFile(value)) throw badInput(`${file} is not a cluster file of format 1.`)
  const restores: unknown = value.restores ?? []
  if (!Array.isArray(restores) || !restores.every(isRestoreName)) {
    throw badInput(`"restores" in ${file} must be a list of names, each of ${restoreNameForm}.`)
  }
  return value
}

function isClusterFile(value: unknown): value is ClusterFile {
  if (typeof value !== 'object' || value === null) return false
  const file = value as Partial<Record<keyof ClusterFile, unknown>>
  return (
    file.format === 1 &&
    typeof file.clusterId === 'string' &&
    typeof file.name === 'string' &&
    typeof file.ca === 'string' &&
    Array.isArray(file.nodes) &&
    file.nodes.every(isClusterNode)
  )
}

function isClusterNode(value: unknown): value is ClusterNode {
  if (typeof value !== 'object' || value === null) return false
  const node = value as Partial<Record<keyof ClusterNode, unknown>>
  return [node.id, node.client, node.status].every((field) => typeof field === 'string')
}

/** Returns a function that rereads the CA file for each new connection. A missing or half-written file is ignored. */
export function currentCa(file: string, first: string): () => string {
  let latest = first
  return () => {
    try {
      const text = decodeLeniently(readFileSync(file))
      if (text !== latest && certificatesIn(text).length > 0) latest = text
    } catch {
      // Keep the last good content until the file is fixed.
    }
    return latest
  }
}
