/** A layout lies at the prefix of the imported file, which may be above everything that the plan reads. */
import { isAtOrBelow } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { CountersignClient } from '../../client/index.js'
import { layoutPathsOver } from '../../formats/index.js'
import type { Plan } from './read-plan.js'

/** What a program reads. */
export interface Reading {
  /** A prefix that covers all of `reads`. */
  readonly prefix: string
  /** Paths, and prefixes that end with a slash. */
  readonly reads: readonly string[]
  readonly usesLayouts?: boolean
}

export function readingOf({ files, prefix }: Pick<Plan, 'files' | 'prefix'>): Reading {
  return {
    prefix,
    reads: files.flatMap(({ template }) => template.reads),
    usesLayouts: files.some(({ template }) => template.laidOut.length > 0),
  }
}

/** Returns the prefix, widened so that one list and one watch also deliver the layout that applies. */
export async function prefixWithLayout(
  reading: Reading,
  get: (path: string) => ReturnType<CountersignClient['get']>,
): Promise<string> {
  for (const path of layoutsAbove(reading)) {
    try {
      await get(path)
      return folderOf(path)
    } catch (thrown) {
      const { code } = CountersignError.from(thrown)
      if (code !== 'UNKNOWN_PATH' && code !== 'NOT_A_READER') throw thrown
    }
  }
  return reading.prefix
}

/** The same for a start without the cluster, from the remembered values. */
export function rememberedPrefix(reading: Reading, values: ReadonlyMap<string, unknown>): string {
  const path = layoutsAbove(reading).find((each) => values.has(each))
  return path === undefined ? reading.prefix : folderOf(path)
}

/** The nearest comes first, because it decides. */
function layoutsAbove({ usesLayouts, prefix }: Reading): readonly string[] {
  if (usesLayouts !== true) return []
  const over = layoutPathsOver(prefix)
  // The layout of a prefix is under it, but still hides those above.
  return prefix.endsWith('/') ? over : over.filter((path) => !isAtOrBelow(path, prefix))
}

const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1)
