/** What has become of a change or a value, and what waits for it. All is derived, so every node gives the same answer. */
import {
  isAtOrBelow,
  isOpen,
  isStandingPath,
  pathsOfStanding,
  standingWrittenBy,
  type Path,
} from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { findFollowed } from '../../../core/state-machine/promotion/links.js'
import { standingOfChange } from '../../../core/state-machine/standing/suspension.js'
import { hasEnded, isUnderReview } from '../../../core/state-machine/state/change-index.js'
import { contentAt, isSame } from '../../../core/state-machine/state/config-tree.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { Restricted } from '../views.js'
import {
  findHolder,
  findWithdrawnFor,
  redactionsOf,
  rowsOf,
  sourcesOf,
  targetsOf,
  wouldWrite,
  writersAfter,
} from './links.js'
import { relations, type RelatedChange, type RelatedTo, type Relation } from './related-change.js'

/** Paths of a change or a folder whose later changes are looked for. Exceeded: the further ones are not. See docs/reference/limits.md#reviewing-a-change. */
const relatedPathsMax = 100
/** Related changes of each kind, the newest first. Exceeded: older ones are left out. */
const relatedOfKindMax = 5
const pathsNamedMax = 3

interface Link {
  readonly relation: Relation
  readonly change: ChangeRow
  readonly path?: Path
}

type Access = Restricted['access']

export function relatedChanges(
  context: ReadContext,
  { access, ...subject }: RelatedTo & Restricted,
): readonly RelatedChange[] {
  const links =
    'path' in subject
      ? linksOfPath(context, subject.path, access)
      : rowsOf(context.state, [subject.changeId]).flatMap((one) => [...linksOfChange(context, one)])
  return summarised(links, access)
}

/** Returns the changes that have put the values of a rolled-back one in force again. */
export function broughtBack(
  context: ReadContext,
  change: ChangeRow,
  access: Access,
): readonly RelatedChange[] {
  const links = [...afterRollback(context, change)].filter((link) => !isOpen(link.change))
  return summarised(links, access)
}

/** A change is named once, under the first of its relations. */
function summarised(links: Iterable<Link>, access: Access): readonly RelatedChange[] {
  const byChange = groupedBy(links, ({ change }) => change.changeId)
  const named = new Set<string>()
  return relations.flatMap((relation) =>
    [...byChange.values()]
      .map((all) => all.filter((link) => link.relation === relation))
      .flatMap((own) => (own[0] === undefined ? [] : { change: own[0].change, own }))
      .filter(({ change: { changeId } }) => !named.has(changeId))
      .sort((a, b) => b.change.openedIndex - a.change.openedIndex)
      .filter(({ change }) => access?.seesChange(change.changeId) !== false)
      .slice(0, relatedOfKindMax)
      .map(({ change: { changeId, title, state, author, openedAt }, own }) => {
        named.add(changeId)
        const all = [...new Set(own.flatMap(({ path }) => path ?? []))]
        const paths = all.slice(0, pathsNamedMax)
        const hasMorePaths = all.length > paths.length
        return { relation, changeId, title, state, author, openedAt, paths, hasMorePaths }
      }),
  )
}

function* linksOfChange(context: ReadContext, change: ChangeRow): Generator<Link> {
  const { state } = context
  const paths = change.paths.slice(0, relatedPathsMax)
  if (isOpen(change)) {
    // What blocks the change already names a source that it follows.
    const followed = findFollowed(state, context.reader.body(change))
    yield* undoneSources(context, change).filter((link) => !followed.includes(link.change))
    for (const other of rowsOf(state, state.changeIndex.openOn(paths)))
      if (other.kind === 'emergency' && other !== change) yield { relation: 'edit', change: other }
  } else {
    for (const one of redactionsOf(context, change)) yield { relation: 'redaction', change: one }
  }
  const newer = findWithdrawnFor(state, change)
  if (newer !== undefined) yield { relation: 'replacement', change: newer }
  yield* promotions(context, change, paths)
  if (change.state === 'ACTIVE') yield* whileActive(context, change, paths)
  else yield* afterRollback(context, change)
}

function* whileActive(
  context: ReadContext,
  change: ChangeRow,
  paths: readonly Path[],
): Generator<Link> {
  const { state } = context
  const index = state.activationOf(change)?.index ?? 0
  const held: Path[] = []
  for (const path of paths) {
    if (isSame(contentAt(state, path, index), state.entries.get(path)?.content)) {
      held.push(path)
      continue
    }
    const holder = findHolder(state, path, index)
    if (holder !== undefined) yield { relation: 'replacement', change: holder, path }
  }
  if (held.length > 0) yield* undoneSources(context, change)
  for (const open of rowsOf(state, state.changeIndex.openOn(held))) {
    const isOwnRollback = context.reader.body(open).target?.changeId === change.changeId
    if (isOwnRollback) yield { relation: 'rollback', change: open }
    else if (held.some((path) => open.paths.includes(path)))
      yield { relation: 'edit', change: open }
  }
}

function* afterRollback(context: ReadContext, change: ChangeRow): Generator<Link> {
  const { state } = context
  const { closed } = change
  const activation = state.activationOf(change)
  if (activation === undefined || closed === undefined || hasEnded(change)) return
  for (const { path, previousModRevision } of activation.written.slice(0, relatedPathsMax)) {
    const content = contentAt(state, path, activation.index)
    if (isSame(content, contentAt(state, path, previousModRevision))) continue
    const again = isSame(content, state.entries.get(path)?.content)
      ? [findHolder(state, path, closed.index) ?? []].flat()
      : rowsOf(state, state.changeIndex.openOn([path])).filter((open) =>
          wouldWrite(context, open, path, content),
        )
    for (const one of again) yield { relation: 'brought-back', change: one, path }
  }
}

function undoneSources(context: ReadContext, change: ChangeRow): readonly Link[] {
  return rowsOf(context.state, sourcesOf(context, change))
    .filter((source) => source.state === 'ROLLED_BACK' && !hasEnded(source))
    .map((source) => ({ relation: 'source', change: source }))
}

function promotions(
  context: ReadContext,
  source: ChangeRow,
  paths: readonly Path[],
): readonly Link[] {
  const { state } = context
  const targets = paths.flatMap((path) => targetsOf(state, path))
  const index = state.activationOf(source)?.index ?? Infinity
  const writers = targets.flatMap((path) => [...writersAfter(state, path, index)])
  const ids = [
    ...state.changeIndex.openOn(targets),
    ...writers.map(({ writer }) => writer.changeId),
  ]
  return rowsOf(state, ids)
    .slice(0, relatedPathsMax)
    .filter((one) => sourcesOf(context, one).includes(source.changeId))
    .map((change) => ({ relation: 'promotion', change }))
}

function* linksOfPath(context: ReadContext, place: Path, access: Access): Generator<Link> {
  const { state } = context
  const isHere = (path: Path): boolean => isAtOrBelow(path, place) && access?.sees(path) !== false
  for (const change of rowsOf(state, state.changeIndex.open)) {
    if (change.paths.some(isHere))
      yield { relation: change.kind === 'rollback' ? 'rollback' : 'edit', change }
    else if (switchedBy(context, change).some(isHere)) yield { relation: 'switch', change }
  }
  const paths = [place]
  for (const path of state.writeIndex.paths(place.endsWith('/') ? place : `${place}/`))
    if (paths.push(path) >= relatedPathsMax) break
  const held = paths.filter(isHere).flatMap((path) => {
    const holder = findHolder(state, path)
    // What a hidden change is linked to would tell of its values.
    return holder === undefined || access?.seesChange(holder.changeId) === false
      ? []
      : { holder, path }
  })
  const holders = new Map(held.map(({ holder }) => [holder.changeId, holder]))
  for (const holder of holders.values()) {
    if (isUnderReview(holder)) yield { relation: 'unratified', change: holder }
    yield* undoneSources(context, holder)
  }
  const targets = held.flatMap(({ path }) => targetsOf(state, path))
  for (const change of rowsOf(state, state.changeIndex.openOn(targets)).slice(0, relatedPathsMax))
    if (sourcesOf(context, change).some((id) => holders.has(id)))
      yield { relation: 'promotion', change }
}

/** Returns the paths of the standing approval that an open change writes, and of the one that it replaces or removes. */
function switchedBy({ state, reader }: ReadContext, change: ChangeRow): readonly Path[] {
  const [path = ''] = change.paths
  if (!isStandingPath(path)) return []
  const earlier = standingOfChange(state, state.entries.get(path)?.changeId ?? '')?.document
  return [standingWrittenBy(reader.body(change).ops), earlier].flatMap((document) =>
    document === undefined ? [] : pathsOfStanding(document),
  )
}
