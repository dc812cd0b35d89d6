/** How the state links one change to another: by what they have written, and by what they have signed. */
import {
  changesRedactedBy,
  documentPutBy,
  type Hex16,
  type Path,
  type Revision,
} from '../../../core/approval/index.js'
import { atPath } from '../../../core/approval/forms/path-list.js'
import { usualPromotionOf } from '../../../core/approval/usual-promotion.js'
import { promotedIn, replacementIn } from '../../../base/stored-marks.js'
import { textOf } from '../../../base/unknown-json.js'
import { decodeDetached } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import type { EntryContent } from '../../../core/state-machine/events.js'
import { findFollowed } from '../../../core/state-machine/promotion/links.js'
import { contentAfter, contentAt, isSame } from '../../../core/state-machine/state/config-tree.js'
import { writeRowId, type ChangeRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { sourceViews } from '../changes/sources.js'

/** Each write is a read from the disk. */
const writesReadMax = 8

export const rowsOf = ({ changes }: State, ids: Iterable<Hex16>): readonly ChangeRow[] =>
  [...new Set(ids)].flatMap((id) => changes.get(id) ?? [])

/** Yields the latest changes whose activation has written the path after this index, newest first. */
export function* writersAfter(
  state: State,
  path: Path,
  index: Revision,
): Generator<{ readonly writer: ChangeRow; readonly revision: Revision }> {
  let read = 0
  for (const revision of state.writeIndex.revisionsBefore(path)) {
    if (revision <= index || ++read > writesReadMax) return
    const writer = state.changes.get(state.writes.get(writeRowId(path, revision))?.changeId ?? '')
    // A rollback is written under the id of the change that it undoes.
    if (writer !== undefined && state.activationOf(writer)?.index === revision)
      yield { writer, revision }
  }
}

/** Returns the change, activated after this index, whose value the path has now. */
export function findHolder(state: State, path: Path, after: Revision = 0): ChangeRow | undefined {
  const now = state.entries.get(path)?.content
  for (const { writer, revision } of writersAfter(state, path, after)) {
    const isUndone = writer.closed !== undefined && revision !== state.writeIndex.lastRevision(path)
    if (!isUndone && isSame(contentAt(state, path, revision), now)) return writer
  }
  return undefined
}

export function wouldWrite(
  { reader }: ReadContext,
  change: ChangeRow,
  path: Path,
  content: EntryContent | undefined,
): boolean {
  const op = atPath(reader.body(change).ops, path)
  return op !== undefined && isSame(contentAfter(op, reader.parts(change)), content)
}

/** Returns the changes that this one promotes. Equal values alone make no promotion. */
export function sourcesOf(context: ReadContext, change: ChangeRow): readonly Hex16[] {
  const body = context.reader.body(change)
  const reason = body.rationaleDigest && context.reader.parts(change).get(body.rationaleDigest)
  const linked = [...findFollowed(context.state, body), ...sourceViews(context, change)]
  return [...linked.map(({ changeId }) => changeId), ...promotedIn(textOf(reason))]
}

/** Returns the paths to which people may promote this one. */
export function targetsOf({ governance }: State, path: Path): readonly Path[] {
  const rules = [...governance.policies()].flatMap(({ document }) => document.rules)
  return [...rules, usualPromotionOf(rules)].flatMap((rule) => {
    const { from, to } = rule?.promote ?? {}
    return from !== undefined && path.startsWith(from) ? `${to}${path.slice(from.length)}` : []
  })
}

/** Returns the changes that have redacted this one, or wait to. */
export function redactionsOf(context: ReadContext, { changeId }: ChangeRow): readonly ChangeRow[] {
  const { state, reader } = context
  const done = [...state.governance.readers]
    .filter(([, document]) => changesRedactedBy(document).includes(changeId))
    .flatMap(([name]) => state.entries.get(`/sys/readers/${name}`)?.changeId ?? [])
  if (done.length > 0) return rowsOf(state, done)
  return rowsOf(state, state.changeIndex.open).filter(
    (open) =>
      open.kind === 'policy' &&
      reader.body(open).ops.some((op) => {
        const document = documentPutBy('readers', op)
        return document !== undefined && changesRedactedBy(document).includes(changeId)
      }),
  )
}

/** Returns the newer change for which a job has withdrawn this one. */
export function findWithdrawnFor(state: State, change: ChangeRow): ChangeRow | undefined {
  if (change.state !== 'WITHDRAWN') return undefined
  const withdrawal = state.decisionIndex
    .of(change.changeId)
    .findLast(({ word }) => word === 'withdraw')
  const [part] = withdrawal?.detached ?? []
  const comment = part && decodeDetached(part)
  const id = comment?.kind === 'ok' ? replacementIn(textOf(comment.value)) : undefined
  return state.changes.get(id ?? '')
}
