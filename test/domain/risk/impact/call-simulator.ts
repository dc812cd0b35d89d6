/**
 * A discrete-event simulation of services that call each other, with real queues, timeouts and retries. Tests compare
 * the queueing model with it. A seed determines the run.
 */
import type { Service } from '../../../../src/core/approval/index.js'

export interface Measured {
  readonly utilisation: number
  readonly responseMs: number
  readonly arrivalsPerSecond: number
}

export interface Run {
  readonly seed: number
  /** The number of external requests, not counting the warm-up. */
  readonly requests: number
}

/** Every service must have a capacity, and all its amounts must be numbers. */
export function simulateCalls(
  services: readonly Service[],
  { seed, requests }: Run,
): ReadonlyMap<string, Measured> {
  const random = randomFrom(seed)
  const exponential = (mean: number): number => -mean * Math.log(1 - random())
  const events = new EventQueue()
  const stations = new Map(services.map((service) => [service.name, new Station(service)]))
  /** A tenth of the requests fills the queues first. */
  const warmUp = Math.floor(requests / 10)
  let started = 0
  let measuredFrom = 0

  const serve = (station: Station, done: () => void): void => {
    const arrivedAt = events.now
    station.arrivals += 1
    const work = (): void => {
      const workMs = exponential(station.workMs)
      events.after(workMs, () => {
        station.busyMs += workMs
        const next = station.waiting.shift()
        if (next === undefined) station.free += 1
        else next()
        callAll(station, 0, () => {
          station.answered += 1
          station.responseMs += events.now - arrivedAt
          done()
        })
      })
    }
    if (station.free === 0) station.waiting.push(work)
    else {
      station.free -= 1
      work()
    }
  }

  const callAll = (station: Station, at: number, done: () => void): void => {
    const call = station.service.calls[at]
    if (call === undefined) {
      done()
      return
    }
    const count = call.milliCalls / 1000
    let left = Math.floor(count) + (random() < count % 1 ? 1 : 0)
    const callee = stations.get(call.service)!
    const next = (): void => {
      if (left-- === 0) callAll(station, at + 1, done)
      else attempt(callee, call as Attempted, 0, next)
    }
    next()
  }

  /** The callee does not learn that its caller has timed out, so it finishes the work. */
  const attempt = (callee: Station, call: Attempted, failed: number, done: () => void): void => {
    let isOver = false
    serve(callee, () => {
      if (isOver) return
      isOver = true
      done()
    })
    events.after(call.timeoutMs, () => {
      if (isOver) return
      isOver = true
      if (failed < call.retries) attempt(callee, call, failed + 1, done)
      else done()
    })
  }

  for (const station of stations.values()) {
    const perSecond = (station.service.milliRequestsPerSecond as number | undefined) ?? 0
    if (perSecond === 0) continue
    const arrive = (): void => {
      if (started++ === warmUp) {
        for (const each of stations.values()) each.forget()
        measuredFrom = events.now
      }
      serve(station, () => undefined)
      if (started < requests + warmUp) events.after(exponential(1e6 / perSecond), arrive)
    }
    arrive()
  }
  while (started < requests + warmUp && events.runNext());
  const measuredMs = events.now - measuredFrom
  return new Map([...stations].map(([name, station]) => [name, station.over(measuredMs)]))
}

interface Attempted {
  readonly timeoutMs: number
  readonly retries: number
}

class Station {
  readonly service: Service
  readonly workMs: number
  readonly waiting = new Waiting()
  readonly #servers: number
  free: number
  arrivals = 0
  answered = 0
  busyMs = 0
  responseMs = 0

  constructor(service: Service) {
    this.service = service
    this.#servers = service.capacity?.servers as number
    this.free = this.#servers
    this.workMs = (service.capacity?.microsPerRequest as number) / 1000
  }

  forget(): void {
    this.arrivals = 0
    this.answered = 0
    this.busyMs = 0
    this.responseMs = 0
  }

  over(ms: number): Measured {
    return {
      utilisation: this.busyMs / ms / this.#servers,
      responseMs: this.responseMs / this.answered,
      arrivalsPerSecond: (this.arrivals / ms) * 1000,
    }
  }
}

/** A FIFO queue. `Array.shift` would move all other items each time. */
class Waiting {
  #items: (() => void)[] = []
  #next = 0

  push(item: () => void): void {
    this.#items.push(item)
  }

  shift(): (() => void) | undefined {
    const item = this.#items[this.#next]
    if (item !== undefined) this.#next += 1
    if (this.#next > 1000) {
      this.#items = this.#items.slice(this.#next)
      this.#next = 0
    }
    return item
  }
}

/** A binary heap by time. */
class EventQueue {
  now = 0
  readonly #times: number[] = []
  readonly #actions: (() => void)[] = []

  after(ms: number, action: () => void): void {
    const time = this.now + ms
    let at = this.#times.length
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (this.#times[parent]! <= time) break
      this.#put(at, this.#times[parent]!, this.#actions[parent]!)
      at = parent
    }
    this.#put(at, time, action)
  }

  /** Runs the earliest event. Returns false if there is none. */
  runNext(): boolean {
    const action = this.#actions[0]
    if (action === undefined) return false
    this.now = this.#times[0]!
    const time = this.#times.pop()!
    const last = this.#actions.pop()!
    const length = this.#times.length
    if (length > 0) {
      let at = 0
      for (;;) {
        let child = 2 * at + 1
        if (child >= length) break
        if (child + 1 < length && this.#times[child + 1]! < this.#times[child]!) child += 1
        if (this.#times[child]! >= time) break
        this.#put(at, this.#times[child]!, this.#actions[child]!)
        at = child
      }
      this.#put(at, time, last)
    }
    action()
    return true
  }

  #put(at: number, time: number, action: () => void): void {
    this.#times[at] = time
    this.#actions[at] = action
  }
}

/** Mulberry32, by T. Ettinger (public domain): 32 bits of state are enough for some million draws. */
function randomFrom(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296
  }
}
