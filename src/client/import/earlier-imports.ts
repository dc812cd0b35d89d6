/**
 * What earlier imports have proposed and nobody has decided yet. An import knows its own changes again by their ids,
 * which are made of their content: so it closes those that the files have overtaken, and of two runs at the same time
 * only one proposes, since an id counts once.
 */
import path from 'node:path'
import { existsSync } from 'node:fs'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import {
  composeAction,
  diffOps,
  openRevision,
  signAsync,
  type CountersignClient,
  type OpenedRevision,
} from '../index.js'
import { canonicalText, sha256Hex } from '../../signing/index.js'
import type { ChangeView, DiffView } from '../../state-machine/index.js'
import { contentLine } from '../../cli/present/content.js'
import { isOpenState } from '../../cli/present/state.js'
import { isDrillFolder, refuseProductionChange } from '../../cli/drill.js'
import type { Session } from '../../cli/session.js'

/** What an import is known by: the same call again is the same import. */
export interface ImportOrigin {
  readonly below: string
  /** The file or folder: see `sourceOf`. */
  readonly source: string
}

export interface EarlierChange {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  /** What it writes, by path, each in one line. */
  readonly written: ReadonlyMap<string, string>
  /** Not proposed by hand, nor by the import of another file or below another prefix. */
  readonly isOwn: boolean
}

export function writtenBy({ after }: Pick<DiffView, 'after'>): string {
  return contentLine(after ?? { kind: 'deleted' })
}

/** Pipelines check a repository out at another place each time: within one, its own folder does not count. */
export function sourceOf(typed: string, resolved: string): string {
  for (let folder = resolved; folder !== path.dirname(folder); folder = path.dirname(folder)) {
    if (existsSync(path.join(folder, '.git')))
      return path.relative(folder, resolved).replaceAll('\\', '/')
  }
  return path.join(typed, '.').replace(/[/\\]$/, '')
}

/** Open changes of this person that write below the prefix; newest first. */
export async function earlierChanges(
  client: CountersignClient,
  { clusterId, person, ...origin }: ImportOrigin & Record<'clusterId' | 'person', string>,
): Promise<readonly EarlierChange[]> {
  const query = { author: person, states: ['OPEN', 'APPROVED'], prefix: origin.below } as const
  const { value } = await client.listChanges(query)
  const found: EarlierChange[] = []
  for (const { changeId } of value) {
    const change = (await client.getChange(changeId, { asker: person })).value
    if (!isOpenState(change.state)) continue
    const opened = openRevision(change, { clusterId })
    const { body, values } = opened
    const base = new Map(body.base.map((each) => [each.path, each.modRevision]))
    const diff = diffOps({ ops: body.ops, values }, { entries: new Map() }).map((item) => ({
      ...item,
      modRevision: base.get(item.path) ?? 0,
    }))
    const written = new Map(diff.map((item) => [item.path, writtenBy(item)]))
    found.push({ change, opened, written, isOwn: isMadeBy(origin, changeId, diff) })
  }
  return found
}

/** The files say something else by now. `wanted`: what each path is to be by them; `isUnread`: files that were left out may say it. */
export function isOvertaken(
  { isOwn, written }: EarlierChange,
  wanted: ReadonlyMap<string, string>,
  isUnread: (path: string) => boolean,
): boolean {
  if (!isOwn) return false
  return [...written].some(([at, line]) => {
    const now = wanted.get(at)
    if (now !== undefined) return !isSameOrSealed(line, now)
    // The line has gone.
    return line !== deleted && !isUnread(at)
  })
}

/** Once people have begun to approve a change, only people withdraw it. */
export function isUntouched({ state, approvals }: ChangeView): boolean {
  return state === 'OPEN' && approvals === 0
}

/** Nobody can compare what is sealed already; plain text is not to replace it. */
export function isSameOrSealed(line: string, wanted: string): boolean {
  return line === wanted || (isSealed(line) && wanted !== deleted)
}

export const isSealed = (line: string): boolean => line.startsWith('(sealed for ')

const deleted = contentLine({ kind: 'deleted' })

export async function withdrawOvertaken(
  session: Session,
  client: CountersignClient,
  { change, opened }: EarlierChange,
): Promise<void> {
  const { value: now } = await client.getChange(change.changeId)
  if (isOpenState(now.state) && !isUntouched(now)) {
    throw new CountersignError(
      'WRONG_REVISION',
      `Change ${shortId(change.changeId)} has approvals now.`,
    )
  }
  if (isDrillFolder(await session.cluster())) refuseProductionChange(opened.body)
  const { signer } = await session.signer()
  const message = composeAction({
    ...(await session.author()),
    notAfter: await client.notAfter(),
    action: 'withdraw',
    change,
    contentDigest: opened.contentDigest,
    comment: 'The imported files have changed since.',
  })
  await client.withdraw(await signAsync(message, signer))
}

/* An id of 32 hex digits: half of it says what is written, half of it which import wrote it. */

/** So often the same content can be withdrawn or rejected, and imported again on the same base. */
const timesMax = 200

/** Throws WRONG_REVISION when another run of the same person has just proposed the same. */
export async function nextIdOf(
  client: CountersignClient,
  diff: readonly DiffView[],
  { person, ...origin }: ImportOrigin & Record<'person', string>,
): Promise<string | undefined> {
  const content = digestOf(diff)
  for (let time = 0; time < timesMax; time += 1) {
    const changeId = idOf(content, origin, time)
    const found = await client.getChange(changeId).then(
      ({ value }) => value,
      (error: unknown) => {
        if (CountersignError.from(error).code === 'UNKNOWN_CHANGE') return null
        throw error
      },
    )
    if (found === null) return changeId
    // Other people import the same file, and a revised change says something else.
    if (isOpenState(found.state) && found.author === person && found.revision === 1) {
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
  return sha256Hex(new TextEncoder().encode(canonicalText(value)))
}
