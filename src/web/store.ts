/**
 * The state that the node sends by Server-Sent Events, shared by all views: a snapshot first, then only what changed,
 * so traffic follows activity and not the size of the cluster. After a missed event the node sends a new snapshot
 * and needs no queue for a sleeping tab. An unchanged part stays the same object.
 */
import { membersOf } from '../base/unknown-json.js'
import type { IncidentSummary } from '../domain/queries/index.js'
import type { ListedChangeRow, OtherNode, HttpStatusView } from '../server/api/status-port/index.js'
import { addressOf } from './addresses.js'
import { createState } from './state.js'

export type { ListedChangeRow, IncidentSummary, OtherNode, HttpStatusView }

interface NodeState {
  readonly status: HttpStatusView
  /** The latest changes, newest first. */
  readonly changes: readonly ListedChangeRow[]
  /** The latest incidents, newest first. */
  readonly incidents: readonly IncidentSummary[]
  /** The progress that the other nodes report. Nodes that do not answer are absent. */
  readonly others: readonly OtherNode[]
  /** Changes with each redaction or restriction, after which nothing that was read earlier may be shown. */
  readonly hidden: string
  /** Applied index. */
  readonly revision: number
  /** A version for `useAnswer` that grows whenever a change is updated. */
  readonly version: number
  /** The `version` at the last possible gap in the updates: a reconnect, or a log entry while paths are restricted. */
  readonly snapshotVersion: number
}

export interface LiveState {
  readonly connection: 'waiting' | 'live' | 'lost'
  /** The Unix time in ms at which the connection was lost, or null while it is live. */
  readonly lostSince: number | null
  /** Set if the node answers but cannot report its state. */
  readonly trouble: string | null
  /** Null until the first snapshot has arrived. */
  readonly nodeState: NodeState | null
}

interface Update {
  readonly parts: Partial<HttpStatusView & Pick<NodeState, 'incidents' | 'others' | 'hidden'>>
  readonly changes: readonly ListedChangeRow[]
  readonly revision: number
  /** Set if some paths are restricted. Their changes are never included in `changes`. */
  readonly mayOmit?: true
}

/** The node sends an event at least once a second, so this much silence means that it is down. */
const silentAfterMs = 4000
const reconnectAfterMs = 2000
const latestKept = 30
const rowsKept = 2000

const live = createState<LiveState>({
  connection: 'waiting',
  lostSince: null,
  trouble: null,
  nodeState: null,
})
/** The latest row of each change, to update lists that were fetched earlier. */
const rows = new Map<string, ListedChangeRow>()
let hidings = 0
let lastEventMs = performance.now()

/** Selects from the live state, and rerenders when the selected value or object changes. */
export const useLive = live.use

export const currentLive = live.get

/** Counts the redactions and restrictions that have reached this tab. */
export const useHidings = (): number => useLive(() => hidings)

/** Returns the newer of a fetched row and its latest live update. */
export function latestOf(row: ListedChangeRow): ListedChangeRow {
  const kept = rows.get(row.changeId)
  return kept !== undefined && kept.updatedIndex >= row.updatedIndex ? kept : row
}

/** Returns the log index of the change's latest update or comment, or 0 if the page has seen none. */
export function updatedIndexOf(changeId: string): number {
  const row = rows.get(changeId)
  return Math.max(row?.updatedIndex ?? 0, row?.commentedIndex ?? 0)
}

/** Returns the cluster's feature level outside a component, or undefined until the node has answered. */
export function currentFeatureLevel(): number | undefined {
  return live.get().nodeState?.status.cluster.featureLevel
}

/** Returns the applied index, or 0 until the node has answered. */
export function currentRevision(): number {
  return live.get().nodeState?.revision ?? 0
}

/** Returns the time of the cluster's log, or 0 until the node has answered. */
export function currentLogTimeMs(): number {
  return live.get().nodeState?.status.logTimeMs ?? 0
}

export function listen(): void {
  connect()
  setInterval(() => {
    if (performance.now() - lastEventMs > silentAfterMs) markLost()
  }, 1000)
}

function connect(): void {
  const source = new EventSource(addressOf('/events'))
  source.addEventListener('snapshot', ({ data }: MessageEvent<string>) => {
    const nodeState = JSON.parse(data) as Omit<NodeState, 'version' | 'snapshotVersion'>
    const before = live.get().nodeState?.hidden ?? nodeState.hidden
    if (before !== nodeState.hidden) hidings += 1
    rows.clear()
    remember(nodeState.changes)
    const version = versionAfter()
    show({ ...nodeState, version, snapshotVersion: version })
  })
  source.addEventListener('news', ({ data }: MessageEvent<string>) => {
    const { nodeState } = live.get()
    if (nodeState === null) return
    const update = JSON.parse(data) as Update
    if ((update.parts.hidden ?? nodeState.hidden) === nodeState.hidden) {
      show(afterUpdate(nodeState, update))
      return
    }
    // A new stream begins with a snapshot, which replaces the kept rows.
    source.close()
    connect()
  })
  source.addEventListener('trouble', ({ data }: MessageEvent<string>) => {
    const { code, message } = JSON.parse(data) as { code: string; message: string }
    markLive({ ...live.get(), trouble: `${message} (${code})` })
  })
  source.addEventListener('error', () => {
    markLost()
    // The browser reconnects by itself after a broken connection, but not after an HTTP error.
    if (source.readyState === EventSource.CLOSED) setTimeout(connect, reconnectAfterMs)
  })
}

function afterUpdate(
  nodeState: NodeState,
  { parts, changes, revision, mayOmit }: Update,
): NodeState {
  const {
    incidents = nodeState.incidents,
    others = nodeState.others,
    hidden: _same,
    ...status
  } = parts
  const isSame = Object.keys(status).length === 0
  // The open key may have access to the omitted changes, so views must fetch again.
  const isPartial = mayOmit === true && revision !== nodeState.revision
  const version = changes.length > 0 || isPartial ? versionAfter() : nodeState.version
  remember(changes)
  return {
    ...nodeState,
    status: isSame ? nodeState.status : { ...nodeState.status, ...status },
    incidents,
    others,
    changes: changes.length === 0 ? nodeState.changes : merged(nodeState.changes, changes),
    revision,
    version,
    snapshotVersion: isPartial ? version : nodeState.snapshotVersion,
  }
}

function merged(
  before: readonly ListedChangeRow[],
  latest: readonly ListedChangeRow[],
): readonly ListedChangeRow[] {
  const byId = new Map([...before, ...latest].map((row) => [row.changeId, row]))
  return [...byId.values()].sort((a, b) => b.openedIndex - a.openedIndex).slice(0, latestKept)
}

function remember(changes: readonly ListedChangeRow[]): void {
  for (const row of changes) {
    rows.delete(row.changeId)
    rows.set(row.changeId, row)
  }
  for (const changeId of rows.keys()) {
    if (rows.size <= rowsKept) return
    rows.delete(changeId)
  }
}

function versionAfter(): number {
  return (live.get().nodeState?.version ?? 0) + 1
}

function show(nodeState: NodeState): void {
  markLive({ ...live.get(), trouble: null, nodeState })
}

function markLive(next: LiveState): void {
  lastEventMs = performance.now()
  live.set({ ...next, connection: 'live', lostSince: null })
}

function markLost(): void {
  if (live.get().connection === 'lost') return
  live.set({ ...live.get(), connection: 'lost', lostSince: Date.now() })
}

/** Returns the audience that the node expects in read tokens. */
export function currentAudience(): string {
  const { audience } = membersOf(live.get().nodeState?.status.configuration['access'])
  return typeof audience === 'string' ? audience : 'countersign'
}
