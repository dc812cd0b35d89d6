/** Everything that a node reads before it opens its stores: genesis, its identity, keys and certificates. */
import type { Logger } from 'pino'
import { featureLevelMax, type Genesis } from '../../core/approval/index.js'
import { commit, version } from '../../base/version.js'
import { pageUrlOf, type NodeConfig } from '../node/config/index.js'
import {
  configuredSources,
  configuredWebhooks,
  configuredWitnesses,
  createPeers,
  findSelf,
  knownMembers,
  OwnCertificates,
  readAuditKeys,
  readGenesis,
  readNodeKey,
  readTls,
  systemClock,
  type AuditKeyFiles,
  type ConfiguredSources,
  type ConfiguredWebhook,
  type Self,
  type WitnessLink,
} from '../node/index.js'
import type { PeerMember, Peers } from '../node/ports/index.js'
import type { Signer } from '../../core/signing/index.js'
import { systemDisk, type Disk, type StorageWrappers } from '../storage/index.js'
import { defaultLimits, fittingShare, openFilesMax } from '../api/grpc/index.js'

export interface StartOptions {
  readonly config: NodeConfig
  readonly log: Logger
  readonly logLinesLost: () => number
  /** Called once, after a fatal error. */
  readonly failed: (thrown: unknown) => void
  /** Aborted if the node should stop during startup. */
  readonly stop: AbortSignal
}

export interface NodeParts extends Omit<StartOptions, 'stop'> {
  readonly genesis: Genesis
  readonly clusterId: string
  readonly self: Self
  readonly nodeKey: Signer
  readonly auditKeys: AuditKeyFiles
  readonly certificates: OwnCertificates
  readonly known: readonly PeerMember[]
  readonly witnesses: readonly WitnessLink[]
  readonly sources: ConfiguredSources
  readonly webhooks: readonly ConfiguredWebhook[]
  readonly connections: ConnectionsMax
  readonly disk: Disk
  readonly powerCut: StorageWrappers | undefined
}

export async function readParts(options: StartOptions): Promise<NodeParts> {
  const { config, log, logLinesLost, failed } = options
  const connections = connectionsThatFit(log)
  const { genesis, clusterId } = await readGenesis(config.genesisFile)
  const self = findSelf(genesis, config)
  const powerCut = config.test.powerCut ? findPreloadedPowerCut(log) : undefined
  return {
    config,
    log,
    logLinesLost,
    failed,
    connections,
    genesis,
    clusterId,
    self,
    nodeKey: await readNodeKey(config.nodeKeyFile, self),
    auditKeys: await readAuditKeys(config),
    certificates: new OwnCertificates({
      config,
      clock: systemClock,
      log,
      first: await readTls(config),
    }),
    known: knownMembers(genesis, config),
    witnesses: configuredWitnesses(config),
    sources: await configuredSources(config),
    webhooks: await configuredWebhooks(config),
    disk: powerCut?.disk(systemDisk) ?? systemDisk,
    powerCut,
  }
}

/** The simulated disk does not ship. The tests that need it preload cluster/testing/harness/power-cut-preload.ts. */
function findPreloadedPowerCut(log: Logger): StorageWrappers | undefined {
  const preloaded: unknown = Reflect.get(globalThis, Symbol.for('countersign.powerCut'))
  if (preloaded === undefined) {
    log.warn('test.powerCut has no effect: the simulated disk is not part of this program')
  } else log.info('test.powerCut is on: unsynced writes stay in memory')
  return preloaded as StorageWrappers | undefined
}

export function identityOf({ clusterId, self }: Pick<NodeParts, 'clusterId' | 'self'>) {
  return { clusterId, nodeId: self.id, incarnation: self.incarnation }
}

/** Creates the streams to the other nodes without starting them. */
export function peersOf(parts: NodeParts): Peers {
  const { config, known, self, certificates, log } = parts
  return createPeers({
    ...identityOf(parts),
    featureLevelMax,
    clientAddress: config.advertise.client,
    pageUrl: pageUrlOf(config),
    build: { version: version(), commit: commit() },
    listen: config.listen.peer,
    peers: known.filter(({ id }) => id !== self.id),
    tls: certificates.identity,
    electionTimeoutMs: config.raft.electionTicksMin * config.raft.tickMs,
    random: Math.random,
    log: partLog(log, 'transport'),
  })
}

export function partLog(log: Logger, component: string): Logger {
  return log.child({ component })
}

interface ConnectionsMax {
  readonly client: number
  readonly status: number
}

/** Fits the connection limits to the open file limit. Throws FILE_LIMIT now, before a store runs out of files. */
function connectionsThatFit(log: Logger): ConnectionsMax {
  const filesMax = openFilesMax()
  const wanted = defaultLimits.connectionsMax
  const client = Math.floor(wanted * fittingShare(filesMax, wanted + statusOf(wanted)))
  if (client < wanted) {
    const facts = {
      filesMax,
      clients: client,
      runbook: 'docs/operating/runbook.md#the-open-file-limit-is-too-low',
    }
    log.warn(facts, 'the open file limit is low: fewer clients can connect')
  }
  return { client, status: statusOf(client) }
}

/** Returns the connection limit of the status port, given that of the client port. */
const statusOf = (client: number): number => Math.max(8, Math.floor(client / 8))
