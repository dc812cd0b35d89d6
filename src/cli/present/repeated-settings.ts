/**
 * Finds the new settings of a file that the same review has shown already, as in the imports for staging and production.
 * Only those may be folded. Folding by their number or their place would let an author hide one by padding.
 */
import { isLayoutPath } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { isSameWritten, type ShownDiff } from '../../domain/differences/index.js'
import type { ShownFile } from '../../domain/review/index.js'

export interface Repeated {
  /** The prefix of the file in which they stand. */
  readonly prefix: string
  readonly paths: ReadonlySet<string>
}

/** Fewer are easier to read than the line about them. */
const repeatedMin = 5

/** `mustStay` is true for a path that has a finding or a comment. */
export function findRepeated(
  file: ShownFile,
  above: readonly ShownFile[],
  mustStay: (path: string) => boolean,
): Repeated | undefined {
  if (above.length === 0) return undefined
  const own = [...newSettingsOf(file)].filter(([, { path }]) => !mustStay(path))
  const [best] = above
    .map((earlier) => {
      const shown = newSettingsOf(earlier)
      const same = own.filter(
        ([name, { after, text }]) =>
          shown.get(name)?.text === text && isSameWritten(shown.get(name)?.after, after),
      )
      return { prefix: earlier.prefix, paths: new Set(same.map(([, { path }]) => path)) }
    })
    .sort((a, b) => b.paths.size - a.paths.size)
  return best !== undefined && best.paths.size >= repeatedMin ? best : undefined
}

interface NewSetting extends Pick<ShownDiff, 'path' | 'after'> {
  /** A layout can spell the same name or value in another way. */
  readonly text: string
}

function newSettingsOf({ prefix, writes, lines }: ShownFile): ReadonlyMap<string, NewSetting> {
  const byPath = groupedBy(lines, ({ path }) => path)
  const textOf = (path: string): string =>
    (byPath.get(path) ?? []).map(({ parts }) => parts.map(({ text }) => text).join('')).join('\n')
  return new Map(
    writes
      .filter(
        ({ path, before, after }) => !isLayoutPath(path) && !before && after?.kind === 'value',
      )
      .map((item) => [item.path.slice(prefix.length), { ...item, text: textOf(item.path) }]),
  )
}
