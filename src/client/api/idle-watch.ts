/**
 * Finds out when a channel has no more calls. grpc-js can do that too, but by the wall clock. If that goes back by more
 * than 25 days, its timer overflows, and Node.js prints a warning every millisecond.
 */
import { InterceptingCall, type Interceptor } from '@grpc/grpc-js'

export class IdleWatch {
  readonly #timer: NodeJS.Timeout
  #calls = 0

  constructor(idleMs: number, onIdle: () => void) {
    this.#timer = setTimeout(() => {
      if (this.#calls === 0) onIdle()
    }, idleMs).unref()
  }

  readonly interceptor: Interceptor = (options, nextCall) =>
    new InterceptingCall(nextCall(options), {
      start: (metadata, _listener, next) => {
        this.#calls += 1
        next(metadata, {
          onReceiveStatus: (status, pass) => {
            this.#calls -= 1
            this.noteUse()
            pass(status)
          },
        })
      },
    })

  noteUse(): void {
    this.#timer.refresh()
  }

  stop(): void {
    clearTimeout(this.#timer)
  }
}
