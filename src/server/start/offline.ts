/** What is done with the files of a node without starting one. */
import type { NodeConfig } from '../../node/config/index.js'
import { findSelf, readGenesis } from '../../node/membership/identity.js'
import {
  speakerOf,
  transferBy,
  type TransferResult,
} from '../../node/membership/leadership-transfer.js'
import { readSurvivor, type Survivor } from '../../node/recovery/recover-node.js'
import { askForTransfer } from '../../node/transport/index.js'
import { openStores, type Successor } from '../../storage/index.js'
import { identityOf } from './parts.js'

export interface SurvivorWish {
  /** The restore that may have ended this node already. */
  readonly successor?: Successor | undefined
  readonly withLeaves?: boolean
}

/** As a person who holds the files of the node of this configuration. */
export async function composeTransfer(
  config: NodeConfig,
  wish: { readonly to: string | null; readonly deadlineMs: number },
): Promise<TransferResult> {
  const speaker = await speakerOf(config)
  return transferBy(config, wish.to, (peer, to) =>
    askForTransfer(speaker, peer, to, wish.deadlineMs),
  )
}

/** Of the stopped node of this configuration. Throws STORE_LOCKED while it runs, STORE_DAMAGED. */
export async function composeSurvivor(
  config: NodeConfig,
  { successor, withLeaves = false }: SurvivorWish = {},
): Promise<Survivor> {
  const { dataDirectory } = config
  const { genesis, clusterId } = await readGenesis(config.genesisFile)
  const identity = identityOf({ clusterId, self: findSelf(genesis, config) })
  const stores = await openStores({ directory: dataDirectory, identity, successor })
  return readSurvivor({
    genesis,
    clusterId,
    dataDirectory,
    stores,
    withLeaves,
    nodeId: identity.nodeId,
  })
}
