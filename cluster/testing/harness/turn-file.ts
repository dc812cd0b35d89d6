/** Reads the event loop iterations that turn-probe.ts records. */
import { closeSync, openSync, readFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'

export interface Longest {
  readonly wallMs: number
  readonly processorMs: number
}

/** The processes count as quiet once no turn has exceeded `processorMs` for `forMs`. */
const quiet = { processorMs: 8, forMs: 300, withinMs: 60_000 } as const

export class TurnFile {
  /** The environment variables that load the probe into a process. */
  readonly environment: Readonly<Record<string, string>>
  readonly file: string
  readonly #descriptor: number
  #rest = ''

  constructor(file: string) {
    this.file = file
    this.#descriptor = openSync(file, 'w+')
    const probe = new URL('turn-probe.js', import.meta.url).href
    const options = `${process.env['NODE_OPTIONS'] ?? ''} --import ${probe}`
    this.environment = { STALLS_FILE: file, NODE_OPTIONS: options }
  }

  /** Returns the longest turn since the last call. */
  take(): Longest {
    const lines = (this.#rest + readFileSync(this.#descriptor, 'latin1')).split('\n')
    this.#rest = lines.pop() ?? ''
    return lines.reduce(
      (longest, line) => {
        const [wallMs = 0, processorMs = 0] = line.split(' ').map(Number)
        return longer(longest, { wallMs, processorMs })
      },
      { wallMs: 0, processorMs: 0 },
    )
  }

  /** Like `take`, but waits until the processes are quiet, so that follow-up work counts towards its cause. */
  async takeWhenQuiet(): Promise<Longest> {
    const deadline = performance.now() + quiet.withinMs
    let longest = this.take()
    for (;;) {
      await delay(quiet.forMs)
      const later = this.take()
      longest = longer(longest, later)
      if (later.processorMs < quiet.processorMs || performance.now() > deadline) return longest
    }
  }

  close(): void {
    closeSync(this.#descriptor)
  }
}

export const longer = (a: Longest, b: Longest): Longest => ({
  wallMs: Math.max(a.wallMs, b.wallMs),
  processorMs: Math.max(a.processorMs, b.processorMs),
})
