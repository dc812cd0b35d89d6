/** Makes read filters from the state of a node. */
import {
  decodeBody,
  documentIn,
  documentsAgainst,
  everyMember,
  isPrivacy,
  isRedaction,
  predates,
  isLayoutPath,
  isOpen,
  isRestrictedBy,
  restrictionsAgainst,
  isWithin,
  serviceScopeOf,
  type Id,
  type LoginReaders,
  type Op,
  type Path,
} from '../../../core/approval/index.js'
import type { Refusal } from '../../../base/errors.js'
import {
  decodeParts,
  decodeStoredRevision,
  type ReadContext,
} from '../../../core/state-machine/apply-context.js'
import type { Command } from '../../../core/state-machine/commands.js'
import { findFileSchemas, schemasFolder } from '../../../core/state-machine/files/find-files.js'
import { pathsOfAll } from '../../../core/state-machine/paths-of-all.js'
import { contentAfter, valueIn, type Parts } from '../../../core/state-machine/state/config-tree.js'
import {
  writeRowId,
  type ChangeRow,
  type WriteRow,
} from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { writersOf } from '../../../core/state-machine/readers/redactions.js'
import { describeRedacted } from './describe-redacted.js'
import { filterOf, ReadFilter, type FilteredState, type Shown } from './read-filter.js'
import {
  findHiddenInput,
  type Unreadable,
} from '../../../core/state-machine/readers/right-to-read.js'
import { levelAt } from '../../../core/state-machine/readers/splits.js'

/** Null is an anonymous reader. `current` is called at each use, because a snapshot may replace the state. */
export function filterFor(
  current: () => ReadContext,
  person: Id | null,
  login?: LoginReaders,
): ReadFilter {
  return filterOf(current().state.governance, person, stateIn(current), login)
}

export function openFilter(current: () => ReadContext): ReadFilter {
  return new ReadFilter([], stateIn(current))
}

/** A message whose signer is not proven is refused before any value is looked at. */
export function refusalForSigner(
  context: ReadContext,
  command: Command,
  refusal: Refusal,
): Refusal {
  const { readers, featureLevel } = context.state.governance
  if (readers.size === 0 || command.kind !== 'submit') return refusal
  const decoded = decodeBody(command.envelope, featureLevel)
  if (decoded.kind === 'refused') return refusal
  const { body } = decoded.signed
  const own = 'ops' in body ? body.ops.map(({ path }) => path) : []
  const person = 'person' in body ? body.person : null
  const filter = filterFor(() => context, person)
  const hidden = ['changeId' in body && body.changeId, 'ops' in body && body.target?.changeId]
    .flatMap((id) => (id ? (context.state.changes.get(id) ?? []) : []))
    .filter(({ author, changeId }) => author !== person && !filter.seesChange(changeId))
  // The digest of a hidden change would let the signer test guesses at its values.
  if (hidden.some(({ contentDigest }) => JSON.stringify(refusal).includes(contentDigest)))
    return { code: refusal.code, message: 'The reason is in a change that you may not read.' }
  return filter.refusal(refusal, own)
}

/** A preview needs no signature, so the rights of its caller count, and not those of the author that it names. */
export function findHiddenInPreview(
  context: ReadContext,
  command: Command,
  caller: Id | null,
): Unreadable | null {
  if (command.kind !== 'submit') return null
  const decoded = decodeBody(command.envelope, context.state.governance.featureLevel)
  if (decoded.kind === 'refused' || decoded.signed.word !== 'propose') return null
  const { body } = decoded.signed
  const parts = decodeParts(command.detached)
  // The checks refuse a proposal that lacks a part before they look at any value.
  const ops = [...body.ops, ...(body.rollback?.ops ?? [])]
  const isWhole = ops.every((op) => !('detached' in op) || parts.has(op.detached.digest))
  if (!isWhole) return null
  const files = caller === body.person ? null : findHiddenFile(context.state, caller, ops)
  return files ?? findHiddenInput(context, caller, body, parts)
}

/** A file is checked with the values that the author may read, and a scope may hold only a part of it. */
function findHiddenFile(state: State, caller: Id | null, ops: readonly Op[]): Unreadable | null {
  if (predates(state.governance, 'fileSchemas')) return null
  const restrictions = restrictionsAgainst(state.governance, caller).map((one) => ({
    ...one,
    except: [],
  }))
  const paths = ops.map(({ path }) => path)
  if (!paths.some((path) => isRestrictedBy(restrictions, path))) return null
  const [found] = findFileSchemas(state, paths)
  if (found === undefined) return null
  const path = schemasFolder + found.name
  return { what: `all the values that ${path} would check`, details: { path } }
}

/**
 * Returns the filter for what goes to every reader of a change: they need be named only where the change is hidden. In a
 * private cluster, it is made for the members, and services do not get it.
 */
export function filterForReadersOf(context: ReadContext, shown: Shown): ReadFilter {
  const state = stateIn(() => context)
  const unwritten = { ...state, revision: () => -1, writtenFrom: () => [] }
  const values = shown.paths.filter((path) => !isLayoutPath(path))
  const others = documentsAgainst(context.state.governance, everyMember).filter((readers) => {
    if (isRedaction(readers)) return true
    if (values.some((path) => isRestrictedBy([readers], path))) return false
    // A name in a layout stays hidden only in a wholly restricted folder. Elsewhere a later value may open it.
    const folders = { ...readers, paths: readers.paths.filter((glob) => glob.endsWith('/**')) }
    return [unwritten, state].some((tree) => new ReadFilter([folders], tree).seesWhole(shown))
  })
  // A service reads the changes in its scope without being named.
  const { governance } = context.state
  const ofServices = (governance.readers.size === 0 ? [] : [...governance.people()])
    .filter((person) => {
      const scope = person.status === 'removed' ? undefined : serviceScopeOf(person)
      return scope !== undefined && shown.paths.some((path) => isWithin(scope, path))
    })
    .map(({ id }) => restrictionsAgainst(governance, id))
    .filter((own) => !own.some(({ members }) => members))
    .filter((own) => new ReadFilter(own, state).seesWhole(shown))
  return new ReadFilter([...others, ...ofServices.flat()], state)
}

/** A detached value that is not among `parts` shows only its path. */
export function shownByOps(ops: readonly Op[], parts: Parts): Shown {
  const layouts = ops
    .filter((op) => isLayoutPath(op.path) && op.action !== 'delete')
    .filter((op) => !('detached' in op) || parts.has(op.detached.digest))
    .map((op) => [op.path, valueIn(contentAfter(op, parts))] as const)
  return { paths: ops.map(({ path }) => path), layouts }
}

function stateIn(current: () => ReadContext): FilteredState {
  return {
    revision: () => Number.parseInt(current().state.writeIndex.latestActivations(1)[0] ?? '0', 10),
    writtenFrom: (path) => writtenFrom(current().state, path),
    valuesAt(path) {
      const { writes, writeIndex } = current().state
      const [latest = 0, before = 0] = writeIndex.revisionsBefore(path)
      return [latest, before]
        .flatMap((revision) => writes.get(writeRowId(path, revision)) ?? [])
        .map(({ content }) => (content.kind === 'deleted' ? null : valueIn(content)))
    },
    levelAt: (revision) => levelAt(current().state, revision),
    *writesOf(path) {
      const { writes, writeIndex } = current().state
      for (const revision of writeIndex.revisionsBefore(path)) {
        yield { revision, read: () => valueIn(writes.get(writeRowId(path, revision))?.content) }
      }
    },
    writersOf: ({ path, modRevision }) => writersOf(current().state, path, modRevision),
    madePrivateBy: () => madePrivateBy(current().state),
    describeRedacted: (changeId) => describeRedacted(current().state, changeId),
    shownBy(changeId) {
      const context = current()
      const change = context.state.changes.get(changeId)
      if (change === undefined) return { paths: [], layouts: [] }
      const paths = pathsOfAll(context, change)
      if (!paths.some(isLayoutPath)) return { paths, layouts: [] }
      // Nobody is asked to approve the replacement of a layout that they see only in part.
      const replaced = (isOpen(change) ? change.paths.filter(isLayoutPath) : [])
        .flatMap((path) => context.state.entries.get(path) ?? [])
        .map(({ path, content }) => [path, valueIn(content)] as const)
      return { paths, layouts: [...replaced, ...layoutsOfAll(context, change)] }
    },
  }
}

/** Later edits of the document, such as a login, must not hide the change from an edge that was away. */
function madePrivateBy({ governance, writes, writeIndex }: State): WriteRow | undefined {
  const [name] = [...governance.readers].find(([, one]) => isPrivacy(one)) ?? []
  if (name === undefined) return undefined
  const path = `/sys/readers/${name}`
  let first: WriteRow | undefined
  for (const revision of writeIndex.revisionsBefore(path)) {
    const write = writes.get(writeRowId(path, revision))
    const document = documentIn('readers', write)
    if (document === undefined || !isPrivacy(document)) break
    first = write
  }
  return first
}

function* writtenFrom({ writeIndex }: State, path: Path): Iterable<Path> {
  if (writeIndex.lastRevision(path) !== undefined) yield path
  yield* writeIndex.writtenBelow(path)
}

/** A cache. Rows are immutable, and lists ask about each change repeatedly. */
const knownLayouts = new WeakMap<ChangeRow, Shown['layouts']>()

/** Returns the layouts of all revisions and their rollback plans. */
function layoutsOfAll({ reader }: ReadContext, change: ChangeRow): Shown['layouts'] {
  const layouts =
    knownLayouts.get(change) ??
    Array.from({ length: change.revision }, (_, before) => {
      const row = reader.revision(change.changeId, before + 1)
      const { ops, rollback } = decodeStoredRevision(row)
      return shownByOps([...ops, ...(rollback?.ops ?? [])], decodeParts(row.detached)).layouts
    }).flat()
  knownLayouts.set(change, layouts)
  return layouts
}
