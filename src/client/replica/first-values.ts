/**
 * A stage protects what a replica runs, and a new replica runs nothing. So that takes two kinds of changes ahead of their
 * stages (docs/reference/delivery.md#first-values): the first values of its prefixes, and those without which it cannot
 * start. They lie over the mirror's snapshots until the watch brings their stage, their rollback or a later write.
 */
import { isAtOrBelow } from '../../core/approval/index.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { groupedBy } from '../../base/grouped-by.js'
import { maxOf } from '../../base/lists.js'
import { covers, prefixesIn } from '../../base/prefixes.js'
import { isVague, type ValueFault } from './decision/faults.js'
import type { ReplicaRecord } from './decision/types.js'
import { isUnset, type Values, type VersionedValue } from './decision/values.js'
import { continuesFrom, type MirrorSnapshot } from './mirror.js'
import type { Program } from './program.js'
import { findStagedChanges, type StagedChange, type StagedSource } from './staged-changes.js'

export class FirstValues {
  readonly #source: StagedSource
  #taken: readonly StagedChange[] = []
  /** What the replica was given last. */
  #latest: MirrorSnapshot | undefined
  #hasFailed = false
  #isBlocked = false

  constructor(source: StagedSource) {
    this.#source = source
  }

  /** True if asking again may give other values for the same snapshot. */
  get isPending(): boolean {
    return this.#hasFailed || this.#isBlocked
  }

  /** Returns the snapshot with what the replica takes early. That is the same object for as long as nothing changes. */
  async complete(
    snapshot: MirrorSnapshot,
    record: ReplicaRecord,
    program: Program,
  ): Promise<MirrorSnapshot> {
    const last = this.#latest
    this.#isBlocked = false
    if (snapshot === last && !this.#hasFailed) return snapshot
    const delivered = deliveredIn(snapshot)
    // After a listing, the rollback of an early value leaves no trace, so the replica has to ask.
    const isUnsure = this.#hasFailed || last === undefined || !continuesFrom(delivered, last)
    const isNew = program.health() === 'idle' && hasNothingToLose(record)
    const running = record.running?.values
    const mayRunEarly = isUnsure && running !== undefined && isAheadOf(running, delivered.values)
    const kept = isUnsure ? [] : this.#taken
    this.#hasFailed = false
    if (!isNew && !mayRunEarly) return this.#take(delivered, kept)

    const staged = await this.#findStaged(delivered)
    if (staged instanceof CountersignError) {
      if (this.#taken.length > 0) return this.#take(delivered, this.#taken)
      // A prefix without values is no reason to start empty, or to drop what runs, while first values may be staged.
      const empty = prefixesIn(this.#source).filter((prefix) =>
        isUnset([...delivered.values].filter(([path]) => covers(prefix, path))),
      )
      if (running === undefined && empty.includes(prefixesIn(this.#source)[0] ?? '')) throw staged
      const early = [...(running ?? [])].filter(([path]) => covers(empty, path))
      return this.#take(delivered, asChanges(early))
    }
    const inUse = staged.filter((change) => running !== undefined && isIn(running, change))
    const first = (isNew ? staged : inUse).filter(({ isFirst }) => isFirst)
    const needed = await findNeeded(program, applyChanges(delivered.values, first), inUse)
    return this.#take(delivered, [...kept, ...first, ...needed])
  }

  /**
   * For a replica that has no values, and cannot start with this snapshot. Returns one with staged changes that may help, or
   * the same. `passedOver` has the revisions of the earlier writes that could not stand in because of their stages.
   */
  async unblock(
    snapshot: MirrorSnapshot,
    fault: ValueFault,
    passedOver: readonly number[],
  ): Promise<MirrorSnapshot> {
    this.#isBlocked = true
    const delivered = deliveredIn(snapshot)
    const staged = await this.#findStaged(delivered)
    if (staged instanceof CountersignError) return snapshot
    const lacked = staged.filter(({ revision }) => snapshot.early?.revisions.has(revision) !== true)
    const first = lacked.filter(({ isFirst }) => isFirst)
    const cures = lacked.filter((change) => mayCure(change, fault))
    const standIns = passedOver.map(
      (revision) =>
        staged.find((one) => one.revision === revision) ?? {
          revision,
          edits: new Map(),
          isFirst: false,
        },
    )
    const added = [first, cures, standIns].find((changes) => changes.length > 0)
    return added === undefined ? snapshot : this.#take(delivered, [...this.#taken, ...added])
  }

  /** Returns the error if a later attempt may succeed. A replica that may not ask waits for its stage. */
  async #findStaged({
    values,
  }: MirrorSnapshot): Promise<readonly StagedChange[] | CountersignError> {
    try {
      return await findStagedChanges(this.#source, values)
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      this.#hasFailed = errorTable[error.code].retryable || error.code === 'UNPROVEN'
      return this.#hasFailed ? error : []
    }
  }

  #take(delivered: MirrorSnapshot, changes: readonly StagedChange[]): MirrorSnapshot {
    const last = this.#latest
    const byRevision = new Map(changes.map((one) => [one.revision, dropDelivered(one, delivered)]))
    const isSame =
      byRevision.size === this.#taken.length &&
      this.#taken.every(({ revision }) => byRevision.has(revision))
    if (last !== undefined && deliveredIn(last) === delivered && isSame) return last
    this.#taken = [...byRevision.values()]
    const values = applyChanges(delivered.values, this.#taken)
    const early = { delivered, revisions: new Set(byRevision.keys()) }
    this.#latest = changes.length === 0 ? delivered : { ...delivered, values, early }
    return this.#latest
  }
}

/** Returns the snapshot as the mirror gave it. */
export function deliveredIn(snapshot: MirrorSnapshot): MirrorSnapshot {
  return snapshot.early?.delivered ?? snapshot
}

/** Returns the changes that a program with this revision has early. It is empty once the stages have brought them all. */
export function earlyIn(snapshot: MirrorSnapshot | undefined, revision: number): readonly number[] {
  if (snapshot?.early === undefined || snapshot.values === snapshot.early.delivered.values)
    return []
  return [...snapshot.early.revisions].filter((one) => one <= revision).sort((a, b) => a - b)
}

/** A program that has run well without any value has its defaults to lose. */
function hasNothingToLose({ running, good, verdict }: ReplicaRecord): boolean {
  if (running === undefined) return true
  return verdict === 'failed' ? good === undefined : verdict === 'none' && isUnset(running.values)
}

function isAheadOf(running: Values, delivered: Values): boolean {
  return [...running].some(
    ([path, { revision }]) => revision > (delivered.get(path)?.revision ?? 0),
  )
}

function isIn(values: Values, { revision, edits }: StagedChange): boolean {
  return [...edits.keys()].some((path) => values.get(path)?.revision === revision)
}

/** A replica may have a staged change from a cache that it shares with a canary. It keeps only those that it needs. */
async function findNeeded(
  program: Program,
  values: Values,
  inUse: readonly StagedChange[],
): Promise<readonly StagedChange[]> {
  let needed: readonly StagedChange[] = []
  let others = inUse.filter(({ isFirst }) => !isFirst)
  while (others.length > 0) {
    const fault = await program.check(applyChanges(values, needed))
    const cures = others.filter((change) => fault !== null && mayCure(change, fault))
    if (fault === null || cures.length === 0) break
    const more = [...needed, ...cures]
    // A vague fault may be that of a change which all replicas hold back.
    if (isVague(fault) && (await program.check(applyChanges(values, more))) !== null) break
    needed = more
    others = others.filter((change) => !cures.includes(change))
  }
  return needed
}

function mayCure({ edits }: StagedChange, fault: ValueFault): boolean {
  const secret = fault.kind === 'vague' ? fault.closedSecret : undefined
  const blamed = secret === undefined ? fault.paths : [secret]
  // A fault without paths forbids holding anything back, and does not say where it lies.
  if (blamed.length === 0) return fault.mayLackIdentity === true
  return [...edits.keys()].some((path) => blamed.some((one) => isAtOrBelow(path, one)))
}

/** Leaves out the paths at which the watch has brought this change, or anything later. */
function dropDelivered(change: StagedChange, { values, recent }: MirrorSnapshot): StagedChange {
  const isDelivered = (path: string): boolean =>
    (values.get(path)?.revision ?? 0) >= change.revision ||
    recent.some((writes) => (writes.get(path)?.deliveredAt ?? 0) >= change.revision)
  return { ...change, edits: new Map([...change.edits].filter(([path]) => !isDelivered(path))) }
}

function applyChanges(values: Values, changes: readonly StagedChange[]): Values {
  const open = changes.filter(({ edits }) => edits.size > 0)
  if (open.length === 0) return values
  const revision = maxOf([values.revision, ...open.map((change) => change.revision)])
  return values.with(new Map(open.flatMap(({ edits }) => [...edits])), revision)
}

function asChanges(
  values: readonly (readonly [string, VersionedValue])[],
): readonly StagedChange[] {
  const written = groupedBy(values, ([, { revision }]) => revision)
  return Array.from(written, ([revision, edits]) => ({
    revision,
    edits: new Map(edits),
    isFirst: true,
  }))
}
