/**
 * Finds the values that a replica runs. At each path it has the newest write that has reached it, that its reported revision
 * includes, and that it does not hold back. Most replicas have all the last writes, and then no value is read.
 */
import { deliveredAt, type Path, type Revision } from '../../../core/approval/index.js'
import { eachInSteps } from '../../../base/lists-in-steps.js'
import { maxOf } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import type { KnownReplica } from '../../rollouts/index.js'
import { sha256OfText } from '../../../core/signing/index.js'
import { contentAt } from '../../../core/state-machine/state/config-tree.js'
import { comparableText } from './differences.js'
import { groupWrites, type FleetFolder, type Folders, type WrittenFolder } from './folders.js'
import { leftOutNamedMax } from './limits.js'
import { withoutCovered } from '../../../base/prefixes.js'
import type { FleetConfiguration } from './types.js'

export interface ReplicaValues {
  /** Equal for equal values, whichever writes they come from. It is 0 for the latest values. */
  readonly fingerprint: bigint
  /** The revision of the newest write. */
  readonly revision: Revision
  readonly configuration: FleetConfiguration
  readonly newest: WrittenFolder | undefined
  /** The last writes in whose place it has other values. */
  readonly lacks: FleetFolder
}

type Position = Pick<KnownReplica, 'unit' | 'labels' | 'reads' | 'revision' | 'early'>

const fingerprints = new WeakMap<WrittenFolder, bigint>()
const predecessors = new WeakMap<WrittenFolder, Map<Revision, FleetFolder>>()
/** Replicas can report any revision, so only this many earlier states of a write are remembered. */
const predecessorsMax = 4

/** Lives for one question. */
export class Configurations {
  readonly #folders: Folders
  readonly #known = new Map<string, ReplicaValues>()

  constructor(folders: Folders) {
    this.#folders = folders
  }

  running(replica: KnownReplica): Steps<ReplicaValues> {
    const gaps = [...(replica.heldBack ?? []), ...(replica.skipped ?? [])]
    return this.#at(replica, gaps, replica.ahead)
  }

  /** Returns what the replica would run if it took all that has reached it. */
  due({ unit, labels = [], reads, early = [] }: KnownReplica): Steps<ReplicaValues> {
    return this.#at({ unit, labels, reads, early, revision: Infinity }, [])
  }

  *#at(
    replica: Position,
    gaps: readonly Revision[],
    ahead: readonly Revision[] = [],
  ): Steps<ReplicaValues> {
    const key = `${replica.revision} ${gaps.join()} ${ahead.join()} ${replica.reads.join(' ')}`
    const known = this.#known.get(key)
    if (known !== undefined) return known
    const early = replica.early ?? []
    let latest: FleetFolder = []
    for (const read of withoutCovered(replica.reads)) {
      latest = latest.concat(yield* this.#folders.visible(read))
    }
    latest = yield* this.#traceRollbacks(latest, replica, gaps)
    const writes = latest.map((written) => ({ written, last: written }))
    const differences = new Map<WrittenFolder, bigint>()
    const lacked: WrittenFolder[] = []
    let newest: WrittenFolder | undefined
    let isPersonal = false
    for (const { written, last } of writes) {
      const { revision, delivery } = written
      const isStaged =
        delivery !== undefined && (gaps.length > 0 || !isOver(written, replica.revision))
      const at = isStaged && !early.includes(revision) ? deliveredAt(delivery, replica) : revision
      const hasIt =
        at !== undefined && (at <= replica.revision || ahead.includes(at)) && !gaps.includes(at)
      isPersonal ||= isStaged
      // The fingerprint holds the last writes that the replica lacks, and the earlier ones that it has instead.
      if (hasIt !== (written === last))
        differences.set(last, (differences.get(last) ?? 0n) ^ (yield* this.#fingerprintOf(written)))
      if (hasIt && revision > (newest?.revision ?? 0)) newest = written
      if (hasIt) continue
      lacked.push(written)
      const before = yield* this.#before(written, maxOf([replica.revision, ...ahead]))
      for (const earlier of yield* this.#traceRollbacks(before, replica, gaps))
        writes.push({ written: earlier, last })
    }
    const fingerprint = [...differences.values()].reduce((all, one) => all ^ one, 0n)
    const lacks = [...differences.keys()].filter((last) => differences.get(last) !== 0n)
    const configuration = nameOf(newest, lacked, fingerprint === 0n)
    const values = { fingerprint, revision: newest?.revision ?? 0, configuration, newest, lacks }
    if (!isPersonal) this.#known.set(key, values)
    yield 0
    return values
  }

  /** A rollback can restore values that the replica holds back. It names those by the change that first wrote them. */
  *#traceRollbacks(
    writes: FleetFolder,
    replica: Position,
    gaps: readonly Revision[],
  ): Steps<FleetFolder> {
    if (gaps.length === 0) return writes
    const traced: WrittenFolder[] = []
    for (const written of writes) {
      const isTakenRollback = written.of !== 'change' && written.revision <= replica.revision
      let rest = written
      for (const gap of isTakenRollback ? gaps.filter((at) => at < written.revision) : []) {
        const origin = (yield* this.#equalWrites(rest, gap)).find(
          ({ revision, delivery }) =>
            revision === gap || delivery?.moves.some(({ index }) => index === gap),
        )
        if (origin === undefined) continue
        const ofOrigin = new Set(origin.paths)
        traced.push(origin)
        rest = { ...rest, paths: rest.paths.filter((path) => !ofOrigin.has(path)) }
      }
      traced.push(rest)
    }
    return traced
  }

  /** Returns the writes that these paths had at an earlier revision, where they had the same value. */
  *#equalWrites({ paths, revision }: WrittenFolder, at: Revision): Steps<FleetFolder> {
    const { current } = this.#folders
    const revisions = new Map<Path, Revision>()
    for (const path of paths) {
      const { state } = current()
      const textAt = (one: Revision): string | undefined =>
        comparableText(contentAt(state, path, one))
      const earlier = state.writeIndex.revisionBefore(path, at + 1)
      if (earlier !== undefined && textAt(earlier) === textAt(revision))
        revisions.set(path, earlier)
      yield 0
    }
    return yield* groupWrites(current, revisions)
  }

  *#fingerprintOf(written: WrittenFolder): Steps<bigint> {
    const known = fingerprints.get(written)
    if (known !== undefined) return known
    let fingerprint = 0n
    for (const path of written.paths) {
      const text = comparableText(contentAt(this.#folders.current().state, path, written.revision))
      if (text !== undefined) fingerprint ^= BigInt(`0x${sha256OfText(`${path} ${text}`)}`)
      yield 0
    }
    fingerprints.set(written, fingerprint)
    return fingerprint
  }

  /** Returns the writes that these paths had before, and no later than `upTo`. */
  *#before(written: WrittenFolder, upTo: Revision): Steps<FleetFolder> {
    const { current } = this.#folders
    const below = Math.min(written.revision, upTo + 1)
    const kept = predecessors.get(written) ?? new Map<Revision, FleetFolder>()
    const known = kept.get(below)
    if (known !== undefined) return known
    const revisions = new Map<Path, Revision>()
    yield* eachInSteps(written.paths, (path) => {
      const revision = current().state.writeIndex.revisionBefore(path, below)
      if (revision !== undefined) revisions.set(path, revision)
    })
    const earlier = yield* groupWrites(current, revisions)
    if (kept.size >= predecessorsMax) kept.clear()
    predecessors.set(written, kept.set(below, earlier))
    return earlier
  }
}

/** Reports whether the last stage had begun by that revision. */
function isOver({ delivery }: WrittenFolder, revision: Revision): boolean {
  const last = delivery?.moves[(delivery.stages?.length ?? 1) - 1]
  return last !== undefined && last.index <= revision
}

function nameOf(
  newest: WrittenFolder | undefined,
  lacked: FleetFolder,
  isLatest: boolean,
): FleetConfiguration {
  const { changeId = '', title = '', of = 'change', revision = 0 } = newest ?? {}
  const earlier = isLatest ? [] : lacked.filter((one) => one.revision <= revision)
  const without = [...new Set(earlier.map((one) => one.changeId))].slice(0, leftOutNamedMax)
  return { changeId, title, of, without, isLatest }
}
