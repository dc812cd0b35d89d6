/** Ten replicas of one program, with a supervisor and customers. Harm is measured without Countersign. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { loopbackHosts } from '../../harness/loopback.js'
import { askReplica, databaseServer } from '../fleet.js'
import { MeasuredFleet } from '../harm.js'
import type { WatchedFleet } from '../replay.js'
import { prepareReplica, sitePath, type Place } from './launchers.js'
import type { Service } from './stories.js'

export const programFleetSize = 10
const askEveryMs = 250
const hangMs = 3000
/** The store names its own delay, because a customer's clock would take a busy machine for harm. */
const storeAnswer = '/files/manual.pdf, found in 20 ms'
const databasePort = 7900
const restartAfterMs = 1000
/** A port that is closed for longer than this is no ordinary restart. */
const restartMsMax = 30_000

type Where = Pick<Place, 'directory' | 'keyFile' | 'prefix'>

/** One place behind the load balancer. */
interface Slot {
  readonly port: number
  child?: ChildProcess
  /** The last of what its units have printed. */
  printed: string
  /** Good answers in a row. Undefined until the first. */
  good?: number
  /** Since when its requests fail, and whether more than a restart is the cause. */
  gap?: { readonly fromMs: number; isHarm: boolean } | undefined
  isReplaced?: boolean
  isRemoved?: boolean
}

export class ProgramFleet extends MeasuredFleet<Slot> implements WatchedFleet {
  /** The most replicas that did not serve at one time, in ordinary restarts too. */
  mostDown = 0
  readonly #service: Service
  readonly #where: Where
  readonly #host = loopbackHosts(1).join()
  readonly #database = databaseServer().listen(databasePort, this.#host)
  readonly #all = Array.from({ length: programFleetSize }, (_, n): Slot => ({
    port: 7901 + n,
    printed: '',
  }))
  readonly #loops: readonly Promise<void>[]

  constructor(service: Service, where: Where) {
    super()
    this.#service = service
    this.#where = where
    process.once('exit', this.#killAll)
    this.#loops = this.#all.flatMap((slot) => [this.#supervise(slot), this.#use(slot)])
  }

  get #slots(): readonly Slot[] {
    return this.#all.filter(({ isRemoved }) => isRemoved !== true)
  }

  get size(): number {
    return this.#slots.length
  }

  get isHealthy(): boolean {
    return this.failing.length === 0
  }

  get failing(): readonly string[] {
    return this.#slots.flatMap(({ port, good = 0, printed }) =>
      good >= 8 ? [] : `${port} (${printed})`,
    )
  }

  /** Replaces each replica when the one before serves again. */
  async deploy(): Promise<void> {
    for (const slot of this.#slots) {
      const old = slot.child
      slot.isReplaced = old?.kill('SIGTERM') ?? false
      while (slot.isRemoved !== true && (slot.child === old || slot.gap)) await delay(askEveryMs)
    }
  }

  scaleTo(size: number): void {
    for (const slot of this.#slots.slice(size)) {
      slot.isRemoved = true
      slot.child?.kill('SIGTERM')
    }
  }

  async stop(): Promise<void> {
    this.scaleTo(0)
    await Promise.all(this.#loops)
    process.off('exit', this.#killAll)
    this.#database.close()
  }

  readonly #killAll = (): void => {
    for (const slot of this.#all) killGroup(slot)
  }

  async #supervise(slot: Slot): Promise<void> {
    const { port } = slot
    const host = this.#host
    const env = {
      ...process.env,
      HOST: host,
      PORT: String(port),
      DATABASE: `http://${host}:${databasePort}/`,
      npm_config_update_notifier: 'false',
    }
    for (let start = 1; slot.isRemoved !== true; start++) {
      const name = `${path.basename(this.#where.prefix)}-${port}-${this.#service.isRenamed ? start : 1}`
      const [program = '', ...words] = prepareReplica(this.#service, {
        ...this.#where,
        name,
        host,
        port,
      })
      slot.child = spawn(program, words, {
        cwd: sitePath,
        env,
        detached: true,
        stdio: ['ignore', 'ignore', 'pipe'],
      })
      slot.child.stderr?.on(
        'data',
        (part) => (slot.printed = (slot.printed + String(part)).slice(-300)),
      )
      await once(slot.child, 'exit')
      killGroup(slot)
      this.#noteFailure(slot, performance.now(), slot.isReplaced !== true)
      slot.isReplaced = false
      await delay(restartAfterMs)
    }
  }

  async #use(slot: Slot): Promise<void> {
    while (slot.isRemoved !== true) {
      const { child } = slot
      const askedMs = performance.now()
      const answer = await askReplica(
        { host: this.#host, port: slot.port, agent: false, timeout: hangMs },
        (body) => this.#service.program !== 'store' || body === storeAnswer,
      )
      if (answer === 'hangs' && this.#service.hasProbe) child?.kill('SIGTERM')
      if (answer === 200) {
        slot.good = (slot.good ?? 0) + 1
        slot.gap = undefined
      } else if (slot.good !== undefined) this.#noteFailure(slot, askedMs, answer !== 'down')
      await delay(askEveryMs)
    }
  }

  #noteFailure(slot: Slot, atMs: number, isHarm: boolean): void {
    if (slot.isRemoved === true) return
    const gap = (slot.gap ??= { fromMs: atMs, isHarm })
    slot.good = 0
    this.mostDown = Math.max(this.mostDown, this.#slots.filter((one) => one.gap).length)
    gap.isHarm ||= isHarm || atMs - gap.fromMs > restartMsMax
    if (gap.isHarm) this.noteHarm(slot, gap.fromMs, performance.now() + askEveryMs)
  }
}

/** As in a container, nothing outlives the first process. */
function killGroup({ child }: Slot): void {
  try {
    if (child?.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
  } catch {
    // The group is empty.
  }
}
