/** Connects Raft, the state machine, the stores and the peers, for server/ to use. All I/O goes through ports. */
import type { NodeId } from '../../core/raft/index.js'
import { Analyser } from './analysis/analyser.js'
import { Consumers, RiskReports } from './analysis/consumers.js'
import { ServiceReview } from './analysis/services/service-review.js'
import { AuditView } from './certification/audit-view.js'
import { Diverged, locateDivergence } from './certification/divergence.js'
import { Receipts, serveReceipts } from './certification/receipts.js'
import { Witnesses } from './certification/witnesses.js'
import { inRounds } from './clock.js'
import type { ClusterNodeOptions } from './cluster-node-options.js'
import { nodeStopping } from './engine/leadership.js'
import { NodeEngine } from './engine/node-engine.js'
import { isReady, nodeStatus } from './engine/node-status.js'
import { createPeerEvents } from './engine/peer-events.js'
import { ClockWatch } from './health/clock-watch.js'
import { HealthWatch } from './health/health-watch.js'
import { StatementRelay } from './incidents/own-service.js'
import { IdentityWatch } from './membership/identity-watch.js'
import { HistoryOverwritten } from './membership/other-history.js'
import { handOverLeadership, transferLeadership } from './membership/leadership-transfer.js'
import type {
  AppliedListener,
  Clock,
  LatencyListener,
  LeaderInfo,
  NodePort,
  NodeStatus,
  PassedReports,
  PeerLogouts,
  ToldLogouts,
  PeerNotices,
  DeliveredNotices,
  PeerReports,
  Statement,
  Subscription,
} from './ports/index.js'
import { knowsLogouts } from './ports/index.js'

/** Membership checks need their own timer: Raft's does not fire on a follower in contact with its leader. */
const membersEveryMs = 1000

export class ServingNode implements NodePort {
  readonly present: NodePort['present']
  readonly versions: NodePort['versions']
  readonly refuseClients: NodePort['refuseClients']
  readonly removal: AbortSignal
  readonly submit: NodePort['submit']
  readonly read: NodePort['read']
  readonly watch: NodePort['watch']
  readonly receipt: NodePort['receipt']
  readonly previewRisk: NodePort['previewRisk']
  readonly serviceReview: ServiceReview
  readonly audit: AuditView
  readonly health: HealthWatch
  readonly identities: IdentityWatch
  readonly #options: ClusterNodeOptions
  readonly #engine: NodeEngine
  readonly #consumers: Consumers
  readonly #nodesProof: () => Promise<Uint8Array>
  readonly #witnesses: Witnesses
  readonly #analyser: Analyser | null
  readonly #relay: StatementRelay
  readonly #startedAt: number
  readonly #clocks: ClockWatch
  #endRounds: () => void = () => undefined
  #reportsListener: (from: NodeId, passed: PassedReports) => void = () => undefined
  #deliveredListener: (from: NodeId, delivered: DeliveredNotices) => void = () => undefined
  #logoutsListener: (from: NodeId, told: ToldLogouts) => void = () => undefined
  #isStopping = false
  #stopped: Promise<void> | null = null

  constructor(options: ClusterNodeOptions) {
    const { machine, log, peers, clock, clockTrust, identity, analyserKey = null } = options
    const { nodeId, clusterId } = identity
    this.#options = options
    this.#startedAt = clock.wallMs()
    const machineClock = clockTrust?.machine ?? clock
    this.#clocks = new ClockWatch({
      clock: machineClock,
      guarded: clock,
      log,
      nodeId,
      voters: () => options.raft.status().voters,
    })
    /** Everything except Raft and log time uses the majority's clock. */
    const byMajority = { ...options, clock: this.clock }
    const engine = new NodeEngine({
      options,
      clock: this.clock,
      isStopping: () => this.#isStopping,
      failed: (thrown) => {
        this.#fail(thrown)
      },
    })
    this.#engine = engine
    const { present, refuseClients, read, watch } = engine.reads
    const { submit } = engine.submissions
    this.present = present
    this.versions = {
      ofList: (prefix, viewer) => machine.reads.listVersion(prefix, viewer),
      ofReceipts: (ids) => `${options.auditLog.entriesFrom} ${machine.reads.receiptsVersion(ids)}`,
    }
    this.refuseClients = refuseClients
    this.removal = engine.removal.signal
    this.submit = submit
    this.read = read
    this.watch = watch

    const receiptParts: Parameters<typeof serveReceipts>[0] = {
      ...byMajority,
      read,
      timeSlices: options.timeSlices,
      cosigned: engine.audit.cosigned,
      checkpoint: (level) =>
        level === 'certified' ? this.audit.checkpoint() : this.audit.witnessed(),
      onStored: (listener) => engine.feed.onStored(listener),
    }
    const receipts = new Receipts(receiptParts)
    const nodesProof = (): Promise<Uint8Array> => receipts.composeNodes(machine.nodesEvidence())
    this.#nodesProof = nodesProof
    this.#witnesses = new Witnesses({
      ...byMajority,
      links: options.witnesses ?? [],
      node: {
        certified: () => {
          const certified = machine.audit()?.certified
          return certified ? { ...certified, note: engine.audit.note.of(certified) } : null
        },
        treeSize: () => machine.audit()?.size ?? 0,
        leaves: options.auditLog,
        catchUp: async () => {
          await read('linearizable', () => null)
        },
        leads: () => engine.leadership.leads,
        nodesProof,
      },
    })
    this.audit = new AuditView({
      ...byMajority,
      nodeAudit: engine.audit,
      witnesses: this.#witnesses,
      nodesProof,
    })
    this.receipt = serveReceipts(receiptParts)

    this.#consumers = new Consumers({
      peers,
      clock,
      leadership: () => engine.leadership,
      watching: () => engine.watches.consumers(),
      modes: () => engine.watches.modes(),
    })
    const services = new ServiceReview({ ...options, watchModes: () => this.#consumers.modes() })
    this.serviceReview = services
    const reports = new RiskReports({ ...byMajority, read, services, consumers: this.#consumers })
    this.previewRisk = reports.preview
    this.#analyser =
      analyserKey &&
      new Analyser({
        ...byMajority,
        key: analyserKey,
        clusterId,
        submit,
        assess: reports.assess,
        services,
        leads: engine.leads,
      })
    this.#relay = new StatementRelay({ ...options, leadership: () => engine.leadership, submit })

    this.health = new HealthWatch({
      ...options,
      clock: machineClock,
      nodeId,
      clocks: this.#clocks,
      disk: engine.disk,
      push: engine.loop.push,
      isolated: () => machine.reads.isolated(),
    })
    this.identities = new IdentityWatch({
      ...byMajority,
      nodeId,
      written: () => options.logStore.written?.() ?? null,
      members: () => machine.membership().nodes,
      voters: () => options.raft.status().voters,
      votersPresent: () => engine.loop.push({ kind: 'votersPresent' }),
    })
  }

  async start(): Promise<void> {
    const { peers, clock, identity, log } = this.#options
    const engine = this.#engine
    engine.membership.updatePeers()
    await peers.start(
      createPeerEvents({
        options: this.#options,
        engine,
        health: this.health,
        identities: this.identities,
        consumers: this.#consumers,
        relay: this.#relay,
        reportsReceived: (from, passed) => {
          this.#reportsListener(from, passed)
        },
        deliveredReceived: (from, delivered) => {
          this.#deliveredListener(from, delivered)
        },
        logoutsReceived: (from, told) => {
          this.#logoutsListener(from, told)
        },
        startedAt: () => this.#startedAtMs(),
        transferRequested: (to) => this.transferLeadership(to),
      }),
    )
    engine.start((ms) => {
      this.health.pauses.paused(ms)
    })
    this.#endRounds = inRounds(clock, membersEveryMs, () => {
      engine.membership.ticked()
    })
    engine.audit.start()
    this.health.start()
    this.identities.start()
    this.#witnesses.start()
    this.#analyser?.start()
    this.#consumers.start()
    engine.feed.listen(({ index, events }) => {
      this.identities.applied(index)
      this.#analyser?.applied(events)
    })
    engine.backfill.start()
    log.info({ ...identity }, 'node started')
  }

  /** The clock for the time of day. It follows the majority if this node's own clock is wrong. */
  get clock(): Clock {
    return this.#clocks.clock
  }

  /** Relays a statement signed by one of this node's services to the leader. Delivery is not guaranteed. */
  pass(statement: Statement): void {
    this.#relay.pass(statement)
  }

  get peerReports(): PeerReports {
    const { peers } = this.#options
    return {
      ids: () => peers.links().map(({ id }) => id),
      send: (to, passed) => peers.sendReports(to, passed),
      listen: (listener) => {
        this.#reportsListener = listener
      },
    }
  }

  get peerNotices(): PeerNotices {
    const { peers } = this.#options
    return {
      ids: () => peers.links().map(({ id }) => id),
      send: (to, delivered) => peers.sendFrame(to, { kind: 'delivered', ...delivered }),
      listen: (listener) => {
        this.#deliveredListener = listener
      },
    }
  }

  get peerLogouts(): PeerLogouts {
    const { peers } = this.#options
    return {
      ids: () => peers.links().map(({ id }) => id),
      keepsNone: (peer) =>
        peers
          .links()
          .some(({ id, hello }) => id === peer && hello !== null && !knowsLogouts(hello)),
      send: (to, told) => peers.sendFrame(to, { kind: 'logouts', ...told }),
      listen: (listener) => {
        this.#logoutsListener = listener
      },
    }
  }

  onApplied(listener: AppliedListener): Subscription {
    return this.#engine.feed.listen(listener)
  }

  onLatency(listener: LatencyListener): Subscription {
    return this.#engine.latencies.listen(listener)
  }

  isReady(): boolean {
    return isReady({ options: this.#options, engine: this.#engine, isStopping: this.#isStopping })
  }

  /** Returns the part of the status that is asked for often, at a fraction of its cost. */
  leadership(): Pick<NodeStatus['raft'], 'role' | 'leader'> {
    return this.#options.raft.status()
  }

  /** The client address of a member is empty until this node has heard from it. */
  memberAddresses(): readonly { readonly id: NodeId; readonly client: string }[] {
    const { identity, clientAddress, peers } = this.#options
    const links = peers.links()
    const clientOf = (id: NodeId): string =>
      id === identity.nodeId
        ? clientAddress
        : (links.find((link) => link.id === id)?.hello?.clientAddress ?? '')
    return this.#engine.membership.facts().map(({ id }) => ({ id, client: clientOf(id) }))
  }

  status(): NodeStatus {
    return nodeStatus({
      options: this.#options,
      engine: this.#engine,
      audit: this.audit,
      witnesses: this.#witnesses,
      health: this.health,
      clocks: this.#clocks,
      identities: this.identities,
      startedAt: this.#startedAtMs(),
      isStopping: this.#isStopping,
    })
  }

  leaderSilent(clientAddress: string): Promise<void> {
    const { leaderWait, hint } = this.#engine
    return leaderWait.untilOther((leader) => hint.addressOf(leader) === clientAddress)
  }

  transferLeadership(to: NodeId | null): Promise<LeaderInfo> {
    if (this.#isStopping) throw nodeStopping()
    return transferLeadership({ options: this.#options, engine: this.#engine }, to)
  }

  /** Fetches audit log leaves again after they were found damaged on disk. */
  leavesLost(): void {
    this.#engine.backfill.start()
  }

  /** Refuses new work and transfers leadership, within an election timeout. */
  async drain(): Promise<void> {
    this.#isStopping = true
    this.#options.peers.leave()
    await handOverLeadership({ options: this.#options, engine: this.#engine })
  }

  /** Stops everything that this node started. The stores are closed last. */
  stop(): Promise<void> {
    this.#isStopping = true
    this.#options.peers.leave()
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  async #stop(): Promise<void> {
    const { peers, logStore, stateStore, auditLog, signedTrees, snapshotStore, log } = this.#options
    this.#quiet()
    await this.#witnesses.stop()
    await this.#engine.stop()
    await peers.stop()
    await this.#engine.snapshots.stop()
    await this.#engine.backfill.stop()
    await logStore.close()
    await stateStore.close()
    await auditLog.close()
    await signedTrees.close()
    await snapshotStore.close()
    log.info('node stopped')
  }

  #quiet(): void {
    this.#endRounds()
    this.health.stop()
    this.identities.stop()
    this.#analyser?.stop()
    this.#consumers.stop()
    this.#engine.close()
  }

  /** Stops the node and reports a fatal error. Repairs happen at the next start, never in the running process. */
  #fail(thrown: unknown): void {
    this.#isStopping = true
    this.#quiet()
    const { failed } = this.#options
    if (thrown instanceof Diverged) {
      const located = locateDivergence(thrown, { ...this.#options, nodesProof: this.#nodesProof })
      void this.identities
        .part()
        .then(() => located)
        .then(failed)
    } else if (thrown instanceof HistoryOverwritten) {
      void this.identities.part().then(() => failed(thrown))
    } else failed(thrown)
  }

  /** Returns the start time by the majority's clock. This node's own may have been wrong at the start. */
  #startedAtMs(): number {
    return this.#startedAt + this.clock.wallMs() - this.#options.clock.wallMs()
  }
}
