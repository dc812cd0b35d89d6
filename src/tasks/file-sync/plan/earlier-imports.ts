/** Finds the open changes that earlier imports proposed, so that those which no longer match the files can be withdrawn. */
import path from 'node:path'
import { existsSync } from 'node:fs'
import { isOpen, openStates } from '../../../core/approval/index.js'
import {
  openRevision,
  type CountersignClient,
  type OpenedRevision,
} from '../../../client/api/index.js'
import type { ChangeView, DiffView, EntryView } from '../../../domain/queries/index.js'
import { contentLine, exactLine } from '../../../domain/differences/index.js'
import { isMadeBy, writesIn, exactlyWrittenBy, type ImportOrigin } from './change-ids.js'

export interface EarlierChange {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  /** The value that the change writes to each path, as one line of text. */
  readonly written: ReadonlyMap<string, string>
  /** The paths at which it writes a sealed value. */
  readonly sealed: ReadonlySet<string>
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
  const written = new Map(diff.map((item) => [item.path, exactlyWrittenBy(item)]))
  const sealed = new Set(diff.flatMap(({ path, after }) => (after?.kind === 'sealed' ? path : [])))
  return { change, opened, written, sealed, isOwn: isMadeBy(origin, change, diff) }
}

export const pullRequestTool = 'countersign import --pull-request'

/** The values of such a change may never be merged, so no other import counts on them. */
export function isOfPullRequest({ opened }: EarlierChange): boolean {
  return opened.body.provenance?.tool === pullRequestTool
}

export interface EarlierPlan {
  /** The differences that still have to be proposed. */
  readonly differences: readonly DiffView[]
  /** The open changes that hold the others, oldest first. */
  readonly waitingIn: readonly { readonly changeId: string; readonly writes: readonly DiffView[] }[]
  readonly waiting: number
  /** Older changes of this import that no longer match the files. */
  readonly overtaken: readonly EarlierChange[]
  /** The same person's other open changes that write different or outdated values to the same paths. */
  readonly rivals: readonly EarlierChange[]
}

/** `unchanged` are the active values that the import leaves. `isUnread` is true for a path that a skipped file might set. */
export function sortOutEarlier(
  open: readonly EarlierChange[],
  wanted: readonly DiffView[],
  unchanged: readonly EntryView[],
  isUnread: (path: string) => boolean,
): EarlierPlan {
  const lines = new Map([
    ...unchanged.map(({ path, content }) => [path, exactLine(content)] as const),
    ...wanted.map((item) => [item.path, exactlyWrittenBy(item)] as const),
  ])
  const differs = ({ written, isOwn }: EarlierChange): boolean =>
    [...written].some(([at, line]) =>
      // A path without a line was removed from the files.
      lines.has(at) ? lines.get(at) !== line : isOwn && line !== deleted && !isUnread(at),
    )
  const earlier = open.filter((each) => !isOfPullRequest(each))
  const overtaken = earlier.filter(
    (each) => each.isOwn && isUntouched(each.change) && differs(each),
  )
  const remaining = earlier.filter((each) => !overtaken.includes(each))
  const waitingIn = remaining
    .map(({ change: { changeId }, written }) => ({
      changeId,
      writes: wanted.filter(({ path }) => written.get(path) === lines.get(path)),
    }))
    .filter(({ writes }) => writes.length > 0)
    .reverse()
  const waiting = new Set(waitingIn.flatMap(({ writes }) => writes))
  return {
    differences: wanted.filter((item) => !waiting.has(item)),
    waitingIn,
    waiting: waiting.size,
    overtaken,
    rivals: remaining.filter(differs),
  }
}

/** An import withdraws only changes without approvals. After the first approval, a person has to do it. */
export function isUntouched({ state, approvals }: ChangeView): boolean {
  return state === 'OPEN' && approvals === 0
}

const deleted = contentLine({ kind: 'deleted' })
