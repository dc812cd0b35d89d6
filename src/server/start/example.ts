/** Reads the keys that the page of an example cluster may act with. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import type { Genesis } from '../../core/approval/index.js'
import { exampleKeys, type NodeConfig } from '../node/config/index.js'

interface ExampleSource {
  readonly config: Pick<NodeConfig, 'genesisFile' | 'advertise'>
  readonly genesis: Genesis
  readonly clusterId: string
}

/** Returns key files by person. It is empty unless `init --example` marked this very cluster. */
export async function readExampleKeys({
  config,
  genesis,
  clusterId,
}: ExampleSource): Promise<ReadonlyMap<string, string>> {
  const keys = new Map<string, string>()
  // A node with a page address is behind a proxy, which may add no header that gives it away.
  if (config.advertise.page !== undefined) return keys
  const folder = path.join(path.dirname(config.genesisFile), exampleKeys.folder)
  // A missing or unreadable file only turns the feature off.
  const read = (name: string): Promise<string | undefined> =>
    readFile(path.join(folder, name), 'utf8').catch(() => undefined)
  if ((await read(exampleKeys.clusterIdFile))?.trim() !== clusterId) return keys
  for (const { id, kind } of genesis.people) {
    const keyFile = kind === 'human' ? await read(`${id}.key.pem`) : undefined
    if (keyFile !== undefined) keys.set(id, keyFile)
  }
  return keys
}
