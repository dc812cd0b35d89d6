import { CountersignError } from '../../base/errors.js'
import {
  genesisSnapshotOf,
  storedEntries,
  RepairMode,
  systemClock,
  type RepairStorage,
} from '../node/index.js'
import { requireKnownLevel } from '../../core/approval/index.js'
import { createMachine } from '../../domain/queries/index.js'
import {
  examineStores,
  holdingWithDamage,
  notedFeatureLevel,
  openSignedTrees,
  repairStores,
  setDivergedAside,
  soundEntry,
  type DamageReport,
  type Disk,
  type ExaminedStores,
  type OpenedStores,
} from '../storage/index.js'
import { identityOf, peersOf, type NodeParts } from './parts.js'

/** Opens and checks this node's stores. Throws on problems that no other node can repair. */
export async function examineOwnStores(parts: NodeParts): Promise<ExaminedStores> {
  const { config, log, disk } = parts
  requireKnownLevel(await notedFeatureLevel(config.dataDirectory))
  const aside = await setDivergedAside(config.dataDirectory, disk.files)
  if (aside !== null) {
    const folder = { evidence: aside }
    log.error(folder, 'this node had diverged from the cluster: rebuilding its state')
  }
  return examine(parts)
}

const examine = (parts: NodeParts): Promise<ExaminedStores> =>
  examineStores({
    directory: parts.config.dataDirectory,
    identity: identityOf(parts),
    disk: parts.disk,
  })

/** Repairs damaged stores from the other nodes, without a time limit. Throws CANCELLED if `stop` is aborted. */
export async function repairUntilSound(
  parts: NodeParts,
  first: ExaminedStores,
  stop: AbortSignal,
): Promise<OpenedStores> {
  let examined = first
  while (examined.kind === 'damaged') {
    const { report } = examined
    try {
      await repair(parts, report, stop)
    } finally {
      await report.snapshots.close()
    }
    examined = await examine(parts)
  }
  return examined.stores
}

async function repair(parts: NodeParts, report: DamageReport, stop: AbortSignal): Promise<void> {
  const { config, log, genesis, clusterId, known, self, disk } = parts
  const mode = new RepairMode({
    report,
    storage: repairStorageOn(disk),
    nodeId: self.id,
    members: known,
    founding: genesisSnapshotOf(genesis),
    machine: createMachine(genesis, clusterId),
    peers: peersOf(parts),
    clock: systemClock,
    log,
    relied: async (on) => {
      const signedTrees = await openSignedTrees(config.dataDirectory, disk.files)
      await signedTrees.rely(on).finally(() => signedTrees.close())
    },
  })
  const { startRepairStatus } = await import('../api/status-port/index.js')
  const status = await startRepairStatus({
    listen: config.listen.status,
    nodeId: self.id,
    facts: () => mode.facts(),
  })
  const cancel = (): void => {
    mode.stop()
  }
  stop.addEventListener('abort', cancel)
  try {
    if (await mode.run()) return
    throw new CountersignError('CANCELLED', 'The node was stopped while it was repairing its log.')
  } finally {
    stop.removeEventListener('abort', cancel)
    await status.close()
  }
}

const repairStorageOn = (disk: Disk): RepairStorage => ({
  repair: (report, sources) => repairStores(report, sources, disk),
  storedLog: (report) => ({
    entries: (first, bytesMax) =>
      Promise.resolve(storedEntries((index) => soundEntry(report, index), first, bytesMax)),
    holding: (index, term) => holdingWithDamage(report, index, term),
  }),
})
