/** Finds the edits under a service's old name that its new name has not got. A rename copies only what it saw. */
import { isLayoutPath, partOf } from '../../core/approval/index.js'
import { badInput, ignoring } from '../../base/failures.js'
import type { ClusterAccess } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { isSameWritten } from '../../domain/differences/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import { findUnextended, switchesIn } from './guards.js'
import type { Holdings } from './holdings.js'
import { findMoves, type SettingMove } from './moves.js'

interface Remark {
  readonly text: string
  /** True if retiring the old name would lose a guard, the position of a switch or the newer of two values. */
  readonly isLoss: boolean
}

export interface LeftByService {
  /** A sentence for each difference, and advice. */
  readonly remarks: readonly string[]
  readonly losses: readonly string[]
}

export async function findLeftBehind(
  access: ClusterAccess,
  holdings: Holdings,
): Promise<LeftByService> {
  const client = await access.client()
  const moves = (await findMoves(access)).filter(
    ({ id, from }) =>
      holdings.folders.includes(from) && holdings.records.some(({ name }) => name === id),
  )
  const found = (await Promise.all(moves.map((move) => compare(client, holdings, move)))).flat()
  return {
    remarks: found.map(({ text }) => text),
    losses: found.flatMap(({ text, isLoss }) => (isLoss ? text : [])),
  }
}

export function refuseLeftBehind({ losses }: LeftByService): void {
  if (losses.length === 0) return
  throw badInput(
    `The old name cannot be retired yet. ${losses.join(' ')}`,
    'Give the new name the same with `countersign propose`, or undo it under the old name. To extend a guard, you can also run the rename again.',
  )
}

function settingsIn(folder: string, entries: readonly EntryView[]): ReadonlyMap<string, EntryView> {
  const settings = entries.filter(({ path }) => path.startsWith(folder) && !isLayoutPath(path))
  return new Map(settings.map((entry) => [entry.path.slice(folder.length), entry]))
}

async function compare(
  client: CountersignClient,
  holdings: Holdings,
  move: SettingMove,
): Promise<readonly Remark[]> {
  const { from, to, since, isOldActive } = move
  const listed = await client.list(to, { reader: 'tree' }).catch(ignoring('NOT_A_READER'))
  if (!listed)
    return [
      { text: `You may not read ${to}, which may lack later edits of ${from}.`, isLoss: false },
    ]
  const originals = settingsIn(from, holdings.entries)
  const copies = settingsIn(to, listed.value)
  if (copies.size === 0)
    return originals.size === 0
      ? []
      : [{ text: `${from} is not copied to ${to} yet.`, isLoss: false }]
  const switches = switchesIn(holdings.documents)
  const found = findUnextended(holdings, move).map((text) => ({ text, isLoss: true }))
  for (const [name, original] of originals) {
    const { path, modRevision } = original
    const copy = copies.get(name)
    if (copy === undefined)
      found.push({
        text: `${path} is missing in ${to}.`,
        isLoss: modRevision > since && switches.includes(path),
      })
    else if (modRevision > since && (await isOutdated(client, copy, original)))
      found.push({
        text: `${path} has changed since the rename, and ${copy.path} has not followed.`,
        isLoss: true,
      })
  }
  for (const [name, { path, changeId }] of copies) {
    if (isOldActive && !originals.has(name) && partOf(changeId) !== undefined)
      found.push({
        text: `${from}${name} was deleted since the rename, but ${path} is still set.`,
        isLoss: false,
      })
  }
  const advice = 'If the new name needs these edits, make them there with `countersign propose`.'
  return found.length === 0 ? [] : [...found, { text: advice, isLoss: false }]
}

/** A value that was proposed after its original was written is the newer one. That also serves for secrets, which cannot be compared. */
async function isOutdated(
  client: CountersignClient,
  copy: EntryView,
  original: EntryView,
): Promise<boolean> {
  if (isSameWritten(copy.content, original.content)) return false
  const [change] = (await client.listChanges({ idPrefix: copy.changeId, limit: 1 })).value
  return (change?.openedIndex ?? 0) < original.modRevision
}
