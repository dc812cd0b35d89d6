/** A copy of a change repeats what that did to a layout, and keeps what others have done to the layout since. */
import {
  emptyLayout,
  folderOfLayout,
  inOrder,
  isLayoutPath,
  isPositionPath,
  layoutValue,
  parseLayout,
  placeOf,
  saysNothing,
  stepsTo,
  type Layout,
  type Layouts,
  type NameStep,
  type Path,
  type ProposeBody,
} from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { knownValueOf, layoutsIn } from '../../../domain/layouts/index.js'
import { needsOrder } from '../../../domain/formats/settings/without-parsers.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import type { EntryView } from '../../../domain/queries/index.js'
import { among, mergeOrder } from './merge-order.js'
import type { CountersignClient } from '../types.js'
import { contentAt } from './inverse.js'
import type { ProposedOp } from '../messages.js'

interface LayoutSource extends Pick<CountersignClient, 'history'> {
  list(
    prefix: string,
    options: { readonly reader: 'tree' },
  ): Promise<{ readonly value: readonly EntryView[] }>
}

/** `ops` are those of the change with this body. */
export async function rebaseLayouts(
  client: LayoutSource,
  { base, kind }: ProposeBody,
  ops: readonly ProposedOp[],
): Promise<readonly ProposedOp[]> {
  // A rollback must stay the exact inverse.
  if (kind === 'rollback') return ops
  const revisions = new Map(base.map(({ path, modRevision }) => [path, modRevision]))
  const puts = ops.flatMap(({ action, path }) => (action === 'put' ? path : []))
  const rebased: ProposedOp[] = []
  for (const op of ops) {
    const next = isLayoutPath(op.path)
      ? await rebaseLayout(client, op, revisions.get(op.path) ?? 0, puts)
      : op
    if (next !== undefined) rebased.push(next)
  }
  return rebased.length === 0 ? ops : rebased
}

async function rebaseLayout(
  client: LayoutSource,
  op: ProposedOp,
  revision: number,
  puts: readonly Path[],
): Promise<ProposedOp | undefined> {
  const { path } = op
  const own = 'value' in op ? parseLayout(op.value) : undefined
  if (op.action === 'put' && (own === undefined || isPositionPath(path))) return op
  const top = folderOfLayout(path)
  const { value: entries } = await client.list(`${top}/`, { reader: 'tree' })
  const values = new Map(entries.map((entry) => [entry.path, knownValueOf(entry.content)]))
  if (op.action === 'delete' && !values.has(path)) return undefined
  // The layout of a single value belongs to the value that the copy writes.
  if (isPositionPath(path) || puts.includes(top)) return op
  const content = await contentAt(client, path, revision)
  const base = parseLayout('value' in content ? content.value : undefined) ?? emptyLayout
  const layouts = layoutsIn(values)
  const mine = own ?? emptyLayout
  const theirs = layouts.get(path) ?? emptyLayout
  const namesWith = (layout: Layout, paths: readonly Path[]): Folders =>
    foldersOf(top, layout, new Map([...layouts, [path, layout]]), paths)
  const present = namesWith(theirs, [...values.keys()])
  const added = namesWith(
    mine,
    puts.filter((one) => !values.has(one)),
  )
  const sides = { base, mine, theirs }
  const marks = (field: 'bare' | 'float' | 'bareNames'): ReadonlySet<string> =>
    new Set(mergeEntries(sides, (layout) => new Map(layout[field].entries())).keys())
  const merged = {
    order: mergeOrders(sides, present, added),
    bare: marks('bare'),
    float: marks('float'),
    bareNames: marks('bareNames'),
    quotes: mergeEntries(sides, ({ quotes }) => quotes),
  }
  if (!saysNothing(merged)) return { action: 'put', path, value: layoutValue(merged) }
  return values.has(path) ? { action: 'delete', path } : undefined
}

type Sides = Readonly<Record<'base' | 'mine' | 'theirs', Layout>>

/** The names in each folder, by its place. */
type Folders = ReadonlyMap<string, readonly NameStep[]>

/** Leaves out the names that another layout orders. */
function foldersOf(top: string, layout: Layout, all: Layouts, paths: readonly Path[]): Folders {
  const steps = paths
    .filter((path) => path.startsWith(`${top}/`) && !isLayoutPath(path))
    .flatMap((path) => stepsTo(path, top, placeOf(top, all), all))
    .filter(({ place, name }) => place.layout === layout && place.positionOf(name) === undefined)
  return groupedBy(steps, ({ place }) => place.exact)
}

function mergeEntries<Entry extends Json>(
  sides: Sides,
  of: (layout: Layout) => ReadonlyMap<string, Entry>,
): Map<string, Entry> {
  const base = of(sides.base)
  const mine = of(sides.mine)
  const theirs = of(sides.theirs)
  const merged = new Map<string, Entry>()
  for (const key of new Set([...mine.keys(), ...theirs.keys()])) {
    const isEdited = canonicalText(mine.get(key) ?? null) !== canonicalText(base.get(key) ?? null)
    const entry = (isEdited ? mine : theirs).get(key)
    if (entry !== undefined) merged.set(key, entry)
  }
  return merged
}

function mergeOrders(sides: Sides, present: Folders, added: Folders): Layout['order'] {
  const orders = mergeEntries(sides, ({ order }) => order)
  for (const [place, steps] of present) {
    const [base, mine, theirs] = [sides.base, sides.mine, sides.theirs].map(({ order }) =>
      order.get(place),
    )
    const inCluster = inOrder(new Set(steps.map(({ name }) => name)), theirs ?? [])
    const known = mine ?? among(base ?? inCluster, inCluster)
    const fresh = (added.get(place) ?? []).map(({ name }) => name)
    const inFile = inOrder(new Set([...known, ...fresh]), mine ?? [])
    const names = mergeOrder(inOrder(among(known, inCluster), base ?? []), inFile, inCluster)
    // The entry stays as it is where it can, since a promotion demands the very value of its source.
    const entry = orders.get(place) ?? []
    const listed = new Set(entry)
    const isRight = inOrder(names, entry).every(
      (name, index) => name === names[index] && (listed.has(name) || !needsOrder([name])),
    )
    if (!isRight) orders.set(place, names)
  }
  return orders
}
