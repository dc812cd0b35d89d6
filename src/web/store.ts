/**
 * The state that the node sends by Server-Sent Events, shared by all views: a snapshot first, then only what changed,
 * so traffic follows activity and not the size of the cluster. After a missed event the node sends a new snapshot
 * and needs no queue for a sleeping tab. An unchanged part stays the same object.
 */
import { membersOf } from '../base/unknown-json.js'
import type { IncidentSummary } from '../state-machine/index.js'
import type { ChangeRow, OtherNode, StatusView } from '../server/admin/index.js'
import { addressOf } from './addresses.js'
import { createState } from './state.js'

export type { ChangeRow, IncidentSummary, OtherNode, StatusView }

export interface Heard {
  readonly status: StatusView
  /** The latest, newest first. */
  readonly changes: readonly ChangeRow[]
  /** The latest, newest first. */
  readonly incidents: readonly IncidentSummary[]
  /** How far the other nodes are, as they report it; one that does not answer is not there. */
  readonly others: readonly OtherNode[]
  /** Applied index. */
  readonly revision: number
  /** As a version for `useAnswer`: another one whenever something has happened to a change. */
  readonly version: number
  /** The latest version before which anything may have been missed: after a reconnect, or where paths are restricted. */
  readonly snapshotVersion: number
}

export interface Live {
  readonly connection: 'waiting' | 'live' | 'lost'
  /** Since when the node is silent, milliseconds since the epoch; null while it speaks. */
  readonly lostSince: number | null
  /** The node answers and cannot show its state. */
  readonly trouble: string | null
  /** Null until the node has spoken. */
  readonly heard: Heard | null
}

interface News {
  readonly parts: Partial<StatusView & Pick<Heard, 'incidents' | 'others'>>
  readonly changes: readonly ChangeRow[]
  readonly revision: number
  /** Some paths are restricted, and their changes are never among `changes`. */
  readonly mayOmit?: true
}

/** The node speaks at least once a second; longer silence means that it does not answer. */
const silentAfterMs = 4000
const reconnectAfterMs = 2000
const latestKept = 30
const rowsKept = 2000

const live = createState<Live>({
  connection: 'waiting',
  lostSince: null,
  trouble: null,
  heard: null,
})
/** The latest row of each change, for lists that asked for it earlier. */
const rows = new Map<string, ChangeRow>()
let lastHeardMs = performance.now()

/** Draws again when what is selected is another object or value than before. */
export const useLive = live.use

/** The row as it is by now: lists show what was asked for once, and the node sends updates. */
export function latestOf(row: ChangeRow): ChangeRow {
  const kept = rows.get(row.changeId)
  return kept !== undefined && kept.updatedIndex >= row.updatedIndex ? kept : row
}

/** Of the latest update of this change; 0: nothing has happened to it since the page was opened. */
export function updatedIndexOf(changeId: string): number {
  return rows.get(changeId)?.updatedIndex ?? 0
}

export function listen(): void {
  const source = new EventSource(addressOf('/events'))
  source.addEventListener('snapshot', ({ data }: MessageEvent<string>) => {
    const heard = JSON.parse(data) as Omit<Heard, 'version' | 'snapshotVersion'>
    rows.clear()
    remember(heard.changes)
    const version = versionAfter()
    show({ ...heard, version, snapshotVersion: version })
  })
  source.addEventListener('news', ({ data }: MessageEvent<string>) => {
    const { heard } = live.get()
    if (heard !== null) show(afterNews(heard, JSON.parse(data) as News))
  })
  source.addEventListener('trouble', ({ data }: MessageEvent<string>) => {
    const { code, message } = JSON.parse(data) as { code: string; message: string }
    speak({ ...live.get(), trouble: `${message} (${code})` })
  })
  source.addEventListener('error', () => {
    lose()
    // After an HTTP error the browser gives up for good; after a broken connection it comes back.
    if (source.readyState === EventSource.CLOSED) setTimeout(listen, reconnectAfterMs)
  })
}

setInterval(() => {
  if (performance.now() - lastHeardMs > silentAfterMs) lose()
}, 1000)

function afterNews(heard: Heard, { parts, changes, revision, mayOmit }: News): Heard {
  const { incidents = heard.incidents, others = heard.others, ...status } = parts
  const isSame = Object.keys(status).length === 0
  // The open key may be that of a reader, whose views then have to ask again.
  const isPartial = mayOmit === true && revision !== heard.revision
  const version = changes.length > 0 || isPartial ? versionAfter() : heard.version
  remember(changes)
  return {
    ...heard,
    status: isSame ? heard.status : { ...heard.status, ...status },
    incidents,
    others,
    changes: changes.length === 0 ? heard.changes : merged(heard.changes, changes),
    revision,
    version,
    snapshotVersion: isPartial ? version : heard.snapshotVersion,
  }
}

function merged(before: readonly ChangeRow[], latest: readonly ChangeRow[]): readonly ChangeRow[] {
  const byId = new Map([...before, ...latest].map((row) => [row.changeId, row]))
  return [...byId.values()].sort((a, b) => b.openedIndex - a.openedIndex).slice(0, latestKept)
}

function remember(changes: readonly ChangeRow[]): void {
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
  return (live.get().heard?.version ?? 0) + 1
}

function show(heard: Heard): void {
  speak({ ...live.get(), trouble: null, heard })
}

function speak(next: Live): void {
  lastHeardMs = performance.now()
  live.set({ ...next, connection: 'live', lostSince: null })
}

function lose(): void {
  if (live.get().connection === 'lost') return
  live.set({ ...live.get(), connection: 'lost', lostSince: Date.now() })
}

/** Whom the node takes read tokens for. */
export function currentAudience(): string {
  const { audience } = membersOf(live.get().heard?.status.configuration['access'])
  return typeof audience === 'string' ? audience : 'countersign'
}
