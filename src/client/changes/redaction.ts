/** The request for a redaction, and what its author should know first (docs/operating/redaction.md). */
import {
  documentsIn,
  isLayoutPath,
  isOpen,
  isSystemPath,
  pathOfChange,
  type Hex16,
  type Hex32,
  type Id,
  type Path,
} from '../../core/approval/index.js'
import { canonicalText, type Json, type JsonObject } from '../../core/signing/index.js'
import { failure } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { auditorsGroup } from '../../base/redacted.js'
import { shortId } from '../../base/short-id.js'
import { counted, firstFew } from '../../base/wording.js'
import type { ChangeSummary, ChangeView, EntryView } from '../../domain/queries/index.js'
import {
  isSameWritten,
  valueIn,
  writtenAt,
  type WrittenContent,
} from '../../domain/differences/index.js'
import { openRevision } from '../../domain/changes/index.js'
import { entriesAt, type ClusterReads } from '../api/internal.js'
import type { ChangeRequest } from './change-request.js'
import { readRedactions } from './restrictions.js'

/** A sentence without its capital. */
export const remainsText =
  "the content stays on the nodes' disks, in backups and in the data folders of edges, and people may have copies. If it has a secret, replace that secret wherever it works. To clear an edge afterwards, stop it and delete its data folder."

const documentsPrefix = '/sys/readers/redacted-'

export const isPathOfRedaction = (path: Path): boolean => path.startsWith(documentsPrefix)

export function requestOfRedaction(changeId: Hex16): ChangeRequest {
  const value = { paths: [pathOfChange(changeId)], people: [], groups: [auditorsGroup] }
  return {
    ops: [{ action: 'put', path: documentsPrefix + changeId, value }],
    title: `Redact change ${shortId(changeId)}`,
    asserts: [],
    dependsOn: [],
  }
}

/** The nodes refuse the same, but only once it is signed. Throws TRANSITION_NOT_ALLOWED. */
export function checkRedactable(change: ChangeView): void {
  const { changeId, paths } = change
  const id = shortId(changeId)
  const refuse = (why: string, next: string): Error =>
    failure('TRANSITION_NOT_ALLOWED', `Change ${id} ${why}.`, next, { changeId })
  if (paths.some(isSystemPath))
    throw refuse('writes under /sys/, which is never redacted', 'Nothing was signed.')
  if (isOpen(change))
    throw refuse(
      'is still open',
      `Reject it first, or let its author run: countersign withdraw ${id}`,
    )
}

/** Returns the paths of those entries that have a plain value of this change. Each of them may be the secret. */
export function findKept(
  change: ChangeView,
  clusterId: Hex32,
  entries: readonly Pick<EntryView, 'path' | 'content'>[],
): readonly Path[] {
  const own = groupedBy(writesOf(change, clusterId), ([path]) => path)
  return entries.flatMap(({ path, content }) =>
    content.kind !== 'sealed' && own.get(path)?.some(([, one]) => isSameWritten(one, content))
      ? path
      : [],
  )
}

interface Copy {
  readonly changeId: Hex16
  /** Where it holds the same values. */
  readonly paths: readonly Path[]
  /** Its title or reason repeats the title, or a line of the reason, as that of a promotion does. */
  readonly isQuoting: boolean
}

const pathsShownMax = 10

/** Continues a sentence that begins with the change. The text is not escaped. */
export function copyText({ paths, isQuoting }: Copy): string {
  return [
    ...(paths.length > 0 ? [`holds the same value at ${firstFew(paths, pathsShownMax)}`] : []),
    ...(isQuoting ? ['repeats the title or the reason'] : []),
  ].join(', and ')
}

export interface RedactedCopies {
  readonly found: readonly Copy[]
  /** Set if the search is incomplete. A sentence without its capital. */
  readonly gap: string | undefined
}

/** A redaction is urgent, and a long history must not hold it up. */
const searchMs = 60_000

/** A node limits the concurrent requests of one caller. */
const changesAtOnce = 4

/** A shorter text at another path is more likely a common word than a copy. */
const copiedLengthMin = 8

/**
 * Returns the other changes that hold a value or a text of this one, in any state and revision. Only the change itself shows the
 * paths of its earlier revisions, so all are read, and those of the same paths first.
 */
export async function findCopies(
  client: ClusterReads,
  change: ChangeView,
  clusterId: Hex32,
): Promise<RedactedCopies> {
  const marks = new Set(writesOf(change, clusterId).flatMap(marksOf))
  const texts = textsOf(change, clusterId).flatMap(quotableOf)
  const redacted = new Set((await readRedactions(client)).flatMap(({ changeIds }) => changeIds))
  const { value: listed } = await client.listChanges()
  const paths = new Set(change.paths)
  const isNear = (other: Listed): number => Number(other.paths.some((one) => paths.has(one)))
  const others = listed
    .filter(({ changeId }) => changeId !== change.changeId && !redacted.has(changeId))
    .filter((other) => !other.paths.every(isSystemPath))
    .sort((a, b) => isNear(b) - isNear(a))
  const signal = AbortSignal.timeout(searchMs)
  const search = async ({ changeId }: Listed): Promise<RedactedCopies['found']> => {
    signal.throwIfAborted()
    const { value: other } = await client.getChange(changeId, { signal })
    const same = writesOf(other, clusterId).filter((write) =>
      marksOf(write).some((mark) => marks.has(mark)),
    )
    const isQuoting = textsOf(other, clusterId)
      .map(withoutPaths)
      .some((own) => texts.some((text) => own.includes(text)))
    if (same.length === 0 && !isQuoting) return []
    return [{ changeId, paths: [...new Set(same.map(([path]) => path))], isQuoting }]
  }
  const results = await mapInGroups(others, (one) => search(one).catch(() => null), changesAtOnce)
  const unread = results.filter((one) => one === null).length
  const gap = `${counted(unread, 'change')} could not be searched, and may hold the same values.`
  return { found: results.flatMap((one) => one ?? []), gap: unread === 0 ? undefined : gap }
}

type Listed = Pick<ChangeSummary, 'changeId' | 'paths'>

function textsOf(change: ChangeView, clusterId: Hex32): readonly string[] {
  return change.revisions.flatMap(({ revision }) => {
    const { body, rationale = '' } = openRevision(change, { clusterId, revision })
    return [body.title, rationale]
  })
}

/** A promotion moves the paths in a title to its own environment. */
const withoutPaths = (text: string): string => text.replace(/(?<![\w/.~:-])\/\S+/g, '/')

/** A title that quotes another one may have lost its end. */
const quotedLengthMax = 100

function quotableOf(text: string): readonly string[] {
  return withoutPaths(text)
    .split('\n')
    .map((line) => line.trim().slice(0, quotedLengthMax))
    .filter(({ length }) => length >= copiedLengthMin)
}

type Write = readonly [Path, WrittenContent]

function writesOf(change: ChangeView, clusterId: Hex32): readonly Write[] {
  return change.revisions.flatMap(({ revision }) => {
    const { body, values } = openRevision(change, { clusterId, revision })
    return [...writtenAt(body.ops, values), ...writtenAt(body.rollback?.ops ?? [], values)]
  })
}

/** Two writes share a mark if they put the same value at the same path, or have the same long text anywhere. */
function marksOf([path, content]: Write): readonly string[] {
  if (content.kind === 'sealed') return [`sealed ${content.ciphertext}`]
  const value = isLayoutPath(path) ? undefined : valueIn(content)
  if (value === undefined || value === null || typeof value === 'boolean') return []
  const texts = textsIn(value).filter(({ length }) => length >= copiedLengthMin)
  return [`${path} ${canonicalText(value)}`, ...texts.map((text) => `text ${text}`)]
}

function textsIn(value: Json): readonly string[] {
  if (typeof value !== 'object' || value === null) return [String(value)]
  return Object.values<Json>(value as JsonObject).flatMap(textsIn)
}

export interface StoppedBackups {
  /** A sentence without its capital. */
  readonly text: string
  readonly group: Id
  readonly hasGroup: boolean
  readonly people: readonly Id[]
}

/** A backup copies the whole audit log, which only auditors can do after a redaction. Undefined if none would stop. */
export async function findStoppedBackups(
  client: ClusterReads,
  backups: readonly { readonly person: Id; readonly maxAgeMs: number }[],
): Promise<StoppedBackups | undefined> {
  const entries = await entriesAt(client, [`/sys/groups/${auditorsGroup}`])
  const [group] = documentsIn('group', [...entries.values()])
  const people = backups
    .filter(({ person, maxAgeMs }) => maxAgeMs > 0 && group?.members.includes(person) !== true)
    .map(({ person }) => person)
  if (group !== undefined && people.length === 0) return undefined
  const who =
    people.length === 0 ? 'all backups and monitors' : `the backups of ${people.join(', ')}`
  const text =
    group === undefined
      ? `the group ${auditorsGroup} does not exist, so nobody could then read this change, fetch the audit log or export evidence, and ${who} would stop.`
      : `only the group ${auditorsGroup} can then read the audit log, so ${who} would stop.`
  return { text, group: auditorsGroup, hasGroup: group !== undefined, people }
}
