/** A layout lies at the prefix of the imported file, which may be above everything that the plan reads. */
import { isAtOrBelow } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { CountersignClient } from '../../client/index.js'
import { layoutPathsOver } from '../../formats/index.js'
import type { Plan } from './read-plan.js'

type Reading = Pick<Plan, 'files' | 'prefix'>

/** Returns the plan's prefix, widened so that one list and one watch also deliver the layout that applies. */
export async function prefixWithLayout(
  plan: Reading,
  get: (path: string) => ReturnType<CountersignClient['get']>,
): Promise<string> {
  for (const path of layoutsAbove(plan)) {
    try {
      await get(path)
      return folderOf(path)
    } catch (thrown) {
      const { code } = CountersignError.from(thrown)
      if (code !== 'UNKNOWN_PATH' && code !== 'NOT_A_READER') throw thrown
    }
  }
  return plan.prefix
}

/** The same for a start without the cluster, from the remembered values. */
export function rememberedPrefix(plan: Reading, values: ReadonlyMap<string, unknown>): string {
  const path = layoutsAbove(plan).find((each) => values.has(each))
  return path === undefined ? plan.prefix : folderOf(path)
}

/** The nearest comes first, because it decides. */
function layoutsAbove({ files, prefix }: Reading): readonly string[] {
  if (files.every(({ template }) => template.laidOut.length === 0)) return []
  const over = layoutPathsOver(prefix)
  // The layout of a prefix is under it, but still hides those above.
  return prefix.endsWith('/') ? over : over.filter((path) => !isAtOrBelow(path, prefix))
}

const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1)
