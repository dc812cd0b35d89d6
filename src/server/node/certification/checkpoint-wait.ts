/** Makes readers of the audit log wait for a checkpoint that covers everything this node has applied. */
import type { Machine } from '../../../domain/queries/index.js'
import { checkpointWaitMs } from '../limits.js'
import type { Clock } from '../ports/index.js'

interface CheckpointWaitPorts {
  readonly machine: Pick<Machine, 'audit'>
  /** Requests the leader's cosignature, which prompts it to certify its tree. */
  readonly askLeader: (size: number) => void
  readonly clock: Clock
}

interface Reader {
  readonly size: number
  readonly end: () => void
}

export class CheckpointWait {
  readonly #ports: CheckpointWaitPorts
  readonly #readers = new Set<Reader>()
  /** Tree size of the last wait that timed out. Without a majority no checkpoint comes, so it is not awaited again. */
  #givenUpSize = 0
  #stopped = false

  constructor(ports: CheckpointWaitPorts) {
    this.#ports = ports
  }

  /** Asks the leader for a checkpoint if one is needed, and returns the tree size. Otherwise returns null. */
  ask(): number | null {
    const facts = this.#ports.machine.audit()
    if (facts?.wantsCheckpoint !== true) return null
    this.#ports.askLeader(facts.size)
    return facts.size
  }

  /** Resolves when the log has that checkpoint, or after a timeout. */
  wait(): Promise<void> {
    const size = this.ask()
    if (size === null || size === this.#givenUpSize || this.#stopped) return Promise.resolve()
    return new Promise((resolve) => {
      const end = (): void => {
        cancel()
        this.#readers.delete(reader)
        resolve()
      }
      const reader = { size, end }
      const cancel = this.#ports.clock.after(checkpointWaitMs, () => {
        this.#givenUpSize = size
        end()
      })
      this.#readers.add(reader)
    })
  }

  /** Releases the readers whose checkpoint has arrived. Called after leaves are stored. */
  recheck(): void {
    if (this.#readers.size === 0) return
    const certified = this.#ports.machine.audit()?.certified?.size ?? 0
    for (const { size, end } of [...this.#readers]) if (size <= certified) end()
  }

  stop(): void {
    this.#stopped = true
    for (const { end } of [...this.#readers]) end()
  }
}
