/**
 * Finds the values that a unit runs. At each path it has the newest write that has reached it, that its reported revision
 * includes, and that it does not hold back. Most units have all the last writes, and then no value is read.
 */
import { deliveredAt, type Path, type Revision } from '../../../core/approval/index.js'
import { eachInSteps } from '../../../base/lists-in-steps.js'
import { maxOf } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import type { KnownUnit } from '../../rollouts/index.js'
import { sha256OfText } from '../../../core/signing/index.js'
import { contentAt } from '../../../core/state-machine/state/config-tree.js'
import { comparableText } from './differences.js'
import { groupWrites, type Folder, type Folders, type Written } from './folders.js'
import { leftOutNamedMax } from './limits.js'
import { withoutCovered } from '../../../base/prefixes.js'
import type { Configuration } from './types.js'

export interface UnitValues {
  /** Equal for equal values, whichever writes they come from. It is 0 for the latest values. */
  readonly fingerprint: bigint
  /** The revision of the newest write. */
  readonly revision: Revision
  readonly configuration: Configuration
  readonly newest: Written | undefined
  /** The last writes in whose place it has other values. */
  readonly lacks: Folder
}

type Position = Pick<KnownUnit, 'unit' | 'labels' | 'reads' | 'revision' | 'early'>

const fingerprints = new WeakMap<Written, bigint>()
const predecessors = new WeakMap<Written, Map<Revision, Folder>>()
/** Units can report any revision, so only this many earlier states of a write are remembered. */
const predecessorsMax = 4

/** Lives for one question. */
export class Configurations {
  readonly #folders: Folders
  readonly #known = new Map<string, UnitValues>()

  constructor(folders: Folders) {
    this.#folders = folders
  }

  running(unit: KnownUnit): Steps<UnitValues> {
    const gaps = [...(unit.heldBack ?? []), ...(unit.skipped ?? [])]
    return this.#at(unit, gaps, unit.ahead)
  }

  /** Returns what the unit would run if it took all that has reached it. */
  due({ unit, labels = [], reads, early = [] }: KnownUnit): Steps<UnitValues> {
    return this.#at({ unit, labels, reads, early, revision: Infinity }, [])
  }

  *#at(
    unit: Position,
    gaps: readonly Revision[],
    ahead: readonly Revision[] = [],
  ): Steps<UnitValues> {
    const key = `${unit.revision} ${gaps.join()} ${ahead.join()} ${unit.reads.join(' ')}`
    const known = this.#known.get(key)
    if (known !== undefined) return known
    const early = unit.early ?? []
    let latest: Folder = []
    for (const read of withoutCovered(unit.reads)) {
      latest = latest.concat(yield* this.#folders.visible(read))
    }
    latest = yield* this.#traceRollbacks(latest, unit, gaps)
    const writes = latest.map((written) => ({ written, last: written }))
    const differences = new Map<Written, bigint>()
    const lacked: Written[] = []
    let newest: Written | undefined
    let isPersonal = false
    for (const { written, last } of writes) {
      const { revision, delivery } = written
      const isStaged =
        delivery !== undefined && (gaps.length > 0 || !isOver(written, unit.revision))
      const at = isStaged && !early.includes(revision) ? deliveredAt(delivery, unit) : revision
      const hasIt =
        at !== undefined && (at <= unit.revision || ahead.includes(at)) && !gaps.includes(at)
      isPersonal ||= isStaged
      // The fingerprint holds the last writes that the unit lacks, and the earlier ones that it has instead.
      if (hasIt !== (written === last))
        differences.set(last, (differences.get(last) ?? 0n) ^ (yield* this.#fingerprintOf(written)))
      if (hasIt && revision > (newest?.revision ?? 0)) newest = written
      if (hasIt) continue
      lacked.push(written)
      const before = yield* this.#before(written, maxOf([unit.revision, ...ahead]))
      for (const earlier of yield* this.#traceRollbacks(before, unit, gaps))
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

  /** A rollback can restore values that the unit holds back. It names those by the change that first wrote them. */
  *#traceRollbacks(writes: Folder, unit: Position, gaps: readonly Revision[]): Steps<Folder> {
    if (gaps.length === 0) return writes
    const traced: Written[] = []
    for (const written of writes) {
      const isTakenRollback = written.of !== 'change' && written.revision <= unit.revision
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
  *#equalWrites({ paths, revision }: Written, at: Revision): Steps<Folder> {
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

  *#fingerprintOf(written: Written): Steps<bigint> {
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
  *#before(written: Written, upTo: Revision): Steps<Folder> {
    const { current } = this.#folders
    const below = Math.min(written.revision, upTo + 1)
    const kept = predecessors.get(written) ?? new Map<Revision, Folder>()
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
function isOver({ delivery }: Written, revision: Revision): boolean {
  const last = delivery?.moves[(delivery.stages?.length ?? 1) - 1]
  return last !== undefined && last.index <= revision
}

function nameOf(newest: Written | undefined, lacked: Folder, isLatest: boolean): Configuration {
  const { changeId = '', title = '', of = 'change', revision = 0 } = newest ?? {}
  const earlier = isLatest ? [] : lacked.filter((one) => one.revision <= revision)
  const without = [...new Set(earlier.map((one) => one.changeId))].slice(0, leftOutNamedMax)
  return { changeId, title, of, without, isLatest }
}
