/** The files hold the lasting values. They should neither end a temporary change, nor take over its value unnoticed. */
import { groupedBy } from '../../../base/grouped-by.js'
import { firstFew } from '../../../base/wording.js'
import { temporaryChangeText } from '../../../client/changes/index.js'
import type { FileComparison } from './compare-files.js'

/** Returns a sentence for each temporary change at these paths. It is not escaped. */
export function temporaryLines(
  { temporary }: Pick<FileComparison, 'temporary'>,
  paths: Iterable<string>,
  say: (paths: string, change: string) => string,
): readonly string[] {
  return [...groupedBy([...paths], (path) => temporary.get(path)?.change)].flatMap(
    ([change, its]) =>
      change === undefined ? [] : say(firstFew(its, 3), temporaryChangeText(change)),
  )
}
