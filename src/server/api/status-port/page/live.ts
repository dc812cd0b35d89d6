/**
 * The page's live view, sent as Server-Sent Events. A listener gets a snapshot and then updates: shortly after an entry
 * is applied, and at least once a second, so that silence means the node is down. Events are not buffered for a slow
 * listener. It gets a new snapshot when it resumes reading, and is disconnected if it stalls for long.
 */
import type { ServerResponse } from 'node:http'
import { CountersignError } from '../../../../base/errors.js'
import { shortId } from '../../../../base/short-id.js'
import { compareCodeUnits, sha256OfText } from '../../../../core/signing/index.js'
import type { ConfigReads, ResponsePort, MetricsPort } from '../../../node/ports/index.js'
import type { MachineEvent } from '../../../../core/state-machine/index.js'
import type { AccessReads } from '../../access/index.js'
import { eventStreamType, frameEvent } from '../../http/index.js'
import type { Maintenance } from '../../cluster-health/index.js'
import { readForAll, readInSlices, type ViewClock } from '../../reading/index.js'
import type { Fleet } from '../../replicas/index.js'
import { changeRows, searchInSteps } from '../changes/changes-view.js'
import { changesInEventMax, liveListenersMax, liveStuckAfterMs } from '../limits.js'
import { statusView } from '../status-view.js'

/** Each field is one line of JSON. */
export interface LiveEvents {
  /** The full snapshot. Null if no listener needs one. */
  readonly whole: string | null
  /** The changes since the previous event. */
  readonly news: string
}

export interface LiveOptions {
  readonly look: (query: {
    /** Ids of the changes that were modified since the previous event. */
    readonly touched: ReadonlySet<string>
    readonly needsSnapshot: boolean
  }) => Promise<LiveEvents>
  readonly listenersMax?: number
  readonly intervalMs?: number
  /** The delay after an entry is applied, so that entries close together share one event. */
  readonly gatherMs?: number
  readonly stuckAfterMs?: number
}

interface Listener {
  readonly response: ServerResponse
  /** `old` means that the listener has missed an event. */
  knows: 'nothing' | 'old' | 'all'
  /** The time since which the listener has not been reading. Null while it keeps up. */
  stuckSinceMs: number | null
}

export class Live {
  readonly #options: Required<LiveOptions>
  readonly #listeners = new Set<Listener>()
  #touched = new Set<string>()
  #interval: NodeJS.Timeout | null = null
  #gathering: NodeJS.Timeout | null = null
  #isSending = false

  constructor(options: LiveOptions) {
    this.#options = {
      listenersMax: liveListenersMax,
      intervalMs: 1000,
      gatherMs: 200,
      stuckAfterMs: liveStuckAfterMs,
      ...options,
    }
  }

  /** Schedules an event after an entry has modified these changes. Does nothing while there are no listeners. */
  changed(changeIds: readonly string[] = []): void {
    if (this.#listeners.size === 0) return
    for (const id of changeIds) this.#touched.add(id)
    this.#gathering ??= setTimeout(() => {
      this.#gathering = null
      void this.#send()
    }, this.#options.gatherMs)
  }

  /** Throws BUSY if the limit of listeners is reached, together with those of another stream. */
  refuseWhenFull(elsewhere = 0): void {
    if (this.#listeners.size + elsewhere < this.#options.listenersMax) return
    const message = `This node has reached its limit of ${this.#options.listenersMax} live listeners.`
    throw new CountersignError('BUSY', message)
  }

  /** Takes over a response whose headers have not been sent. */
  add(response: ServerResponse, headers: Readonly<Record<string, string>>): void {
    const listener: Listener = { response, knows: 'nothing', stuckSinceMs: null }
    response.on('drain', () => {
      listener.stuckSinceMs = null
    })
    response.on('error', () => response.destroy())
    response.once('close', () => {
      this.#remove(listener)
    })
    response.writeHead(200, {
      ...headers,
      'content-type': eventStreamType,
      // Otherwise nginx holds events back until its buffer is full.
      'x-accel-buffering': 'no',
    })
    response.write(frameEvent({ retry: 1000 }))
    this.#listeners.add(listener)
    this.#interval ??= setInterval(() => {
      void this.#send()
    }, this.#options.intervalMs)
    void this.#send()
  }

  get listeners(): number {
    return this.#listeners.size
  }

  close(): void {
    for (const listener of this.#listeners) {
      listener.response.end()
      this.#remove(listener)
    }
  }

  #remove(listener: Listener): void {
    this.#listeners.delete(listener)
    if (this.#listeners.size > 0) return
    if (this.#interval !== null) clearInterval(this.#interval)
    if (this.#gathering !== null) clearTimeout(this.#gathering)
    this.#interval = null
    this.#gathering = null
    this.#touched = new Set()
  }

  async #send(): Promise<void> {
    if (this.#isSending) return
    this.#isSending = true
    const touched = this.#touched
    this.#touched = new Set()
    // With this many modified changes, a snapshot is cheaper than an update.
    if (touched.size > changesInEventMax) {
      this.#requireSnapshots()
      touched.clear()
    }
    const needsSnapshot = [...this.#listeners].some(({ knows }) => knows !== 'all')
    try {
      this.#broadcast(await this.#options.look({ touched, needsSnapshot }))
    } catch (error) {
      const { code, message } = CountersignError.from(error)
      const event = frameEvent({ event: 'trouble', data: JSON.stringify({ code, message }) })
      this.#requireSnapshots()
      for (const listener of this.#listeners) this.#write(listener, event)
    }
    this.#isSending = false
    // A listener that connected in the meantime need not wait for the next interval.
    if ([...this.#listeners].some(({ knows }) => knows === 'nothing')) void this.#send()
  }

  #broadcast({ whole, news }: LiveEvents): void {
    for (const listener of this.#listeners) {
      const follows = listener.knows === 'all'
      if (!follows && whole === null) continue
      const event = follows
        ? frameEvent({ event: 'news', data: news })
        : frameEvent({ event: 'snapshot', data: whole ?? '' })
      listener.knows = this.#write(listener, event) ? 'all' : 'old'
    }
  }

  #requireSnapshots(): void {
    for (const listener of this.#listeners) listener.knows = 'old'
  }

  /** Returns false and drops the event if the listener has not yet read the previous one. */
  #write(listener: Listener, event: string): boolean {
    const nowMs = performance.now()
    if (listener.stuckSinceMs !== null) {
      if (nowMs - listener.stuckSinceMs > this.#options.stuckAfterMs) listener.response.destroy()
      return false
    }
    if (!listener.response.write(event)) listener.stuckSinceMs = nowMs
    return true
  }
}

/** The numbers of changes and incidents in a snapshot. */
const latestChanges = 30
const latestIncidents = 5

export interface LiveUpdatesParts {
  readonly node: Omit<AccessReads, 'filter' | 'refuseOutsider' | 'seesAsSignerOf'>
  readonly signals: MetricsPort | undefined
  readonly maintenance?: Maintenance | undefined
  readonly units?: Fleet | undefined
  readonly response: ResponsePort | undefined
  readonly clock: () => ViewClock
  /** If absent, the view shows only this node. */
  readonly others?: OtherNodes | undefined
}

/** An update holds only what was modified, so its size does not grow with the number of changes. */
export class LiveUpdates {
  readonly #parts: LiveUpdatesParts
  /** The JSON last sent for each part of the status, by name. */
  #latest: ReadonlyMap<string, string> = new Map()

  constructor(parts: LiveUpdatesParts) {
    this.#parts = parts
  }

  look: LiveOptions['look'] = async ({ touched, needsSnapshot }): Promise<LiveEvents> => {
    const { node, signals, response, units, maintenance, clock, others: asked } = this.#parts
    const { value, revision } = await readInSlices(
      node,
      readForAll,
      function* (now: () => ConfigReads) {
        const hidden = digestOfHidden(now())
        if (now().filterFor(null).isOutsider) {
          const latest = needsSnapshot ? [] : null
          return { latest, changes: [], incidents: [], mayOmit: true, hidden }
        }
        const newest = needsSnapshot ? yield* searchInSteps(now, { limit: latestChanges }) : null
        return {
          latest: newest && (yield* changeRows(now, newest.changeIds)),
          changes: yield* changeRows(now, [...touched]),
          incidents: now()
            .incidents({ limit: latestIncidents })
            .map((one) => units?.incidents.current(one) ?? one),
          // Reveal only that restricted paths exist, which is public, and not that a restricted change was modified.
          mayOmit: now().list('/sys/readers/', { limit: 1 }).length > 0,
          hidden,
        }
      },
    )
    const status = statusView(node.status(), clock(), { signals, response, units, maintenance })
    // The page of a removed node shows only its status.
    const nothing = { incidents: [], latest: [], changes: [], mayOmit: false }
    const { incidents, latest, changes, mayOmit } = status.node.removed ? nothing : value
    const { hidden } = value
    const others = asked?.look(status.peers) ?? []
    const texts = new Map(
      Object.entries({ ...status, incidents, others, hidden }).map(([name, part]) => [
        name,
        JSON.stringify(part),
      ]),
    )
    const isChanged = ([name, text]: readonly [string, string]) => this.#latest.get(name) !== text
    const news = [...texts]
      .filter(isChanged)
      .map(([name, text]) => `${JSON.stringify(name)}:${text}`)
    this.#latest = texts
    return {
      whole:
        latest === null
          ? null
          : JSON.stringify({ status, incidents, others, hidden, changes: latest, revision }),
      news: `{"parts":{${news.join(',')}},"changes":${JSON.stringify(changes)},"revision":${revision}${mayOmit ? ',"mayOmit":true' : ''}}`,
    }
  }
}

/** Changes with each redaction or restriction. Neither updates the changes that it hides, whose rows a page has kept. */
function digestOfHidden(reads: ConfigReads): string {
  const { isOutsider, redacted } = reads.filterFor(null)
  const documents = isOutsider
    ? []
    : reads.list('/sys/readers/', { limit: Number.MAX_SAFE_INTEGER })
  const revisions = documents.map(({ modRevision }) => modRevision)
  return shortId(sha256OfText([...redacted].toSorted(compareCodeUnits).join() + revisions.join()))
}

export function touchedBy(events: readonly MachineEvent[]): readonly string[] {
  return events.flatMap((event) => {
    if (event.kind === 'activated') return [event.activation.changeId]
    return 'changeId' in event ? [event.changeId] : []
  })
}

interface ReportedStatus {
  readonly lastIndex: number
  readonly appliedIndex: number
  readonly auditLog: { readonly certifiedSize: number } | null
}

export interface OtherNode {
  readonly id: string
  readonly last: number
  readonly applied: number
  /** The size of the latest audit tree that the node knows to be cosigned by enough nodes, or 0. */
  readonly certified: number
}

/** `address` is the host:port of a client port. */
export type AskOtherNode = (address: string) => Promise<ReportedStatus>

/** Polls the other nodes, only while a page is open, so that one node's page can show the whole cluster. */
export class OtherNodes {
  readonly #fetchStatus: AskOtherNode
  readonly #known = new Map<string, OtherNode>()
  readonly #polling = new Set<string>()

  constructor(ask: AskOtherNode) {
    this.#fetchStatus = ask
  }

  /** Returns the last responses and polls again. A node that fails to respond is omitted until it responds again. */
  look(
    peers: readonly { readonly id: string; readonly clientAddress: string | null }[],
  ): readonly OtherNode[] {
    for (const { id, clientAddress } of peers) {
      if (clientAddress !== null && !this.#polling.has(id)) void this.#poll(id, clientAddress)
    }
    return peers.flatMap(({ id }) => this.#known.get(id) ?? [])
  }

  async #poll(id: string, address: string): Promise<void> {
    this.#polling.add(id)
    try {
      const { lastIndex, appliedIndex, auditLog } = await this.#fetchStatus(address)
      const certified = auditLog?.certifiedSize ?? 0
      this.#known.set(id, { id, last: lastIndex, applied: appliedIndex, certified })
    } catch {
      this.#known.delete(id)
    } finally {
      this.#polling.delete(id)
    }
  }
}
