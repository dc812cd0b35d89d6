/** Finds the open changes that earlier imports proposed, so that those which no longer match the files can be withdrawn. */
import path from 'node:path'
import { existsSync } from 'node:fs'
import { isOpen, openStates } from '../../approval/index.js'
import { openRevision, type CountersignClient, type OpenedRevision } from '../index.js'
import type { ChangeView } from '../../queries/index.js'
import { contentLine } from '../review/index.js'
import { isMadeBy, writesIn, writtenBy, type ImportOrigin } from './change-ids.js'

export interface EarlierChange {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  /** The value that the change writes to each path, as one line of text. */
  readonly written: ReadonlyMap<string, string>
  /** True if this import proposed the change, and not a person or an import with another source or prefix. */
  readonly isOwn: boolean
}

/** Names the source relative to its Git repository, because pipelines check out into a different folder each time. */
export function sourceOf(typed: string, resolved: string): string {
  for (let folder = resolved; folder !== path.dirname(folder); folder = path.dirname(folder)) {
    if (existsSync(path.join(folder, '.git')))
      return path.relative(folder, resolved).replaceAll('\\', '/')
  }
  return path.join(typed, '.').replace(/[/\\]$/, '')
}

/** Lists this person's open changes that write under the prefix, newest first. */
export async function earlierChanges(
  client: CountersignClient,
  { clusterId, person, ...origin }: ImportOrigin & Record<'clusterId' | 'person', string>,
): Promise<readonly EarlierChange[]> {
  const query = { author: person, states: openStates, prefix: origin.below } as const
  const { value } = await client.listChanges(query)
  const found: EarlierChange[] = []
  for (const { changeId } of value) {
    const change = (await client.getChange(changeId, { asker: person })).value
    if (isOpen(change)) found.push(openEarlier(change, clusterId, origin))
  }
  return found
}

export function openEarlier(
  change: ChangeView,
  clusterId: string,
  origin: ImportOrigin,
): EarlierChange {
  const opened = openRevision(change, { clusterId })
  const diff = writesIn(opened)
  const written = new Map(diff.map((item) => [item.path, writtenBy(item)]))
  return { change, opened, written, isOwn: isMadeBy(origin, change, diff) }
}

export const pullRequestTool = 'countersign import --pull-request'

/** The values of such a change may never be merged, so no other import counts on them. */
export function isOfPullRequest({ opened }: EarlierChange): boolean {
  return opened.body.provenance?.tool === pullRequestTool
}

/**
 * Returns true if the import's own change no longer matches the files. `wanted` has the value of each path according to
 * the files. `isUnread` is true for a path that a skipped file might set.
 */
export function isOutdated(
  { isOwn, written }: EarlierChange,
  wanted: ReadonlyMap<string, string>,
  isUnread: (path: string) => boolean,
): boolean {
  if (!isOwn) return false
  return [...written].some(([at, line]) => {
    const now = wanted.get(at)
    if (now !== undefined) return !isSameOrSealed(line, now)
    // The setting was removed from the files.
    return line !== deleted && !isUnread(at)
  })
}

/** An import withdraws only changes without approvals. After the first approval, a person has to do it. */
export function isUntouched({ state, approvals }: ChangeView): boolean {
  return state === 'OPEN' && approvals === 0
}

/** A sealed value cannot be compared and must not be replaced by plain text, so it counts as equal. */
export function isSameOrSealed(line: string, wanted: string): boolean {
  return line === wanted || (isSealed(line) && wanted !== deleted)
}

export const isSealed = (line: string): boolean => line.startsWith('(sealed for ')

const deleted = contentLine({ kind: 'deleted' })
