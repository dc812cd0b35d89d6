import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import { syncFolder, writeFileSynced } from '../../base/durable-files.js'
import { exampleKeys } from '../../server/node/config/index.js'
import type { Signer } from '../../core/signing/index.js'
import { writeKeyFile } from '../../core/signing/key-file.js'

/** Marks a node as one of an example cluster, so that its page can act as these people. */
export async function markAsExample(
  nodeFolder: string,
  clusterId: string,
  keys: ReadonlyMap<string, Signer>,
): Promise<void> {
  const folder = path.join(nodeFolder, exampleKeys.folder)
  await mkdir(folder, { mode: 0o700 })
  for (const [person, signer] of keys) {
    await writeKeyFile(path.join(folder, `${person}.key.pem`), signer)
  }
  await writeFileSynced(path.join(folder, exampleKeys.clusterIdFile), `${clusterId}\n`)
  for (const each of [folder, nodeFolder]) await syncFolder(each)
}
