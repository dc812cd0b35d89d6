/** Finds the new settings that are secrets although no scanner knows them, because they have been sealed before. */
import { openStates } from '../../../core/approval/index.js'
import { ignoreFailure } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { fieldPathOf, listOfPart } from '../../../domain/formats/index.js'
import type { DiffView, EntryView } from '../../../domain/queries/index.js'
import { openRevision } from '../../../client/api/index.js'
import type { ClusterReads } from '../../../client/api/internal.js'
import type { KnownSecrets, SecretComparer } from './known-secrets.js'
import { plainOf } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'
import type { FileDivergence } from '../compare/verdicts.js'

const changesMax = 50

/** Returns the paths without a value whose latest change, waiting or lost, has sealed them. */
export async function readProposedSecrets(
  client: ClusterReads,
  { below, clusterId }: { readonly below: string; readonly clusterId: string },
  settings: readonly Setting[],
  entries: readonly EntryView[],
): Promise<readonly string[]> {
  const inFiles = new Set(settings.map(({ path }) => path))
  const settled = new Set(entries.map(({ path }) => path))
  const isNew = (path: string): boolean =>
    !settled.has(path) && inFiles.has(listOfPart(path) ?? path)
  const states = [
    ...openStates,
    'ROLLED_BACK',
    'STALE',
    'EXPIRED',
    'REJECTED',
    'WITHDRAWN',
  ] as const
  const { value: changes } = await client.listChanges({ prefix: below, states, limit: changesMax })
  const secrets: string[] = []
  for (const { changeId, paths, pathCount = 0 } of changes) {
    const read =
      paths.some(isNew) || pathCount > paths.length
        ? await client.getChange(changeId).catch(ignoreFailure)
        : undefined
    for (const op of read ? openRevision(read.value, { clusterId }).body.ops : []) {
      if ('sealed' in op && isNew(op.path)) secrets.push(op.path)
      settled.add(op.path)
    }
  }
  return secrets
}

/** Returns the new paths that have the secret of a sealed path which has left the files, or that lie beneath one. */
export async function findMovedSecrets(
  differences: readonly DiffView[],
  sealed: readonly DiffView[],
  secrets: SecretComparer,
): Promise<readonly string[]> {
  const added = differences.filter(({ before }) => before === undefined)
  const moved: string[] = []
  for (const { path: from, before, after } of sealed) {
    if (before?.kind !== 'sealed' || after !== undefined) continue
    for (const item of added) {
      const isBeneath = item.path.startsWith(`${from}/`)
      if (isBeneath || (await secrets.holds(from, before, plainOf(item.after) ?? null)) === true)
        moved.push(item.path)
    }
  }
  return moved
}

/**
 * The secrets of an item that is moved or edited are sealed again from the file, which may have outdated ones. Returns
 * the parts that would give way to new parts although the file is not known to have had their secrets.
 */
export async function findUnseenParts(
  divergences: readonly FileDivergence[],
  secrets: KnownSecrets,
): Promise<ReadonlySet<string>> {
  const unseen = new Set<string>()
  for (const [list, parts] of groupedBy(divergences, ({ item }) => listOfPart(item.path))) {
    const added = parts.filter(({ item }) => item.before === undefined)
    if (list === undefined || added.length === 0) continue
    for (const { item, verdict } of parts) {
      const { path, before, after } = item
      if (before?.kind !== 'sealed' || after !== undefined) continue
      if (verdict === 'cluster' || verdict === 'returning') continue
      let isSeen = verdict === 'file' && (await secrets.remembers(before))
      for (const other of added)
        isSeen ||= (await secrets.holds(path, before, plainOf(other.item.after) ?? null)) === true
      if (!isSeen) unseen.add(path)
    }
  }
  return unseen
}

/**
 * A secret is sealed for its path, and that of an item without a name changes with the item. Returns the new parts that
 * are known to have the secret of a part which they replace.
 */
export async function findMovedParts(
  edits: readonly DiffView[],
  secrets: KnownSecrets,
): Promise<readonly string[]> {
  const unnamed = edits.filter(({ path }) => fieldPathOf(path) !== path)
  const moved = new Set<string>()
  for (const parts of groupedBy(unnamed, ({ path }) => listOfPart(path)).values()) {
    const added = parts.filter(({ before }) => before === undefined)
    for (const { path, before, after } of parts) {
      if (before?.kind !== 'sealed' || after !== undefined) continue
      for (const other of added.filter((one) => !moved.has(one.path))) {
        if ((await secrets.holds(path, before, plainOf(other.after) ?? null)) !== true) continue
        moved.add(other.path)
        break
      }
    }
  }
  return [...moved]
}
