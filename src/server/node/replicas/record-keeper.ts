/** Watches the replicas of the changes that may be promoted, and signs this node's records of them (docs/guides/rollouts.md#promote-a-change). */
import {
  features,
  limits,
  type Hex16,
  type Ms,
  type Revision,
  type ReplicaCounts,
} from '../../../core/approval/index.js'
import { filterInSteps } from '../../../base/lists-in-steps.js'
import { maxOf } from '../../../base/lists.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import { Reach, type KnownReplica } from '../../../domain/rollouts/index.js'
import type { RecordedSource } from '../../../domain/queries/index.js'
import { inRounds } from '../clock.js'
import { OwnService, type DetectorOptions } from '../incidents/own-service.js'
import type { ReplicasPort } from '../ports/index.js'
import { lookAtReplicas, SourceRecord } from './source-record.js'

const checkEveryMs = 1000
/** After a longer gap between two rounds the node has stood still, and has not watched that time. */
const gapMsMax = 10_000
const resendAfterMs = 3000
/** The leader takes only so many statements from one node, and those about stages matter more. */
const talliesInRoundMax = 2
/** A long time is signed in parts, so that a restart loses only one of them. */
const saved = { parts: 4, everyMsMin: 60 * 60 * 1000 }
/** This many older changes are watched until they have stood. The others are watched once a promotion asks. */
const olderMax = 200

interface RecordKeeperOptions extends DetectorOptions {
  readonly units: ReplicasPort
  readonly isInTouch: () => boolean
  readonly timeSlices: Pick<TimeSlices, 'run'>
}

interface Watched {
  readonly source: RecordedSource
  readonly reach: Reach
  /** The index of the latest proposal that waits for the record, or 0. */
  readonly askedIndex: Revision
  readonly own: RecordedSource['tallies'][number] | undefined
  readonly counter: SourceRecord
  sentMs: Ms
}

export class RecordKeeper {
  readonly #options: RecordKeeperOptions
  readonly #service: OwnService
  #watched = new Map<Hex16, Watched>()
  #readIndex = 0
  #lookedMs = -Infinity
  #cancel: (() => void) | null = null

  constructor(options: RecordKeeperOptions) {
    this.#options = options
    this.#service = new OwnService(options, features.provenPromotions)
  }

  start(): void {
    const { clock, timeSlices } = this.#options
    let running: Promise<unknown> | null = null
    this.#cancel = inRounds(clock, checkEveryMs, () => {
      running ??= timeSlices.run(this.#untilStopped(this.#check())).finally(() => (running = null))
    })
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = null
  }

  *#untilStopped(steps: Steps<void>): Steps<void> {
    while (this.#cancel !== null && steps.next().done !== true) yield 0
  }

  *#check(): Steps<void> {
    const { units, machine, isInTouch, clock } = this.#options
    if (!units.isComplete() || !isInTouch()) return
    yield* this.#read()
    const person = this.#watched.size === 0 ? null : this.#service.person()
    if (person === null || this.#service.isPending()) return
    const nowMs = Math.floor(clock.monotonicMs())
    const passedMs = nowMs - this.#lookedMs > gapMsMax ? 0 : nowMs - this.#lookedMs
    this.#lookedMs = nowMs
    const due: (readonly [Watched, ReplicaCounts])[] = []
    let known: readonly KnownReplica[] | undefined
    for (const watched of this.#watched.values()) {
      const { source, reach, counter } = watched
      if (source.isRollingOut) continue
      known ??= yield* units.units()
      const readers = yield* filterInSteps(known, (replica) => reach.isReadBy(replica))
      const sight = yield* lookAtReplicas(source, reach, readers, machine.reads)
      counter.add(sight.units, passedMs, source)
      if (hasNews(watched) && nowMs >= this.#quietUntil(watched)) due.push([watched, sight.counts])
      yield 0
    }
    due.sort(([a], [b]) => b.askedIndex - a.askedIndex || a.sentMs - b.sentMs)
    for (const [watched, counts] of due.slice(0, talliesInRoundMax)) {
      watched.sentMs = nowMs
      this.#send(person, watched, counts)
    }
  }

  *#read(): Steps<void> {
    const { machine, nodeId } = this.#options
    const { appliedIndex } = machine.status()
    if (appliedIndex === this.#readIndex) return
    this.#readIndex = appliedIndex
    const possible = yield* paced(() => machine.reads.possibleSources())
    const older = [...this.#watched].flatMap(([id, one]) => (isComplete(one) ? [] : id))
    const watched = new Map<Hex16, Watched>()
    for (const changeId of new Set([...older.slice(-olderMax), ...possible.keys()])) {
      const source = yield* paced(() => machine.reads.recordedSource(changeId))
      yield 0
      if (source === undefined) continue
      const { revision, paths, change, tallies } = source
      const own = tallies.find(({ node }) => node === nodeId)
      const known = this.#watched.get(changeId)
      const before = known?.source.revision === revision ? known : undefined
      const now = {
        delivery: change.delivery,
        paths,
        ...(change.rollback && { rolledBackAt: revision }),
      }
      const isSame = before?.source.paths.length === paths.length && before.reach.isCurrent(now)
      watched.set(changeId, {
        source,
        own,
        reach: isSame ? before.reach : new Reach(now),
        askedIndex: possible.get(changeId) ?? 0,
        counter: before?.counter ?? new SourceRecord(signedRecord({ source, own })),
        sentMs: before?.sentMs ?? -this.#options.agreementMs,
      })
    }
    this.#watched = watched
  }

  /** Near its limit, a node waits for the next agreement window with all but bad news. */
  #quietUntil({ own, sentMs, counter }: Watched): Ms {
    const isNearLimit = (own?.sent?.count ?? 0) >= limits.recordsPerWindowMax / 2
    const waits = isNearLimit && counter.record.units === 'well'
    return sentMs + (waits ? this.#options.agreementMs : resendAfterMs)
  }

  #send(person: string, { source, own, counter }: Watched, counts: ReplicaCounts): void {
    const { clock, node } = this.#options
    const { changeId, contentDigest, delivery } = source.change
    // Records are ordered by this time, and the clock may have been set back.
    const since = Math.max(Math.floor(clock.wallMs()), (own?.since ?? 0) + 1)
    const about = { changeId, contentDigest, stage: delivery.moves.length - 1, verdict: 'stood' }
    const seen = { since, counts: { ...counts }, record: { ...counter.record } }
    node.pass(this.#service.sign('tally', person, { ...about, ...seen }))
  }
}

function signedRecord({
  source: { revision },
  own,
}: Pick<Watched, 'source' | 'own'>): SourceRecord['record'] {
  return own?.record?.revision === revision
    ? own.record
    : { revision, units: 'well', wellMs: 0, unwellMs: 0 }
}

function isComplete(watched: Watched): boolean {
  return signedRecord(watched).wellMs >= maxOf(watched.source.timesMs)
}

/** While no promotion waits, only what a restart must not lose is worth an entry. */
function hasNews(watched: Watched): boolean {
  const { source, own, askedIndex, counter } = watched
  const signed = signedRecord(watched)
  const now = counter.record
  if (askedIndex > 0) {
    const isFresh = (own?.index ?? 0) > Math.max(askedIndex, source.revision)
    if (!isFresh || signed.units !== now.units) return true
  }
  if (isComplete(watched)) return false
  const partMs = Math.max(saved.everyMsMin, maxOf(source.timesMs) / saved.parts)
  return (
    (signed.units === 'well' && now.units === 'unwell') ||
    [...source.timesMs, signed.wellMs + partMs].some((ms) => signed.wellMs < ms && ms <= now.wellMs)
  )
}
