/** The request for a redaction, and what its author should know first (docs/operating/redaction.md). */
import {
  documentsIn,
  isOpen,
  isSystemPath,
  pathOfChange,
  type Hex16,
  type Hex32,
  type Id,
  type Path,
  type Revision,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { failure, ignoreFailure } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import { pushAll } from '../../base/lists.js'
import { auditorsGroup } from '../../base/redacted.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import type { ChangeView, EntryView } from '../../domain/queries/index.js'
import { isSameWritten } from '../../domain/differences/index.js'
import { writesOf, type ChangeCopy } from '../../domain/secrets/index.js'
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
  const writes = change.revisions.flatMap(({ revision }) =>
    writesOf(openRevision(change, { clusterId, revision })),
  )
  const own = groupedBy(writes, ([path]) => path)
  return entries.flatMap(({ path, content }) =>
    content.kind !== 'sealed' && own.get(path)?.some(([, one]) => isSameWritten(one, content))
      ? path
      : [],
  )
}

const pathsShownMax = 10

/** Continues a sentence that begins with the change. The text is not escaped. */
export function copyText({ paths, isQuoting }: ChangeCopy): string {
  return [
    ...(paths.length > 0 ? [`holds the same value at ${firstFew(paths, pathsShownMax)}`] : []),
    ...(isQuoting ? ['repeats the title or the reason'] : []),
  ].join(', and ')
}

export interface RedactedCopies {
  readonly found: readonly ChangeCopy[]
  /** Set if the search is incomplete. A sentence without its capital. */
  readonly gap: string | undefined
}

/** A redaction is urgent, and a long history must not hold it up. */
const searchMs = 60_000

/** Returns the other changes that hold a value or a text of this one, and are not redacted yet. */
export async function searchCopies(client: ClusterReads, changeId: Hex16): Promise<RedactedCopies> {
  const redacted = new Set((await readRedactions(client)).flatMap(({ changeIds }) => changeIds))
  const signal = AbortSignal.timeout(searchMs)
  const found: ChangeCopy[] = []
  for (let before: Revision | undefined; ;) {
    const query = { ...definedFields({ before }), signal, deadlineMs: searchMs }
    const page = await client.findCopies(changeId, query).catch(ignoreFailure)
    if (page === undefined) {
      const which = before === undefined ? 'other changes' : `changes before index ${before}`
      return { found, gap: `the ${which} could not be searched, and may hold the same values.` }
    }
    pushAll(
      found,
      page.value.copies.filter((copy) => !redacted.has(copy.changeId)),
    )
    if (page.value.next === null) return { found, gap: undefined }
    before = page.value.next
  }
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
