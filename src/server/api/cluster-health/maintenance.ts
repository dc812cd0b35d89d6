/** Gathers its facts in the background. Only the verdict and the metrics read them, and neither readiness nor healing. */
import { definedFields } from '../../../base/defined-fields.js'
import { ignoreFailure } from '../../../base/failures.js'
import type { PeerLink } from '../../node/ports/index.js'
import type { DiskUsage, MaintenanceView, StatusView } from '../../../domain/queries/index.js'
import { Backups, type BackupsOptions } from './backups.js'
import { Couriers } from './couriers.js'
import type { Protection } from './protection.js'
import { LastingWarnings, type WarningFacts } from './warnings.js'

interface MaintenanceOptions extends BackupsOptions {
  readonly isExample: boolean
  readonly analyser?: { readonly key: string }
  readonly protection: Protection
  readonly disk: () => DiskUsage | undefined
  readonly facts: () => WarningFacts
}

type AskNode = (address: string) => Promise<StatusView>

const roundMs = 5000
/** A backup tells every node, and settings change only with a restart. So asking mostly helps after a lost contact. */
const askEveryMs = 60_000

export class Maintenance {
  readonly backups: Backups
  readonly couriers: Couriers
  readonly #options: MaintenanceOptions
  readonly #warnings = new LastingWarnings()
  readonly #answeredAtMs = new Map<string, number>()
  #timer: NodeJS.Timeout | undefined

  constructor(options: MaintenanceOptions) {
    this.#options = options
    this.backups = new Backups(options)
    this.couriers = new Couriers(options)
  }

  view(): MaintenanceView {
    const { wallMs, disk, isExample, analyser, protection } = this.#options
    return {
      now: Math.round(wallMs()),
      ...definedFields({ disk: disk(), analyser }),
      backups: this.backups.current(),
      warnings: this.#warnings.current,
      isExample,
      protection: protection.view(),
    }
  }

  start(askNode: AskNode): void {
    this.#timer = setInterval(() => {
      const facts = this.#options.facts()
      this.#warnings.update({ ...facts, couriers: this.couriers.facts() }, performance.now())
      // The next round repeats what fails.
      this.backups.save().catch(ignoreFailure)
      const { ready, links } = facts.status
      const reached = links.filter(({ connected }) => ready && connected)
      this.#options.protection.keepOnly(reached.map(({ id }) => id))
      for (const link of links) {
        if (reached.includes(link)) this.#ask(link, askNode).catch(ignoreFailure)
        else this.#answeredAtMs.delete(link.id)
      }
    }, roundMs)
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await this.backups.save().catch(ignoreFailure)
  }

  async #ask({ id, hello }: PeerLink, askNode: AskNode): Promise<void> {
    const { protection } = this.#options
    const isFresh = performance.now() - (this.#answeredAtMs.get(id) ?? -Infinity) < askEveryMs
    // Somebody may be fixing a difference, and waits for the verdict to show that.
    if (!hello || (isFresh && !protection.differsFrom(id))) return
    const { nodeId, maintenance } = await askNode(hello.clientAddress)
    // A load balancer may have led to another node.
    if (nodeId !== id) return
    this.#answeredAtMs.set(id, performance.now())
    protection.learn(id, maintenance?.protection)
    await this.backups.learn(maintenance?.backups ?? [])
  }
}
