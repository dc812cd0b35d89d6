/** The logic of a small shop with ordinary bugs. Each bug sleeps until a setting wakes it. */
import type { Json } from '../../../src/core/signing/index.js'

const featuresMax = 200
const ruleFields = 3
/** The leak's victim: the shop dies like a process that has run out of memory. */
const sessionsMax = 12
const indexLifeMs = 25_000

const named = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, n) => `feature-${n}`)

export const goodSettings = {
  features: named(120),
  quota: { project: 'shop', limit: 1000 } as { project: string; limit: number } | null,
  waf_pattern: 'select.*from',
  waf_enabled: true as boolean,
  rule_template: ['path', 'method', 'agent'] as readonly string[],
  database: { read_only: false as boolean, timeout_ms: 5000 },
  session_ttl_s: 1,
  release: 1,
  new_router: false as boolean,
  firewall_deny: ['203.0.113.0/24'] as readonly string[],
  pool: { hosts: 8, min_healthy: 4 } as { hosts: number; min_healthy?: number },
  networks: ['198.51.100.0/25', '198.51.100.128/25'] as readonly string[],
  batch_size: 10,
  backend: 'catalogue',
  index_format: 1,
  cache_ttl_s: 12,
  harmful_urls: ['/malware'] as readonly string[],
} satisfies Readonly<Record<string, Json>>

export type Settings = typeof goodSettings

export interface ShopSurroundings {
  /** The releases that are installed on this host. */
  readonly releases: readonly number[]
  /** Returns false if the shared database is overloaded. */
  readonly askDatabase: () => Promise<boolean>
  readonly setFirewall: (isClosed: boolean) => void
  readonly crash: (why: string) => never
}

export class Shop {
  readonly #surroundings: ShopSurroundings
  #settings = goodSettings
  #sessions: number[] = []
  #requests = 0
  #indexTimer: NodeJS.Timeout | undefined
  /** The statuses of the latest answers. */
  #statuses: number[] = []

  constructor(surroundings: ShopSurroundings) {
    this.#surroundings = surroundings
  }

  /** Checks what the shop's authors have thought of, which is little. */
  validate({ pool, release }: Settings): void {
    if (pool.min_healthy === undefined) throw new Error('pool.min_healthy is missing')
    if (!this.#surroundings.releases.includes(release)) {
      throw new Error(`release ${release} is not installed`)
    }
  }

  load(settings: Settings): void {
    const { crash, setFirewall } = this.#surroundings
    if (settings.features.length > featuresMax) crash('more features than were allocated')
    if (settings.quota === null) crash('null pointer')
    // A batch size of 0 never ends this loop.
    for (let done = 0; done < 100; done += settings.batch_size) this.#sessions = []
    clearTimeout(this.#indexTimer)
    if (settings.index_format !== 1) {
      this.#indexTimer = setTimeout(() => crash('the index cannot be compacted'), indexLifeMs)
    }
    this.#settings = settings
    this.#statuses = []
    setFirewall(settings.firewall_deny.includes('0.0.0.0/0'))
  }

  /** The usual health check: the database takes writes, and most of the latest answers were no server errors. */
  checkHealth(): void {
    if (this.#settings.database.read_only) throw new Error('the database takes no writes')
    const errors = this.#statuses.filter((status) => status >= 500)
    if (errors.length >= 3) throw new Error(`${errors.length} of the last 5 requests failed`)
  }

  /** Returns the HTTP status. */
  async answer(url: string): Promise<number> {
    const status = await this.#statusOf(url)
    this.#statuses = [...this.#statuses.slice(-4), status]
    return status
  }

  async #statusOf(url: string): Promise<number> {
    const settings = this.#settings
    const { crash, askDatabase } = this.#surroundings
    if (settings.firewall_deny.includes('0.0.0.0/0')) return 403
    if (settings.harmful_urls.some((start) => url.startsWith(start))) return 403
    if (new RegExp(settings.waf_pattern, 'u').test(url)) return 403
    if (settings.rule_template.length > ruleFields) crash('read out of bounds')
    this.#keepSession()
    if (!settings.waf_enabled) return 500
    if (settings.new_router && settings.release < 2) return 500
    if (settings.backend !== 'catalogue') return 502
    if (settings.database.read_only || settings.networks.length === 0) return 503
    const isCached = this.#requests++ % settings.cache_ttl_s !== 0
    return isCached || (await askDatabase()) ? 200 : 503
  }

  #keepSession(): void {
    const oldest = Date.now() - this.#settings.session_ttl_s * 1000
    this.#sessions = [...this.#sessions.filter((at) => at > oldest), Date.now()]
    if (this.#sessions.length > sessionsMax) this.#surroundings.crash('out of memory')
  }
}
