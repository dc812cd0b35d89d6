import { EdgeView } from '../../src/daemons/edge/view.js'
import { commit } from '../../src/base/version.js'
import { pathsShownMax, type ChangeOutline } from '../../src/domain/queries/changes/change-view.js'
import { CountersignError } from '../../src/base/errors.js'
import type { ChangeState } from '../../src/core/approval/index.js'
import type { IncidentSummary } from '../../src/domain/queries/incidents/incident-view.js'
import type {
  ChangeSummary,
  ChangeView,
  RequiredApprovalView,
} from '../../src/domain/queries/views.js'
import type { MachineEvent } from '../../src/core/state-machine/index.js'
import type {
  AppliedListener,
  AuditLogFacts,
  AuditPort,
  ChangeFilter,
  ConfigReads,
  LatencyListener,
  LatencyStage,
  NodePort,
  NodeStatus,
  WitnessFacts,
} from '../../src/server/node/ports/index.js'
import { Touches } from '../../src/domain/queries/values/touches.js'
import { logIndex, term, type PeerStatus, type RaftStatus } from '../../src/core/raft/index.js'
import { featureLevelMax } from '../../src/core/approval/index.js'

const noChanges: Record<ChangeState, number> = {
  OPEN: 0,
  APPROVED: 0,
  ACTIVE: 0,
  ROLLED_BACK: 0,
  REJECTED: 0,
  WITHDRAWN: 0,
  EXPIRED: 0,
  STALE: 0,
  SUPERSEDED: 0,
  VOIDED: 0,
}

export const openedAt = Date.UTC(2026, 10, 23, 19, 30)

function peerOf(id: string, matchIndex: number): PeerStatus {
  return {
    id,
    state: 'replicate',
    matchIndex: logIndex(matchIndex),
    nextIndex: logIndex(matchIndex + 1),
    inflightMessages: 2,
    inflightBytes: 4096,
    fedIndex: null,
    silentTicks: 7,
    votes: true,
    catchUp: null,
  }
}

/** Three nodes; node-1 leads, and node-3 is three entries behind. */
const leaderRaft: RaftStatus = {
  id: 'node-1',
  role: 'leader',
  term: term(4),
  votedFor: 'node-1',
  leader: 'node-1',
  voters: ['node-1', 'node-2', 'node-3'],
  configuration: {
    voters: ['node-1', 'node-2', 'node-3'],
    outgoing: [],
    learners: ['node-4'],
    target: null,
  },
  configurationIndex: logIndex(60),
  configurationCommitted: true,
  firstIndex: logIndex(51),
  snapshotIndex: logIndex(100),
  lastIndex: logIndex(120),
  durableIndex: logIndex(120),
  commitIndex: logIndex(120),
  appliedIndex: logIndex(118),
  logBytes: 7000,
  uncommittedBytes: 0,
  pendingReads: 1,
  peers: [peerOf('node-2', 120), peerOf('node-3', 117)],
  transferTarget: null,
  timing: {
    electionTicksMin: 100,
    electionTicksMax: 200,
    staggerTicks: 2,
    restTicks: 0,
    doubtTicks: 0,
    refusalTicksMax: 4,
    yields: false,
  },
  graceTicks: 0,
  counters: {
    electionsStarted: 2,
    electionsWon: 1,
    electionsLost: 1,
    preVotesRefused: 3,
    proposalsRefused: 4,
  },
}

export interface FakeChange {
  readonly changeId: string
  readonly state: ChangeState
  readonly title: string
  readonly paths?: readonly string[]
  readonly approvedBy?: readonly string[]
  readonly reports?: ChangeView['reports']
  readonly rejectedBy?: readonly string[]
  readonly seats?: readonly RequiredApprovalView[]
  readonly activatedIndex?: number
  readonly reason?: { readonly code: 'STALE_BASE' | 'NOT_APPROVED'; readonly message: string }
}

function* inOneStep<T>(value: T): Generator<number, T, undefined> {
  yield 0
  return value
}

/**
 * A node for tests of the status server. The test sets what it reports. Methods that the server must not call throw.
 */
export class FakeNode implements NodePort {
  failures: NodeStatus['failures'] = []
  readonly removal = new AbortController().signal
  refuseClients = (): void => undefined
  readonly present = {
    get: () => undefined,
    list: () => [],
    revision: () => this.raft.appliedIndex,
    filterFor: (person: string | null) => new EdgeView([]).filterFor(person),
    clusterId: () => this.clusterId,
  }
  raft: RaftStatus = leaderRaft
  ready = true
  connected = true
  noiseAcknowledged = true
  setBack: readonly string[] = []
  /** The URL of each peer's page, by node. */
  pageUrls: Readonly<Record<string, string>> = {}
  /** The builds that peers report. The others run the same build as this node. */
  builds: Readonly<Record<string, { readonly version?: string; readonly commit?: string }>> = {}
  changes: FakeChange[] = []
  incidents: IncidentSummary[] = []
  auditFacts: AuditLogFacts | null = null
  note: string | null = null
  witnessed: string | null = null
  witnesses: readonly WitnessFacts[] = []
  /** The audit log's files, by path under the log's prefix. */
  readonly resources = new Map<string, Uint8Array>()
  /** Receipts by change id. */
  readonly receipts = new Map<string, Uint8Array>()
  clusterId = 'c1'.repeat(32)
  audit: AuditPort = {
    checkpoint: () => this.note,
    upToDate: () => Promise.resolve(),
    witnessed: () => this.witnessed,
    resource: async (path) => this.resources.get(path) ?? null,
    entriesFrom: () => 0,
    consistency: () => Promise.resolve(null),
  }
  /** If set, reads go to this real state machine. */
  machine: { readonly reads: ConfigReads; readonly logTime: number } | null = null
  /** If set, reads fail with this error. */
  failure: Error | null = null
  readonly filters: ChangeFilter[] = []
  readonly #listeners = new Set<AppliedListener>()
  readonly #latencyListeners = new Set<LatencyListener>()

  applied(events: readonly MachineEvent[] = []): void {
    for (const listener of this.#listeners) listener({ index: this.raft.appliedIndex, events })
  }

  get listeners(): number {
    return this.#listeners.size
  }

  onLatency(listener: LatencyListener): { close(): void } {
    this.#latencyListeners.add(listener)
    return { close: () => this.#latencyListeners.delete(listener) }
  }

  took(stage: LatencyStage, ms: number): void {
    for (const listener of this.#latencyListeners) listener(stage, ms)
  }

  submit(): never {
    throw new Error('The status endpoint submits nothing.')
  }

  watch(): never {
    throw new Error('The status endpoint watches through onApplied.')
  }

  previewRisk(): never {
    throw new Error('The status endpoint previews nothing.')
  }

  receipt(changeId: string): Promise<Uint8Array> {
    const receipt = this.receipts.get(changeId)
    if (receipt !== undefined) return Promise.resolve(receipt)
    return Promise.reject(new CountersignError('NOT_CERTIFIED', 'Nobody has cosigned it yet.'))
  }

  read<T>(
    consistency: string,
    query: (reads: ConfigReads) => T,
  ): Promise<{ value: T; revision: number }> {
    if (consistency !== 'local') throw new Error('The status endpoint asks no leader.')
    if (this.failure !== null) return Promise.reject(this.failure)
    return Promise.resolve({
      value: query(this.machine?.reads ?? this.#reads()),
      revision: this.raft.appliedIndex,
    })
  }

  onApplied(listener: AppliedListener): { close(): void } {
    this.#listeners.add(listener)
    return { close: () => this.#listeners.delete(listener) }
  }

  leaderSilent(_clientAddress: string): Promise<void> {
    return Promise.resolve()
  }

  status(): NodeStatus {
    const byState = { ...noChanges }
    for (const change of this.changes) byState[change.state] += 1
    return {
      nodeId: 'node-1',
      incarnation: '1'.repeat(32),
      version: '0.1.0',
      startedAt: openedAt - 60_000,
      ready: this.ready,
      isolated: ['node-3'],
      clientAddress: '127.0.0.1:7201',
      leaderClientAddress: this.raft.leader === null ? null : '127.0.0.1:7201',
      raft: this.raft,
      members: [
        ...['node-1', 'node-2', 'node-3'].map((id) => ({
          id,
          role: 'voter' as const,
          address: `${id}:7100`,
        })),
        { id: 'node-4', role: 'learner', address: 'node-4:7100' },
      ],
      removed: false,
      snapshot: {
        index: 100,
        bytes: 4096,
        isSaving: false,
        fetching: { from: 'node-2', index: 110, storedBytes: 512, size: 1024 },
        sentBytes: 8192,
        lastRestoreMs: 250,
      },
      log: { entries: 70, bytes: 7000, oldestAgeMs: 30_000 },
      audit: this.auditFacts,
      witnesses: this.witnesses,
      failures: this.failures,
      health: [
        {
          node: 'node-3',
          score: 0.8,
          symptoms: ['slow-disk'],
          since: openedAt,
          why: 'a write of its log takes 600 ms; on the others 3 ms',
        },
      ],
      setBack: this.setBack.map((node) => ({ node, lastTerm: 1, lastIndex: 9, noticedMs: 1 })),
      copies: [],
      handovers: 2,
      clocks: {
        clocks: [
          { node: 'node-1', aheadMs: 0, errorMs: 2, isWrong: false },
          { node: 'node-2', aheadMs: 360_000, errorMs: 2, isWrong: true },
        ],
        problem: 'The clock of node-2 is 6 minutes ahead of the others.',
      },
      measuredLinks: [
        { from: 'node-1', to: 'node-2', roundTripMs: 3, silentMs: 200 },
        { from: 'node-1', to: 'node-3', roundTripMs: null, silentMs: 12_000 },
        { from: 'node-2', to: 'node-1', roundTripMs: 2, silentMs: 100 },
      ],
      diskStalled: false,
      timeHeldBack: null,
      clock: { wallAheadMs: 90_000, heldBackSince: openedAt },
      misplaced: [],
      certificates: [],
      proposalsRefused: { notLeader: 2, bytesWaiting: 1, commandsWaiting: 3 },
      machine: {
        clusterId: this.clusterId,
        clusterName: 'example',
        featureLevel: this.machine?.reads.status().featureLevel ?? featureLevelMax,
        logTime: this.machine?.logTime ?? openedAt,
        appliedIndex: this.raft.appliedIndex,
        stateDigest: 'ab12'.repeat(16),
        changesByState: byState,
        refusals: 5,
        noise: 1,
        lastNoiseIndex: 3,
        noiseAcknowledged: this.noiseAcknowledged,
        unratified: [
          { changeId: 'e1'.repeat(16), title: 'Stop', state: 'overdue', until: openedAt },
          { changeId: 'e2'.repeat(16), title: 'Go on', state: 'open' },
        ],
        rollouts: [
          {
            changeId: 'e3'.repeat(16),
            title: 'Slowly',
            state: 'held',
            stage: 0,
            stages: 2,
            share: 10,
          },
        ],
      },
      links: ['node-2', 'node-3'].map((id) => ({
        id,
        address: `${id}.example:7100`,
        connected: this.connected,
        hello: this.#helloOf(id),
        lastError: this.connected ? null : `${id}.example:7100 refuses connections.`,
      })),
      watchers: 2,
      configuration: { node: { id: 'node-1' }, raft: { tickMs: 10 } },
    }
  }

  #helloOf(nodeId: string): NodeStatus['links'][number]['hello'] {
    const pageUrl = this.pageUrls[nodeId]
    return {
      clusterId: this.clusterId,
      nodeId,
      incarnation: '2'.repeat(32),
      ...(pageUrl !== undefined && { pageUrl }),
      ...(this.builds[nodeId] ?? { version: '0.1.0', commit: commit() }),
      protocolMin: 1,
      protocolMax: 3,
      featureLevelMax: 1,
      clientAddress: `${nodeId}.example:7200`,
      peerAddress: '',
    }
  }

  /** `changes` is ordered newest first. */
  #openedIndexAt(place: number): number {
    return Math.max(100, this.changes.length) - place
  }

  #reads(): ConfigReads {
    const placed = () =>
      this.changes.map((change, place) => ({ ...change, openedIndex: this.#openedIndexAt(place) }))
    const reads: Partial<ConfigReads> = {
      status: () => this.status().machine,
      list: () => [],
      touched: (since) => untouched.since(since),
      scanChanges: (filter) => {
        this.filters.push(filter)
        return { found: placed().map((one) => ({ ...one, paths: one.paths ?? null })), next: null }
      },
      firstWrites: () => ({ writes: [], count: 0 }),
      keysOf: () => [],
      blockedByChecks: () => ({ failed: 1, pending: 2 }),
      rollbacks: () => [],
      related: () => [],
      standingApprovals: () => inOneStep([]),
      serviceList: () => inOneStep({ environments: [], services: [], total: 0 }),
      serviceDetail: () => inOneStep({ names: [] }),
      temporaryIds: () => inOneStep([]),
      filterFor: this.present.filterFor,
      timeline: () => inOneStep({ events: [], isComplete: true }),
      freezes: () => inOneStep([]),
      search: ({ order, states, limit, behind: [before = Infinity] = [] }) => {
        const found = placed()
          .filter((change) => order !== 'decided' || !isOpen(change))
          .filter(
            ({ state, openedIndex }) => openedIndex < before && (states?.includes(state) ?? true),
          )
        const page = found.slice(0, limit)
        const next = found.length > limit ? [page.at(-1)?.openedIndex ?? 0] : null
        return { changeIds: page.map(({ changeId }) => changeId), next, searched: page.length }
      },
      steerable: () => [],
      waiting: () => ({
        changes: placed()
          .filter(isOpen)
          .map(({ changeId, openedIndex, seats: requiredApprovals = [] }) => ({
            ...({
              changeId,
              openedIndex,
              isEmergency: false,
              rejectedBy: [],
              askedBy: [],
              answerFrom: [],
              needs: 'approval',
            } as const),
            from: requiredApprovals.flatMap(({ candidates }) => candidates),
          })),
        next: null,
      }),
      incidents: ({ limit, before = Infinity }) =>
        this.incidents.filter(({ beganIndex }) => beganIndex < before).slice(0, limit),
      changes: (filter) => {
        const { states, idPrefix = '' } = filter
        return this.changes
          .map((change, place) => summaryOf(change, this.#openedIndexAt(place)))
          .filter((change) => change.changeId.startsWith(idPrefix))
          .filter((change) => states === undefined || states.includes(change.state))
          .filter((change) => filter.before === undefined || change.openedIndex < filter.before)
          .slice(0, filter.limit)
      },
      outline: (id) => {
        const view = reads.change?.(id)
        return view && outlineOf(view)
      },
      change: (id) => {
        const place = this.changes.findIndex((change) => change.changeId === id)
        const found = this.changes[place]
        return found === undefined ? undefined : viewOf(found, this.#openedIndexAt(place))
      },
    }
    return reads as ConfigReads
  }
}

const untouched = new Touches()

const isOpen = ({ state }: Pick<FakeChange, 'state'>): boolean =>
  state === 'OPEN' || state === 'APPROVED'

function summaryOf(change: FakeChange, openedIndex: number): ChangeSummary {
  return {
    changeId: change.changeId,
    kind: 'config',
    state: change.state,
    title: change.title,
    author: 'alice',
    revision: 1,
    contentDigest: 'd'.repeat(64),
    paths: change.paths ?? ['/payments/limits/daily'],
    openedAt,
    openedIndex,
    updatedIndex: openedIndex,
    approvals: change.approvedBy?.length ?? 0,
    ...(change.activatedIndex === undefined ? {} : { activatedIndex: change.activatedIndex }),
  }
}

function outlineOf({ explanation, ...view }: ChangeView): ChangeOutline {
  const { paths, decisions, activation, closed } = view
  const approvals = decisions.filter(({ decision, counts }) => decision === 'approve' && counts)
  const rejections = decisions.filter(({ decision }) => decision === 'reject')
  const decided = closed ?? activation
  return {
    ...view,
    paths: paths.slice(0, pathsShownMax),
    pathCount: paths.length,
    approvedBy: (activation?.counted ?? approvals).map(({ person }) => person),
    rejectedBy: rejections.map(({ person }) => person),
    ...(decided && { decidedAt: decided.at }),
    ...(isOpen(view) && { explanation }),
  }
}

function viewOf(change: FakeChange, openedIndex: number): ChangeView {
  const decision = (person: string, word: 'approve' | 'reject', counts: boolean): object => ({
    person,
    decision: word,
    seq: word === 'approve' ? 1 : 2,
    counts,
  })
  const view = {
    ...summaryOf(change, openedIndex),
    reports: change.reports ?? [],
    decisions: [
      ...(change.approvedBy ?? []).map((person) => decision(person, 'approve', true)),
      ...(change.rejectedBy ?? []).flatMap((person) => [
        decision(person, 'approve', false),
        decision(person, 'reject', true),
      ]),
    ],
    explanation: {
      blocked: isOpen(change) && change.reason !== undefined ? [change.reason] : [],
      seats: change.seats ?? [],
    },
    ...(!isOpen(change) && change.reason !== undefined
      ? { closed: { reason: change.reason } }
      : {}),
  }
  return view as unknown as ChangeView
}

export const starting = new CountersignError('NODE_STARTING', 'The node replays its log.')
