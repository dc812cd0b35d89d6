/**
 * Polls a cluster for `top`. Each node is polled separately, so a hung node blocks nothing. Cluster-wide data comes
 * from any node that answers.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { openStates } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { CountersignClient, StatusView } from '../../client/api/index.js'
import { evaluateCluster } from '../../domain/cluster-health/index.js'
import type { ChangeListed, ChangeView, IncidentSummary } from '../../domain/queries/index.js'

/** More would not fit on a screen. */
const changesMax = 40
const incidentsMax = 10
/** The maximum age of a cached explanation. Who can approve may change while the change itself does not. */
const explainedForMs = 10_000
/** A node that takes longer is shown as not answering. */
const answerMsMax = 2_000

interface CachedExplanation {
  readonly updatedIndex: number
  readonly atMs: number
  readonly missing: string
}

export class ClusterWatch {
  readonly #client: CountersignClient
  readonly #nameOf: (address: string) => string
  readonly #everyMs: number
  readonly #signal: AbortSignal
  readonly #responses = new Map<string, StatusView | CountersignError>()
  readonly #explained = new Map<string, CachedExplanation>()
  readonly #rates = new Rates()
  #changes: readonly ChangeListed[] = []
  #incidents: readonly IncidentSummary[] = []
  #problem: CountersignError | null = null

  constructor(options: {
    readonly client: CountersignClient
    readonly nameOf: (address: string) => string
    readonly everyMs: number
    readonly signal: AbortSignal
  }) {
    this.#client = options.client
    this.#nameOf = options.nameOf
    this.#everyMs = options.everyMs
    this.#signal = options.signal
  }

  /** Resolves when every node has answered once or failed. */
  async start(): Promise<void> {
    const parts = [
      ...this.#client.addresses.map((address) => () => this.#askNode(address)),
      () => this.#askCluster(),
    ]
    await Promise.all(parts.map((ask) => ask()))
    for (const ask of parts) void this.#repeat(ask)
  }

  /** The error if every node is unreachable or refuses the client, else null. */
  get failure(): CountersignError | null {
    const answers = [...this.#responses.values()]
    const failures = answers.filter((answer) => answer instanceof CountersignError)
    if (failures.length < answers.length) return null
    return failures.find(({ code }) => code !== 'UNREACHABLE') ?? failures[0] ?? null
  }

  snapshot(): ClusterSnapshot {
    const nodes = this.#client.addresses.map((address): PolledNode => {
      const response = this.#responses.get(address)
      const status =
        response === undefined || response instanceof CountersignError ? null : response
      const problem = response instanceof CountersignError ? response.code : null
      return { name: status?.nodeId ?? this.#nameOf(address), address, status, problem }
    })
    const newest = newestStatus({ nodes })
    if (newest !== undefined) {
      const changes = Object.values(newest.changesByState).reduce((sum, count) => sum + count, 0)
      this.#rates.add(performance.now(), { entries: newest.commitIndex, changes })
    }
    return {
      nodes,
      perSecond: this.#rates.perSecond(),
      incidents: this.#incidents,
      changes: this.#changes.map((summary): WatchedWaitingChange => {
        return { summary, missing: this.#explained.get(summary.changeId)?.missing ?? null }
      }),
      problem: this.#problem?.code ?? null,
    }
  }

  async #repeat(ask: () => Promise<void>): Promise<void> {
    try {
      for (;;) {
        await pause(this.#everyMs, undefined, { signal: this.#signal })
        await ask()
      }
    } catch {
      // The signal aborted the pause, which ends the polling.
    }
  }

  async #askNode(address: string): Promise<void> {
    const how = { deadlineMs: answerMsMax, signal: this.#signal }
    const answer = await this.#client
      .status(address, how)
      .catch((thrown: unknown) => CountersignError.from(thrown))
    this.#responses.set(address, answer)
  }

  async #askCluster(): Promise<void> {
    const how = { local: true, deadlineMs: answerMsMax, signal: this.#signal }
    try {
      const states = openStates
      const changes = await this.#client.listChanges({
        ...how,
        states,
        limit: changesMax,
        withDifference: true,
      })
      const incidents = await this.#client.listIncidents({ ...how, limit: incidentsMax })
      this.#changes = changes.value
      this.#incidents = incidents.value
      await this.#explain()
      this.#problem = null
    } catch (thrown) {
      this.#problem = CountersignError.from(thrown)
    }
  }

  async #explain(): Promise<void> {
    const nowMs = performance.now()
    const shown = new Set(this.#changes.map(({ changeId }) => changeId))
    for (const changeId of this.#explained.keys()) {
      if (!shown.has(changeId)) this.#explained.delete(changeId)
    }
    for (const { changeId, updatedIndex } of this.#changes) {
      const known = this.#explained.get(changeId)
      if (known?.updatedIndex === updatedIndex && nowMs - known.atMs < explainedForMs) continue
      const how = { local: true, deadlineMs: answerMsMax, signal: this.#signal }
      const { value } = await this.#client.getChange(changeId, how)
      this.#explained.set(changeId, { updatedIndex, atMs: nowMs, missing: missingText(value) })
    }
  }
}

export interface PolledNode {
  /** The node's id, or its address if the id is not known. */
  readonly name: string
  readonly address: string
  /** Null if the node does not answer. `problem` then says why. */
  readonly status: StatusView | null
  readonly problem: string | null
}

export interface WatchedWaitingChange {
  readonly summary: ChangeListed
  /** What blocks the change. Null until it has been read. */
  readonly missing: string | null
}

export interface ClusterSnapshot {
  readonly nodes: readonly PolledNode[]
  readonly perSecond: Counts | null
  readonly changes: readonly WatchedWaitingChange[]
  readonly incidents: readonly IncidentSummary[]
  /** The error code if changes and incidents could not be refreshed. */
  readonly problem: string | null
}

export function newestStatus({ nodes }: Pick<ClusterSnapshot, 'nodes'>): StatusView | undefined {
  const known = nodes.flatMap(({ status }) => status ?? [])
  return known.sort((a, b) => b.appliedIndex - a.appliedIndex)[0]
}

/** If several nodes claim to be leader, the highest term wins. */
export function leaderStatus({ nodes }: Pick<ClusterSnapshot, 'nodes'>): StatusView | undefined {
  const leaders = nodes.flatMap(({ status }) => (status?.role === 'leader' ? status : []))
  return leaders.sort((a, b) => b.term - a.term)[0]
}

/** Summarizes what blocks a change, with missing approvals first. */
function missingText({ state, explanation }: ChangeView): string {
  const empty = new Map<string, number>()
  for (const { group, filledBy } of explanation.seats) {
    if (filledBy === undefined) empty.set(group, (empty.get(group) ?? 0) + 1)
  }
  if (empty.size > 0) {
    return [...empty].map(([group, count]) => `${count} of ${group}`).join(', ')
  }
  const { need, have } = explanation.floor
  if (have < need) return `${need - have} of anybody`
  const [first] = explanation.blocked
  if (first !== undefined) return first.code
  return state === 'APPROVED' ? 'activate it' : 'nothing'
}

export function snapshotJson(snapshot: ClusterSnapshot): object {
  const { nodes, perSecond, changes, incidents, problem } = snapshot
  const newest = newestStatus(snapshot)
  const leader = leaderStatus(snapshot)
  const lag = new Map(leader?.peers.map((peer) => [peer.nodeId, peer]))
  const health = new Map((leader ?? newest)?.health.map((each) => [each.nodeId, each.symptoms]))
  return {
    verdict: evaluateCluster(nodes.map(({ status }) => status)),
    leader: leader?.nodeId ?? null,
    entriesPerSecond: perSecond?.entries ?? null,
    changesPerSecond: perSecond?.changes ?? null,
    nodes: nodes.map(({ name, address, status, problem: why }) => ({
      node: name,
      address,
      answers: status !== null,
      problem: why,
      ...(status !== null && {
        role: status.role,
        ready: status.ready,
        appliedIndex: status.appliedIndex,
        certifiedSize: status.auditLog?.certifiedSize ?? 0,
        lag: lag.get(name)?.lag ?? null,
      }),
      connected: lag.get(name)?.connected ?? null,
      symptoms: health.get(name) ?? [],
      isolated: newest?.isolated.includes(name) ?? false,
    })),
    changes: changes.map(({ summary, missing }) => ({
      changeId: summary.changeId,
      state: summary.state,
      title: summary.title,
      difference: summary.difference ?? '',
      author: summary.author,
      openedAt: summary.openedAt,
      missing,
    })),
    rollouts: newest?.rollouts ?? [],
    unratified: newest?.unratified ?? [],
    incidents,
    problem,
  }
}

interface Counts {
  /** Committed log entries, including those that only advance the cluster's clock. */
  readonly entries: number
  /** All changes ever proposed. */
  readonly changes: number
}

interface Sample extends Counts {
  readonly atMs: number
}

/** The averaging window. A rate over one second would be too jumpy. */
const windowMs = 10_000

export class Rates {
  #samples: Sample[] = []

  add(atMs: number, { entries, changes }: Counts): void {
    const latest = this.#samples.at(-1)
    // A lower count comes from a lagging node, not from a reset.
    if (latest !== undefined && entries < latest.entries) return
    this.#samples.push({ atMs, entries, changes })
    const from = this.#samples.findLastIndex((sample) => sample.atMs <= atMs - windowMs)
    if (from > 0) this.#samples.splice(0, from)
  }

  /** Null until there are two samples. */
  perSecond(): Counts | null {
    const [first] = this.#samples
    const last = this.#samples.at(-1)
    if (first === undefined || last === undefined || last.atMs <= first.atMs) return null
    const seconds = (last.atMs - first.atMs) / 1000
    return {
      entries: (last.entries - first.entries) / seconds,
      changes: (last.changes - first.changes) / seconds,
    }
  }
}
