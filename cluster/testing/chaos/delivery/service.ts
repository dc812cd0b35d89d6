/** A joined service: one replica that is never restarted, and new ones that are compared with it. */
import { cp, rm } from 'node:fs/promises'
import path from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { waitFor } from '../nemesis.js'
import { Replica, type Settings, type Way } from './replica.js'

/** This only ends a wait that hangs, so it is generous enough for a busy machine. */
export const withinMs = 60_000

export class Service {
  readonly name: string
  /** What `join` writes. No replica runs here, so it never has a cache. */
  readonly joinedFolder: string
  readonly #way: Way
  /** The first is the one that keeps running. */
  readonly #replicas: Replica[] = []

  constructor(name: string, way: Way, root: string) {
    this.name = name
    this.#way = way
    this.joinedFolder = path.join(root, name)
  }

  async start(): Promise<void> {
    await this.#startIn(this.joinedFolder)
  }

  /** Waits until the running replica has settings of which this holds. */
  async expect(what: string, holds: (settings: Settings) => boolean): Promise<void> {
    await waitFor(`${this.name} ${what}.`, withinMs, () => holds(this.#running.settings() ?? {}))
  }

  /**
   * Throws unless a new replica starts with what the running one has. The running one and its cache may lag for a moment,
   * so a difference is tried again. A failed start is not.
   */
  async checkNewReplica({ hasCache }: { readonly hasCache: boolean }): Promise<void> {
    const untilMs = performance.now() + withinMs
    for (;;) {
      const replica = await this.#startIn(hasCache ? this.#running.plan.folder : this.joinedFolder)
      const fresh = replica.settings()
      await replica.stop()
      const running = this.#running.settings()
      if (isDeepStrictEqual(fresh, running)) return rm(replica.plan.folder, { recursive: true })
      if (performance.now() > untilMs) {
        throw new Error(
          `${replica.plan.unit} has ${JSON.stringify(fresh)}, and the running replica ${JSON.stringify(running)}.`,
        )
      }
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#replicas.map((replica) => replica.stop()))
  }

  get #running(): Replica {
    const [first] = this.#replicas
    if (first === undefined) throw new Error(`${this.name} has not started.`)
    return first
  }

  async #startIn(original: string): Promise<Replica> {
    const number = this.#replicas.length + 1
    const unit = `${this.name}-${number}`
    const folder = `${this.joinedFolder}-${number}`
    // The running replica may rename a temporary file during the copy.
    await waitFor(`${original} cannot be copied.`, withinMs, () =>
      cp(original, folder, { recursive: true }).then(
        () => true,
        () => false,
      ),
    )
    const replica = new Replica({ service: this.name, way: this.#way, unit, folder })
    this.#replicas.push(replica)
    await waitFor(
      `${unit} (${this.#way}) does not start.`,
      withinMs,
      () => replica.settings() !== null,
    )
    return replica
  }
}
