/** Who reads the audit log gets all that this node has applied: a checkpoint that is not made yet is asked for. */
import type { Machine } from '../../state-machine/index.js'
import { checkpointWaitMs } from '../limits.js'
import type { Clock } from '../ports/index.js'

interface CheckpointWaitPorts {
  readonly machine: Pick<Machine, 'audit'>
  /** For its cosignature, which makes it certify its tree. */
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
  /** A cluster without a majority makes no checkpoint: only the first readers wait for it in vain. */
  #givenUpSize = 0
  #stopped = false

  constructor(ports: CheckpointWaitPorts) {
    this.#ports = ports
  }

  /** Has the leader put a checkpoint into the log, if one is missing. Returns the size of the tree then, else null. */
  ask(): number | null {
    const facts = this.#ports.machine.audit()
    if (facts?.wantsCheckpoint !== true) return null
    this.#ports.askLeader(facts.size)
    return facts.size
  }

  /** Resolves when the log has that checkpoint, or when it is not to be had soon. */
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

  /** What was applied is in the audit log of this node. */
  look(): void {
    if (this.#readers.size === 0) return
    const certified = this.#ports.machine.audit()?.certified?.size ?? 0
    for (const { size, end } of [...this.#readers]) if (size <= certified) end()
  }

  stop(): void {
    this.#stopped = true
    for (const { end } of [...this.#readers]) end()
  }
}
