/** Says which readers a proposal would keep from verifying their values, at any feature level. */
import {
  predates,
  isOpen,
  isSystemPath,
  isWithin,
  serviceScopeOf,
  type Glob,
  type Id,
  type Path,
  type ProposeBody,
} from '../../../core/approval/index.js'
import {
  areAmong,
  globsThatDiffer,
  mayServiceRead,
  Readership,
} from '../../../core/approval/readership.js'
import { shortId } from '../../../base/short-id.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  cureOf,
  mayAlterReaders,
  pathsShownBy,
  readershipOf,
} from '../../../core/state-machine/readers/same-readers.js'
import { findSplits, type Split } from '../../../core/state-machine/readers/splits.js'
import type { Parts } from '../../../core/state-machine/state/config-tree.js'
import {
  decodeDocuments,
  type GovernedDocument,
} from '../../../core/approval/documents/registry.js'
import { overlay } from '../../../core/approval/documents/transition.js'

export interface StoppedReaders {
  /** The services with a scope that could not start, sorted. Empty if only other readers would stop. */
  readonly services: readonly Id[]
  /** The earlier changes that would be split. Empty if the proposal itself mixes readers. */
  readonly changeIds: readonly string[]
  /** Follows "shop could not start with this: ". Like the advice, it names no restricted value. */
  readonly why: string
  readonly advice: string
}

/** Returns null if nobody would stop. The work is paced (base/pacing.ts). */
export function findStoppedReaders(
  context: ReadContext,
  body: ProposeBody,
  partsOf: () => Parts,
): StoppedReaders | null {
  if (body.ops.some(mayAlterReaders)) return stoppedBySplits(context, body)
  const { governance } = context.state
  const paths = body.ops.map(({ path }) => path)
  if (governance.readers.size === 0 || paths.every(isSystemPath)) return null
  const readership = readershipOf(context.state)
  const named = predates(governance, 'effects') ? paths : pathsShownBy(body, partsOf)
  const own = onePerReaders(readership, paths)
  const shown = onePerReaders(readership, named)
  if (own.every((a) => shown.every((b) => areAmong(readership.of(a), readership.of(b)))))
    return null
  return {
    services: servicesStopped(context, body, readership, [{ paths, shown }]),
    changeIds: [],
    why: 'it shows paths with different readers, and anybody who may read only some of them cannot verify it.',
    advice: 'Propose one change for each set of readers.',
  }
}

const changesNamedMax = 3

function stoppedBySplits(context: ReadContext, body: ProposeBody): StoppedReaders | null {
  const { state } = context
  // A report would outlast the wait for rewrites, so it leaves out what these will cure.
  const awaited = (predates(state.governance, 'redactions') ? [] : (body.dependsOn ?? []))
    .flatMap((id) => state.changes.get(id) ?? [])
    .filter(isOpen)
  const rewritten = new Set(awaited.flatMap(({ paths }) => paths))
  const before = readershipOf(state)
  const after = readershipOf(state, body.ops)
  const unrestricted = new Readership([], [])
  // A service that is added or comes back may meet a change that is split already.
  const globs = [...globsThatDiffer(before, after), ...scopesIn(context, body)]
  if (findSplits(context, unrestricted, after, globs).length === 0) return null
  // Only searches of all changes can be compared, and tell who is stopped already.
  const splitNow = findSplits(context, unrestricted, before)
  const stoppedNow = servicesStopped(context, { ops: [] }, before, splitNow)
  const newlyStopped = (splits: readonly Split[]): readonly Id[] =>
    servicesStopped(context, body, after, splits).filter((id) => !stoppedNow.includes(id))
  // A change that is split already counts if it stops a further service.
  const known = new Map(splitNow.map(({ changeId, paths }) => [changeId, new Set(paths)]))
  const splits = findSplits(context, unrestricted, after).filter((split) => {
    // The nodes activate no change that makes a new split, so one that waits needs no warning of it.
    const isNew = split.paths.some((path) => known.get(split.changeId)?.has(path) !== true)
    if (isNew) return awaited.length === 0
    return !split.paths.some((path) => rewritten.has(path)) && newlyStopped([split]).length > 0
  })
  if (splits.length === 0) return null
  const changeIds = splits.map(({ changeId }) => changeId)
  const named = changeIds
    .slice(0, changesNamedMax)
    .map((id) => shortId(id))
    .join(', ')
  const more = splits.length > changesNamedMax ? ` and ${splits.length - changesNamedMax} more` : ''
  const what = splits.every(({ isByRollback }) => isByRollback) ? 'a rollback of change' : 'change'
  const publicSplits = splits.map((split) => ({
    ...split,
    paths: split.paths.map((path) => publicPartOf(path, before, after)),
  }))
  return {
    services: newlyStopped(splits),
    changeIds,
    why: `${what} ${named}${more} would show paths with different readers, and anybody who may read only some of them cannot verify it.`,
    advice: `First write the values again: ${cureOf(state, publicSplits, before, after)}`,
  }
}

/** Everybody may read a change under /sys/, so a restricted path gives way to a folder that is open, or named there. */
function publicPartOf(path: Path, before: Readership, after: Readership): string {
  const named = [before, after].flatMap(({ documents, scopes }) => [
    ...documents.flatMap(({ paths }) => paths),
    ...scopes.map(([, prefix]) => prefix),
  ])
  if (before.of(path).lists.length === 0) return path
  const folders = [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1))
  return folders.findLast((folder) => named.some((glob) => glob.startsWith(folder))) ?? '/'
}

const onePerReaders = (readership: Readership, paths: readonly Path[]): readonly Path[] => [
  ...new Map(paths.map((path) => [readership.of(path).key, path])).values(),
]

function documentsIn(
  { state: { governance } }: ReadContext,
  { ops }: Pick<ProposeBody, 'ops'>,
): readonly GovernedDocument[] {
  const decoded = decodeDocuments(ops.filter(mayAlterReaders), governance.featureLevel)
  return decoded.kind === 'refused' ? [] : decoded.documents
}

const scopesIn = (context: ReadContext, body: ProposeBody): readonly Glob[] =>
  documentsIn(context, body)
    .flatMap(({ kind, value }) => (kind === 'person' ? value : []))
    .flatMap((person) => serviceScopeOf(person) ?? [])
    .map((prefix) => `${prefix}**`)

function servicesStopped(
  context: ReadContext,
  body: Pick<ProposeBody, 'ops'>,
  readership: Readership,
  splits: readonly Pick<Split, 'paths' | 'shown'>[],
): readonly Id[] {
  if (splits.length === 0) return []
  return [...overlay(context.state.governance, documentsIn(context, body)).people()]
    .filter((person) => {
      const scope = person.status === 'active' ? serviceScopeOf(person) : undefined
      return (
        scope !== undefined &&
        splits.some(
          ({ paths, shown }) =>
            paths.some((path) => isWithin(scope, path)) &&
            shown.some((path) => !mayServiceRead(person.id, readership.of(path))),
        )
      )
    })
    .map(({ id }) => id)
    .sort(compareCodeUnits)
}
