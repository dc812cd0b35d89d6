/** Reads who has written the paths that differ, and whether the cluster once had the file's value. */
import { extended } from '../../../base/extended.js'
import { mapInGroups } from '../../../base/map-in-groups.js'
import type { HistoryView } from '../../../domain/queries/index.js'
import type { ClusterReads } from '../../../client/api/internal.js'
import type { SecretComparer } from '../secrets/known-secrets.js'
import { hasValue } from './compare-files.js'
import type { FileDivergence } from './verdicts.js'

export type Doubt =
  | 'rollback'
  | 'emptied'
  | 'other file'
  | 'shared'
  | 'unrelated'
  | 'maybe edited'
  | 'kept out'
  | 'sealed whole'

/** A value may hold a reference, or would be written into INI with or without quotes that its program may need. */
export type SpellingDoubt = 'reference' | 'unquoted' | 'quoted'

export interface Traced extends FileDivergence {
  /** The latest writes of the path, newest first. */
  readonly writes: readonly HistoryView[]
  /** True if one of the earlier writes had the file's value. */
  readonly isEarlier: boolean
  /** The earlier writes that are known to have had another value. */
  readonly unlike: readonly HistoryView[]
  /** Why `pull` does not know that the setting is to be added to the file, removed from it, or replaced. */
  readonly doubt?: Doubt | undefined
  /** Why `pull` does not know how to write the cluster's value. */
  readonly spellingDoubt?: SpellingDoubt | undefined
}

/** An older value than these is not recognised, so its line counts as a new value. */
const writesMax = 50
const changesMax = 200

export async function traceWrites(
  client: ClusterReads,
  { below, secrets }: { readonly below: string; readonly secrets: SecretComparer },
  divergences: readonly FileDivergence[],
): Promise<readonly Traced[]> {
  const hasNew = divergences.some(({ item }) => item.before === undefined)
  const written = hasNew ? await readWrittenPaths(client, below) : undefined
  return mapInGroups(divergences, async (divergence) => {
    const { item } = divergence
    const isUnwritten = item.before === undefined && written?.has(item.path) === false
    const writes = isUnwritten ? [] : (await client.history(item.path, { limit: writesMax })).value
    let isEarlier = false
    const unlike: HistoryView[] = []
    for (const write of writes.slice(1)) {
      const isSame = await hasValue(write.content, item, secrets)
      if (isSame === false) unlike.push(write)
      isEarlier ||= isSame === true
    }
    return extended(divergence, { writes, isEarlier, unlike })
  })
}

/** Spares a first import a read for each of its paths. Returns undefined if the prefix has a long history. */
async function readWrittenPaths(
  client: ClusterReads,
  prefix: string,
): Promise<ReadonlySet<string> | undefined> {
  const query = { prefix, states: ['ACTIVE', 'ROLLED_BACK'], limit: changesMax } as const
  const { value: changes } = await client.listChanges(query)
  const isWhole =
    changes.length < changesMax &&
    changes.every(({ paths, pathCount = 0 }) => pathCount <= paths.length)
  return isWhole ? new Set(changes.flatMap(({ paths }) => paths)) : undefined
}
