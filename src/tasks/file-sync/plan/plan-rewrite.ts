/** Plans the changes that write the current values again, one for each set of readers (docs/operating/read-access.md). */
import {
  folderOfLayout,
  globMatches,
  isLayoutPath,
  isPath,
  isSystemPath,
  layoutPathsOver,
  layoutValue,
  limits,
  parseGlob,
  parseLayout,
  pathsNamedBy,
  type Path,
} from '../../../core/approval/index.js'
import { badInput, ignoring, usage } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { pushAll } from '../../../base/lists.js'
import type { DiffView, EntryView } from '../../../domain/queries/index.js'
import { falseAlarmsIn } from '../../../domain/risk/index.js'
import { compareCodeUnits, detachedDigest } from '../../../core/signing/index.js'
import type { ProposedOp } from '../../../client/api/index.js'
import { entriesAt, Reasons, type ClusterReads } from '../../../client/api/internal.js'
import {
  readReadership,
  readTemporaryValues,
  temporaryChangeText,
} from '../../../client/changes/index.js'
import { plainOf } from '../read/read-settings.js'
import { pathsWithSecrets } from '../secrets/secrets.js'
import { opOf, splitImport } from './split-import.js'
import { lostLines, splitLayout } from '../layouts/split-layout.js'
import { shortId } from '../../../base/short-id.js'

export interface Rewrite {
  readonly ops: readonly ProposedOp[]
  /** The paths that were approved as no secrets. */
  readonly notSecret: readonly Path[]
  /** True if it creates a layout that takes over names from another. Such changes come first. */
  readonly takesNames: boolean
  /** True if one of its layouts loses names, so that it must wait for the changes that take them. */
  readonly losesNames: boolean
}

export interface RewritePlan {
  readonly entries: readonly EntryView[]
  readonly rewrites: readonly Rewrite[]
  readonly remarks: readonly string[]
}

/** A prefix or a path selects values. Each place, also a glob, is kept apart as if it had its own readers. */
export async function planRewrite(
  client: ClusterReads,
  clusterId: string,
  places: readonly string[],
): Promise<RewritePlan> {
  const globs = places.map(globOf)
  return planEntries(client, clusterId, await readSelected(client, places), globs)
}

/** Plans exactly these paths, in as few changes as their readers allow. One that has no value is deleted again. */
export async function planRewriteOfPaths(
  client: ClusterReads,
  clusterId: string,
  paths: readonly Path[],
): Promise<RewritePlan> {
  const entries = await entriesAt(client, paths)
  const plan = await planEntries(client, clusterId, entries, [])
  const readership = await readReadership(client)
  const missing = paths.filter((path) => !entries.has(path))
  // Each deletion needs an assert, and a restored cluster one more.
  const keyOf = (path: Path): string =>
    `${Math.floor(missing.indexOf(path) / (limits.assertsMax - 1))} ${readership.of(path).key}`
  const deletions = [...groupedBy(missing, keyOf).values()]
    .map((group) => group.map((path) => ({ action: 'delete', path }) as const))
    .map((ops): Rewrite => ({ ops, notSecret: [], takesNames: false, losesNames: false }))
  return { ...plan, rewrites: [...plan.rewrites, ...deletions] }
}

async function planEntries(
  client: ClusterReads,
  clusterId: string,
  entries: ReadonlyMap<Path, EntryView>,
  globs: readonly string[],
): Promise<RewritePlan> {
  const [temporary] = await readTemporaryValues(client, (path) => entries.has(path))
  if (temporary !== undefined) {
    const [path, { change }] = temporary
    throw badInput(
      `${path} is set by ${temporaryChangeText(change)}. Writing it again would make it permanent.`,
      `Wait for its end, or end it now: countersign withdraw ${shortId(change.changeId)}`,
    )
  }
  const readership = await readReadership(client)
  const keyOf = (path: Path): string =>
    [readership.of(path).key, ...globs.map((glob) => globMatches(glob, path))].join()
  const { writes, lost } = planWrites(entries, keyOf)
  const batches = [...groupedBy(writes, ({ path }) => keyOf(path)).values()].flatMap(
    (group) => splitImport(group).batches,
  )
  const falseAlarms = await readFalseAlarms(client, clusterId, [...entries.values()])
  const rewrites: Rewrite[] = []
  for (const batch of batches) {
    const ops: ProposedOp[] = []
    for (const write of batch) ops.push(await repeatedOp(client, write))
    rewrites.push({
      ops,
      notSecret: falseAlarms.filter((path) => batch.some((write) => write.path === path)),
      takesNames: batch.some(({ before }) => before === undefined),
      losesNames: batch.some(({ before, after }) => before !== undefined && before !== after),
    })
  }
  rewrites.sort((a, b) => Number(b.takesNames) - Number(a.takesNames))
  return { entries: [...entries.values()], rewrites, remarks: lostLines(lost) }
}

/** Returns the paths whose values look like secrets, and were approved as none. */
export async function readFalseAlarms(
  client: ClusterReads,
  clusterId: string,
  entries: readonly EntryView[],
): Promise<readonly Path[]> {
  const reasons = new Reasons(client, clusterId)
  const suspects = pathsWithSecrets(
    entries.map(({ path, modRevision, content }) => ({ path, modRevision, after: content })),
  )
  const found: Path[] = []
  for (const { path, changeId } of entries.filter((entry) => suspects.has(entry.path))) {
    if (falseAlarmsIn((await reasons.ofChange(changeId)).reason).has(path)) found.push(path)
  }
  return found
}

function globOf(place: string): string {
  const glob = place.endsWith('/') ? `${place}**` : place
  if (parseGlob(glob) !== null && !isSystemPath(glob)) return glob
  throw usage(
    `--rewrite ${place} names no settings.`,
    'Give a prefix outside /sys/, such as /prod/shop/.',
  )
}

async function readSelected(
  client: ClusterReads,
  places: readonly string[],
): Promise<ReadonlyMap<Path, EntryView>> {
  const entries = new Map<Path, EntryView>()
  const get = async (path: Path): Promise<EntryView | undefined> =>
    (
      await client
        .get(path, { reader: 'tree' })
        .catch(ignoring('UNKNOWN_PATH'))
        .catch(ignoring('NOT_A_READER'))
    )?.value
  for (const place of places.filter((one) => !one.includes('*'))) {
    const own = place.replace(/\/$/, '')
    let selected = place
    // A part of a file leaves the file's layout, which its other values came with.
    for (const path of layoutPathsOver(place).slice(1)) {
      const named = pathsNamedBy(path, plainOf((await get(path))?.content))
      if (named.includes(own)) selected = path.slice(0, path.lastIndexOf('/') + 1)
    }
    const root = selected.replace(/\/$/, '')
    const below = selected === root ? [] : (await client.list(selected, { reader: 'tree' })).value
    for (const entry of [isPath(root) ? await get(root) : undefined, ...below]) {
      if (entry !== undefined && !isSystemPath(entry.path)) entries.set(entry.path, entry)
    }
  }
  return entries
}

/** An unchanged write has the same object before and after. */
function planWrites(
  entries: ReadonlyMap<Path, EntryView>,
  keyOf: (path: Path) => string,
): { readonly writes: readonly DiffView[]; readonly lost: readonly Path[] } {
  const values = [...entries.keys()].filter((path) => !isLayoutPath(path))
  const writes = new Map<Path, DiffView>()
  const lost: Path[] = []
  for (const { path, modRevision, content } of entries.values()) {
    const layout = isLayoutPath(path) ? parseLayout(plainOf(content)) : undefined
    const folder = folderOfLayout(path)
    const split =
      layout &&
      splitLayout(
        path,
        layout,
        values.filter((one) => one.startsWith(folder)),
        keyOf,
      )
    const current = { path, modRevision, before: content }
    writes.set(path, split ? current : { ...current, after: content })
    pushAll(lost, split?.lost ?? [])
    for (const [at, part] of split?.parts ?? []) {
      const after = { kind: 'value', value: layoutValue(part) } as const
      // Where a nearer layout exists, this one has no say.
      if (layoutPathsOver(at).find((over) => entries.has(over)) !== path) continue
      writes.set(at, at === path ? { ...current, after } : { path: at, modRevision: 0, after })
    }
  }
  return { writes: [...writes.values()].sort((a, b) => compareCodeUnits(a.path, b.path)), lost }
}

/** How far back the change is sought that has a detached value's bytes. Rollbacks lie in between. */
const historyMax = 50

/** A detached value keeps its bytes. With another salt, a rollback would need the old change to prove the old digest. */
async function repeatedOp(client: ClusterReads, write: DiffView): Promise<ProposedOp> {
  const { path, before, after } = write
  if (after?.kind === 'value' && after === before)
    return { action: 'put', path, value: after.value, detach: false }
  if (after?.kind !== 'detached') return opOf(write)
  for (const { changeId, content } of (await client.history(path, { limit: historyMax })).value) {
    if (content.kind !== 'detached' || content.digest !== after.digest) continue
    const change = await client
      .getChange(changeId)
      .catch(ignoring('NOT_A_READER'))
      .catch(ignoring('UNKNOWN_CHANGE'))
    const part = change?.value.revisions
      .at(-1)
      ?.detached.find((one) => detachedDigest(one) === after.digest)
    if (part !== undefined) return { action: 'put', path, part }
  }
  return opOf(write)
}
