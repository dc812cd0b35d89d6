/** A client that watches a prefix through all faults and records what it receives. */
import { connect } from '../../../src/client/api/index.js'
import type { ChaosCluster } from './chaos-cluster.js'

export interface Activation {
  readonly revision: number
  readonly changeId: string
  readonly paths: readonly string[]
}

export class Watcher {
  readonly activations: Activation[] = []
  /** The revisions of snapshots that the watch received in place of compacted history. */
  readonly jumps: number[] = []
  resumed = 0
  /** Describes the first event that arrived out of order, if any. */
  disorder: string | undefined
  readonly #stop = new AbortController()
  readonly #following: Promise<void>
  #revision = 0
  #failure: unknown
  #hasStarted = false
  readonly #waiting = new Set<() => void>()

  constructor(chaos: ChaosCluster, prefix: string) {
    this.#following = this.#follow(chaos, prefix)
  }

  /** Resolves once the watch has started, so that no later activation can be missed. */
  async started(): Promise<void> {
    await this.#until(() => this.#hasStarted)
  }

  /** Waits until the watch has delivered everything up to this revision. Returns false after `withinMs`. */
  async reaches(revision: number, withinMs: number): Promise<boolean> {
    let timer: NodeJS.Timeout | undefined
    const late = new Promise<false>((resolve) => {
      timer = setTimeout(() => {
        resolve(false)
      }, withinMs)
    })
    const done = this.#until(() => this.#revision >= revision).then(() => true)
    const reached = await Promise.race([done, late])
    clearTimeout(timer)
    return reached
  }

  async stop(): Promise<void> {
    this.#stop.abort()
    await this.#following
  }

  async #follow(chaos: ChaosCluster, prefix: string): Promise<void> {
    const { nodes, ca } = chaos.cluster.file
    const client = connect({ addresses: nodes.map((node) => node.client), ca })
    try {
      for await (const event of client.watch({ prefix, signal: this.#stop.signal })) {
        switch (event.kind) {
          case 'started':
            this.#hasStarted = true
            break
          case 'batch':
            this.#take({
              revision: event.revision,
              changeId: event.changeId,
              paths: event.written.map((written) => written.path),
            })
            if (!event.more) this.#revision = Math.max(this.#revision, event.revision)
            break
          case 'progress':
            this.#revision = Math.max(this.#revision, event.revision)
            break
          case 'resuming':
            this.resumed += 1
            break
          case 'snapshot':
            this.jumps.push(event.revision)
            this.#revision = Math.max(this.#revision, event.revision)
            break
        }
        for (const look of [...this.#waiting]) look()
      }
    } catch (error) {
      if (!this.#stop.signal.aborted) this.#failure = error
      for (const look of [...this.#waiting]) look()
    } finally {
      client.close()
    }
  }

  #take(activation: Activation): void {
    const last = this.activations.at(-1)
    if (last !== undefined && activation.revision < last.revision) {
      this.disorder ??= `revision ${activation.revision} came after ${last.revision}`
    }
    if (activation.revision <= this.#revision) {
      this.disorder ??= `revision ${activation.revision} came after ${this.#revision} was complete`
    }
    this.activations.push(activation)
  }

  #until(condition: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const look = () => {
        const hasFailed = this.#failure !== undefined
        if (!hasFailed && !condition()) return
        this.#waiting.delete(look)
        if (hasFailed) reject(new Error('The watch failed.', { cause: this.#failure }))
        else resolve()
      }
      this.#waiting.add(look)
      look()
    })
  }
}
