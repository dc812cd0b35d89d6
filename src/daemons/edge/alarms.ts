import type { CountersignError } from '../../base/errors.js'
import type { EdgeRecord, EdgeStore } from '../../server/storage/index.js'
import { alarmsShownMax } from './limits.js'
import { jsonRecord, keys, readJson } from './records.js'

/**
 * Evidence that keys trusted by this edge signed a different or an older history of the audit log. A slow or
 * unreachable node cannot cause this. Each alarm is stored with both checkpoints.
 */
export interface EdgeAlarm {
  /** `other-root`, `split-view` or `roll-back`, as in `audit monitor`. */
  readonly kind: string
  readonly found: string
  /** The upstream that sent the checkpoint. `timeMs` is by this edge's clock. */
  readonly address: string
  readonly timeMs: number
  /** The known checkpoint and the contradicting one (`seen`), as signed notes. */
  readonly before: string | null
  readonly seen: string
}

export class EdgeAlarms {
  readonly #store: EdgeStore
  /** The most recent alarms, newest first. */
  #latest: readonly EdgeAlarm[]
  #count: number

  private constructor(store: EdgeStore, latest: readonly EdgeAlarm[], count: number) {
    this.#store = store
    this.#latest = latest
    this.#count = count
  }

  static async read(store: EdgeStore): Promise<EdgeAlarms> {
    const alarms: EdgeAlarm[] = []
    for await (const [, content] of store.below(keys.alarms))
      alarms.unshift(readJson(content) as EdgeAlarm)
    return new EdgeAlarms(store, alarms.slice(0, alarmsShownMax), alarms.length)
  }

  get latest(): readonly EdgeAlarm[] {
    return this.#latest
  }

  /** The number of alarms since the data directory was created. */
  get count(): number {
    return this.#count
  }

  /**
   * Stores an alarm for a LOG_CONTRADICTED error. Returns null for other errors, and for a repeat of a recent alarm.
   */
  async raise(error: CountersignError, address: string, timeMs: number): Promise<EdgeAlarm | null> {
    if (error.code !== 'LOG_CONTRADICTED') return null
    const { kind, before, seen } = error.details as Pick<EdgeAlarm, 'kind' | 'before' | 'seen'>
    if (this.#latest.some((each) => each.kind === kind && textOf(each.seen) === textOf(seen))) {
      return null
    }
    const alarm = { kind, found: error.message, address, timeMs, before, seen }
    const name = `${keys.alarms}${String(timeMs).padStart(16, '0')}/${this.#count}`
    const record: EdgeRecord = jsonRecord(name, alarm)
    await this.#store.write([record])
    this.#latest = [alarm, ...this.#latest].slice(0, alarmsShownMax)
    this.#count += 1
    return alarm
  }
}

/** Returns a note without its signatures, which can differ for the same checkpoint. */
function textOf(note: string): string {
  return note.slice(0, note.indexOf('\n\n'))
}
