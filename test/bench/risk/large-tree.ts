/** Builds a large configuration with past and open changes, by applying signed entries to a state machine. */
import type { Json } from '../../../src/core/signing/index.js'
import { StateMachineHarness, day, hour, minute } from '../../support/state-machine/harness.js'

export type Values = Readonly<Record<string, Json>>

const approvers = ['bob', 'carol']
const authors = ['alice', 'bob', 'carol'] as const

const components = [
  'database',
  'cache',
  'queue',
  'search',
  'mail',
  'billing',
  'session',
  'upload',
  'report',
  'admin',
]

/** Typical settings in typical proportions: mostly numbers, then switches and names. */
const keys: readonly (readonly [name: string, valueOf: (n: number) => Json])[] = [
  ['timeout_ms', (n) => 500 + 250 * (n % 12)],
  ['port', (n) => 7000 + (n % 900)],
  ['host', (n) => `host-${n % 40}.example.com`],
  ['enabled', (n) => n % 7 !== 0],
  ['pool/min', (n) => 1 + (n % 4)],
  ['pool/max', (n) => 8 + (n % 24)],
  ['retries', (n) => n % 5],
  ['log_level', (n) => ['info', 'warn', 'debug'][n % 3] ?? 'info'],
  ['data_dir', (n) => `/var/lib/service/${n % 50}`],
  ['limits', (n) => ({ requests: 100 * (1 + (n % 9)), burst: 2000, tls: true })],
]
const pathsOfService = components.length * keys.length

/** The numbers of paths in past and open changes. Half have three or fewer, and some as many as a measured change. */
const usualSizes = [1, 1, 2, 3, 1, 5, 2, 10, 1, 30, 3, 100]

export class LargeTree {
  readonly harness = new StateMachineHarness({
    genesis: { featureLevel: 4, defaults: { open: '30d', use: '8h' } },
  })
  readonly #paths: number
  #written = 0

  constructor(paths: number) {
    this.#paths = paths
  }

  /** Sets each path once. */
  fill(progress: (paths: number) => void): void {
    const portion = 200
    for (let from = 0; from < this.#paths; from += portion) {
      this.harness.carry({ by: 'alice', set: this.values(from, portion) }, approvers)
      if (from % 5000 === 0) {
        this.harness.tick(minute)
        progress(from)
      }
    }
    this.harness.tick(day)
  }

  /** Adds past changes that took effect. Every twelfth one is reverted. */
  addHistory(changes: number): void {
    for (let at = 0; at < changes; at += 1) {
      this.harness.tick(2 * hour)
      const by = authors[at % authors.length] ?? 'alice'
      const set = this.next(usualSizes[at % usualSizes.length] ?? 1)
      const before = Object.fromEntries(
        Object.keys(set).map((path) => [path, this.harness.value(path) ?? null]),
      )
      this.#carry(by, set)
      if (at % 12 === 11) this.#carry(by, before)
    }
  }

  #carry(by: string, set: Values): void {
    const others = ['alice', ...approvers].filter((person) => person !== by)
    this.harness.carry({ by, set }, others)
  }

  open(changes: number): void {
    for (let at = 0; at < changes; at += 1) {
      const by = authors[at % authors.length] ?? 'alice'
      this.harness.propose({ by, set: this.next(usualSizes[at % usualSizes.length] ?? 1) })
    }
  }

  /** Returns new values for `paths` paths. Changes start only in the first 25th of the tree. */
  next(paths: number): Values {
    // The large stride makes consecutive changes touch different services.
    const from = (this.#written * 7919) % Math.ceil(this.#paths / 25)
    this.#written += 1
    return this.values(from, paths, this.#written)
  }

  values(from: number, count: number, round = 0): Values {
    return Object.fromEntries(
      Array.from({ length: count }, (_, n) => {
        const at = (from + n) % this.#paths
        const component = components[Math.floor(at / keys.length) % components.length] ?? ''
        const [name, valueOf] = keys[at % keys.length] ?? ['', () => null]
        const service = String(Math.floor(at / pathsOfService)).padStart(4, '0')
        return [`/prod/service-${service}/${component}/${name}`, valueOf(at + round * 13)] as const
      }),
    )
  }
}
