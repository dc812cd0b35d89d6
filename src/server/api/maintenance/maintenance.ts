/** Gathers its facts in the background. Only the verdict and the metrics read them, and neither readiness nor healing. */
import { definedFields } from '../../../base/defined-fields.js'
import { ignoreFailure } from '../../../base/failures.js'
import type { PeerLink } from '../../node/ports/index.js'
import type { DiskUsage, MaintenanceView, StatusView } from '../../../domain/queries/index.js'
import { Backups, type BackupsOptions } from './backups.js'
import { Couriers } from './couriers.js'
import { Warnings, type WarningFacts } from './warnings.js'

interface MaintenanceOptions extends BackupsOptions {
  readonly isExample: boolean
  readonly analyser?: { readonly key: string }
  readonly disk: () => DiskUsage | undefined
  readonly facts: () => WarningFacts
}

type AskNode = (address: string) => Promise<StatusView>

const roundMs = 5000
/** A backup tells every node, so asking only helps one that was down or cut off, or is new. */
const askEveryMs = 60_000

export class Maintenance {
  readonly backups: Backups
  readonly couriers: Couriers
  readonly #options: MaintenanceOptions
  readonly #warnings = new Warnings()
  readonly #answeredAtMs = new Map<string, number>()
  #timer: NodeJS.Timeout | undefined

  constructor(options: MaintenanceOptions) {
    this.#options = options
    this.backups = new Backups(options)
    this.couriers = new Couriers(options)
  }

  view(): MaintenanceView {
    const { wallMs, disk, isExample, analyser } = this.#options
    return {
      now: Math.round(wallMs()),
      ...definedFields({ disk: disk(), analyser }),
      backups: this.backups.current(),
      warnings: this.#warnings.current,
      isExample,
    }
  }

  start(askNode: AskNode): void {
    this.#timer = setInterval(() => {
      const facts = this.#options.facts()
      this.#warnings.update({ ...facts, couriers: this.couriers.facts() }, performance.now())
      // The next round repeats what fails.
      this.backups.save().catch(ignoreFailure)
      for (const link of facts.status.links) {
        if (facts.status.ready && link.connected) this.#ask(link, askNode).catch(ignoreFailure)
        else this.#answeredAtMs.delete(link.id)
      }
    }, roundMs)
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await this.backups.save().catch(ignoreFailure)
  }

  async #ask({ id, hello }: PeerLink, askNode: AskNode): Promise<void> {
    if (!hello || performance.now() - (this.#answeredAtMs.get(id) ?? -Infinity) < askEveryMs) return
    const { nodeId, maintenance } = await askNode(hello.clientAddress)
    // A load balancer may have led to another node.
    if (nodeId !== id) return
    this.#answeredAtMs.set(id, performance.now())
    await this.backups.learn(maintenance?.backups ?? [])
  }
}
