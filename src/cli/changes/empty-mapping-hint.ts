/** Tells the author of a setting beneath an empty mapping who still sees that mapping. */
import { isLayoutPath } from '../../core/approval/index.js'
import { ignoreFailure } from '../../base/failures.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { CountersignClient } from '../../client/api/index.js'
import { isEmptyMapping } from '../../domain/formats/index.js'
import type { DiffView } from '../../domain/queries/index.js'
import { shellWord } from '../terminal-text.js'

/** Each one costs a read. */
const foldersMax = 50

export async function emptyMappingLines(
  client: CountersignClient,
  diff: readonly DiffView[],
): Promise<readonly string[]> {
  const folders = new Set(
    diff
      .filter(({ path, before }) => !before && !isLayoutPath(path) && !path.startsWith('/sys/'))
      .flatMap(({ path }) =>
        Array.from(path.matchAll(/(?!^)\//g), ({ index }) => path.slice(0, index)),
      ),
  )
  for (const { path } of diff) folders.delete(path)
  const lines = await mapInGroups([...folders].slice(0, foldersMax), async (path) => {
    const content = (await client.get(path, { reader: 'tree' }).catch(ignoreFailure))?.value.content
    if (content?.kind !== 'value' || !isEmptyMapping(content.value)) return []
    return [
      `warning: ${path} is stored as an empty mapping. A schema of its folder refuses a setting beneath it. To replace it, add --delete ${shellWord(path)}`,
    ]
  })
  return lines.flat()
}
