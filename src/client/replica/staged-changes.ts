/** Reads the changes that are approved, but whose stages have not reached a replica. Its watch says nothing of them. */
import { isLayoutPath } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { covers, prefixesIn, watchedIn, type PathRange } from '../../base/prefixes.js'
import type { EntryView } from '../../domain/queries/index.js'
import { valueOf, type CountersignClient } from '../api/index.js'
import { isUnset, type Edits, type Values, type VersionedValue } from './decision/values.js'
import type { Ledger } from './ledger.js'
import { lookUpMsMax } from './limits.js'

export interface StagedChange {
  /** The revision that wrote it. */
  readonly revision: number
  readonly edits: Edits
  /** True if it sets the first values of the replica's own prefix, or only such of its other prefixes. */
  readonly isFirst: boolean
}

export interface StagedSource extends PathRange {
  /** It verifies what it lists, if the replica verifies at all. */
  readonly client: Pick<CountersignClient, 'list' | 'status'>
  /** Lists without verifying, to find out cheaply that nothing is staged. No receipt would show that. */
  readonly plain?: Pick<CountersignClient, 'list'>
  /** The node or edge that the replica follows. */
  readonly address?: () => string | undefined
  /** That of a reader without a name, which gets each change with its last stage. */
  readonly ledger: Ledger | undefined
  readonly signal: AbortSignal
}

/** Returns the staged changes that these values lack. */
export async function findStagedChanges(
  source: StagedSource,
  values: Values,
): Promise<readonly StagedChange[]> {
  const entries = await listIfStaged(source, values.revision)
  const lacked = entries.filter(
    ({ path, rollout, modRevision }) =>
      rollout !== undefined && modRevision > (values.get(path)?.revision ?? 0),
  )
  const changes: StagedChange[] = []
  for (const [revision, written] of groupedBy(lacked, ({ modRevision }) => modRevision)) {
    const areEmpty: boolean[] = []
    for (const prefix of prefixesIn(source)) {
      if (!written.some(({ path }) => covers(prefix, path))) continue
      const present = [...values].filter(([path]) => covers(prefix, path) && !isLayoutPath(path))
      areEmpty.push(!(await wasRolledOutBefore(source, present, entries, revision)))
    }
    // The first value of a shared prefix must not carry a change of the service's own past its stages.
    const [own = source.prefix] = prefixesIn(source)
    const writesOwn = written.some(({ path }) => covers(own, path))
    const isFirst = areEmpty[0] === true && (writesOwn || !areEmpty.includes(false))
    changes.push({ revision, isFirst, edits: await readEdits(source, written, values) })
  }
  return changes
}

/** Lists the latest writes, whatever their stage. It may list nothing if a node that has the revision `seen` knows of no stage. */
export async function listIfStaged(
  source: StagedSource,
  seen: number,
): Promise<readonly EntryView[]> {
  const { client, plain, prefix, within, signal } = source
  const how = { reader: 'tree', local: true, within, signal, deadlineMs: lookUpMsMax } as const
  // An edge has no status, and a node that is behind may not know of a rollout yet.
  const status = await client.status(source.address?.(), how).catch(() => undefined)
  if (status?.rollouts.length === 0 && status.appliedIndex >= seen) return []
  const claimed = await plain?.list(prefix, how)
  if (claimed?.value.every(({ rollout }) => rollout === undefined) === true) return []
  return watchedIn(source, (await client.list(prefix, how)).value)
}

/** True if one of these paths had a value for all readers before the revision. In doubt it had, so that the stages hold. */
async function wasRolledOutBefore(
  { ledger }: StagedSource,
  present: readonly (readonly [string, VersionedValue])[],
  entries: readonly EntryView[],
  revision: number,
): Promise<boolean> {
  const createdAt = new Map(entries.map(({ path, createRevision }) => [path, createRevision]))
  const unfinished = new Set(entries.flatMap(({ rollout }) => rollout?.modRevision ?? []))
  for (const [path, value] of present) {
    const since = Math.min(value.revision, createdAt.get(path) ?? Infinity)
    if (since >= revision || unfinished.has(since)) continue
    // First values may come in several changes, of which one has finished its stages since.
    const [claimed] = (await ledger?.history(path, since + 1, 1)) ?? []
    const [write] = (claimed && (await ledger?.writesOf(claimed.changeId))) ?? []
    if ((write?.deliveredAt ?? since) < revision) return true
    unfinished.add(since)
  }
  return false
}

/** A change is taken as a whole, and only its receipt shows what it deletes. */
async function readEdits(
  { ledger }: StagedSource,
  written: readonly EntryView[],
  values: Values,
): Promise<Edits> {
  const edits = new Map<string, VersionedValue | null>()
  for (const { path, content, modRevision: revision } of written) {
    const value = valueOf(content)
    if (value !== undefined) edits.set(path, { value, revision })
  }
  const changeId = written[0]?.changeId
  if (ledger === undefined || changeId === undefined || isUnset(values)) return edits
  for (const { path, value, revision, undoes } of await ledger.writesOf(changeId)) {
    const replacesOwn = (values.get(path)?.revision ?? Infinity) < revision
    if (value === null && undoes === undefined && replacesOwn) edits.set(path, null)
  }
  return edits
}
