/** The new requests of a program, and how our own health checks and scrapes are taken out of them. */
import type { FamilyMeaning } from './families.js'

export interface Totals {
  readonly count: number
  /** The time of all those requests together. */
  readonly sumMs: number | undefined
}

/** The new requests of one series. */
export interface Added extends FamilyMeaning {
  readonly count: number
  readonly meanMs: number | undefined
}

/** A series appears with its first request, so a new one has begun at 0. */
export function addedBetween(
  before: Totals | undefined,
  now: Totals,
  { isError, probes }: FamilyMeaning,
): Added | undefined {
  const count = now.count - (before?.count ?? 0)
  if (count <= 0) return undefined
  const meanMs = ((now.sumMs ?? NaN) - (before?.sumMs ?? 0)) / count
  return { count, isError, probes, meanMs: meanMs >= 0 ? meanMs : undefined }
}

export const countOf = (added: readonly Added[]): number =>
  added.reduce((sum, { count }) => sum + count, 0)

/** How many of the requests may be probes, although their labels do not say so. */
export const mixedIn = (added: readonly Added[]): number =>
  countOf(added.filter(({ probes }) => probes === 'maybe'))

export const hasCheckRoute = (added: readonly Added[]): boolean =>
  added.some(({ probes }) => probes === 'checks')

/** `own` is the number of our probes among the mixed requests. */
export function withoutProbes(added: readonly Added[], own: number): readonly Added[] {
  let left = own
  return added.flatMap((one) => {
    if (one.probes !== 'maybe') return one.probes === 'none' ? one : []
    const taken = Math.min(left, one.count)
    left -= taken
    return { ...one, count: one.count - taken }
  })
}
