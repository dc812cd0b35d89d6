/**
 * Finds the open changes that earlier imports proposed. An import derives a change's id from its content and source. So
 * it recognises its own changes and can withdraw those that no longer match the files. Of two concurrent runs only one
 * proposes, because an id can be used only once.
 */
import path from 'node:path'
import { existsSync } from 'node:fs'
import { isOpen, openStates } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { ignoring } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { diffOps, openRevision, type CountersignClient, type OpenedRevision } from '../index.js'
import { canonicalText, sha256OfText } from '../../signing/index.js'
import type { ChangeView, DiffView } from '../../queries/index.js'
import { contentLine } from '../review/index.js'

/** Identifies an import: the same prefix and source mean the same import. */
export interface ImportOrigin {
  readonly below: string
  readonly source: string
}

export interface EarlierChange {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  /** The value that the change writes to each path, as one line of text. */
  readonly written: ReadonlyMap<string, string>
  /** True if this import proposed the change, and not a person or an import with another source or prefix. */
  readonly isOwn: boolean
}

export function writtenBy({ after }: Pick<DiffView, 'after'>): string {
  return contentLine(after ?? { kind: 'deleted' })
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
  const { body, values } = opened
  const base = new Map(body.base.map((each) => [each.path, each.modRevision]))
  const diff = diffOps({ ops: body.ops, values }, { entries: new Map() }).map((item) => ({
    ...item,
    modRevision: base.get(item.path) ?? 0,
  }))
  const written = new Map(diff.map((item) => [item.path, writtenBy(item)]))
  return { change, opened, written, isOwn: isMadeBy(origin, change.changeId, diff) }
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

/** How often the same content can be withdrawn or rejected and then imported again on the same base. */
const timesMax = 200

/**
 * Returns the next unused change id. Of its 32 hex digits, half identify the content and half the import. Throws
 * WRONG_REVISION if another run by the same person has just proposed the same content.
 */
export async function nextIdOf(
  client: CountersignClient,
  diff: readonly DiffView[],
  { person, ...origin }: ImportOrigin & Record<'person', string>,
): Promise<string | undefined> {
  const content = digestOf(diff)
  for (let time = 0; time < timesMax; time += 1) {
    const changeId = idOf(content, origin, time)
    const found = (await client.getChange(changeId).catch(ignoring('UNKNOWN_CHANGE')))?.value
    if (found === undefined) return changeId
    // Another person may import the same file, and a revised change has different content. Neither is a duplicate.
    if (isOpen(found) && found.author === person && found.revision === 1) {
      throw new CountersignError(
        'WRONG_REVISION',
        `Change ${shortId(changeId)} already has the same content.`,
      )
    }
  }
  return undefined
}

function isMadeBy(origin: ImportOrigin, changeId: string, diff: readonly DiffView[]): boolean {
  const content = digestOf(diff)
  for (let time = 0; time < timesMax; time += 1) {
    if (idOf(content, origin, time) === changeId) return true
  }
  return false
}

function digestOf(diff: readonly DiffView[]): string {
  const lines = diff.map((item) => [item.path, item.modRevision, writtenBy(item)])
  return digest(lines.sort(([a = ''], [b = '']) => (a < b ? -1 : 1)))
}

function idOf(content: string, { below, source }: ImportOrigin, time: number): string {
  const what = digest(['import', below, content, time]).slice(0, 16)
  return what + digest([what, source]).slice(0, 16)
}

function digest(value: Parameters<typeof canonicalText>[0]): string {
  return sha256OfText(canonicalText(value))
}
