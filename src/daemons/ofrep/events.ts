/** The streams that tell providers to evaluate their flags again. An event says nothing else. */
import type { ServerResponse } from 'node:http'
import { timeSlices } from '../../base/time-slices.js'
import { emptyComment, frameEvent } from '../../server/api/http/index.js'
import { keepAliveMs, retryMs } from './limits.js'

const refetch = { event: 'message', data: '{"type":"refetchEvaluation"}' }

export class FlagEvents {
  readonly #streamsMax: number
  /** The open streams, by the prefix whose flags they follow. */
  readonly #streams = new Map<string, Set<ServerResponse>>()
  #size = 0
  readonly #timer = setInterval(() => {
    for (const prefix of this.prefixes) void this.#send(prefix, emptyComment)
  }, keepAliveMs).unref()

  constructor(streamsMax: number) {
    this.#streamsMax = streamsMax
  }

  get prefixes(): readonly string[] {
    return [...this.#streams.keys()]
  }

  /** Takes over a response whose headers are written. */
  add(prefix: string, response: ServerResponse): void {
    if (this.#size >= this.#streamsMax || response.destroyed) {
      // An EventSource would give up for good after an error status.
      response.end(frameEvent({ retry: retryMs.refused }))
      return
    }
    const streams = this.#streams.get(prefix) ?? new Set()
    this.#streams.set(prefix, streams.add(response))
    this.#size += 1
    response.on('error', () => response.destroy())
    response.once('close', () => {
      this.#size -= 1
      streams.delete(response)
      if (streams.size === 0) this.#streams.delete(prefix)
    })
    // A flag may have changed since the provider's last evaluation, or while its stream was broken.
    response.write(frameEvent({ retry: retryMs.broken, ...refetch }))
  }

  announce(prefix: string): void {
    void this.#send(prefix, frameEvent(refetch))
  }

  close(): void {
    clearInterval(this.#timer)
    for (const streams of this.#streams.values()) for (const response of streams) response.end()
  }

  async #send(prefix: string, text: string): Promise<void> {
    for (const response of [...(this.#streams.get(prefix) ?? [])]) {
      if (timeSlices.isSpent(text.length)) await timeSlices.next()
      // Events are tiny, so a full socket has lost its reader.
      if (!response.writableEnded && !response.write(text)) response.destroy()
    }
  }
}
