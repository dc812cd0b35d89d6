/**
 * The page's live view: Server-Sent Events. A listener is told once all there is to see, and from then on
 * what is new: soon after something was applied, and at least once a second, so that silence means a node
 * that is gone. What a listener does not take is not kept for it: it is told all again when it reads on,
 * and cut when it takes nothing for long.
 */
import type { ServerResponse } from 'node:http'
import { CountersignError } from '../../base/errors.js'
import type { ConfigReads, ResponsePort, SignalsPort } from '../../node/ports/index.js'
import type { MachineEvent } from '../../state-machine/index.js'
import type { NodeReads } from '../access/index.js'
import { readForAll, readInTurns } from '../reading/index.js'
import { changeRows, changesView } from './changes-view.js'
import { changesToldMax, liveListenersMax, liveStuckAfterMs } from './limits.js'
import { statusView, type ViewClock } from './status-view.js'

/** JSON in one line each. */
export interface LiveNews {
  /** All there is to see; null when nobody asked for it. */
  readonly whole: string | null
  /** What has changed since the last look. */
  readonly news: string
}

export interface LiveOptions {
  readonly look: (wanted: {
    /** Ids of the changes that something has happened to since the last look. */
    readonly touched: ReadonlySet<string>
    readonly isWholeWanted: boolean
  }) => Promise<LiveNews>
  readonly listenersMax?: number
  readonly intervalMs?: number
  /** After something was applied: time to gather what comes with it. */
  readonly gatherMs?: number
  readonly stuckAfterMs?: number
}

interface Listener {
  readonly response: ServerResponse
  /** `old`: it has missed something. */
  knows: 'nothing' | 'old' | 'all'
  /** Null while the listener takes what it is given; else since when it does not. */
  stuckSinceMs: number | null
}

export class Live {
  readonly #options: Required<LiveOptions>
  readonly #listeners = new Set<Listener>()
  #touched = new Set<string>()
  #interval: NodeJS.Timeout | null = null
  #gathering: NodeJS.Timeout | null = null
  #making = false

  constructor(options: LiveOptions) {
    this.#options = {
      listenersMax: liveListenersMax,
      intervalMs: 1000,
      gatherMs: 200,
      stuckAfterMs: liveStuckAfterMs,
      ...options,
    }
  }

  /** Something was applied, to these changes. Costs nothing while nobody listens. */
  changed(changeIds: readonly string[] = []): void {
    if (this.#listeners.size === 0) return
    for (const id of changeIds) this.#touched.add(id)
    this.#gathering ??= setTimeout(() => {
      this.#gathering = null
      void this.#send()
    }, this.#options.gatherMs)
  }

  /** Throws BUSY when there are enough listeners. */
  refuseWhenFull(): void {
    if (this.#listeners.size < this.#options.listenersMax) return
    const message = `This node has reached its limit of ${this.#options.listenersMax} live listeners.`
    throw new CountersignError('BUSY', message)
  }

  /** Takes over an answer that has no head yet. */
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
      'content-type': 'text/event-stream; charset=utf-8',
      // Otherwise nginx holds events back until its buffer is full.
      'x-accel-buffering': 'no',
    })
    // Browsers come back by themselves after this time.
    response.write('retry: 1000\n\n')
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
    if (this.#making) return
    this.#making = true
    const touched = this.#touched
    this.#touched = new Set()
    // So many changes at once are quicker sent as a snapshot than one by one.
    if (touched.size > changesToldMax) {
      this.#forget()
      touched.clear()
    }
    const isWholeWanted = [...this.#listeners].some(({ knows }) => knows !== 'all')
    try {
      this.#giveAll(await this.#options.look({ touched, isWholeWanted }))
    } catch (error) {
      const { code, message } = CountersignError.from(error)
      const event = `event: trouble\ndata: ${JSON.stringify({ code, message })}\n\n`
      this.#forget()
      for (const listener of this.#listeners) this.#give(listener, event)
    }
    this.#making = false
    // A listener that came in the meantime need not wait for the next second.
    if ([...this.#listeners].some(({ knows }) => knows === 'nothing')) void this.#send()
  }

  #giveAll({ whole, news }: LiveNews): void {
    for (const listener of this.#listeners) {
      const follows = listener.knows === 'all'
      if (!follows && whole === null) continue
      const event = follows
        ? `event: news\ndata: ${news}\n\n`
        : `event: snapshot\ndata: ${whole ?? ''}\n\n`
      listener.knows = this.#give(listener, event) ? 'all' : 'old'
    }
  }

  #forget(): void {
    for (const listener of this.#listeners) listener.knows = 'old'
  }

  /** False when the listener has not taken the last event yet: then it does not get this one. */
  #give(listener: Listener, event: string): boolean {
    const nowMs = performance.now()
    if (listener.stuckSinceMs !== null) {
      if (nowMs - listener.stuckSinceMs > this.#options.stuckAfterMs) listener.response.destroy()
      return false
    }
    if (!listener.response.write(event)) listener.stuckSinceMs = nowMs
    return true
  }
}

/** What a page that has just been opened shows without asking further. */
const latestChanges = 30
const latestIncidents = 5

interface LiveUpdatesParts {
  readonly node: NodeReads
  readonly signals: SignalsPort | undefined
  readonly response: ResponsePort | undefined
  readonly clock: () => ViewClock
  /** Absent: only this node is known. */
  readonly others?: Others | undefined
}

/**
 * What listeners of the live view are told. Of the status only the parts that read otherwise than at the last look,
 * of the changes only those that something has happened to: with ten thousand changes an event is as small as with
 * ten.
 */
export class LiveUpdates {
  readonly #parts: LiveUpdatesParts
  /** By name: the text of each part of the status, as it was told last. */
  #latest: ReadonlyMap<string, string> = new Map()

  constructor(parts: LiveUpdatesParts) {
    this.#parts = parts
  }

  look: LiveOptions['look'] = async ({ touched, isWholeWanted }): Promise<LiveNews> => {
    const { node, signals, response, clock, others: asked } = this.#parts
    const { value, revision } = await readInTurns(
      node,
      readForAll,
      function* (now: () => ConfigReads) {
        return {
          latest: isWholeWanted
            ? (yield* changesView(now, { limit: latestChanges })).changes
            : null,
          changes: yield* changeRows(now, [...touched]),
          incidents: now().incidents({ limit: latestIncidents }),
          // Whether any path is restricted is public. Whether such a change was touched is not.
          mayOmit: now().list('/sys/readers/', { limit: 1 }).length > 0,
        }
      },
    )
    const { incidents, latest, changes, mayOmit } = value
    const status = statusView(node.status(), clock(), { signals, response })
    const others = asked?.look(status.peers) ?? []
    const texts = new Map(
      Object.entries({ ...status, incidents, others }).map(([name, part]) => [
        name,
        JSON.stringify(part),
      ]),
    )
    const isNews = ([name, text]: readonly [string, string]) => this.#latest.get(name) !== text
    const news = [...texts].filter(isNews).map(([name, text]) => `${JSON.stringify(name)}:${text}`)
    this.#latest = texts
    return {
      whole:
        latest === null
          ? null
          : JSON.stringify({ status, incidents, others, changes: latest, revision }),
      news: `{"parts":{${news.join(',')}},"changes":${JSON.stringify(changes)},"revision":${revision}${mayOmit ? ',"mayOmit":true' : ''}}`,
    }
  }
}

/** The changes that an entry has done something to. */
export function touchedBy(events: readonly MachineEvent[]): readonly string[] {
  return events.flatMap((event) => {
    if (event.kind === 'activated') return [event.activation.changeId]
    return 'changeId' in event ? [event.changeId] : []
  })
}

/** The part of a node's status over gRPC that is shown. */
interface NodeWord {
  readonly lastIndex: number
  readonly appliedIndex: number
  readonly auditLog: { readonly certifiedSize: number } | null
}

export interface OtherNode {
  readonly id: string
  readonly last: number
  readonly applied: number
  /** Leaves of the latest tree that it knows to be cosigned by enough nodes; 0: none. */
  readonly certified: number
}

/** `address`: host:port of a client port. */
export type AskNode = (address: string) => Promise<NodeWord>

/**
 * How far the other nodes are, by their own word: the page of one node shows the cluster. They are asked while
 * somebody looks, and nobody waits for their answers.
 */
export class Others {
  readonly #ask: AskNode
  readonly #known = new Map<string, OtherNode>()
  readonly #asked = new Set<string>()

  constructor(ask: AskNode) {
    this.#ask = ask
  }

  /** What they said last; asks them again. One that does not answer is left out from then on. */
  look(
    peers: readonly { readonly id: string; readonly clientAddress: string | null }[],
  ): readonly OtherNode[] {
    for (const { id, clientAddress } of peers) {
      if (clientAddress !== null && !this.#asked.has(id)) void this.#askOne(id, clientAddress)
    }
    return peers.flatMap(({ id }) => this.#known.get(id) ?? [])
  }

  async #askOne(id: string, address: string): Promise<void> {
    this.#asked.add(id)
    try {
      const { lastIndex, appliedIndex, auditLog } = await this.#ask(address)
      const certified = auditLog?.certifiedSize ?? 0
      this.#known.set(id, { id, last: lastIndex, applied: appliedIndex, certified })
    } catch {
      this.#known.delete(id)
    } finally {
      this.#asked.delete(id)
    }
  }
}
