/** Finds the edits under a service's old name that its new name has not got. A rename copies only what it saw. */
import {
  differInOneName,
  isLayoutPath,
  partOf,
  pathOf,
  serviceScopeOf,
} from '../../../approval/index.js'
import { ignoring } from '../../../base/failures.js'
import type { CountersignClient } from '../../../client/index.js'
import { isSameWritten } from '../../../client/review/index.js'
import type { ChangeSummary, EntryView } from '../../../queries/index.js'
import { guardedBy } from './guards.js'
import { overlapsFolder, type Holdings } from './holdings.js'

interface Move {
  readonly from: string
  readonly to: string
  /** The log index at which the rename was proposed. */
  readonly since: number
  /** False once the old folder may have been cleared. */
  readonly isOldActive: boolean
}

/** Returns a sentence for each such setting, and then the advice. Returns nothing for a service that was not renamed. */
export async function findLeftBehind(
  client: CountersignClient,
  holdings: Holdings,
): Promise<readonly string[]> {
  const moves = await findMoves(client, holdings)
  const found = (await Promise.all(moves.map((move) => compare(client, holdings, move)))).flat()
  const advice = 'If the new name needs these edits, make them there with `countersign propose`.'
  return found.length === 0 ? [] : [...found, advice]
}

async function findChange(
  client: CountersignClient,
  idPrefix: string | undefined,
): Promise<ChangeSummary | undefined> {
  return idPrefix ? (await client.listChanges({ idPrefix, limit: 1 })).value[0] : undefined
}

const people = '/sys/people/'

/** A part that removes the old name, even a withdrawn one, leads to the first part, which has added the new name. */
async function findMoves(
  client: CountersignClient,
  { records, folders, governed }: Holdings,
): Promise<readonly Move[]> {
  const moves: Move[] = []
  for (const { name, prefixes, status } of records) {
    for (const { changeId } of (await client.listChanges({ prefix: people + name })).value) {
      const first = await findChange(client, partOf(changeId)?.all[0])
      if (first?.state !== 'ACTIVE' || first.paths.includes(people + name)) continue
      const added = first.paths
        .filter((path) => path.startsWith(people))
        .flatMap((path) => serviceScopeOf(governed.person(path.slice(people.length))) ?? [])
        .filter((prefix) => records.every((one) => !one.prefixes.includes(prefix)))
      for (const from of folders.filter((folder) => prefixes.includes(folder))) {
        const to = added.find((prefix) => differInOneName(from, prefix))
        if (to !== undefined)
          moves.push({ from, to, since: first.openedIndex, isOldActive: status === 'active' })
      }
    }
  }
  return moves
}

function settingsIn(folder: string, entries: readonly EntryView[]): ReadonlyMap<string, EntryView> {
  const settings = entries.filter(({ path }) => path.startsWith(folder) && !isLayoutPath(path))
  return new Map(settings.map((entry) => [entry.path.slice(folder.length), entry]))
}

async function compare(
  client: CountersignClient,
  { entries, documents, sources }: Holdings,
  { from, to, since, isOldActive }: Move,
): Promise<readonly string[]> {
  const listed = await client.list(to, { reader: 'tree' }).catch(ignoring('NOT_A_READER'))
  if (!listed) return [`You may not read ${to}, which may lack later edits of ${from}.`]
  const [originals, copies] = [settingsIn(from, entries), settingsIn(to, listed.value)]
  const reaches = (globs: readonly string[], folder: string): boolean =>
    globs.some((glob) => overlapsFolder(glob, folder))
  const found = documents
    .filter((one) => guardedBy(one).some((globs) => reaches(globs, from) && !reaches(globs, to)))
    .map(pathOf)
    .filter((at) => sources.some(({ path, modRevision }) => path === at && modRevision > since))
    .map((at) => `${at} guards ${from}, but not ${to}.`)
  for (const [name, original] of originals) {
    const copy = copies.get(name)
    if (copy === undefined) found.push(`${original.path} is missing in ${to}.`)
    else if (original.modRevision > since && (await isOutdated(client, copy, original)))
      found.push(
        `${original.path} has changed since the rename, and ${copy.path} has not followed.`,
      )
  }
  for (const [name, { path, changeId }] of copies) {
    if (isOldActive && !originals.has(name) && partOf(changeId) !== undefined)
      found.push(`${from}${name} was deleted since the rename, but ${path} is still set.`)
  }
  return found
}

/** Secrets cannot be compared, so a sealed copy counts if it was proposed after its original was written. */
async function isOutdated(
  client: CountersignClient,
  copy: EntryView,
  original: EntryView,
): Promise<boolean> {
  if (copy.content.kind !== 'sealed') return !isSameWritten(copy.content, original.content)
  return ((await findChange(client, copy.changeId))?.openedIndex ?? 0) < original.modRevision
}
