/** Operations that use a node's files without starting the node. */
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import type { NodeConfig } from '../node/config/index.js'
import {
  askForTransfer,
  callerIdentityOf,
  findSelf,
  readGenesis,
  readSurvivor,
  transferBy,
  type Survivor,
  type TransferResult,
} from '../node/index.js'
import { openStores, type Successor } from '../storage/index.js'
import { identityOf } from './parts.js'

export interface SurvivorOptions {
  /** The restore that may already have marked this node as replaced. */
  readonly successor?: Successor | undefined
  readonly withLeaves?: boolean
}

/** Requests a leadership transfer as an operator who holds the files of the node with this configuration. */
export async function composeTransfer(
  config: NodeConfig,
  options: { readonly to: string | null; readonly deadlineMs: number },
): Promise<TransferResult> {
  const speaker = await callerIdentityOf(config)
  return transferBy(config, options.to, (peer, to) =>
    askForTransfer(speaker, peer, to, options.deadlineMs),
  )
}

/** Reads the stores of a stopped node for a restore. Throws STORE_LOCKED if the node is running, and STORE_DAMAGED. */
export async function composeSurvivor(
  config: NodeConfig,
  { successor, withLeaves = false }: SurvivorOptions = {},
): Promise<Survivor> {
  const { dataDirectory } = config
  const { genesis, clusterId } = await readGenesis(config.genesisFile)
  const identity = identityOf({ clusterId, self: findSelf(genesis, config) })
  try {
    const stores = await openStores({ directory: dataDirectory, identity, successor })
    return await readSurvivor({
      genesis,
      clusterId,
      dataDirectory,
      stores,
      withLeaves,
      nodeId: identity.nodeId,
    })
  } catch (thrown) {
    const { code, details } = CountersignError.from(thrown)
    const { file, key, problem } = details
    if (code !== 'STORE_DAMAGED' || typeof problem !== 'string') throw thrown
    // The usual advice relies on the other nodes, which are lost.
    throw failure(
      code,
      `${identity.nodeId} is damaged. ${String(file)}: ${String(key)} ${problem}.`,
      'Keep its folder. Restore from another --survivor, or from a --backup.',
      details,
    )
  }
}
