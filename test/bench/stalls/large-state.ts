/** The size of the large cluster's state, and the paths of its values. */
import type { Json } from '../../../src/core/signing/index.js'

export interface Size {
  /** The number of small values, a thousand per folder. */
  readonly values: number
  /** The number of small values that one change writes. The default is 200. */
  readonly valuesInChange?: number
  /** The number of values of 80 kB. */
  readonly largeValues: number
  /** Changes of one value each, made after all values exist. One in four is withdrawn, and the others take effect. */
  readonly closedChanges: number
  readonly openChanges: number
  readonly watchers: number
}

export const sizes = {
  full: {
    values: 100_000,
    largeValues: 300,
    closedChanges: 100_000,
    openChanges: 80,
    watchers: 1000,
  },
  quick: { values: 10_000, largeValues: 100, closedChanges: 3000, openChanges: 20, watchers: 100 },
} as const satisfies Record<string, Size>

export const smallPath = (n: number): string =>
  `/prod/teams/t${Math.floor(n / 1000)}/key-${n % 1000}`
export const largePrefix = '/prod/routes/'
export const largePath = (n: number): string => `${largePrefix}table-${n}`
/** Every tenth closed change writes this path, so its history is long. */
export const busyPath = '/prod/flags/busy'
/** Only the first change writes this path. */
export const oldPath = '/prod/old/value'

export function smallValue(n: number): Json {
  if (n % 4 === 0) return n
  if (n % 4 === 1) return `host-${n}.example`
  return n % 4 === 2 ? n % 3 === 0 : { timeoutMs: n % 5000, retries: n % 5 }
}

export function largeValue(seed: number): Json {
  const routes = Array.from({ length: 1350 }, (_, n): [string, Json] => [
    `route-${n}`,
    { backend: `pool-${seed}-${n * 31}`, share: n % 100, live: true },
  ])
  return Object.fromEntries(routes)
}
