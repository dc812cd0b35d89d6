/** Reads the entries that a new change is based on. */
import {
  epochPath,
  featureLevelPath,
  understatedLevel,
  isServiceOfPerson,
  kindOfPath,
  type ChangeKind,
  type Path,
  type PathRevision,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { Json } from '../../core/signing/index.js'
import type { WrittenPath } from '../../core/state-machine/index.js'
import { markSealed } from './secrets/sealed-mark.js'
import type { CurrentEntries } from '../../domain/changes/index.js'
import type { CountersignClient, ReadOptions } from './types.js'
import { levelTooLow, supportedLevel } from '../../domain/wording/index.js'

/**
 * Reads the latest write of each path, even if it is not fully rolled out. In a restored cluster `base` also has the
 * epoch document, which identifies the restore and which every proposal asserts.
 */
export async function readCurrent(
  client: Pick<CountersignClient, 'get'>,
  paths: readonly Path[],
  options: ReadOptions = {},
): Promise<CurrentEntries> {
  const asked = [...paths.filter((path) => path !== epochPath), epochPath]
  const entries = await entriesAt(client, asked, options)
  // The epoch document exists only in a restored cluster.
  const base = asked
    .filter((path) => entries.has(path) || path !== epochPath)
    .map((path): PathRevision => ({ path, modRevision: entries.get(path)?.modRevision ?? 0 }))
  return { entries, base }
}

/** Returns the latest writes at those of the paths that have a value. */
export async function entriesAt(
  client: Pick<CountersignClient, 'get'>,
  paths: readonly Path[],
  options: ReadOptions = {},
): Promise<ReadonlyMap<Path, EntryView>> {
  const entries = new Map<Path, EntryView>()
  const found = await mapInGroups(paths, (path) => entryAt(client, path, options))
  for (const [at, entry] of found.entries()) if (entry) entries.set(paths[at] ?? '', entry)
  return entries
}

/** Returns the kind of change that writes these paths. Throws KIND_MISMATCH if they belong to several kinds or none. */
export function kindOfPaths(paths: readonly Path[]): ChangeKind {
  const kinds = new Set(paths.filter((path) => !isServiceOfPerson(path, paths)).map(kindOf))
  const [kind] = kinds
  if (kinds.size !== 1 || kind === undefined) {
    throw new CountersignError(
      'KIND_MISMATCH',
      'The paths belong to several kinds of change. Split the change by kind.',
      { details: { kinds: [...kinds] } },
    )
  }
  return kind
}

function kindOf(path: Path): ChangeKind {
  const kind = kindOfPath(path)
  if (kind !== null) return kind
  throw new CountersignError('KIND_MISMATCH', `${path} is not a valid path under /sys/.`, {
    details: {
      path,
      next: 'Use a path like /sys/policies/prod. A name consists of a-z, 0-9 and "-".',
    },
  })
}

async function entryAt(
  client: Pick<CountersignClient, 'get'>,
  path: Path,
  options: ReadOptions,
): Promise<EntryView | undefined> {
  try {
    return (await client.get(path, { ...options, reader: 'tree' })).value
  } catch (error) {
    if (error instanceof CountersignError && error.code === 'UNKNOWN_PATH') return undefined
    throw error
  }
}

/** Returns undefined for a deletion, and the ciphertext and key reference for a sealed value. */
export function valueOf(content: EntryView['content'] | WrittenPath['content']): Json | undefined {
  switch (content.kind) {
    case 'value':
    case 'detached':
      return content.value
    case 'sealed':
      return markSealed(content)
    case 'deleted':
      return undefined
  }
}

/** Returns the level of the cluster's document. That says 16 if 0.5 or 0.6 founded it, until it is raised. */
export async function readLevel(client: Pick<CountersignClient, 'get'>): Promise<number> {
  const { entries } = await readCurrent(client, [featureLevelPath])
  const content = entries.get(featureLevelPath)?.content
  return content?.kind === 'value' ? Number(content.value) : 1
}

/**
 * For what a lower level would accept although it does harm there, or would refuse only after other steps. A client
 * without `status` can ask for no level that {@link readLevel} understates.
 */
export async function requireLevel(
  client: Pick<CountersignClient, 'get'> & Partial<Pick<CountersignClient, 'status'>>,
  needed: number = supportedLevel,
): Promise<void> {
  const written = await readLevel(client)
  const mayBeHigher = written < needed && written === understatedLevel
  const level = (mayBeHigher ? await client.status?.() : undefined)?.featureLevel ?? written
  if (level < needed) throw CountersignError.fromRefusal(levelTooLow(level))
}
