/**
 * Finds the range that a plan needs. A layout lies at the prefix of the imported file, which may be above everything that
 * the plan reads, and the secrets of a list lie under its path.
 */
import { isAtOrBelow, limits, placesOf } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import {
  prefixesIn,
  rangeOf,
  watchedIn,
  withoutCovered,
  type PathRange,
} from '../../base/prefixes.js'
import { valueOf, type CountersignClient } from '../../client/api/index.js'
import { gapsIn, layoutPathsOver, listOfPart } from '../../domain/formats/index.js'
import type { Json } from '../../core/signing/index.js'
import { templatesOf, type AgentPlan } from './read-plan.js'

/** What a program reads. The range covers all of `reads`. */
export interface LayoutsReading extends PathRange {
  /** Paths, and prefixes that end with a slash. */
  readonly reads: readonly string[]
  readonly usesLayouts?: boolean
}

type Planned = Pick<AgentPlan, 'files' | 'serve' | 'prefix' | 'scope'>
type Get = (path: string) => ReturnType<CountersignClient['get']>

export function readingOf(plan: Planned): LayoutsReading {
  const { prefix } = plan
  const reads = templatesOf(plan).flatMap((template) => template.reads)
  const usesLayouts = templatesOf(plan).some(({ laidOut }) => laidOut.length > 0)
  return { prefix, within: separatePrefixesOf(plan, reads), reads, usesLayouts }
}

/** The folder above a service's own and shared prefixes has the values of other services, which it may not even read. */
function separatePrefixesOf(
  { scope = [], ...plan }: Planned,
  reads: readonly string[],
): PathRange['within'] {
  const joined = templatesOf(plan)
    .flatMap(({ inputs }) => inputs)
    .filter(({ shared }) => shared)
  const known = [...scope, ...joined.flatMap(placesOf)]
  if (known.length < 2) return undefined
  const prefixes = withoutCovered(
    reads.map((read) => known.find((one) => read.startsWith(one)) ?? folderOf(read)),
  )
  if (prefixes.length < 2 || prefixes.length > limits.reportReadsMax) return undefined
  // A replica takes the first for its own.
  const own = joined[0]?.from ?? scope[0] ?? ''
  return prefixes.toSorted((a, b) => Number(own.startsWith(b)) - Number(own.startsWith(a)))
}

/** Returns the range, widened so that one list and one watch also deliver the layouts and secrets that apply. */
export async function rangeWithLayouts(reading: LayoutsReading, get: Get): Promise<PathRange> {
  const widened = prefixesIn(reading).map((prefix) => widen(reading, prefix, get))
  return rangeOf(withoutCovered(await Promise.all(widened)))
}

async function widen(reading: LayoutsReading, prefix: string, get: Get): Promise<string> {
  for (const path of layoutsAbove(reading, prefix)) {
    if ((await valueIfReadable(path, get)) !== undefined) return folderOf(path)
  }
  if (prefix.endsWith('/') || reading.reads.length === 0) return prefix
  const hasParts = gapsIn(prefix, (await valueIfReadable(prefix, get)) ?? null).length > 0
  return hasParts ? folderOf(prefix) : prefix
}

/**
 * Returns the folder above a range that has no values because a slash is missing or too many. A template refuses that
 * mistake only if it sees what was meant. `listed` is what a list of the range has given.
 */
export async function rangeWithMeant(
  range: PathRange,
  listed: readonly { readonly path: string }[],
  get: Get,
): Promise<PathRange | undefined> {
  const path = range.prefix.replace(/\/$/, '')
  if (range.within !== undefined || path === '' || watchedIn(range, listed).length > 0)
    return undefined
  const isMistaken =
    path === range.prefix ? listed.length > 0 : (await valueIfReadable(path, get)) !== undefined
  return isMistaken ? rangeOf([folderOf(path)]) : undefined
}

async function valueIfReadable(path: string, get: Get): Promise<Json | undefined> {
  try {
    return valueOf((await get(path)).value.content) ?? null
  } catch (thrown) {
    const { code } = CountersignError.from(thrown)
    if (code !== 'UNKNOWN_PATH' && code !== 'NOT_A_READER') throw thrown
    return undefined
  }
}

/** The same for a start without the cluster, from the remembered values. */
export function rememberedRange(
  reading: LayoutsReading,
  values: ReadonlyMap<string, unknown>,
): PathRange {
  const widened = prefixesIn(reading).map((prefix) => {
    const path = layoutsAbove(reading, prefix).find((each) => values.has(each))
    if (path !== undefined) return folderOf(path)
    return [...values.keys()].some((one) => listOfPart(one) === prefix) ? folderOf(prefix) : prefix
  })
  return rangeOf(withoutCovered(widened))
}

/** The nearest comes first, because it decides. */
function layoutsAbove({ usesLayouts }: LayoutsReading, prefix: string): readonly string[] {
  if (usesLayouts !== true) return []
  const over = layoutPathsOver(prefix)
  // The layout of a prefix is under it, but still hides those above.
  return prefix.endsWith('/') ? over : over.filter((path) => !isAtOrBelow(path, prefix))
}

const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1)
