/** The request for a redaction, and what its author should know first (docs/operating/redaction.md). */
import {
  documentsIn,
  pathOfChange,
  type Hex16,
  type Id,
  type Path,
} from '../../core/approval/index.js'
import { canonicalText } from '../../core/signing/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { redactedText } from '../../base/redacted.js'
import { shortId } from '../../base/short-id.js'
import type { HistoryView } from '../../domain/queries/index.js'
import { entriesAt, type ClusterReads } from '../api/internal.js'
import type { ChangeRequest } from './change-request.js'

const auditorsGroup = 'auditors'

/** A sentence without its capital. */
export const remainsText =
  "the content stays on the nodes' disks and in backups, and people may have copies. If it has a secret, replace that secret wherever it works."

export function requestOfRedaction(changeId: Hex16): ChangeRequest {
  const value = { paths: [pathOfChange(changeId)], people: [], groups: [auditorsGroup] }
  return {
    ops: [{ action: 'put', path: `/sys/readers/redacted-${changeId}`, value }],
    title: `Redact change ${shortId(changeId)}`,
    asserts: [],
    dependsOn: [],
  }
}

/**
 * Returns the other changes that wrote a value of this one, with those paths. A value stays readable until every change
 * that wrote it again is redacted, and making a cluster private causes such changes unasked.
 */
export async function findCopies(
  client: ClusterReads,
  changeId: Hex16,
  paths: readonly Path[],
): Promise<readonly { readonly changeId: Hex16; readonly paths: readonly Path[] }[]> {
  const histories = await mapInGroups(paths, async (path) => (await client.history(path)).value)
  const copies = histories.flatMap((writes) => copiesIn(writes, changeId))
  return [...groupedBy(copies, (copy) => copy.changeId)].map(([id, own]) => ({
    changeId: id,
    paths: own.map(({ path }) => path),
  }))
}

/** Returns the writes next to the change's own that have its value, unless that is still current. The newest comes first. */
function copiesIn(writes: readonly HistoryView[], changeId: Hex16): readonly HistoryView[] {
  // A rollback has no author.
  const at = writes.findIndex((write) => write.changeId === changeId && write.author !== '')
  const { content } = writes[at] ?? {}
  if (content === undefined || content.kind === 'deleted') return []
  const differs = (write: HistoryView): boolean =>
    canonicalText(write.content) !== canonicalText(content)
  const replacedAt = writes.slice(0, at).findLastIndex(differs)
  if (replacedAt < 0) return []
  const beganAt = writes.findIndex((write, place) => place > at && differs(write))
  return writes
    .slice(replacedAt + 1, beganAt < 0 ? undefined : beganAt)
    .filter(
      (write) => write.changeId !== changeId && write.author !== '' && write.title !== redactedText,
    )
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
  const text = `only the group ${auditorsGroup} can then read the audit log, so ${who} would stop.`
  return { text, group: auditorsGroup, hasGroup: group !== undefined, people }
}
