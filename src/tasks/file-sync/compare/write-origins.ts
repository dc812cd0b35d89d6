/** Finds out from which file a write came. */
import { readdir } from 'node:fs/promises'
import path from 'node:path'
import { ignoreFailure, ignoring } from '../../../base/failures.js'
import { importedPlaceIn } from '../../../base/stored-marks.js'
import { formatOf } from '../../../domain/formats/index.js'
import type { HistoryView } from '../../../domain/queries/index.js'
import { openRevision, type CountersignClient } from '../../../client/api/index.js'
import { isOfPrefix, isOfSource, writesIn } from '../plan/change-ids.js'
import type { WorkingCopy } from './compare-files.js'
import { isOfPullRequestFor } from '../plan/pull-request-change.js'
import { readSettings } from '../read/read-settings.js'
import type { Placing, Setting } from '../read/setting.js'

export interface WriteOrigin {
  /** `no file` also stands for an import of a folder above, in which the path alone decides the file. */
  readonly from: 'this file' | 'other file' | 'no file'
  readonly reason: string
}

export interface WriteSource {
  readonly copy: WorkingCopy
  /** The file or folder, as an import names it in its ids. */
  readonly source: string
  /** Its absolute path. */
  readonly resolved: string
  readonly placing: Placing
}

/** Returns a function that reads each change once. `setting` is any of the file in question. */
export function originReader(
  client: CountersignClient,
  { copy: { clusterId, below }, source }: WriteSource,
  { file, prefix }: Setting,
): (write: HistoryView) => Promise<WriteOrigin> {
  const own = [
    { below, source },
    { below: prefix, source: path.posix.join(source, file) },
  ]
  async function read(write: HistoryView): Promise<WriteOrigin> {
    const { changeId, title, path: at } = write
    const change = await client
      .getChange(changeId)
      .catch(ignoring('UNKNOWN_CHANGE'))
      .catch(ignoring('NOT_A_READER'))
      .catch(ignoring('TOKEN_NEEDED'))
    // A change that does not open here tells nothing, and must not stop the pull.
    const opened = await Promise.resolve(change)
      .then((one) => one && openRevision(one.value, { clusterId }))
      .catch(ignoreFailure)
    const reason = opened?.rationale ?? ''
    if (own.some((origin) => isOfSource(changeId, origin))) return { from: 'this file', reason }
    const prefixes = Array.from(at.matchAll(/\//g), ({ index }) => at.slice(0, index + 1))
    const holding = sourcesOver(path.posix.join(source, file)).flatMap((one) =>
      prefixes.map((above) => ({ below: above, source: one })),
    )
    const isOwnPull = isOfPullRequestFor(holding, write, reason)
    if (isOwnPull !== undefined) return { from: isOwnPull ? 'this file' : 'other file', reason }
    const mayBeOfOther =
      opened === undefined ||
      // The id of a revised or restricted import does not follow from its content.
      formatOf(importedPlaceIn(title) ?? '') !== undefined ||
      prefixes.some((one) => one.startsWith(prefix) && isOfPrefix(changeId, one, writesIn(opened)))
    return { from: mayBeOfOther ? 'other file' : 'no file', reason }
  }
  const origins = new Map<string, WriteOrigin>()
  return async (write) => {
    const origin = origins.get(write.changeId) ?? (await read(write))
    origins.set(write.changeId, origin)
    return origin
  }
}

/** Returns a file and the folders that hold it. The top is empty in a repository, and a dot elsewhere. */
const sourcesOver = (file: string): readonly string[] => [
  '',
  '.',
  ...Array.from(`${file}/`.matchAll(/\//g), ({ index }) => file.slice(0, index)),
]

/** Returns the paths of the files beside this one that these writes were imported from. A copy of this one is none. */
export async function readPathsOfSiblings(
  { source, resolved, placing }: WriteSource,
  writes: readonly HistoryView[],
  own: ReadonlySet<string>,
): Promise<readonly string[]> {
  const ids = [...new Set(writes.map(({ changeId }) => changeId))]
  const folder = path.dirname(resolved)
  const paths: (readonly string[])[] = []
  for (const name of await readdir(folder).catch(() => [])) {
    const origin = { below: placing.below, source: path.posix.join(source, '..', name) }
    if (!ids.some((id) => isOfSource(id, origin))) continue
    const settings = await readSettings(path.join(folder, name), placing).catch(ignoreFailure)
    paths.push(settings?.map((setting) => setting.path) ?? [])
  }
  return paths.filter((some) => !some.some((one) => own.has(one))).flat()
}
