/** The first writes of a change, each with the value that it replaces. A line about the change is made from them. */
import type { Hex32, Op, Path, Revision } from '../../../core/approval/index.js'
import { releaseTargetAt } from '../../kubernetes/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import type { Activation, EntryContent } from '../../../core/state-machine/events.js'
import { contentAfter, type Parts } from '../../../core/state-machine/state/config-tree.js'
import { writeRowId, type ChangeRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { isLayoutPath } from '../../../core/approval/layout-path.js'
import { findTemporaryBefore } from '../../../core/state-machine/rollback/rests-on.js'
import { atPath } from '../../../core/approval/forms/path-list.js'

export interface FirstWrites {
  readonly writes: readonly FirstWrite[]
  /** The number of all paths that the change writes. */
  readonly count: number
}

export interface FirstWrite {
  readonly path: Path
  /** Absent if the path had no value. */
  readonly before?: EntryContent | Unread
  /** The revision of `before`. */
  readonly replaced?: Revision
  /** Absent for a deletion. */
  readonly after?: EntryContent | Unread
}

/** A value that was left out because of its size, or that is not kept. */
interface Unread {
  readonly kind: 'missing'
  readonly digest: Hex32
}

const writesMax = 3
/** Decoding a larger value would hold up a list. A release is read anyway, because its line names the images. */
const valueBytesMax = 64 * 1024

export function firstWrites({ state, reader }: ReadContext, change: ChangeRow): FirstWrites {
  const count = change.paths.length
  const written = state.activationOf(change)?.written
  // The rows that it wrote are cheaper than its body, which may hold thousands of values.
  if (written !== undefined)
    return { writes: firstOf(written).map((one) => readWrite(state, change, one)), count }
  const { ops, base } = reader.body(change)
  let parts: Parts | undefined
  const writeOf = (op: Op): FirstWrite => {
    const { path } = op
    const replaced = base.find((one) => one.path === path)?.modRevision ?? 0
    if ('detached' in op && isTooLarge(path, op.detached))
      return unread(path, op.detached, replaced)
    const after = contentAfter(op, 'detached' in op ? (parts ??= reader.parts(change)) : new Map())
    return withBefore(state, path, replaced, after)
  }
  return { writes: firstOf(ops).map(writeOf), count }
}

/** A layout says less than the settings that it came with. */
function firstOf<Write extends { readonly path: Path }>(
  writes: readonly Write[],
): readonly Write[] {
  const settings: Write[] = []
  for (const write of writes) {
    if (!isLayoutPath(write.path) && settings.push(write) === writesMax) break
  }
  return settings.length > 0 ? settings : writes.slice(0, writesMax)
}

type Written = Activation['written'][number]

/** An extension repeats the values that it replaces, so it is compared with those from before the first change. */
function replacedBy(state: State, change: ChangeRow, written: Written): Revision {
  const earlier = change.end && findTemporaryBefore(state, written.path, written.modRevision)
  const own = atPath(state.activationOf(earlier)?.written ?? [], written.path)
  return own !== undefined && earlier?.end.over?.extendedBy === change.changeId
    ? replacedBy(state, earlier, own)
    : written.previousModRevision
}

function readWrite(state: State, change: ChangeRow, written: Written): FirstWrite {
  const { path, modRevision } = written
  const replaced = replacedBy(state, change, written)
  const after = contentAt(state, path, modRevision)
  if (after?.kind === 'detached' && isTooLarge(path, after)) return unread(path, after, replaced)
  return withBefore(state, path, replaced, after)
}

function withBefore(
  state: State,
  path: Path,
  replaced: Revision,
  after: FirstWrite['after'],
): FirstWrite {
  const before = contentAt(state, path, replaced)
  return { path, ...(before && { before, replaced }), ...definedFields({ after }) }
}

const isTooLarge = (path: Path, { size }: { readonly size: number }): boolean =>
  size > valueBytesMax && releaseTargetAt(path) === null

function unread(path: Path, { digest }: Pick<Unread, 'digest'>, replaced: Revision): FirstWrite {
  return { path, after: { kind: 'missing', digest }, ...(replaced !== 0 && { before: unknown }) }
}

const unknown: Unread = { kind: 'missing', digest: '' }

function contentAt(state: State, path: Path, modRevision: Revision): FirstWrite['before'] {
  if (modRevision === 0) return undefined
  const content = state.writes.get(writeRowId(path, modRevision))?.content ?? unknown
  return content.kind === 'deleted' ? undefined : content
}
