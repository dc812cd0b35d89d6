import type { ChangeKind, Hex16, Hex32, Op, Revision, Path } from '../../approval/types.js'
import { invariant } from '../../../base/invariant.js'
import { canonicalText } from '../../signing/canonical-json.js'
import type { Json } from '../../signing/json.js'
import type { Activation, EntryContent, WrittenPath } from '../events.js'
import { writeRowId, type WriteRow } from './records.js'
import type { State } from './state.js'

/** The values of detached parts, by digest. */
export type Parts = ReadonlyMap<Hex32, Json>

/** An op with the resulting content of its path, which is undefined for a deletion. */
export interface Write extends Pick<WriteRow, 'restsOn' | 'skips'> {
  readonly op: Op
  /** The signed base, which verifiers expect as the previous revision. For a replacement, a rollback has restored it since. */
  readonly base?: Revision | undefined
  readonly content: EntryContent | undefined
}

/** Returns the content of the path after this op, or undefined for a deletion. */
export function contentAfter(op: Op, parts: Parts): EntryContent | undefined {
  if (op.action === 'delete') return undefined
  if ('value' in op) return { kind: 'value', value: op.value }
  if ('sealed' in op) return { kind: 'sealed', ...op.sealed }
  const value = parts.get(op.detached.digest)
  invariant(value !== undefined, 'A detached value is not kept with its change.')
  return { kind: 'detached', ...op.detached, value }
}

/** Returns undefined for a missing, deleted or sealed value. */
export function valueIn(content: WrittenPath['content'] | undefined): Json | undefined {
  return content === undefined || !('value' in content) ? undefined : content.value
}

/** Returns the change that last wrote or deleted the path. Empty for genesis, and undefined if it was never written. */
export function lastWriter(state: State, path: string): Hex16 | '' | undefined {
  const last = state.writeIndex.lastRevision(path)
  return last === undefined ? undefined : state.writes.get(writeRowId(path, last))?.changeId
}

/** Policies and identities decide who may approve, so such a change has all open changes evaluated again. */
export function changesGovernance(kind: ChangeKind): boolean {
  return kind === 'policy' || kind === 'identity'
}

/** Returns the revision that readers outside the stages of a write have. Before a replacement, that is a rollback's. */
export function revisionOutside(
  { writeIndex }: State,
  { path, modRevision, previousModRevision }: Activation['written'][number],
): Revision {
  return previousModRevision === 0 ? 0 : (writeIndex.revisionBefore(path, modRevision) ?? 0)
}

/** Returns the content that a write left at its path, or undefined if it left none. */
export function contentAt(
  { writes }: State,
  path: Path,
  modRevision: number,
): EntryContent | undefined {
  const content = writes.get(writeRowId(path, modRevision))?.content
  return content?.kind === 'deleted' ? undefined : content
}

export function restoringOp(path: Path, content: EntryContent | undefined): Op {
  switch (content?.kind) {
    case undefined:
      return { action: 'delete', path }
    case 'value':
      return { action: 'put', path, value: content.value }
    case 'detached': {
      const { digest, size } = content
      return { action: 'put', path, detached: { digest, size } }
    }
    case 'sealed': {
      const { ciphertext, keyReference } = content
      return { action: 'put', path, sealed: { ciphertext, keyReference } }
    }
  }
}

/** Compares values, whether they are inline or detached. */
export function isSame(a: EntryContent | undefined, b: EntryContent | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  if (a.kind === 'detached' && b.kind === 'detached' && a.digest === b.digest) return true
  return canonicalText(meaning(a)) === canonicalText(meaning(b))
}

function meaning(content: EntryContent): Json {
  if (content.kind !== 'sealed') return { value: content.value }
  const { ciphertext, keyReference } = content
  return { ciphertext, keyReference }
}
