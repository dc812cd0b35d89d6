/**
 * Gives memory back when a load has ended. V8 has collections for that, which mark in the background and move only a few
 * MiB in a pause. But a server's timers keep V8 from seeing it as idle, so this file tells it. A forced collection would
 * stop the event loop for as long as the whole heap takes to mark, and could cause an election.
 */
import { performance } from 'node:perf_hooks'
import { getHeapSpaceStatistics } from 'node:v8'
import { applyV8Settings } from './v8-settings.js'

export interface HeapSizes {
  /** All that V8 has taken from the system. */
  readonly takenBytes: number
  /** The objects outside the young generation. */
  readonly oldBytes: number
}

export interface HeapPorts {
  readonly sizes: () => HeapSizes
  /** The time that the event loop has worked so far. */
  readonly busyMs: () => number
  /** Makes V8 prefer a small heap to speed, until the returned function is called. */
  readonly preferSmall: () => () => void
  /** Returns a function that cancels the timer. */
  readonly after: (ms: number, callback: () => void) => () => void
}

const mebibyte = 1024 * 1024
const lookEveryMs = 15_000
/** A process is at rest if it works for less than a tenth of the time. */
const restingBusyMs = lookEveryMs / 10
/** A smaller growth is not worth three collections. */
const worthwhileBytes = 16 * mebibyte
/**
 * The collections discard optimised code, which costs the next load about a second of processor time. Work that comes in
 * bursts must not pay that each time.
 */
const apartMs = 10 * 60_000
/** V8 looks every 8 seconds, and then collects up to three times. */
const shrinkingMs = 15_000
/**
 * While V8 prefers a small heap, it stops the event loop for a whole collection rather than exceed its limit. So the
 * preference must end as soon as a new load begins to fill the old generation.
 */
const guardEveryMs = 100
const refilledBytesMax = 4 * mebibyte

const ofThisProcess: HeapPorts = {
  sizes: () => {
    let takenBytes = 0
    let oldBytes = 0
    for (const space of getHeapSpaceStatistics()) {
      takenBytes += space.physical_space_size
      if (!space.space_name.startsWith('new_')) oldBytes += space.space_used_size
    }
    return { takenBytes, oldBytes }
  },
  busyMs: () => performance.eventLoopUtilization().active,
  preferSmall: () => applyV8Settings('at rest'),
  after: (ms, callback) => {
    const timer = setTimeout(callback, ms).unref()
    return () => clearTimeout(timer)
  },
}

/** Shrinks the heap whenever it has grown and the process is at rest, until the returned function is called. */
export function shrinkHeapAtRest(ports: HeapPorts = ofThisProcess): () => void {
  let restingBytes = ports.sizes().takenBytes
  let cancel = (): void => undefined
  let endPreference: (() => void) | null = null

  function stop(): void {
    cancel()
    endPreference?.()
    endPreference = null
  }

  function awaitRest(): void {
    const busyBeforeMs = ports.busyMs()
    cancel = ports.after(lookEveryMs, () => {
      const sizes = ports.sizes()
      restingBytes = Math.min(restingBytes, sizes.takenBytes)
      const isResting = ports.busyMs() - busyBeforeMs < restingBusyMs
      if (isResting && sizes.takenBytes - restingBytes >= worthwhileBytes) shrink(sizes)
      else awaitRest()
    })
  }

  function shrink(before: HeapSizes): void {
    endPreference = ports.preferSmall()
    let leastOldBytes = before.oldBytes
    let leftMs = shrinkingMs
    cancel = ports.after(guardEveryMs, function guard() {
      const { takenBytes, oldBytes } = ports.sizes()
      leastOldBytes = Math.min(leastOldBytes, oldBytes)
      leftMs -= guardEveryMs
      const isLoaded = oldBytes - leastOldBytes > refilledBytesMax
      if (!isLoaded && leftMs > 0) {
        cancel = ports.after(guardEveryMs, guard)
        return
      }
      stop()
      // What is left is in use, so only further growth is a reason to try again.
      if (!isLoaded) restingBytes = takenBytes
      const hasCollected = leastOldBytes < before.oldBytes
      if (hasCollected) cancel = ports.after(apartMs, awaitRest)
      else awaitRest()
    })
  }

  awaitRest()
  return stop
}
