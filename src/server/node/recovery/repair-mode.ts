/**
 * The mode of a node whose data directory is damaged. It does not vote, lead or serve clients. It reports the damage,
 * serves its intact data to other repairing nodes, and fetches what is missing until its log is complete. It then
 * starts normally, in the same process.
 */
import type { Logger } from 'pino'
import { CountersignError } from '../../../base/errors.js'
import { noPauses } from '../../../base/time-slices.js'
import {
  decodeConfiguration,
  type Configuration,
  type Entry,
  type LogIndex,
  type NodeId,
  type SnapshotMeta,
} from '../../../core/raft/index.js'
import type {
  DamageReport,
  IndexRange,
  RepairOutcome,
  RepairSources,
  SnapshotInfo,
  SnapshotStore,
  StateCheck,
} from '../../storage/index.js'
import type { FetchAnswer, FetchQuery } from '../../../wire/index.js'
import { Pause } from '../clock.js'
import type { Clock, PeerEvents, PeerMember, Peers, RepairFacts } from '../ports/index.js'
import { SnapshotTrust, type SnapshotTrustPorts } from '../snapshots/snapshot-trust.js'
import { answerFetch, type PeerServedLog } from './peer-answers.js'

/** Delay after a round in which no peer could help. */
const roundGapMs = 1000

export interface RepairStorage {
  repair(report: DamageReport, sources: RepairSources): Promise<RepairOutcome>
  storedLog(report: DamageReport): PeerServedLog
}

export interface RepairModeOptions {
  readonly report: DamageReport
  readonly storage: RepairStorage
  readonly nodeId: string
  readonly members: readonly PeerMember[]
  /** Genesis, as the snapshot at index 0. */
  readonly founding: SnapshotMeta
  /** The genesis state. It is all that a damaged node knows about the other nodes. */
  readonly machine: SnapshotTrustPorts['machine']
  /** A separate transport, which this mode starts and stops. */
  readonly peers: Peers
  readonly clock: Clock
  readonly log: Logger
  readonly relied: SnapshotTrustPorts['relied']
}

export class RepairMode {
  readonly #options: RepairModeOptions
  readonly #trust: SnapshotTrust
  #rounds = 0
  #displaced: CountersignError | null = null
  readonly #pause: Pause
  #missing: IndexRange | null = null
  #stopped = false

  constructor(options: RepairModeOptions) {
    this.#options = options
    this.#trust = new SnapshotTrust({ ...options, timeSlices: noPauses })
    this.#pause = new Pause(options.clock)
  }

  facts(): RepairFacts {
    const { damages } = this.#options.report
    return { damages, missing: this.#missing, rounds: this.#rounds }
  }

  /** Resolves true when the data directory is repaired, false if stopped before that. */
  async run(): Promise<boolean> {
    const { peers, report, log } = this.#options
    for (const { file, key, problem, range } of report.damages) {
      log.error({ code: 'STORE_DAMAGED', file, key, range }, `${key} ${problem}; repairing`)
    }
    try {
      await peers.start(this.#peerEvents())
      while (!this.#stopped) if (await this.#round()) return true
      if (this.#displaced !== null) throw this.#displaced
      return false
    } finally {
      await peers.stop()
    }
  }

  stop(): void {
    this.#stopped = true
    this.#trust.stop()
    this.#pause.end()
  }

  async #round(): Promise<boolean> {
    const { report, storage, log } = this.#options
    this.#rounds += 1
    const outcome = await storage.repair(report, this.#sources())
    if (outcome.kind === 'repaired') {
      const { fetched, dropped, snapshot } = outcome
      log.warn({ fetched, dropped, snapshot: snapshot?.index ?? null }, 'repaired')
      return true
    }
    if (this.#rounds === 1)
      log.warn({ missing: outcome.missing }, 'no peer has the missing entries yet: waiting')
    this.#missing = outcome.missing
    await this.#pause.for(roundGapMs)
    return false
  }

  #sources(): RepairSources {
    const { peers, members, nodeId, report, founding, log } = this.#options
    const others = members.map(({ id }) => id).filter((id) => id !== nodeId)
    return createRepairSources({
      peers,
      nodeId,
      others,
      configurationBefore: (index) => configurationBefore(report, founding, index),
      clusterId: report.identity.clusterId,
      stateCheck: (peer) => this.#trust.checkOf(peer, () => !this.#stopped),
      noHelp: (peer, { code, message }) => {
        log.debug({ peer, code, reason: message }, 'a peer cannot help with the repair')
      },
    })
  }

  /** Only fetches are served, so that other nodes can repair from this one. */
  #peerEvents(): PeerEvents {
    const { report, storage } = this.#options
    const log = storage.storedLog(report)
    const nothing = (): void => undefined
    return {
      frame: nothing,
      connected: nothing,
      introduced: nothing,
      disconnected: nothing,
      refused: nothing,
      removedBy: nothing,
      copySeen: nothing,
      displaced: (why) => {
        this.#displaced = why
        this.stop()
      },
      transferRequested: () => Promise.reject(repairing()),
      // Checking the signers needs an intact state. The notice will be sent again.
      restoreNoticeReceived: () => 'unproven',
      fetched: (_from, wanted) =>
        answerFetch(wanted, { snapshots: report.snapshots, log, audit: null }),
    }
  }
}

function repairing(): CountersignError {
  return new CountersignError(
    'NODE_STARTING',
    'This node is repairing its log and is not the leader.',
  )
}

/**
 * Returns the configuration in force before `index`, from the newest snapshot or genesis and the intact entries. Null
 * if an entry is missing, or a configuration entry is not known to be committed.
 */
function configurationBefore(
  { snapshots, remains, sound }: DamageReport,
  founding: SnapshotMeta,
  index: LogIndex,
): Configuration | null {
  const base = snapshots.latest() ?? founding
  if (base.index >= index) return null
  const isKnown =
    base.index + 1 === index ||
    sound.some(({ from, to }) => from <= base.index + 1 && to >= index - 1)
  if (!isKnown) return null
  let { configuration } = base
  for (let at = base.index + 1; at < index; at += 1) {
    const entry = remains.entries.get(at)?.entry
    if (entry?.kind !== 'configuration') continue
    // While it may be uncommitted, a leader outside this configuration may still be active.
    if (at > remains.commit) return null
    const decoded = decodeConfiguration(entry.payload)
    if (decoded === null) return null
    configuration = decoded
  }
  return configuration
}

interface RepairPeers {
  readonly peers: Pick<Peers, 'fetch'>
  readonly nodeId: NodeId
  readonly others: readonly NodeId[]
  /** Returns the configuration whose majority could have committed an entry at this index; null if unknown. */
  readonly configurationBefore: (index: LogIndex) => Configuration | null
  readonly clusterId: string
  readonly stateCheck: (peer: NodeId) => StateCheck
  /** Called when a peer could not help. It is asked again in the next round. */
  readonly noHelp: (peer: NodeId, why: CountersignError) => void
}

/** Implements the requests that a repair (storage/repair.ts) makes of the other nodes. */
export function createRepairSources(options: RepairPeers): RepairSources {
  const { peers, nodeId, others, configurationBefore, clusterId, stateCheck, noHelp } = options

  /** Returns null if the peer cannot answer now. */
  async function ask<T>(peer: NodeId, question: () => Promise<T>): Promise<T | null> {
    try {
      return await question()
    } catch (thrown) {
      const why = CountersignError.from(thrown)
      if (isOfThisDisk(why)) throw why
      noHelp(peer, why)
      return null
    }
  }

  return {
    async *entries(from, to) {
      for (const peer of others) {
        const found = await ask(peer, () =>
          entriesOf(peers.fetch(peer, { kind: 'entries', from, to }), from, to),
        )
        if (found !== null && found.length > 0) yield found
      }
    },
    async snapshot(minIndex, into) {
      for (const peer of others) {
        const wanted: FetchQuery = { kind: 'snapshot', index: 0, offset: 0, minIndex }
        const received = await ask(peer, () =>
          receive(peers.fetch(peer, wanted), {
            minIndex,
            clusterId,
            into,
            isState: stateCheck(peer),
          }),
        )
        if (received !== null) return received
      }
      return null
    },
    async neverHeld(index, term) {
      const configuration = configurationBefore(index)
      if (configuration === null) return false
      const never = new Set<NodeId>()
      for (const peer of others) {
        const answer = await ask(peer, () =>
          holdingOf(peers.fetch(peer, { kind: 'holding', index, term })),
        )
        if (answer === 'held') return false
        if (answer === 'never') never.add(peer)
      }
      const { voters, outgoing } = configuration
      // A majority is not enough. A voter that does not answer may be the leader, count this node's earlier
      // acknowledgement, and commit the entry with one of the nodes that do not have it yet.
      const silent = [...voters, ...outgoing].filter((id) => id !== nodeId && !never.has(id))
      return (
        silent.length === 0 &&
        isMajority(never, voters) &&
        (outgoing.length === 0 || isMajority(never, outgoing))
      )
    },
  }
}

function isMajority(nodes: ReadonlySet<NodeId>, voters: readonly NodeId[]): boolean {
  return voters.filter((id) => nodes.has(id)).length > voters.length / 2
}

/** Stops at the first entry that is out of order or out of range, so that a peer cannot send without end. */
async function entriesOf(
  answers: AsyncIterable<FetchAnswer>,
  from: LogIndex,
  to: LogIndex,
): Promise<readonly Entry[]> {
  const entries: Entry[] = []
  for await (const answer of answers) {
    if (answer.kind !== 'entry') break
    const { entry } = answer
    if (entry.index < from || entry.index > to || entry.index <= (entries.at(-1)?.index ?? 0)) break
    entries.push(entry)
  }
  return entries
}

async function holdingOf(answers: AsyncIterable<FetchAnswer>): Promise<string> {
  for await (const answer of answers) if (answer.kind === 'holding') return answer.holding
  return 'unknown'
}

/** Returns null if the peer's snapshot is too old, or belongs to another cluster. */
async function receive(
  answers: AsyncIterable<FetchAnswer>,
  wanted: {
    readonly minIndex: number
    readonly clusterId: string
    readonly into: SnapshotStore
    readonly isState: StateCheck
  },
): Promise<SnapshotInfo | null> {
  let receiver: Awaited<ReturnType<SnapshotStore['receive']>> | null = null
  for await (const answer of answers) {
    if (answer.kind === 'snapshot') {
      const { snapshot } = answer
      // An honest peer sends only one header.
      if (receiver !== null) return null
      if (snapshot.index < wanted.minIndex || snapshot.clusterId !== wanted.clusterId) return null
      receiver = await wanted.into.receive(snapshot)
      // Discard an earlier partial download, because this fetch starts at offset 0.
      if (receiver.storedBytes > 0) {
        await receiver.abort()
        receiver = await wanted.into.receive(snapshot)
      }
    } else if (answer.kind === 'part') {
      await receiver?.write(answer.part)
    }
  }
  return receiver === null ? null : receiver.finish(wanted.isState)
}

function isOfThisDisk({ code }: CountersignError): boolean {
  return code === 'STORE_FAILED' || code === 'DISK_FULL'
}
